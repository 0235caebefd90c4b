import type { JuteWriter } from 'jute-ts';
import type { MemoryPart } from './memory/tree-memory.ts';
import { ZnodeStore } from './memory/znode-store.ts';
import { Seqlock } from './seqlock.ts';
import type { SharedTree } from './tree-sharing.ts';

/** Longest chain of the index that a view follows. A chain has one node on average. */
export const MAX_CHAIN_STEPS = 64;
/** Longest list of children that a view writes. */
export const MAX_CHILD_STEPS = 2048;

/**
 * Reads a tree that another thread changes; see TreeSharing.
 *
 * A read begins with `begin`. What the view then returns is valid only if `isValid` is true
 * afterwards. Until then, it can be anything, and methods can throw any error. Links can form
 * circles, so each loop has a limit that does not come from the tree.
 */
export class TreeView {
  readonly nodes: ZnodeStore;
  readonly #state: Seqlock;
  #memoryVersion = 0;
  #sequence = 0;

  constructor({ state, hashSeed, parts }: SharedTree) {
    this.#state = new Seqlock(state);
    this.nodes = new ZnodeStore(hashSeed);
    for (const part of parts) this.show(part);
  }

  /** Takes notice of memory that the tree has allocated or freed. */
  show(part: MemoryPart): void {
    this.nodes.show(part);
    this.#memoryVersion = part.version;
  }

  /** Returns false if the tree cannot be read now. */
  begin(): boolean {
    const state = this.#state;
    this.#sequence = state.sequence;
    if ((this.#sequence & 1) !== 0 || state.memoryVersion !== this.#memoryVersion) return false;
    this.nodes.buckets = state.buckets;
    return true;
  }

  get isValid(): boolean {
    return this.#state.isStill(this.#sequence);
  }

  findBytes(bytes: Uint8Array, offset: number, length: number): number {
    return this.nodes.find(bytes, offset, length, MAX_CHAIN_STEPS);
  }

  writeStat(node: number, writer: JuteWriter): void {
    this.nodes.blocks.writeStat(node, writer);
  }

  writeDataAndStat(node: number, writer: JuteWriter): void {
    this.nodes.blocks.writeDataAndStat(node, writer);
  }

  writeChildren(node: number, writer: JuteWriter): void {
    this.nodes.writeUncachedChildren(node, writer, MAX_CHILD_STEPS);
  }

  /** Upper half of the zxid of the last transaction in the tree. */
  get zxidHi(): number {
    return this.#state.zxidHi;
  }

  get zxidLo(): number {
    return this.#state.zxidLo;
  }
}
