import assert from 'node:assert';
import type { Registry } from 'prom-client';
import { BucketHistogram } from '../../metrics/bucket-histogram.ts';
import type { Histogram, HistogramMark } from '../../metrics/histogram.ts';
import { Counter, Gauge, GaugeSet, type Metric, MetricSet } from '../../metrics/metric.ts';
import {
  type Labels,
  type MetricFamily,
  NO_LABELS,
  type Sample,
} from '../../metrics/metric-family.ts';
import { OWN_NAMES } from '../../metrics/metric-table.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import { ALL_NAMES, isShown, type ShownNames } from '../../metrics/shown-names.ts';
import { PercentileSummary, Summary } from '../../metrics/summary.ts';
import { METRICS_CONTENT_TYPE, renderFamilies } from './render-families.ts';

/** Metrics of the process, whatever the server does. */
export interface ProcessMetrics {
  /** Returns prom-client's default metrics; the first call loads them. */
  defaults(): Promise<Registry>;
  /** Returns the metrics that are not in {@link defaults}. */
  families(): readonly MetricFamily[];
  /** Calls `listener` with the length of each pause of the event loop, in ms. */
  onPause(listener: (ms: number) => void): void;
}

export type PrometheusExpositionParts = {
  readonly metrics: Pick<ServerMetrics, 'byName'>;
  readonly nowMs: () => number;
  /** Provides the families that are read from files. */
  readonly stored?: () => Promise<readonly MetricFamily[]>;
  readonly processMetrics?: ProcessMetrics | undefined;
};

/** The window moves by this time, so that it covers the last five to ten minutes. */
const STEP_MS = 5 * 60_000;

/** The quantiles of Apache's Prometheus provider, for summaries without and with percentiles. */
const MEDIAN = [0.5];
/** 3.10 has 0.95 in place of 0.9. */
const PERCENTILES = [0.5, 0.9, 0.95, 0.99];

/**
 * All metrics of a server in the text format of Prometheus, with the names, types and labels of
 * Apache ZooKeeper's provider.
 */
export class PrometheusExposition {
  readonly contentType: string = METRICS_CONTENT_TYPE;
  readonly #parts: PrometheusExpositionParts;
  readonly #quantiles: WeakMap<Summary, RecentQuantiles> = new WeakMap();

  constructor(parts: PrometheusExpositionParts) {
    this.#parts = parts;
  }

  /** Returns the metrics that `names` permits. Reads the server's values before it yields. */
  async render(names: ShownNames = ALL_NAMES): Promise<string> {
    const { metrics, stored, processMetrics } = this.#parts;
    const families = [
      ...[...metrics.byName].flatMap(([name, metric]) => {
        const values = isShown(name, names) ? this.#samplesOf(name, metric, NO_LABELS) : null;
        return values === null
          ? []
          : { name, help: metric.help ?? name, type: metric.type, values };
      }),
      ...(processMetrics?.families() ?? []),
    ].flatMap(withNewerName);
    families.push(...((await stored?.()) ?? []));
    return renderFamilies(families, await processMetrics?.defaults());
  }

  /** Returns null for a gauge that this server does not have at present. */
  #samplesOf(name: string, metric: Metric, labels: Labels): readonly Sample[] | null {
    if (metric instanceof Counter) return [{ labels, value: metric.value }];
    if (metric instanceof Summary) return this.#summarize(name, metric, labels);
    if (metric instanceof BucketHistogram) return metric.family(name).values;
    if (metric instanceof MetricSet) {
      return [...metric.entries()].flatMap(([key, it]) => this.#samplesOf(name, it, { key }) ?? []);
    }
    if (metric instanceof GaugeSet) {
      return metric.read?.()?.map(([labels, value]) => ({ labels, value })) ?? null;
    }
    assert(metric instanceof Gauge);
    const value = metric.read?.() ?? null;
    return value === null ? null : [{ labels, value }];
  }

  #summarize(name: string, summary: Summary, labels: Labels): readonly Sample[] {
    const recent = this.#quantiles.get(summary) ?? new RecentQuantiles(summary);
    this.#quantiles.set(summary, recent);
    const quantiles = summary instanceof PercentileSummary ? PERCENTILES : MEDIAN;
    return [
      ...recent
        .read(quantiles, this.#parts.nowMs())
        .map((value, at) => ({ labels: { ...labels, quantile: String(quantiles[at]) }, value })),
      { metricName: `${name}_count`, labels, value: summary.count },
      { metricName: `${name}_sum`, labels, value: summary.sum },
    ];
  }
}

/**
 * Returns a family, and a copy if Apache ZooKeeper 3.10 has another name for it. Its Prometheus
 * library ends counters with `_total`, and the gauges of memory with their unit.
 */
function withNewerName(family: MetricFamily): readonly MetricFamily[] {
  const { name, type } = family;
  if (OWN_NAMES.includes(name)) return [family];
  const newer =
    type === 'counter'
      ? name.replace(/(_total)?$/, '_total')
      : name.replace(/^(jvm_memory\w*)_bytes(_[a-z]+)$/, '$1$2_bytes');
  if (newer === name) return [family];
  // Collectors append `_total` to a counter that lacks it, and would then have that series twice.
  const older = type === 'counter' ? ({ ...family, type: 'untyped' } as const) : family;
  return [older, { ...family, name: newer }];
}

/**
 * Quantiles of the last minutes, from a summary that counts since the start of the server. Apache
 * ZooKeeper's provider forgets observations after ten minutes.
 *
 * It subtracts what was counted before the window. An observation costs nothing more.
 */
class RecentQuantiles {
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
