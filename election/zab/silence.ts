/**
 * Detection of a leader that is frozen or cut off, long before `syncLimit` or `initLimit`.
 *
 * A leader announces after which silence a learner leaves it, and sends at least eight packets in
 * that time: PINGs to the learners that serve clients, and ALIVE to the others, however long their
 * synchronization or its own disk takes. It announces the limit only while all of its learners keep
 * leases on their sessions. Otherwise the limits of Apache ZooKeeper apply. The limit grows when the
 * quorum's answers are late, as on a busy machine.
 *
 * Leaving gains nothing unless the others can elect another leader. A leader that knows of too few
 * other voters therefore announces a negative limit, which applies only after a voter has appeared
 * that looks for a leader.
 *
 * A positive limit binds the leader, too: it steps down if it hears nothing for that time from so
 * many followers that it has no quorum. Its clients can then go to the next leader. See `Heartbeat`.
 *
 * A learner counts steps without a message from the leader, not time. A step is counted after the
 * messages that have arrived were handled. A pause of the learner itself, however long, is
 * therefore one step. Each received byte ends the silence, so that a long transaction on a slow
 * network does not count as silence. The limit grows with the longest silence of the last minutes,
 * so that a leader on a busy machine is not left.
 */
import { RecentMax } from '../../lib/recent-max.ts';

/** Number of steps in which a learner hears nothing from the leader before it leaves it. */
export const STEPS_OF_LIMIT = 8;
/** Part of `syncLimit` after which a learner leaves a silent leader. */
const PART_OF_SYNC_LIMIT = 1 / 6;
/**
 * Minimum of the limit in ms. A leader may stand still for more than a second without losing its
 * learners, however short the ticks are.
 */
const MIN_LIMIT_MS = 1600;

/**
 * The limit exceeds the longest recent delay by at most this time. With more, one stall would make
 * the next fail-over too slow for the holders of locks.
 */
export const MAX_RESERVE_MS = 1400;

export type SyncLimit = { readonly tickTimeMs: number; readonly syncLimitTicks: number };

/**
 * Returns the time in ms after which learners leave a silent leader. Null if it would not be
 * shorter than `syncLimit`.
 */
export function silenceLimitOf({ tickTimeMs, syncLimitTicks }: SyncLimit): number | null {
  const syncLimitMs = tickTimeMs * syncLimitTicks;
  const limitMs = Math.max(MIN_LIMIT_MS, Math.round(syncLimitMs * PART_OF_SYNC_LIMIT));
  return limitMs < syncLimitMs ? limitMs : null;
}

/** Returns the number of PINGs in half a tick that a leader must send for its silence limit. */
export function pingsOfHalfTick(tickTimeMs: number, silenceLimitMs: number | null): number {
  if (silenceLimitMs === null) return 1;
  return Math.ceil((tickTimeMs / 2 / silenceLimitMs) * STEPS_OF_LIMIT);
}

/** Counts for how long a learner has heard nothing from its leader. */
export class LeaderSilence {
  readonly #syncLimit: SyncLimit;
  /** As announced, and so shorter than `syncLimit`; 0 if there is none. */
  #limitMs = 0;
  #stepCount = 0;
  /** Whether a voter has looked for a leader during the present silence. */
  #hasVoterLooked = false;
  /** Longest silences that the leader has ended, in ms. Only counted in short steps. */
  readonly #ended: RecentMax = new RecentMax();
  /** Sum of the steps, in ms. */
  #elapsedMs = 0;

  constructor(syncLimit: SyncLimit) {
    this.#syncLimit = syncLimit;
  }

  /** Time until the next call of `step`, in ms. */
  get stepMs(): number {
    if (this.#limitMs === 0) return this.#syncLimit.tickTimeMs / 2;
    return Math.ceil(Math.abs(this.#limitMs) / STEPS_OF_LIMIT);
  }

  /** Length of the present silence in ms, without pauses of this process. */
  get silentMs(): number {
    return this.#stepCount * this.stepMs;
  }

  /** Records that something was received from the leader. */
  end(): void {
    this.#hasVoterLooked = false;
    if (this.#stepCount === 0) return;
    if (this.#limitMs !== 0) this.#ended.add(this.silentMs);
    this.#stepCount = 0;
  }

  /** Records that a voter looks for a leader, so that a negative limit applies. */
  onVoterLooking(): void {
    this.#hasVoterLooked = true;
  }

  /**
   * Sets the limit that the leader has announced last, in ms; null if it has announced none. It
   * never exceeds the `syncLimit` of this server.
   */
  setLimit(limitMs: number | null): void {
    const { tickTimeMs, syncLimitTicks } = this.#syncLimit;
    const isShorter = limitMs !== null && Math.abs(limitMs) < tickTimeMs * syncLimitTicks;
    this.#limitMs = isShorter ? limitMs : 0;
  }

  step(): void {
    this.#stepCount++;
    this.#elapsedMs += this.stepMs;
  }

  /**
   * Returns whether the leader has been silent for too long.
   *
   * @param maxTicks limit that applies in any case, in ticks
   * @param minMs time that this server waits whatever the leader has announced
   */
  isTooLong(maxTicks: number, minMs: number): boolean {
    if (this.silentMs > maxTicks * this.#syncLimit.tickTimeMs) return true;
    if (this.#limitMs === 0 || (this.#limitMs < 0 && !this.#hasVoterLooked)) return false;
    const longestMs = this.#ended.read(this.#elapsedMs);
    const recentMs = Math.min(2 * longestMs, longestMs + MAX_RESERVE_MS);
    return this.silentMs > Math.max(STEPS_OF_LIMIT * this.stepMs, recentMs, minMs);
  }
}
