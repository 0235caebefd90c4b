import type { Int64 } from 'jute-ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { ifLost } from '../disk/disk-full.ts';
import { removeIfThere } from '../disk/disk-promises.ts';
import { withOpenFile } from '../disk/read-file.ts';
import type { Disk } from '../ports.ts';
import { findAuthorFiles, parseLastThrough } from './authors.ts';

export type AuthorRetention = {
  /** First transaction of the oldest log. */
  readonly firstZxid: Int64;
  /** Total size above which the oldest files are removed; the newest one stays regardless. */
  readonly maxBytes: number;
  /** File that is being written; null if there is none. */
  readonly openPath: string | null;
};

/** Enough for the last line of a file that was closed in order. */
const TAIL_BYTES = 64;
/** A file whose end is lost. It stays until the next file shows that it is unused. */
const UNREADABLE = { bytes: 1, through: null };

/**
 * Removes the files of authors that are empty, that only concern transactions before the oldest log
 * or of a replaced history, or that exceed the limit.
 *
 * @throws the disk's errors
 */
export async function purgeAuthors(
  dir: string,
  { firstZxid, maxBytes, openPath }: AuthorRetention,
  disk: Disk,
): Promise<void> {
  let totalBytes = 0;
  /** From this zxid on, a reader uses later files. */
  let next: Int64 | null = null;
  for (const { path, zxid } of (await findAuthorFiles(dir, disk)).reverse()) {
    const { bytes, through } = await readEnd(path, disk).catch(ifLost(UNREADABLE));
    const isUnused =
      bytes === 0 ||
      (through !== null && compareInt64(through, firstZxid) < 0) ||
      (next !== null && (compareInt64(next, zxid) <= 0 || compareInt64(next, firstZxid) <= 0));
    if (!isUnused) totalBytes += bytes;
    const isExcess = next !== null && totalBytes > maxBytes;
    if (path !== openPath && (isUnused || isExcess)) await removeIfThere(disk, path);
    if (bytes > 0 && (next === null || compareInt64(zxid, next) < 0)) next = zxid;
  }
}

async function readEnd(
  path: string,
  disk: Disk,
): Promise<{ readonly bytes: number; readonly through: Int64 | null }> {
  return withOpenFile(disk, path, async (file) => {
    const tail = Buffer.alloc(Math.min(file.bytes, TAIL_BYTES));
    await file.read(tail, 0, tail.length, file.bytes - tail.length);
    return { bytes: file.bytes, through: parseLastThrough(tail.toString()) };
  });
}
