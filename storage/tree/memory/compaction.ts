import assert from 'node:assert';
import type { Arena } from './arena.ts';
import type { PathIndex } from './path-index.ts';
import { ZnodeField, type ZnodeTable } from './znode-table.ts';

/** 'gaps' moves what frees memory. 'everything' moves each block, to expose stale references. */
export type CompactionScope = 'gaps' | 'everything';

/** Limits of one step, which then takes a fraction of a millisecond. */
const STEP_SLOTS = 2048;
const STEP_BYTES = 128 << 10;
const STEP_BUCKETS = 1024;

/**
 * Frees the memory that deleted and resized znodes have left, in passes of short steps. The tree
 * may change between two steps. No slot and no content changes; "Compaction" in
 * docs/internals/storage.md has the argument why nothing else refers to the memory that moves.
 */
export class Compaction {
  readonly #arena: Arena;
  readonly #table: ZnodeTable;
  readonly #index: PathIndex;
  #pass: Iterator<void> | null = null;

  constructor(arena: Arena, table: ZnodeTable, index: PathIndex) {
    this.#arena = arena;
    this.#table = table;
    this.#index = index;
  }

  /** Memory that a pass would free, or keep as empty slabs. */
  get reclaimableBytes(): number {
    return (
      this.#arena.reclaimableBytes + this.#table.reclaimableBytes + this.#index.reclaimableBytes
    );
  }

  /** Continues the pass, or begins one with that scope. Returns true when it is complete. */
  step(scope: CompactionScope): boolean {
    this.#pass ??= this.#steps(scope);
    if (this.#pass.next().done !== true) return false;
    this.#pass = null;
    return true;
  }

  *#steps(scope: CompactionScope): Generator<void> {
    const [arena, table] = [this.#arena, this.#table];
    // The longest steps come first, before freed slabs start a garbage collection that slows them.
    for (let chunk = 0; chunk < table.chunkCount; chunk++) if (table.packIfSparse(chunk)) yield;
    if (scope === 'everything') arena.drainAll();
    else arena.drainSparse();
    // Blocks do not know their slots. One sweep finds all, as a draining slab gets no new ones.
    for (let slot = 0; arena.hasDrainingSlabs; slot = this.#moveBlocks(slot)) {
      assert(slot < table.slots, 'each block must belong to a znode');
      yield;
    }
    while (this.#index.shrink(STEP_BUCKETS)) yield;
    arena.releaseSpare();
  }

  /** Moves blocks out of draining slabs, and returns the slot at which to continue. */
  #moveBlocks(from: number): number {
    const [arena, table] = [this.#arena, this.#table];
    const end = Math.min(from + STEP_SLOTS, table.slots);
    let slot = from;
    for (let bytes = 0; slot < end && bytes < STEP_BYTES; slot++) {
      if (table.nodeId(slot) === 0) continue;
      const address = table.get(slot, ZnodeField.ADDRESS);
      if (!arena.isDraining(address)) continue;
      bytes += arena.blockBytes(address);
      table.set(slot, ZnodeField.ADDRESS, arena.move(address));
    }
    return slot;
  }
}
