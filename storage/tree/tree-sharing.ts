import type { Int64 } from 'jute-ts';
import type { MemoryPart } from './memory/tree-memory.ts';
import type { ZnodeStore } from './memory/znode-store.ts';
import { Seqlock } from './seqlock.ts';

/** What another thread needs for a TreeView. */
export type SharedTree = {
  /** Memory of a Seqlock. */
  readonly state: SharedArrayBuffer;
  readonly hashSeed: number;
  readonly parts: readonly MemoryPart[];
};

export type TreeSharingOptions = {
  /** Called with memory that the tree allocates or frees. */
  readonly onMemory: (part: MemoryPart) => void;
  /** Called before a change, if other threads could read until then. */
  readonly onChange: () => void;
};

/**
 * Lets other threads read a tree while it does not change. `open` starts such a time, and the next
 * transaction ends it.
 */
export class TreeSharing {
  readonly #stateMemory: SharedArrayBuffer = Seqlock.allocate();
  readonly #store: ZnodeStore;
  readonly #state: Seqlock;
  readonly #onChange: () => void;
  #isOpen = false;
  #isOver = false;

  constructor(store: ZnodeStore, { onMemory, onChange }: TreeSharingOptions) {
    store.sharedMemory.watch(onMemory);
    this.#store = store;
    this.#state = new Seqlock(this.#stateMemory);
    this.#onChange = onChange;
  }

  /** The present memory of the tree. It is not stored, which would keep freed parts allocated. */
  get shared(): SharedTree {
    const { hashSeed, sharedMemory } = this.#store;
    return { state: this.#stateMemory, hashSeed, parts: sharedMemory.parts };
  }

  /** @param zxid zxid of the last transaction in the tree */
  open(zxid: Int64): void {
    if (this.#isOpen || this.#isOver) return;
    this.#isOpen = true;
    const { buckets, sharedMemory } = this.#store;
    this.#state.open({ memoryVersion: sharedMemory.version, buckets, zxid });
  }

  /** Ends the time in which others can read. */
  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#state.close();
  }

  /** Called before each change of the tree. */
  beforeChange(): void {
    if (!this.#isOpen) return;
    this.close();
    this.#onChange();
  }

  /** Ends the sharing. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.close();
    this.#store.sharedMemory.watch(null);
  }
}
