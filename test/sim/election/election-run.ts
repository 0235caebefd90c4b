import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import type { Trace } from '../../../election/ports.ts';
import { compareInt64, incrementInt64, int64FromNumber } from '../../../protocol/int64.ts';
import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import { SimClock } from '../clock.ts';
import { SimPeerNetwork } from '../peer-network.ts';
import { RunFailure } from '../runner.ts';
import { Narrative } from '../storage/narrative.ts';
import { ElectionCheckers } from './election-checkers.ts';
import { ElectionFaults } from './election-faults.ts';
import { drawProfile, type ElectionProfile, type Faults, makeConfig } from './election-profile.ts';
import type { Sabotage } from './sabotage.ts';
import { type History, SimVoter } from './sim-voter.ts';

/** Interval between checks of leaders and followers, in ms. */
const LOOK_MS = 250;
/**
 * Number of consecutive checks in which a server may miss its leader, or a leader its quorum.
 * Corresponds to syncLimit.
 */
const MISSES_ALLOWED = 4;
/** Number of checks in which a new leader must find a quorum. Corresponds to initLimit. */
const LOOKS_TO_GATHER = 12;
/**
 * Time limit for an agreement after the last fault, in ms. A server that was isolated may wait for
 * up to twice that time before it sends again.
 */
const CONVERGENCE_MS = 100_000;
/** Time for which the ensemble must then keep its leader, in ms. */
const STABLE_MS = 5000;

export type ElectionCounts = {
  elections: number;
  revoked: number;
  established: number;
  crashes: number;
  cuts: number;
  hierarchies: number;
  convergenceMs: number;
};

export type ElectionRunOptions = {
  readonly seed: number;
  readonly faults: Faults;
  readonly sabotage?: Sabotage;
};

/**
 * Simulates an ensemble that only holds elections, determined by one seed. After a phase with
 * faults, the servers must agree on a leader.
 *
 * A referee replaces ZAB. It gives a new epoch to a leader with a quorum of followers, and copies
 * the leader's history to them. A server that misses its leader or quorum for too long starts an
 * election.
 */
