/** Matches the transaction of a keeperMulti with its request; `keeper-writes.ts` has the forms. */
import { JuteReader, type JuteWriter } from 'jute-ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { isKeeperOp } from '../../../../../protocol/keeper.ts';
import {
  multiWrites,
  writeMultiEnd,
  writeMultiResultHeader,
} from '../../../../../protocol/multi-codec.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import type { WriteRequest } from '../../../../../protocol/write-request.ts';
import { resultBytes } from '../../../../../storage/tree/multi-results.ts';
import type { TxnResult } from '../../../../../storage/tree/txn-result.ts';
import type { EncodedOp, EncodedTxn } from '../../../../../storage/txn/encoded-txn.ts';
import type { Request } from '../../request.ts';

/** Yields each operation of a successful transaction, with that of the request that caused it. */
export function* matchKeeperOps<Asked extends Pick<WriteRequest, 'type' | 'pathBytes'>>(
  requests: Iterable<Asked>,
  ops: readonly EncodedOp[],
): Generator<{ readonly asked: Asked; readonly op: EncodedOp; readonly isLast: boolean }> {
  const rest = requests[Symbol.iterator]();
  let next = rest.next();
  for (const op of ops) {
    if (next.done === true) return;
    const asked = next.value;
    // The descendants of a node have longer paths, and are deleted before it.
    const isLast =
      asked.type !== OpCode.removeRecursive ||
      op.type !== OpCode.delete ||
      op.pathBytes === asked.pathBytes;
    yield { asked, op, isLast };
    if (isLast) next = rest.next();
  }
}

/** Writes the body of the reply to a keeperMulti: one result for each operation of the request. */
export function writeKeeperResults(
  writer: JuteWriter,
  { err, multi: results }: TxnResult,
  { ops }: EncodedTxn,
  { type, buffer, start, end }: Request,
): void {
  if (results === null) return;
  if (err !== ErrorCode.OK) {
    writer.writeBytes(results);
    return;
  }
  const reader = new JuteReader({ maxBufferBytes: end - start }).reset(buffer, start, end);
  let at = 0;
  for (const { asked, op, isLast } of matchKeeperOps(multiWrites(reader, type), ops)) {
    const from = at;
    at += resultBytes(op);
    if (!isKeeperOp(asked.type)) {
      writer.writeBytes(results.subarray(from, at));
    } else if (isLast) {
      writeMultiResultHeader(writer, asked.type, ErrorCode.OK);
      if (asked.type === OpCode.createIfNotExists) op.writePath(writer);
    }
  }
  writeMultiEnd(writer);
}
