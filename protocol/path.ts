import { isBelow } from '../lib/text/znode-path.ts';
import type { PathBytes } from './path-bytes.ts';

/** Path of the root; the empty string also refers to it. */
export const ROOT_PATH = '/';
/** Subtree of the server. */
export const ZOOKEEPER_PATH = '/zookeeper';
/** Parent of the limits and the usage of quotas. */
export const QUOTA_PATH = '/zookeeper/quota';
/** Node with the configuration of the ensemble. */
export const CONFIG_PATH = '/zookeeper/config';

const SLASH = 0x2f;
const DOT = 0x2e;

/**
 * Returns why `path` is no valid path of a znode, or null if it is valid (PathUtils.validatePath).
 *
 * The path of a sequential node is validated with its number appended, so that `/a/` is valid in
 * its request.
 */
export function validatePath(path: string | null): string | null {
  if (path === null) return 'a path is required';
  if (path.length === 0) return 'a path must not be empty';
  if (path.charCodeAt(0) !== SLASH) return 'a path must start with /';
  if (path.length === 1) return null;
  if (path.charCodeAt(path.length - 1) === SLASH) return 'a path must not end with /';
  let nameStart = 1;
  for (let i = 1; i < path.length; i++) {
    const unit = path.charCodeAt(i);
    if (unit === SLASH) {
      if (i === nameStart) return `a name is empty at ${i}`;
      nameStart = i + 1;
    } else if (unit === DOT) {
      if (isRelativeName(path, nameStart, i)) return `a name is . or .. at ${nameStart}`;
    } else if (isForbidden(unit)) {
      return `character U+${unit.toString(16).padStart(4, '0').toUpperCase()} at ${i}`;
    }
  }
  return null;
}

/**
 * Returns whether a path has only printable ASCII, and no name that is empty or begins with a dot.
 * Such a path is valid, and stays valid with a number appended. Others need `validatePath`.
 */
export function isPlainPath({ view, pathAt, pathBytes }: PathBytes): boolean {
  if (pathBytes === 0 || view.getUint8(pathAt) !== SLASH) return false;
  let before = SLASH;
  for (let i = pathAt + 1; i < pathAt + pathBytes; i++) {
    const byte = view.getUint8(i);
    if (byte > SLASH ? byte >= 0x7f : byte < 0x20 || (byte >= DOT && before === SLASH))
      return false;
    before = byte;
  }
  return before !== SLASH;
}

/** Returns the parent of a path other than the root's: `/` for a node at the top. */
export function parentPath(path: string): string {
  const slash = lastSlashOf(path);
  return slash <= 0 ? ROOT_PATH : path.slice(0, slash);
}

/**
 * Returns whether the node belongs to the server and cannot be deleted (DataTree.isSpecialPath).
 */
export function isSpecialPath(path: string): boolean {
  return (
    path === ROOT_PATH || path === ZOOKEEPER_PATH || path === QUOTA_PATH || path === CONFIG_PATH
  );
}

/** Returns whether the name that starts at `start` and ends with the dot at `at` is `.` or `..`. */
function isRelativeName(path: string, start: number, at: number): boolean {
  const ends = at + 1 === path.length || path.charCodeAt(at + 1) === SLASH;
  if (!ends) return false;
  return at === start || (at === start + 1 && path.charCodeAt(start) === DOT);
}

/** Control characters, surrogates, the private use area and the specials, including NUL. */
function isForbidden(unit: number): boolean {
  return (
    unit <= 0x1f ||
    (unit >= 0x7f && unit <= 0x9f) ||
    (unit >= 0xd800 && unit <= 0xf8ff) ||
    unit >= 0xfff0
  );
}

/**
 * Returns the position of the last slash; −1 if there is none. For names of usual length, the
 * method of String takes three times as long.
 */
function lastSlashOf(path: string): number {
  let at = path.length - 1;
  while (at >= 0 && path.charCodeAt(at) !== SLASH) at--;
  return at;
}

/** Returns whether a znode belongs to the server: /zookeeper and its descendants. */
export function isSystemPath(path: string): boolean {
  return isBelow(path, ZOOKEEPER_PATH);
}

/** Returns the last part of a path; empty for the root. */
export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
