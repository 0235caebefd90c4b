export type LogRateLimiterOptions = {
  /** Length of an interval in ms. It begins with the first occurrence of a key that passes. */
  readonly intervalMs: number;
  /** Number of occurrences of a key that pass in an interval. Default 1. */
  readonly maxCount?: number;
  /** Number of remembered keys; with more, the oldest one may pass again early. Default 1000. */
  readonly maxKeys?: number;
};

type Interval = {
  readonly startMs: number;
  /** The variant of each occurrence that has passed. */
  readonly passed: (string | undefined)[];
  skippedCount: number;
};

/** A rate limit for each key, so that a repeated cause does not fill the log. */
export class LogRateLimiter {
  readonly #options: Required<LogRateLimiterOptions>;
  /** The last interval of each key, oldest first. */
  readonly #intervals = new Map<string, Interval>();

  constructor({ intervalMs, maxCount = 1, maxKeys = 1000 }: LogRateLimiterOptions) {
    this.#options = { intervalMs, maxCount, maxKeys };
  }

  /** Like `admit`, but returns only whether the occurrence passes. */
  passes(key: string, nowMs: number): boolean {
    return this.admit(key, nowMs) !== null;
  }

  /**
   * Records an occurrence of `key`. Returns null if it is skipped, and otherwise how many were
   * skipped since the last one that passed.
   *
   * @param nowMs of any clock; setting it back before the interval begins a new one
   * @param variant occurrences of the key with the same variant pass only once in an interval
   */
  admit(key: string, nowMs: number, variant?: string): number | null {
    const interval = this.#intervalOf(key, nowMs);
    const { passed, skippedCount } = interval;
    const isRepeat = variant !== undefined && passed.includes(variant);
    if (isRepeat || passed.length >= this.#options.maxCount) {
      interval.skippedCount += 1;
      return null;
    }
    passed.push(variant);
    interval.skippedCount = 0;
    return skippedCount;
  }

  #intervalOf(key: string, nowMs: number): Interval {
    const { intervalMs, maxKeys } = this.#options;
    const last = this.#intervals.get(key);
    if (last && nowMs >= last.startMs && nowMs - last.startMs < intervalMs) return last;
    const interval = { startMs: nowMs, passed: [], skippedCount: last?.skippedCount ?? 0 };
    this.#intervals.delete(key);
    this.#intervals.set(key, interval);
    if (this.#intervals.size > maxKeys) {
      const [oldest] = this.#intervals.keys();
      if (oldest !== undefined) this.#intervals.delete(oldest);
    }
    return interval;
  }
}
