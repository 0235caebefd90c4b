import type { Log } from '../../lib/log.ts';
import { RetryDelay } from '../../lib/retry-delay.ts';
import type { CheckpointsUnavailableError } from '../checkpoints-unavailable-error.ts';
import type { CheckpointStore, LogClock } from '../ports.ts';

export type StoreAvailabilityPorts = {
  readonly store: CheckpointStore;
  readonly clock: LogClock;
  readonly log: Log;
  /** Whether the store should be empty: nobody knows of a checkpoint in it. */
  readonly isEmpty: () => boolean;
  /** Checkpoints can be made again. */
  readonly onAvailable: () => void;
};

/** A lock service may come late. */
const RETRY = { firstMs: 30_000, maxMs: 10 * 60_000 } as const;

/**
 * Whether checkpoints can be used here. Logs once if not, and looks now and then whether that is
 * over.
 */
export class StoreAvailability {
  readonly #ports: StoreAvailabilityPorts;
  #isAvailable: boolean;
  readonly #retryDelay: RetryDelay = new RetryDelay(RETRY);
  #timer: { cancel(): void } | null = null;
  #isStopping = false;
  #work: Promise<void> = Promise.resolve();

  constructor(ports: StoreAvailabilityPorts) {
    this.#ports = ports;
    this.#isAvailable = ports.store.unavailable === null;
  }

  get isAvailable(): boolean {
    return this.#isAvailable;
  }

  /** Tells of a store that was found to be unusable before. */
  start(): void {
    const { unavailable } = this.#ports.store;
    if (unavailable !== null) this.onUnavailable(unavailable);
  }

  onUnavailable({ path, problem, remedy }: CheckpointsUnavailableError): void {
    this.#isAvailable = false;
    this.#ports.log.warn(
      { path, error: problem, remedy },
      'checkpoints are unavailable; the server continues with logs and snapshots, and writes snapshots more often',
    );
    this.#retryLater();
  }

  /** Resolves when the store is left alone. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#timer?.cancel();
    await this.#work;
  }

  #retryLater(): void {
    if (this.#isStopping) return;
    this.#timer?.cancel();
    this.#timer = this.#ports.clock.setTimer(this.#retryDelay.next(), () => {
      this.#work = this.#retry();
    });
  }

  async #retry(): Promise<void> {
    const { store, log, isEmpty, onAvailable } = this.#ports;
    try {
      await store.prepare();
      // The start has found all of a checkpoint that it could not open in other files.
      if (isEmpty() && !(await isStoreEmpty(store))) await store.setAside(null);
    } catch {
      this.#retryLater();
      return;
    }
    if (this.#isStopping) return;
    this.#isAvailable = true;
    this.#retryDelay.reset();
    log.info({ path: store.path }, 'checkpoints are available again');
    onAvailable();
  }
}

function isStoreEmpty(store: CheckpointStore): Promise<boolean> {
  return store.open().then(
    (meta) => meta === null,
    // Damaged.
    () => false,
  );
}
