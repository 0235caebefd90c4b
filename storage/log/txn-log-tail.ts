import type { Int64 } from 'jute-ts';
import { readLong } from '../../protocol/int64.ts';
import { adler32 } from '../adler32.ts';
import type { ReadableFile } from '../ports.ts';
import {
  ENTRY_END,
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  TXN_HEADER_BYTES,
  TXN_ZXID_OFFSET,
} from './txn-log-format.ts';

/** The position in a log file, before its end, at which no valid entry was found. */
export type LogStop = {
  /** Offset of the entry that could not be read. */
  readonly offset: number;
  /** Description of what was found instead of an entry. */
  readonly problem: string;
  /**
   * Size of the entry if it is complete, including its end byte, but its checksum is wrong;
   * otherwise null.
   */
  readonly wholeEntryBytes: number | null;
};

/** What the bytes after the last valid entry are. */
export type LogTail =
  /** Only zeros. */
  | { readonly kind: 'clean' }
  /** The remains of a write that a crash has interrupted. It was not acknowledged. */
  | { readonly kind: 'torn' }
  /**
   * Data that was written completely and has changed since. `laterEntry` is the first valid entry
   * after it.
   */
  | {
      readonly kind: 'damaged';
      readonly laterEntry: { readonly offset: number; readonly zxid: Int64 } | null;
    };

/** Size of the smallest unit that a disk writes completely or not at all. */
const SECTOR_BYTES = 512;
/** Number of zeros that are skipped at a time. */
const BLOCK_BYTES = 4096;
const WINDOW_BYTES = 1 << 20;
/** Number of bytes needed to see whether an entry can begin at a position. */
const LOOKAHEAD_BYTES = ENTRY_PREFIX_BYTES + TXN_HEADER_BYTES;

/**
 * Classifies the rest of a log file after the position where no entry could be read.
 *
 * A batch is one write, and the next one begins only after it is durable. So a crash can interrupt
 * only the last batch, which was not acknowledged, and no valid entry can follow the interrupted
 * place unless the disk wrote the batch out of order. Hence:
 *
 * - An entry with a higher zxid than the last valid one follows anywhere: damaged. It cannot be
 *   distinguished from an acknowledged entry. (If a power failure tore a batch out of order, this
 *   is wrong, but that cannot be detected.)
 * - A complete entry, including its end byte, has a wrong checksum: damaged, unless one of its
 *   sectors contains only zeros. The file contained zeros before, and a sector is written
 *   completely or not at all. So if no sector is missing, the write was not interrupted.
 * - The checksum matches the txn, but the length or the end byte is wrong: damaged. An interrupted
 *   write lacks bytes, and here none are missing.
 * - Any other data that is not zero: torn.
 *
 * @param afterZxid the last valid zxid before the stop. An entry that is not above it was left on
 *   the disk by an older file, and is not part of this one.
 */
export async function examineTail(
  file: ReadableFile,
  stop: LogStop,
  afterZxid: Int64,
): Promise<LogTail> {
  const scan = new TailScan(file, stop.offset, afterZxid);
  const laterEntry = await scan.findEntry();
  if (laterEntry !== null) return { kind: 'damaged', laterEntry };
  if (!scan.hasData) return { kind: 'clean' };
  const { offset, wholeEntryBytes } = stop;
  if (wholeEntryBytes !== null && !(await missesSector(file, offset, wholeEntryBytes))) {
    return { kind: 'damaged', laterEntry: null };
  }
  if (await isWholeButForItsFrame(file, offset, scan.dataEnd)) {
    return { kind: 'damaged', laterEntry: null };
  }
  return { kind: 'torn' };
}

/**
 * Returns whether the checksum proves that a complete txn is at `offset`, although the length
 * before it or the end byte after it is wrong. Either the txn ends where the data ends, or it has
 * the recorded length and an end byte that is neither valid nor zero.
 *
 * @param dataEnd offset after the last byte of the file that is not zero.
 */
async function isWholeButForItsFrame(
  file: ReadableFile,
  offset: number,
  dataEnd: number,
): Promise<boolean> {
  const start = offset + ENTRY_PREFIX_BYTES;
  const bytes = dataEnd - start;
  if (offset === 0 || bytes <= TXN_HEADER_BYTES) return false;
  const entry = Buffer.allocUnsafe(dataEnd - offset);
  await file.read(entry, 0, entry.length, offset);
  if (entry.readInt32BE(0) !== 0) return false;
  const crc = entry.readInt32BE(4);
  const length = entry.readInt32BE(8);
  const hasTxn = (txnBytes: number): boolean =>
    adler32(entry, ENTRY_PREFIX_BYTES, txnBytes) === crc;
  const isWrongLength = entry[entry.length - 1] === ENTRY_END && hasTxn(bytes - 1);
  // An end byte that was not written is zero, and so lies after the data.
  const isWrongEnd = length >= TXN_HEADER_BYTES && length < bytes && hasTxn(length);
  return isWrongLength || isWrongEnd;
}

