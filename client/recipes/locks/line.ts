/** The children of a lock's znode: their names, and their order. */
import {
  ErrorCode,
  int64ToNumber,
  isEphemeralNode,
  isZkError,
  type NodeStat,
  type OkapiClient,
} from '../../index.ts';
import { childPath, nullIf, repeat } from '../requests.ts';
import { acrossSessions } from '../sessions.ts';
import type { Signal } from '../waiting.ts';
import { TokenRangeError } from './token-range-error.ts';

/** A process that holds a lock or waits for it, as others see it. */
export type Contender = {
  /** Path of its znode. */
  readonly path: string;
  /** Its option `data`; the id of a contender of Curator or kazoo. */
  readonly data: Buffer;
  /** Whether it shares the lock with other readers. */
  readonly isReader: boolean;
  /** The token that it has, or will have, as the holder. */
  readonly fencingToken: number;
};

const DIGITS = 10;
const SEQUENTIAL = /(\d{10}|[-_]-\d{9})$/;
/** Readers of Curator, kazoo and ZooKeeper's manual. Any other contender excludes everybody. */
const READER = /(__READ__|__rlock__|(^|-)read-)-?\d+$/;
/**
 * The counter has 32 bits. At its end, servers repeat the last number or give negative ones, which
 * have ten characters or, from -1000000000 down, eleven.
 */
const WRAPPED = /(2147483647|[-_]-\d{9,10})$/;
/**
 * Names of Okapi, Curator, go-zookeeper and kazoo, which nothing else has by chance. They count
 * also as persistent znodes, which kazoo's `acquire(ephemeral=False)` creates.
 */
const CERTAIN =
  /^(?:(?:[0-9a-f]{8,16}-[0-9a-f]+|[0-9a-f]{32}|_c_[0-9a-f-]+)-(?:lock|latch|lease)-|.*__(?:READ|WRIT|r?lock)__)-?\d+$/;

export function isReader(name: string): boolean {
  return READER.test(name);
}

/** Returns whether a name ends as that of a sequential znode does. */
export function looksSequential(name: string): boolean {
  return SEQUENTIAL.test(name);
}

/** Returns the sequence number in a name or path; NaN once the counter has reached its end. */
export function sequenceOf(name: string): number {
  const number = parseDigits(name);
  return number < 1e9 || !WRAPPED.test(name) ? number : Number.NaN;
}

/** The children of a lock at one moment. Many callers share it, so none of them scans it. */
export class Listing {
  /** In the order of their creation. */
  readonly contenders: readonly string[];
  /** The children without a sequence number. */
  readonly others: readonly string[];
  #places: Map<string, number> | null = null;
  #writerPlaces: readonly number[] | null = null;

  constructor(children: Pick<Listing, 'contenders' | 'others'>) {
    this.contenders = children.contenders;
    this.others = children.others;
  }

  /** Returns the number of contenders ahead of one; undefined if it is not listed. */
  placeOf(name: string): number | undefined {
    if (this.contenders.at(-1) === name) return this.contenders.length - 1;
    this.#places ??= new Map(this.contenders.map((it, at) => [it, at]));
    return this.#places.get(name);
  }

