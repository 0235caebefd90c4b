/** Writes numbered records to an application, and checks that it keeps what it acknowledges. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { PATIENCE_MS } from './app-process.ts';

/** A replicated table, topic or collection. */
export interface RecordStore {
  readonly name: string;
  /**
   * Resolves if the application acknowledges the record. After a failure, it may have it or not.
   * @param replica whose server gets the request, unless the client finds the leader itself
   */
  write(record: number, replica: number): Promise<unknown>;
  /** Resolves with the records that one replica has. */
  read(replica: number): Promise<readonly number[]>;
}

/** Limits the rate of a writer, so that the application leaves CPU time to the ensemble. */
const PAUSE_MS = 100;
const PAUSE_AFTER_FAILURE_MS = 250;
/** What still waits after a failed test must not keep its process alive. */
const IN_BACKGROUND = { ref: false } as const;

/** The records of one store. No number is sent twice. */
export class NumberedRecords {
  readonly store: RecordStore;
  /** For each acknowledged record, the replica to which it was sent. */
  readonly #acknowledged = new Map<number, number>();
  /** Replicas that get records now. */
  #replicas: readonly number[] = [];
  #writers: readonly Promise<void>[] = [];
  #sentCount = 0;
  #lastFailure: unknown = 'none';

  constructor(store: RecordStore) {
    this.store = store;
  }

  get summary(): string {
    const { size } = this.#acknowledged;
    return `${this.store.name}: ${size} of ${this.#sentCount} records are acknowledged`;
  }

  /** Writes to each of the replicas, until `stop`. */
  start(replicas: readonly number[]): void {
    this.#replicas = replicas;
    this.#writers = replicas.map((replica) => this.#keepWriting(replica));
  }

  /** Resolves when each replica has acknowledged so many records that were sent after this call. */
  async untilAcknowledged(count: number): Promise<void> {
    const first = this.#sentCount;
    await eventually(async () => {
      const later = [...this.#acknowledged].filter(([record]) => record >= first);
      for (const replica of this.#replicas) {
        const { length } = later.filter(([, to]) => to === replica);
        const what = `replica ${replica} of ${this.store.name} has acknowledged ${length} new records`;
        assert(length >= count, `${what}; last failure: ${this.#lastFailure}`);
      }
    });
  }

  /** Resolves when no write is under way. */
  async stop(): Promise<void> {
    this.#replicas = [];
    await Promise.all(this.#writers);
  }

  /**
   * Asserts that a replica has each acknowledged record, none twice, and none that was not sent. It
   * may need time to fetch them from another.
   */
  async assertKeptBy(replica: number): Promise<void> {
    const place = `replica ${replica} of ${this.store.name}`;
    // Writers may go on meanwhile.
    const acknowledged = [...this.#acknowledged.keys()];
    const records = await eventually(async () => {
      const found = await this.store.read(replica);
      const present = new Set(found);
      const missing = acknowledged.filter((record) => !present.has(record));
      assert(missing.length === 0, `${place} lacks the acknowledged records ${missing.join()}`);
      return found;
    });
    assert.equal(new Set(records).size, records.length, `${place} has a record twice`);
    const unsent = records.filter((record) => !(record >= 0 && record < this.#sentCount));
    assert.deepEqual(unsent, [], `${place} has records that were not sent`);
  }

  async #keepWriting(replica: number): Promise<void> {
    while (this.#replicas.includes(replica)) {
      const record = this.#sentCount++;
      try {
        await this.store.write(record, replica);
        this.#acknowledged.set(record, replica);
        await delay(PAUSE_MS, undefined, IN_BACKGROUND);
      } catch (error) {
        this.#lastFailure = error;
        await delay(PAUSE_AFTER_FAILURE_MS, undefined, IN_BACKGROUND);
      }
    }
  }
}

/** Repeats a step of an application, or a look at its state, until it succeeds or time is up. */
export async function eventually<T>(step: () => Promise<T>): Promise<T> {
  const deadline = performance.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
    await delay(PAUSE_AFTER_FAILURE_MS, undefined, IN_BACKGROUND);
  }
}
