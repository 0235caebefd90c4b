import { isUtf8 } from 'node:buffer';
import type { ACL } from '../../protocol/generated/data.ts';
import { isAscii, type PathBytes } from '../../protocol/path-bytes.ts';
import { longAt, setLong } from '../txn/long-view.ts';
import { OPEN_ACL_ID } from './acl.ts';
import { ParentIndex } from './memory/parent-index.ts';
import { StatOffset } from './memory/stat-layout.ts';
import { ROOT_SLOT, type ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';
import { PersistedOffset, type SnapshotNode } from './node-record.ts';
import type { TreeParts, TreeWriter } from './tree-writer.ts';

/**
 * Result of TreeLoader for a node that has no place in the tree; otherwise the result is a slot.
 */
export const LoadRefusal = {
  /** The parent does not exist. */
  NO_PARENT: -1,
  /** The root occurs a second time. */
  SECOND_ROOT: -2,
  /** The path is not UTF-8, has no leading slash, or has an empty name. */
  NOT_A_PATH: -3,
  /** The node id is not above the previous ones. */
  OUT_OF_ORDER: -4,
  /** The ACL id does not exist. */
  UNKNOWN_ACL: -5,
} as const;

/** A node of a checkpoint, with values that are otherwise computed. */
export type CheckpointNode = SnapshotNode & {
  nodeId: number;
  /** For the digest; without meaning if the checkpoint has no digests. */
  contentCrc: number;
  digest: number;
};

const SLASH = 0x2f;

/**
 * Fills a tree with persisted nodes, parents before their children, in one pass; the root comes
 * first. It uses the bytes as they are: no string and no object is created for a node. The tree
 * must not be used until the load is complete.
 *
 * - Nodes of a snapshot are added by `add` and counted by `finish`: they get ids, all of them count
 *   as changed since the last checkpoint, and the usage of quotas is counted again, because it may
 *   have been written while the tree changed.
 * - Nodes of a checkpoint are added by `restore` and `finishRestored`, unchanged, with their ids
 *   and digests.
 */
export class TreeLoader {
  readonly #parts: TreeParts;
  readonly #store: ZnodeStore;
  readonly #writer: TreeWriter;
  /** Number of nodes by ACL id; undefined if there is no such list. */
  readonly #aclCounts: (number | undefined)[] = [];
  /** Last added node: it, or an ancestor of it, is usually the parent of the next one. */
  #last: number = ROOT_SLOT;
  /** Nodes that have had children. */
  readonly #parentIndex: ParentIndex;
  /** Nodes with children. Their Stats do not count them before the end. */
  readonly #parents: number[] = [];
  /** Slot of a node whose path occurs a second time. */
  #doubled = -1;

  constructor(parts: TreeParts, writer: TreeWriter) {
    writer.removeBuiltIns();
    this.#parts = parts;
    this.#store = parts.store;
    this.#writer = writer;
    this.#parentIndex = new ParentIndex(parts.store.blocks);
  }

  // --- from a snapshot ---

  /** Returns the id to pass to `add` for nodes with this list. */
  acl(list: readonly ACL[]): number {
    const id = this.#parts.acls.intern(list);
    if (id !== OPEN_ACL_ID) this.#aclCounts[id] ??= 0;
    return id;
  }

  /** Returns the slot of the node, or a LoadRefusal. */
  add(node: SnapshotNode, aclId: number): number {
    const slot = this.#insert(node, aclId);
    if (slot >= 0) this.#parts.digest.computeLoaded(slot, node);
    return slot;
  }

  /**
   * Completes indexes and counts that need the whole tree. Returns a path that two nodes have, or
   * null; with such a path the tree is unusable.
   *
   * @param quotas 'restore' counts nothing again: for tools that only examine a snapshot
   */
  finish(quotas: 'rebuild' | 'restore' = 'rebuild'): string | null {
    const doubled = this.#finishNodes();
    if (doubled !== null) return doubled;
    this.#parts.changes.loadedAsChanged();
    this.#parts.quota[quotas]();
    return null;
  }

  // --- from a checkpoint ---

  /** Adds a list under the id that nodes refer to. */
  restoreAcl(id: number, list: readonly ACL[]): void {
    this.#parts.acls.restore(id, list);
    this.#aclCounts[id] = 0;
  }

  /** See ZnodeStore. */
  keepMemory(memory: ArrayBufferLike): boolean {
    return this.#store.keepMemory(memory);
  }

  /** Like `add`; the ACL id is the node's `aclKey`. Missing digests are computed. */
  restore(node: CheckpointNode, { hasDigests }: { readonly hasDigests: boolean }): number {
    const { nodeId, aclKey } = node;
    if (nodeId <= this.#store.lastNodeId) return LoadRefusal.OUT_OF_ORDER;
    if (aclKey !== OPEN_ACL_ID && this.#aclCounts[aclKey] === undefined) {
      return LoadRefusal.UNKNOWN_ACL;
    }
    this.#store.skipTo(nodeId);
    const slot = this.#insert(node, aclKey);
    if (slot < 0) return slot;
    if (hasDigests) this.#parts.digest.onLoaded(slot, node.contentCrc, node.digest);
    else this.#parts.digest.computeLoaded(slot, node);
    return slot;
  }

  /**
   * Like `finish`. The next new node gets an id above `lastNodeId`, which is not below the loaded
   * ones.
   */
  finishRestored(lastNodeId: number): string | null {
    const doubled = this.#finishNodes();
    if (doubled !== null) return doubled;
    this.#store.skipTo(lastNodeId + 1);
    this.#parts.changes.loadedAsKept(lastNodeId);
    this.#parts.quota.restore();
    return null;
  }

  // --- both ---

  #insert(node: SnapshotNode, aclId: number): number {
    const store = this.#store;
    const { view, pathAt, pathBytes, stat } = node;
    let parent = -1;
    let pathUnits = 1;
    if (pathBytes === 0) {
      if (store.count > 0) return LoadRefusal.SECOND_ROOT;
    } else {
      parent = this.#parentOf(node);
      if (parent < 0) return parent;
      pathUnits = isAscii(view, pathAt, pathAt + pathBytes) ? pathBytes : unitsOf(node);
      if (pathUnits < 0) return LoadRefusal.NOT_A_PATH;
    }
    const slot = store.insertPersisted(parent, node);
    store.set(slot, ZnodeField.ACL, aclId);
    if (aclId >= 0) this.#aclCounts[aclId]!++;
    this.#last = slot;
    if (parent >= 0 && stat.getInt32(node.statAt + PersistedOffset.CVERSION) !== 0) {
      this.#parentIndex.add(slot, store.get(slot, ZnodeField.HASH));
    }
    if (parent >= 0 && store.get(parent, ZnodeField.CHILD_COUNT) === 1) this.#parents.push(parent);
    const ownerAt = node.statAt + PersistedOffset.EPHEMERAL_OWNER;
    if (stat.getInt32(ownerAt) !== 0 || stat.getInt32(ownerAt + 4) !== 0) this.#own(slot, node);
    this.#writer.dataSize += pathUnits + Math.max(node.dataBytes, 0);
    return slot;
  }

  #own(slot: number, { stat, statAt }: SnapshotNode): void {
    const store = this.#store;
    const { owners } = this.#parts;
    const owner = longAt(stat, statAt + PersistedOffset.EPHEMERAL_OWNER);
    const shownAt = store.blocks.statToChange(slot) + StatOffset.EPHEMERAL_OWNER;
    setLong(store.blocks.view(slot), shownAt, owners.shown(owner));
    owners.add(slot, owner);
  }

  #parentOf({ bytes, view, pathAt, pathBytes }: SnapshotNode): number {
    const store = this.#store;
    if (view.getUint8(pathAt) !== SLASH) return LoadRefusal.NOT_A_PATH;
    let length = pathBytes - 1;
    if (view.getUint8(pathAt + length) === SLASH) return LoadRefusal.NOT_A_PATH;
    if (store.count === 0) return LoadRefusal.NO_PARENT;
    while (view.getUint8(pathAt + length) !== SLASH) length--;
    if (length === 0) return ROOT_SLOT;
    // As a parent the root has no slash: `//x` is no path.
    if (length === 1) return LoadRefusal.NOT_A_PATH;
    const path = { bytes, view, pathAt, pathBytes: length };
    const hash = store.hash(path);
    const known = this.#parentIndex.find(path, hash);
    if (known >= 0) return known;
    const parent = this.#search(path, hash);
    if (parent >= 0) this.#parentIndex.add(parent, hash);
    return parent;
  }

  /** Finds a parent whose cversion denies its children: a built-in, or one in a fuzzy snapshot. */
  #search(path: PathBytes, hash: number): number {
    const store = this.#store;
    for (let slot = this.#last; slot >= 0; slot = store.get(slot, ZnodeField.PARENT)) {
      if (store.blocks.hasPath(slot, path)) return slot;
    }
    const indexed = store.findAt(path, hash);
    if (indexed >= 0) return indexed;
    this.#index();
    return store.findAt(path, hash);
  }

  #index(): void {
    const doubled = this.#store.indexInserted();
    if (doubled >= 0) this.#doubled = doubled;
  }

  #finishNodes(): string | null {
    this.#parentIndex.free();
    for (const parent of this.#parents) this.#store.showChildren(parent);
    this.#index();
    if (this.#doubled >= 0) return this.#store.blocks.path(this.#doubled);
    const { acls } = this.#parts;
    for (const [id, count = 0] of this.#aclCounts.entries()) if (count > 0) acls.retain(id, count);
    acls.dropUnused();
    return null;
  }
}

/** Returns the number of UTF-16 units of a path; −1 if it is not UTF-8. */
function unitsOf({ bytes, pathAt, pathBytes }: SnapshotNode): number {
  const path = bytes.subarray(pathAt, pathAt + pathBytes);
  return isUtf8(path) ? path.toString('utf8').length : -1;
}
