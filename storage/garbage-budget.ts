/** Size of the garbage after which it is collected, in bytes. */
const BUDGET_BYTES = 8 << 20;

/**
 * Collects garbage after a number of bytes. V8 does not count shared memory, and lets 64 MB of
 * other buffers become garbage, which is more than a full server can spare.
 */
export class GarbageBudget {
  readonly #collect: () => void;
  readonly #budgetBytes: number;
  #bytes = 0;

  constructor(collect: () => void, budgetBytes: number = BUDGET_BYTES) {
    this.#collect = collect;
    this.#budgetBytes = budgetBytes;
  }

  /** Records buffers of `bytes` bytes that are no longer needed. */
  add(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes < this.#budgetBytes) return;
    this.#bytes = 0;
    this.#collect();
  }
}
