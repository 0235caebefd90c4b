import { Counter } from './counter.ts';
import { DESCRIPTIONS, OWN_DESCRIPTIONS } from './descriptions.ts';
import { Gauge, GaugeSet } from './gauge.ts';
import type { Metric } from './metric.ts';
import { type Labels, type MetricFamily, NO_LABELS, type Sample } from './metric-family.ts';
import { MetricSet } from './metric-set.ts';
import { PercentileSummary } from './percentile-summary.ts';
import { RecentQuantiles } from './recent-quantiles.ts';
import { Summary } from './summary.ts';
import { UNMEASURED } from './unmeasured.ts';

/** The quantiles of Apache's Prometheus provider, for summaries without and with percentiles. */
const MEDIAN = [0.5];
/** 3.10 has 0.95 in place of 0.9. */
const PERCENTILES = [0.5, 0.9, 0.95, 0.99];

/**
 * Converts the metrics of `mntr` into families with the names, types and labels of Apache
 * ZooKeeper's Prometheus provider. The values of a set have the label `key`.
 */
export class ApacheFamilies {
  readonly #nowMs: () => number;
  readonly #quantiles: WeakMap<Summary, RecentQuantiles> = new WeakMap();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  of(metric: Metric): MetricFamily {
    const { name, type } = metric;
    const values: Sample[] = [];
    if (metric instanceof GaugeSet) {
      for (const [key, value] of metric.read()) values.push({ labels: { key }, value });
    } else if (metric instanceof MetricSet) {
      for (const [key, member] of metric.entries()) this.#add(values, name, member, { key });
    } else {
      this.#add(values, name, metric, NO_LABELS);
    }
    return { name, help: helpOf(name), type, values };
  }

  #add(values: Sample[], name: string, metric: Metric, labels: Labels): void {
    if (metric instanceof Counter) values.push({ labels, value: metric.value });
    if (metric instanceof Gauge) values.push({ labels, value: metric.read() });
    if (!(metric instanceof Summary)) return;
    const quantiles = metric instanceof PercentileSummary ? PERCENTILES : MEDIAN;
    const found = this.#quantilesOf(metric).read(quantiles, this.#nowMs());
    for (const [at, quantile] of quantiles.entries()) {
      values.push({ labels: { ...labels, quantile: String(quantile) }, value: found[at]! });
    }
    values.push({ metricName: `${name}_count`, labels, value: metric.count });
    values.push({ metricName: `${name}_sum`, labels, value: metric.sum });
  }

  #quantilesOf(summary: Summary): RecentQuantiles {
    const known = this.#quantiles.get(summary);
    if (known !== undefined) return known;
    const created = new RecentQuantiles(summary);
    this.#quantiles.set(summary, created);
    return created;
  }
}

/**
 * Returns a family, and a copy if Apache ZooKeeper 3.10 has another name for it. Its Prometheus
 * library ends counters with `_total`, and the gauges of memory with their unit.
 */
export function withNewerName(family: MetricFamily): readonly MetricFamily[] {
  const { name, type } = family;
  if (name in OWN_DESCRIPTIONS || name.startsWith('okapi_')) return [family];
  const newer =
    type === 'counter'
      ? name.replace(/(_total)?$/, '_total')
      : name.replace(/^(jvm_memory\w*)_bytes(_[a-z]+)$/, '$1$2_bytes');
  return newer === name ? [family] : [family, { ...family, name: newer }];
}

function helpOf(name: string): string {
  const reason = UNMEASURED.get(name);
  return reason === undefined ? (DESCRIPTIONS.get(name) ?? name) : `always 0: ${reason}`;
}
