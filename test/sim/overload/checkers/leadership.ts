import { parseMemberReport } from '../../../../health/member-report.ts';
import { MEMBERS } from '../../../../protocol/admin-words.ts';
import { Violation } from '../../checkers/violation.ts';
import type { SimMember } from '../../ensemble/sim-member.ts';
import type { Stage } from '../stage.ts';

/**
 * Checks who leads.
 *
 * - LoadCausesNoElection: the leader stays unless a failure justifies an election.
 * - LeadershipDoesNotBounce: then there are no more elections than it justifies.
 * - SickLeadersLeave: a leader whose disk hangs gives way to a working majority.
 */
export class Leadership {
  readonly #stage: Stage;
  readonly #firstEpochCount: number;
  #allowedCount = 0;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#firstEpochCount = stage.run.checkers.proposals.epochCount;
  }

  get mayChange(): boolean {
    return this.#allowedCount > 0;
  }

  /** Permits elections or hand-overs. */
  allow(count: number): void {
    this.#allowedCount += count;
  }

  /** Returns whether both a member and the leader hold that it follows. */
  isFollowedBy(member: SimMember): boolean {
    const { leader, serves } = this.#stage.machines;
    const report = parseMemberReport(String(leader?.ops?.http.vitals.word(MEMBERS)));
    return serves(member) && report!.learners.some(({ id }) => id === member.sid);
  }

  check(): void {
    const { machines, run, world } = this.#stage;
    const { leader } = machines;
    const count = run.checkers.proposals.epochCount - this.#firstEpochCount;
    if (this.#allowedCount === 0 && (count > 0 || leader === undefined)) {
      throw new Violation('LoadCausesNoElection', 'the leader has given up a working quorum');
    }
    if (count > this.#allowedCount) {
      throw new Violation('LeadershipDoesNotBounce', `there have been ${count} new leaders`);
    }
    if (leader?.isDiskHung && machines.hasWorkingMajority && world.nowMs > machines.settledAtMs) {
      throw new Violation('SickLeadersLeave', `${leader.name} still leads, and its disk hangs`);
    }
  }
}
