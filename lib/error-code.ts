/** Returns whether an error of the system has one of these codes, such as `ENOENT`. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return codes.includes((error as NodeJS.ErrnoException | null)?.code ?? '');
}

/** For `catch`: returns null if a file or directory does not exist, and throws any other error. */
export function nullIfMissing(error: unknown): null {
  if (hasCode(error, 'ENOENT')) return null;
  throw error;
}

/** Returns the result of `read`, or `instead` if it throws any error. */
export function unlessThrown<T, Instead>(read: () => T, instead: Instead): T | Instead {
  try {
    return read();
  } catch {
    return instead;
  }
}
