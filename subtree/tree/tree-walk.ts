import { ACL_REMEDY } from '../../lib/text/acl-remedy.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { equalInt64 } from '../../protocol/int64.ts';
import { ApiError } from '../api/api-error.ts';
import { Pace, type SliceClock } from './pace.ts';
import { sortNames } from './sort-names.ts';
import type {
  ReadParts,
  TreeEntry,
  TreePort,
  TreeReader,
  Unread,
  Walked,
  WalkQuery,
} from './tree-port.ts';

/** What one request on a tree works with. */
export type TreeRequest<Tree extends TreeReader = TreePort> = {
  readonly tree: Tree;
  readonly clock: SliceClock;
  /** Aborted when the caller has gone. */
  readonly signal: AbortSignal;
};

/** Znodes that a walk yields at a time. */
const BATCH_NODES = 256;
const BATCH_BYTES = 128 << 10;
/** Requests of a round: half of the default of a server's `globalOutstandingLimit`. */
const ROUND_REQUESTS = 500;
/** How far a round looks ahead of the next znode. */
const WINDOW = { nodes: 4000, bytes: 4 << 20, levels: 50 } as const;

/** Siblings that remain to be visited. With paths, memory would grow as the depth squared. */
type Level = {
  /** Length of what precedes the names in their paths. */
  readonly prefixLength: number;
  readonly depth: number;
  readonly names: readonly string[];
  /** Position of the first name that was not read. */
  next: number;
  /** Znodes that were read and not visited. */
  readonly unvisited: Item[];
};

type Item = {
  readonly name: string;
  entry: TreeEntry | Unread;
  readonly bytes: number;
  /** Null if it has no children to visit. */
  below: Level | 'unlisted' | null;
};

/**
 * Yields a subtree in batches: depth first, parents first, siblings sorted. Clients can change it
 * meanwhile. The subtree of a znode that may not be read is left out.
 *
 * @throws ApiError if the top cannot be read
 */
export async function* walkTree(
  request: TreeRequest<TreeReader>,
  query: WalkQuery,
): AsyncGenerator<readonly Walked[]> {
  await readOne(request.tree, query.path, query.parts);
  yield* walkIfPresent(request, query);
}

/** As {@link walkTree}, but yields nothing for a missing top, and one that is denied as such. */
export function walkIfPresent(
  request: TreeRequest<TreeReader>,
  query: WalkQuery,
): AsyncGenerator<readonly Walked[]> {
  return request.tree.subtree?.(query) ?? new Walk(request, query).batches();
}

/**
 * Walks in rounds, so that a tree behind a network has many requests in flight, whatever its
 * shape. Each round reads or lists all znodes in a window that begins at the next one.
 */
class Walk {
  readonly #tree: TreeReader;
  readonly #query: WalkQuery;
  readonly #pace: Pace;
  /** From the top to the level of the next znode. */
  readonly #levels: Level[];
  /** Begins with the prefix of each level. */
  #deepest = '';
  /** Falls where values are so large that the port reads only a few. */
  #readCount = ROUND_REQUESTS;

  constructor({ tree, clock, signal }: TreeRequest<TreeReader>, query: WalkQuery) {
    this.#tree = tree;
    this.#query = query;
    this.#pace = new Pace(clock, signal);
    this.#levels = [{ prefixLength: 0, depth: 0, names: [query.path], next: 0, unvisited: [] }];
  }

