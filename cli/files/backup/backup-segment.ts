import type { Int64 } from 'jute-ts';
import { equalInt64, INT64_MINUS_ONE } from '../../../protocol/int64.ts';
import { adler32 } from '../../../storage/adler32.ts';
import {
  closeFile,
  createFile,
  removeIfThere,
  syncDirectoryOf,
  writeBytes,
} from '../../../storage/disk/disk-promises.ts';
import { firstBytes } from '../../../storage/disk/new-file.ts';
import { temporaryPath } from '../../../storage/disk/replace-file.ts';
import { logFileName } from '../../../storage/files/log-file-name.ts';
import { zxidOf } from '../../../storage/log/log-search.ts';
import {
  ENTRY_END,
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  LOG_HEADER_BYTES,
  TXN_LOG_MAGIC,
  TXN_LOG_VERSION,
} from '../../../storage/log/txn-log-format.ts';
import type { Disk, WritableFile } from '../../../storage/ports.ts';
import { crc32Bytes } from '../../../storage/tree/crc32.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { scanLog } from '../txnlog/txnlog-scan.ts';
import type { BackupFolder } from './backup-folder.ts';
import type { BackupFile } from './backup-manifest.ts';

/** Facts about a log that are known when it is written. */
export type WrittenLog = Omit<BackupFile, 'source' | 'copiedMs'> & { readonly lastEntry: number };

/** Limit of bytes that the operating system buffers before they are synced. */
const SYNC_BYTES = 8 << 20;

/** A log file of the backup while it is written. It has a temporary name until `finish`. */
export class LogSegment {
  readonly #path: string;
  readonly #name: string;
  readonly #disk: Disk;
  readonly #file: WritableFile;
  readonly #firstZxid: Int64;
  #lastZxid: Int64;
  #lastEntry = 0;
  #bytes = 0;
  #crc32 = 0;
  #unsyncedBytes = 0;
  #isOpen = true;
  #isFinished = false;

  private constructor(path: string, firstZxid: Int64, file: WritableFile, disk: Disk) {
    this.#path = path;
    this.#name = logFileName(firstZxid);
    this.#firstZxid = firstZxid;
    this.#lastZxid = firstZxid;
    this.#file = file;
    this.#disk = disk;
  }

  /**
   * Begins a log: a checked copy of `known`, or a new log with `txn` as its first.
   *
   * @throws CommandError if `known` has changed since it was copied; the disk's errors
   */
  static async begin(
    folder: BackupFolder,
    known: BackupFile | null,
    txn: Buffer,
    disk: Disk,
  ): Promise<LogSegment> {
    const firstZxid = known?.firstZxid ?? zxidOf(txn);
    const path = folder.pathOf({ name: logFileName(firstZxid) });
    const temporary = temporaryPath(path);
    await removeIfThere(disk, temporary);
    const file = await createFile(disk, temporary, { synchronous: false });
    const segment = new LogSegment(path, firstZxid, file, disk);
    try {
      if (known === null) await segment.#write(header());
      else await segment.#copy(known);
      return segment;
    } catch (error) {
      await segment.discard();
      throw error;
    }
  }

  async append(txns: readonly Buffer[]): Promise<void> {
    const bytes = txns.reduce((sum, txn) => sum + txn.length + ENTRY_OVERHEAD_BYTES, 0);
    const entries = Buffer.allocUnsafe(bytes);
    let at = 0;
    for (const txn of txns) {
      this.#lastEntry = adler32(txn, 0, txn.length);
      entries.writeInt32BE(0, at);
      entries.writeInt32BE(this.#lastEntry, at + 4);
      entries.writeInt32BE(txn.length, at + 8);
      at += ENTRY_PREFIX_BYTES + txn.copy(entries, at + ENTRY_PREFIX_BYTES);
      entries[at++] = ENTRY_END;
    }
    await this.#write(entries);
    this.#lastZxid = zxidOf(txns.at(-1)!);
  }

  /**
   * Makes the log durable, reads it again, and gives it its name.
   *
   * @throws CommandError if it differs from what was written
   */
  async finish(ports: DiskPorts): Promise<WrittenLog> {
    await this.#close();
    const temporary = temporaryPath(this.#path);
    await this.#disk.syncFile(temporary);
    await syncDirectoryOf(this.#disk, temporary);
    const last = { zxid: INT64_MINUS_ONE };
    const end = await scanLog(temporary, { afterZxid: INT64_MINUS_ONE }, ports, ({ zxid }) => {
      last.zxid = zxid;
    });
    const isWhole =
      end.kind === 'clean' && end.offset === this.#bytes && equalInt64(last.zxid, this.#lastZxid);
    if (!isWhole) {
      throw new CommandError(
        `${temporary} differs from what was written (${end.problem || `it ends at offset ${end.offset}`}): the disk is unreliable; back up to another disk`,
      );
    }
    await this.#disk.rename(temporary, this.#path);
    this.#isFinished = true;
    return {
      name: this.#name,
      kind: 'log',
      bytes: this.#bytes,
      crc32: this.#crc32,
      firstZxid: this.#firstZxid,
      lastZxid: this.#lastZxid,
      lastEntry: this.#lastEntry,
    };
  }

  /** Removes an unfinished log. If that fails, the next run removes it. */
  async discard(): Promise<void> {
    if (this.#isFinished) return;
    await this.#close().catch(() => {});
    await removeIfThere(this.#disk, temporaryPath(this.#path)).catch(() => {});
  }

  async #copy(known: BackupFile): Promise<void> {
    const file = await this.#disk.openForReading(this.#path);
    try {
      for await (const piece of firstBytes(file, known.bytes)) await this.#write(piece);
    } finally {
      await file.close();
    }
    if (this.#crc32 === known.crc32 && this.#bytes === known.bytes) return;
    throw new CommandError(
      `cannot continue the backup: ${this.#path} has changed since it was copied; put the file back, or back up to a new folder (okapi backup --verify lists all changed files)`,
    );
  }

  async #write(bytes: Buffer): Promise<void> {
    await writeBytes(this.#file, bytes, this.#bytes);
    this.#crc32 = crc32Bytes(this.#crc32, bytes, 0, bytes.length);
    this.#bytes += bytes.length;
    this.#unsyncedBytes += bytes.length;
    if (this.#unsyncedBytes < SYNC_BYTES) return;
    this.#unsyncedBytes = 0;
    await this.#disk.syncFile(temporaryPath(this.#path));
  }

  async #close(): Promise<void> {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    await closeFile(this.#file);
  }
}

function header(): Buffer {
  const bytes = Buffer.alloc(LOG_HEADER_BYTES);
  bytes.writeInt32BE(TXN_LOG_MAGIC, 0);
  bytes.writeInt32BE(TXN_LOG_VERSION, 4);
  return bytes;
}
