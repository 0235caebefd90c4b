import type { PathBytes } from '../../../protocol/path-bytes.ts';
import { ScratchMemory } from './scratch-memory.ts';
import type { ZnodeBlocks } from './znode-blocks.ts';

const FIRST_BUCKETS = 1024;

/**
 * Finds the parents of nodes during a load. The path index is much larger, and is built several
 * times faster in one pass at the end. A bucket is a hash, and a slot other than the root's or 0.
 */
export class ParentIndex {
  readonly #blocks: ZnodeBlocks;
  #memory: ScratchMemory | null = null;
  #buckets: Int32Array = new Int32Array(2 * FIRST_BUCKETS);
  #count = 0;

  constructor(blocks: ZnodeBlocks) {
    this.#blocks = blocks;
  }

  /** Returns the slot of an added node; −1 if there is none. */
  find(path: PathBytes, hash: number): number {
    const buckets = this.#buckets;
    const mask = buckets.length - 2;
    for (let at = hash & mask; buckets[at + 1] !== 0; at = (at + 2) & mask) {
      const slot = buckets[at + 1]!;
      if (buckets[at] === hash && this.#blocks.hasPath(slot, path)) return slot;
    }
    return -1;
  }

  add(slot: number, hash: number): void {
    if (++this.#count > (3 / 8) * this.#buckets.length) this.#grow();
    put(this.#buckets, slot, hash);
  }

  /** Frees the memory. The index must not be used afterwards. */
  free(): void {
    this.#memory?.free();
  }

  #grow(): void {
    const old = this.#buckets;
    const memory = new ScratchMemory(1, 2 * old.length);
    this.#buckets = memory.array(0);
    for (let at = 0; at < old.length; at += 2) {
      if (old[at + 1] !== 0) put(this.#buckets, old[at + 1]!, old[at]!);
    }
    this.free();
    this.#memory = memory;
  }
}

function put(buckets: Int32Array, slot: number, hash: number): void {
  const mask = buckets.length - 2;
  let at = hash & mask;
  while (buckets[at + 1] !== 0) at = (at + 2) & mask;
  buckets[at] = hash;
  buckets[at + 1] = slot;
}
