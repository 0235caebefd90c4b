import type { EnsembleRun } from '../ensemble/ensemble-run.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { type OverloadProfile, SYNC_LIMIT_TICKS } from './overload-profile.ts';

export type Condition =
  | 'well'
  /** These have little throughput, but work. */
  | 'slow link'
  | 'slow disk'
  /** An operation takes seconds, so the disk may count as working or not. */
  | 'crawling disk'
  | 'hung disk'
  | 'down';

/** Sets the condition of each machine, and so knows the truth that the checkers need. */
export class Machines {
  readonly all: readonly SimMember[];
  readonly voters: readonly SimMember[];
  readonly majority: number;
  readonly syncLimitMs: number;
  /** Time until which no commit is possible, because a needed follower takes its backlog. */
  caughtUpAtMs: number = -Infinity;
  readonly #run: EnsembleRun;
  readonly #profile: OverloadProfile;
  readonly #conditions = new Map<SimMember, Condition>();
  #changedAtMs = -Infinity;

  constructor(run: EnsembleRun, profile: OverloadProfile) {
    this.#run = run;
    this.#profile = profile;
    this.all = run.ensemble.members;
    this.voters = this.all.slice(0, profile.voterCount);
    this.majority = (profile.voterCount >> 1) + 1;
    this.syncLimitMs = SYNC_LIMIT_TICKS * profile.tickTimeMs;
    for (const member of this.all) {
      member.diskBytesPerMs = profile.diskRate;
      member.memory = {
        totalBytes: profile.memoryBytes,
        levels: async () => [],
        collectGarbage: () => {},
      };
    }
  }

  set(members: readonly SimMember[], condition: Condition): void {
    const { world, ensemble } = this.#run;
    const { linkRate, diskRate, slowRate } = this.#profile;
    for (const member of members.filter((it) => this.conditionOf(it) !== condition)) {
      world.tell('world', `${member.name}: ${condition}`);
      const hasWorked = this.works(member);
      this.#conditions.set(member, condition);
      // A machine that only becomes slow excuses nothing.
      if (!hasWorked || !condition.startsWith('slow')) this.#changedAtMs = world.nowMs;
      ensemble.network.bandwidth?.limit(
        member.name,
        condition === 'slow link' ? slowRate : linkRate,
      );
      member.diskBytesPerMs = condition === 'slow disk' ? slowRate : diskRate;
      member.diskMs = this.#diskMs(condition);
      member.isDiskHung = condition === 'hung disk';
      if (condition === 'down') member.stop(world.random.pick(['kill', 'crash'] as const));
      else member.start();
    }
  }

  named(host: string): SimMember {
    return this.all.find(({ name }) => name === host)!;
  }

  conditionOf(member: SimMember): Condition {
    return this.#conditions.get(member) ?? 'well';
  }

  readonly works = (member: SimMember): boolean =>
    ['well', 'slow link', 'slow disk'].includes(this.conditionOf(member));

  readonly serves = (member: SimMember): boolean =>
    this.#run.checkers.probeOf(member)?.service != null;

  get leader(): SimMember | undefined {
    return this.voters.find((member) => this.#run.checkers.probeOf(member)?.isLeading);
  }

  get hasWorkingMajority(): boolean {
    return this.voters.filter(this.works).length >= this.majority;
  }

  get hasSlowMember(): boolean {
    return this.all.some((member) => this.conditionOf(member).startsWith('slow'));
  }

  /** Whether nothing slows a member down. An observer can depend on any follower. */
  readonly keepsUp = (member: SimMember): boolean => {
    const hasMaster = this.#profile.hasObserverMasters && !this.voters.includes(member);
    return this.conditionOf(member) === 'well' && !(hasMaster && this.hasSlowMember);
  };

  /** Whether the quorum can commit faster than a member follows. */
  readonly mayLag = (member: SimMember): boolean =>
    !this.keepsUp(member) &&
    (!this.voters.includes(member) || this.voters.filter(this.keepsUp).length >= this.majority);

  /** Time at which the servers must have noticed the last failure or repair. */
  get noticedAtMs(): number {
    return this.#changedAtMs + this.syncLimitMs + 2 * this.#profile.tickTimeMs;
  }

  /** Time at which the election and the synchronizations that follow must be over, too. */
  get settledAtMs(): number {
    return Math.max(this.noticedAtMs, this.caughtUpAtMs) + this.syncLimitMs;
  }

  /** Bytes per ms that all members can take: the leader sends a copy to each of the others. */
  get rate(): number {
    const { linkRate, diskRate, slowRate } = this.#profile;
    const { leader } = this;
    const isLeaderSlow = leader !== undefined && this.conditionOf(leader) === 'slow link';
    const sendRate = (isLeaderSlow ? slowRate : linkRate) / (this.all.length - 1);
    return Math.min(sendRate, this.hasSlowMember ? slowRate : diskRate);
  }

  #diskMs(condition: Condition): readonly [number, number] {
    const crawlMs = Math.round(this.#profile.crawlPart * this.syncLimitMs);
    if (condition === 'crawling disk') return [crawlMs >> 2, crawlMs];
    return [0, condition === 'slow disk' ? 50 : 2];
  }
}
