import { folderOf } from '../../lib/file-path.ts';
import type { CreateFileOptions, Disk } from '../ports.ts';
import { closeFile, createFile, removeIfThere, writeBytes } from './disk-promises.ts';

/**
 * Returns the name of a file until it is complete. Apache's server and its tools ignore files with
 * this name.
 */
export function temporaryPath(path: string): string {
  const folder = folderOf(path);
  return `${folder}${TEMPORARY_PREFIX}${path.slice(folder.length)}`;
}

/**
 * Prefix of files that are being written. If no process is writing the file, it is a leftover of a
 * crash.
 */
export const TEMPORARY_PREFIX = 'new.';

/**
 * Writes a small file atomically, replacing any file with the same name: a reader always finds the
 * old or the new file, complete. Rejects with the disk's errors; the old file then remains. One
 * call at a time for each path.
 *
 * @param like file whose mode and owner the new one gets. If it does not exist, the group may read
 *   the new file.
 */
export function replaceFile(
  disk: Disk,
  path: string,
  bytes: Buffer,
  like: string = path,
): Promise<void> {
  return replace(disk, path, bytes, { synchronous: true, like, isShared: true });
}

/** As `replaceFile`, but only its owner may read the new file, whatever mode the old one has. */
export function replacePrivateFile(disk: Disk, path: string, bytes: Buffer): Promise<void> {
  return replace(disk, path, bytes, { synchronous: true, isPrivate: true });
}

async function replace(
  disk: Disk,
  path: string,
  bytes: Buffer,
  options: CreateFileOptions,
): Promise<void> {
  const temporary = temporaryPath(path);
  await removeIfThere(disk, temporary);
  const file = await createFile(disk, temporary, options);
  try {
    await writeBytes(file, bytes, 0);
  } catch (error) {
    await closeFile(file).catch(() => {});
    await removeIfThere(disk, temporary).catch(() => {});
    throw error;
  }
  await closeFile(file);
  await disk.rename(temporary, path);
}
