/**
 * Operations on paths of files that `node:path` lacks. Paths are joined with `/`, which every
 * system accepts. They are split only here and by `node:path`, because `\` is a separator on
 * Windows, and an ordinary character of a name elsewhere.
 */
import { isAbsolute, join, parse, sep } from 'node:path';

/** Returns a path with `/` for each separator: the form for patterns and for zoo.cfg. */
export function withSlashes(path: string): string {
  return path.replaceAll(sep, '/');
}

/** Returns a directory without a separator at its end, unless it is a root. */
export function withoutSlash(dir: string): string {
  return withSlashes(dir).endsWith('/') && dir !== parse(dir).root ? dir.slice(0, -1) : dir;
}

/** Returns all of a path that precedes the name of the file; empty if there is only the name. */
export function folderOf(file: string): string {
  return file.slice(0, withSlashes(file).lastIndexOf('/') + 1) || parse(file).root;
}

/** Returns a path as seen from a directory. Unlike `resolve`, it never asks the process. */
export function pathFrom(directory: string, path: string): string {
  return isAbsolute(path) ? path : withoutSlash(withSlashes(join(directory, path)));
}
