import { createServer, type Server } from 'node:http';
import type { Registry } from 'prom-client';
import { loadDefaultMetrics } from '../../../server/io/default-metrics.ts';
import type { MetricFamily } from '../../../server/metrics/metric-family.ts';
import {
  METRICS_CONTENT_TYPE,
  renderFamilies,
} from '../../../server/ops/prometheus/render-families.ts';

export type MetricsAddress = { readonly host: string | null; readonly port: number };

/** Serves the metrics of this process to Prometheus, on the port that the configuration names. */
export class MetricsPort {
  readonly #read: () => readonly MetricFamily[];
  readonly #log: (line: string) => void;
  #server: Server | null = null;
  /** Address of `#server`. */
  #key = 'null';
  #defaults: Promise<Registry> | null = null;

  constructor(read: () => readonly MetricFamily[], log: (line: string) => void) {
    this.#read = read;
    this.#log = log;
  }

  /** Listens there from now on; null for nowhere. */
  apply(address: MetricsAddress | null): void {
    const key = JSON.stringify(address);
    if (key === this.#key) return;
    this.close();
    this.#key = key;
    if (address === null) return;
    const { host, port } = address;
    // Loaded now, because an upgrade may have replaced the package by the first scrape.
    this.#defaults ??= loadDefaultMetrics();
    const defaults = this.#defaults;
    defaults.catch(({ message }) =>
      this.#log(`cannot load metrics: ${message}; restart the agent`),
    );
    const server = createServer((request, response) => {
      if (request.url !== '/metrics') {
        response.writeHead(request.url === '/' ? 200 : 404).end('okapi vip: see /metrics\n');
        return;
      }
      defaults
        .then((registry) => renderFamilies(this.#read(), registry))
        .then(
          (text) => response.writeHead(200, { 'content-type': METRICS_CONTENT_TYPE }).end(text),
          ({ message }) => response.writeHead(500).end(`${message}\n`),
        );
    });
    server.on('error', ({ message }) => {
      this.#log(`cannot serve metrics: ${message}; choose another port in @okapi metrics`);
    });
    server.listen({ port, ...(host === null ? {} : { host }) });
    this.#server = server;
  }

  close(): void {
    this.#server?.close();
    this.#server?.closeAllConnections();
    this.#server = null;
    this.#key = 'null';
  }
}
