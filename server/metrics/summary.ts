import { Histogram } from './histogram.ts';
import { Metric, type MetricSink } from './metric.ts';

/**
 * Count, sum, lowest and highest value since the last reset.
 *
 * Observations have the unit of the metric's name and can have fractions: a time of 0.3 ms counts
 * in the average. `mntr` shows min, max and sum without fraction, because Apache ZooKeeper measures
 * whole milliseconds.
 */
export class Summary extends Metric {
  readonly type = 'summary';
  #count: number = 0;
  #sum: number = 0;
  #min: number = Number.POSITIVE_INFINITY;
  #max: number = Number.NEGATIVE_INFINITY;
  /** Created with the first observation, because many summaries have none. */
  #histogram: Histogram | null = null;
  /** The last value, and the number of its observations that are in none of the other fields. */
  #repeated: number = Number.NaN;
  #repeatCount: number = 0;

  /**
   * Adds one observation. Allocates nothing. The requests of a turn often have equal sizes and
   * times, so a series of equal values is only counted.
   */
  add(value: number): void {
    if (value !== this.#repeated) {
      this.#addRepeated();
      this.#repeated = value;
    }
    this.#repeatCount += 1;
  }

  #addRepeated(): void {
    const value = this.#repeated;
    const count = this.#repeatCount;
    if (count === 0) return;
    this.#repeatCount = 0;
    this.#count += count;
    this.#sum += count * value;
    if (value < this.#min) this.#min = value;
    if (value > this.#max) this.#max = value;
    this.#histogram ??= new Histogram();
    this.#histogram.add(value, count);
  }

  get count(): number {
    this.#addRepeated();
    return this.#count;
  }

  get sum(): number {
    this.#addRepeated();
    return this.#sum;
  }

  /** Distribution of the observations until now; null if there are none. */
  get histogram(): Histogram | null {
    this.#addRepeated();
    return this.#histogram;
  }

  /** 0 before the first observation. */
  get min(): number {
    return this.count === 0 ? 0 : this.#min;
  }

  /** 0 before the first observation. */
  get max(): number {
    return this.count === 0 ? 0 : this.#max;
  }

  /** Rounded half up to 4 decimals; 0 before the first observation. */
  get average(): number {
    return this.count === 0 ? 0 : Number((this.sum / this.count).toFixed(4));
  }

  override dump(name: string, sink: MetricSink): void {
    sink(`avg_${name}`, this.average, 'double');
    sink(`min_${name}`, Math.floor(this.min), 'integer');
    sink(`max_${name}`, Math.floor(this.max), 'integer');
    sink(`cnt_${name}`, this.count, 'integer');
    sink(`sum_${name}`, Math.floor(this.sum), 'integer');
  }

  override reset(): void {
    this.#repeatCount = 0;
    this.#count = 0;
    this.#sum = 0;
    this.#min = Number.POSITIVE_INFINITY;
    this.#max = Number.NEGATIVE_INFINITY;
    this.#histogram = null;
  }
}

/**
 * A summary with percentiles, which Apache ZooKeeper calls detail level ADVANCED.
 *
 * deviates: Apache ZooKeeper keeps 4096 random samples, this class counts every observation in
 * buckets. Values below 64 are exact, higher ones up to 3 % low.
 */
export class PercentileSummary extends Summary {
  /** As `Histogram.percentile`. */
  percentile(quantile: number): number {
    return this.histogram?.percentile(quantile) ?? 0;
  }

  override dump(name: string, sink: MetricSink): void {
    super.dump(name, sink);
    sink(`p50_${name}`, Math.round(this.percentile(0.5)), 'integer');
    sink(`p95_${name}`, Math.round(this.percentile(0.95)), 'integer');
    sink(`p99_${name}`, Math.round(this.percentile(0.99)), 'integer');
    sink(`p999_${name}`, Math.round(this.percentile(0.999)), 'integer');
  }
}
