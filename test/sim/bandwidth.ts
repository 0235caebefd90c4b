export type BandwidthOptions = {
  /** What each host can send, and what it can receive, in bytes per ms. */
  readonly bytesPerMs: number;
  /** Size of the operating system's buffer at each end of a connection. */
  readonly socketBufferBytes: number;
};

export type Route = { readonly from: string; readonly to: string };

/** A single packet does not wait for bulk transfers, as with Linux's fq_codel. */
const PACKET_BYTES = 1500;
/** Time for which a connection uses a link before the next one does. */
const SEGMENT_MS = 4;
/** The size of a read of Node.js. */
const MAX_SEGMENT_BYTES = 64 << 10;

/** The links of the hosts to one switch. The connections of a host take turns on its link. */
export class Bandwidth {
  readonly options: BandwidthOptions;
  readonly #rates = new Map<string, number>();
  /** Time until which each direction of each link is in use. */
  readonly #sendingUntilMs = new Map<string, number>();
  readonly #receivingUntilMs = new Map<string, number>();

  constructor(options: BandwidthOptions) {
    this.options = options;
  }

  /** Gives a host another rate, in bytes per ms. */
  limit(host: string, bytesPerMs: number): void {
    this.#rates.set(host, bytesPerMs);
  }

  rateOf(host: string): number {
    return this.#rates.get(host) ?? this.options.bytesPerMs;
  }

  /** Returns how many bytes a connection sends in one turn. */
  segmentBytes({ from, to }: Route): number {
    const bytesPerMs = Math.min(this.rateOf(from), this.rateOf(to));
    return Math.min(MAX_SEGMENT_BYTES, Math.ceil(SEGMENT_MS * bytesPerMs));
  }

  /** Reserves both links for a segment. Returns the time until it has passed them, in ms. */
  reserve({ from, to }: Route, byteCount: number, nowMs: number): number {
    const use = (untilMs: Map<string, number>, host: string): number => {
      const ownMs = byteCount / this.rateOf(host);
      const endMs = Math.max(nowMs, untilMs.get(host) ?? 0) + ownMs;
      untilMs.set(host, endMs);
      return byteCount <= PACKET_BYTES ? ownMs : endMs - nowMs;
    };
    return Math.floor(Math.max(use(this.#sendingUntilMs, from), use(this.#receivingUntilMs, to)));
  }
}
