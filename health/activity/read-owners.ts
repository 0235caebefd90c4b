import { childPath } from '../../lib/text/znode-path.ts';
import { equalInt64, INT64_ZERO, int64ToNumber } from '../../protocol/int64.ts';
import { parentPath } from '../../protocol/path.ts';
import { toHex } from '../../subtree/api/api-json.ts';
import type { TreeEntry, TreeReader, Unread } from '../../subtree/tree/tree-port.ts';

/** The part of a Stat that tells who has a znode, and since when. Ids are as in `0x1f`. */
export type Ownership = {
  /** Null unless the znode is ephemeral. */
  readonly session: string | null;
  readonly ctimeMs: number;
  readonly mtimeMs: number;
  readonly mzxid: string;
};

/** A znode that stands for a client: the path itself, or one of its children. */
export type Owner = {
  /** `owns` is for an ephemeral child that is in no queue. An ephemeral path itself `holds`. */
  readonly state: 'holds' | 'waits' | 'owns';
  readonly mode: Contender['mode'];
  readonly path: string;
  /** Null if the znode is persistent, or may not be read. */
  readonly session: string | null;
  /** Wall-clock time of its creation in ms; null if it may not be read. */
  readonly sinceMs: number | null;
};

/** What a session can find out about a lock. */
export type Owners = {
  /** Null if the znode does not exist. */
  readonly stat: Ownership | null;
  /** Holders first, then those that wait, in order. */
  readonly owners: readonly Owner[];
  /** Whether the znodes are those of a known recipe. Otherwise nobody waits. */
  readonly isLock: boolean;
  /** Number of children that were not examined. */
  readonly skippedCount: number;
};

const SEQUENCE_DIGITS = 10;
const SEQUENTIAL = /\d{10}$/;

/** What stands before the number in the recipes of Curator, kazoo, Go's client and the manual. */
const RECIPES: readonly (readonly [RegExp, Contender['mode']])[] = [
  [/(__READ__|__rlock__|(^|-)read-)$/, 'read'],
  [/(^|-)lease-$/, 'lease'],
  [/(__WRIT__|__lock__|(^|-)(lock|latch|write)-)$/, 'exclusive'],
  // The election of the manual, which Solr uses; that of ClickHouse; Apache's WriteLock.
  [/((^|-)n_|^leader_election-|^x--?\d+-)$/, 'exclusive'],
];

/** Most children whose Stat is read, all at once. */
const MAX_CHILDREN = 1000;
const NOBODY = { owners: [], isLock: false, skippedCount: 0 } as const;

/**
 * Reads who holds the lock at a path, and who waits. Resolves with null if it may not be read.
 *
 * @param maxListed a parent with more children is not examined
 */
export async function readOwners(
  tree: TreeReader,
  path: string,
  maxListed: number = Infinity,
): Promise<Owners | null> {
  const stat = (await readOwnerships(tree, [path]))[0]!;
  if (stat === 'forbidden') return null;
  if (stat === null) return { stat, ...NOBODY };
  if (stat.session === null) {
    const below = await readChildren(tree, path, maxListed);
    return below && { stat, ...below };
  }
  // The znode of one contender says nothing without the others.
  if (contendersOf([path.slice(path.lastIndexOf('/') + 1)]).length > 0) {
    const queue = await readChildren(tree, parentPath(path), maxListed);
    if (queue === null || queue.isLock || queue.skippedCount > 0)
      return queue && { stat, ...queue };
  }
  return {
    stat,
    ...NOBODY,
    owners: [{ state: 'holds', mode: 'exclusive', path, ...factsOf(stat) }],
  };
}

