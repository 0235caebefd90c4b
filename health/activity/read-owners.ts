import { isUtf8 } from 'node:buffer';
import {
  BOOLEAN,
  INTEGER,
  listOf,
  NUMBER,
  nullable,
  objectOf,
  type Shape,
  type Shaped,
  TEXT,
} from '../../lib/json-shape.ts';
import { childPath } from '../../lib/text/znode-path.ts';
import type { Stat } from '../../protocol/generated/data.ts';
import { int64ToNumber } from '../../protocol/int64.ts';
import { nameOf, parentPath } from '../../protocol/path.ts';
import { toHex } from '../../subtree/api/api-json.ts';
import type { ApiData } from '../../subtree/api/api-types.ts';
import { hasOwner } from '../../subtree/tree/present-nodes.ts';
import type { TreeEntry, TreeReader, Unread } from '../../subtree/tree/tree-port.ts';

const oneOf =
  <const T>(...values: readonly T[]): Shape<T> =>
  (value): value is T =>
    values.includes(value as T);
const DATA: Shape<ApiData> = (value): value is ApiData =>
  nullable(objectOf({ text: TEXT }))(value) || objectOf({ base64: TEXT })(value);

/** A znode that stands for a client. Its facts are null if it may not be read. */
export type Owner = Shaped<typeof OWNER>;
const OWNER = objectOf({
  /** `owns` is for an ephemeral child that is in no queue. An ephemeral path itself `holds`. */
  state: oneOf('holds', 'waits', 'owns'),
  /** `read` shares the lock with other readers, and `lease` is one of a semaphore's. */
  mode: oneOf('exclusive', 'read', 'lease'),
  path: TEXT,
  /** The lock in whose queue it is; null if it is in none. */
  lock: nullable(TEXT),
  /** Null also if the znode is persistent. */
  session: nullable(TEXT),
  /** Wall-clock time of its creation in ms. */
  sinceMs: nullable(NUMBER),
  /** The zxid of its creation; null also if no number represents it exactly. */
  fencingToken: nullable(INTEGER),
  /** At most {@link MAX_DATA_BYTES}; null also if the data is empty, or was not read. */
  data: DATA,
  dataLength: nullable(INTEGER),
});

/** The lock-delay of a holder that has vanished. */
export type LockDelay = Shaped<typeof DELAY>;
const DELAY = objectOf({
  lock: TEXT,
  delayMs: INTEGER,
  /** Wall-clock time of its end in ms; null until a contender has started it. */
  untilMs: nullable(NUMBER),
});

/** What the tree tells about the locks at and below a path. */
export type Owners = Shaped<typeof OWNERS>;
export const OWNERS = objectOf({
  /** Null if the znode does not exist. */
  stat: nullable(objectOf({ mtimeMs: NUMBER, mzxid: TEXT })),
  /** For each lock, holders first, then those that wait, in order. */
  owners: listOf(OWNER),
  delays: listOf(DELAY),
  /** Whether there are znodes of a known recipe. Otherwise nobody waits. */
  isLock: BOOLEAN,
  /** Number of znodes that were not examined. */
  skippedCount: INTEGER,
  /** Number of znodes that may not be read. */
  deniedCount: INTEGER,
});

export type OwnerLimits = {
  /** A parent with more children is not examined. */
  readonly maxListed?: number;
  /** Number of znodes below a path that is no lock among which locks are sought. Default 0. */
  readonly maxBelow?: number;
};

type Found = Omit<Owners, 'stat'>;
/** What the children of one znode show. `parents` are those that have children themselves. */
type Level = Found & { readonly parents: readonly { path: string; childCount: number }[] };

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

/** See `client/recipes/locks/lock-delay.ts`. The id also begins the name of its contender. */
const DELAY_NODE = /^delay-(exclusive|shared)-([0-9a-f]+-[0-9a-f]+)-(\d{1,8})ms$/;
const OKAPI_CONTENDER = /^([0-9a-f]{1,16}-[0-9a-f]+)(-(lock|latch)-|-?__\w+__)\d{10}$/;

