/** New connections after which the garbage is collected. Each allocates about 12 kB. */
export const CONNECTIONS: number = 128;
/** Received bytes after which the garbage is collected. */
export const BYTES: number = 6 << 20;
/** Inputs after which the garbage is collected. Each allocates about 1 kB. */
export const INPUTS: number = 2048;
/** Shortest time between collections for the number of inputs, in ms. */
export const INTERVAL_MS: number = 500;

export type InputGarbagePorts = {
  readonly monotonicMs: () => number;
  /** Collects the young generation of this thread's heap. */
  readonly collectYoung: () => void;
};

/**
 * Decides when a thread collects the garbage that its clients cause. V8 does that only when the
 * young generation is full, which is too late in two cases:
 *
 * - Buffers have their bytes outside the heap, so long requests do not fill it. After about 9 MB of
 *   them, V8 collects the whole heap instead, which costs more than the requests.
 * - Objects of new connections survive, so V8 enlarges the young generation, up to 128 MB on
 *   Node.js 24. The pings of idle sessions would make all of it resident.
 */
export class InputGarbage {
  readonly #ports: InputGarbagePorts;
  #connectionCount = 0;
  #inputCount = 0;
  #bytes = 0;
  /** Monotonic time in ms of the last collection. */
  #collectedMs: number = Number.NEGATIVE_INFINITY;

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
      // A busy thread is faster if it uses the whole young generation.
      if (this.#ports.monotonicMs() - this.#collectedMs >= INTERVAL_MS) this.#collect();
    }
  }

  #collect(): void {
    this.#connectionCount = 0;
    this.#inputCount = 0;
    this.#bytes = 0;
    this.#collectedMs = this.#ports.monotonicMs();
    this.#ports.collectYoung();
  }
}
