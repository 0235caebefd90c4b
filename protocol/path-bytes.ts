import { viewOf } from '../lib/view-of.ts';

/**
 * A path where it lies in a request, a transaction or the tree. The functions for it read four
 * bytes at a time, which V8 does nearly as fast as one.
 */
export type PathBytes = {
  readonly bytes: Buffer;
  /** The same bytes. */
  readonly view: DataView;
  readonly pathAt: number;
  /** Length of the path in bytes. */
  readonly pathBytes: number;
};

const SLASH = 0x2f;

/** Returns a path as a string. The usual way of a request needs none. */
export function pathText({ bytes, pathAt, pathBytes }: PathBytes): string {
  return bytes.toString('utf8', pathAt, pathAt + pathBytes);
}

/** Returns the bytes of a path. */
export function encodePath(path: string): PathBytes {
  const bytes = Buffer.from(path);
  return { bytes, view: viewOf(bytes), pathAt: 0, pathBytes: bytes.length };
}

/**
 * Returns the path before the last slash, which is empty for a child of the root. Null if there is
 * no slash.
 */
export function parentOf({ bytes, view, pathAt, pathBytes }: PathBytes): PathBytes | null {
  let slash = pathBytes - 1;
  while (slash >= 0 && view.getUint8(pathAt + slash) !== SLASH) slash--;
  return slash < 0 ? null : { bytes, view, pathAt, pathBytes: slash };
}

/** Returns whether a path begins with the bytes of `prefix`. */
export function startsWith({ view, pathAt, pathBytes }: PathBytes, prefix: PathBytes): boolean {
  const length = prefix.pathBytes;
  return pathBytes >= length && isSameBytes(view, pathAt, prefix.view, prefix.pathAt, length);
}

/** Returns whether two paths have the same bytes. */
export function isSamePath(a: PathBytes, b: PathBytes): boolean {
  return a.pathBytes === b.pathBytes && startsWith(a, b);
}

/** Returns whether `length` bytes are the same in two places. */
export function isSameBytes(
  a: DataView,
  aAt: number,
  b: DataView,
  bAt: number,
  length: number,
): boolean {
  if (length < 4) {
    for (let i = 0; i < length; i++) if (a.getUint8(aAt + i) !== b.getUint8(bAt + i)) return false;
    return true;
  }
  // The paths of siblings differ at the end. The first word can overlap the second.
  for (let i = length - 4; i > 0; i -= 4) {
    if (a.getInt32(aAt + i, true) !== b.getInt32(bAt + i, true)) return false;
  }
  return a.getInt32(aAt, true) === b.getInt32(bAt, true);
}

/** Returns whether bytes [start, end) are ASCII. */
export function isAscii(view: DataView, start: number, end: number): boolean {
  let bits = 0;
  let i = start;
  for (const last = end - 3; i < last; i += 4) bits |= view.getInt32(i, true);
  for (; i < end; i++) bits |= view.getUint8(i);
  return (bits & 0x8080_8080) === 0;
}