/** Most children of a lock whose Stat is read, all at once. */
const MAX_CHILDREN = 1000;
/** The highest `maxBelow`; also the `maxListed` of a server, which would sort all names. */
export const MAX_EXAMINED = 10_000;
const MAX_DATA_BYTES = 1024;
/** Data that is read in all. The first owners come first, and the largest value fits. */
const DATA_BUDGET_BYTES = 2 << 20;
const NOBODY = { owners: [], delays: [], isLock: false, skippedCount: 0, deniedCount: 0 } as const;

/** Reads who holds the locks at a path, and who waits. Resolves with null if it may not be read. */
export async function readOwners(
  tree: TreeReader,
  path: string,
  limits: OwnerLimits = {},
): Promise<Owners | null> {
  const entry = (await readAll(tree, [path], 'stat'))[0]!;
  if (entry === 'denied') return null;
  if (entry === 'missing') return { stat: null, ...NOBODY };
  const { stat } = entry;
  const found = await (hasOwner(stat) ? readAround : readBelow)(tree, path, stat, limits);
  if (found === null) return null;
  const { owners, delays, isLock, skippedCount, deniedCount } = found;
  // The `leases` of a semaphore do not show who waits; see `joinSemaphores`.
  const { mode, lock = null } = owners[0] ?? {};
  const gate =
    mode === 'lease' && lock !== null && lock.length <= path.length && nameOf(lock) === 'leases'
      ? await readOwners(tree, childPath(parentPath(lock), 'locks'), { ...limits, maxBelow: 0 })
      : NOBODY;
  const waiters = gate?.owners.filter((it) => it.lock !== null) ?? [];
  return {
    stat: { mtimeMs: int64ToNumber(stat.mtime), mzxid: toHex(stat.mzxid) },
    owners: await withData(tree, joinSemaphores([...owners, ...waiters])),
    delays,
    isLock,
    skippedCount: skippedCount + (gate?.skippedCount ?? 0),
    deniedCount: deniedCount + (gate?.deniedCount ?? 1),
  };
}

/** Returns whether a holder is hidden, or could be among the znodes that were not examined. */
export function isHolderUnknown(
  path: string,
  { owners, skippedCount, deniedCount }: Found,
): boolean {
  if (owners.some(({ state, sinceMs }) => state === 'holds' && sinceMs === null)) return true;
  if (owners.some(({ lock }) => lock !== null && lock.length <= path.length)) return false;
  return deniedCount > 0 || (skippedCount > 0 && owners.length === 0);
}

/** Examines an ephemeral znode. That of one contender says nothing without the others. */
async function readAround(
  tree: TreeReader,
  path: string,
  stat: Stat,
  { maxListed = Infinity }: OwnerLimits,
): Promise<Found | null> {
  if (contendersOf([nameOf(path)]).length > 0) {
    const parent = (await readAll(tree, [parentPath(path)], 'stat'))[0]!;
    const childCount = typeof parent === 'string' ? 0 : parent.stat.numChildren;
    if (childCount > maxListed) return { ...NOBODY, skippedCount: childCount };
    const queue = await readLevel(tree, parentPath(path), MAX_CHILDREN);
    if (queue === null || queue.isLock || queue.skippedCount > 0) return queue;
  }
  const owner = { state: 'holds', mode: 'exclusive', path, lock: null, ...factsOf(stat) } as const;
  return { ...NOBODY, owners: [owner] };
}

