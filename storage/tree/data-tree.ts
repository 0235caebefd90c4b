import type { Int64, JuteWriter } from 'jute-ts';
import type { ACL, StatPersisted } from '../../protocol/generated/data.ts';
import { int64FromNumber } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { CONFIG_PATH } from '../../protocol/path.ts';
import type { PathBytes } from '../../protocol/path-bytes.ts';
import { EncodedOp, type EncodedTxn } from '../txn/encoded-txn.ts';
import type { EphemeralRules } from '../txn/ephemeral-type.ts';
import { AclCache } from './acl.ts';
import { childrenReplyBytes, dataReplyBytes } from './large-nodes.ts';
import type { CompactionScope } from './memory/compaction.ts';
import { StatOffset } from './memory/stat-layout.ts';
import { ROOT_SLOT, type ZnodeMemory, ZnodeStore } from './memory/znode-store.ts';
import { ZnodeField } from './memory/znode-table.ts';
import { statPersisted } from './node-image.ts';
import { NodeOwners } from './node-owners.ts';
import { QuotaUpkeep } from './quota.ts';
import { ReadView } from './read-view.ts';
import { SubtreeSizes } from './subtree-sizes.ts';
import { type CutKind, type CutSink, TreeChanges, type TreeCut } from './tree-cut.ts';
import { TreeDigest } from './tree-digest.ts';
import { TreeLoader } from './tree-loader.ts';
import type { TreeObserver } from './tree-observer.ts';
import { TreeSharing, type TreeSharingOptions } from './tree-sharing.ts';
import { type TreeParts, TreeWriter } from './tree-writer.ts';
import { TxnApplier } from './txn-applier.ts';
import type { TxnResult } from './txn-result.ts';

export type DataTreeOptions = EphemeralRules & {
  /** Whether to maintain the tree digest (`zookeeper.digest.enabled`). */
  readonly digestEnabled: boolean;
  /**
   * A secret int32 from which the path index computes its hashes, so that clients cannot provoke
   * collisions. Default 0.
   */
  readonly hashSeed?: number;
  /** Maximum size of a reply that clients accept, in bytes; see `largeNodes`. Default 1048575. */
  readonly maxReplyBytes?: number;
};

/**
 * A node whose data or list of children is too long for clients with the configured
 * `jute.maxbuffer`.
 */
export type LargeNode = {
  readonly path: string;
  readonly kind: 'data' | 'children';
  readonly childCount: number;
  /** Size of the reply to getData or getChildren2, in bytes. */
  readonly replyBytes: number;
};

/**
 * The znodes, and the changes that transactions make to them (DataTree). `apply` depends only on
 * the tree and the txn, so the same txns create the same tree on every server; `digest` verifies
 * that.
 *
 * A node is identified by its slot, an integer. Slots are valid until the next `apply`. Views of a
 * node's bytes are valid until the next `apply` or `compact`, so they must not outlive a turn.
 */
export class DataTree {
  readonly #store: ZnodeStore;
  readonly #digest: TreeDigest;
  readonly #quota: QuotaUpkeep;
  readonly #acls: AclCache;
  readonly #owners: NodeOwners;
  readonly #changes: TreeChanges;
  readonly #parts: TreeParts;
  readonly #writer: TreeWriter;
  readonly #applier: TxnApplier;
  /** Null if no other thread reads the tree. */
  #sharing: TreeSharing | null = null;

  /** @param content 'none' for a tree that is filled with `beginLoad`. */
  constructor(options: DataTreeOptions, content: 'built-ins' | 'none' = 'built-ins') {
    this.#acls = new AclCache(options.hashSeed);
    this.#store = new ZnodeStore(options.hashSeed ?? 0, options.maxReplyBytes);
    this.#digest = new TreeDigest(this.#store, options.digestEnabled);
    this.#changes = new TreeChanges(this.#store, this.#acls);
    const sizes = new SubtreeSizes(this.#store);
    this.#quota = new QuotaUpkeep(this.#store, this.#changes, sizes);
    this.#owners = new NodeOwners(this.#store, options);
    this.#parts = {
      store: this.#store,
      acls: this.#acls,
      owners: this.#owners,
      digest: this.#digest,
      quota: this.#quota,
      sizes,
      changes: this.#changes,
    };
    this.#writer = new TreeWriter(this.#parts);
    this.#applier = new TxnApplier(this.#writer, this.#parts);
    if (content === 'built-ins') this.#writer.createBuiltIns();
  }

