/** Decides which logs and snapshots are kept for the history, beyond those that a server needs. */
import type { Int64 } from 'jute-ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { ifLost } from '../disk/disk-full.ts';
import { defaultLowWaterBytes } from '../disk/disk-space.ts';
import type { DataDirectories } from '../files/data-directories.ts';
import { ENTRY_PREFIX_BYTES, LOG_HEADER_BYTES, TXN_ZXID_OFFSET } from '../log/txn-log-format.ts';
import type { Disk, DiskSpace } from '../ports.ts';
import { bytesOf, type FileListing, lookAt, type SizedFile } from './file-listing.ts';
import {
  type HistoryRule,
  type RetentionNeeds,
  type RetentionRule,
  superfluousFiles,
} from './retention.ts';

/** Default limit of the files that only the history needs: in bytes, and as a share of the disk. */
const DEFAULT_MAX_BYTES = 4 * 2 ** 30;
const DEFAULT_MAX_SHARE = 0.1;
/** Space that the history leaves free above the low-water mark: in bytes, and as a share. */
const RESERVE_BYTES = 2 ** 30;
const RESERVE_SHARE = 0.2;
/** Position of the time of the first transaction in a log. */
const FIRST_TIME_AT = LOG_HEADER_BYTES + ENTRY_PREFIX_BYTES + TXN_ZXID_OFFSET + 8;

/**
 * Returns the time of the first transaction of a log, in ms since 1970; null if it has none, or
 * that is lost. Unlike the time of the file, it survives a copy.
 *
 * @throws the disk's errors
 */
export function firstTimeOf(log: SizedFile, disk: Disk): Promise<number | null> {
  return lookAt(log, disk, async (file) => {
    const time = Buffer.alloc(8);
    if ((await file.read(time, 0, 8, FIRST_TIME_AT)) < 8) return null;
    return Number(time.readBigInt64BE()) || null;
  }).catch(ifLost(null));
}

/**
 * Returns the first zxid of the oldest log that the history needs; null if it needs none. If the
 * clock has stepped back, the first log that begins within the period decides.
 *
 * @throws the disk's errors
 */
export async function historyStart(
  { logs }: FileListing,
  { history }: RetentionRule,
  nowMs: number,
  disk: Disk,
): Promise<Int64 | null> {
  if (history == null) return null;
  const sinceMs = nowMs - history.retainMs;
  let start = logs[0];
  for (const log of logs) {
    const firstMs = await firstTimeOf(log, disk);
    if (firstMs !== null && firstMs > sinceMs) break;
    if (firstMs !== null) start = log;
  }
  return start?.zxid ?? null;
}

/**
 * Returns the time at which the first log after the oldest snapshot begins; null if there is no
 * snapshot or no such log.
 *
 * @throws the disk's errors
 */
export async function historyReachMs(
  { logs, snapshots }: FileListing,
  disk: Disk,
): Promise<number | null> {
  const oldest = snapshots.find(({ isWhole }) => isWhole);
  if (oldest === undefined) return null;
  const log = logs.find(({ zxid }) => compareInt64(zxid, oldest.zxid) > 0);
  return log === undefined ? null : firstTimeOf(log, disk);
}

/** Returns the space of the disks of logs and snapshots. @throws the disk's errors */
export function spacesOf({ logDir, snapDir }: DataDirectories, disk: Disk): Promise<DiskSpace[]> {
  return Promise.all([...new Set([logDir, snapDir])].map((dir) => disk.space(dir)));
}

/** Whether a disk has so little free space that the history must shrink. */
export function isShortOfSpace(
  spaces: readonly DiskSpace[],
  { snapshots }: FileListing,
  { lowWaterBytes }: HistoryRule,
): boolean {
  // The next snapshot is written before an old one is removed.
  const snapshotBytes = snapshots.at(-1)?.bytes ?? 0;
  return spaces.some(({ freeBytes, totalBytes }) => {
    const reserveBytes = Math.min(RESERVE_BYTES, totalBytes * RESERVE_SHARE) + 2 * snapshotBytes;
    return freeBytes < (lowWaterBytes ?? defaultLowWaterBytes(totalBytes)) + reserveBytes;
  });
}

/** Returns the limit of the files that only the history needs, in bytes. */
export function historyLimitBytes(spaces: readonly DiskSpace[], { maxBytes }: HistoryRule): number {
  const shares = spaces.map(({ totalBytes }) => Math.floor(totalBytes * DEFAULT_MAX_SHARE));
  return maxBytes ?? Math.min(DEFAULT_MAX_BYTES, ...shares);
}

/**
 * Returns the files to remove, in the order of {@link superfluousFiles}, without those that the
 * history needs and that fit its limits. On a disk that is short of space, the history loses its
 * oldest snapshot: the caller measures again after the removal.
 *
 * @param facts `start` is the result of {@link historyStart}
 */
export function superfluousBeyondHistory(
  listing: FileListing,
  rule: RetentionRule,
  needs: RetentionNeeds,
  facts: { readonly start: Int64 | null; readonly spaces: readonly DiskSpace[] },
): readonly SizedFile[] {
  const { start } = facts;
  const unneeded = superfluousFiles(listing, rule, needs);
  if (rule.history == null || start === null) return unneeded;
  const unneededBytes = bytesOf(unneeded);
  const neededBytes = bytesOf(listing.logs) + bytesOf(listing.snapshots) - unneededBytes;
  const limitBytes = Math.min(
    historyLimitBytes(facts.spaces, rule.history),
    (rule.retainBytes ?? Infinity) - neededBytes,
  );
  const isShort = isShortOfSpace(facts.spaces, listing, rule.history);
  const bases = listing.snapshots.filter((file) => file.isWhole);
  const first = bases.findLastIndex(({ zxid }) => compareInt64(zxid, start) < 0);
  for (const base of bases.slice(Math.max(first, 0))) {
    if (!unneeded.includes(base)) break;
    const files = superfluousFiles(listing, rule, { ...needs, held: base.zxid });
    if (unneededBytes - bytesOf(files) > limitBytes) continue;
    if (files.length > 0 || !isShort) return files;
  }
  return unneeded;
}
