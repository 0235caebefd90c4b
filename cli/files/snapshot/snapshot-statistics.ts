import type { Int64 } from 'jute-ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { TextMap } from '../../../lib/text-map.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { int64Key } from '../../../protocol/int64.ts';
import type { Lifetime } from '../../../storage/history-types.ts';
import type { SnapshotSink } from '../../../storage/snapshot/snapshot-reader.ts';
import { PersistedOffset, type SnapshotNode } from '../../../storage/tree/node-record.ts';
import { longAt } from '../../../storage/txn/long-view.ts';
import { isOpenAcl } from '../../output/value-text.ts';
import { SnapshotTables, treePathOf } from '../node-view.ts';
import { TopList } from './top-list.ts';

/** Size of a subtree, including its top. */
export type SubtreeSize = { nodeCount: number; dataBytes: number; pathBytes: number };

/** Number of children of a znode, and bytes of their list in a reply. */
export type ChildrenSize = { count: number; listBytes: number };

export type StatisticsOptions = {
  /** Only this znode and its descendants count; sessions and ACL lists always do. */
  readonly path: string;
  /** Number of levels below `path` for which subtrees are counted. */
  readonly depth: number;
  /** Length of the lists of the largest znodes. */
  readonly limit: number;
};

/** Bytes of the count or length before a list or string. */
const LENGTH_BYTES = 4;

/**
 * Counts the content of a snapshot. It keeps a number for each znode that has children, and nothing
 * for the others.
 */
export class SnapshotStatistics implements SnapshotSink {
  nodeCount = 0;
  dataBytes = 0;
  pathBytes = 0;
  nullDataCount = 0;
  emptyDataCount = 0;
  /** Number of znodes on which everyone has all permissions. */
  openAclCount = 0;
  /** Number of znodes whose ACL is not in the snapshot. */
  unknownAclCount = 0;
  /** Number of ephemerals whose session does not exist; a server deletes them at its start. */
  orphanCount = 0;
  aclCount = 0;
  /** Number of levels below the root, in the whole tree. */
  depth = 0;
  readonly kindCounts: Record<Lifetime['kind'], number> = {
    persistent: 0,
    ephemeral: 0,
    container: 0,
    ttl: 0,
  };
  readonly largest: TopList<string>;
  /** By path. */
  readonly subtrees: TextMap<SubtreeSize> = new TextMap();
  readonly tables: SnapshotTables = new SnapshotTables();
  readonly #options: StatisticsOptions;
  readonly #children: TextMap<ChildrenSize> = new TextMap();
  readonly #owners: Set<string> = new Set();
  /** ACL list of the previous node, and whether it is the open one. */
  #lastAcl: readonly ACL[] | null = null;
  #isLastOpen = false;
  /** Parent of the previous node, because siblings are mostly adjacent. */
  #lastParent = '';
  #lastChildren: ChildrenSize | null = null;

  constructor(options: StatisticsOptions) {
    this.#options = options;
    this.largest = new TopList(options.limit);
  }

  /** Number of sessions of the snapshot that own an ephemeral. */
  get ownerCount(): number {
    return this.#owners.size;
  }

  /** Returns the znodes with the most children. */
  widest(): TopList<{ readonly path: string; readonly listBytes: number }> {
    const widest = new TopList<{ path: string; listBytes: number }>(this.#options.limit);
    for (const [path, { count, listBytes }] of this.#children) {
      if (widest.accepts(count)) widest.add(count, { path, listBytes });
    }
    return widest;
  }

  session(id: Int64, timeoutMs: number): void {
    this.tables.session(id, timeoutMs);
  }

  acl(key: number, acl: readonly ACL[]): void {
    this.aclCount++;
    this.tables.acl(key, acl);
  }

  node(node: SnapshotNode): void {
    const path = treePathOf(node);
    if (!isBelow(path, this.#options.path)) return;
    const { pathBytes, dataBytes } = node;
    const bytes = Math.max(dataBytes, 0);
    this.nodeCount++;
    this.dataBytes += bytes;
    this.pathBytes += pathBytes;
    if (dataBytes < 0) this.nullDataCount++;
    else if (dataBytes === 0) this.emptyDataCount++;
    if (this.largest.accepts(bytes)) this.largest.add(bytes, path);
    this.#countAcl(node);
    this.#countKind(longAt(node.stat, node.statAt + PersistedOffset.EPHEMERAL_OWNER));
    this.depth = Math.max(this.depth, levelsOf(path));
    this.#countChild(path, pathBytes);
    this.#countSubtrees(path, { pathBytes, bytes });
  }

  #countAcl(node: SnapshotNode): void {
    const acl = this.tables.aclOf(node);
    if (acl !== this.#lastAcl) {
      this.#lastAcl = acl;
      this.#isLastOpen = isOpenAcl(acl);
    }
    if (this.#isLastOpen) this.openAclCount++;
    if (acl === null) this.unknownAclCount++;
  }

  #countKind(owner: Int64): void {
    const kind = this.tables.kindOf(owner);
    this.kindCounts[kind.kind]++;
    if (kind.kind !== 'ephemeral') return;
    const key = int64Key(kind.session);
    if (this.tables.sessions.has(key)) this.#owners.add(key);
    else this.orphanCount++;
  }

  #countChild(path: string, pathBytes: number): void {
    if (path === '/' || path === this.#options.path) return;
    const slash = path.lastIndexOf('/');
    const parent = slash === 0 ? '/' : path.slice(0, slash);
    if (parent !== this.#lastParent || this.#lastChildren === null) {
      this.#lastParent = parent;
      this.#lastChildren = this.#children.get(parent) ?? { count: 0, listBytes: LENGTH_BYTES };
      this.#children.set(parent, this.#lastChildren);
    }
    const isAscii = path.length === pathBytes;
    const name = path.slice(slash + 1);
    this.#lastChildren.count++;
    this.#lastChildren.listBytes +=
      LENGTH_BYTES + (isAscii ? name.length : Buffer.byteLength(name));
  }

  #countSubtrees(path: string, size: { readonly pathBytes: number; readonly bytes: number }): void {
    const base = this.#options.path;
    let end = base === '/' ? 0 : base.length;
    for (let level = 0; level < this.#options.depth && end < path.length; level++) {
      const slash = path.indexOf('/', end + 1);
      end = slash < 0 ? path.length : slash;
      const prefix = path.slice(0, end);
      if (prefix === '/') return;
      let subtree = this.subtrees.get(prefix);
      if (subtree === undefined) {
        subtree = { nodeCount: 0, dataBytes: 0, pathBytes: 0 };
        this.subtrees.set(prefix, subtree);
      }
      subtree.nodeCount++;
      subtree.dataBytes += size.bytes;
      subtree.pathBytes += size.pathBytes;
    }
  }
}

function levelsOf(path: string): number {
  if (path === '/') return 0;
  let levels = 0;
  for (let at = 0; at >= 0; at = path.indexOf('/', at + 1)) levels++;
  return levels;
}
