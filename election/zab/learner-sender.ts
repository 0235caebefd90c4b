import { SNAPSHOT_SIGNATURE } from '../../protocol/quorum-packet.ts';
import type { LearnerQueue, LoggedRange } from './learner-queue.ts';
import type { QuorumLink } from './quorum-link.ts';

/** A sequence of bytes that is read in parts. */
export interface ByteSource {
  /**
   * Returns the next bytes, which must not be changed. 'later' means that `wake` will be called
   * when there are more.
   */
  read(): Buffer | 'later' | 'end';
  /** Closes the source before its end. */
  close(): void;
}

/**
 * Source of history that is not in the queue. It may call `wake` at any time, except from within
 * `read`.
 */
export interface SyncSource {
  /** Opens the body of the snapshot that was started for the learner. */
  openSnapshot(wake: () => void): ByteSource;
  /** Opens a range of the log; see LoggedRange. */
  openLog(range: LoggedRange, wake: () => void): ByteSource;
  /** Records that the snapshot has been sent. */
  onSnapshotSent(): void;
}

type OpenSource = { readonly bytes: ByteSource; readonly isSnapshot: boolean };

/**
 * Sends the queue of a learner in order, as fast as the connection accepts it: packets, the
 * snapshot with its signature, and ranges of the log.
 */
export class LearnerSender {
  readonly #queue: LearnerQueue;
  readonly #link: QuorumLink;
  readonly #history: SyncSource;
  #source: OpenSource | null = null;
  #isClosed = false;
  #sentBytes = 0;

  constructor(queue: LearnerQueue, link: QuorumLink, history: SyncSource) {
    this.#queue = queue;
    this.#link = link;
    this.#history = history;
  }

  /** Number of bytes that were passed to the connection. */
  get sentBytes(): number {
    return this.#sentBytes;
  }

  /**
   * Sends as much as possible. The driver must call it when the queue is no longer empty or the
   * connection accepts more.
   */
  readonly pump = (): void => {
    // ALIVE is sent now or never, because a later call can come between the pieces of a packet.
    const { alive } = this.#queue;
    this.#queue.alive = null;
    while (!this.#isClosed && !this.#link.isFull) {
      if (this.#source === null ? this.#next() : this.#read(this.#source)) continue;
      // The body of a snapshot has no place for a packet.
      if (alive !== null && this.#source?.isSnapshot !== true) this.#link.send(alive);
      return;
    }
  };

  /** Stops sending, because the learner has disconnected. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#source?.bytes.close();
    this.#source = null;
  }

  #next(): boolean {
    const item = this.#queue.shift();
    if (item === undefined) return false;
    if (item instanceof Uint8Array) {
      this.#link.send(item);
      this.#sentBytes += item.length;
    } else if (item === 'snapshot') {
      this.#source = { bytes: this.#history.openSnapshot(this.pump), isSnapshot: true };
    } else {
      this.#source = { bytes: this.#history.openLog(item, this.pump), isSnapshot: false };
    }
    return true;
  }

  #read({ bytes, isSnapshot }: OpenSource): boolean {
    const piece = bytes.read();
    if (piece === 'later') return false;
    if (piece === 'end') {
      this.#source = null;
      if (!isSnapshot) return true;
      this.#link.send(SIGNATURE);
      this.#history.onSnapshotSent();
      return true;
    }
    this.#link.send(piece);
    this.#sentBytes += piece.length;
    this.#queue.onProgress();
    return true;
  }
}

const SIGNATURE: Buffer = Buffer.concat([
  Buffer.from([0, 0, 0, SNAPSHOT_SIGNATURE.length]),
  Buffer.from(SNAPSHOT_SIGNATURE),
]);
