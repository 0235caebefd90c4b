import type { Int64 } from 'jute-ts';
import { viewOf } from '../../lib/view-of.ts';
import { adler32Of } from '../adler32.ts';
import { readAt } from '../disk/read-file.ts';
import type { ReadingDisk } from '../disk/reported-reads.ts';
import type { ReadableFile } from '../ports.ts';
import { isLaterVersion, RecoveryError } from '../recovery-error.ts';
import {
  ENTRY_END,
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  LOG_HEADER,
  LOG_HEADER_BYTES,
  TXN_HEADER_BYTES,
  TXN_LOG_VERSION,
  zxidOf,
} from './txn-log-format.ts';
import { examineTail, type LogStop, type LogTail } from './txn-log-tail.ts';

export type TxnLogReaderOptions = {
  /**
   * The last zxid before this file. An entry above it that follows a damaged place proves the
   * damage.
   */
  readonly afterZxid: Int64;
  /** Number of bytes per read. Default 4 MiB. */
  readonly chunkBytes?: number;
  /** Offset of the first entry to read, which an earlier reader has found. Default: the first. */
  readonly startOffset?: number;
};

/**
 * How a log file ends. `offset` is the end of the last valid entry; 0 if the header is not valid.
 */
export type LogFileEnd = {
  readonly offset: number;
  /** 'empty': the file has no bytes. */
  readonly kind: LogTail['kind'] | 'empty';
  /** Description of what was found at the offset; empty for zeros or the end of the file. */
  readonly problem: string;
};

const DEFAULT_CHUNK_BYTES = 4 << 20;
const NO_TXN = Buffer.alloc(0);
/** Magic and version. The dbid after them is not checked, as in Apache's server. */
const HEADER_START = LOG_HEADER.subarray(0, 8);

/**
 * Reads the entries of one log file in order, in bounded memory: one chunk, or the largest entry if
 * that is larger.
 *
 *     const reader = await TxnLogReader.open(path, disk, options);
 *     do {
 *       while (reader.next()) use(reader.txn);
 *     } while (await reader.fill());
 *     // reader.end contains the reason for the end
 *
 * The size of a transaction is limited only by the size of the file, not by `jute.maxbuffer`. Every
 * transaction in the log was accepted, perhaps under a larger limit, and a server that refused to
 * read it would lose acknowledged data. An invalid length is detected by the file's size or the
 * checksum.
 */
export class TxnLogReader {
  readonly path: string;
  readonly #file: ReadableFile;
  /** The last valid zxid, for `examineTail`. */
  #lastZxid: Int64;
  #chunk: Buffer;
  #view: DataView;
  /** Offset of the chunk's first byte in the file. */
  #chunkOffset = 0;
  #chunkBytes = 0;
  /** Position of the next entry in the chunk. */
  #at = 0;
  #stop: LogStop | null = null;
  #end: LogFileEnd | null = null;

  /** The txn of the current entry, a view that is valid until the next call. */
  txn: Buffer = NO_TXN;
  /** Offset in the file of the entry that contains `txn`. */
  offset: number = 0;

