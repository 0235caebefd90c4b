import assert from 'node:assert';
import { type Int64, RecentStrings } from 'jute-ts';
import { copyWords } from '../../lib/copy-bytes.ts';
import { viewOf } from '../../lib/view-of.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { TxnHeader } from '../../protocol/generated/txn.ts';
import { compareInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { CONFIG_PATH, parentPath, QUOTA_PATH, ZOOKEEPER_PATH } from '../../protocol/path.ts';
import { parentOf } from '../../protocol/path-bytes.ts';
import { READ_ACL_UNSAFE } from '../../protocol/permission.ts';
import { EncodedOp, type KnownNode } from '../txn/encoded-txn.ts';
import { setLong } from '../txn/long-view.ts';
import { type AclCache, OPEN_ACL_ID } from './acl.ts';
import { STAT_BYTES, StatOffset } from './memory/stat-layout.ts';
import { ROOT_SLOT, type ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';
import type { NodeOwners } from './node-owners.ts';
import type { QuotaUpkeep } from './quota.ts';
import type { SubtreeSizes } from './subtree-sizes.ts';
import type { TreeChanges } from './tree-cut.ts';
import type { TreeDigest } from './tree-digest.ts';
import type { TreeObserver } from './tree-observer.ts';
import { resultOf, type TxnResult } from './txn-result.ts';

/** The znodes, and the indexes and counts about them. */
export type TreeParts = {
  readonly store: ZnodeStore;
  readonly acls: AclCache;
  readonly owners: NodeOwners;
  readonly digest: TreeDigest;
  readonly quota: QuotaUpkeep;
  readonly sizes: SubtreeSizes;
  readonly changes: TreeChanges;
};

const NO_DATA: Buffer = Buffer.alloc(0);
/** Nodes of a new database, children first. */
const BUILT_INS: readonly string[] = [CONFIG_PATH, QUOTA_PATH, ZOOKEEPER_PATH, '/'];

/** The changes that transactions consist of. Each leaves the znodes and all indexes consistent. */
export class TreeWriter {
  observer: TreeObserver | null = null;
  /**
   * Characters of all paths and bytes of all data, without quota usage, which is written in place.
   */
  dataSize = 0;
  /** The Stat in the last result. */
  readonly #stat: Buffer = Buffer.alloc(STAT_BYTES);
  readonly #statView: DataView = viewOf(this.#stat);
  /** Paths for the observer, which finds watches by them. */
  readonly #paths: RecentStrings = new RecentStrings();
  readonly #store: ZnodeStore;
  readonly #acls: AclCache;
  readonly #owners: NodeOwners;
  readonly #digest: TreeDigest;
  readonly #quota: QuotaUpkeep;
  readonly #sizes: SubtreeSizes;
  readonly #changes: TreeChanges;

  constructor(parts: TreeParts) {
    this.#store = parts.store;
    this.#acls = parts.acls;
    this.#owners = parts.owners;
    this.#digest = parts.digest;
    this.#quota = parts.quota;
    this.#sizes = parts.sizes;
    this.#changes = parts.changes;
  }

  /** Creates a node, unless it exists or its parent does not. */
  create({ zxid, time }: TxnHeader, op: EncodedOp): TxnResult {
    const store = this.#store;
    const { type, known, knownParent, owner } = op;
    const isCurrent = this.#isCurrent(knownParent);
    const parent = isCurrent ? knownParent.slot : this.#findParent(op);
    if (parent < 0) return resultOf(type, ErrorCode.NONODE);
    const aclId = this.#acls.acquire(op.acl);
    const existing = isCurrent ? -1 : store.findAt(op);
    if (existing >= 0) {
      // The node exists only if a replay starts from a state that is ahead of the log. The tree may
      // have an ACL of its later life (ZOOKEEPER-4846), and a parent that was written before the
      // node was created.
      this.#changes.beforeChange(existing);
      this.#acls.release(store.get(existing, ZnodeField.ACL));
      store.set(existing, ZnodeField.ACL, aclId);
      if (type === OpCode.create) this.#raiseCversion(parent, op, zxid);
      return resultOf(type, ErrorCode.NODEEXISTS);
    }
    this.#raiseCversion(parent, op, zxid);
    this.#changes.earlier.beforeInsert(parent);
    const node = store.insert(parent, op, { shownOwner: this.#owners.shown(owner), zxid, time });
    this.#changes.created(node);
    store.set(node, ZnodeField.ACL, aclId);
    this.#digest.onContentChanged(node, op);
    op.nodeId = store.nodeId(node);
    if (known !== null) {
      known.slot = node;
      known.nodeId = op.nodeId;
    }
    this.#owners.add(node, owner);
    this.dataSize += op.pathUnits + op.dataLength;
    const stat = type === OpCode.create ? null : this.#captureStat(node);
    this.#sizes.add(node, 1, op.dataLength);
    this.#quota.onCreated(op, op.dataLength);
    const { observer } = this;
    if (observer?.isIdle === false) {
      const path = this.#pathOf(op);
      const acl = this.#acls.list(aclId);
      observer.nodeCreated(path, parentPath(path), zxid, acl, this.#aclOf(parent));
    }
    return resultOf(type, ErrorCode.OK, stat);
  }

  /** Deletes the node. The parent is updated even if the node does not exist (ZOOKEEPER-3125). */
  delete(op: EncodedOp, zxid: Int64): number {
    const { knownParent } = op;
    const parent = this.#isCurrent(knownParent) ? knownParent.slot : this.#findParent(op);
    if (parent < 0 || op.pathBytes === 1) return ErrorCode.NONODE;
    this.#raisePzxid(parent, zxid);
    const node = this.#find(op);
    if (node < 0) return ErrorCode.NONODE;
    this.#dropDescendants(node);
    const acl = this.#aclOf(node);
    this.#drop(node, op);
    const { observer } = this;
    if (observer?.isIdle === false) {
      const path = this.#pathOf(op);
      observer.nodeDeleted(path, parentPath(path), zxid, acl, this.#aclOf(parent));
    }
    return ErrorCode.OK;
  }

  /** Returns a delete of the node in a slot. */
  deleteOf(node: number): EncodedOp {
    return EncodedOp.of(OpCode.delete, this.#store.blocks.path(node), null);
  }

  /** Replaces the data, with the version of the transaction. */
  setData({ zxid, time }: Pick<TxnHeader, 'zxid' | 'time'>, op: EncodedOp): TxnResult {
    const store = this.#store;
    const node = this.#find(op);
    if (node < 0) return resultOf(op.type, ErrorCode.NONODE);
    const bytesDiff = op.dataLength - store.blocks.dataLength(node);
    this.#changes.beforeChange(node);
    const at = store.setData(node, op);
    const view = store.blocks.view(node);
    setLong(view, at + StatOffset.MZXID, zxid);
    setLong(view, at + StatOffset.MTIME, time);
    view.setInt32(at + StatOffset.VERSION, op.value);
    this.#digest.onContentChanged(node, op);
    op.nodeId = store.nodeId(node);
    copyWords(view, at, this.#statView, 0, STAT_BYTES);
    this.#sizes.add(node, 0, bytesDiff);
    this.#quota.onDataChanged(op, bytesDiff);
    this.dataSize += bytesDiff;
    const { observer } = this;
    if (observer?.isIdle === false) {
      observer.nodeDataChanged(this.#pathOf(op), zxid, this.#aclOf(node));
    }
    return resultOf(op.type, ErrorCode.OK, this.#stat);
  }

  /** Replaces the ACL, with the aversion of the transaction; nothing else in the Stat changes. */
  setACL(op: EncodedOp): TxnResult {
    const node = this.#find(op);
    if (node < 0) return resultOf(op.type, ErrorCode.NONODE);
    this.#changeAcl(node, op.acl, op.value);
    return resultOf(op.type, ErrorCode.OK, this.#captureStat(node));
  }

  #changeAcl(node: number, acl: readonly ACL[] | null, aversion: number): void {
    const store = this.#store;
    this.#changes.beforeChange(node);
    const aclId = this.#acls.acquire(acl);
    this.#acls.release(store.get(node, ZnodeField.ACL));
    store.set(node, ZnodeField.ACL, aclId);
    const at = store.blocks.statToChange(node);
    store.blocks.view(node).setInt32(at + StatOffset.AVERSION, aversion);
    this.#digest.onStatChanged(node);
  }

  /** In a replay the parent may already include later creates, which must not be undone. */
  #raiseCversion(parent: number, op: EncodedOp, zxid: Int64): void {
    const current = this.#store.get(parent, ZnodeField.CVERSION);
    const cversion = op.value === -1 ? (current + 1) | 0 : op.value;
    if (cversion <= current) return;
    this.#changes.beforeChange(parent);
    this.#store.setCversion(parent, cversion);
    this.#setPzxid(parent, zxid);
    this.#digest.onStatChanged(parent, op.knownParent === null ? undefined : op.parentDigest);
  }

  /** Sets the number of the next sequential child. */
  setSequence(node: number, next: number): void {
    this.#changes.beforeChange(node);
    this.#store.setCversion(node, next);
    this.#digest.onStatChanged(node);
  }

  #raisePzxid(parent: number, zxid: Int64): void {
    if (compareInt64(zxid, this.#store.blocks.statLong(parent, StatOffset.PZXID)) <= 0) return;
    this.#changes.beforeChange(parent);
    this.#setPzxid(parent, zxid);
    this.#digest.onStatChanged(parent);
  }

  #setPzxid(node: number, zxid: Int64): void {
    const { blocks } = this.#store;
    const at = blocks.statToChange(node) + StatOffset.PZXID;
    setLong(blocks.view(node), at, zxid);
  }

  /** Removes a node without children from the tree and all indexes. */
  #drop(node: number, op: EncodedOp): void {
    const store = this.#store;
    const dataBytes = store.blocks.dataLength(node);
    this.#changes.beforeRemove(node);
    this.#digest.onRemove(node);
    this.#owners.delete(node, store.blocks.owner(node));
    this.#acls.release(store.get(node, ZnodeField.ACL));
    this.#sizes.remove(node, dataBytes);
    store.remove(node);
    this.dataSize -= op.pathUnits + dataBytes;
    this.#quota.onDeleted(op, dataBytes);
  }

  /**
   * A deleted node has no children, unless a replay starts from a state that is ahead of the log.
   * They then belong to a later life of the node, and the log will create them again.
   *
   * deviates: Apache's server leaves them without a parent, and then fails to create them.
   */
  #dropDescendants(node: number): void {
    const store = this.#store;
    while (store.get(node, ZnodeField.CHILD_COUNT) > 0) {
      let leaf = store.get(node, ZnodeField.FIRST_CHILD);
      while (store.get(leaf, ZnodeField.CHILD_COUNT) > 0) {
        leaf = store.get(leaf, ZnodeField.FIRST_CHILD);
      }
      this.#drop(leaf, this.deleteOf(leaf));
    }
  }

  /** Removes the nodes of a new database, if they exist, before a tree with its own is loaded. */
  removeBuiltIns(): void {
    const store = this.#store;
    assert(
      store.count === 0 || store.count === BUILT_INS.length,
      'a tree must be fresh to be loaded',
    );
    if (store.count === 0) return;
    for (const node of BUILT_INS.map((path) => store.findPath(path)))
      this.#drop(node, this.deleteOf(node));
    store.clear();
  }

  /** Creates the nodes of a new database. No transaction created them, so their Stats are 0. */
  createBuiltIns(): void {
    this.#createBuiltIn(-1, '');
    const zookeeper = this.#createBuiltIn(ROOT_SLOT, ZOOKEEPER_PATH);
    this.#createBuiltIn(zookeeper, QUOTA_PATH);
    // This node is read-only (ZOOKEEPER-2014).
    this.#changeAcl(this.#createBuiltIn(zookeeper, CONFIG_PATH), READ_ACL_UNSAFE, -1);
    // The root counts twice, because it has two names.
    this.dataSize += 1;
  }

  #createBuiltIn(parent: number, path: string): number {
    const op = EncodedOp.of(OpCode.create, path, NO_DATA);
    const stat = { shownOwner: INT64_ZERO, zxid: INT64_ZERO, time: INT64_ZERO };
    const node = this.#store.insert(parent, op, stat);
    this.#changes.created(node);
    this.#store.set(node, ZnodeField.ACL, OPEN_ACL_ID);
    this.#digest.onContentChanged(node, op);
    this.dataSize += path.length;
    return node;
  }

  #find(op: EncodedOp): number {
    const { known } = op;
    return this.#isCurrent(known) ? known.slot : this.#store.findAt(op);
  }

  #findParent(op: EncodedOp): number {
    const parent = parentOf(op);
    return parent === null ? -1 : this.#store.findAt(parent);
  }

  #isCurrent(known: KnownNode | null): known is KnownNode {
    return known !== null && known.slot >= 0 && this.#store.nodeId(known.slot) === known.nodeId;
  }

  #pathOf({ bytes, pathAt, pathBytes }: EncodedOp): string {
    return this.#paths.decode(bytes, pathAt, pathAt + pathBytes);
  }

  #captureStat(node: number): Buffer {
    this.#store.blocks.copyStat(node, this.#statView);
    return this.#stat;
  }

  #aclOf(node: number): readonly ACL[] {
    return this.#acls.list(this.#store.get(node, ZnodeField.ACL));
  }
}
