/** Element of an expiry queue. It stores its own position in the queue. */
export interface Expiring {
  /**
   * Time of the element's bucket in monotonic ms; 0 if it is in no queue. Only the queue changes
   * it.
   */
  expiresAtMs: number;
}

/**
 * Finds expired elements, in buckets of a fixed interval. `touch` costs nothing while the bucket
 * stays the same, and one timer is enough for all elements.
 *
 * Times are rounded up, so that an element expires after its timeout, and at most one interval
 * later (ExpiryQueue).
 */
export class ExpiryQueue<T extends Expiring> {
  readonly #intervalMs: number;
  readonly #buckets = new Map<number, Set<T>>();
  #nextMs: number;

  constructor(intervalMs: number, nowMs: number) {
    this.#intervalMs = intervalMs;
    this.#nextMs = this.#roundUp(nowMs);
  }

  /** Monotonic time in ms at which `poll` should be called next. */
  get deadlineMs(): number {
    return this.#nextMs;
  }

  /**
   * Extends the life of `element` to at least `nowMs + timeoutMs`, and adds it if it is in no
   * bucket.
   */
  touch(element: T, nowMs: number, timeoutMs: number): void {
    const expiresAtMs = this.#roundUp(nowMs + timeoutMs);
    if (element.expiresAtMs === expiresAtMs) return;
    this.remove(element);
    let bucket = this.#buckets.get(expiresAtMs);
    if (bucket === undefined) {
      bucket = new Set();
      this.#buckets.set(expiresAtMs, bucket);
    }
    bucket.add(element);
    element.expiresAtMs = expiresAtMs;
  }

  remove(element: T): void {
    const bucket = this.#buckets.get(element.expiresAtMs);
    if (bucket?.delete(element) === true && bucket.size === 0) {
      this.#buckets.delete(element.expiresAtMs);
    }
    element.expiresAtMs = 0;
  }

  /** Removes and returns all elements that have expired at `nowMs`. */
  poll(nowMs: number): T[] {
    const expired: T[] = [];
    while (this.#nextMs <= nowMs) {
      const bucket = this.#buckets.get(this.#nextMs);
      if (bucket !== undefined) {
        for (const element of bucket) {
          element.expiresAtMs = 0;
          expired.push(element);
        }
        this.#buckets.delete(this.#nextMs);
      }
      this.#nextMs += this.#intervalMs;
    }
    return expired;
  }

  /** Returns the buckets in the order in which they expire, for `dump`. */
  entries(): [number, ReadonlySet<T>][] {
    return [...this.#buckets].sort((a, b) => a[0] - b[0]);
  }

  #roundUp(timeMs: number): number {
    return (Math.floor(timeMs / this.#intervalMs) + 1) * this.#intervalMs;
  }
}
