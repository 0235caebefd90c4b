/**
 * Finds the subtrees that carry a load (hierarchical heavy hitters), in bounded memory.
 *
 * Why a subtree with 20 % of the load is always found: in the order of `sorted`, every subtree is
 * one contiguous range, whatever its depth and width. `fold` moves load only within runs of
 * neighbours that together have at most 1/parts of it, and only to their common ancestor. A run
 * inside the range stays inside, a run outside stays outside, and at most two runs cross its ends.
 * So one fold takes at most 2/parts of the whole load from a subtree, and adds none. The bound is a
 * share, so it also holds for the sum of many folded lists, such as those of all members. A server
 * folds a request at most three times, which costs a subtree at most 4.2 of its 20 points, and
 * `heavySubtrees` names everything above 5. The rest is the margin for a busy server's sample, whose
 * standard error is about 2.4 points in one second.
 */

/** The measures of a load, such as requests, writes and bytes. Each is judged on its own. */
export type Load = readonly number[];

/** Load at a path, or somewhere below it. */
export type PathLoad = { readonly path: string; readonly load: Load };

/** A subtree with all of its load. `share` is the highest of its shares of the measures, up to 1. */
export type HeavySubtree = PathLoad & { readonly share: number };

/** The share of a measure that a subtree must add to be named. */
const NAMED_SHARE = 0.05;

/** Shortens a list to at most 2 × parts × measures + 1 entries. */
export function fold(list: Iterable<PathLoad>, parts: number): PathLoad[] {
  const entries = sorted(list);
  const limits = sumOf(entries).map((total) => total / parts);
  const folded: PathLoad[] = [];
  for (let first = 0, end = 1; first < entries.length; first = end++) {
    const load = [...entries[first]!.load];
    const fits = (more: number, at: number): boolean => load[at]! + more <= limits[at]!;
    while (entries[end]?.load.every(fits)) addTo(load, entries[end++]!.load);
    folded.push({ path: pathOf(commonKey(entries[first]!.key, entries[end - 1]!.key)), load });
  }
  return folded;
}

/**
 * Returns each subtree that has 5 % of a measure more than any returned subtree below it. So an
 * ancestor is left out if one descendant explains its load. The root is returned only for load
 * that is in none of the others. Descendants come before their ancestors.
 */
export function heavySubtrees(list: Iterable<PathLoad>): HeavySubtree[] {
  const entries = sorted(list);
  const totals = sumOf(entries);
  const none = totals.map(() => 0);
  const shareOf = (load: Load, less: Load): number =>
    Math.max(...load.map((it, at) => (it - less[at]!) / (totals[at] || 1)));
  const named: HeavySubtree[] = [];
  /** Of the named subtrees in a range, `largest` is the maximum, and `covered` the union. */
  const visit = (first: number, end: number): Record<'load' | 'largest' | 'covered', Load> => {
    const key = commonKey(entries[first]!.key, entries[end - 1]!.key);
    let [load, largest, covered]: Load[] & [Load, Load, Load] = [none, none, none];
    if (entries[first]!.key === key) ({ load } = entries[first++]!);
    while (first < end) {
      const start = first;
      const below = entries[start]!.key;
      const child = below.slice(0, below.indexOf('/', key.length) + 1);
      while (first < end && entries[first]!.key.startsWith(child)) first += 1;
      const part = visit(start, first);
      load = plus(load, part.load);
      largest = largest.map((it, at) => Math.max(it, part.largest[at]!));
      covered = plus(covered, part.covered);
    }
    if (shareOf(load, key === '/' ? covered : largest) < NAMED_SHARE) {
      return { load, largest, covered };
    }
    named.push({ path: pathOf(key), load, share: shareOf(load, none) });
    return { load, largest: load, covered: load };
  };
  if (entries.length > 0) visit(0, entries.length);
  return named;
}

/** Returns the subtrees that have the most of `count` paths, of which `sample` has some. */
export function subtreeCounts(
  sample: readonly string[],
  count: number,
): { readonly path: string; readonly count: number }[] {
  return heavySubtrees(sample.map((path) => ({ path, load: [1] })))
    .map(({ path, share }) => ({ path, count: Math.round(share * count) }))
    .sort((a, b) => b.count - a.count);
}

/** `key` is the path with a slash at its end, so that it is a prefix of just its subtree. */
type Entry = { readonly key: string; readonly load: Load };

/** Returns one entry for each path, in the order of the keys. */
function sorted(list: Iterable<PathLoad>): Entry[] {
  const loads = new Map<string, Load>();
  for (const { path, load } of list) {
    // An invalid path counts for the part before its first empty name.
    const ended = `${path}//`;
    const key = path.startsWith('/') ? ended.slice(0, ended.indexOf('//') + 1) : '/';
    const known = loads.get(key);
    loads.set(key, known === undefined ? load : plus(known, load));
  }
  return [...loads.keys()].sort().map((key) => ({ key, load: loads.get(key)! }));
}

/** Returns the key of the deepest subtree that contains two keys. */
function commonKey(a: string, b: string): string {
  if (a === b) return a;
  let length = 0;
  while (a[length] === b[length]) length += 1;
  return a.slice(0, a.lastIndexOf('/', length - 1) + 1);
}

function pathOf(key: string): string {
  return key.slice(0, -1) || '/';
}

function plus(a: Load, b: Load): Load {
  return a.map((it, at) => it + b[at]!);
}

function addTo(sum: number[], load: Load): void {
  for (let at = 0; at < load.length; at += 1) sum[at] = (sum[at] ?? 0) + load[at]!;
}

function sumOf(entries: readonly Entry[]): Load {
  const sum: number[] = [];
  for (const { load } of entries) addTo(sum, load);
  return sum;
}