  async *batches(): AsyncGenerator<readonly Walked[]> {
    const levels = this.#levels;
    const batch: Walked[] = [];
    let bytes = 0;
    for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
      const item = level.unvisited[0];
      if (item === undefined && level.next === level.names.length) levels.pop();
      else if (item === undefined || item.below === 'unlisted') await this.#round();
      else {
        level.unvisited.shift();
        if (item.entry === 'missing') continue;
        const path = this.#deepest.slice(0, level.prefixLength) + item.name;
        if (item.below !== null) {
          this.#deepest = prefixOf(path);
          levels.push(item.below);
        }
        batch.push({ path, depth: level.depth, entry: item.entry });
        bytes += item.bytes;
        if (batch.length < BATCH_NODES && bytes < BATCH_BYTES) continue;
        yield batch.splice(0);
        bytes = 0;
        await this.#pace.step();
      }
    }
    if (batch.length > 0) yield batch;
  }

  async #round(): Promise<void> {
    const lists: Promise<void>[] = [];
    const unread: { readonly level: Level; readonly path: string }[] = [];
    let [nodes, bytes] = [0, 0];
    const hasRoom = (): boolean =>
      nodes < WINDOW.nodes &&
      bytes < WINDOW.bytes &&
      lists.length + unread.length < this.#readCount;
    const scan = (level: Level, prefix: string, levelsLeft: number): void => {
      for (const item of level.unvisited) {
        if (!hasRoom()) return;
        nodes += 1;
        bytes += item.bytes;
        if (item.below === 'unlisted') {
          nodes += (item.entry as TreeEntry).stat.numChildren;
          lists.push(this.#list(item, prefix + item.name, level.depth));
        } else if (item.below !== null && levelsLeft > 0) {
          scan(item.below, prefixOf(prefix + item.name), levelsLeft - 1);
        }
      }
      for (let at = level.next; at < level.names.length && hasRoom(); at++) {
        const path = prefix + level.names[at]!;
        nodes += 1;
        bytes += path.length;
        unread.push({ level, path });
      }
    };
    for (const level of this.#levels.slice(-WINDOW.levels).reverse()) {
      scan(level, this.#deepest.slice(0, level.prefixLength), WINDOW.levels);
    }
    await Promise.all([...lists, this.#read(unread)]);
    await this.#pace.step();
  }

  async #read(unread: readonly { readonly level: Level; readonly path: string }[]): Promise<void> {
    if (unread.length === 0) return;
    const { parts, depth = Infinity } = this.#query;
    const entries = await this.#tree.read(
      unread.map(({ path }) => path),
      parts,
    );
    const suiting = entries.length < unread.length ? entries.length : this.#readCount;
    this.#readCount = Math.min(2 * suiting, ROUND_REQUESTS);
    for (const [at, entry] of entries.entries()) {
      const { level, path } = unread[at]!;
      const isRead = typeof entry !== 'string';
      level.unvisited.push({
        name: level.names[level.next++]!,
        entry,
        bytes: path.length + (isRead ? (entry.data?.length ?? 0) + aclBytes(entry.acl) : 0),
        below: isRead && entry.stat.numChildren > 0 && level.depth < depth ? 'unlisted' : null,
      });
    }
  }

  async #list(item: Item, path: string, depth: number): Promise<void> {
    const list = await this.#tree.children(path);
    item.below = null;
    if (typeof list === 'string') {
      item.entry = list;
      return;
    }
    const entry = item.entry as TreeEntry;
    // The counter must cover the children that were created since the Stat was read.
    if (
      list.stat !== undefined &&
      list.stat.cversion !== entry.stat.cversion &&
      equalInt64(list.stat.czxid, entry.stat.czxid)
    ) {
      const { cversion, numChildren, pzxid } = list.stat;
      item.entry = { ...entry, stat: { ...entry.stat, cversion, numChildren, pzxid } };
    }
    const names = await this.#pace.finish(sortNames(list.names));
    const prefixLength = prefixOf(path).length;
    item.below = { prefixLength, depth: depth + 1, names, next: 0, unvisited: [] };
  }
}

/** Returns a request for work that is completed even if the caller goes away. */
export function withoutAbort(request: TreeRequest): TreeRequest {
  return { ...request, signal: new AbortController().signal };
}

/** Reads all of `paths`, in slices. */
export async function readAll(
  { tree, clock, signal }: TreeRequest,
  paths: readonly string[],
  parts: ReadParts,
): Promise<(TreeEntry | Unread)[]> {
  const pace = new Pace(clock, signal);
  const entries: (TreeEntry | Unread)[] = [];
  while (entries.length < paths.length) {
    if (entries.length > 0) await pace.step();
    const some = paths.slice(entries.length, entries.length + BATCH_NODES);
    entries.push(...(await tree.read(some, parts)));
  }
  return entries;
}

/** @throws ApiError NO_NODE or NO_AUTH */
export async function readOne(
  tree: TreeReader,
  path: string,
  parts: ReadParts,
): Promise<TreeEntry> {
  const [entry] = await tree.read([path], parts);
  if (typeof entry === 'string') throw unreadError(path, entry);
  return entry!;
}

export function unreadError(path: string, why: Unread): ApiError {
  const failure = `cannot read ${path}`;
  return why === 'missing'
    ? new ApiError(
        'NO_NODE',
        `${failure}: the znode does not exist`,
        'its history shows when it existed',
      )
    : new ApiError('NO_AUTH', `${failure}: its ACL denies READ`, ACL_REMEDY);
}

/** Returns what precedes the name in the path of a child. */
export function prefixOf(path: string): string {
  return path === '/' ? path : `${path}/`;
}

/** Estimates the memory of an ACL. */
export function aclBytes(acl: readonly ACL[]): number {
  return acl.reduce((sum, { id }) => sum + 50 + (id.id?.length ?? 0), 0);
}
