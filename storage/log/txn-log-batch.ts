import type { Int64 } from 'jute-ts';
import { setBytes } from '../../lib/copy-bytes.ts';
import { writeInt32 } from '../../lib/int32.ts';
import { viewOf } from '../../lib/view-of.ts';
import { INT64_ZERO } from '../../protocol/int64.ts';
import { adler32Of } from '../adler32.ts';
import { ENTRY_END, ENTRY_OVERHEAD_BYTES, LOG_HEADER, LOG_HEADER_BYTES } from './txn-log-format.ts';

/**
 * Entries of the transaction log that are written to disk together, encoded as they are in the
 * file.
 *
 * The first 16 bytes are reserved for a file header, so that a batch can be the beginning of a file
 * without being copied.
 */
export class TxnLogBatch {
  readonly bytes: Buffer;
  /** Whether this batch must be the first one of a new file. */
  startsFile = false;
  count = 0;
  firstZxid: Int64 = INT64_ZERO;
  lastZxid: Int64 = INT64_ZERO;
  readonly #view: DataView;
  #end: number = LOG_HEADER_BYTES;

  /** @param capacity bytes for the header, the entries and the zeros after them. */
  constructor(capacity: number) {
    // Not from Node's shared pool. Pages that no batch has used yet take no memory.
    this.bytes = Buffer.allocUnsafeSlow(capacity);
    this.#view = viewOf(this.bytes);
    LOG_HEADER.copy(this.bytes);
  }

  /** Position in `bytes` after the last entry. */
  get end(): number {
    return this.#end;
  }

  /** Size of all entries in bytes. */
  get entryBytes(): number {
    return this.#end - LOG_HEADER_BYTES;
  }

  /** Adds an entry. The caller must make sure that it fits. */
  append(zxid: Int64, txn: Uint8Array): void {
    const bytes = this.bytes;
    const length = txn.length;
    const at = this.#end;
    const txnAt = at + ENTRY_OVERHEAD_BYTES - 1;
    setBytes(bytes, txn, txnAt);
    // The checksum is computed from the copy, because the copy is what is written to disk.
    const crc = adler32Of(this.#view, txnAt, length);
    writeInt32(bytes, at, 0);
    writeInt32(bytes, at + 4, crc);
    writeInt32(bytes, at + 8, length);
    bytes[txnAt + length] = ENTRY_END;
    this.#end = at + ENTRY_OVERHEAD_BYTES + length;
    if (this.count++ === 0) this.firstZxid = zxid;
    this.lastZxid = zxid;
  }

  /** Sets the `count` bytes after the entries to zero, so that they can be written together. */
  appendZeros(count: number): void {
    this.bytes.fill(0, this.#end, this.#end + count);
  }

  /** Empties the batch for reuse. */
  clear(): void {
    this.#end = LOG_HEADER_BYTES;
    this.count = 0;
    this.startsFile = false;
  }
}