  private constructor(path: string, file: ReadableFile, options: TxnLogReaderOptions) {
    this.path = path;
    this.#file = file;
    this.#lastZxid = options.afterZxid;
    this.#chunk = Buffer.allocUnsafeSlow(
      Math.max(Math.min(options.chunkBytes ?? DEFAULT_CHUNK_BYTES, file.bytes), LOG_HEADER_BYTES),
    );
    this.#view = viewOf(this.#chunk);
  }

  /**
   * Opens a log file and checks its header.
   *
   * @throws RecoveryError BAD_LOG_HEADER, DAMAGED_LOG; the disk's errors
   */
  static async open(
    path: string,
    disk: ReadingDisk,
    options: TxnLogReaderOptions,
  ): Promise<TxnLogReader> {
    const file = await disk.openForReading(path);
    const reader = new TxnLogReader(path, file, options);
    try {
      await reader.#readHeader(options.startOffset ?? LOG_HEADER_BYTES);
      return reader;
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** Size of the file in bytes. */
  get fileBytes(): number {
    return this.#file.bytes;
  }

  /** Reason why there are no more entries; null while there may be more. */
  get end(): LogFileEnd | null {
    return this.#end;
  }

  /** Whether `next` has stopped where at least a page of zeros, and nothing else, was read. */
  get isAtZeros(): boolean {
    const rest = this.#chunk.subarray(this.#at, this.#chunkBytes);
    return this.#stop !== null && rest.length >= 4096 && rest.equals(Buffer.alloc(rest.length));
  }

  /** Moves to the next entry. Returns false if the bytes read so far contain no further one. */
  next(): boolean {
    if (this.#stop !== null || this.#end !== null) return false;
    const chunk = this.#chunk;
    const at = this.#at;
    const available = this.#chunkBytes - at;
    if (available < ENTRY_PREFIX_BYTES) return false;
    const length = chunk.readInt32BE(at + 8);
    const entryBytes = length + ENTRY_OVERHEAD_BYTES;
    // A length below that of a txn header means zeros or damage.
    if (length < TXN_HEADER_BYTES) return this.#stopAt(length, null);
    if (entryBytes > available) return false;
    if (chunk[at + entryBytes - 1] !== ENTRY_END) return this.#stopAt(length, null);
    const start = at + ENTRY_PREFIX_BYTES;
    const isIntact =
      chunk.readInt32BE(at) === 0 &&
      chunk.readInt32BE(at + 4) === adler32Of(this.#view, start, length);
    if (!isIntact) return this.#stopAt(length, entryBytes);
    this.txn = chunk.subarray(start, start + length);
    this.offset = this.#chunkOffset + at;
    this.#at = at + entryBytes;
    return true;
  }

  /**
   * Reads the next chunk. Returns whether `next` may find more entries; if not, `end` is set.
   *
   * @throws RecoveryError DAMAGED_LOG if the bytes after the last valid entry are not just an
   *   incomplete write; the disk's errors
   */
  async fill(): Promise<boolean> {
    if (this.#end !== null) return false;
    this.#noteLastZxid();
    if (this.#stop === null && (await this.#readChunk())) return true;
    const stop = this.#stop ?? this.#stopAtFileEnd();
    const tail = await examineTail(this.#file, stop, this.#lastZxid);
    if (tail.kind === 'damaged') {
      if (await this.#readAgain()) return true;
      throw this.#damage(stop, tail);
    }
    const problem = tail.kind === 'clean' ? '' : stop.problem;
    this.#end = { kind: tail.kind, offset: stop.offset, problem };
    return false;
  }

  /** Closes the file. The reader cannot be used afterwards. */
  close(): Promise<void> {
    return this.#file.close();
  }

  async #readHeader(startOffset: number): Promise<void> {
    if (this.#file.bytes === 0) {
      this.#end = { kind: 'empty', offset: 0, problem: 'the file is empty' };
      return;
    }
    const header = await readAt(this.#file, 0, HEADER_START.length);
    if (header.equals(HEADER_START) && this.#file.bytes >= LOG_HEADER_BYTES) {
      this.#chunkOffset = startOffset;
      return;
    }
    const problem = `the header is ${header.toString('hex')}, not ${HEADER_START.toString('hex')} (ZKLG, version 2)`;
    // The header is written together with the first entries. If that write was interrupted, the
    // rest of the header is zeros.
    const cut = header.findIndex((byte, at) => byte !== HEADER_START[at]);
    if (cut >= 0 && header.subarray(cut).some((byte) => byte !== 0)) {
      throw new RecoveryError({
        code: 'BAD_LOG_HEADER',
        file: this.path,
        offset: 0,
        problem,
        remedy:
          'if this is a log of ZooKeeper, it is damaged: restore it; otherwise move it out of the directory',
        mayBeIntact: cut >= 4 && isLaterVersion(header.readInt32BE(4), TXN_LOG_VERSION),
      });
    }
    this.#stop = { offset: 0, problem, wholeEntryBytes: null };
  }

  /**
   * Keeps the unread bytes and fills the chunk after them, at least to the end of an entry that has
   * begun.
   */
  async #readChunk(): Promise<boolean> {
    const kept = this.#chunkBytes - this.#at;
    const chunkEnd = this.#chunkOffset + this.#chunkBytes;
    if (chunkEnd >= this.#file.bytes) return false;
    const old = this.#chunk;
    const entryBytes =
      kept < ENTRY_PREFIX_BYTES ? 0 : old.readInt32BE(this.#at + 8) + ENTRY_OVERHEAD_BYTES;
    if (entryBytes > this.#file.bytes - this.#chunkOffset - this.#at) return false;
    if (entryBytes > old.length) {
      this.#chunk = Buffer.allocUnsafeSlow(entryBytes);
      this.#view = viewOf(this.#chunk);
    }
    old.copy(this.#chunk, 0, this.#at, this.#chunkBytes);
    this.#chunkOffset += this.#at;
    this.#at = 0;
    const room = this.#chunk.length - kept;
    this.#chunkBytes = kept + (await this.#file.read(this.#chunk, kept, room, chunkEnd));
    return this.#chunkBytes > kept;
  }

  /**
   * Reads again from the position where no valid entry was found. Returns whether the bytes have
   * changed: if a server is writing to the log, its next entry can look like damage at first.
   */
  async #readAgain(): Promise<boolean> {
    const before = this.#chunk.subarray(this.#at, this.#chunkBytes);
    const now = await readAt(this.#file, this.#chunkOffset + this.#at, before.length);
    if (now.equals(before)) return false;
    now.copy(before);
    this.#stop = null;
    return true;
  }

  /** Stores the zxid of the last entry before its bytes are overwritten. */
  #noteLastZxid(): void {
    if (this.txn.length === 0) return;
    this.#lastZxid = zxidOf(this.txn);
    this.txn = NO_TXN;
  }

  #stopAt(length: number, wholeEntryBytes: number | null): false {
    const chunk = this.#chunk;
    const at = this.#at;
    let problem = `the length of the entry is ${length}`;
    if (wholeEntryBytes !== null) {
      const actual = adler32Of(this.#view, at + ENTRY_PREFIX_BYTES, length) >>> 0;
      problem = `the checksum of the entry is ${chunk.toString('hex', at, at + 8)}, that of its ${length} bytes is ${actual.toString(16).padStart(16, '0')}`;
    } else if (length >= TXN_HEADER_BYTES) {
      problem = `the entry of ${length} bytes does not end with 42 ("B")`;
    }
    this.#stop = { offset: this.#chunkOffset + at, problem, wholeEntryBytes };
    return false;
  }

  /** Returns the stop at the end of the file, where an entry should begin or is incomplete. */
  #stopAtFileEnd(): LogStop {
    const offset = this.#chunkOffset + this.#at;
    const problem = `the file ends after ${this.#file.bytes - offset} bytes of an entry`;
    return { offset, problem, wholeEntryBytes: null };
  }

  #damage(stop: LogStop, tail: LogTail & { kind: 'damaged' }): RecoveryError {
    const { laterEntry } = tail;
    const evidence =
      laterEntry === null
        ? 'the entry was written completely, so this is not a write that a crash interrupted'
        : `it is not the end of the log: the entry at ${laterEntry.offset} is intact`;
    return new RecoveryError({
      code: 'DAMAGED_LOG',
      file: this.path,
      offset: stop.offset,
      problem: `${stop.problem}, and ${evidence}`,
      remedy:
        'restore the file from a backup or another server; or, if all txns from this one on may be lost, copy the file, truncate it ' +
        `(truncate -s ${stop.offset} ${this.path}) and move later log files out of the directory`,
    });
  }
}
