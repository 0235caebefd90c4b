import { OpCode } from '../../protocol/op-code.ts';
import { QUOTA_PATH } from '../../protocol/path.ts';
import { encodePath, type PathBytes, pathText, startsWith } from '../../protocol/path-bytes.ts';
import { EncodedOp } from '../txn/encoded-txn.ts';
import type { ZnodeStore } from './memory/znode-store.ts';
import { PathTrie } from './path-trie.ts';
import { isValidStatsData, StatsTrack } from './stats-track.ts';
import type { SubtreeSizes } from './subtree-sizes.ts';
import type { TreeChanges } from './tree-cut.ts';

/** Names of the two nodes of a quota, below `/zookeeper/quota<path>`. */
export const LIMITS_NODE = 'zookeeper_limits';
export const STATS_NODE = 'zookeeper_stats';

/** Returns the node with the limits of the quota on `path`. */
export function limitsPath(path: string): string {
  return `${QUOTA_PATH}${path}/${LIMITS_NODE}`;
}

/** Returns the node with the usage of the quota on `path`. */
export function statsPath(path: string): string {
  return `${QUOTA_PATH}${path}/${STATS_NODE}`;
}

/**
 * Result of a quota check: the write fits, it exceeds a soft limit (which is logged), or a hard one
 * (rejected with QUOTAEXCEEDED).
 */
export type QuotaVerdict =
  | { readonly kind: 'within' }
  | {
      readonly kind: 'soft' | 'hard';
      /** Path of the quota. */
      readonly prefix: string;
      readonly resource: 'count' | 'bytes';
      /** Usage after the write. */
      readonly used: number;
      readonly limit: number;
    };

/** Increase by a write. */
export type QuotaChange = {
  readonly path: string;
  readonly bytesDiff: number;
  readonly countDiff: number;
};

/** Functions of a tree that `checkQuota` uses. */
export type QuotaTree = {
  quotaPrefix(path: string): string | null;
  find(path: string): number;
  data(node: number): Uint8Array | null;
};

const QUOTA_BYTES: PathBytes = encodePath(QUOTA_PATH);
const BELOW_QUOTA_BYTES: PathBytes = encodePath(`${QUOTA_PATH}/`);
const WITHIN: QuotaVerdict = { kind: 'within' };

/**
 * Returns whether a write fits into the quota that covers its path (ZooKeeperServer.checkQuota). A
 * hard limit replaces the soft one for the same resource. Call it only if `enforceQuota` is
 * enabled.
 *
 * @param pending what writes that the tree lacks will add to a quota
 */
export function checkQuota(
  tree: QuotaTree,
  change: QuotaChange,
  pending?: { of(prefix: string): { readonly count: number; readonly bytes: number } | undefined },
): QuotaVerdict {
  const prefix = tree.quotaPrefix(change.path);
  if (prefix === null) return WITHIN;
  const limits = readStats(tree, limitsPath(prefix));
  const usage = readStats(tree, statsPath(prefix));
  if (limits === null || usage === null) return WITHIN;
  const coming = pending?.of(prefix);
  const count = compare(
    { prefix, resource: 'count', used: usage.count + (coming?.count ?? 0) + change.countDiff },
    change.countDiff === 0 ? NO_LIMITS : { hard: limits.countHardLimit, soft: limits.count },
  );
  if (count.kind === 'hard') return count;
  const bytes = compare(
    { prefix, resource: 'bytes', used: usage.bytes + (coming?.bytes ?? 0) + change.bytesDiff },
    change.bytesDiff === 0 ? NO_LIMITS : { hard: limits.byteHardLimit, soft: limits.bytes },
  );
  return bytes.kind === 'hard' || count.kind === 'within' ? bytes : count;
}

/**
 * Whether a create or setData would write a malformed text to a node of a quota, or such a node for
 * the root (PrepRequestProcessor.validateQuotaData).
 *
 * @param write its data follows its path, after a length
 */
export function isMalformedQuota(write: PathBytes & { readonly dataBytes: number }): boolean {
  if (!startsWith(write, BELOW_QUOTA_BYTES)) return false;
  const path = pathText(write);
  const limited = limitedPath(path, LIMITS_NODE) ?? limitedPath(path, STATS_NODE);
  if (limited === null) return false;
  const { bytes, pathAt, pathBytes, dataBytes } = write;
  const dataAt = pathAt + pathBytes + 4;
  const data = dataBytes < 0 ? null : bytes.subarray(dataAt, dataAt + dataBytes);
  return limited === '' || !isValidStatsData(data);
}

/** Negative limits mean that there is none. */
type Limits = { readonly hard: number; readonly soft: number };

const NO_LIMITS: Limits = { hard: -1, soft: -1 };

function compare(
  usage: {
    readonly prefix: string;
    readonly resource: 'count' | 'bytes';
    readonly used: number;
  },
  limits: Limits,
): QuotaVerdict {
  const kind = limits.hard >= 0 ? 'hard' : 'soft';
  const limit = limits[kind];
  return limit < 0 || usage.used <= limit ? WITHIN : { kind, ...usage, limit };
}

