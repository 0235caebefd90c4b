import type { ACL, StatPersisted } from '../../protocol/generated/data.ts';
import { compareInt64, INT64_ZERO, int64FromNumber } from '../../protocol/int64.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { dataOf, pathOf, statOf } from '../tree/node-record.ts';
import type { BaseReader } from './base-reader.ts';
import { type BlockReader, changeOpOf, type LoggedOp } from './block-reader.ts';
import { comparePaths, type PathFilter, subtreeFilter } from './path-filter.ts';
import type { ExactBase, Piece } from './pieces.ts';
import { lifetimeOf, Replay } from './replay.ts';
import type { NodesQuery, PastNode } from './timeline-types.ts';

export type SubtreeSource = ExactBase & {
  readonly piece: Piece;
  readonly bases: BaseReader;
  readonly reader: BlockReader;
  /** Memory for the nodes of one pass. */
  readonly pageBytes: number;
};

/**
 * Yields a subtree at a zxid. Each pass reads the base and the logs, and keeps only a page: the
 * next nodes in the order of `comparePaths`, as many as fit.
 */
export async function* pastSubtree(
  query: NodesQuery,
  source: SubtreeSource,
): AsyncGenerator<PastNode> {
  const { piece, base, bases, reader } = source;
  const depth = query.depth ?? Number.POSITIVE_INFINITY;
  const inQuery = subtreeFilter(query.path, depth);
  const withChildren = subtreeFilter(query.path, depth + 1);
  // Of the level below the query, only the number of nodes matters.
  const filter: PathFilter = (type, view, at, length) =>
    (type === 0 || isCreateOrDelete(type) ? withChildren : inQuery)(type, view, at, length);
  const maxLevel = levelOf(query.path) + depth;
  const uncertain = await uncertainPaths(filter, source);
  for (let after: string | null = query.after ?? ''; after !== null; ) {
    const page: Page = new Page({ after, maxLevel, maxBytes: source.pageBytes }, uncertain);
    const replay = new Replay(filter, reader);
    await bases.read(base, filter, (node, acl) => {
      replay.onBaseNode(node, base);
      const path = pathOf(node) || ROOT_PATH;
      if (!page.onBaseNode(path)) return;
      const data = dataOf(node);
      page.put(path, { data: data && Buffer.from(data), acl, stat: statOf(node), childCount: 0 });
    });
    await replay.run(piece, { after: base.zxid, upTo: query.zxid }, (op) => page.apply(op));
    yield* page.nodes();
    after = page.last;
  }
}

/** Returns the paths that were created or deleted while the base was being written. */
async function uncertainPaths(
  filter: PathFilter,
  { piece, base, facts, reader }: SubtreeSource,
): Promise<ReadonlySet<string>> {
  const paths = new Set<string>();
  const range = { after: base.zxid, upTo: facts.exactFrom };
  await new Replay(filter, reader).run(piece, range, ({ op, path }) => {
    if (op === 'create' || op === 'delete') paths.add(path);
  });
  return paths;
}

type PageNode = {
  data: Buffer | null;
  acl: readonly ACL[];
  stat: { -readonly [Field in keyof StatPersisted]: StatPersisted[Field] };
  childCount: number;
};

type PageLimits = { readonly after: string; readonly maxLevel: number; readonly maxBytes: number };

/** Estimate of the memory of a node without its path and data. */
const NODE_BYTES = 550;

/**
 * The nodes in a range of paths. The range only shrinks, so each node in it has received all its
 * operations. An operation overwrites what it sets, which also mends a base that is ahead.
 */
class Page {
  /** The end of the range; null while there is none. */
  last: string | null = null;
  readonly #limits: PageLimits;
  readonly #nodes = new Map<string, PageNode>();
  readonly #uncertain: ReadonlySet<string>;
  /** The uncertain paths that exist according to the logs. The base has no say about them. */
  readonly #counted = new Set<string>();
  #bytes = 0;
  /** Data that operations have brought since the last compaction. */
  #appliedBytes = 0;

  constructor(limits: PageLimits, uncertain: ReadonlySet<string>) {
    this.#limits = limits;
    this.#uncertain = uncertain;
  }

