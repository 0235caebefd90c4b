import type { ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';

/** Number of nodes in a subtree, including its top, and the bytes of their data. */
export type SubtreeSize = { count: number; bytes: number };

/** A subtree that is being counted. */
type Visit = SubtreeSize & {
  readonly node: number;
  /** Next child to count; −1 after the last one. */
  child: number;
  /** Number of nodes that counting the subtree again would visit. */
  steps: number;
};

/** A subtree is counted again if that takes fewer steps. This limits the number of kept sizes. */
const MIN_KEPT_STEPS = 64;

/**
 * Counts subtrees, and keeps the sizes of large ones until `clear`. So repeated and nested counts
 * together take time in proportion to the nodes. Every change of the tree must be reported.
 */
export class SubtreeSizes {
  readonly #store: ZnodeStore;
  /** Sizes by the slot of the top. */
  readonly #kept = new Map<number, SubtreeSize>();

  constructor(store: ZnodeStore) {
    this.#store = store;
  }

  /** Returns the size of the subtree of a node. */
  of(top: number): Readonly<SubtreeSize> {
    const known = this.#kept.get(top);
    if (known !== undefined) return known;
    // A list instead of recursion, because clients decide how deep the nodes are.
    const above: Visit[] = [];
    for (let visit = this.#begin(top); ;) {
      const { child } = visit;
      if (child >= 0) {
        visit.child = this.#store.get(child, ZnodeField.NEXT_SIBLING);
        const kept = this.#kept.get(child);
        if (kept === undefined) {
          above.push(visit);
          visit = this.#begin(child);
        } else {
          include(visit, kept, 1);
        }
        continue;
      }
      const isKept = visit.steps >= MIN_KEPT_STEPS;
      if (isKept) this.#kept.set(visit.node, visit);
      const parent = above.pop();
      if (parent === undefined) return visit;
      include(parent, visit, isKept ? 1 : visit.steps);
      visit = parent;
    }
  }

  /** Records that a node was created (`count` is 1), or that its data grew by `bytes` (0). */
  add(node: number, count: number, bytes: number): void {
    if (this.#kept.size === 0) return;
    for (let at = node; at >= 0; at = this.#store.get(at, ZnodeField.PARENT)) {
      const kept = this.#kept.get(at);
      if (kept === undefined) continue;
      kept.count += count;
      kept.bytes += bytes;
    }
  }

  /** Records that a node without children is about to be removed. */
  remove(node: number, bytes: number): void {
    if (this.#kept.size === 0) return;
    this.add(node, -1, -bytes);
    this.#kept.delete(node);
  }

  /** Forgets all sizes, so that changes cost nothing. */
  clear(): void {
    if (this.#kept.size > 0) this.#kept.clear();
  }

  #begin(node: number): Visit {
    const store = this.#store;
    const child = store.get(node, ZnodeField.FIRST_CHILD);
    return { node, child, count: 1, bytes: store.blocks.dataLength(node), steps: 1 };
  }
}

function include(visit: Visit, size: SubtreeSize, steps: number): void {
  visit.count += size.count;
  visit.bytes += size.bytes;
  visit.steps += steps;
}
