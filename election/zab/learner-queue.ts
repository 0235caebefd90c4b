import { Fifo } from '../../lib/fifo.ts';
import type { Zxid } from '../../protocol/zxid.ts';

/** An item in the queue of a learner. */
export type LearnerItem =
  /** Encoded packets. Other queues share them, so they must not be changed. */
  | Buffer
  /** The body of the snapshot that was started for this learner, followed by its signature. */
  | 'snapshot'
  | LoggedRange;

/**
 * PROPOSAL and COMMIT for each transaction of the log on disk that is above `after` and below
 * `before`. All of them are committed, but possibly by a quorum without this server. The driver
 * therefore reads them when they are on this server's disk.
 */
export type LoggedRange = { readonly after: Zxid; readonly before: Zxid };

/**
 * Queue of items to be sent to one learner. The driver takes an item when the one before has been
 * sent. This keeps snapshots and ranges of the log, which come from other sources, in order with
 * the packets.
 *
 * The queue has no limit. The leader checks `backlogBytes` with each commit.
 */
export class LearnerQueue {
  readonly #items = new Fifo<LearnerItem>();
  #bytes = 0;
  /** At least the size of the longest item, and at most `#bytes`. */
  #longestBytes = 0;
  #progress = 0;
  /**
   * ALIVE, for the next call of the sender. It is no item, because it must pass a range of the log
   * that waits for the disk, and because sending it is no progress.
   */
  alive: Buffer | null = null;

  /** Size of the queued packets, in bytes, without snapshots and ranges of the log. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The same without the longest packet, because a single one is no backlog. */
  get backlogBytes(): number {
    return this.#bytes - this.#longestBytes;
  }

  /** Number of queued items. */
  get count(): number {
    return this.#items.count;
  }

  /** Counter that increases with everything sent. While it increases, the learner is reading. */
  get progress(): number {
    return this.#progress;
  }

  push(item: LearnerItem): void {
    this.#items.push(item);
    if (!(item instanceof Uint8Array)) return;
    this.#bytes += item.length;
    this.#longestBytes = Math.max(this.#longestBytes, item.length);
  }

  /** Removes and returns the next item; undefined if there is none. */
  shift(): LearnerItem | undefined {
    const item = this.#items.shift();
    if (item === undefined) return undefined;
    this.#progress++;
    if (item instanceof Uint8Array) this.#bytes -= item.length;
    this.#longestBytes = Math.min(this.#longestBytes, this.#bytes);
    return item;
  }

  /** Records that a part of a snapshot or of the log has been sent. */
  onProgress(): void {
    this.#progress++;
  }

  clear(): void {
    this.#items.clear();
    this.#bytes = 0;
    this.#longestBytes = 0;
  }
}
