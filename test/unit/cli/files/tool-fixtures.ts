import { JuteWriter } from 'jute-ts';
import { withSlashes } from '../../../../lib/file-path.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { encodeTxn } from '../../../support/encode-txn.ts';
import { inRepository } from '../../../support/repository.ts';
import { logFileOf } from '../../storage/txn-log-fixtures.ts';

/** Directory `test/vectors` of the sources. */
export const VECTORS: string = withSlashes(inRepository('test/vectors'));

/** Returns a log file with these txns, without digests. */
export function encodedLog(txns: readonly Txn[]): Buffer {
  return logFileOf(txns.map(encoded));
}

/** Returns the bytes of a txn in the log. */
export function encoded(txn: Txn): Buffer {
  const writer = new JuteWriter().reset(Buffer.alloc(64 << 10));
  encodeTxn(writer, txn, null);
  return Buffer.from(writer.buffer.subarray(0, writer.offset));
}
