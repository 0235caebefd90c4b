import type { TurnClock } from '../../lib/clock.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { ApiError } from '../api/api-error.ts';
import { Pace } from './pace.ts';
import { sortNames } from './sort-names.ts';
import type { ReadParts, TreeEntry, TreePort, Unread } from './tree-port.ts';

/** What one request on the present tree works with. */
export type TreeRequest = {
  readonly tree: TreePort;
  readonly clock: TurnClock;
  /** Aborted when the visitor has gone. */
  readonly signal: AbortSignal;
};

export type Walked = { readonly path: string; readonly entry: TreeEntry | 'denied' };

/** Znodes that a port is asked for at a time, and that a walk yields at a time. */
const BATCH_NODES = 256;
const BATCH_BYTES = 128 << 10;

/** Siblings that remain to be visited. With paths, memory would grow as the depth squared. */
type Level = {
  /** Length of what precedes the names in their paths. */
  readonly prefixLength: number;
  readonly names: readonly string[];
  /** Position of the first name that was not read. */
  next: number;
  /** Znodes that were read and not visited, the next one last. */
  readonly unvisited: { readonly name: string; readonly entry: Walked['entry'] }[];
};

/**
 * Yields a subtree in batches: depth first, parents first, siblings sorted. Clients can change it
 * meanwhile. The subtree of a znode that may not be read is left out.
 *
 * @param depth levels below `path`
 * @throws ApiError if `path` itself cannot be read
 */
export async function* walkTree(
  { tree, clock, signal }: TreeRequest,
  { path, parts, depth = Infinity }: { path: string; parts: ReadParts; depth?: number | undefined },
): AsyncGenerator<readonly Walked[]> {
  const pace = new Pace(clock, signal);
  const top = { name: path, entry: await readOne(tree, path, parts) };
  const levels: Level[] = [{ prefixLength: 0, names: [], next: 0, unvisited: [top] }];
  /** Begins with the prefix of each level. */
  let deepest = '';
  let batch: Walked[] = [];
  let bytes = 0;
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    const prefix = deepest.slice(0, level.prefixLength);
    const next = level.unvisited.pop();
    if (next === undefined) {
      if (level.next === level.names.length) levels.pop();
      else await readAhead(tree, { level, prefix }, parts).then(() => pace.step());
      continue;
    }
    const path = prefix + next.name;
    let { entry } = next;
    if (entry !== 'denied' && entry.stat.numChildren > 0 && levels.length <= depth) {
      const list = await tree.children(path);
      if (list === 'denied') entry = list;
      else if (list !== 'missing') {
        const names = await pace.finish(sortNames(list.names));
        deepest = prefixOf(path);
        levels.push({ prefixLength: deepest.length, names, next: 0, unvisited: [] });
      }
    }
    batch.push({ path, entry });
    bytes += path.length;
    if (entry !== 'denied') bytes += (entry.data?.length ?? 0) + aclBytes(entry.acl);
    if (batch.length < BATCH_NODES && bytes < BATCH_BYTES) continue;
    yield batch;
    [batch, bytes] = [[], 0];
    await pace.step();
  }
  if (batch.length > 0) yield batch;
}

/** Returns a request for work that is completed even if the visitor goes away. */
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
export async function readOne(tree: TreePort, path: string, parts: ReadParts): Promise<TreeEntry> {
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
    : new ApiError(
        'NO_AUTH',
        `${failure}: its ACL denies READ`,
        'log in as a user that the ACL names',
      );
}

/** Returns what precedes the name in the path of a child. */
export function prefixOf(path: string): string {
  return path === '/' ? path : `${path}/`;
}

/** Estimates the memory of an ACL. */
export function aclBytes(acl: readonly ACL[]): number {
  return acl.reduce((sum, { id }) => sum + 50 + (id.id?.length ?? 0), 0);
}

async function readAhead(
  tree: TreePort,
  { level, prefix }: { readonly level: Level; readonly prefix: string },
  parts: ReadParts,
): Promise<void> {
  const { names, next, unvisited } = level;
  const paths = names.slice(next, next + BATCH_NODES).map((name) => prefix + name);
  const entries = await tree.read(paths, parts);
  level.next += entries.length;
  for (let at = entries.length - 1; at >= 0; at--) {
    const entry = entries[at]!;
    if (entry !== 'missing') unvisited.push({ name: names[next + at]!, entry });
  }
}
