import { bucketOf, lowestOf } from '../../lib/log-linear-buckets.ts';

/**
 * Bits of the buckets: integers below 64 have their own, so that their percentiles are exact.
 * Above, a percentile is at most 1/32 below the true value.
 */
const BITS = 5;
/** Higher values (24 days in ms) count in the last bucket. */
const LARGEST = 0x7fff_ffff;

/** Counts of a histogram at some time, to subtract them later. */
export type HistogramMark = { readonly counts: Float64Array; readonly total: number };

/**
 * Counts values in buckets whose width grows with the value.
 *
 * The buckets are allocated once (6.9 KB); an observation is an index computation and one addition.
 * Counts are doubles, because a 32-bit count at 50,000 observations a second overflows within a
 * day.
 */
export class Histogram {
  readonly #counts: Float64Array = new Float64Array(bucketOf(LARGEST, BITS) + 1);
  #total: number = 0;

  /** Truncates fractions; a negative value counts as 0. */
  add(value: number, count: number = 1): void {
    const whole = value < 0 ? 0 : value < LARGEST ? value | 0 : LARGEST;
    this.#counts[bucketOf(whole, BITS)]! += count;
    this.#total += count;
  }

  /**
   * Returns the value below which the fraction `quantile` (0 to 1) of the observations lies; 0
   * without any.
   *
   * It interpolates between two ranks, as the metrics library of Apache ZooKeeper does, so that
   * equal observations result in equal percentiles.
   */
  percentile(quantile: number): number {
    if (this.#total === 0) return 0;
    const position = quantile * (this.#total + 1);
    const rank = Math.floor(position);
    const lower = this.#valueAt(rank);
    return lower + (position - rank) * (this.#valueAt(rank + 1) - lower);
  }

  /** Remembers the observations until now, for `quantilesSince`. */
  mark(): HistogramMark {
    return { counts: this.#counts.slice(), total: this.#total };
  }

  /**
   * Returns the values below which the fractions `quantiles` (ascending) of the observations since
   * `mark` lie; NaN without any. Null stands for the first observation.
   */
  quantilesSince(mark: HistogramMark | null, quantiles: readonly number[]): readonly number[] {
    const total = this.#total - (mark?.total ?? 0);
    if (total === 0) return quantiles.map(() => Number.NaN);
    let bucket = -1;
    let seen = 0;
    return quantiles.map((quantile) => {
      const wanted = Math.max(1, Math.ceil(quantile * total));
      while (seen < wanted) {
        bucket += 1;
        seen += this.#counts[bucket]! - (mark?.counts[bucket] ?? 0);
      }
      return lowestOf(bucket, BITS);
    });
  }

  /** Returns the observation at `rank` (from 1) in ascending order; ranks outside are clamped. */
  #valueAt(rank: number): number {
    const wanted = Math.min(Math.max(rank, 1), this.#total);
    let seen = 0;
    for (let bucket = 0; bucket < this.#counts.length; bucket++) {
      seen += this.#counts[bucket]!;
      if (seen >= wanted) return lowestOf(bucket, BITS);
    }
    return LARGEST;
  }
}
