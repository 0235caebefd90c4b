/** Number of clients that are shown; each is a time series. */
const MAX_CLIENTS = 5;
/** Minimum time over which requests are counted. */
const STEP_MS = 10_000;

/** A connection with the number of its requests until now. */
export type ClientTraffic = {
  readonly transport: { readonly remoteAddress: string };
  readonly stats: { readonly packetsReceived: number };
};

export type TopClient = readonly [address: string, perSecond: number];

/** The addresses with the most requests. The requests are counted anyway, for `cons`. */
export class TopClients {
  /** Requests of each connection at the last reading. */
  readonly #counts: WeakMap<ClientTraffic, number> = new WeakMap();
  #atMs: number | null = null;
  #top: readonly TopClient[] = [];

  /** Returns the busiest addresses, with requests per second since the last reading. */
  read(connections: Iterable<ClientTraffic>, nowMs: number): readonly TopClient[] {
    const elapsedMs = nowMs - (this.#atMs ?? nowMs);
    if (this.#atMs !== null && elapsedMs < STEP_MS) return this.#top;
    const byAddress = new Map<string, number>();
    for (const connection of connections) {
      const count = connection.stats.packetsReceived;
      // `crst` resets the counts.
      const delta = Math.max(0, count - (this.#counts.get(connection) ?? 0));
      const { remoteAddress } = connection.transport;
      this.#counts.set(connection, count);
      if (delta > 0) byAddress.set(remoteAddress, (byAddress.get(remoteAddress) ?? 0) + delta);
    }
    this.#atMs = nowMs;
    if (elapsedMs === 0) return this.#top;
    this.#top = [...byAddress]
      .sort(([, a], [, b]) => b - a)
      .slice(0, MAX_CLIENTS)
      .map(([address, count]) => [address, (count * 1000) / elapsedMs]);
    return this.#top;
  }
}
