/**
 * The transaction log as Apache ZooKeeper writes it (`FileTxnLog`, `FilePadding`):
 *
 *     log    = header entry* zeros
 *     header = magic:int ("ZKLG")  version:int (2)  dbid:long (0)
 *     entry  = adler32(txn):long  length(txn):int  txn:bytes  end:byte (0x42, "B")
 *     txn    = TxnHeader (32 bytes)  body, absent for some types  TxnDigest, may be absent
 *
 * All integers are big-endian. A file is extended in large pieces before the space is needed, and a
 * later process never appends to it. So it ends in zeros, at the position of the next entry's
 * checksum and length.
 */

import type { Int64 } from 'jute-ts';
import { readLong } from '../../protocol/int64.ts';

/** "ZKLG". */
const TXN_LOG_MAGIC = 0x5a4b4c47;
export const TXN_LOG_VERSION = 2;
export const LOG_HEADER_BYTES = 16;
/** The header of each new file. It must not be changed. */
export const LOG_HEADER: Buffer = Buffer.alloc(LOG_HEADER_BYTES);
LOG_HEADER.writeInt32BE(TXN_LOG_MAGIC, 0);
LOG_HEADER.writeInt32BE(TXN_LOG_VERSION, 4);

/** Size of the checksum and length before the txn. */
export const ENTRY_PREFIX_BYTES = 12;
/** Size of an entry without its txn: the prefix and the end byte. */
export const ENTRY_OVERHEAD_BYTES = 13;
/** "B", the last byte of every entry. If it is missing, the entry was not written completely. */
export const ENTRY_END = 0x42;

/** Size of a TxnHeader: clientId:long cxid:int zxid:long time:long type:int. No txn is shorter. */
export const TXN_HEADER_BYTES = 32;
export const TXN_ZXID_OFFSET = 12;
export const TXN_TIME_OFFSET = 20;
export const TXN_TYPE_OFFSET = 28;

/** Returns the zxid of a transaction as it is encoded in the log. */
export function zxidOf(txn: Buffer): Int64 {
  return readLong(txn, TXN_ZXID_OFFSET);
}

/** Distance from the end of the file at which Apache's server extends it. */
const PREALLOCATE_AHEAD_BYTES = 4096;

/**
 * Returns the size that a log file should have before a write at `position`: `size` as long as more
 * than 4 KiB are left, otherwise `preAllocBytes` more. If the position is already past the size,
 * returns the next multiple of `preAllocBytes`.
 *
 * @param size the last size requested, or the size written if that was larger at the start of the
 *   file.
 * @param preAllocBytes zero or less disables preallocation.
 */
export function preallocatedSize(position: number, size: number, preAllocBytes: number): number {
  if (preAllocBytes <= 0 || position + PREALLOCATE_AHEAD_BYTES < size) return size;
  if (position <= size) return size + preAllocBytes;
  const wanted = position + preAllocBytes;
  return wanted - (wanted % preAllocBytes);
}
