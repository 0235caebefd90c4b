import type { Int64 } from 'jute-ts';
import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { mayFollow } from '../../protocol/zxid.ts';
import type { ReadingDisk } from '../disk/reported-reads.ts';
import type { ZxidFile } from '../files/data-directories.ts';
import { zxidOf } from './txn-log-format.ts';
import { TxnLogReader } from './txn-log-reader.ts';

/** The zxids in a log around a given zxid. */
export type LoggedNeighbours = {
  /** zxid of the last transaction below it; null if the log begins later. */
  readonly previous: Int64 | null;
  /** Whether the log contains a transaction with this zxid. */
  readonly hasZxid: boolean;
  /** zxid of the first transaction above it; null if there is none. */
  readonly next: Int64 | null;
};

/** Number of bytes per read. Small, because most searches end near the end of a file. */
const CHUNK_BYTES = 1 << 20;

/**
 * Returns the files that contain the transactions above a zxid, and the file before them. They
 * contain few other transactions.
 *
 * @param logs the log files, in ascending order.
 */
export function logsFrom(logs: readonly ZxidFile[], zxid: Int64): readonly ZxidFile[] {
  const first = logs.findLastIndex((file) => compareInt64(file.zxid, zxid) <= 0);
  return logs.slice(Math.max(first, 0));
}

export type LogSearch = {
  /** The log files, in ascending order. */
  readonly logs: readonly ZxidFile[];
  /** Zxids that the history is known to contain: those of its snapshots and epoch bases. */
  readonly snapshots: readonly Int64[];
  /**
   * The last zxid to read. It must be durable. Later transactions are not read, because they may
   * still be in flight to the disk.
   */
  readonly last: Int64;
  /** Maximum number of bytes of transactions after the zxid. */
  readonly limitBytes: number;
};

/**
 * Searches for a zxid in a log, which may be written to meanwhile, and checks that the log
 * continues from there without a gap. Returns null if there is a gap, or if more than `limitBytes`
 * follow.
 *
 * @throws RecoveryError; the disk's errors
 */
export async function findLogged(
  zxid: Int64,
  { logs, snapshots, last, limitBytes }: LogSearch,
  disk: ReadingDisk,
): Promise<LoggedNeighbours | null> {
  const found = { previous: null as Int64 | null, hasZxid: false, next: null as Int64 | null };
  let reached: Int64 | null = null;
  let bytes = 0;
  for await (const txn of readTxns(logsFrom(logs, zxid), disk)) {
    const id = zxidOf(txn);
    const order = compareInt64(id, zxid);
    if (order === 0) found.hasZxid = true;
    else if (order < 0) found.previous = id;
    else {
      found.next ??= id;
      reached ??= found.hasZxid || zxid.lo === 0 ? zxid : found.previous;
      if (reached !== null && isGap(reached, id, snapshots)) return null;
      if (reached === null || compareInt64(id, reached) > 0) reached = id;
      bytes += txn.length;
      if (bytes > limitBytes) return null;
    }
    if (compareInt64(id, last) >= 0) return found;
  }
  // The end of the log is lost, and only a snapshot has it.
  return found.next === null ? found : null;
}

/**
 * Returns whether transactions may be missing between two consecutive ones of a log, or whether
 * some may be there that were never committed.
 *
 * Apache's server does not log what it receives in a snapshot, and keeps its older logs unchanged.
 * At the end of an epoch, only that snapshot on disk shows the gap. Within an epoch, the zxids show
 * it.
 */
function isGap(last: Int64, next: Int64, snapshots: readonly Int64[]): boolean {
  // The transaction was logged again.
  if (compareInt64(next, last) <= 0) return false;
  if (!mayFollow(last, next)) return true;
  return snapshots.some((zxid) => isBetween(zxid, last, next));
}

export function isBetween(zxid: Int64, last: Int64, next: Int64): boolean {
  return compareInt64(zxid, last) > 0 && compareInt64(zxid, next) < 0;
}

/**
 * Returns the zxid of the last transaction that is not above `zxid`; null if there is none.
 *
 * @param logs the log files, in ascending order. They must not be written to meanwhile.
 * @throws RecoveryError; the disk's errors
 */
export async function lastLogged(
  logs: readonly ZxidFile[],
  zxid: Int64,
  disk: ReadingDisk,
): Promise<Int64 | null> {
  let last: Int64 | null = null;
  for await (const txn of readTxns(logsFrom(logs, zxid), disk)) {
    const id = zxidOf(txn);
    if (compareInt64(id, zxid) > 0) break;
    last = id;
  }
  return last;
}

/**
 * Reads the transactions above `after` and below `before`, in order, each once. A transaction is a
 * view that is valid until the next one is requested.
 *
 * @param logs the log files, in ascending order.
 * @throws RecoveryError; the disk's errors
 */
export async function* readLogged(
  logs: readonly ZxidFile[],
  range: { readonly after: Int64; readonly before: Int64 },
  disk: ReadingDisk,
): AsyncGenerator<Buffer> {
  let last = range.after;
  for await (const txn of readTxns(logsFrom(logs, range.after), disk)) {
    const id = zxidOf(txn);
    if (compareInt64(id, range.before) >= 0) return;
    // Apache's server logs a transaction again when a learner receives it a second time.
    if (compareInt64(id, last) <= 0) continue;
    last = id;
    yield txn;
  }
}

async function* readTxns(files: readonly ZxidFile[], disk: ReadingDisk): AsyncGenerator<Buffer> {
  for (const { path } of files) {
    const options = { afterZxid: INT64_MINUS_ONE, chunkBytes: CHUNK_BYTES };
    const reader = await TxnLogReader.open(path, disk, options);
    try {
      do {
        while (reader.next()) yield reader.txn;
      } while (await reader.fill());
    } finally {
      await reader.close();
    }
  }
}
