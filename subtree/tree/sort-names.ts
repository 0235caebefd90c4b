/** Sorts and filters names in steps of well below a millisecond. The order is that of `<`. */
import { countWhile } from '../../lib/count-while.ts';
import { readablePath } from '../../lib/text/readable-name.ts';

/** Names that are compared or copied in a step. */
const STEP_NAMES = 2048;
/** A filter may have to decode each name. */
const FILTER_STEP_NAMES = 256;

/** Returns a sorted copy. */
export function* sortNames(names: readonly string[]): Generator<void, string[]> {
  let runs: string[][] = [];
  for (let at = 0; at < names.length; at += STEP_NAMES) {
    if (at > 0) yield;
    runs.push(names.slice(at, at + STEP_NAMES).sort());
  }
  while (runs.length > 1) {
    const merged: string[][] = [];
    for (let at = 0; at < runs.length; at += 2) {
      merged.push(yield* merge(runs[at]!, runs[at + 1] ?? []));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

/**
 * Returns `names` sorted. A server lists children from the oldest to the newest, so that only the
 * end of the list is new; any other order merely costs a whole sort.
 */
export function* resortNames(
  earlier: { readonly names: readonly string[]; readonly sorted: readonly string[] },
  names: readonly string[],
): Generator<void, string[]> {
  const removed: string[] = [];
  let keptCount = 0;
  for (let at = 0; at < earlier.names.length; at++) {
    const name = earlier.names[at]!;
    if (name === names[keptCount]) keptCount++;
    else removed.push(name);
    if (at % STEP_NAMES === 0) yield;
  }
  if (removed.length > keptCount) return yield* sortNames(names);
  const gone = yield* sortNames(removed);
  const kept: string[] = [];
  for (let at = 0, goneCount = 0; at < earlier.sorted.length; at++) {
    const name = earlier.sorted[at]!;
    if (goneCount < gone.length && name === gone[goneCount]) goneCount++;
    else kept.push(name);
    if (at % STEP_NAMES === 0) yield;
  }
  return yield* merge(kept, yield* sortNames(names.slice(keptCount)));
}

/** Returns the names that contain a text, which must be the result of {@link foldCase}. */
export function* filterNames(names: readonly string[], text: string): Generator<void, string[]> {
  const found: string[] = [];
  for (let at = 0; at < names.length; at++) {
    if (nameContains(names[at]!, text)) found.push(names[at]!);
    if (at % FILTER_STEP_NAMES === 0) yield;
  }
  return found;
}

/** Returns whether a name or path contains a result of {@link foldCase}, as stored or decoded. */
export function nameContains(name: string, text: string): boolean {
  if (foldCase(name).includes(text)) return true;
  return name.includes('%') && foldCase(readablePath(name)).includes(text);
}

/** Returns a text in lower case. Each character keeps its position, and ignores its neighbours. */
export function foldCase(text: string): string {
  const lower = text.toLowerCase();
  const aligned = lower.length === text.length ? lower : text.replaceAll('İ', 'i').toLowerCase();
  return aligned.includes('ς') ? aligned.replaceAll('ς', 'σ') : aligned;
}

/** Returns the position of the first name from `low` on that is not before `name`. */
export function positionOf(sorted: readonly string[], name: string, low: number = 0): number {
  return low + countWhile(sorted.length - low, (at) => sorted[low + at]! < name);
}

function* merge(a: string[], b: string[]): Generator<void, string[]> {
  if (a.length === 0 || b.length === 0 || a.at(-1)! < b[0]!) return a.concat(b);
  // Copying needs no comparisons, which are slow for names with a long common prefix.
  const isFew = b.length * 32 < a.length;
  const merged: string[] = [];
  let at = 0;
  for (let other = 0; other < b.length; other++) {
    const name = b[other]!;
    const end = isFew ? positionOf(a, name, at) : a.length;
    while (at < end && (isFew || a[at]! < name)) {
      if (merged.push(a[at++]!) % STEP_NAMES === 0) yield;
    }
    if (merged.push(name) % STEP_NAMES === 0) yield;
  }
  return merged.concat(a.slice(at));
}
