import { hasCode } from '../../lib/error-code.ts';

/** Returns whether an error means that the disk, or a quota on it, is full. */
export function isDiskFull(error: Error): boolean {
  return hasCode(error, 'ENOSPC', 'EDQUOT');
}

/**
 * Returns whether an error means that this process or the machine has too many files open. Only
 * opening a file can fail with these errors.
 */
export function isOutOfFiles(error: Error): boolean {
  return hasCode(error, 'EMFILE', 'ENFILE');
}

/**
 * Returns whether an error means that the operation has changed nothing, and can succeed after
 * files are removed or closed.
 */
export function isTemporary(error: Error): boolean {
  return isDiskFull(error) || isOutOfFiles(error);
}

/**
 * Returns whether an error of opening or reading a file means that its content is lost. A bad
 * sector is reported like this, and so is any flipped bit on ZFS or Btrfs.
 */
export function isLostContent(error: unknown): boolean {
  return hasCode(error, 'EIO');
}

/** A file that the disk cannot read must not stop the snapshots and purges that replace it. */
export function ifLost<T>(instead: T): (error: unknown) => T {
  return (error) => {
    if (!isLostContent(error)) throw error;
    return instead;
  };
}

/** Returns whether an error on a directory means that its volume is damaged, read-only or gone. */
export function isVolumeFailure(error: Error): boolean {
  const { code = '' } = error as NodeJS.ErrnoException;
  return [
    'EIO',
    'EROFS',
    'ESTALE',
    'ENOTCONN',
    'ENOENT',
    'ENODEV',
    'EHOSTDOWN',
    'ETIMEDOUT',
  ].includes(code);
}

/** Returns the cause of a temporary error and its remedy, for a log message. */
export function temporaryCause(error: Error): string {
  return isOutOfFiles(error)
    ? 'too many files are open; raise the limit (ulimit -n, LimitNOFILE=)'
    : 'the disk is full; free disk space or enlarge the volume';
}
