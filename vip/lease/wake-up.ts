/** Collects the times for which a decision waits. The earliest one is when to decide again. */
export class WakeUp {
  #atMs: number = Number.POSITIVE_INFINITY;

  /** Earliest time; undefined if there is none. */
  get deadline(): number | undefined {
    return this.#atMs === Number.POSITIVE_INFINITY ? undefined : this.#atMs;
  }

  clear(): void {
    this.#atMs = Number.POSITIVE_INFINITY;
  }

  at(atMs: number): void {
    this.#atMs = Math.min(this.#atMs, atMs);
  }

  /** Returns whether a time has come. If not, it is waited for. */
  isDue(nowMs: number, atMs: number): boolean {
    if (nowMs >= atMs) return true;
    this.at(atMs);
    return false;
  }
}
