/** The traffic of one second. `second` counts from 1970; the latency is null without requests. */
export type TrafficPoint = readonly [
  second: number,
  requestsPerSecond: number,
  latencyMs: number | null,
  connections: number,
];

/** Counters of a server that grow until they are reset, and its present connections. */
export type TrafficCounters = {
  readonly requestCount: number;
  /** Number and sum of the measured latencies. */
  readonly latencyCount: number;
  readonly latencySumMs: number;
  readonly connections: number;
};

export const TRAFFIC_SECONDS: number = 15 * 60;
const FIELDS = 4;

/** The traffic of a server in the last 15 minutes, by the second, in 29 kB. */
export class RecentTraffic {
  readonly #ring = new Float64Array(TRAFFIC_SECONDS * FIELDS);
  #last: { readonly wallMs: number; readonly counters: TrafficCounters } | null = null;

  /** Stores the average since the previous sample, for each of up to `maxSeconds` since then. */
  sample(wallMs: number, counters: TrafficCounters, maxSeconds: number = TRAFFIC_SECONDS): void {
    const last = this.#last;
    const second = Math.floor(wallMs / 1000);
    const count = last === null ? -1 : second - Math.floor(last.wallMs / 1000);
    if (count === 0) return;
    this.#last = { wallMs, counters };
    if (last === null || count < 0 || count > maxSeconds) return;
    const grown = (field: keyof TrafficCounters): number => counters[field] - last.counters[field];
    // After a reset or a restart, the traffic of this interval is unknown.
    if (grown('requestCount') < 0 || grown('latencyCount') < 0) return;
    const rate = Math.round((10_000 * grown('requestCount')) / (wallMs - last.wallMs)) / 10;
    const averageMs = grown('latencySumMs') / grown('latencyCount');
    const latencyMs = Number.isFinite(averageMs) ? Math.round(1000 * averageMs) / 1000 : null;
    for (let age = 0; age < count; age++) {
      this.put([second - age, rate, latencyMs, counters.connections]);
    }
  }

  put([second, rate, latencyMs, connections]: TrafficPoint): void {
    if (second > 0) this.#ring.set([second, rate, latencyMs ?? -1, connections], offsetOf(second));
  }

  /** Returns null if that second was not sampled, or has been overwritten. */
  at(second: number): TrafficPoint | null {
    const [ring, at] = [this.#ring, offsetOf(second)];
    if (second <= 0 || ring[at] !== second) return null;
    return [second, ring[at + 1]!, ring[at + 2]! < 0 ? null : ring[at + 2]!, ring[at + 3]!];
  }
}

function offsetOf(second: number): number {
  return (second % TRAFFIC_SECONDS) * FIELDS;
}
