/** Connections that a socket thread may have reported, and the main thread has not handled. */
export const ACCEPT_WINDOW: number = 16;

/** Interval at which a waiting thread passes on records that did not fit into its ring, in ms. */
const CONGESTED_WAIT_MS = 2;

/** What a thread needs to have its reports handled. */
export type ReportingLink = {
  readonly isCongested: boolean;
  /** Lets the main thread receive what was sent, without a turn of this thread. */
  flush(): void;
};

/**
 * Lets a socket thread accept connections no faster than the main thread decides on them.
 *
 * Node.js cannot pause a listening socket. So the thread itself waits, and new connections stay in
 * the backlog of the system. Its sessions wait meanwhile, for one turn of the main thread, as they
 * do without socket threads. The main thread never waits for a socket thread, so this cannot be a
 * deadlock.
 */
export class AcceptWindow {
  /** Number of reports that the main thread has not handled. */
  readonly #count: Int32Array;
  readonly #steps: Int32Array;

  static allocate(): SharedArrayBuffer {
    return new SharedArrayBuffer(8);
  }

  constructor(memory: SharedArrayBuffer) {
    this.#count = new Int32Array(memory, 0, 1);
    this.#steps = new Int32Array(memory, 4, 1);
  }

  /**
   * A number that changes while the thread works on new connections. One turn can have thousands
   * of handshakes, and no record.
   */
  get stepCount(): number {
    return Atomics.load(this.#steps, 0);
  }

  /** Socket thread: changes `stepCount`. */
  noteStep(): void {
    Atomics.add(this.#steps, 0, 1);
  }

  /** Socket thread: waits until it may report a new connection, or a failed handshake. */
  enter(link: ReportingLink): void {
    while (Atomics.load(this.#count, 0) >= ACCEPT_WINDOW) {
      link.flush();
      const limitMs = link.isCongested ? CONGESTED_WAIT_MS : Number.POSITIVE_INFINITY;
      Atomics.wait(this.#count, 0, ACCEPT_WINDOW, limitMs);
    }
    Atomics.add(this.#count, 0, 1);
    this.noteStep();
  }

  /** Main thread: called for each report. */
  leave(): void {
    if (Atomics.sub(this.#count, 0, 1) === ACCEPT_WINDOW) Atomics.notify(this.#count, 0);
  }
}
