import { ApacheFamilies, withNewerName } from './apache-families.ts';
import type { MetricFamily } from './metric-family.ts';
import type { MetricsRegistry } from './metrics-registry.ts';
import type { ProcessMetrics } from './process-metrics.ts';
import { METRICS_CONTENT_TYPE, renderFamilies } from './render-families.ts';
import { ALL_NAMES, isShown, type ShownNames } from './shown-names.ts';

export type PrometheusExpositionParts = {
  /** The metrics of `mntr`. */
  readonly registry: MetricsRegistry;
  readonly nowMs: () => number;
  /** Provide the families that `mntr` does not have. */
  readonly sources?: readonly (() => readonly MetricFamily[])[];
  /** Provides the families that are read from files. */
  readonly stored?: () => Promise<readonly MetricFamily[]>;
  readonly processMetrics?: ProcessMetrics | undefined;
};

/** All metrics of a server in the text format of Prometheus. */
export class PrometheusExposition {
  readonly contentType: string = METRICS_CONTENT_TYPE;
  readonly #parts: PrometheusExpositionParts;
  readonly #apache: ApacheFamilies;

  constructor(parts: PrometheusExpositionParts) {
    this.#parts = parts;
    this.#apache = new ApacheFamilies(parts.nowMs);
  }

  /** Returns the metrics that `names` permits. Reads the server's values before it yields. */
  async render(names: ShownNames = ALL_NAMES): Promise<string> {
    const { registry, sources = [], stored, processMetrics } = this.#parts;
    const families = [
      ...[...registry.metrics()].map((metric) => this.#apache.of(metric)),
      ...sources.flatMap((source) => source()),
      ...(processMetrics?.families() ?? []),
    ]
      .filter(({ name }) => isShown(name, names))
      .flatMap(withNewerName);
    families.push(...((await stored?.()) ?? []));
    return renderFamilies(families, await processMetrics?.defaults());
  }
}
