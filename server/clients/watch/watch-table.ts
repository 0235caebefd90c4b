import type { SlabPool } from '../../../storage/tree/memory/slab-pool.ts';
import { TreeMemory } from '../../../storage/tree/memory/tree-memory.ts';
import { CHAIN, HASH, RecordIndex } from './record-index.ts';
import { NONE, Records } from './records.ts';
import { FIRST_WATCH, WatchedPaths } from './watched-paths.ts';

/** Bits of the kinds of watches that a watcher has on a path (WatcherMode). */
export const WatchMode = { STANDARD: 1, PERSISTENT: 2, PERSISTENT_RECURSIVE: 4 } as const;

export type WatchMode = (typeof WatchMode)[keyof typeof WatchMode];

const ALL_MODES = WatchMode.STANDARD | WatchMode.PERSISTENT | WatchMode.PERSISTENT_RECURSIVE;
const MODE_BITS = 3;

export type WatchTableOptions = {
  /** A secret, so that clients cannot choose paths with the same hash. */
  readonly hashSeed?: number;
  /** Takes the memory of removed watches, for the other tables of a server. */
  readonly slabs?: SlabPool;
};

/** Fields of the record of a watch, after those of the index. */
const PATH = 2;
/** The id of the owner, followed by the bits of the modes. */
const OWNER_AND_MODES = 3;
/** Links of the two rings that contain a watch, each in the order of insertion. */
const OF_PATH = 4;
const OF_OWNER = 6;
const WATCH_BYTES = 32;

/** A watcher that has watches. Records refer to it by its id. */
type Owner<W> = { readonly watcher: W; readonly id: number; first: number; count: number };

/**
 * Watchers by path: one of the server's two tables (data watches, child watches).
 *
 * Paths and watches are records outside the heap, whose limit is only a part of the memory. A watch
 * takes 32 bytes, and a path 16 bytes plus its length, rounded up as in the tree's arena. Indexes
 * add 4 bytes per watch (`test/bench/watch-memory.ts` measures the sum).
 */
export class WatchTable<W extends object> {
  readonly #records: Records;
  readonly #paths: WatchedPaths;
  /** Watches by path and owner, except for the first of each path, which is often the only one. */
  readonly #laterWatches: RecordIndex;
  readonly #owners = new Map<W, Owner<W>>();
  readonly #ownersById: (Owner<W> | undefined)[] = [];
  readonly #freeIds: number[] = [];
  /** Number of recursive watches by the length of their path, so that others are not looked up. */
  readonly #recursiveByLength = new Map<number, number>();

  constructor({ hashSeed = 0, slabs }: WatchTableOptions = {}) {
    this.#records = new Records(new TreeMemory(), slabs);
    this.#paths = new WatchedPaths(this.#records, hashSeed);
    this.#laterWatches = new RecordIndex(this.#records);
  }

  /** Number of pairs of watcher and path. */
  get watchCount(): number {
    return this.#paths.count + this.#laterWatches.count;
  }

  get pathCount(): number {
    return this.#paths.count;
  }

  get watcherCount(): number {
    return this.#owners.size;
  }

  /** Memory outside the heap, in bytes. */
  get reservedBytes(): number {
    return this.#records.reservedBytes;
  }

  /** Returns the number of paths that a watcher watches. */
  watchCountOf(watcher: W): number {
    return this.#owners.get(watcher)?.count ?? 0;
  }

  add(path: string, watcher: W, mode: WatchMode): void {
    const owner = this.#owners.get(watcher) ?? this.#addOwner(watcher);
    const record = this.#paths.intern(path);
    let watch = this.#findWatch(record, owner);
    if (watch === NONE) watch = this.#addWatch(record, owner);
    const before = this.#records.get(watch, OWNER_AND_MODES);
    if ((before & mode) !== 0) return;
    this.#records.set(watch, OWNER_AND_MODES, before | mode);
    if (mode === WatchMode.PERSISTENT_RECURSIVE) this.#countRecursive(path, 1);
  }

  /** Returns the modes in which `watcher` watches `path`; 0 if it does not. */
  modes(path: string, watcher: W): number {
    const watch = this.#find(path, watcher);
    return watch === NONE ? 0 : this.#modesOf(watch);
  }

