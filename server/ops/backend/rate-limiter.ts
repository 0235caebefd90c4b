/** Permits one operation in each interval, as Apache's RateLimiter. */
export class RateLimiter {
  readonly #intervalMs: number;
  #startMs: number;
  #isFree = true;

  constructor(intervalMs: number, nowMs: number) {
    this.#intervalMs = intervalMs;
    this.#startMs = nowMs;
  }

  /** Returns whether an operation may begin now, and counts it. */
  allows(nowMs: number): boolean {
    if (nowMs > this.#startMs + this.#intervalMs) {
      this.#startMs = nowMs;
      this.#isFree = true;
    }
    const isFree = this.#isFree;
    this.#isFree = false;
    return isFree;
  }
}
