import { ROOT_PATH } from '../../protocol/path.ts';
import { encodePath, isSameBytes } from '../../protocol/path-bytes.ts';

/**
 * Selects an operation by its type and by its path in bytes [at, at + length), so that the others
 * cost no string and no object. The type is 0 for a node of a snapshot.
 */
export type PathFilter = (type: number, view: DataView, at: number, length: number) => boolean;

const SLASH = 0x2f;

/** Returns a filter for a znode and `depth` levels below it. */
export function subtreeFilter(path: string, depth: number): PathFilter {
  const { view: top, pathBytes: topBytes } = encodePath(path === ROOT_PATH ? '' : path);
  return (_type, view, at, length) => {
    // The root is '/' in a log, and empty in a snapshot.
    if (length <= 1) return topBytes === 0;
    if (length < topBytes || !isSameBytes(view, at, top, 0, topBytes)) return false;
    if (length === topBytes) return true;
    if (view.getUint8(at + topBytes) !== SLASH) return false;
    if (depth === Number.POSITIVE_INFINITY) return true;
    let levels = 0;
    for (let i = topBytes; i < length; i++) if (view.getUint8(at + i) === SLASH) levels++;
    return levels <= depth;
  };
}

/** A set of paths that is asked by their bytes. It can have false positives. */
export class PathHashes {
  readonly #counts: Int32Array;

  /** @param capacity the expected number of paths. */
  constructor(capacity: number) {
    this.#counts = new Int32Array(2 ** Math.ceil(Math.log2(Math.min(capacity + 16, 2 ** 15) * 32)));
  }

  /** Adds a path with 1, and removes it with −1. */
  count(path: string, difference: 1 | -1): void {
    const { view, pathBytes } = encodePath(path);
    this.#counts[this.#slotOf(view, 0, pathBytes)]! += difference;
  }

  has(view: DataView, at: number, length: number): boolean {
    return this.#counts[this.#slotOf(view, at, length)] !== 0;
  }

  hasParentOf(view: DataView, at: number, length: number): boolean {
    let slash = length - 1;
    while (slash > 0 && view.getUint8(at + slash) !== SLASH) slash--;
    return this.has(view, at, slash);
  }

  /** FNV-1a, without the first slash, so that both forms of the root are equal. */
  #slotOf(view: DataView, at: number, length: number): number {
    let hash = 0x811c_9dc5 | 0;
    for (let i = 1; i < length; i++) hash = Math.imul(hash ^ view.getUint8(at + i), 0x0100_0193);
    return (hash ^ (hash >>> 15)) & (this.#counts.length - 1);
  }
}

/** Orders paths depth first: a parent before its children, and siblings by name. */
export function comparePaths(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const [x, y] = [a.charCodeAt(i), b.charCodeAt(i)];
    if (x !== y) return (x === SLASH ? 0 : x) - (y === SLASH ? 0 : y);
  }
  return a.length - b.length;
}

/**
 * Returns a key that `<` orders as `comparePaths` orders paths. No path has a tab. `replaceAll`
 * would return a chain of objects for each level, with 30 times the memory.
 */
export function toSortKey(path: string): string {
  return path.split('/').join('\t');
}

export function fromSortKey(key: string): string {
  return key.split('\t').join('/');
}
