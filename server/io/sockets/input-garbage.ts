/** New connections after which the garbage is collected. Each allocates about 12 kB. */
export const CONNECTIONS: number = 128;
/** Received bytes after which the garbage is collected. */
export const BYTES: number = 6 << 20;
/** Inputs after which the garbage is collected. Each allocates about 1 kB. */
export const INPUTS: number = 2048;
/** Shortest time between collections for the number of inputs, in ms. */
export const INTERVAL_MS: number = 500;
/** Most garbage in the young generation. This is V8's own limit before Node.js 23. */
export const YOUNG_BYTES: number = 16 << 20;
/** Shortest time between two readings of its size, in ms. One takes about 10 µs. */
export const READING_MS: number = 10;
/** The clock is read for each long input, and for one in so many short ones. */
export const SHORT_INPUTS: number = 8;
const LONG_BYTES = 4096;

export type InputGarbagePorts = {
  readonly monotonicMs: () => number;
  /** Size of all objects in the young generation of this thread's heap. */
  readonly youngBytes: () => number;
  /** Collects the young generation of this thread's heap. */
  readonly collectYoung: () => void;
};

/**
 * Decides when a thread collects the garbage that its input causes. V8 does that only when the
 * young generation is full, which is too late in two cases:
 *
 * - Buffers have their bytes outside the heap, so long requests do not fill it. After about 9 MB of
 *   them, V8 collects the whole heap instead, which costs more than the requests.
 * - As objects survive, V8 enlarges the young generation, up to 128 MB on Node.js 24. Any load
 *   would make all of it resident in time, even the pings of idle sessions.
 */
export class InputGarbage {
  readonly #ports: InputGarbagePorts;
  #connectionCount = 0;
  #inputCount = 0;
  #bytes = 0;
  /** Monotonic time in ms of the last collection. */
  #collectedMs: number = Number.NEGATIVE_INFINITY;
  #nextReadingMs = 0;

  constructor(ports: InputGarbagePorts) {
    this.#ports = ports;
  }

  /** Called for each new connection. */
  onConnection(): void {
    this.#connectionCount += 1;
    if (this.#connectionCount >= CONNECTIONS) this.#collect();
  }

  /** Called for each buffer that was received, with its length. */
  onInput(bytes: number): void {
    this.#bytes += bytes;
    this.#inputCount += 1;
    if (this.#bytes >= BYTES) {
      this.#collect();
    } else if (this.#inputCount >= INPUTS) {
      this.#inputCount = 0;
      // A busy thread is faster with fewer collections.
      if (this.#ports.monotonicMs() - this.#collectedMs >= INTERVAL_MS) this.#collect();
    } else if (bytes >= LONG_BYTES || this.#inputCount % SHORT_INPUTS === 0) {
      this.#limitYoung();
    }
  }

  #limitYoung(): void {
    const nowMs = this.#ports.monotonicMs();
    if (nowMs < this.#nextReadingMs) return;
    this.#nextReadingMs = nowMs + READING_MS;
    if (this.#ports.youngBytes() >= YOUNG_BYTES) this.#collect();
  }

  #collect(): void {
    this.#connectionCount = 0;
    this.#inputCount = 0;
    this.#bytes = 0;
    this.#collectedMs = this.#ports.monotonicMs();
    this.#ports.collectYoung();
  }
}
