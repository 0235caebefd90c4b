import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { compareInt64, INT64_MINUS_ONE, int64Key } from '../../../../protocol/int64.ts';
import { parentPath } from '../../../../protocol/path.ts';
import { encodePath, type PathBytes, pathText } from '../../../../protocol/path-bytes.ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import { DigestSum, isExcluded, nodeDigestOf } from '../../../../storage/tree/digest.ts';
import type { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';
import { NodeState } from './node-state.ts';
import { PendingCreates } from './pending-creates.ts';

/** Number of nodes without pending changes that are kept, because they are often written again. */
const MAX_APPLIED = 2048;
/** Number of copies that are kept for the next transactions. */
const MAX_COPIES = 1024;

/** A node and its descendants. */
export type Subtree = {
  /** Number of nodes. If it exceeds the limit of the search, there may be more. */
  readonly count: number;
  /** Total length of their paths. */
  readonly pathBytes: number;
  /** Number of nodes and pending creates that the search has looked at. */
  readonly visitedCount: number;
  /** Children before their parents. Each path is valid until the tree changes. */
  readonly paths: Iterable<PathBytes>;
};

/**
 * The tree after all pending transactions. Requests are prepared against it, so that a write sees
 * the writes before it although they are not applied yet (outstanding changes of
 * PrepRequestProcessor).
 *
 * A path leads to a pending create or, through the index of the tree, to a slot. Either has the
 * state of the node. A node that is deleted and created again has a new state.
 *
 * A transaction starts with `begin`, finds nodes and changes them, and ends with `complete` or
 * `rollBack`.
 */
export class PendingChanges {
  readonly usage: PendingUsage = new PendingUsage();
  readonly #tree: DataTree;
  readonly #digestEnabled: boolean;
  /**
   * Nodes of the tree, by slot. A node without a pending change equals that in the tree, and saves
   * reading it there.
   */
  #nodes = new Map<number, NodeState>();
  /** Number of nodes at which those without pending changes are dropped while others have some. */
  #maxNodes = MAX_APPLIED;
  readonly #creates = new PendingCreates();
  readonly #owners = new PendingOwners();
  /** Null unless the current transaction has needed it. */
  #children: PendingChildren | null = null;
  /** The last parent that was found, if it is in `#nodes`. */
  #lastParent: NodeState | null = null;
  /** zxid of the last transaction that changes a node, and of the last one that the tree has. */
  #prepared: Int64 = INT64_MINUS_ONE;
  #applied: Int64 = INT64_MINUS_ONE;

  readonly #digest: DigestSum;
  readonly #digestBefore: DigestSum;
  /** Earlier nodes that the current transaction changes, and copies of their states before. */
  readonly #changed: NodeState[] = [];
  readonly #copies: NodeState[] = [];
  #changedCount = 0;
  /** Nodes that the current transaction creates. */
  readonly #created: NodeState[] = [];
  #createdCount = 0;
  /** Number of changed and created nodes that have their new digests. */
  #completedCount = 0;

  constructor(tree: DataTree, digestEnabled: boolean) {
    this.#tree = tree;
    this.#digestEnabled = digestEnabled;
    this.#digest = new DigestSum(tree.digest);
    this.#digestBefore = new DigestSum(tree.digest);
  }

  /** Digest of the tree after all complete transactions; null if digests are disabled. */
  get digest(): Int64 | null {
    return this.#digestEnabled ? this.#digest.value : null;
  }

  // -- nodes --------------------------------------------------------------------------------------

  /**
   * Returns the node at `path`, or undefined if it will not exist.
   *
   * @param hash as in DataTree
   */
  find(path: PathBytes, hash: number = this.#tree.hash(path)): NodeState | undefined {
    const create = this.#creates.find(path, hash);
    const node = create === undefined ? this.#findInTree(path, hash) : stateOf(create);
    return node?.exists === true ? node : undefined;
  }

  /** As `find`, and faster if the path is that of the last parent. */
  findParent(path: PathBytes): NodeState | undefined {
    const last = this.#lastParent;
    if (last?.exists === true && this.#tree.hasPath(last.slot, path)) return last;
    const parent = this.find(path);
    const isKept = parent?.isExcluded === false && this.#nodes.get(parent.slot) === parent;
    this.#lastParent = isKept ? parent : null;
    return parent;
  }

  #findInTree(path: PathBytes, hash: number): NodeState | undefined {
    const slot = this.#tree.findHashed(path, hash);
    if (slot < 0) return undefined;
    const known = this.#inSlot(slot);
    if (known !== undefined && (!known.isExcluded || this.#isPending(known))) return known;
    const node = known ?? new NodeState(isExcluded(path));
    node.read(this.#tree, slot);
    this.#nodes.set(slot, node);
    return node;
  }

  /** Returns the state of the node in a slot; undefined if it has none. */
  #inSlot(slot: number): NodeState | undefined {
    const node = this.#nodes.get(slot);
    return node !== undefined && node.nodeId === this.#tree.nodeId(slot) ? node : undefined;
  }

  #isPending({ zxidHi, zxidLo }: NodeState): boolean {
    return this.#isAfterApplied(zxidHi, zxidLo);
  }

  #isAfterApplied(zxidHi: number, zxidLo: number): boolean {
    const { hi, lo } = this.#applied;
    return zxidHi !== hi ? zxidHi > hi : zxidLo >>> 0 > lo >>> 0;
  }

  // -- changes ------------------------------------------------------------------------------------

  /** Starts a transaction. The one before can no longer be rolled back. */
  begin(): void {
    this.usage.begin();
    this.#children = null;
    this.#changedCount = 0;
    this.#createdCount = 0;
    this.#completedCount = 0;
    this.#digestBefore.set(this.#digest);
    if (this.#created.length > MAX_COPIES) this.#created.length = MAX_COPIES;
    if (this.#copies.length > MAX_COPIES) {
      this.#copies.length = MAX_COPIES;
      this.#changed.length = MAX_COPIES;
    }
  }

  /** Prepares a node for a change by the transaction `zxid`. */
  change(node: NodeState, zxid: Int64): void {
    if (node.zxidHi === zxid.hi && node.zxidLo === zxid.lo) return;
    const at = this.#changedCount;
    this.#changedCount = at + 1;
    this.#changed[at] = node;
    let copy = this.#copies[at];
    if (copy === undefined) {
      copy = new NodeState(false);
      this.#copies[at] = copy;
    }
    copy.copy(node);
    this.#digest.subtract(node.digest);
    node.zxid = zxid;
    this.#prepared = zxid;
  }

  /**
   * Adds the node of a create, which must have its `hash`, and must not exist. Its parent must be
   * changed separately.
   */
  create(op: EncodedOp, zxid: Int64, time: Int64): void {
    const node = new NodeState(isExcluded(op));
    node.create(op, zxid, time);
    this.#created[this.#createdCount++] = node;
    this.#creates.push(op);
    this.#owners.add(op);
  }

  /** Deletes a node. Its parent must be changed separately. */
  remove(node: NodeState, zxid: Int64): void {
    this.change(node, zxid);
    node.exists = false;
  }

  /**
   * Ends the transaction: computes the digests of the changed nodes and of the tree. Returns false
   * if more than `maxCount` nodes were left, so that it must be called again.
   */
  complete(maxCount: number = 0x3fff_ffff): boolean {
    if (!this.#digestEnabled) return true;
    const changedCount = this.#changedCount;
    const count = changedCount + this.#createdCount;
    const end = Math.min(count, this.#completedCount + maxCount);
    for (let i = this.#completedCount; i < end; i++) {
      this.#addDigest(i < changedCount ? this.#changed[i]! : this.#created[i - changedCount]!);
    }
    this.#completedCount = end;
    return end === count;
  }

  #addDigest(node: NodeState): void {
    if (!node.exists || node.isExcluded) return;
    node.digest = nodeDigestOf(node.contentCrc, node);
    this.#digest.add(node.digest);
  }

  /**
   * Restores the state before the last `begin`. A multi changes all of its nodes and their parents,
   * or none (ZOOKEEPER-1624).
   */
  rollBack(): void {
    this.usage.rollBack();
    for (; this.#createdCount > 0; this.#createdCount--) this.#owners.remove(this.#creates.pop());
    // In the order of the changes, but each node occurs once.
    for (let i = 0; i < this.#changedCount; i++) this.#changed[i]!.copy(this.#copies[i]!);
    this.#changedCount = 0;
    this.#digest.set(this.#digestBefore);
  }

  /** Called when the tree contains all transactions up to `zxid`. */
  applied(zxid: Int64): void {
    if (compareInt64(zxid, this.#applied) <= 0) assert.fail('writes must be applied in zxid order');
    this.#applied = zxid;
    this.usage.applied(zxid);
    for (let op = this.#creates.first; op !== undefined; op = this.#creates.first) {
      const node = stateOf(op);
      if (this.#isAfterApplied(node.czxidHi, node.czxidLo)) break;
      this.#creates.shift();
      this.#owners.remove(op);
      if (this.#isPending(node)) this.#nodes.set(node.slot, node);
    }
    const isIdle = compareInt64(this.#prepared, zxid) <= 0;
    if (this.#nodes.size > (isIdle ? MAX_APPLIED : this.#maxNodes)) this.#forgetApplied();
  }

  /**
   * Replaces the Map by one without applied changes. If they were deleted one by one, V8 would
   * replace its table again and again, and each old table points to the next one. Once a table is
   * in the old generation, the garbage collector keeps all tables after it alive, with their
   * contents.
   */
  #forgetApplied(): void {
    const nodes = new Map<number, NodeState>();
    // An iterator would allocate an array for each of perhaps 50,000 nodes.
    this.#nodes.forEach((node, slot) => {
      if (this.#isPending(node)) nodes.set(slot, node);
    });
    this.#nodes = nodes;
    this.#maxNodes = 2 * nodes.size + MAX_APPLIED;
    this.#lastParent = null;
  }

  // -- subtrees -----------------------------------------------------------------------------------

  /**
   * Returns the nodes at and below a path that exists, unless there are more than `maxCount`.
   * Pending transactions may be applied before `paths` is read, because they delete none of them.
   */
  subtree(top: PathBytes, maxCount: number): Subtree {
    const tree = this.#tree;
    const topSlot = tree.findHashed(top, tree.hash(top));
    const slots: number[] = [];
    /** Those of them that can have pending children. */
    const changedSlots: number[] = [];
    let pathBytes = 0;
    let visitedCount = 0;
    // The top, and the children of all nodes that are found.
    let expectedCount = 1;
    for (
      let at = topSlot;
      at >= 0 && slots.length <= maxCount;
      at = tree.nextInSubtree(at, topSlot)
    ) {
      visitedCount += 1;
      const node = this.#inSlot(at);
      if (node?.exists === false) continue;
      slots.push(at);
      if (node !== undefined && node.childCount > 0) changedSlots.push(at);
      pathBytes += tree.pathLength(at);
      expectedCount += node?.childCount ?? tree.childCount(at);
    }
    let creates: readonly string[] = [];
    if (slots.length <= maxCount && slots.length < expectedCount) {
      this.#children ??= new PendingChildren(this.#creates);
      const children = this.#children;
      visitedCount += children.update();
      const first =
        slots.length === 0
          ? [pathText(top)]
          : changedSlots.flatMap((at) => children.of(tree.path(at)));
      creates = withDescendants(first, children);
      for (const path of creates) pathBytes += Buffer.byteLength(path);
    }
    return {
      count: slots.length + creates.length,
      pathBytes,
      visitedCount: visitedCount + creates.length,
      paths: this.#childrenFirst(slots, creates),
    };
  }

  /** Both lists have parents first, and no pending create is the parent of a node in a slot. */
  *#childrenFirst(slots: readonly number[], creates: readonly string[]): Generator<PathBytes> {
    for (const path of creates.toReversed()) yield encodePath(path);
    for (const slot of slots.toReversed()) yield this.#tree.pathBytes(slot);
  }

  // -- ephemeral nodes ----------------------------------------------------------------------------

  /**
   * Yields the paths of the session's ephemeral nodes, with those being created and without those
   * being deleted. Pending transactions may be applied during the iteration, because they delete
   * none of these nodes. Each path is valid until the tree changes.
   */
  *ephemerals(session: Int64): Generator<PathBytes> {
    const slots = [...this.#tree.ephemeralsOf(session)].filter(
      (slot) => this.#inSlot(slot)?.exists !== false,
    );
    const creates = [...this.#owners.createsOf(session)]
      .filter((op) => stateOf(op).exists && stateOf(op).slot < 0)
      .map(copyOfPath);
    for (const slot of slots) yield this.#tree.pathBytes(slot);
    yield* creates;
  }
}

/** Returns the node of a pending create. */
function stateOf({ known }: EncodedOp): NodeState {
  return known as NodeState;
}

/** A create with long data lies in its request, whose memory is used again once it is applied. */
function copyOfPath(create: EncodedOp): PathBytes {
  return encodePath(pathText(create));
}

/** Appends the pending descendants of pending nodes to their paths, parents first. */
function withDescendants(paths: string[], children: PendingChildren): readonly string[] {
  for (const path of paths) for (const child of children.of(path)) paths.push(child);
  return paths;
}

type Child = { readonly path: string; readonly node: NodeState };

/**
 * The pending creates by their parents, for the recursive removes of one transaction. It is filled
 * only when one of them needs it, so that creates pay nothing for it.
 */
class PendingChildren {
  readonly #creates: PendingCreates;
  readonly #byParent = new Map<string, Child[]>();
  /** Number of the first create that is not in the Map. */
  #end = 0;

  constructor(creates: PendingCreates) {
    this.#creates = creates;
  }

  /** Adds the creates since the last call, and returns their number. */
  update(): number {
    let count = 0;
    for (const op of this.#creates.from(this.#end)) {
      const path = pathText(op);
      const parent = parentPath(path);
      const children = this.#byParent.get(parent) ?? [];
      children.push({ path, node: op.known as NodeState });
      this.#byParent.set(parent, children);
      count += 1;
    }
    this.#end = this.#creates.end;
    return count;
  }

  /** Returns the paths of the children that will exist, and that the tree does not have yet. */
  of(parent: string): readonly string[] {
    const children = this.#byParent.get(parent)?.filter(({ node }) => node.exists && node.slot < 0);
    if (children === undefined) return [];
    this.#byParent.set(parent, children);
    return children.map(({ path }) => path);
  }
}

/**
 * The pending creates of nodes with an owner, by owner. When many sessions expire together, this
 * index avoids a search through the creates of all others for each of them.
 */
class PendingOwners {
  readonly #byOwner = new Map<string, Set<EncodedOp>>();

  /** Returns the creates of an owner, the oldest first. */
  createsOf(owner: Int64): Iterable<EncodedOp> {
    return this.#byOwner.get(int64Key(owner)) ?? [];
  }

  /** Adds a create, if its node has an owner. */
  add(create: EncodedOp): void {
    if (!hasOwner(create)) return;
    const key = int64Key(create.owner);
    this.#byOwner.set(key, (this.#byOwner.get(key) ?? new Set<EncodedOp>()).add(create));
  }

  remove(create: EncodedOp): void {
    if (!hasOwner(create)) return;
    const key = int64Key(create.owner);
    const creates = this.#byOwner.get(key);
    creates?.delete(create);
    if (creates?.size === 0) this.#byOwner.delete(key);
  }
}

function hasOwner({ owner }: EncodedOp): boolean {
  return owner.hi !== 0 || owner.lo !== 0;
}

/** Znodes and bytes of data; negative if they are freed. */
type Usage = { count: number; bytes: number };

/** What one transaction adds, by the path of the quota. */
type TxnUsage = { readonly zxid: Int64; readonly byQuota: Map<string, Usage> };

/**
 * What pending transactions add to the usage of quotas. The current transaction counts only once
 * the next one begins, so the operations of a multi do not see each other, as in Apache's server.
 *
 * deviates: Apache's server checks only the applied usage, so a client exceeds a hard limit by as
 * many writes as it can have in flight.
 */
class PendingUsage {
  readonly #earlier: TxnUsage[] = [];
  /** The sums of `#earlier`. */
  readonly #totals = new Map<string, Usage>();
  #current: TxnUsage | null = null;

  /** Returns what earlier transactions add to the quota on `prefix`. */
  of(prefix: string): Readonly<Usage> | undefined {
    return this.#totals.get(prefix);
  }

  add(prefix: string, usage: Usage, zxid: Int64): void {
    this.#current ??= { zxid, byQuota: new Map() };
    addTo(this.#current.byQuota, prefix, usage, 1);
  }

  begin(): void {
    if (this.#current === null) return;
    for (const [prefix, usage] of this.#current.byQuota) addTo(this.#totals, prefix, usage, 1);
    this.#earlier.push(this.#current);
    this.#current = null;
  }

  rollBack(): void {
    this.#current = null;
  }

  /** Called when the tree has counted all transactions up to `zxid`. */
  applied(zxid: Int64): void {
    const earlier = this.#earlier;
    while (earlier.length > 0 && compareInt64(earlier[0]!.zxid, zxid) <= 0) {
      for (const [prefix, usage] of earlier.shift()!.byQuota)
        addTo(this.#totals, prefix, usage, -1);
    }
    if (this.#current !== null && compareInt64(this.#current.zxid, zxid) <= 0) this.#current = null;
  }
}

function addTo(sums: Map<string, Usage>, prefix: string, usage: Usage, sign: 1 | -1): void {
  const sum = sums.get(prefix) ?? { count: 0, bytes: 0 };
  sum.count += sign * usage.count;
  sum.bytes += sign * usage.bytes;
  if (sum.count === 0 && sum.bytes === 0) sums.delete(prefix);
  else sums.set(prefix, sum);
}
