import type { ProcessCheck } from '../config/model.ts';

/**
 * Compares the number of processes of a `vrrp_track_process` with its limits. A change counts only
 * after its delay, so that a restart of the program moves nothing.
 */
export class ProcessQuorum {
  readonly #check: ProcessCheck;
  #isGood: boolean | null = null;
  /** Time since which the number has spoken against `isGood`; null if it does not. */
  #contrarySinceMs: number | null = null;

  constructor(check: ProcessCheck) {
    this.#check = check;
  }

  /** Returns whether the check is good after a count. */
  add(nowMs: number, count: number): boolean {
    const { quorum, quorumMax, terminateDelayMs, forkDelayMs } = this.#check;
    const isWithin = count >= quorum && count <= quorumMax;
    if (this.#isGood === null || isWithin === this.#isGood) {
      this.#isGood = isWithin;
      this.#contrarySinceMs = null;
      return isWithin;
    }
    this.#contrarySinceMs ??= nowMs;
    const delayMs = isWithin ? forkDelayMs : terminateDelayMs;
    if (nowMs - this.#contrarySinceMs < delayMs) return this.#isGood;
    this.#isGood = isWithin;
    this.#contrarySinceMs = null;
    return isWithin;
  }
}
