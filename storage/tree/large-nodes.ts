import { RecentMax } from '../../lib/recent-max.ts';

/** Reply header, length of the data, Stat: what the reply to getData has beside the data. */
const DATA_REPLY_OVERHEAD = 16 + 4 + 68;
/** Reply header and Stat: what the reply to getChildren2 has beside the list. */
const CHILDREN_REPLY_OVERHEAD = 16 + 68;

/** Longest reply that Java clients accept unless `jute.maxbuffer` says otherwise. */
export const DEFAULT_MAX_REPLY_BYTES = 0xf_ffff;

/** Length of the reply to getData, in bytes. */
export function dataReplyBytes(dataBytes: number): number {
  return DATA_REPLY_OVERHEAD + dataBytes;
}

/** Length of the reply to getChildren2, in bytes. */
export function childrenReplyBytes(childrenBytes: number): number {
  return CHILDREN_REPLY_OVERHEAD + childrenBytes;
}

/**
 * Remembers the nodes whose data or list of children is longer than Java clients accept in a reply.
 */
export class LargeNodes {
  /** Slots of the nodes with long data. */
  readonly data: Set<number> = new Set();
  /** Slots of the nodes with a long list of children. */
  readonly lists: Set<number> = new Set();
  /** Longest list of children that has changed lately, in bytes. */
  readonly longestList: RecentMax = new RecentMax();
  readonly #maxDataBytes: number;
  readonly #maxChildrenBytes: number;

  constructor(maxReplyBytes: number) {
    this.#maxDataBytes = maxReplyBytes - DATA_REPLY_OVERHEAD;
    this.#maxChildrenBytes = maxReplyBytes - CHILDREN_REPLY_OVERHEAD;
  }

  onData(slot: number, dataBytes: number): void {
    if (dataBytes > this.#maxDataBytes) this.data.add(slot);
    else if (this.data.size > 0) this.data.delete(slot);
  }

  onChildren(slot: number, childrenBytes: number): void {
    this.longestList.add(childrenBytes);
    if (childrenBytes > this.#maxChildrenBytes) this.lists.add(slot);
    else if (this.lists.size > 0) this.lists.delete(slot);
  }

  onRemoved(slot: number): void {
    if (this.data.size > 0) this.data.delete(slot);
    if (this.lists.size > 0) this.lists.delete(slot);
  }
}
