/**
 * Size of the longest reply, whatever `multiRead.maxResponseBytes` is. ClickHouse reads no longer
 * one.
 */
const MAX_BYTES = 256 << 20;
/** Number of nodes that one request can look at one by one. */
export const MAX_LISTED_NODES = 1_000_000;

/**
 * What is left for the lists of one request of ClickHouse. A list shows the tree at one moment, so
 * nothing else runs while it is written; these limits keep that time short.
 */
export class ListBudget {
  #bytes = 0;
  #nodes = 0;

  /** Starts a request. @param maxBytes `multiRead.maxResponseBytes` */
  reset(maxBytes: number | null): void {
    this.#bytes = Math.min(maxBytes ?? MAX_BYTES, MAX_BYTES);
    this.#nodes = MAX_LISTED_NODES;
  }

  get leftBytes(): number {
    return this.#bytes;
  }

  /** Whether the request has asked for too much. It then fails as a whole. */
  get isExceeded(): boolean {
    return this.#bytes < 0 || this.#nodes < 0;
  }

  /** Counts nodes and bytes of the reply. Returns whether they are within the limits. */
  spend(nodeCount: number, bytes: number): boolean {
    this.#nodes -= nodeCount;
    this.#bytes -= bytes;
    return !this.isExceeded;
  }
}
