type SystemError = Error & { readonly code?: string; readonly path?: string };

/**
 * Explains an error of the operating system: the path, the reason, and what to do. Null for other
 * errors.
 */
export function explainSystemError(error: Error): string | null {
  const { code, path } = error as SystemError;
  if (code === undefined) return null;
  const explained = SYSTEM_ERRORS.get(code);
  if (explained === undefined) return error.message;
  return path === undefined ? `${error.message}: ${explained}` : `${path}: ${explained}`;
}

const NOT_PERMITTED =
  'permission denied; run this as another user, such as that of the server, or change the permissions';

/** Reasons and remedies by the code of the operating system. */
const SYSTEM_ERRORS: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'no such file or directory; check the path'],
  ['EACCES', NOT_PERMITTED],
  ['EPERM', NOT_PERMITTED],
  ['EISDIR', 'this is a directory, but a file is needed'],
  ['ENOTDIR', 'this is a file, but a directory is needed'],
  ['EEXIST', 'it already exists; name another one, or move it away'],
  ['ENOSPC', 'the disk is full; free disk space, or write to another disk'],
  ['EROFS', 'the file system is read-only; write to another one'],
  ['EADDRINUSE', 'another process listens on this port; stop it, or choose another port'],
  ['EADDRNOTAVAIL', 'this machine does not have the address; choose one that it has'],
  ['EIO', 'the disk reports an error; check the log of the operating system'],
]);
