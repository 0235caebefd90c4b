import assert from 'node:assert';
import { RecentMax } from '../../lib/recent-max.ts';
import { encodeInt } from '../../protocol/quorum-bodies.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { ConnectedLearners } from './connected-learners.ts';
import type { LeaderOptions } from './leader-effects.ts';
import type { LearnerHandler } from './learner-handler.ts';
import { MAX_RESERVE_MS, pingsOfHalfTick } from './silence.ts';

export type HeartbeatParts = {
  readonly learners: ConnectedLearners;
  /** Returns the last proposed transaction, which PINGs contain. */
  readonly lastProposed: () => Zxid;
  /** Returns the present round of PINGs; see `PendingSyncs`. */
  readonly round: () => number;
  /** Called twice in each tick, after the learners that timed out were disconnected. */
  readonly onHalfTick: () => void;
  readonly onQuorumLost: () => void;
};

/** A silence limit in ms, and the time of the step whose PINGs contain it. */
type Announcement = { readonly atMs: number; readonly limitMs: number };

/** The silence limit is up to this multiple of the longest recent delay of the quorum's answers. */
const DELAYS_OF_LIMIT = 4;

/**
 * Time of a leader: it sends PINGs, disconnects silent learners, records when a quorum has last
 * confirmed the leader, and ends the leader when its quorum is silent. A step is half a tick, or
 * less if the silence limit or short session timeouts need more PINGs.
 */
export class Heartbeat {
  readonly #options: LeaderOptions;
  readonly #parts: HeartbeatParts;
  readonly #stepsOfHalfTick: number;
  #steps = 0;
  /** Time of the last step. Each PING counts as sent then, which is never too late. */
  #stepAtMs: number;
  #confirmedMs: number;
  #unconfirmedSteps = 0;
  /** Silence limit for the next PINGs and ALIVEs, encoded. Null if `syncLimit` applies. */
  #silenceLimit: Buffer | null = null;
  /** Limits that followers may act on: those since the last PINGs that a quorum has answered. */
  #announcements: readonly Announcement[] = [];
  /** Times in ms by which confirmations were late. Null until the leader is established. */
  #delays: RecentMax | null = null;
  /** Time until which no silence limit is announced; see `expectPause`. */
  #patientUntilMs: number = -Infinity;
  /** Okapi voters that look for a leader, with the value of `#steps` when each began to. */
  readonly #lookingVoters = new Map<ServerId, number>();
  /** Time at which `step` is due, in ms of the clock given to it. */
  deadlineMs: number;

