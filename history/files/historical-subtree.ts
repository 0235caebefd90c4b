import { TextMap } from '../../lib/text-map.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { INT64_ZERO } from '../../protocol/int64.ts';
import { ROOT_PATH } from '../../protocol/path.ts';
import type { HistoricalNode, NodesQuery } from '../../storage/history-types.ts';
import { dataOf, type SnapshotNode, statOf } from '../../storage/tree/node-record.ts';
import { isCreateOrDelete, type LoggedOp } from './block-reader.ts';
import {
  applyChildren,
  applyOp,
  type ChildrenStep,
  type NodeSteps,
  type ReplayedNode,
  type ReplaySource,
  replayNodes,
} from './node-replay.ts';
import { comparePaths, type PathFilter, subtreeFilter } from './path-filter.ts';
import { lifetimeOf } from './replay.ts';
import { NoScratchError, Scratch, type ScratchOptions } from './scratch.ts';
import { type KeptNode, SortedSteps } from './sorted-steps.ts';

export type SubtreeSource = ReplaySource & {
  /** Memory for the nodes of one pass. */
  readonly pageBytes: number;
  /** Null if there are no temporary files. */
  readonly scratch: ScratchOptions | null;
};

/**
 * Yields a subtree at a zxid. A pass reads the base and the logs. The first one keeps a page: the
 * first nodes in the order of `comparePaths`, as many as fit. The second one sorts the others in
 * temporary files. Without these, there is a pass for each page.
 */
export async function* historicalSubtree(
  query: NodesQuery,
  source: SubtreeSource,
): AsyncGenerator<HistoricalNode> {
  const depth = query.depth ?? Number.POSITIVE_INFINITY;
  const inQuery = subtreeFilter(query.path, depth);
  const withChildren = subtreeFilter(query.path, depth + 1);
  // Of the level below the query, only the number of nodes matters.
  const filter: PathFilter = (type, view, at, length) =>
    (type === 0 || isCreateOrDelete(type) ? withChildren : inQuery)(type, view, at, length);
  const maxLevel = levelOf(query.path) + depth;
  const replay = (steps: NodeSteps): Promise<void> =>
    replayNodes(source, filter, query.zxid, steps);
  let after = query.after ?? '';
  const isWanted = (path: string): boolean =>
    comparePaths(path, after) > 0 && (query.depth === undefined || levelOf(path) <= maxLevel);
  for (let { scratch } = source; ; scratch = null) {
    const page = new Page(isWanted, scratch === null ? source.pageBytes : source.pageBytes / 4);
    await replay(page);
    yield* page.takeNodes();
    if (page.last === null) return;
    after = page.last;
    if (scratch !== null && (yield* sortedNodes(replay, isWanted, new Scratch(scratch)))) return;
  }
}

/** Returns false, and yields nothing, if the temporary files cannot be written. */
async function* sortedNodes(
  replay: (steps: NodeSteps) => Promise<void>,
  isWanted: (path: string) => boolean,
  scratch: Scratch,
): AsyncGenerator<HistoricalNode, boolean> {
  try {
    const steps = new SortedSteps(scratch, isWanted);
    await replay(steps);
    const found: { readonly path: string; readonly node: KeptNode }[] = [];
    for await (const _ of steps.apply({ onEnd: (path, node) => found.push({ path, node }) })) {
      for (const { path, node } of found.splice(0))
        yield toHistoricalNode(path, node, await scratch.dataOf(node.data));
    }
    return true;
  } catch (error) {
    if (error instanceof NoScratchError) return false;
    throw error;
  } finally {
    await scratch.close();
  }
}

function toHistoricalNode(
  path: string,
  { acl, stat, childCount }: ReplayedNode<unknown>,
  data: Buffer | null,
): HistoricalNode {
  const { czxid, mzxid, ctime, mtime, version, aversion, pzxid } = stat;
  const lifetime = lifetimeOf(stat.ephemeralOwner);
  const shown = {
    czxid,
    mzxid,
    ctime,
    mtime,
    version,
    // Clients see creates and deletes; the persisted number counts only creates.
    cversion: (2 * stat.cversion - childCount) | 0,
    aversion,
    ephemeralOwner: lifetime.kind === 'ephemeral' ? lifetime.session : INT64_ZERO,
    dataLength: data?.length ?? 0,
    numChildren: childCount,
    pzxid,
  };
  return { path, data, acl, stat: shown, lifetime };
}

/** Estimate of the memory of a node without its path and data. */
const NODE_BYTES = 550;

/** The nodes in a range of paths. The range only shrinks, so each node has had all its steps. */
class Page implements NodeSteps {
  /** The end of the range; null while there is none. */
  last: string | null = null;
  readonly #isWanted: (path: string) => boolean;
  readonly #maxBytes: number;
  readonly #nodes = new TextMap<ReplayedNode>();
  #bytes = 0;
  /** Data that operations have brought since the last compaction. */
  #appliedBytes = 0;

  constructor(isWanted: (path: string) => boolean, maxBytes: number) {
    this.#isWanted = isWanted;
    this.#maxBytes = maxBytes;
  }

  onBaseNode(path: string, node: SnapshotNode, acl: readonly ACL[]): void {
    if (!this.#belongs(path)) return;
    const data = dataOf(node);
    const first = { data: data && Buffer.from(data), acl, stat: statOf(node), childCount: 0 };
    this.#nodes.set(path, first);
    this.#grow(bytesOf(path, first));
  }

  onOp(op: LoggedOp): void {
    const { path } = op;
    this.#appliedBytes += op.data?.length ?? 0;
    if (this.#appliedBytes > this.#maxBytes / 2) this.#compact();
    if (!this.#belongs(path)) return;
    const before = this.#nodes.get(path);
    const oldBytes = bytesOf(path, before);
    const node = applyOp(before, op);
    if (node === undefined) this.#nodes.delete(path);
    else if (node !== before) this.#nodes.set(path, node);
    this.#grow(bytesOf(path, node) - oldBytes);
  }

  onChildren(parent: string, step: ChildrenStep): void {
    const node = this.#nodes.get(parent);
    if (node !== undefined) applyChildren(node, step);
  }

  *takeNodes(): Generator<HistoricalNode> {
    for (const path of this.#sortedPaths()) {
      const node = this.#nodes.get(path)!;
      yield toHistoricalNode(path, node, node.data);
    }
    this.#nodes.clear();
  }

  #belongs(path: string): boolean {
    return (this.last === null || comparePaths(path, this.last) <= 0) && this.#isWanted(path);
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
    const maxBytes = this.#maxBytes;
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

function bytesOf(path: string, node: ReplayedNode | undefined): number {
  return node === undefined ? 0 : NODE_BYTES + path.length + (node.data?.length ?? 0);
}

/** Returns 0 for the root, 1 for its children, and so on. */
function levelOf(path: string): number {
  return path === ROOT_PATH ? 0 : path.split('/').length - 1;
}
