import type { TurnClock } from '../../lib/clock.ts';
import type { Stat } from '../../protocol/generated/data.ts';
import { equalInt64 } from '../../protocol/int64.ts';
import { delay, Pace } from '../tree/pace.ts';
import { filterNames, foldCase, resortNames, sortNames } from '../tree/sort-names.ts';
import type { ChildList, TreePort, Unread } from '../tree/tree-port.ts';

/** Number of children from which on a list is cached. */
export const WIDE_CHILDREN = 1000;
/** Limits of the cache. The newest list stays even if it exceeds them. */
const MAX_LISTS = 16;
const MAX_CHARACTERS = 32 << 20;
/** Size of a string and of the references to it, besides its characters. */
const NAME_OVERHEAD = 48;
const UNUSED_MS = 60_000;
/** Requests for a list that keeps changing wait up to this time, and then share one listing. */
const RELIST_MS = 50;

type Entry = {
  readonly list: ChildList;
  readonly sorted: readonly string[];
  readonly characters: number;
  /** Number of the listing, and the monotonic time in ms at which it has begun. */
  readonly serial: number;
  readonly listedMs: number;
  usedMs: number;
  filtered: { readonly text: string; readonly names: readonly string[] } | null;
};

/** The sorted names of wide parents, which all callers of a process share. */
export class SortedChildren {
  readonly #clock: TurnClock;
  /** By path; the least recently used first. */
  readonly #entries = new Map<string, Entry>();
  /** Listings in progress. They never reject. */
  readonly #listings = new Map<string, Promise<unknown>>();
  #serial = 0;

  constructor(clock: TurnClock) {
    this.#clock = clock;
  }

  /**
   * Returns the names that contain `filter`, as they were at this call or later, and the number of
   * all children.
   *
   * @param stat of the parent, which the caller has just been permitted to read
   */
  async of(
    tree: TreePort,
    { path, stat, filter }: { readonly path: string; readonly stat: Stat; readonly filter: string },
  ): Promise<{ readonly names: readonly string[]; readonly childCount: number } | Unread> {
    this.#evict();
    const entry = await (stat.numChildren < WIDE_CHILDREN
      ? this.#list(tree, path, undefined)
      : this.#cached(tree, path, stat));
    if (typeof entry === 'string') return entry;
    const childCount = entry.sorted.length;
    if (filter === '') return { names: entry.sorted, childCount };
    const text = foldCase(filter);
    const { filtered } = entry;
    if (filtered?.text === text) return { names: filtered.names, childCount };
    // Typing makes the filter longer.
    const among = filtered !== null && text.includes(filtered.text) ? filtered.names : entry.sorted;
    const names = await new Pace(this.#clock).finish(filterNames(among, text));
    entry.filtered = { text, names };
    return { names, childCount };
  }

  async #cached(tree: TreePort, path: string, stat: Stat): Promise<Entry | Unread> {
    const serial = this.#serial;
    for (;;) {
      const entry = this.#entries.get(path);
      if (entry !== undefined && isUsable(entry, stat, serial)) return this.#use(path, entry);
      const running = this.#listings.get(path);
      if (running === undefined) break;
      await running;
    }
    const listing = this.#relist(tree, path).finally(() => this.#listings.delete(path));
    this.#listings.set(path, Promise.allSettled([listing]));
    return listing;
  }

  async #relist(tree: TreePort, path: string): Promise<Entry | Unread> {
    const earlier = this.#entries.get(path);
    const waitMs = earlier ? earlier.listedMs + RELIST_MS - this.#clock.monotonicMs() : 0;
    if (waitMs > 0) await delay(this.#clock, waitMs);
    const entry = await this.#list(tree, path, earlier);
    return typeof entry === 'string' ? entry : this.#use(path, entry);
  }

  async #list(tree: TreePort, path: string, earlier: Entry | undefined): Promise<Entry | Unread> {
    const [serial, listedMs] = [++this.#serial, this.#clock.monotonicMs()];
    const list = await tree.children(path, earlier?.list);
    if (typeof list === 'string') return list;
    const { names } = list;
    const sorted = await new Pace(this.#clock).finish(
      earlier === undefined
        ? sortNames(names)
        : resortNames({ names: earlier.list.names, sorted: earlier.sorted }, names),
    );
    const characters = names.reduce((sum, name) => sum + name.length + NAME_OVERHEAD, 0);
    return { list, sorted, characters, serial, listedMs, usedMs: listedMs, filtered: null };
  }

  #use(path: string, entry: Entry): Entry {
    entry.usedMs = this.#clock.monotonicMs();
    this.#entries.delete(path);
    this.#entries.set(path, entry);
    this.#evict();
    return entry;
  }

  #evict(): void {
    const entries = this.#entries;
    const nowMs = this.#clock.monotonicMs();
    let characters = 0;
    for (const entry of entries.values()) characters += entry.characters;
    for (const [path, entry] of entries) {
      const isFull = entries.size > MAX_LISTS || (entries.size > 1 && characters > MAX_CHARACTERS);
      if (!isFull && nowMs - entry.usedMs < UNUSED_MS) return;
      entries.delete(path);
      characters -= entry.characters;
    }
  }
}

/**
 * Whether a list is that of `stat`, or was made after listing number `serial`. Another caller may
 * have made it, so it must be of the znode and the ACL that have permitted this caller to read.
 */
function isUsable(
  { list: { stat: listed }, serial: own }: Entry,
  stat: Stat,
  serial: number,
): boolean {
  const isSameNode = equalInt64(listed.czxid, stat.czxid) && equalInt64(listed.ctime, stat.ctime);
  if (!isSameNode || listed.aversion !== stat.aversion) return false;
  return (
    own > serial || (equalInt64(listed.pzxid, stat.pzxid) && listed.cversion === stat.cversion)
  );
}
