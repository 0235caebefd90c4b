/** Age up to which readings count. Longer than most cycles of checkpoints and purging. */
const MAX_AGE_MS = 6 * 3_600_000;
/** Minimum time between two readings, and for which readings must exist. */
const STEP_MS = 60_000;
const MIN_SPAN_MS = 10 * 60_000;

type Reading = { readonly atMs: number; readonly value: number };

/** Estimates from earlier readings when a decreasing value reaches zero. */
export class Trend {
  #readings: Reading[] = [];

  /** Adds a reading, at most one a minute. */
  add(value: number, nowMs: number): void {
    const last = this.#readings.at(-1);
    if (last !== undefined && nowMs - last.atMs < STEP_MS) return;
    this.#readings = this.#readings.filter(({ atMs }) => nowMs - atMs <= MAX_AGE_MS);
    this.#readings.push({ atMs: nowMs, value });
  }

  /**
   * Returns the number of seconds after which `value` is used up if it continues to decrease as the
   * readings do; Infinity if it does not decrease, NaN with readings of less than ten minutes.
   */
  secondsLeft(value: number): number {
    const [first] = this.#readings;
    const last = this.#readings.at(-1);
    if (first === undefined || last === undefined || last.atMs - first.atMs < MIN_SPAN_MS) {
      return Number.NaN;
    }
    const perSecond = this.#slope(first.atMs) * 1000;
    return perSecond < 0 ? Math.max(0, value) / -perSecond : Number.POSITIVE_INFINITY;
  }

  /** Returns the slope of the line with the least squares, per ms. */
  #slope(startMs: number): number {
    const count = this.#readings.length;
    let [sumX, sumY, sumXx, sumXy] = [0, 0, 0, 0];
    for (const { atMs, value } of this.#readings) {
      const x = atMs - startMs;
      sumX += x;
      sumY += value;
      sumXx += x * x;
      sumXy += x * value;
    }
    return (count * sumXy - sumX * sumY) / (count * sumXx - sumX * sumX);
  }
}