  /** Returns the nearest contender ahead of a place that is not a reader. */
  writerBefore(place: number): string | undefined {
    this.#writerPlaces ??= this.contenders.flatMap((it, at) => (isReader(it) ? [] : at));
    return this.contenders[this.#writerPlaces.findLast((at) => at < place) ?? -1];
  }
}

/** Resolves with the names of the children; none if the znode does not exist. */
export async function listChildren(
  client: OkapiClient,
  path: string,
  signal: Signal | undefined,
): Promise<readonly string[]> {
  const list = (): Promise<readonly string[]> => client.getChildren(path);
  return (await nullIf(ErrorCode.NONODE, repeat(client, list, signal))) ?? [];
}

/** A child with its sequence number. */
type Entry = { readonly name: string; rank: number };

/**
 * Finds the contenders among the children of `path`: those with a name of a known library, and
 * every other ephemeral sequential znode, whichever recipe made it.
 */
export async function toListing(
  client: OkapiClient,
  line: { readonly path: string; readonly children: readonly string[] },
  signal: Signal | undefined,
): Promise<Listing> {
  let entries: Entry[] = [];
  const doubtful: Entry[] = [];
  const others: string[] = [];
  for (const name of line.children) {
    const rank = sequenceOf(name);
    if (Number.isNaN(rank) && !looksSequential(name)) others.push(name);
    else (CERTAIN.test(name) ? entries : doubtful).push({ name, rank });
  }
  if (doubtful.length > 0) {
    const found = await confirm(client, { path: line.path, certain: entries, doubtful }, signal);
    entries = entries.concat(found);
  }
  if (entries.some((it) => Number.isNaN(it.rank))) {
    const rankByZxid = async (entry: Entry): Promise<void> => {
      const path = childPath(line.path, entry.name);
      const stat = await repeat(client, () => client.exists(path), signal);
      // A contender that has just left counts as ahead, so that its successors look again.
      entry.rank = stat === null ? 0 : int64ToNumber(stat.czxid);
    };
    await Promise.all(entries.map(rankByZxid));
  }
  const contenders = entries.sort((a, b) => a.rank - b.rank).map((entry) => entry.name);
  return new Listing({ contenders, others });
}

/** Resolves with the doubtful children that can be ephemeral sequential znodes. */
async function confirm(
  client: OkapiClient,
  line: {
    readonly path: string;
    readonly certain: readonly Entry[];
    readonly doubtful: readonly Entry[];
  },
  signal: Signal | undefined,
): Promise<readonly Entry[]> {
  const statOf = (path: string): Promise<NodeStat | null> =>
    repeat(client, () => client.exists(path), signal);
  // The counter has not passed `cversion`, unless that has overflowed. Whatever it says, no child
  // ahead of a certain contender is skipped, and NaN skips none at all.
  const cversion = (await statOf(line.path))?.cversion ?? -1;
  const last = line.certain.reduce(
    (max, it) => Math.max(max, it.rank),
    cversion < 0 ? Number.NaN : cversion,
  );
  const numbered = line.doubtful.filter((it) => !(it.rank > last));
  const isEphemeral = async ({ name }: Entry): Promise<boolean> => {
    try {
      const stat = await statOf(childPath(line.path, name));
      return stat !== null && isEphemeralNode(stat);
    } catch (error) {
      // A child that this client may not read can be a holder.
      if (isZkError(error, ErrorCode.NOAUTH)) return true;
      throw error;
    }
  };
  const verdicts = await Promise.all(numbered.map(isEphemeral));
  return numbered.filter((_, at) => verdicts[at]);
}

/** Returns the number in the last ten characters; NaN unless all are digits. */
function parseDigits(name: string): number {
  let value = 0;
  for (let at = name.length - DIGITS; at < name.length; at++) {
    const digit = name.charCodeAt(at) - 48;
    if (!(digit >= 0 && digit <= 9)) return Number.NaN;
    value = value * 10 + digit;
  }
  return value;
}

/** Resolves with the first `limit` contenders of a lock, in the order in which they get it. */
export async function readContenders(
  client: OkapiClient,
  path: string,
  options: { readonly limit?: number; readonly signal: AbortSignal | undefined },
): Promise<readonly Contender[]> {
  const { limit, signal } = options;
  const read = async (name: string): Promise<Contender | null> => {
    const child = childPath(path, name);
    const node = await nullIf(
      ErrorCode.NONODE,
      repeat(client, () => client.getData(child), signal),
    );
    if (node === null) return null;
    const data = node.data ?? Buffer.alloc(0);
    return { path: child, data, isReader: isReader(name), fencingToken: tokenOf(node.stat) };
  };
  return await acrossSessions(client, async () => {
    await repeat(client, () => client.sync(path), signal);
    for (;;) {
      const children = await listChildren(client, path, signal);
      const names = (await toListing(client, { path, children }, signal)).contenders;
      const found = await Promise.all(names.slice(0, limit).map(read));
      if (limit === undefined || !found.includes(null)) return found.filter((it) => it !== null);
    }
  });
}

/**
 * Returns the fencing token of a contender: the zxid of its creation.
 *
 * @throws RangeError after two million elections or eleven restores, where a number is not exact
 */
export function tokenOf(stat: NodeStat): number {
  const token = int64ToNumber(stat.czxid);
  if (Number.isSafeInteger(token)) return token;
  throw new TokenRangeError(stat.czxid.hi);
}
