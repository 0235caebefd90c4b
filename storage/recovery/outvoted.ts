import { replaceFile } from '../disk/replace-file.ts';
import type { DataDirectories } from '../files/data-directories.ts';
import { namesIn } from '../files/newest-data.ts';
import { METADATA } from '../metadata/metadata-names.ts';
import type { Disk } from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';

/**
 * Records durably that a quorum of the other voters has another tree than these files lead to. They
 * are not loaded from then on. `replaceHistory` removes the mark, which is an empty file.
 *
 * @throws the disk's errors
 */
export function markOutvoted(directories: DataDirectories, disk: Disk): Promise<void> {
  return replaceFile(disk, outvoted(directories).file, Buffer.alloc(0));
}

/** Returns the error for files with that mark; null if they have none. */
export async function outvotedError(
  directories: DataDirectories,
  disk: Pick<Disk, 'listDirectory'>,
): Promise<RecoveryError | null> {
  const names = await namesIn(directories.snapDir, disk);
  return names.includes(METADATA.snapDir.outvoted) ? outvoted(directories) : null;
}

export function outvoted({ snapDir }: DataDirectories): RecoveryError {
  return new RecoveryError({
    code: 'OUTVOTED',
    file: `${snapDir}/${METADATA.snapDir.outvoted}`,
    problem: 'the data differs from that of a quorum of the other voters',
    remedy: 'rebuild this member from the others; or, to use the data as it is, remove this file',
  });
}
