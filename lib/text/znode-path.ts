/** Paths of znodes, which begin with a slash and do not end with one, except for the root. */

/** Whether `path` is `prefix` or below it. */
export function isBelow(path: string, prefix: string): boolean {
  if (prefix === '/') return true;
  return (
    path === prefix || (path[prefix.length] === '/' && path.slice(0, prefix.length) === prefix)
  );
}

/** Returns the path of a child. */
export function childPath(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

/** Returns the child of the root that is, or is above, a path. */
export function highestOf(path: string): string {
  return path.split('/', 2).join('/');
}
