/** Paths of znodes, which begin with a slash and do not end with one, except for the root. */

import { childPath, isBelow } from '../../lib/text/znode-path.ts';

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1) || '/';
}

/** Returns the root, each further ancestor, and `path` itself. */
export function lineageOf(path: string): string[] {
  const paths = ['/'];
  for (const name of path.split('/')) if (name !== '') paths.push(childPath(paths.at(-1)!, name));
  return paths;
}

/** Returns those of `paths` that have no ancestor among them, in depth-first order. */
export function topsOf(paths: Iterable<string>): string[] {
  const tops: string[] = [];
  for (const path of [...paths].sort(comparePaths)) {
    if (tops.length === 0 || !isBelow(path, tops.at(-1)!)) tops.push(path);
  }
  return tops;
}

/** Orders paths depth first: `/a/b` comes before `/a-b`. */
export function comparePaths(a: string, b: string): number {
  const [first, second] = [a.replaceAll('/', '\0'), b.replaceAll('/', '\0')];
  return first < second ? -1 : first > second ? 1 : 0;
}

/** Returns the deepest path that each of `paths` is within. */
export function sharedTop(paths: readonly string[]): string {
  return lineageOf(paths[0] ?? '/').findLast((it) => paths.every((path) => isBelow(path, it)))!;
}