  constructor(options: LeaderOptions, parts: HeartbeatParts, nowMs: number) {
    this.#options = options;
    this.#parts = parts;
    const { tickTimeMs, silenceLimitMs, maxPingIntervalMs = tickTimeMs } = options;
    this.#stepsOfHalfTick = Math.max(
      pingsOfHalfTick(tickTimeMs, silenceLimitMs),
      Math.ceil(tickTimeMs / 2 / maxPingIntervalMs),
    );
    this.#stepAtMs = nowMs;
    // The quorum that establishes the leader follows it after this time.
    this.#confirmedMs = nowMs;
    this.deadlineMs = nowMs + this.#stepMs;
  }

  /**
   * Time until which no later leader was established, once this one is. A quorum has answered PINGs
   * that were sent then or later, and a later leader needs a member of that quorum.
   */
  get confirmedMs(): number {
    return this.#confirmedMs;
  }

  /** Time since the last confirmation in ms, without pauses of this process. */
  get silentMs(): number {
    return this.#unconfirmedSteps * this.#stepMs;
  }

  /** Called when the leader is established, and its learners are active. */
  onEstablished(): void {
    this.#delays = new RecentMax();
    // After a long synchronization, clients need a more recent confirmation than the start.
    if (this.#steps > 0) for (const learner of this.#parts.learners.all) this.ping(learner);
  }

  step(nowMs: number): void {
    const { learners } = this.#parts;
    this.deadlineMs = nowMs + this.#stepMs;
    this.#stepAtMs = nowMs;
    this.#steps++;
    this.#unconfirmedSteps++;
    if (this.#steps % this.#stepsOfHalfTick === 0) this.#onHalfTick();
    for (const learner of learners.all) learner.onStep();
    if (this.#isQuorumLost) this.#parts.onQuorumLost();
    this.#announce(nowMs);
    for (const learner of learners.all) this.ping(learner);
    this.#confirm(nowMs);
  }

  /**
   * Withdraws the silence limit for a while, because all members are about to stall for a long
   * transaction. The PINGs precede it, so a quorum that acknowledges it has answered them.
   */
  expectPause(nowMs: number): void {
    this.#patientUntilMs = nowMs + this.#options.tickTimeMs * this.#options.syncLimitTicks;
    this.#silenceLimit = null;
    this.#stepAtMs = nowMs;
    for (const learner of this.#parts.learners.all) this.ping(learner);
  }

  ping(learner: LearnerHandler): void {
    const { lastProposed, round } = this.#parts;
    if (learner.state !== 'active') learner.keepAlive(this.#silenceLimit);
    else
      learner.ping(lastProposed(), { round: round(), sentMs: this.#stepAtMs }, this.#silenceLimit);
  }

  /** Tells a learner that has identified itself the silence limit, before any other packet. */
  onIdentified(learner: LearnerHandler): void {
    this.forget(learner);
    this.#announce(this.#stepAtMs);
    learner.keepAlive(this.#silenceLimit);
  }

  /** Records that an Okapi voter looks for a leader, and so could help to elect another one. */
  onVoterLooking(voter: ServerId): void {
    if (!this.#lookingVoters.has(voter)) this.#lookingVoters.set(voter, this.#steps);
    // A leader that is not established may have become replaceable, and then ends at the next step.
    if (this.#delays === null) this.#announce(this.#stepAtMs);
  }

  /** Forgets that a server has looked for a leader, because it has connected or disconnected. */
  forget({ sid }: LearnerHandler): void {
    if (sid !== null) this.#lookingVoters.delete(sid);
  }

  /** Called when a follower has answered a PING. */
  onAnswered({ answeredPing }: LearnerHandler): void {
    this.#confirm(answeredPing.sentMs);
  }

  /** Confirms the leader until `sentMs`, if a quorum has answered the PINGs of that time. */
  #confirm(sentMs: number): void {
    if (sentMs <= this.#confirmedMs) return;
    const hasAnswered = ({ answeredPing }: LearnerHandler): boolean =>
      answeredPing.sentMs >= sentMs;
    if (!this.#parts.learners.isQuorum(hasAnswered)) return;
    assert(sentMs <= this.#stepAtMs, 'a lease must not begin after its PING was sent');
    this.#confirmedMs = sentMs;
    this.#unconfirmedSteps = 0;
  }

  get #stepMs(): number {
    return this.#options.tickTimeMs / 2 / this.#stepsOfHalfTick;
  }

  #onHalfTick(): void {
    const { initLimitTicks, syncLimitTicks } = this.#options;
    const { learners, onHalfTick } = this.#parts;
    const limits = {
      initHalfTicks: 2 * initLimitTicks,
      syncHalfTicks: 2 * syncLimitTicks,
      // If all disks are slow, an election gains nothing, and ends the reads.
      excusesAcks: this.#options.isDiskSlow?.() === true,
    };
    for (const learner of learners.all) {
      const why = learner.onHalfTick(limits);
      if (why !== null) learners.refuse(learner, why);
    }
    // A voter may have stopped since it has looked. One that has not will look again.
    for (const [voter, since] of this.#delays === null ? [] : this.#lookingVoters) {
      const halfTicks = (this.#steps - since) / this.#stepsOfHalfTick;
      if (halfTicks > limits.syncHalfTicks) this.#lookingVoters.delete(voter);
    }
    onHalfTick();
  }

  /** Whether the quorum has been silent for so long that another server should lead. */
  get #isQuorumLost(): boolean {
    const { learners } = this.#parts;
    if (this.#delays === null) {
      // The voters that elected this server may be frozen, or unable to connect to it. That matters
      // only if they could replace it, or if another one has looked for a leader for as long.
      const limitSteps = (this.#options.startLimitMs ?? Infinity) / this.#stepMs;
      const since = this.#announcements.length > 0 ? 0 : Math.min(...this.#lookingVoters.values());
      if (this.#steps - since <= limitSteps) return false;
      return !learners.isQuorum((it) => !it.sendsAlive || !it.isSilent(limitSteps));
    }
    // A limit binds the leader until a quorum has answered later PINGs, whatever happens to the
    // connections meanwhile.
    this.#announcements = this.#announcements.filter(({ atMs }) => atMs >= this.#confirmedMs);
    // A follower gets one step to connect again, as it must when its role has changed.
    if (this.#announcements.length === 0 || this.#unconfirmedSteps <= 1) return false;
    const limitMs = Math.min(...this.#announcements.map((each) => each.limitMs));
    const limitSteps = Math.floor(limitMs / this.#stepMs);
    return !learners.isQuorum(
      (it) => (it.isSynchronized || it.sendsAlive) && !it.isSilent(limitSteps),
    );
  }

  /** Determines the silence limit for the next PINGs and ALIVEs. */
  #announce(nowMs: number): void {
    const { silenceLimitMs, tickTimeMs, syncLimitTicks } = this.#options;
    const { learners } = this.#parts;
    this.#silenceLimit = null;
    if (silenceLimitMs === null || nowMs < this.#patientUntilMs) return;
    this.#delays?.add(nowMs - this.#confirmedMs - this.#stepMs);
    const delayMs = this.#delays?.read(nowMs) ?? 0;
    const busyMs = Math.round(Math.min(DELAYS_OF_LIMIT * delayMs, delayMs + MAX_RESERVE_MS));
    const limitMs = Math.max(silenceLimitMs, busyMs);
    if (limitMs >= tickTimeMs * syncLimitTicks) return;
    // A learner without leases would go on confirming sessions that the next leader expires.
    for (const learner of learners.all) {
      if (learner.isForwarding && !learner.capabilities.knowsSilenceLimit) return;
    }
    // An observer counts if a pending change gives it a vote, as it does for the next leader.
    const others = new Set(this.#lookingVoters.keys());
    for (const { sid, state, sendsAlive } of learners.all) {
      if (sid !== null && (state === 'active' || sendsAlive)) others.add(sid);
    }
    const isReplaceable = learners.containsQuorum(others);
    this.#silenceLimit = encodeInt(isReplaceable ? limitMs : -limitMs);
    if (!isReplaceable) return;
    const earlier = this.#delays === null ? [] : this.#announcements;
    this.#announcements = [...earlier, { atMs: nowMs, limitMs }];
  }
}