/** Searches for an entry at every byte, in windows of bounded size. */
class TailScan {
  /** Whether any byte read so far is not zero. */
  hasData = false;
  /** Offset after the last byte that is not zero. Valid after everything was read. */
  dataEnd = 0;
  readonly #file: ReadableFile;
  readonly #start: number;
  readonly #afterZxid: Int64;
  readonly #window: Buffer;
  readonly #zeros: Buffer = Buffer.alloc(BLOCK_BYTES + LOOKAHEAD_BYTES);

  constructor(file: ReadableFile, start: number, afterZxid: Int64) {
    this.#file = file;
    this.#start = start;
    this.#afterZxid = afterZxid;
    // `start` can be after the end if a running server has appended to the log or truncated it.
    const bytes = Math.min(Math.max(0, file.bytes - start), WINDOW_BYTES + LOOKAHEAD_BYTES);
    this.#window = Buffer.allocUnsafeSlow(bytes);
  }

  async findEntry(): Promise<{ offset: number; zxid: Int64 } | null> {
    const window = this.#window;
    for (let at = this.#start; at < this.#file.bytes; at += WINDOW_BYTES) {
      const filled = await this.#file.read(window, 0, window.length, at);
      for (let block = 0; block < Math.min(filled, WINDOW_BYTES); block += BLOCK_BYTES) {
        const end = Math.min(block + BLOCK_BYTES + LOOKAHEAD_BYTES, filled);
        if (window.compare(this.#zeros, 0, end - block, block, end) === 0) continue;
        this.hasData = true;
        this.#noteData(at, block, Math.min(block + BLOCK_BYTES, filled));
        const lastStart = Math.min(block + BLOCK_BYTES, filled - LOOKAHEAD_BYTES + 1);
        for (let candidate = block; candidate < lastStart; candidate++) {
          if (!this.#looksLikeEntry(window, candidate, at + candidate)) continue;
          if (await this.#isEntry(window, candidate, at + candidate)) {
            return { offset: at + candidate, zxid: zxidAt(window, candidate) };
          }
        }
      }
    }
    return null;
  }

  #noteData(at: number, start: number, end: number): void {
    for (let last = end - 1; last >= start; last--) {
      if (this.#window[last] === 0) continue;
      this.dataEnd = at + last + 1;
      return;
    }
  }

  /** Checks the prefix and the txn header, which are within the window. This is cheap. */
  #looksLikeEntry(window: Buffer, at: number, offset: number): boolean {
    // The checksum is a long, of which only 32 bits are used.
    if (window[at] !== 0 || window.readInt32BE(at) !== 0) return false;
    const length = window.readInt32BE(at + 8);
    if (length < TXN_HEADER_BYTES) return false;
    if (offset + ENTRY_OVERHEAD_BYTES + length > this.#file.bytes) return false;
    const { hi, lo } = zxidAt(window, at);
    const after = this.#afterZxid;
    return hi > after.hi || (hi === after.hi && lo >>> 0 > after.lo >>> 0);
  }

  async #isEntry(window: Buffer, at: number, offset: number): Promise<boolean> {
    const length = window.readInt32BE(at + 8);
    const end = Buffer.alloc(1);
    await this.#file.read(end, 0, 1, offset + ENTRY_PREFIX_BYTES + length);
    if (end[0] !== ENTRY_END) return false;
    const txn = Buffer.allocUnsafe(length);
    await this.#file.read(txn, 0, length, offset + ENTRY_PREFIX_BYTES);
    return adler32(txn, 0, length) === window.readInt32BE(at + 4);
  }
}

function zxidAt(window: Buffer, entry: number): Int64 {
  return readLong(window, entry + ENTRY_PREFIX_BYTES + TXN_ZXID_OFFSET);
}

/** Returns whether the entry's part of any disk sector contains only zeros. */
async function missesSector(file: ReadableFile, offset: number, bytes: number): Promise<boolean> {
  const entry = Buffer.allocUnsafe(bytes);
  await file.read(entry, 0, bytes, offset);
  for (let start = 0; start < bytes;) {
    const end = Math.min(start + SECTOR_BYTES - ((offset + start) % SECTOR_BYTES), bytes);
    if (entry.subarray(start, end).every((byte) => byte === 0)) return true;
    start = end;
  }
  return false;
}