export class ElectionRun {
  readonly #options: ElectionRunOptions;
  readonly #random: Random;
  readonly #profile: ElectionProfile;
  readonly #config: QuorumConfig;
  readonly #clock: SimClock = new SimClock();
  readonly #network: SimPeerNetwork;
  readonly #narrative: Narrative = new Narrative(() => this.#clock.monotonicMs());
  readonly #checkers: ElectionCheckers;
  readonly #voters = new Map<ServerId, SimVoter>();
  readonly #established = new Set<ServerId>();
  readonly #faults: ElectionFaults;
  #counts: ElectionCounts = {
    elections: 0,
    revoked: 0,
    established: 0,
    crashes: 0,
    cuts: 0,
    hierarchies: 0,
    convergenceMs: 0,
  };

  constructor(options: ElectionRunOptions) {
    this.#options = options;
    this.#random = new Random(options.seed);
    const profile = drawProfile(this.#random, options.faults);
    this.#profile = profile;
    this.#config = makeConfig(profile);
    const { latencyMs, retransmitMs, sendBufferBytes } = profile;
    const clock = this.#clock;
    const random = this.#random.fork();
    this.#network = new SimPeerNetwork({ clock, random, latencyMs, retransmitMs, sendBufferBytes });
    this.#checkers = new ElectionCheckers(this.#config, options.faults === 'calm');
    const unknown = this.#random.chance(10) ? this.#random.pick([...this.#config.voters]) : null;
    for (const id of this.#config.servers.keys()) {
      this.#addVoter(id, id === unknown && this.#isDispensable(id));
    }
    this.#faults = new ElectionFaults(
      { network: this.#network, clock, random: this.#random.fork(), voters: this.#voters },
      (what) => this.#narrative.add(what),
    );
  }

  /** @throws RunFailure */
  run(): ElectionCounts {
    try {
      this.#counts.hierarchies = this.#profile.hierarchy.length > 0 ? 1 : 0;
      for (const voter of this.#voters.values()) {
        this.#clock.setTimer(this.#random.between(0, 3000), () => voter.start());
      }
      this.#passUntil(3000, () => false);
      this.#faults.begin(this.#options.faults);
      this.#passUntil(this.#profile.faultyMs, () => false);
      this.#faults.heal();
      this.#narrative.add('everything works');
      this.#converge();
      this.#counts.crashes = this.#faults.crashCount;
      this.#counts.cuts = this.#faults.cutCount;
      return this.#counts;
    } catch (error) {
      const { seed, faults } = this.#options;
      const details = { settings: this.#profile, narrative: this.#narrative.lines };
      throw new RunFailure({ seed, filter: `election-${faults}`, ...details }, error);
    } finally {
      for (const voter of this.#voters.values()) voter.crash();
    }
  }

  #converge(): void {
    const startMs = this.#clock.monotonicMs();
    if (!this.#passUntil(CONVERGENCE_MS, () => this.#leader() !== null)) {
      throw new Violation('Convergence', `no leader that all follow: ${this.#shown()}`);
    }
    this.#counts.convergenceMs = this.#clock.monotonicMs() - startMs;
    const leader = this.#leader();
    this.#passUntil(STABLE_MS, () => false);
    if (this.#leader() !== leader) {
      throw new Violation(
        'Stability',
        `${leader} leads no more, and nothing was wrong: ${this.#shown()}`,
      );
    }
  }

  /** Returns the leader that every server follows; null if there is none. */
  #leader(): ServerId | null {
    const [first] = this.#voters.values();
    const leader = first?.vote?.leader;
    if (leader === undefined || !this.#established.has(leader)) return null;
    for (const { id, state, vote, isVoter } of this.#voters.values()) {
      const wanted = id === leader ? 'LEADING' : isVoter ? 'FOLLOWING' : 'OBSERVING';
      if (state !== wanted || vote?.leader !== leader) return null;
    }
    return leader;
  }

  /** Advances virtual time until `is` returns true. Returns false if it does not within `ms`. */
  #passUntil(ms: number, is: () => boolean): boolean {
    const end = this.#clock.monotonicMs() + ms;
    let nextLookMs = this.#clock.monotonicMs();
    for (;;) {
      const now = this.#clock.monotonicMs();
      if (now >= nextLookMs) {
        this.#referee();
        if (is()) return true;
        nextLookMs = now + LOOK_MS;
      }
      if (now >= end) return is();
      const next = Math.min(end, nextLookMs, this.#clock.nextTimerMs ?? end);
      this.#clock.pass(Math.max(0, next - now));
      this.#clock.fireTimers();
    }
  }

  // -- replacement of ZAB -------------------------------------------------------------------------

  #referee(): void {
    for (const voter of this.#voters.values()) {
      if (voter.state === 'LEADING') this.#lookAtLeader(voter);
    }
    for (const voter of this.#voters.values()) {
      if (voter.state === 'FOLLOWING' || voter.state === 'OBSERVING') this.#lookAtLearner(voter);
    }
  }

  #lookAtLeader(leader: SimVoter): void {
    const learners = [...this.#voters.values()].filter((other) => this.#follows(other, leader));
    const isQuorum = this.#config.verifier.containsQuorum(
      new Set([leader.id, ...learners.map(({ id }) => id)]),
    );
    const isEstablished = this.#established.has(leader.id);
    if (isQuorum) {
      leader.missedCount = 0;
      if (isEstablished) leader.history = withNextZxid(leader.history);
      else this.#establish(leader, learners);
      return;
    }
    leader.missedCount += 1;
    if (leader.missedCount > (isEstablished ? MISSES_ALLOWED : LOOKS_TO_GATHER)) {
      this.#lookAgain(leader, 'has no quorum');
    }
  }

  /**
   * Replaces ZAB's discovery: establishes a new epoch, unless a follower that could lead has a
   * later history than the leader.
   */
  #establish(leader: SimVoter, learners: readonly SimVoter[]): void {
    const voters = learners.filter(({ isVoter }) => isVoter);
    const electable = voters.filter(({ id }) => this.#config.verifier.weightOf(id) > 0);
    if (electable.some(({ history }) => hasMore(history, leader.history))) {
      this.#lookAgain(leader, 'has less than a follower');
      return;
    }
    let epoch = leader.history.currentEpoch;
    for (const { history } of voters) {
      if (compareInt64(history.currentEpoch, epoch) > 0) epoch = history.currentEpoch;
    }
    const currentEpoch = incrementInt64(epoch);
    this.#established.add(leader.id);
    this.#counts.established += 1;
    this.#narrative.add(`${leader.id} is established with epoch ${currentEpoch.lo}`);
    leader.follow({ currentEpoch, zxid: { hi: currentEpoch.lo, lo: 0 } });
  }

  #lookAtLearner(learner: SimVoter): void {
    const leader = this.#voters.get(learner.vote!.leader)!;
    if (!this.#follows(learner, leader)) {
      learner.missedCount += 1;
      if (learner.missedCount > MISSES_ALLOWED) this.#lookAgain(learner, `misses ${leader.id}`);
      return;
    }
    learner.missedCount = 0;
    if (!this.#established.has(leader.id)) return;
    if (compareInt64(learner.history.currentEpoch, leader.history.currentEpoch) === 0) {
      learner.history = leader.history;
    } else {
      learner.follow(leader.history);
    }
  }

  /** Returns whether a server follows a leader and both can exchange messages. */
  #follows(learner: SimVoter, leader: SimVoter): boolean {
    const { network } = this.#faults;
    return (
      learner.state !== 'LOOKING' &&
      learner.vote?.leader === leader.id &&
      learner.id !== leader.id &&
      leader.state === 'LEADING' &&
      !network.isBlocked(learner.name, leader.name) &&
      !network.isBlocked(leader.name, learner.name)
    );
  }

  #lookAgain(voter: SimVoter, why: string): void {
    this.#narrative.add(`${voter.id} looks again: it ${why}`);
    this.#established.delete(voter.id);
    voter.look();
  }

  // -- servers ------------------------------------------------------------------------------------

  /**
   * Returns whether the other voters are a quorum. Only then may a server have an unknown history,
   * because its vote does not count.
   */
  #isDispensable(id: ServerId): boolean {
    const others = [...this.#config.voters].filter((other) => other !== id);
    return this.#config.verifier.containsQuorum(new Set(others));
  }

  /** @param isUnknown whether the server's history is unknown, which is zxid -1 */
  #addVoter(id: ServerId, isUnknown: boolean): void {
    const epoch = this.#random.between(1, 3);
    const zxid = { hi: epoch, lo: this.#random.between(0, 4) };
    const history: History = isUnknown
      ? { zxid: { hi: -1, lo: -1 }, currentEpoch: int64FromNumber(0) }
      : { zxid, currentEpoch: int64FromNumber(this.#random.chance(80) ? epoch : epoch + 1) };
    const { sabotage = {} } = this.#options;
    const ports = {
      network: this.#network,
      clock: this.#clock,
      trace: this.#traceOf(id),
      sabotage,
    };
    const voter = new SimVoter({ id, config: this.#config, history }, ports, {
      onElectionStart: (who, what) => {
        this.#established.delete(who);
        this.#checkers.onElectionStart(who, what);
      },
      onElected: (who, role, outcome) => {
        this.#counts.elections += 1;
        this.#checkers.onElected(who, role, outcome);
      },
      onRevoked: (who) => {
        this.#counts.revoked += 1;
        this.#checkers.onRevoked(who);
      },
    });
    this.#voters.set(id, voter);
  }

  #traceOf(id: ServerId): Trace {
    const add = (facts: object, message: string): void => {
      this.#narrative.add(`${id}: ${message} ${JSON.stringify(facts)}`);
    };
    return { debug: add, info: add, warn: add };
  }

  #shown(): string {
    return [...this.#voters.values()]
      .map(({ id, state, vote }) => `${id} ${state ?? 'down'} ${vote?.leader ?? ''}`.trim())
      .join(', ');
  }
}

function hasMore(a: History, b: History): boolean {
  const byEpoch = compareInt64(a.currentEpoch, b.currentEpoch);
  return byEpoch > 0 || (byEpoch === 0 && compareInt64(a.zxid, b.zxid) > 0);
}

function withNextZxid({ zxid, currentEpoch }: History): History {
  return { currentEpoch, zxid: incrementInt64(zxid) };
}
