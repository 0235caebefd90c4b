import assert from 'node:assert';
import type { AclCache } from './acl.ts';
import { SlotBits, SlotSet } from './memory/slot-set.ts';
import type { ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';
import { NodeImage } from './node-image.ts';
import { VersionStore } from './version-store.ts';

/**
 * 'all': every node, parents before children. 'changed': nodes that were created, changed or
 * removed since the last 'changed' cut that was kept.
 */
export type CutKind = 'all' | 'changed';

/**
 * Receives the nodes of a cut. It is called from `step`, and also while a transaction is applied:
 * it must copy what it needs, must not throw and must not use the tree.
 */
export interface CutSink {
  /** `image` is valid until this returns. Each node is emitted at most once. */
  node(image: NodeImage): void;
  /** Reports the removal of a node that an earlier cut has, or may have. Only for 'changed'. */
  removed?(nodeId: number): void;
}

/**
 * A view of the tree at the time when the cut started, while the tree continues to change. `step`
 * emits nodes in the background, and a node that was not emitted yet is emitted before it is
 * changed or removed. So nothing is copied at the start, no reader blocks writers, and the result
 * is exact.
 */
export interface TreeCut {
  /** Largest node id at the cut; nodes above it are not part of it. */
  readonly lastNodeId: number;
  /** Number of nodes at the cut, including the root; for 'all', the number of emitted nodes. */
  readonly nodeCount: number;
  /**
   * Continues the work with up to `count` nodes, fewer if their data is large. Returns true when
   * everything has been emitted.
   */
  step(count: number): boolean;
  /**
   * Ends a complete cut and keeps its result: a later 'changed' cut emits its nodes only if they
   * change again.
   */
  keep(): void;
  /**
   * Ends a cut, complete or not, and discards its result: the next 'changed' cut emits its nodes
   * again.
   */
  cancel(): void;
}

/** Bytes of paths and data after which `step` returns: a fraction of a millisecond of copying. */
const STEP_BYTES = 128 * 1024;

/**
 * Records changes since the last cut, and lets running cuts emit nodes before they change. Each
 * change of a node is announced: `beforeChange` and `beforeRemove` before it, `created` after a
 * node was added.
 */
export class TreeChanges {
  readonly earlier: VersionStore;
  /** Number of changes that were ever announced. */
  totalCount = 0;
  readonly #store: ZnodeStore;
  readonly #acls: AclCache;
  /** Running cuts of all nodes; each advances separately. */
  #all: readonly AllCut[] = [];
  #changed: ChangedCut | null = null;
  /**
   * Slots of nodes that were created or changed since the last 'changed' cut started; some may be
   * free again.
   */
  #dirty: SlotSet = new SlotSet();
  /**
   * Ids of nodes that were removed since then and are in the last kept cut, or in the running one.
   */
  #removed: number[] = [];
  /** Nodes above this id have never been in a kept cut. */
  #keptNodeId = 0;

  constructor(store: ZnodeStore, acls: AclCache) {
    this.#store = store;
    this.#acls = acls;
    this.earlier = new VersionStore(store, acls);
  }

  /** Approximate number of nodes that a 'changed' cut would emit now. */
  get changedCount(): number {
    return this.#dirty.listed + this.#removed.length;
  }

  /** Starts a cut; there is at most one of kind 'changed' at a time. */
  begin(kind: CutKind, sink: CutSink): TreeCut {
    const image = new NodeImage(this.#store, this.#acls);
    if (kind === 'all') {
      const all: AllCut = new AllCut(this.#store, image, sink, () => {
        this.#all = this.#all.filter((running) => running !== all);
      });
      this.#all = [...this.#all, all];
      return all;
    }
    assert(this.#changed === null, 'only one cut of changed nodes may be active');
    const cut = new ChangedCut(this.#store, image, sink, {
      waiting: this.#dirty,
      removed: this.#removed,
      onEnd: (isKept) => this.#endChanged(cut, isKept),
    });
    this.#changed = cut;
    this.#dirty = new SlotSet();
    this.#removed = [];
    return cut;
  }

  /** Marks the nodes up to that id as unchanged since a kept cut, from which they were loaded. */
  loadedAsKept(lastNodeId: number): void {
    this.#restart(0, lastNodeId);
  }

  /** Marks all nodes as never having been in a kept cut. */
  loadedAsChanged(): void {
    this.#restart(this.#store.slots, 0);
  }

  /** Makes the next 'changed' cut emit all nodes, because the kept cuts were discarded. */
  forgetKeptCuts(): void {
    assert(this.#changed === null, 'kept cuts must not be discarded during a cut of changes');
    this.#dirty = new SlotSet(this.#store.slots);
    this.#removed = [];
    this.#keptNodeId = 0;
  }

  #restart(dirtySlots: number, keptNodeId: number): void {
    assert(
      this.#all.length === 0 && this.#changed === null,
      'nodes must not be loaded during a cut',
    );
    this.#dirty = new SlotSet(dirtySlots);
    this.#removed = [];
    this.#keptNodeId = keptNodeId;
  }

  /** Records a new node. */
  created(slot: number): void {
    this.totalCount++;
    this.#dirty.add(slot);
  }

  /** Called before a persisted part of the node changes. */
  beforeChange(slot: number): void {
    this.totalCount++;
    this.earlier.beforeChange(slot);
    for (const cut of this.#all) cut.beforeChange(slot);
    this.#changed?.beforeChange(slot);
    this.#dirty.add(slot);
  }

  /** Called before the node is removed. */
  beforeRemove(slot: number): void {
    this.totalCount++;
    this.earlier.beforeRemove(slot);
    for (const cut of this.#all) cut.beforeChange(slot);
    this.#changed?.beforeChange(slot);
    const nodeId = this.#store.nodeId(slot);
    if (nodeId <= (this.#changed?.lastNodeId ?? this.#keptNodeId)) this.#removed.push(nodeId);
  }

  #endChanged(cut: ChangedCut, isKept: boolean): void {
    this.#changed = null;
    if (isKept) {
      this.#keptNodeId = cut.lastNodeId;
      return;
    }
    // No kept cut has the other ids, and their number would grow with each failed cut.
    const isKnown = (nodeId: number): boolean => nodeId <= this.#keptNodeId;
    this.#removed = this.#removed.filter(isKnown);
    for (const nodeId of cut.removed) if (isKnown(nodeId)) this.#removed.push(nodeId);
    for (let i = 0; i < cut.waiting.listed; i++) this.#dirty.add(cut.waiting.at(i));
  }
}

class AllCut implements TreeCut {
  readonly lastNodeId: number;
  readonly nodeCount: number;
  readonly #store: ZnodeStore;
  readonly #image: NodeImage;
  readonly #sink: CutSink;
  readonly #onEnd: () => void;
  readonly #slots: number;
  readonly #emitted: SlotBits = new SlotBits();
  /** Slots below this one have been processed. */
  #slot = 0;
  #bytes = 0;

  constructor(store: ZnodeStore, image: NodeImage, sink: CutSink, onEnd: () => void) {
    this.#store = store;
    this.#image = image;
    this.#sink = sink;
    this.#onEnd = onEnd;
    this.lastNodeId = store.lastNodeId;
    this.nodeCount = store.count;
    this.#slots = store.slots;
  }

  step(count: number): boolean {
    this.#bytes = 0;
    for (let left = count; left > 0 && this.#bytes < STEP_BYTES; left--) {
      if (this.#slot >= this.#slots) return true;
      this.#emit(this.#slot++);
    }
    return this.#slot >= this.#slots;
  }

  beforeChange(slot: number): void {
    this.#emit(slot);
  }

  keep(): void {
    assert(this.#slot >= this.#slots, 'a cut must be complete to be kept');
    this.#onEnd();
  }

  cancel(): void {
    this.#onEnd();
  }

  /**
   * Emits a node, and first its ancestors that were not emitted yet. All ancestors existed at the
   * cut.
   */
  #emit(slot: number): void {
    if (!this.#isWaiting(slot)) return;
    const store = this.#store;
    for (;;) {
      let top = slot;
      for (
        let above = store.get(top, ZnodeField.PARENT);
        above >= 0 && !this.#emitted.has(above);
        above = store.get(above, ZnodeField.PARENT)
      ) {
        top = above;
      }
      this.#emitted.add(top);
      this.#image.show(top);
      this.#bytes += this.#image.pathBytes + Math.max(this.#image.dataBytes, 0);
      this.#sink.node(this.#image);
      if (top === slot) return;
    }
  }

  #isWaiting(slot: number): boolean {
    const nodeId = this.#store.nodeId(slot);
    return nodeId > 0 && nodeId <= this.lastNodeId && !this.#emitted.has(slot);
  }
}

type ChangedParts = {
  readonly waiting: SlotSet;
  readonly removed: readonly number[];
  readonly onEnd: (isKept: boolean) => void;
};

class ChangedCut implements TreeCut {
  readonly lastNodeId: number;
  readonly nodeCount: number;
  readonly waiting: SlotSet;
  readonly removed: readonly number[];
  readonly #store: ZnodeStore;
  readonly #image: NodeImage;
  readonly #sink: CutSink;
  readonly #onEnd: (isKept: boolean) => void;
  /** Number of processed entries of `removed`, and then of the slots listed in `waiting`. */
  #nextRemoved = 0;
  #next = 0;
  #bytes = 0;

  constructor(store: ZnodeStore, image: NodeImage, sink: CutSink, parts: ChangedParts) {
    this.#store = store;
    this.#image = image;
    this.#sink = sink;
    this.waiting = parts.waiting;
    this.removed = parts.removed;
    this.#onEnd = parts.onEnd;
    this.lastNodeId = store.lastNodeId;
    this.nodeCount = store.count;
  }

  step(count: number): boolean {
    this.#bytes = 0;
    for (let left = count; left > 0 && this.#bytes < STEP_BYTES; left--) {
      if (this.#nextRemoved < this.removed.length) {
        const nodeId = this.removed[this.#nextRemoved++]!;
        this.#sink.removed?.(nodeId);
      } else if (this.#next < this.waiting.listed) {
        this.beforeChange(this.waiting.at(this.#next++));
      } else {
        return true;
      }
    }
    return this.#isComplete;
  }

  beforeChange(slot: number): void {
    if (!this.waiting.delete(slot)) return;
    const nodeId = this.#store.nodeId(slot);
    // The slot may have been free at the cut, and in use since.
    if (nodeId === 0 || nodeId > this.lastNodeId) return;
    this.#image.show(slot);
    this.#bytes += this.#image.pathBytes + Math.max(this.#image.dataBytes, 0);
    this.#sink.node(this.#image);
  }

  keep(): void {
    assert(this.#isComplete, 'a cut must be complete to be kept');
    this.#onEnd(true);
  }

  cancel(): void {
    this.#onEnd(false);
  }

  get #isComplete(): boolean {
    return this.#nextRemoved >= this.removed.length && this.#next >= this.waiting.listed;
  }
}
