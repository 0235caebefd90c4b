import { withSlashes } from '../../../../lib/file-path.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { bytesOfTxn } from '../../../support/encode-txn.ts';
import { inRepository } from '../../../support/repository.ts';
import { logFileOf } from '../../storage/txn-log-fixtures.ts';

/** Directory `test/support/vectors` of the sources. */
export const VECTORS: string = withSlashes(inRepository('test/support/vectors'));

/** Returns a log file with these txns, without digests. */
export function encodedLog(txns: readonly Txn[]): Buffer {
  return logFileOf(txns.map(encoded));
}

/** Returns the bytes of a txn in the log. */
export function encoded(txn: Txn): Buffer {
  return bytesOfTxn(txn);
}
