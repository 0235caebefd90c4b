import { compareInt64 } from '../../protocol/int64.ts';
import { isSuccessor, type Zxid } from '../../protocol/zxid.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import { logFileName } from '../../storage/files/log-file-name.ts';
import {
  ENTRY_END,
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  LOG_HEADER,
  LOG_HEADER_BYTES,
} from '../../storage/log/txn-log-format.ts';
import { digestAfter } from '../../storage/txn/txn-scanner.ts';
import { isBackupError } from '../backup-error.ts';
import { checksumOf, timeOf } from '../read/txn-facts.ts';
import { readWhole } from '../store/checksum.ts';
import { type BackupFile, shortLogs } from '../store/manifest.ts';
import type { CopyContext } from './copy-context.ts';
import type { LogEntry } from './server-logs.ts';

/** Size below which a log is merged with any new txns. */
const TINY_LOG_BYTES = 16 << 10;

/** Consecutive txns of one log of a server, in memory until they become a log of the backup. */
export class LogSegment {
  readonly log: ZxidFile;
  readonly #firstZxid: Zxid;
  #last: LogEntry;
  #entries: Buffer = Buffer.allocUnsafeSlow(TINY_LOG_BYTES);
  #bytes = 0;
  #minMs = Infinity;
  #maxMs = -Infinity;

  constructor(first: LogEntry) {
    this.log = first.log;
    this.#firstZxid = first.zxid;
    this.#last = first;
    this.add(first);
  }

  get bytes(): number {
    return this.#bytes;
  }

  add(entry: LogEntry): void {
    const { txn } = entry;
    const at = this.#bytes;
    this.#bytes += txn.length + ENTRY_OVERHEAD_BYTES;
    if (this.#bytes > this.#entries.length) {
      const length = Math.max(this.#bytes, 2 * this.#entries.length);
      this.#entries = Buffer.concat([this.#entries.subarray(0, at)], length);
    }
    const entries = this.#entries;
    entries.writeInt32BE(0, at);
    entries.writeInt32BE(checksumOf(txn), at + 4);
    entries.writeInt32BE(txn.length, at + 8);
    txn.copy(entries, at + ENTRY_PREFIX_BYTES);
    entries[this.#bytes - 1] = ENTRY_END;
    this.#last = entry;
    this.#minMs = Math.min(this.#minMs, timeOf(txn));
    this.#maxMs = Math.max(this.#maxMs, timeOf(txn));
  }

  /** Writes the txns, and extends the last piece by them. The caller commits. */
  async store(context: CopyContext): Promise<void> {
    const { writer, ports } = context;
    const merged = await this.#logsToMerge(context);
    const { zxid: lastZxid, offset, txn: view } = this.#last;
    const txn = this.#entries.subarray(this.#bytes - 1 - view.length, this.#bytes - 1);
    const firstZxid = merged[0]?.file.firstZxid ?? this.#firstZxid;
    const name = logFileName(firstZxid);
    const parts = [
      LOG_HEADER,
      ...merged.map((it) => it.entries),
      this.#entries.subarray(0, this.#bytes),
    ];
    const files = merged.map(({ file }) => file);
    const times = files.reduce<BackupFile['times']>(
      (all, { times }) =>
        all &&
        times && {
          minMs: Math.min(all.minMs, times.minMs),
          maxMs: Math.max(all.maxMs, times.maxMs),
        },
      { minMs: this.#minMs, maxMs: this.#maxMs },
    );
    const stored = await writer.write(name, parts);
    const content = { firstZxid, lastZxid, lastEntry: checksumOf(txn), times };
    const origin = { source: this.log.path, copiedMs: ports.time.nowMs() };
    await writer.replace(files, [{ name, kind: 'log', ...stored, ...content, ...origin }]);
    writer.setLastPiece({ toZxid: lastZxid });
    writer.set({ digest: digestAfter(txn), cursor: { name: this.log.name, offset } });
  }

  /**
   * Merges a short log only when at least half as much has followed it. So frequent runs leave few
   * files, and each byte is rewritten only a few times.
   */
  async #logsToMerge({
    writer: { catalog },
    damage,
  }: CopyContext): Promise<{ file: BackupFile; entries: Buffer }[]> {
    const merged = [];
    let [bytes, firstZxid] = [this.#bytes, this.#firstZxid];
    const snapshot = catalog.manifest.files.findLast(({ kind }) => kind === 'snapshot');
    const handover = catalog.manifest.owners.at(-1)?.afterZxid ?? null;
    for (const file of shortLogs(catalog.manifest)) {
      // The previous owner can take the backup back, with its own files.
      if (handover !== null && compareInt64(file.lastZxid, handover) <= 0) break;
      // The log before a snapshot is not needed, and its loss can be the reason for the snapshot.
      if (snapshot !== undefined && compareInt64(file.lastZxid, snapshot.firstZxid) <= 0) break;
      if (file.source !== this.log.path || !isSuccessor(file.lastZxid, firstZxid)) break;
      if (file.bytes > Math.max(2 * bytes, TINY_LOG_BYTES)) break;
      try {
        const whole = await readWhole(catalog.store, file);
        merged.unshift({ file, entries: whole.subarray(LOG_HEADER_BYTES) });
      } catch (error) {
        if (!isBackupError(error, 'DAMAGED')) throw error;
        damage.push({ file, problem: error.message });
        break;
      }
      bytes += file.bytes;
      firstZxid = file.firstZxid;
    }
    return merged;
  }
}