  /** Removes the given modes (by default all) and returns whether one of them existed. */
  remove(path: string, watcher: W, modes: number = ALL_MODES): boolean {
    const watch = this.#find(path, watcher);
    return watch !== NONE && this.#removeModes(watch, modes);
  }

  /** Removes every watch of `watcher`. */
  removeWatcher(watcher: W): void {
    const owner = this.#owners.get(watcher);
    if (owner === undefined) return;
    while (owner.first !== NONE) this.#removeModes(owner.first, ALL_MODES);
  }

  /**
   * Returns the watchers to notify of a change of `path`: its own watchers, whose one-shot watches
   * are removed, and the recursive watchers of its ancestors. Each watcher occurs once. Undefined
   * if there are none.
   */
  trigger(path: string): Set<W> | undefined {
    const record = this.#paths.find(path);
    const watchers = record === NONE ? undefined : this.#fire(record);
    return this.#recursiveByLength.size === 0
      ? watchers
      : this.#addRecursiveWatchers(path, watchers);
  }

  /** Returns the watchers that a change of `path` would notify. Undefined if there are none. */
  watchersOf(path: string): Set<W> | undefined {
    const own = this.#addWatchers(this.#paths.find(path), ALL_MODES, undefined);
    return this.#addRecursiveWatchers(path, own);
  }