function readStats(tree: QuotaTree, path: string): StatsTrack | null {
  const node = tree.find(path);
  return node < 0 ? null : new StatsTrack(tree.data(node));
}

/**
 * Maintains the usage of every quota (DataTree's quota upkeep). Creating a limits node creates a
 * quota, creating a stats node counts the existing nodes, and deleting the limits removes the
 * quota. The usage is written into the stats node in place, without a transaction: only dataLength
 * changes in its Stat.
 */
export class QuotaUpkeep {
  readonly #store: ZnodeStore;
  readonly #changes: TreeChanges;
  readonly #sizes: SubtreeSizes;
  readonly #trie: PathTrie = new PathTrie();

  constructor(store: ZnodeStore, changes: TreeChanges, sizes: SubtreeSizes) {
    this.#sizes = sizes;
    this.#store = store;
    this.#changes = changes;
  }

  /** Returns the longest path with a quota that covers `path`, or null. */
  prefix(path: string): string | null {
    return this.#trie.longestPrefix(path);
  }

  /** Whether there is no quota. */
  get isEmpty(): boolean {
    return this.#trie.size === 0;
  }

  /** Counts a new node with `dataBytes` of data. */
  onCreated(node: PathBytes, dataBytes: number): void {
    if (this.isEmpty && !startsWith(node, QUOTA_BYTES)) return;
    const path = pathText(node);
    const limited = limitedPath(path, LIMITS_NODE);
    if (limited !== null) this.#trie.add(limited);
    const counted = limitedPath(path, STATS_NODE);
    if (counted !== null && counted !== '') this.#recount(counted);
    this.#addUsage(path, dataBytes, 1);
  }

  /** Subtracts a removed node with `dataBytes` of data. */
  onDeleted(node: PathBytes, dataBytes: number): void {
    if (this.isEmpty) return;
    const path = pathText(node);
    const limited = limitedPath(path, LIMITS_NODE);
    if (limited !== null) this.#trie.delete(limited);
    this.#addUsage(path, -dataBytes, -1);
  }

  /** Counts a change of a node's data by `bytesDiff`. */
  onDataChanged(node: PathBytes, bytesDiff: number): void {
    if (!this.isEmpty) this.#addUsage(pathText(node), bytesDiff, 0);
  }

  /** Finds the quotas of a loaded tree with a known usage. */
  restore(): void {
    for (const path of this.#limitedPaths()) this.#trie.add(path);
  }

  /** Finds the quotas of a loaded tree, and counts their usage (DataTree.setupQuota). */
  rebuild(): void {
    for (const path of this.#limitedPaths()) {
      this.#trie.add(path);
      this.#recount(path);
    }
  }

  #limitedPaths(): string[] {
    const store = this.#store;
    const top = store.findPath(QUOTA_PATH);
    const limited: string[] = [];
    for (let node = top; node >= 0; node = store.nextInSubtree(node, top)) {
      const path = limitedPath(store.blocks.path(node), LIMITS_NODE);
      if (path !== null && path !== '') limited.push(path);
    }
    return limited;
  }

  #addUsage(path: string, bytesDiff: number, countDiff: number): void {
    const prefix = this.#trie.longestPrefix(path);
    if (prefix === null) return;
    const node = this.#store.findPath(statsPath(prefix));
    if (node < 0) return;
    const stats = new StatsTrack(this.#store.blocks.data(node));
    stats.count += countDiff;
    stats.bytes += bytesDiff;
    this.#write(node, stats);
  }

  #recount(prefix: string): void {
    const store = this.#store;
    const stats = new StatsTrack();
    const top = store.findPath(prefix);
    const { count, bytes } = top < 0 ? { count: 0, bytes: 0 } : this.#sizes.of(top);
    stats.count = count;
    stats.bytes = bytes;
    const node = store.findPath(statsPath(prefix));
    if (node >= 0) this.#write(node, stats);
  }

  #write(node: number, stats: StatsTrack): void {
    this.#changes.beforeChange(node);
    const op = EncodedOp.of(OpCode.setData, '', stats.toBytes());
    this.#sizes.add(node, 0, op.dataLength - this.#store.blocks.dataLength(node));
    this.#store.setData(node, op);
  }
}

/**
 * Returns the path of the quota that the node at `path` belongs to, or null if its name is not
 * `name` or it is elsewhere. The root's is '', and the root has no quota.
 */
function limitedPath(path: string, name: string): string | null {
  if (!path.startsWith(QUOTA_PATH) || !path.endsWith(name)) return null;
  if (path.charCodeAt(path.length - name.length - 1) !== 0x2f) return null;
  const parent = path.slice(0, path.length - name.length - 1);
  return parent.length >= QUOTA_PATH.length ? parent.slice(QUOTA_PATH.length) : null;
}
