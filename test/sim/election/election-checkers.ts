import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import type { Vote } from '../../../election/vote/vote.ts';
import type { Outcome } from '../../../election/vote/vote-tracker.ts';
import { compareInt64, equalInt64, int64ToHex } from '../../../protocol/int64.ts';
import type { PeerState } from '../../../protocol/notification.ts';
import { Violation } from '../checkers/violation.ts';
import type { History } from './sim-voter.ts';

/**
 * Checks the results of elections.
 *
 * FastLeaderElection guarantees little if messages are lost, because ZAB does the rest. A leader
 * was elected by a quorum whose members had no later history than the leader. It is a server that
 * may lead. Each server that follows it has voted for a history that the leader had at the start of
 * an election. If messages are faster than `finalizeWaitMs` and no process restarts, there is also
 * only one leader per round that does not give up.
 */
export class ElectionCheckers {
  readonly #config: QuorumConfig;
  readonly #isCalm: boolean;
  /** Histories of each server at the start of its elections, oldest first. */
  readonly #looks = new Map<ServerId, History[]>();
  readonly #leaderOfRound = new Map<string, ServerId>();

  constructor(config: QuorumConfig, isCalm: boolean) {
    this.#config = config;
    this.#isCalm = isCalm;
  }

  onElectionStart(id: ServerId, history: History): void {
    const looks = this.#looks.get(id) ?? [];
    this.#looks.set(id, [...looks, history]);
  }

  onElected(id: ServerId, role: Exclude<PeerState, 'LOOKING'>, outcome: Outcome): void {
    const { vote } = outcome;
    this.#checkCandidate(id, vote);
    const isVoter = this.#config.voters.has(id);
    if ((role === 'LEADING') !== (vote.leader === id)) {
      throw new Violation('Role', `${id} is ${role} under ${vote.leader}`);
    }
    if (!isVoter && role !== 'OBSERVING') throw new Violation('Role', `observer ${id} is ${role}`);
    if (role === 'LEADING') this.#checkLeader(id, outcome);
  }

  /** Records that an elected server has given up before it could lead. */
  onRevoked(id: ServerId): void {
    for (const [round, leader] of this.#leaderOfRound) {
      if (leader === id) this.#leaderOfRound.delete(round);
    }
  }

  /** Checks that the elected server may lead and had the history in the vote. */
  #checkCandidate(id: ServerId, { leader, zxid, peerEpoch }: Vote): void {
    if (this.#config.verifier.weightOf(leader) === 0) {
      throw new Violation('Eligibility', `${id} is for ${leader}, which may not lead`);
    }
    // The vote may contain a later epoch, because the leader reports its new epoch as soon as it is
    // established.
    const looks = this.#looks.get(leader) ?? [];
    const had = looks.some(
      (history) =>
        equalInt64(history.zxid, zxid) && compareInt64(history.currentEpoch, peerEpoch) <= 0,
    );
    if (!had) {
      const what = `${int64ToHex(zxid)} in epoch ${int64ToHex(peerEpoch)}`;
      throw new Violation('Candidate', `${id} is for ${leader} with ${what}, which it never had`);
    }
  }

  #checkLeader(id: ServerId, { vote, supporters }: Outcome): void {
    if (!this.#config.verifier.containsQuorum(supporters)) {
      throw new Violation('Quorum', `${id} leads with the votes of ${[...supporters]}`);
    }
    for (const supporter of supporters) {
      // If the supporter has restarted since, its vote may be from its previous election.
      const looks = this.#looks.get(supporter)?.slice(-2) ?? [];
      if (!looks.some((history) => compareHistories(history, vote) <= 0)) {
        throw new Violation('Completeness', `${id} leads, and ${supporter} had more`);
      }
    }
    if (!this.#isCalm) return;
    const round = `${int64ToHex(vote.electionEpoch)} of epoch ${int64ToHex(vote.peerEpoch)}`;
    const other = this.#leaderOfRound.get(round);
    if (other !== undefined && other !== id) {
      throw new Violation('OneLeader', `${other} and ${id} lead in round ${round}`);
    }
    this.#leaderOfRound.set(round, id);
  }
}

function compareHistories({ zxid, currentEpoch }: History, vote: Vote): number {
  const byEpoch = compareInt64(currentEpoch, vote.peerEpoch);
  return byEpoch !== 0 ? byEpoch : compareInt64(zxid, vote.zxid);
}
