/**
 * Promise versions of the Disk operations that take a callback, for callers that write files
 * rarely. The transaction log writes thousands of times per second and calls the Disk directly.
 */

import { basename, dirname } from 'node:path';
import { hasCode, nullIfMissing } from '../../lib/error-code.ts';
import type { CreateFileOptions, Disk, Done, WritableFile } from '../ports.ts';

/** `Disk.createFile`. */
export function createFile(
  disk: Disk,
  path: string,
  options: CreateFileOptions,
): Promise<WritableFile> {
  return new Promise((resolve, reject) => {
    disk.createFile(path, options, (error, file) => {
      if (file === null) reject(error ?? new Error(`cannot create ${path}`));
      else resolve(file);
    });
  });
}

/** `WritableFile.write` of all of `bytes`, which must not change until it is done. */
export function writeBytes(file: WritableFile, bytes: Buffer, position: number): Promise<void> {
  return settled((done) => file.write(bytes, 0, bytes.length, position, done));
}

/** `WritableFile.close`. */
export function closeFile(file: WritableFile): Promise<void> {
  return settled((done) => file.close(done));
}

/** `Disk.syncDirectory` of the directory that a file is in. */
export function syncDirectoryOf(disk: Disk, path: string): Promise<void> {
  return settled((done) => disk.syncDirectory(dirname(path), done));
}

/** `Disk.lockDirectory`, which rejects with the result of `inUse` in place of EBUSY. */
export function lockDirectory(
  disk: Disk,
  path: string,
  inUse: (cause: Error) => Error,
): Promise<void> {
  return disk.lockDirectory(path).catch((error: Error) => {
    throw hasCode(error, 'EBUSY') ? inUse(error) : error;
  });
}

/** `Disk.unlockDirectory`. */
export function unlockDirectory(disk: Disk, path: string): Promise<void> {
  return settled((done) => disk.unlockDirectory(path, done));
}

/** `Disk.remove`, but a missing file is not an error. Returns whether the file existed. */
export async function removeIfThere(disk: Disk, path: string): Promise<boolean> {
  return (await disk.remove(path).catch(nullIfMissing)) !== null;
}

/** Removes a folder with everything in it, if it exists. */
export async function removeFolder(disk: Disk, dir: string): Promise<void> {
  const entries = await disk.listDirectory(dir);
  if (entries === null) return;
  for (const { name, kind } of entries) {
    if (kind === 'directory') await removeFolder(disk, `${dir}/${name}`);
    else await removeIfThere(disk, `${dir}/${name}`);
  }
  await disk.removeDirectory(dir);
}

/** Returns whether a file or folder exists. */
export async function isThere(disk: Disk, path: string): Promise<boolean> {
  const entries = await disk.listDirectory(dirname(path));
  return entries?.some(({ name }) => name === basename(path)) === true;
}

function settled(begin: (done: Done) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    begin((error) => (error === null ? resolve() : reject(error)));
  });
}
