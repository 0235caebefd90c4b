import type { NodeData } from '../../index.ts';
import { comparePacked, NodePacker } from './packed-node.ts';
import type { CachedNode, TreeChange } from './tree-event.ts';

/** A cached znode. It stores no path, which would be most of its memory. */
export type Entry = {
  /** Stat and data from NodePacker; null after the entry was removed from the tree. */
  packed: string | null;
  children: Map<string, Entry> | null;
};

/** The place of a znode in a CachedTree, whether the znode is cached or not. */
export type CacheEntry = {
  readonly parent: Entry;
  readonly name: string;
  readonly path: string;
  /** Number of levels below the root. */
  readonly depth: number;
};

/** The content of a cache, without I/O. A node is in it only while its parent is. */
export class CachedTree {
  /** The root is the only child of an entry that stands for no znode. */
  readonly root: CacheEntry;
  /** Receives each change: parents are created before and deleted after their children. */
  changes: TreeChange[] | null = null;
  readonly #packer = new NodePacker();
  readonly #prefix: string;
  #size = 0;

  constructor(path: string) {
    this.root = { parent: { packed: '', children: null }, name: '', path, depth: 0 };
    this.#prefix = path === '/' ? path : `${path}/`;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns the place of `path`, or of its first ancestor that is not cached; null if outside. */
  locate(path: string): CacheEntry | null {
    if (path === this.root.path) return this.root;
    if (!path.startsWith(this.#prefix)) return null;
    let place = this.root;
    for (let start = this.#prefix.length; start <= path.length; start = place.path.length + 1) {
      const parent = entryAt(place);
      if (parent === undefined) break;
      const slash = path.indexOf('/', start);
      const end = slash < 0 ? path.length : slash;
      const name = path.slice(start, end);
      place = { parent, name, path: path.slice(0, end), depth: place.depth + 1 };
    }
    return place;
  }

  get(path: string): CachedNode | undefined {
    const packed = this.#find(path)?.packed ?? null;
    return packed === null ? undefined : this.#packer.unpack(path, packed);
  }

  children(path: string): string[] {
    return [...(this.#find(path)?.children?.keys() ?? [])].sort();
  }

  /** Returns all nodes, each before its children. */
  nodes(): CachedNode[] {
    return subtree(this.root).map((place) => this.#nodeAt(place));
  }

  /** Stores what was read at a place, and returns whether the node is new. */
  put(place: CacheEntry, read: NodeData): boolean {
    const { parent, name, path } = place;
    const packed = this.#packer.pack(read);
    const entry = entryAt(place);
    if (entry !== undefined && entry.packed !== null) {
      const difference = comparePacked(entry.packed, packed);
      if (difference === 'changed') {
        const node = { path, data: read.data, stat: read.stat };
        this.changes?.push({ type: 'changed', path, node, previous: this.#nodeAt(place) });
      }
      if (difference !== 'replaced') {
        entry.packed = packed;
        return false;
      }
      this.remove(place);
    }
    parent.children ??= new Map();
    parent.children.set(name, { packed, children: null });
    this.#size += 1;
    this.changes?.push({
      type: 'created',
      path,
      node: { path, data: read.data, stat: read.stat },
      previous: null,
    });
    return true;
  }

  /** Removes the node at a place, if there is one, with its descendants. */
  remove(top: CacheEntry): void {
    for (const place of subtree(top).reverse()) {
      const { parent, name, path } = place;
      this.changes?.push({ type: 'deleted', path, node: null, previous: this.#nodeAt(place) });
      const entry = entryAt(place);
      if (entry !== undefined) entry.packed = null;
      parent.children?.delete(name);
      if (parent.children?.size === 0) parent.children = null;
      this.#size -= 1;
    }
  }

  /** Removes all children of a node but those with these names. */
  retainChildren(place: CacheEntry, names: readonly string[]): void {
    const entry = entryAt(place);
    if (entry === undefined || entry.children === null) return;
    const retained = new Set(names);
    for (const name of entry.children.keys()) {
      if (!retained.has(name)) this.remove(childEntry(place, entry, name));
    }
  }

  #find(path: string): Entry | undefined {
    const place = this.locate(path);
    return place?.path === path ? entryAt(place) : undefined;
  }

  #nodeAt(place: CacheEntry): CachedNode {
    return this.#packer.unpack(place.path, entryAt(place)?.packed ?? '');
  }
}

/** Returns the entry at a place; undefined if the znode is not cached. */
export function entryAt(place: CacheEntry): Entry | undefined {
  return place.parent.children?.get(place.name);
}

/** Returns the place of a child of `entry`, which is at `place`. */
export function childEntry(place: CacheEntry, entry: Entry, name: string): CacheEntry {
  const path = place.path === '/' ? `/${name}` : `${place.path}/${name}`;
  return { parent: entry, name, path, depth: place.depth + 1 };
}

/** Returns the places of a cached node and its descendants, by level. */
function subtree(top: CacheEntry): CacheEntry[] {
  const places = entryAt(top) === undefined ? [] : [top];
  for (const place of places) {
    const entry = entryAt(place);
    if (entry === undefined || entry.children === null) continue;
    for (const name of entry.children.keys()) places.push(childEntry(place, entry, name));
  }
  return places;
}
