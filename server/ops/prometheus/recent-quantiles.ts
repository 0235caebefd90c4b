import type { Histogram, HistogramMark } from '../../metrics/histogram.ts';
import type { Summary } from '../../metrics/summary.ts';

/** The window moves by this time, so that it covers the last five to ten minutes. */
const STEP_MS = 5 * 60_000;

/**
 * Quantiles of the last minutes, from a summary that counts since the start of the server. Apache
 * ZooKeeper's provider forgets observations after ten minutes.
 *
 * It subtracts what was counted before the window. An observation costs nothing more.
 */
export class RecentQuantiles {
  readonly #summary: Summary;
  #histogram: Histogram | null = null;
  /** Counts at the beginning of the window; null if it began with the first observation. */
  #older: HistogramMark | null = null;
  #newer: HistogramMark | null = null;
  #movedMs: number = -Infinity;

  constructor(summary: Summary) {
    this.#summary = summary;
  }

  /** Returns the values of `quantiles`, which ascend; NaN without observations in the window. */
  read(quantiles: readonly number[], nowMs: number): readonly number[] {
    const { histogram } = this.#summary;
    if (histogram === null) return quantiles.map(() => Number.NaN);
    if (histogram !== this.#histogram) {
      // The summary was reset.
      this.#histogram = histogram;
      this.#older = null;
      this.#newer = null;
      this.#movedMs = -Infinity;
    }
    if (nowMs - this.#movedMs >= STEP_MS) {
      this.#older = this.#newer;
      this.#newer = histogram.mark();
      this.#movedMs = nowMs;
    }
    return histogram.quantilesSince(this.#older, quantiles);
  }
}
