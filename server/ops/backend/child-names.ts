import { viewOf } from '../../../lib/view-of.ts';

/** Names that are decoded in a step. */
const STEP_NAMES = 1024;

/** A list of children as on the wire, `vector<ustring>`, and its names. */
export type EncodedNames = { readonly bytes: Buffer; readonly names: readonly string[] };

/**
 * Decodes a list of children in steps. Both lists have the oldest child first, so the strings of
 * `earlier` are found in one pass: that is much faster than decoding, and they compare at once.
 */
export function* decodeNames(bytes: Buffer, earlier?: EncodedNames): Generator<void, string[]> {
  const names: string[] = [];
  const old = earlier ?? { bytes, names: [] };
  const [view, oldView] = [viewOf(bytes), viewOf(old.bytes)];
  let at = 4;
  for (let [index, oldAt] = [0, 4]; index < old.names.length && at < bytes.length; index++) {
    const size = 4 + oldView.getInt32(oldAt);
    if (isSame(view, at, oldView, oldAt, size)) {
      names.push(old.names[index]!);
      at += size;
    }
    oldAt += size;
    if (index % STEP_NAMES === 0) yield;
  }
  while (at < bytes.length) {
    const start = at + 4;
    at = start + view.getInt32(at);
    if (names.push(bytes.toString('utf8', start, at)) % STEP_NAMES === 0) yield;
  }
  return names;
}

/** Compares two strings of `size` bytes with their lengths, which come first. */
function isSame(a: DataView, aAt: number, b: DataView, bAt: number, size: number): boolean {
  for (let at = 0; at < size; at += 4) {
    const offset = Math.min(at, size - 4);
    if (a.getInt32(aAt + offset) !== b.getInt32(bAt + offset)) return false;
  }
  return true;
}
