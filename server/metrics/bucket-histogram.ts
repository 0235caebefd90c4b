import { Metric } from './metric.ts';
import type { MetricFamily, Sample } from './metric-family.ts';

/** A histogram of Prometheus: observations counted by fixed upper limits. */
export class BucketHistogram extends Metric {
  readonly type = 'histogram';
  readonly #limits: readonly number[];
  /** Number of observations for each limit, and of those above the last one. */
  readonly #counts: Float64Array;
  #sum = 0;

  /** @param limits ascending */
  constructor(limits: readonly number[], help: string) {
    super(help);
    this.#limits = limits;
    this.#counts = new Float64Array(limits.length + 1);
  }

  /** Adds one observation. Allocates nothing. */
  add(value: number): void {
    let at = 0;
    while (at < this.#limits.length && value > this.#limits[at]!) at += 1;
    this.#counts[at]! += 1;
    this.#sum += value;
  }

  family(name: string): MetricFamily {
    const values: Sample[] = [];
    let count = 0;
    for (const [at, limit] of [...this.#limits, '+Inf'].entries()) {
      count += this.#counts[at]!;
      const labels = { le: String(limit) };
      values.push({ metricName: `${name}_bucket`, labels, value: count });
    }
    values.push({ metricName: `${name}_sum`, labels: {}, value: this.#sum });
    values.push({ metricName: `${name}_count`, labels: {}, value: count });
    return { name, help: this.help ?? name, type: this.type, values };
  }
}
