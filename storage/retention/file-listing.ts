import type { Int64 } from 'jute-ts';
import { nullIfMissing } from '../../lib/error-code.ts';
import { compareInt64, incrementInt64 } from '../../protocol/int64.ts';
import { ifLost } from '../disk/disk-full.ts';
import { fileSize, withOpenFile } from '../disk/read-file.ts';
import { type DataDirectories, findDataFiles, type ZxidFile } from '../files/data-directories.ts';
import type { Disk, ReadableFile } from '../ports.ts';
import { looksLikeSnapshot, parseSnapshotFileName } from '../snapshot/snapshot-format.ts';

export type SizedFile = ZxidFile & { readonly bytes: number };

export type ListedSnapshot = SizedFile & {
  /** Whether the file appears to be complete, judging by a few bytes; see `looksLikeSnapshot`. */
  readonly isWhole: boolean;
};

/** The logs and snapshots in a data directory, both in ascending order. */
export type FileListing = {
  readonly logs: readonly SizedFile[];
  readonly snapshots: readonly ListedSnapshot[];
};

/**
 * Returns all logs and snapshots with their sizes. Files that are removed meanwhile are left out.
 *
 * @throws the disk's errors
 */
export async function listFileSizes(
  directories: DataDirectories,
  disk: Disk,
): Promise<FileListing> {
  const files = await findDataFiles(directories, disk);
  const logs: SizedFile[] = [];
  for (const file of files.logs) {
    const bytes = await fileSize(disk, file.path).catch(ifLost(0));
    if (bytes !== null) logs.push({ ...file, bytes });
  }
  const snapshots: ListedSnapshot[] = [];
  for (const file of files.snapshots) {
    const compression = parseSnapshotFileName(file.name)?.compression ?? 'none';
    const seen = await lookAt(file, disk, async (opened) => ({
      bytes: opened.bytes,
      isWhole: await looksLikeSnapshot(opened, compression).catch(ifLost(false)),
    })).catch(ifLost({ bytes: 0, isWhole: false }));
    if (seen !== null) snapshots.push({ ...file, ...seen });
  }
  return { logs, snapshots };
}

/** The newest snapshot from which the logs continue. */
export type LastSnapshot = {
  readonly snapshot: SizedFile;
  /** Size of the logs that begin after it, in bytes: how much was written since. */
  readonly logBytes: number;
};

/**
 * Returns the snapshot from which a server without checkpoints would start: the newest one, if the
 * logs continue from it. Null if there is none.
 *
 * @param lastZxid zxid of the last transaction.
 */
export function lastSnapshotOf(
  { logs, snapshots }: FileListing,
  lastZxid: Int64,
): LastSnapshot | null {
  const snapshot = snapshots.findLast(({ isWhole }) => isWhole);
  if (snapshot === undefined) return null;
  const { zxid } = snapshot;
  const next = incrementInt64(zxid);
  const goesOn = logs.some((log) => compareInt64(log.zxid, next) <= 0);
  if (!goesOn && compareInt64(zxid, lastZxid) < 0) return null;
  const later = logs.filter((log) => compareInt64(log.zxid, zxid) > 0);
  return { snapshot, logBytes: bytesOf(later) };
}

export function bytesOf(files: readonly { readonly bytes: number }[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Opens a file for `look`, and returns its result; null if the file no longer exists. */
export function lookAt<T>(
  { path }: ZxidFile,
  disk: Disk,
  look: (file: ReadableFile) => Promise<T>,
): Promise<T | null> {
  return withOpenFile(disk, path, look).catch(nullIfMissing);
}
