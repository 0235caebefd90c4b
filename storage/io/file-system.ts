/** The operations on files whose rules differ on Windows. */
import {
  close,
  closeSync,
  constants,
  fsync,
  fsyncSync,
  open,
  openSync,
  promises,
  rename,
} from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Done } from '../ports.ts';

/** The system decides, never the error: on other systems, EPERM from a sync is a failed sync. */
const IS_WINDOWS = process.platform === 'win32';

/** Errors with which Windows refuses a rename because a file is open. */
const IN_USE: readonly unknown[] = ['EPERM', 'EBUSY', 'EACCES'];
/** Readers and virus scanners get five seconds to close a file. */
const RENAME_ATTEMPTS = 100;
const RENAME_PAUSE_MS = 50;

/**
 * Makes the names in a directory durable. Windows refuses to sync a directory (nodejs/node#3879),
 * so a new name there survives a crash of the process, but possibly not a power failure.
 */
export function syncDirectory(directory: string, done: Done): void {
  open(directory, constants.O_RDONLY, (openError, fd) => {
    if (openError !== null) return done(openError);
    const finish: Done = (syncError) => close(fd, (closeError) => done(syncError ?? closeError));
    if (IS_WINDOWS) finish(null);
    else fsync(fd, finish);
  });
}

/** Synchronous version of `syncDirectory`. */
export function syncDirectorySync(directory: string): void {
  const fd = openSync(directory, constants.O_RDONLY);
  try {
    if (!IS_WINDOWS) fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

/** Makes the content of a file durable. Only Windows requires write access for that. */
export async function syncFile(file: string): Promise<void> {
  const handle = await promises.open(file, IS_WINDOWS ? constants.O_RDWR : constants.O_RDONLY);
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/**
 * Renames a file or directory, and replaces a file at `to`. Windows refuses that while the replaced
 * file or a file in the directory is open, so there it is retried for a limited time.
 */
export async function renameFile(from: string, to: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await promisify(rename)(from, to);
    } catch (error) {
      const isInUse = IS_WINDOWS && IN_USE.includes((error as NodeJS.ErrnoException).code);
      if (!isInUse || attempt === RENAME_ATTEMPTS) throw error;
    }
    await delay(RENAME_PAUSE_MS);
  }
}
