import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { isSuccessor, type Zxid } from '../../protocol/zxid.ts';
import { readAt, withOpenFile } from '../../storage/disk/read-file.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import { logsFrom } from '../../storage/log/log-search.ts';
import {
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  LOG_HEADER_BYTES,
  TXN_HEADER_BYTES,
  zxidOf,
} from '../../storage/log/txn-log-format.ts';
import { TxnLogReader } from '../../storage/log/txn-log-reader.ts';
import type { Progress } from '../../storage/ports.ts';
import { RecoveryError } from '../../storage/recovery-error.ts';
import type { ServerFiles, ServerSurvey } from '../ports.ts';
import type { LogCursor } from '../store/manifest.ts';

/** A txn in a server's log. `txn` is a view that is valid until the next one is requested. */
export type LogEntry = {
  readonly log: ZxidFile;
  readonly offset: number;
  readonly zxid: Zxid;
  readonly txn: Buffer;
};

type LogPorts = { readonly files: ServerFiles; readonly progress: Progress };

const CHUNK_BYTES = 256 << 10;

/**
 * Yields the txns of a server up to the last committed one, or to the end of its logs. They begin
 * with `from` if the cursor points to it, and otherwise with the log that would have it.
 *
 * @throws RecoveryError if a log is damaged
 */
export async function* serverTxns(
  { logs, committed }: ServerSurvey,
  { from, cursor }: { readonly from: Zxid; readonly cursor: LogCursor | null },
  ports: LogPorts,
): AsyncGenerator<LogEntry> {
  const wanted = logsFrom(logs, from);
  for (const [index, log] of wanted.entries()) {
    if (committed !== null && compareInt64(log.zxid, committed.zxid) > 0) return;
    const isResumed =
      cursor?.name === log.name && (await hasTxnAt(log, cursor.offset, from, ports.files));
    const next = wanted[index + 1];
    const offset = isResumed ? cursor.offset : LOG_HEADER_BYTES;
    // Txns behind a damaged place show as a gap when the next log begins. Searching for them at
    // each run would read the preallocated zeros again and again.
    for await (const entry of entriesOf(
      log,
      { offset, endsAtZeros: isResumed && next === undefined },
      ports,
    )) {
      const order = committed === null ? -1 : compareInt64(entry.zxid, committed.zxid);
      if (order <= 0) yield entry;
      if (order >= 0) return;
      if (next !== undefined && isSuccessor(entry.zxid, next.zxid)) break;
    }
  }
}

async function hasTxnAt(
  log: ZxidFile,
  offset: number,
  zxid: Zxid,
  files: ServerFiles,
): Promise<boolean> {
  return withOpenFile(files, log.path, async (file) => {
    if (offset + ENTRY_PREFIX_BYTES >= file.bytes) return false;
    const header = await readAt(file, offset + ENTRY_PREFIX_BYTES, TXN_HEADER_BYTES);
    return equalInt64(zxidOf(header), zxid);
  });
}

async function* entriesOf(
  log: ZxidFile,
  start: { readonly offset: number; readonly endsAtZeros: boolean },
  { files, progress }: LogPorts,
): AsyncGenerator<LogEntry> {
  let [startOffset, afterZxid, failedOffset] = [start.offset, INT64_MINUS_ONE, -1];
  for (;;) {
    const reader = await TxnLogReader.open(log.path, files, {
      afterZxid,
      startOffset,
      chunkBytes: CHUNK_BYTES,
    });
    progress.begin(`copying ${log.name}`, reader.fileBytes);
    try {
      do {
        while (reader.next()) {
          const { txn, offset } = reader;
          afterZxid = zxidOf(txn);
          startOffset = offset + txn.length + ENTRY_OVERHEAD_BYTES;
          yield { log, offset, zxid: afterZxid, txn };
        }
        progress.advance(startOffset);
      } while (!(start.endsAtZeros && reader.isAtZeros) && (await reader.fill()));
      return;
    } catch (error) {
      // The server can have been writing these bytes, so they are damaged only if they fail twice.
      if (!(error instanceof RecoveryError) || startOffset === failedOffset) throw error;
      failedOffset = startOffset;
    } finally {
      progress.end();
      await reader.close();
    }
  }
}
