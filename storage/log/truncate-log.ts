import type { Int64 } from 'jute-ts';
import type { Log } from '../../lib/log.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import { removeIfThere } from '../disk/disk-promises.ts';
import { firstBytes, writeNewFile } from '../disk/new-file.ts';
import { withOpenFile } from '../disk/read-file.ts';
import { temporaryPath } from '../disk/replace-file.ts';
import { type ReadingDisk, reportingReads } from '../disk/reported-reads.ts';
import type { ZxidFile } from '../files/data-directories.ts';
import { type Disk, type Progress, SILENT_PROGRESS } from '../ports.ts';
import { LOG_HEADER_BYTES, zxidOf } from './txn-log-format.ts';
import { TxnLogReader } from './txn-log-reader.ts';

export type TruncateLogOptions = {
  /** The log files, in ascending order. */
  readonly logs: readonly ZxidFile[];
  /** zxid of the last transaction to keep. */
  readonly zxid: Int64;
  /**
   * Whether a snapshot or checkpoint of exactly this zxid is on disk, so that the log need not
   * contain its transaction.
   */
  readonly hasStateAt: boolean;
};

/** The parts of the log that were removed. */
export type TruncatedLog = {
  /** Removed files, the newest first. */
  readonly removed: readonly string[];
  /** The truncated file and its new size; null if no file had to be truncated. */
  readonly cut: { readonly file: string; readonly bytes: number } | null;
};

/** The log cannot be truncated at this zxid. Nothing was changed. */
export class TruncateError extends Error {
  override readonly name: string = 'TruncateError';
}

/** A truncation that is prepared but has not changed the log yet. */
export type PreparedCut = {
  /** Truncates the log. This needs no further disk space. */
  carryOut(): Promise<TruncatedLog>;
};

/**
 * Prepares to remove the transactions above a zxid from the log, durably, by copying the part of a
 * file that is kept to a temporary file. A leader requests this with TRUNC, because they are not
 * part of its history. The log must not be written to meanwhile.
 *
 * The newest file is removed first. So after a crash at any point, the log is a prefix of the old
 * one and contains everything up to `zxid`. The server can start with it, and the leader sends
 * TRUNC again.
 *
 * @throws TruncateError; RecoveryError if the log is damaged before the zxid; the disk's errors.
 *   The function can then be called again.
 */
export async function prepareCut(
  { logs, zxid, hasStateAt }: TruncateLogOptions,
  ports: { readonly disk: Disk; readonly log: Log; readonly progress?: Progress },
): Promise<PreparedCut> {
  const { disk, log, progress = SILENT_PROGRESS } = ports;
  const last = logs.findLastIndex((file) => compareInt64(file.zxid, zxid) <= 0);
  const checking = reportingReads(disk, progress, 'checking');
  const place = last < 0 ? null : await findCut(logs[last]!, zxid, checking);
  if (!hasStateAt && (place === null || !equalInt64(place.lastZxid, zxid))) {
    throw new TruncateError(
      `cannot truncate the log after ${zxidToString(zxid)}: ${describeLogs(logs, place)}`,
    );
  }
  const isWhole = place === null || place.offset === place.fileBytes;
  if (!isWhole) await copyBeginning(place.path, place.offset, disk, progress);
  const carryOut = async (): Promise<TruncatedLog> => {
    const removed: string[] = [];
    for (const file of logs.slice(last + 1).toReversed()) {
      await disk.remove(file.path);
      log.info(
        { file: file.path, zxid: zxidToString(zxid) },
        'removed a log file, because the leader sent TRUNC',
      );
      removed.push(file.path);
    }
    if (isWhole) return { removed, cut: null };
    const { path: file, offset: bytes } = place;
    await disk.rename(temporaryPath(file), file);
    log.info(
      { file, bytes, zxid: zxidToString(zxid) },
      'truncated a log file, because the leader sent TRUNC',
    );
    return { removed, cut: { file, bytes } };
  };
  return { carryOut };
}

/**
 * Truncates a log file atomically, by replacing it with a copy of its first bytes. The file itself
 * is not changed, because a hard link may keep all of it under another name.
 *
 * @throws the disk's errors
 */
export async function keepBeginning(path: string, bytes: number, disk: Disk): Promise<void> {
  await copyBeginning(path, bytes, disk, SILENT_PROGRESS);
  await disk.rename(temporaryPath(path), path);
}

async function copyBeginning(
  path: string,
  bytes: number,
  disk: Disk,
  progress: Progress,
): Promise<void> {
  const temporary = temporaryPath(path);
  await removeIfThere(disk, temporary);
  await withOpenFile(reportingReads(disk, progress, 'copying'), path, (file) =>
    writeNewFile(temporary, firstBytes(file, bytes), disk, path),
  );
}

type Cut = {
  readonly path: string;
  /** Offset of the end of the last entry to keep. */
  readonly offset: number;
  readonly fileBytes: number;
  /** zxid of that entry; −1 if there is none. */
  readonly lastZxid: Int64;
};

async function findCut(file: ZxidFile, zxid: Int64, disk: ReadingDisk): Promise<Cut> {
  const { path } = file;
  // Damage after the zxid does not matter any more. Damage before it is detected by the entries
  // that follow.
  const reader = await TxnLogReader.open(path, disk, { afterZxid: INT64_MINUS_ONE });
  try {
    let lastZxid = INT64_MINUS_ONE;
    do {
      while (reader.next()) {
        const id = zxidOf(reader.txn);
        if (compareInt64(id, zxid) > 0) {
          return { path, offset: reader.offset, fileBytes: reader.fileBytes, lastZxid };
        }
        lastZxid = id;
      }
    } while (await reader.fill());
    const offset = reader.end?.offset ?? LOG_HEADER_BYTES;
    return { path, offset, fileBytes: reader.fileBytes, lastZxid };
  } finally {
    await reader.close();
  }
}

function describeLogs(logs: readonly ZxidFile[], place: Cut | null): string {
  const first = logs[0];
  if (first === undefined) return 'there are no log files';
  if (place === null) return `it begins with ${zxidToString(first.zxid)}`;
  return `the last txn up to there is ${zxidToString(place.lastZxid)}, in ${place.path}`;
}
