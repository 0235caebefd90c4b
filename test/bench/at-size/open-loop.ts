import type { WireSession } from '../../support/wire-client.ts';

/** Requests without an answer in a closed loop: enough for a server to be never idle. */
const CLOSED_OUTSTANDING = 256;
/** Between two looks at what is due. */
const PAUSE_MS = 0.1;
const DRAIN_TIMEOUT_MS = 30_000;

export type LoadOptions = {
  readonly seconds: number;
  /** Requests a second; null: as many as the server answers. */
  readonly rate: number | null;
};

/** The requests of a load, by their index from 0 on. */
export type Requests = {
  readonly connections: readonly WireSession[];
  connectionOf(index: number): WireSession;
  frameOf(index: number): Buffer;
};

/** What became of each request of a load, in the order in which they were due. */
export type LoadResult = {
  /** When it was due, in ms since 1970. */
  readonly dueMs: Float64Array;
  /** From then on until its answer was there; NaN if there was none. */
  readonly latencyMs: Float64Array;
  /** Requests answered with an error. */
  readonly errorCount: number;
  /** Requests answered a second. */
  readonly rate: number;
};

/**
 * Sends requests, and measures their latency.
 *
 * With a rate it is an open loop: requests are due at fixed times, whatever the server does, and
 * their latency counts from then on, also when this process or the server is late. Without, a
 * request follows each answer.
 */
export class Load {
  readonly #options: LoadOptions;
  readonly #requests: Requests;
  readonly #dueMs: Float64Array;
  readonly #latencyMs: Float64Array;
  readonly #corked: Set<WireSession> = new Set();
  readonly #never: Int32Array = new Int32Array(new SharedArrayBuffer(4));
  #sent = 0;
  #answered = 0;
  #errorCount = 0;

  private constructor(options: LoadOptions, requests: Requests) {
    this.#options = options;
    this.#requests = requests;
    const most = Math.ceil(options.seconds * (options.rate ?? 200_000));
    this.#dueMs = new Float64Array(most);
    this.#latencyMs = new Float64Array(most).fill(Number.NaN);
  }

  /** Rejects if the server closes a connection. */
  static run(options: LoadOptions, requests: Requests): Promise<LoadResult> {
    const lost = requests.connections.map((connection) => connection.lost);
    return Promise.race([new Load(options, requests).#run(), ...lost]);
  }

  async #run(): Promise<LoadResult> {
    const { rate, seconds } = this.#options;
    const startMs = performance.now();
    if (rate === null) await this.#runClosed(startMs + 1000 * seconds);
    else await this.#runOpen(startMs, rate);
    const answeredInTime = this.#answered;
    const elapsedMs = performance.now() - startMs;
    await this.#drain();
    return {
      dueMs: this.#dueMs.subarray(0, this.#sent),
      latencyMs: this.#latencyMs.subarray(0, this.#sent),
      errorCount: this.#errorCount,
      rate: (1000 * answeredInTime) / elapsedMs,
    };
  }

  async #runOpen(startMs: number, rate: number): Promise<void> {
    const count = this.#dueMs.length;
    const gapMs = 1000 / rate;
    while (this.#sent < count) {
      const nowMs = performance.now();
      while (this.#sent < count && startMs + this.#sent * gapMs <= nowMs) {
        this.#send(startMs + this.#sent * gapMs);
      }
      this.#flush();
      await this.#pause();
    }
  }

  async #runClosed(endMs: number): Promise<void> {
    for (let nowMs = performance.now(); nowMs < endMs; nowMs = performance.now()) {
      while (this.#sent - this.#answered < CLOSED_OUTSTANDING && this.#sent < this.#dueMs.length) {
        this.#send(nowMs);
      }
      this.#flush();
      await this.#pause();
    }
  }

  #send(dueMs: number): void {
    const index = this.#sent++;
    this.#dueMs[index] = performance.timeOrigin + dueMs;
    const connection = this.#requests.connectionOf(index);
    const frame = this.#requests.frameOf(index);
    if (!this.#corked.has(connection)) {
      this.#corked.add(connection);
      connection.socket.cork();
    }
    connection.send(frame, (err) => {
      this.#latencyMs[index] = performance.now() - dueMs;
      this.#answered++;
      if (err !== 0) this.#errorCount++;
    });
  }

  /** What was sent since the last time leaves, in one write a connection. */
  #flush(): void {
    for (const connection of this.#corked) connection.socket.uncork();
    this.#corked.clear();
  }

  async #drain(): Promise<void> {
    const endMs = performance.now() + DRAIN_TIMEOUT_MS;
    while (this.#answered < this.#sent && performance.now() < endMs) {
      await this.#pause();
    }
  }

  /**
   * Sleeps briefly, then reads the replies. A timer would be up to a millisecond late, and polling
   * without a pause would take a core from the server.
   */
  #pause(): Promise<unknown> {
    Atomics.wait(this.#never, 0, 0, PAUSE_MS);
    return new Promise(setImmediate);
  }
}
