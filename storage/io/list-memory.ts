import { LISTS_AHEAD } from './lmdb-messages.ts';

/** Size of the memory of most lists. It is that of a slab, so that the tree can keep it. */
export const LIST_BYTES: number = 1 << 20;

/**
 * Memory for lists of records, shared between threads. That of a list is used again after
 * `LISTS_AHEAD` more lists, unless its reader keeps it. New memory for each list would become tens
 * of megabytes of garbage, which V8 hardly counts.
 */
export class ListMemory {
  readonly #buffers: (Buffer | undefined)[] = [];
  #listCount = 0;

  /** Returns memory of at least `bytes` bytes for the current list. */
  next(bytes: number): Buffer {
    const at = this.#listCount % (LISTS_AHEAD + 1);
    const old = this.#buffers[at];
    if (old !== undefined && old.length >= bytes) return old;
    // Doubled, so that growing records leave little garbage.
    let size = LIST_BYTES;
    while (size < bytes) size *= 2;
    const buffer = Buffer.from(new SharedArrayBuffer(size));
    this.#buffers[at] = buffer;
    return buffer;
  }

  /** Called when the current list is complete. */
  advance(): void {
    this.#listCount++;
  }

  /** Called before the next list is begun, if the memory that it would reuse is kept. */
  forgetNext(): void {
    this.#buffers[this.#listCount % (LISTS_AHEAD + 1)] = undefined;
  }
}
