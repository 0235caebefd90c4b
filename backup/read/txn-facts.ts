import type { Int64 } from 'jute-ts';
import { equalInt64, int64ToNumber, readLong } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { adler32 } from '../../storage/adler32.ts';
import { TXN_TIME_OFFSET, TXN_TYPE_OFFSET } from '../../storage/log/txn-log-format.ts';
import { digestAfter } from '../../storage/txn/txn-scanner.ts';
import { RESTORE_SESSION } from '../restore/restore-session.ts';

/** Returns the time of an encoded txn, in ms since 1970. */
export function timeOf(txn: Buffer): number {
  return int64ToNumber(readLong(txn, TXN_TIME_OFFSET));
}

/** Returns the checksum that a log has for a txn. */
export function checksumOf(txn: Buffer): number {
  return adler32(txn, 0, txn.length);
}

/** Returns the digest of the tree before a txn; null if it does not show it. */
export function digestBefore(txn: Buffer): Int64 | null {
  const type = txn.readInt32BE(TXN_TYPE_OFFSET);
  // A restored history begins with the end of a session that has no znodes.
  const endsWait = type === OpCode.closeSession && equalInt64(readLong(txn, 0), RESTORE_SESSION);
  return type === OpCode.createSession || endsWait ? digestAfter(txn) : null;
}

/** Returns whether two digests are known, and equal. */
export function isSameDigest(a: Int64 | null, b: Int64 | null): boolean {
  return a !== null && b !== null && equalInt64(a, b);
}
