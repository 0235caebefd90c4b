/** Returns the text of a name that is URL-encoded, as Dubbo's are, and any other name as it is. */
export function readableName(name: string): string {
  if (!name.includes('%')) return name;
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}

/** Returns a path with readable names. It is only for display, since they can contain slashes. */
export function readablePath(path: string): string {
  return path.includes('%') ? path.split('/').map(readableName).join('/') : path;
}
