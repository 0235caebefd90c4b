/** Type of a metric for Prometheus. */
export type MetricType = 'counter' | 'gauge' | 'summary' | 'histogram' | 'untyped';

/** Labels of a value by name. */
export type Labels = Readonly<Record<string, string>>;

/** One value of a family. All values of a gauge or counter have the same label names. */
export type Sample = {
  /** Absent if it is the name of the family. */
  readonly metricName?: string;
  readonly labels: Labels;
  readonly value: number;
};

/** A metric as Prometheus sees it: a name, a type, and its values. */
export type MetricFamily = {
  readonly name: string;
  readonly help: string;
  readonly type: MetricType;
  readonly values: readonly Sample[];
};

export const NO_LABELS: Labels = {};

/** Returns a gauge with a value for each set of labels. */
export function labelledGauge(
  name: string,
  help: string,
  values: readonly (readonly [Labels, number])[],
): MetricFamily {
  const samples = values.map(([labels, value]) => ({ labels, value }));
  return { name, help, type: 'gauge', values: samples };
}

/** Returns a family with one value without labels. */
export function singleValue(
  name: string,
  type: 'counter' | 'gauge',
  help: string,
  value: number,
): MetricFamily {
  return { name, help, type, values: [{ labels: NO_LABELS, value }] };
}