/** Examines the children, and unless they are a lock, their descendants level by level. */
async function readBelow(
  tree: TreeReader,
  path: string,
  { numChildren }: Stat,
  { maxListed = Infinity, maxBelow = 0 }: OwnerLimits,
): Promise<Found | null> {
  if (numChildren > maxListed) return { ...NOBODY, skippedCount: numChildren };
  const top = await readLevel(tree, path, Math.max(MAX_CHILDREN, maxBelow));
  if (top === null || top.isLock || maxBelow === 0) return top;
  const levels: (Level | null)[] = [top];
  let [budget, skippedCount] = [maxBelow, 0];
  for (let { parents } = top; parents.length > 0;) {
    const reads: Promise<Level | null>[] = [];
    for (const { path, childCount } of parents) {
      if (childCount > budget) skippedCount += childCount;
      else {
        budget -= childCount;
        reads.push(readLevel(tree, path, childCount + MAX_CHILDREN));
      }
    }
    const read = await Promise.all(reads);
    levels.push(...read);
    parents = read.flatMap((it) => it?.parents ?? []);
  }
  const locks = levels.filter((it): it is Level => it?.isLock === true);
  return {
    owners: [...top.owners, ...locks.flatMap((it) => it.owners.filter(({ lock }) => lock))],
    delays: locks.flatMap((it) => it.delays),
    isLock: locks.length > 0,
    skippedCount: levels.reduce((sum, it) => sum + (it?.skippedCount ?? 0), skippedCount),
    deniedCount: levels.reduce((sum, it) => sum + (it?.deniedCount ?? 1), 0),
  };
}

async function readLevel(tree: TreeReader, parent: string, limit: number): Promise<Level | null> {
  const list = await tree.children(parent);
  if (typeof list === 'string') return list === 'denied' ? null : { ...NOBODY, parents: [] };
  const { names } = list;
  const contenders = contendersOf(names, list.stat?.cversion);
  const delayNames = names.filter((name) => DELAY_NODE.test(name));
  const known = new Set([...contenders.map(({ name }) => name), ...delayNames]);
  const others = names.filter((name) => !known.has(name)).sort();
  // A release deletes a contender and its delay at once, so the delay is read last.
  const examined = [
    ...contenders.slice(0, MAX_CHILDREN).map(({ name }) => name),
    ...others.slice(0, Math.max(0, limit - contenders.length)),
    ...delayNames.slice(0, MAX_CHILDREN),
  ];
  const pathOf = (name: string): string => childPath(parent, name);
  const read = await readAll(tree, examined.map(pathOf), 'stat');
  const entries = new Map(examined.map((name, at) => [name, read[at]!]));
  const statOf = (name: string): Stat | undefined => {
    const entry = entries.get(name);
    return typeof entry === 'object' ? entry.stat : undefined;
  };
  const isEphemeral = (name: string): boolean => {
    const stat = statOf(name);
    return stat !== undefined && hasOwner(stat);
  };
  const remaining = contenders.filter(({ name }) => entries.get(name) !== 'missing');
  const liveIds = new Set(remaining.map(({ name }) => OKAPI_CONTENDER.exec(name)?.[1]));
  const delays = delayNames.flatMap((name) => {
    const [, kind, id, ms] = DELAY_NODE.exec(name)!;
    if (liveIds.has(id) || (entries.get(name) ?? 'missing') === 'missing') return [];
    const stat = statOf(name);
    const untilMs = stat?.version ? int64ToNumber(stat.mtime) + Number(ms) : null;
    return [{ kind, delay: { lock: parent, delayMs: Number(ms), untilMs } }];
  });
  // A persistent znode with the name of a recipe blocks the lock, too, but makes none, except for
  // that of kazoo's `acquire(ephemeral=False)`.
  const isLock =
    delays.length > 0 ||
    remaining.some(
      ({ name }) =>
        isEphemeral(name) || entries.get(name) === 'denied' || /__r?lock__\d+$/.test(name),
    );
  const queue = isLock ? remaining.filter(({ name }) => entries.has(name)) : [];
  // Okapi's contenders delete a delay before they hold the lock. Curator and kazoo ignore it.
  const isDelayed = ({ name, mode }: Contender): boolean =>
    OKAPI_CONTENDER.test(name) && delays.some(({ kind }) => mode !== 'read' || kind !== 'shared');
  const holds = holdersOf(queue);
  const queued = new Set(queue.map(({ name }) => name));
  const ownerOf = ({ name, mode }: Contender, state: Owner['state']): Owner => ({
    state,
    mode,
    path: pathOf(name),
    lock: state === 'owns' ? null : parent,
    ...factsOf(statOf(name)),
  });
  return {
    owners: [
      ...queue.map((it, at) => ownerOf(it, holds[at] && !isDelayed(it) ? 'holds' : 'waits')),
      ...examined
        .filter((name) => isEphemeral(name) && !queued.has(name))
        .map((name) => ownerOf({ name, mode: 'exclusive' }, 'owns')),
    ],
    delays: delays.map(({ delay }) => delay),
    isLock,
    skippedCount: names.length - examined.length,
    deniedCount: read.filter((it) => it === 'denied').length,
    parents: examined
      .map((name) => ({ path: pathOf(name), childCount: statOf(name)?.numChildren ?? 0 }))
      .filter(({ childCount }) => childCount > 0),
  };
}