  /**
   * Starts to fill the tree with persisted nodes, which replace the built-in ones. The tree must be
   * new.
   */
  beginLoad(): TreeLoader {
    return new TreeLoader(this.#parts, this.#writer);
  }

  /** Calls `observer` during `apply`, in place of an earlier observer. */
  observe(observer: TreeObserver): void {
    this.#writer.observer = observer;
  }

  // --- finding nodes ---

  /** Returns the node at `path`; −1 if there is none. '' and '/' are the root. */
  find(path: string): number {
    return this.#store.findPath(path);
  }

  /** Like `find`, for the bytes of a path in a request. Creates no string. */
  findBytes(bytes: Uint8Array, offset: number, length: number): number {
    return this.#store.find(bytes, offset, length);
  }

  /** Returns the hash by which the tree finds a path. */
  hash(path: PathBytes): number {
    return this.#store.hash(path);
  }

  /** Like `findBytes`, with the `hash` of the path. */
  findHashed(path: PathBytes, hash: number): number {
    return this.#store.findAt(path, hash);
  }

  /** Returns whether a node has this path. That of the root is empty. */
  hasPath(node: number, path: PathBytes): boolean {
    return this.#store.blocks.hasPath(node, path);
  }

  /** Returns a view of the path of a node. */
  pathBytes(node: number): PathBytes {
    return this.#store.blocks.pathBytes(node);
  }

  /** Returns the path of a node; `/` for the root. */
  path(node: number): string {
    return this.#store.blocks.path(node);
  }

  /** Returns the names of the children, the oldest first. */
  children(node: number): string[] {
    return this.#store.childNames(node);
  }

  /** Returns the node after `node` in the subtree of `top`, parents first; −1 after the last. */
  nextInSubtree(node: number, top: number): number {
    return this.#store.nextInSubtree(node, top);
  }

  /** Returns the length of the path in bytes; 0 for the root. */
  pathLength(node: number): number {
    return this.#store.get(node, ZnodeField.PATH_BYTES);
  }

  /** Returns the number of nodes below `node`, at any depth. Visits each of them. */
  descendantCount(node: number): number {
    if (node === ROOT_SLOT) return this.#store.count - 1;
    let count = -1;
    for (let at = node; at >= 0; at = this.#store.nextInSubtree(at, node)) count++;
    return count;
  }

  // --- a node as clients see it ---

  /** Writes data and Stat as in the reply to getData: data:buffer, then 68 bytes of Stat. */
  writeDataAndStat(node: number, writer: JuteWriter): void {
    this.#store.blocks.writeDataAndStat(node, writer);
  }

  /** Writes the Stat, 68 bytes. */
  writeStat(node: number, writer: JuteWriter): void {
    this.#store.blocks.writeStat(node, writer);
  }

  /**
   * Writes the names of the children as vector<ustring>, which takes `childrenBytes(node)` bytes.
   */
  writeChildren(node: number, writer: JuteWriter): void {
    this.#store.writeChildren(node, writer);
  }

  /** Returns the number of bytes that `writeChildren` writes, without visiting the children. */
  childrenBytes(node: number): number {
    return this.#store.get(node, ZnodeField.CHILDREN_BYTES);
  }

  /** Returns the number of bytes of the children's names. */
  childNamesBytes(node: number): number {
    // Before the list and before each name is a length of four bytes.
    return Math.max(0, this.childrenBytes(node) - 4 * (this.childCount(node) + 1));
  }

  childCount(node: number): number {
    return this.#store.get(node, ZnodeField.CHILD_COUNT);
  }

  /** Returns a view of the data; null if the data is null. */
  data(node: number): Buffer | null {
    return this.#store.blocks.data(node);
  }

  /** Returns the size of the data in bytes; 0 if it is null. */
  dataLength(node: number): number {
    return this.#store.blocks.dataLength(node);
  }

  version(node: number): number {
    return this.#store.blocks.statInt(node, StatOffset.VERSION);
  }

  aversion(node: number): number {
    return this.#store.blocks.statInt(node, StatOffset.AVERSION);
  }

  mzxid(node: number): Int64 {
    return this.#store.blocks.statLong(node, StatOffset.MZXID);
  }

  pzxid(node: number): Int64 {
    return this.#store.blocks.statLong(node, StatOffset.PZXID);
  }

  /** Returns the time of the last change of the data, in ms since 1970. */
  mtime(node: number): Int64 {
    return this.#store.blocks.statLong(node, StatOffset.MTIME);
  }

  // --- a node as it is stored ---

  /**
   * Returns the persisted cversion: the number of children ever created. Clients see 2 * this −
   * children.
   */
  cversion(node: number): number {
    return this.#store.get(node, ZnodeField.CVERSION);
  }

  /** Returns the raw owner. Clients see it only if it is a session; see ephemeral-type.ts. */
  ephemeralOwner(node: number): Int64 {
    return this.#store.blocks.owner(node);
  }

  /**
   * Returns a number that identifies the node permanently, unlike its slot. It is larger than that
   * of every node created before, including the parent, and is never reused.
   */
  nodeId(node: number): number {
    return this.#store.nodeId(node);
  }

  statPersisted(node: number): StatPersisted {
    return statPersisted(this.#store, node);
  }

  /** Returns the ACL. Nodes with the same ACL return the same array. */
  acl(node: number): readonly ACL[] {
    return this.#acls.list(this.aclId(node));
  }

  /** Returns OPEN_ACL_ID or a positive number. */
  aclId(node: number): number {
    return this.#store.get(node, ZnodeField.ACL);
  }

  /**
   * Returns the node digest as an unsigned number; 0 if the node is not included in the tree digest
   * or digests are disabled.
   */
  nodeDigest(node: number): number {
    return this.#store.get(node, ZnodeField.DIGEST) >>> 0;
  }

  /**
   * Returns the CRC-32 state after path and data, with which `nodeDigestOf` continues; 0 if
   * `nodeDigest` is 0.
   */
  contentCrc(node: number): number {
    return this.#store.get(node, ZnodeField.CONTENT_CRC);
  }

  // --- the whole tree ---

  /** Number of nodes as ZooKeeper counts them. The root has two names and counts twice. */
  get nodeCount(): number {
    return this.#store.count + 1;
  }

  /**
   * Total length of all paths in characters and of all data in bytes, as in
   * `zk_approximate_data_size`.
   */
  get approximateDataSize(): number {
    return this.#writer.dataSize;
  }

  /** Number of nodes that sessions own. */
  get ephemeralCount(): number {
    return this.#owners.ephemerals.count;
  }

  /** Number of different ACL lists in use, without the open one. */
  get aclCount(): number {
    return this.#acls.size;
  }

  /** The tree digest (see digest.ts); 0 if digests are disabled. */
  get digest(): Int64 {
    return this.#digest.value;
  }

  /** Returns whether the tree digest is `digest`. */
  hasDigest(digest: Int64): boolean {
    return this.#digest.equals(digest);
  }

  get digestEnabled(): boolean {
    return this.#digest.isEnabled;
  }

  /** Memory that the tree has left to the garbage collector since it was created, in bytes. */
  get freedBytes(): number {
    return this.#store.sharedMemory.freedBytes;
  }

  /** Memory allocated from the system for nodes, in bytes. */
  get reservedBytes(): number {
    return this.#store.reservedBytes;
  }

  /** The part of `reservedBytes` that `compact` would make available. */
  get reclaimableBytes(): number {
    return this.#store.compaction.reclaimableBytes;
  }

  /** Makes one short step of a Compaction. Returns true when its pass is complete. */
  compact(scope: CompactionScope): boolean {
    this.#sharing?.beforeChange();
    return this.#store.compaction.step(scope);
  }

  get memory(): ZnodeMemory {
    return this.#store.memory;
  }

  /** Returns the paths that a session owns, the oldest first. */
  ephemeralPaths(session: Int64): string[] {
    return this.#paths(this.#owners.ephemerals.owned(session) ?? []);
  }

  ephemeralCountOf(session: Int64): number {
    return this.#owners.ephemerals.owned(session)?.count ?? 0;
  }

  /** Returns the nodes that a session owns. `apply` must not be called while iterating. */
  ephemeralsOf(session: Int64): Iterable<number> {
    return this.#owners.ephemerals.owned(session) ?? [];
  }

  /** Returns every session that owns a node or has owned one since it was created. */
  *ephemeralOwners(): Generator<{ readonly session: Int64; readonly paths: string[] }> {
    for (const { session, owned } of this.#owners.ephemerals.entries()) {
      yield { session, paths: this.#paths(owned) };
    }
  }

  /** Returns the paths of the containers. `apply` must not be called while iterating. */
  *containerPaths(): Generator<string> {
    for (const node of this.#owners.containers) yield this.#store.blocks.path(node);
  }

  /**
   * Returns the nodes that clients cannot read with the tree's `maxReplyBytes`. `apply` must not be
   * called while iterating.
   */
  *largeNodes(): Generator<LargeNode> {
    const { data, lists } = this.#store.largeNodes;
    for (const node of data) {
      const replyBytes = dataReplyBytes(this.dataLength(node));
      yield { path: this.path(node), kind: 'data', childCount: this.childCount(node), replyBytes };
    }
    for (const node of lists) {
      const replyBytes = childrenReplyBytes(this.childrenBytes(node));
      const childCount = this.childCount(node);
      yield { path: this.path(node), kind: 'children', childCount, replyBytes };
    }
  }

  /** Returns the length of the longest reply with a list of children that has changed lately. */
  longestListBytes(nowMs: number): number {
    return childrenReplyBytes(this.#store.largeNodes.longestList.read(nowMs));
  }

  /** Number of nodes with long data, and with long lists of children; see `largeNodes`. */
  get largeNodeCounts(): { readonly data: number; readonly lists: number } {
    const { data, lists } = this.#store.largeNodes;
    return { data: data.size, lists: lists.size };
  }

  /**
   * Returns the paths of the nodes with a time to live. `apply` must not be called while iterating.
   */
  *ttlPaths(): Generator<string> {
    for (const node of this.#owners.ttls) yield this.#store.blocks.path(node);
  }

  /** Running totals of the nodes with a time to live that this tree has gained and lost. */
  get ttlTotals(): Readonly<NodeOwners['ttlTotals']> {
    return this.#owners.ttlTotals;
  }

  get hasQuotas(): boolean {
    return !this.#quota.isEmpty;
  }

  /** Returns the longest path with a quota that covers `path`; null if there is none. */
  quotaPrefix(path: string): string | null {
    return this.#quota.prefix(path);
  }

  /** Lets other threads read the tree, in place of earlier ones. */
  share(options: TreeSharingOptions): TreeSharing {
    this.#sharing?.end();
    this.#sharing = new TreeSharing(this.#store, options);
    return this.#sharing;
  }

  // --- cuts ---

  /** Returns whether an ACL list with this id is in use. */
  hasAcl(id: number): boolean {
    return this.#acls.has(id);
  }

  /** Returns the ACL list of an id that is in use. An id never refers to another list. */
  aclOfId(id: number): readonly ACL[] {
    return this.#acls.list(id);
  }

  /** Returns the ACL lists that are in use now, by id, without the open one. */
  aclTable(): readonly { readonly key: number; readonly acl: readonly ACL[] }[] {
    return this.#acls.entries();
  }

  /**
   * Starts a cut, which passes the current state of the tree to `sink` while the tree continues to
   * change; see TreeCut. There is at most one cut of each kind at a time.
   */
  beginCut(kind: CutKind, sink: CutSink): TreeCut {
    return this.#changes.begin(kind, sink);
  }

  /** Passes all nodes to `visit` at once, parents first. */
  forEachNode(visit: CutSink['node']): void {
    const cut = this.beginCut('all', { node: visit });
    while (!cut.step(Infinity));
    cut.keep();
  }

  /** Makes the next 'changed' cut emit all nodes. No such cut may be running. */
  forgetKeptCuts(): void {
    this.#changes.forgetKeptCuts();
  }

  /** Returns a view that can be kept while the tree changes. */
  readView(): ReadView {
    return new ReadView(this.#store, this.#acls, this.#changes.earlier);
  }

  /** Approximate number of nodes that have changed since the last 'changed' cut that was kept. */
  get changedCount(): number {
    return this.#changes.changedCount;
  }

  /** How often nodes have changed since the load. A create or delete also changes the parent. */
  get totalChangeCount(): number {
    return this.#changes.totalCount;
  }

  // --- changes ---

  /**
   * Applies a transaction. In normal operation this succeeds. An error in the result either belongs
   * to a request that was rejected, or occurs because the tree is ahead of the log during a replay
   * and must be ignored.
   */
  apply(txn: EncodedTxn): TxnResult {
    this.#sharing?.beforeChange();
    this.#parts.sizes.clear();
    return this.#applier.apply(txn);
  }

  /**
   * Sets the data of the configuration node, which getConfig returns. Each server does this from
   * its own configuration and without a transaction, so the node is not included in the digest.
   *
   * @param timeMs in ms since 1970
   */
  setConfig(text: string, version: Int64, timeMs: number): void {
    this.#sharing?.beforeChange();
    const op = EncodedOp.of(OpCode.setData, CONFIG_PATH, Buffer.from(text));
    op.value = -1;
    this.#writer.setData({ zxid: version, time: int64FromNumber(timeMs) }, op);
  }

  /**
   * Deletes the nodes that a session owns. Called after recovery, if the session no longer exists.
   */
  killSession(session: Int64, zxid: Int64): void {
    this.#applier.killSession(session, zxid);
  }

  /** Returns all nodes, roughly in the order of their memory. */
  *nodes(): Generator<number> {
    for (let slot = 0; slot < this.#store.slots; slot++) {
      if (this.#store.nodeId(slot) > 0) yield slot;
    }
  }

  /** Sets `cversion` without a transaction, in the first state of a new history. */
  setSequence(node: number, next: number): void {
    this.#sharing?.beforeChange();
    this.#writer.setSequence(node, next);
  }

  #paths(slots: Iterable<number>): string[] {
    return Array.from(slots, (slot) => this.#store.blocks.path(slot));
  }
}
