/** Part of the remaining time that one server gets, so that there is always time for another. */
const SHARE = 1 / 3;
/** The same at most, after slow replies. */
const MAX_SHARE = 1 / 2;
/** The same for the only server, which another one replaces only behind a load balancer. */
const SOLE_SHARE = 2 / 3;
/** Part of the remaining time that a delay between two attempts may take. */
const DELAY_SHARE = 1 / 16;
/** A shorter silence is usual on a busy machine. */
const MIN_SILENCE_MS = 1000;
const MIN_ATTEMPT_MS = 500;
const MIN_DELAY_MS = 50;
/** A round of attempts fits into the 3 s after which a restored ensemble gives locks to others. */
const MAX_ROUND_MS = 1500;
/** The end of a silence is timed separately, because this process may be what has stood still. */
const LAST_WAIT_MS = 200;

/**
 * Shortens the periods of a session that needs a reply before a deadline, as the holder of a lock
 * does. It only decides when another server is tried: the safety of a lease does not depend on it.
 */
export class ReconnectDeadline {
  #deadlineMs = Number.NEGATIVE_INFINITY;
  #share = SHARE;
  #maxSpacingMs = MAX_ROUND_MS;
  /** If the next server is silent too, the ensemble is slow, and further moves only add work. */
  #hasLeft = false;
  /** Time since which a reply is awaited without progress. */
  #silentSinceMs = 0;
  #lastWaitEndMs: number | null = null;
  /** The longest silences that have ended under this deadline and under the one before. */
  #slowestMs = 0;
  #earlierSlowestMs = 0;
  #fastestAttemptMs: number | null = null;

  setDeadline(deadlineMs: number | null, serverCount: number = 0): void {
    this.#share = serverCount === 1 ? SOLE_SHARE : SHARE;
    this.#maxSpacingMs = MAX_ROUND_MS / Math.max(1, serverCount);
    this.#deadlineMs = deadlineMs ?? Number.NEGATIVE_INFINITY;
    this.#hasLeft = false;
    this.#lastWaitEndMs = null;
    this.#earlierSlowestMs = this.#slowestMs;
    this.#slowestMs = 0;
  }

  /** Time at which `mustLeave` is due if a request has no reply; Infinity if never. */
  get checkAtMs(): number {
    const leftMs = this.#deadlineMs - this.#silentSinceMs;
    if (this.#hasLeft || leftMs <= MIN_SILENCE_MS) return Number.POSITIVE_INFINITY;
    const usualMs = Math.min(2 * this.#earlierSlowestMs, leftMs * MAX_SHARE);
    const silenceMs = Math.max(leftMs * this.#share, usualMs, MIN_SILENCE_MS);
    return this.#lastWaitEndMs ?? this.#silentSinceMs + silenceMs - LAST_WAIT_MS;
  }

  /** Returns whether to leave the server, which owes a reply. */
  mustLeave(nowMs: number): boolean {
    if (nowMs < this.checkAtMs) return false;
    if (this.#lastWaitEndMs === null) this.#lastWaitEndMs = nowMs + LAST_WAIT_MS;
    else this.#hasLeft = true;
    return this.#hasLeft;
  }

  silenceMs(nowMs: number): number {
    return Math.floor(nowMs - this.#silentSinceMs);
  }

  onConnected(nowMs: number, attemptMs: number): void {
    this.#fastestAttemptMs = Math.min(this.#fastestAttemptMs ?? attemptMs, attemptMs);
    this.onWaitBegun(nowMs);
  }

  /** A request is sent while no other awaits its reply. */
  onWaitBegun(nowMs: number): void {
    this.#silentSinceMs = nowMs;
    this.#lastWaitEndMs = null;
  }

  /** A reply, or a part of one, has arrived. Events do not count: they need no working uplink. */
  onProgress(nowMs: number): void {
    this.#slowestMs = Math.max(this.#slowestMs, nowMs - this.#silentSinceMs);
    this.onWaitBegun(nowMs);
  }

  /** Returns the longest duration of an attempt to connect that begins now. */
  maxAttemptMs(nowMs: number): number {
    const leastMs = Math.max(MIN_ATTEMPT_MS, 2 * (this.#fastestAttemptMs ?? 0));
    return Math.max(this.#leftMs(nowMs) * SHARE, leastMs);
  }

  /** Returns the longest delay before the next attempt; it counts from the start of the last. */
  maxDelayMs(nowMs: number, lastAttemptMs: number): number {
    if (!this.applies(nowMs)) return Number.POSITIVE_INFINITY;
    const spacingMs = Math.min(this.#leftMs(nowMs) * DELAY_SHARE, this.#maxSpacingMs);
    return Math.max(0, Math.max(spacingMs, MIN_DELAY_MS) - lastAttemptMs);
  }

  /** Without a deadline, and after it, the usual periods apply. */
  applies(nowMs: number): boolean {
    return nowMs < this.#deadlineMs;
  }

  #leftMs(nowMs: number): number {
    return this.applies(nowMs) ? this.#deadlineMs - nowMs : Number.POSITIVE_INFINITY;
  }
}