/**
 * Makes one queue of the `leases` and `locks` of a semaphore. All in `locks` wait, and the first of
 * them has already created its lease.
 */
function joinSemaphores(owners: readonly Owner[]): readonly Owner[] {
  const leases = new Set(owners.filter(({ mode }) => mode === 'lease').map(({ lock }) => lock));
  const gates = new Map<string, Owner>();
  const joined = owners.map((it): Owner => {
    if (it.lock === null || nameOf(it.lock) !== 'locks') return it;
    const lock = childPath(parentPath(it.lock), 'leases');
    if (!leases.has(lock)) return it;
    if (it.state === 'holds') gates.set(lock, it);
    return { ...it, state: 'waits', mode: 'lease', lock };
  });
  return joined.filter(({ state, lock, session, fencingToken }) => {
    const gate = state === 'holds' ? gates.get(lock ?? '') : undefined;
    return gate?.session !== session || (fencingToken ?? 0) <= (gate.fencingToken ?? 0);
  });
}

async function withData(tree: TreeReader, owners: readonly Owner[]): Promise<Owner[]> {
  const paths: string[] = [];
  let bytes = 0;
  for (const isHolder of [true, false]) {
    for (const { path, state, dataLength } of owners) {
      if (!dataLength || (state === 'holds') !== isHolder) continue;
      if (paths.length > 0 && bytes + dataLength > DATA_BUDGET_BYTES) continue;
      bytes += dataLength;
      paths.push(path);
    }
  }
  const read = await readAll(tree, paths, 'data');
  const entries = new Map(paths.map((path, at) => [path, read[at]]));
  return owners.map((it) => {
    const entry = entries.get(it.path);
    if (typeof entry !== 'object' || entry.data === null) return it;
    const start = entry.data.subarray(0, MAX_DATA_BYTES);
    // The decoder omits a character that the limit divides.
    const data = isUtf8(entry.data)
      ? { text: new TextDecoder('utf-8', { ignoreBOM: true }).decode(start, { stream: true }) }
      : { base64: start.toString('base64') };
    return { ...it, data };
  });
}

async function readAll(
  tree: TreeReader,
  paths: readonly string[],
  parts: 'stat' | 'data',
): Promise<(TreeEntry | Unread)[]> {
  const entries: (TreeEntry | Unread)[] = [];
  while (entries.length < paths.length)
    entries.push(...(await tree.read(paths.slice(entries.length), parts)));
  return entries;
}

function factsOf(stat: Stat | undefined): Omit<Owner, 'state' | 'mode' | 'path' | 'lock'> {
  const token = stat && int64ToNumber(stat.czxid);
  return {
    session: stat && hasOwner(stat) ? toHex(stat.ephemeralOwner) : null,
    sinceMs: stat ? int64ToNumber(stat.ctime) : null,
    fencingToken: INTEGER(token) ? token : null,
    data: null,
    dataLength: stat?.dataLength ?? null,
  };
}

/** A child of a lock's znode, whose name is that of a known recipe. */
type Contender = { readonly name: string; readonly mode: Owner['mode'] };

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
