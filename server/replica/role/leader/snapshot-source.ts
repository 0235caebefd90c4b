import type { ByteSource } from '../../../../election/zab/learner-sender.ts';
import type { Database } from '../../../../storage/database.ts';
import type { GarbagePolicy } from '../../../../storage/garbage-policy.ts';
import { SnapshotCut } from '../../../../storage/snapshot/snapshot-cut.ts';
import type { Clock } from '../../../ports.ts';
import { TurnBudget } from '../../../turn-budgets.ts';

const CHUNK_BYTES = 64 << 10;
const STEP_NODES = 256;

/**
 * Body of a snapshot for a learner, created while the learner reads it. It contains the database as
 * it was when this object was created; the database can change in the meantime.
 */
export class SnapshotSource implements ByteSource {
  readonly #cut: SnapshotCut;
  readonly #clock: Clock;
  readonly #garbage: GarbagePolicy | undefined;
  #chunks: Buffer[] = [];
  #takenBytes = 0;
  /** Size of the snapshot after the last step. */
  #steppedBytes = 0;
  #turnBytes = 0;
  #isDone = false;
  #isClosed = false;
  #isPaused = false;
  #wake: () => void = () => {};

  constructor(database: Database, clock: Clock, garbage?: GarbagePolicy) {
    this.#clock = clock;
    this.#garbage = garbage;
    const options = { form: 'body', namesLastZxid: false, chunkBytes: CHUNK_BYTES } as const;
    this.#cut = new SnapshotCut(database, this.#add, options);
  }

  /**
   * Returns this source for reading.
   *
   * @param wake called when there is more to read after 'later'
   */
  open(wake: () => void): ByteSource {
    this.#wake = wake;
    return this;
  }

  /**
   * Number of bytes that the learner has not read, of nodes that were copied before they changed.
   */
  get waitingBytes(): number {
    // The learner has requested the last step, which does not count. A single node can be long.
    const expectedBytes = Math.max(this.#takenBytes, this.#steppedBytes);
    return this.#isClosed ? 0 : this.#cut.bytes - expectedBytes;
  }

  read(): Buffer | 'later' | 'end' {
    if (this.#turnBytes >= TurnBudget.SNAPSHOT_BYTES) {
      this.#pause();
      return 'later';
    }
    while (this.#chunks.length === 0 && !this.#isDone) {
      this.#isDone = this.#cut.step(STEP_NODES);
      this.#steppedBytes = this.#cut.bytes;
    }
    const chunk = this.#chunks.shift();
    if (chunk === undefined) return 'end';
    this.#takenBytes += chunk.length;
    this.#turnBytes += chunk.length;
    this.#garbage?.onSent(chunk.length);
    return chunk;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#chunks = [];
    if (!this.#isDone) this.#cut.cancel();
    this.#isDone = true;
  }

  #pause(): void {
    if (this.#isPaused) return;
    this.#isPaused = true;
    this.#clock.afterTurn(() => {
      this.#isPaused = false;
      this.#turnBytes = 0;
      if (!this.#isClosed) this.#wake();
    });
  }

  /** Also called while a transaction is being applied. */
  readonly #add = (chunk: Buffer): void => {
    if (!this.#isClosed) this.#chunks.push(chunk);
  };
}