  /** Counts a node of the base for its parent. Returns whether it belongs in the page. */
  onBaseNode(path: string): boolean {
    if (comparePaths(path, this.#limits.after) <= 0) return false;
    const parent = this.#parentOf(path);
    if (parent !== undefined && !this.#uncertain.has(path)) parent.childCount++;
    return this.#belongs(path);
  }

  put(path: string, node: PageNode): void {
    this.#remove(path);
    this.#nodes.set(path, node);
    this.#grow(bytesOf(path, node));
  }

  apply(op: LoggedOp): void {
    this.#appliedBytes += op.data?.length ?? 0;
    if (this.#appliedBytes > this.#limits.maxBytes / 2) this.#compact();
    if (comparePaths(op.path, this.#limits.after) <= 0) return;
    if (op.op === 'create') this.#create(op);
    else if (op.op === 'delete') this.#delete(op);
    else this.#update(op);
  }

  *nodes(): Generator<PastNode> {
    for (const path of this.#sortedPaths()) {
      const { data, acl, stat, childCount } = this.#nodes.get(path)!;
      const lifetime = lifetimeOf(stat.ephemeralOwner);
      const shown = {
        ...stat,
        // Clients see creates and deletes; the persisted number counts only creates.
        cversion: (2 * stat.cversion - childCount) | 0,
        ephemeralOwner: lifetime.kind === 'ephemeral' ? lifetime.session : INT64_ZERO,
        dataLength: data?.length ?? 0,
        numChildren: childCount,
      };
      yield { path, data, acl, stat: shown, lifetime };
    }
  }

  #create({ txn, path, data, acl, owner, value, version }: LoggedOp): void {
    const { zxid } = txn;
    const parent = this.#parentOf(path);
    if (this.#uncertain.has(path)) this.#counted.add(path);
    if (parent !== undefined) {
      parent.childCount++;
      // Before Apache ZooKeeper 3.4, a create did not name the cversion.
      const cversion = value === -1 ? (parent.stat.cversion + 1) | 0 : value;
      if (cversion > parent.stat.cversion) Object.assign(parent.stat, { cversion, pzxid: zxid });
    }
    if (!this.#belongs(path)) return;
    const time = int64FromNumber(txn.wallMs);
    const stat = {
      czxid: zxid,
      mzxid: zxid,
      ctime: time,
      mtime: time,
      version,
      cversion: 0,
      aversion: 0,
      ephemeralOwner: owner,
      pzxid: zxid,
    };
    this.put(path, { data, acl, stat, childCount: 0 });
  }

  #delete({ txn, path }: LoggedOp): void {
    const wasCounted = !this.#uncertain.has(path) || this.#counted.delete(path);
    const parent = this.#parentOf(path);
    if (parent !== undefined) {
      if (wasCounted) parent.childCount--;
      if (compareInt64(txn.zxid, parent.stat.pzxid) > 0) parent.stat.pzxid = txn.zxid;
    }
    this.#remove(path);
  }

  #update({ txn, op, path, data, acl, value }: LoggedOp): void {
    const node = this.#nodes.get(path);
    if (node === undefined) return;
    const { stat } = node;
    if (op === 'acl') {
      node.acl = acl;
      stat.aversion = value;
      return;
    }
    const growth = (data?.length ?? 0) - (node.data?.length ?? 0);
    node.data = data;
    stat.mzxid = txn.zxid;
    stat.mtime = int64FromNumber(txn.wallMs);
    stat.version = value;
    this.#grow(growth);
  }

  #belongs(path: string): boolean {
    if (this.last !== null && comparePaths(path, this.last) > 0) return false;
    const { maxLevel } = this.#limits;
    return maxLevel === Number.POSITIVE_INFINITY || levelOf(path) <= maxLevel;
  }

  #parentOf(path: string): PageNode | undefined {
    return path === ROOT_PATH ? undefined : this.#nodes.get(parentPath(path));
  }

  #remove(path: string): void {
    const node = this.#nodes.get(path);
    if (node === undefined) return;
    this.#bytes -= bytesOf(path, node);
    this.#nodes.delete(path);
  }

  /** At the limit, leaves the last quarter of the page to the next pass. */
  #grow(bytes: number): void {
    this.#bytes += bytes;
    const { maxBytes } = this.#limits;
    if (this.#bytes <= maxBytes || this.#nodes.size === 1) return;
    const paths = this.#sortedPaths();
    while (this.#bytes > 0.75 * maxBytes && paths.length > 1) this.#remove(paths.pop()!);
    this.last = paths.at(-1)!;
  }

  /** A small buffer is part of a larger one, which it keeps alive with all the replaced data. */
  #compact(): void {
    this.#appliedBytes = 0;
    for (const node of this.#nodes.values()) {
      const { data } = node;
      if (data !== null && data.length < Buffer.poolSize) node.data = Buffer.from(data);
    }
  }

  #sortedPaths(): string[] {
    return [...this.#nodes.keys()].sort(comparePaths);
  }
}

function bytesOf(path: string, { data }: PageNode): number {
  return NODE_BYTES + path.length + (data?.length ?? 0);
}

function isCreateOrDelete(type: number): boolean {
  const op = changeOpOf(type);
  return op === 'create' || op === 'delete';
}

/** Returns 0 for the root, 1 for its children, and so on. */
function levelOf(path: string): number {
  return path === ROOT_PATH ? 0 : path.split('/').length - 1;
}