  /** Returns the paths that a watcher watches; with a `share` below 1, an evenly spread sample. */
  pathsOf(watcher: W, share: number = 1): string[] {
    const paths: string[] = [];
    let index = 0;
    for (const watch of this.#watchesOf(watcher)) {
      // Multiples of an irrational number do not fall in step with a client's pattern.
      if ((index++ * Math.SQRT2) % 1 >= share) continue;
      paths.push(this.#paths.pathOf(this.#records.get(watch, PATH)));
    }
    return paths;
  }

  /** Yields paths by watcher, for `wchc`. */
  *watchersWithPaths(): Iterable<[W, readonly string[]]> {
    for (const watcher of this.#owners.keys()) yield [watcher, this.pathsOf(watcher)];
  }

  /** Yields watchers by path, for `wchp`. The table must not change before the end. */
  *pathsWithWatchers(): Iterable<[string, W[]]> {
    for (const watcher of this.#owners.keys()) {
      for (const watch of this.#watchesOf(watcher)) {
        const path = this.#records.get(watch, PATH);
        if (this.#records.get(path, FIRST_WATCH) !== watch) continue;
        yield [this.#paths.pathOf(path), [...this.#addWatchers(path, ALL_MODES, undefined)!]];
      }
    }
  }

  *#watchesOf(watcher: W): Iterable<number> {
    const first = this.#owners.get(watcher)?.first ?? NONE;
    for (let watch = first; watch !== NONE; watch = this.#records.next(first, OF_OWNER, watch)) {
      yield watch;
    }
  }

  /** Removes the one-shot watches of a path, and returns all of its watchers. */
  #fire(path: number): Set<W> {
    const records = this.#records;
    const first = records.get(path, FIRST_WATCH);
    const watchers = new Set<W>().add(this.#ownerOf(first).watcher);
    for (let watch = records.get(first, OF_PATH); watch !== first;) {
      const next = records.get(watch, OF_PATH);
      watchers.add(this.#ownerOf(watch).watcher);
      this.#removeModes(watch, WatchMode.STANDARD);
      watch = next;
    }
    // The first watch is the end of the loop, so it must stay until then.
    this.#removeModes(first, WatchMode.STANDARD);
    return watchers;
  }

  #addRecursiveWatchers(path: string, watchers: Set<W> | undefined): Set<W> | undefined {
    let found = watchers;
    let length = path.length;
    while (length > 1) {
      length = Math.max(1, path.lastIndexOf('/', length - 1));
      // To hash each ancestor would take quadratic time for a deep path.
      if (!this.#recursiveByLength.has(length)) continue;
      const ancestor = this.#paths.find(path.slice(0, length));
      found = this.#addWatchers(ancestor, WatchMode.PERSISTENT_RECURSIVE, found);
    }
    return found;
  }

  /** Adds those who watch a path, which may be NONE, in one of `modes`. */
  #addWatchers(path: number, modes: number, watchers: Set<W> | undefined): Set<W> | undefined {
    let found = watchers;
    const first = path === NONE ? NONE : this.#records.get(path, FIRST_WATCH);
    for (let watch = first; watch !== NONE; watch = this.#records.next(first, OF_PATH, watch)) {
      if ((this.#modesOf(watch) & modes) === 0) continue;
      found ??= new Set();
      found.add(this.#ownerOf(watch).watcher);
    }
    return found;
  }

  #countRecursive({ length }: string, change: number): void {
    const count = (this.#recursiveByLength.get(length) ?? 0) + change;
    if (count === 0) this.#recursiveByLength.delete(length);
    else this.#recursiveByLength.set(length, count);
  }

  #find(path: string, watcher: W): number {
    const owner = this.#owners.get(watcher);
    if (owner === undefined) return NONE;
    const record = this.#paths.find(path);
    return record === NONE ? NONE : this.#findWatch(record, owner);
  }

  #findWatch(path: number, owner: Owner<W>): number {
    const records = this.#records;
    let watch = records.get(path, FIRST_WATCH);
    if (watch === NONE || this.#ownerOf(watch) === owner) return watch;
    watch = this.#laterWatches.first(this.#hashOf(path, owner));
    for (; watch !== NONE; watch = records.get(watch, CHAIN)) {
      if (records.get(watch, PATH) === path && this.#ownerOf(watch) === owner) break;
    }
    return watch;
  }

  /** Adds a watch without modes. */
  #addWatch(path: number, owner: Owner<W>): number {
    const records = this.#records;
    const watch = records.allocate(WATCH_BYTES);
    records.set(watch, PATH, path);
    records.set(watch, OWNER_AND_MODES, owner.id << MODE_BITS);
    const first = records.append(records.get(path, FIRST_WATCH), OF_PATH, watch);
    if (first === watch) records.set(path, FIRST_WATCH, watch);
    else this.#laterWatches.insert(watch, this.#hashOf(path, owner));
    owner.first = records.append(owner.first, OF_OWNER, watch);
    owner.count += 1;
    return watch;
  }

  /** Returns whether the watch had one of the modes. Deletes it if it has no others. */
  #removeModes(watch: number, modes: number): boolean {
    const records = this.#records;
    const before = records.get(watch, OWNER_AND_MODES);
    const removed = before & modes & ALL_MODES;
    if (removed === 0) return false;
    if ((removed & WatchMode.PERSISTENT_RECURSIVE) !== 0) {
      this.#countRecursive(this.#paths.pathOf(records.get(watch, PATH)), -1);
    }
    if (removed === (before & ALL_MODES)) this.#deleteWatch(watch);
    else records.set(watch, OWNER_AND_MODES, before & ~removed);
    return true;
  }

  #deleteWatch(watch: number): void {
    const records = this.#records;
    const path = records.get(watch, PATH);
    const before = records.get(path, FIRST_WATCH);
    const first = records.detach(before, OF_PATH, watch);
    if (first === NONE) {
      this.#paths.delete(path);
    } else {
      this.#laterWatches.remove(watch === before ? first : watch);
      records.set(path, FIRST_WATCH, first);
    }
    const owner = this.#ownerOf(watch);
    owner.first = records.detach(owner.first, OF_OWNER, watch);
    owner.count -= 1;
    if (owner.count === 0) this.#deleteOwner(owner);
    records.free(watch);
  }

  /** The watches of a path get consecutive buckets, which suits the processor's caches. */
  #hashOf(path: number, owner: Owner<W>): number {
    return (this.#records.get(path, HASH) + owner.id) | 0;
  }

  #modesOf(watch: number): number {
    return this.#records.get(watch, OWNER_AND_MODES) & ALL_MODES;
  }

  #ownerOf(watch: number): Owner<W> {
    return this.#ownersById[this.#records.get(watch, OWNER_AND_MODES) >>> MODE_BITS]!;
  }

  #addOwner(watcher: W): Owner<W> {
    const id = this.#freeIds.pop() ?? this.#ownersById.length;
    const owner = { watcher, id, first: NONE, count: 0 };
    this.#owners.set(watcher, owner);
    this.#ownersById[id] = owner;
    return owner;
  }

  #deleteOwner({ watcher, id }: Owner<W>): void {
    this.#owners.delete(watcher);
    this.#ownersById[id] = undefined;
    this.#freeIds.push(id);
  }
}
