import { TextMap, TextSet } from '../../../lib/text-map.ts';
import { type NodeData, toZxid, type Zxid } from '../../index.ts';
import type { CachedNode, TreeChange } from './tree-event.ts';

/** A cached znode. It stores no path, which would be most of its memory. */
export type Entry = {
  /** Stat and data from NodePacker; null after the entry was removed from the tree. */
  packed: string | null;
  children: TextMap<Entry> | null;
};

/** The place of a znode in a CachedTree, whether the znode is cached or not. */
export type CacheEntry = {
  readonly parent: Entry;
  readonly name: string;
  readonly path: string;
  /** Number of levels below the root. */
  readonly depth: number;
};

const HEADER_BYTES = 65;
/** Longest packed node that is assembled without an allocation. */
const SCRATCH_BYTES = 4096;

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
    parent.children ??= new TextMap();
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
    const retained = new TextSet(names);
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

/**
 * Stat and data of a znode in one string with a byte for each character. As objects, a node with
 * little data needs four times the memory, and a short Buffer pins a slab of Node.js's pool.
 *
 *   packed = czxid mzxid pzxid ephemeralOwner ctimeMs mtimeMs (8 bytes each),
 *            version cversion aversion numChildren (4 bytes each), hasData (1 byte), data
 *
 * Converts nodes to strings and back.
 */
class NodePacker {
  readonly #scratch = Buffer.alloc(SCRATCH_BYTES);

  pack({ data, stat }: NodeData): string {
    const length = HEADER_BYTES + (data?.length ?? 0);
    const bytes = length <= SCRATCH_BYTES ? this.#scratch : Buffer.allocUnsafe(length);
    writeZxid(bytes, stat.czxid, 0);
    writeZxid(bytes, stat.mzxid, 8);
    writeZxid(bytes, stat.pzxid, 16);
    writeZxid(bytes, stat.ephemeralOwner, 24);
    bytes.writeDoubleLE(stat.ctimeMs, 32);
    bytes.writeDoubleLE(stat.mtimeMs, 40);
    bytes.writeInt32LE(stat.version, 48);
    bytes.writeInt32LE(stat.cversion, 52);
    bytes.writeInt32LE(stat.aversion, 56);
    bytes.writeInt32LE(stat.numChildren, 60);
    bytes[64] = data === null ? 0 : 1;
    if (data !== null) bytes.set(data, HEADER_BYTES);
    return bytes.toString('latin1', 0, length);
  }

  unpack(path: string, packed: string): CachedNode {
    const bytes = this.#scratch;
    bytes.write(packed, 0, HEADER_BYTES, 'latin1');
    return {
      path,
      data: bytes[64] === 0 ? null : Buffer.from(packed.slice(HEADER_BYTES), 'latin1'),
      stat: {
        czxid: readZxid(bytes, 0),
        mzxid: readZxid(bytes, 8),
        pzxid: readZxid(bytes, 16),
        ctimeMs: bytes.readDoubleLE(32),
        mtimeMs: bytes.readDoubleLE(40),
        version: bytes.readInt32LE(48),
        cversion: bytes.readInt32LE(52),
        aversion: bytes.readInt32LE(56),
        ephemeralOwner: readZxid(bytes, 24),
        dataLength: packed.length - HEADER_BYTES,
        numChildren: bytes.readInt32LE(60),
      },
    };
  }
}

/** Compares two packed values of a path; `replaced` means deleted and created again. */
function comparePacked(older: string, newer: string): 'same' | 'changed' | 'replaced' {
  if (older === newer) return 'same';
  if (older.slice(0, 8) !== newer.slice(0, 8)) return 'replaced';
  // The data counts, too: an ensemble that was restored from a backup can use a zxid again.
  const isSame = older.slice(8, 16) === newer.slice(8, 16) && older.slice(64) === newer.slice(64);
  return isSame ? 'same' : 'changed';
}

function writeZxid(bytes: Buffer, value: Zxid, offset: number): void {
  bytes.writeInt32LE(value.hi, offset);
  bytes.writeInt32LE(value.lo, offset + 4);
}

function readZxid(bytes: Buffer, offset: number): Zxid {
  return toZxid({ hi: bytes.readInt32LE(offset), lo: bytes.readInt32LE(offset + 4) });
}