async function readChildren(
  tree: TreeReader,
  parent: string,
  maxListed: number,
): Promise<Omit<Owners, 'stat'> | null> {
  const [entry] = await tree.read([parent], 'stat');
  const childCount = typeof entry === 'object' ? entry.stat.numChildren : 0;
  if (childCount > maxListed) return { ...NOBODY, skippedCount: childCount };
  const list = await tree.children(parent);
  if (typeof list === 'string') return list === 'denied' ? null : NOBODY;
  const { names } = list;
  const contenders = contendersOf(names, list.stat?.cversion);
  const sequential = new Set(contenders.map(({ name }) => name));
  const others = names.filter((name) => !sequential.has(name)).sort();
  const pathOf = (name: string): string => childPath(parent, name);
  const examined = [...sequential, ...others].slice(0, MAX_CHILDREN);
  const read = await readOwnerships(tree, examined.map(pathOf));
  const stats = new Map(examined.map((name, at) => [name, read[at]!]));
  const isEphemeral = (name: string): boolean => {
    const stat = stats.get(name) ?? null;
    return stat !== null && stat !== 'forbidden' && stat.session !== null;
  };
  // A persistent znode with the name of a recipe blocks the lock, too, but makes none.
  const present = contenders.filter(({ name }) => (stats.get(name) ?? null) !== null);
  const isLock = present.some(({ name }) => isEphemeral(name) || stats.get(name) === 'forbidden');
  const queue = isLock ? present : [];
  const queued = new Set(queue.map(({ name }) => name));
  const holds = holdersOf(queue);
  const ownerOf = (name: string, state: Owner['state'], mode: Owner['mode']): Owner => ({
    state,
    mode,
    path: pathOf(name),
    ...factsOf(stats.get(name)!),
  });
  return {
    owners: [
      ...queue.map(({ name, mode }, at) => ownerOf(name, holds[at] ? 'holds' : 'waits', mode)),
      ...examined
        .filter((name) => isEphemeral(name) && !queued.has(name))
        .map((name) => ownerOf(name, 'owns', 'exclusive')),
    ],
    isLock,
    skippedCount: names.length - examined.length,
  };
}

/** Resolves with null for each znode that does not exist. */
async function readOwnerships(
  tree: TreeReader,
  paths: readonly string[],
): Promise<(Ownership | 'forbidden' | null)[]> {
  const entries: (TreeEntry | Unread)[] = [];
  while (entries.length < paths.length)
    entries.push(...(await tree.read(paths.slice(entries.length), 'stat')));
  return entries.map((entry) => {
    if (typeof entry === 'string') return entry === 'denied' ? 'forbidden' : null;
    const { ephemeralOwner, ctime, mtime, mzxid } = entry.stat;
    return {
      session: equalInt64(ephemeralOwner, INT64_ZERO) ? null : toHex(ephemeralOwner),
      ctimeMs: int64ToNumber(ctime),
      mtimeMs: int64ToNumber(mtime),
      mzxid: toHex(mzxid),
    };
  });
}

function factsOf(stat: Ownership | 'forbidden'): Pick<Owner, 'session' | 'sinceMs'> {
  if (stat === 'forbidden') return { session: null, sinceMs: null };
  return { session: stat.session, sinceMs: stat.ctimeMs };
}

/** A child of a lock's znode, whose name is that of a known recipe. */
type Contender = {
  readonly name: string;
  /** `read` shares the lock with other readers, and `lease` is one of a semaphore's. */
  readonly mode: 'exclusive' | 'read' | 'lease';
};

/**
 * Returns the names of known recipes, in the order in which they get the lock.
 *
 * @param cversion of the parent. A higher number, such as a time, is none of its sequence.
 */
export function contendersOf(names: readonly string[], cversion: number = -1): Contender[] {
  const numberOf = ({ name }: Contender): number => Number(name.slice(-SEQUENCE_DIGITS));
  const contenders = names
    .filter((name) => SEQUENTIAL.test(name))
    .flatMap(contenderOf)
    // It also counts deletes, and so becomes negative before the sequence does.
    .filter((it) => cversion < 0 || numberOf(it) <= cversion);
  // A writer of Curator's that also takes the read lock gives that znode its own number.
  const rankOf = ({ mode }: Contender): number => (mode === 'read' ? 1 : 0);
  return contenders.sort((a, b) => numberOf(a) - numberOf(b) || rankOf(a) - rankOf(b));
}

/** Returns whether each contender of a sorted queue holds the lock. */
export function holdersOf(queue: readonly Contender[]): boolean[] {
  const writerAt = queue.findIndex(({ mode }) => mode === 'exclusive');
  const writer = queue[writerAt]?.name.slice(-SEQUENCE_DIGITS);
  return queue.map(({ name, mode }, at) => {
    if (at === 0 || mode === 'lease') return true;
    if (mode === 'exclusive') return false;
    return writer === undefined || at < writerAt || (writerAt === 0 && name.endsWith(writer));
  });
}

function contenderOf(name: string): Contender[] {
  const prefix = name.slice(0, -SEQUENCE_DIGITS);
  const mode = RECIPES.find(([pattern]) => pattern.test(prefix))?.[1];
  return mode === undefined ? [] : [{ name, mode }];
}
