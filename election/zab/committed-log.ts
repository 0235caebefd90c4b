import assert from 'node:assert';
import { unpooledCopy } from '../../lib/copy-bytes.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';

/** A committed transaction, as sent to the followers. */
export type CommittedTxn = {
  readonly zxid: Zxid;
  /** The encoded PROPOSAL. Other users share it, so it must not be changed. */
  readonly packet: Buffer;
};

export type CommittedLogOptions = {
  /**
   * Maximum number of transactions (`commitLogCount`). The caller applies Apache's minimum of 500.
   */
  readonly limitCount: number;
  /**
   * Maximum size of the packets, in bytes. The newest transaction is always kept.
   *
   * deviates: Apache's window has no such limit, so 500 transactions of 1 MiB occupy 500 MiB
   * permanently.
   */
  readonly limitBytes: number;
};

/** Size to which `releaseOld` reduces the window. */
const RESTING_BYTES = 8 << 20;
/** Packets that `releaseOld` copies at most. More frequent ones fill their buffers anyway. */
const MAX_COPIES = 1000;
/** Longer packets stay where they are, so that the copies take only a few milliseconds. */
const MAX_COPIED_BYTES = 8 << 10;

/**
 * Window of the last committed transactions. From it, a leader synchronizes learners that were
 * disconnected for a short time. Every server keeps a window, because every voter may become
 * leader. It is a ring, so adding a transaction takes O(1).
 */
export class CommittedLog {
  readonly #options: CommittedLogOptions;
  readonly #ring: (CommittedTxn | undefined)[] = [];
  /**
   * Sizes of the packets in the ring, in bytes. The oldest packet is no longer in the processor's
   * caches.
   */
  readonly #sizes: number[] = [];
  /** Index of the oldest transaction in the ring. */
  #start = 0;
  #count = 0;
  #bytes = 0;
  /** Number of transactions that were added since `releaseOld`. */
  #newCount = 0;

  constructor(options: CommittedLogOptions) {
    assert(options.limitCount > 0, 'the limit must be positive');
    this.#options = options;
  }

  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Zxid of the oldest transaction; null if there is none. */
  get minZxid(): Zxid | null {
    return this.#count === 0 ? null : this.at(0).zxid;
  }

  /** Zxid of the newest transaction; null if there is none. */
  get maxZxid(): Zxid | null {
    return this.#count === 0 ? null : this.at(this.#count - 1).zxid;
  }

  /** Returns a transaction by its position; 0 is the oldest. */
  at(index: number): CommittedTxn {
    const txn = this.#ring[this.#slot(index)];
    assert(
      index >= 0 && index < this.#count && txn !== undefined,
      'the index must be within the window',
    );
    return txn;
  }

  /**
   * Returns the index of the first transaction whose zxid is `zxid` or higher; `count` if there is
   * none.
   */
  indexFrom(zxid: Zxid): number {
    let low = 0;
    let high = this.#count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareInt64(this.at(middle).zxid, zxid) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Adds a newly committed transaction. */
  add(txn: CommittedTxn): void {
    const last = this.maxZxid;
    assert(
      last === null || compareInt64(txn.zxid, last) > 0,
      'txns must be committed in zxid order',
    );
    const { limitCount, limitBytes } = this.#options;
    while (
      this.#count > 0 &&
      (this.#count === limitCount || this.#bytes + txn.packet.length > limitBytes)
    ) {
      this.#removeOldest();
    }
    const slot = this.#slot(this.#count);
    this.#ring[slot] = txn;
    this.#sizes[slot] = txn.packet.length;
    this.#count++;
    this.#newCount++;
    this.#bytes += txn.packet.length;
  }

  /**
   * Removes the transactions above `zxid`. They come from a leader that did not get a quorum for
   * them.
   */
  removeAbove(zxid: Zxid): void {
    while (this.#count > 0 && compareInt64(this.at(this.#count - 1).zxid, zxid) > 0) {
      const last = this.#slot(this.#count - 1);
      this.#bytes -= this.#sizes[last]!;
      this.#ring[last] = undefined;
      this.#count--;
    }
  }

  /**
   * Reduces a large window by transactions that were added before the last call, as newer ones
   * would. Returns their size. Also separates the new packets from the buffers around them.
   */
  releaseOld(): number {
    const bytes = this.#bytes;
    const keptCount = Math.max(1, this.#newCount);
    while (this.#count > keptCount && this.#bytes > RESTING_BYTES) this.#removeOldest();
    this.#separateNewest(Math.min(this.#newCount, this.#count, MAX_COPIES));
    this.#newCount = 0;
    return bytes - this.#bytes;
  }

  /** Removes all transactions, because TRUNC or SNAP has replaced the history. */
  clear(): void {
    this.#ring.length = 0;
    this.#sizes.length = 0;
    this.#start = 0;
    this.#count = 0;
    this.#bytes = 0;
  }

  /** If writes are rare, each packet would keep its own slab of Node.js's buffer pool alive. */
  #separateNewest(count: number): void {
    for (let index = this.#count - count; index < this.#count; index++) {
      const { zxid, packet } = this.at(index);
      if (packet.length > MAX_COPIED_BYTES) continue;
      this.#ring[this.#slot(index)] = { zxid, packet: unpooledCopy(packet) };
    }
  }

  #removeOldest(): void {
    const oldest = this.#start;
    this.#bytes -= this.#sizes[oldest]!;
    this.#ring[oldest] = undefined;
    this.#start = this.#slot(1);
    this.#count--;
  }

  /** @param index 0 to the number of transactions */
  #slot(index: number): number {
    const slot = this.#start + index;
    const { limitCount } = this.#options;
    return slot < limitCount ? slot : slot - limitCount;
  }
}
