import type * as PromClient from 'prom-client';
import type { MetricFamily } from '../../metrics/metric-family.ts';

export const METRICS_CONTENT_TYPE: PromClient.PrometheusContentType =
  'text/plain; version=0.0.4; charset=utf-8';

/**
 * Returns the text of one scrape: `families`, and the metrics of `defaults`. The first call loads
 * prom-client.
 *
 * Each scrape has a registry of its own, because the metrics depend on the role of the server and
 * on the reader, and because scrapes can overlap.
 */
export async function renderFamilies(
  families: readonly MetricFamily[],
  defaults?: PromClient.Registry,
): Promise<string> {
  const client = await import('prom-client');
  const registry = defaults ? client.Registry.merge([defaults]) : new client.Registry();
  for (const family of families) registry.registerMetric(toCollector(client, family));
  return registry.metrics();
}

function toCollector(
  { Counter, Gauge }: Pick<typeof PromClient, 'Counter' | 'Gauge'>,
  family: MetricFamily,
): PromClient.Metric {
  const { name, help, type, values } = family;
  const labelNames = Object.keys(values[0]?.labels ?? {});
  const options = { name, help, labelNames, registers: [] };
  if (type === 'counter' && values.length > 0) {
    return new Counter({
      ...options,
      collect() {
        for (const { labels, value } of values) this.inc(labels, value);
      },
    });
  }
  if (type === 'gauge' && values.length > 0) {
    return new Gauge({
      ...options,
      collect() {
        for (const { labels, value } of values) this.set(labels, value);
      },
    });
  }
  // prom-client's Summary and Histogram accept only single observations, which would cost time in
  // each request, and its Counter and Gauge show 0 for no value. So `get` returns the totals.
  return Object.assign(new Gauge(options), { get: () => Promise.resolve(family) });
}
