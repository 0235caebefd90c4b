/** Matches the transaction of a raisingMulti with its request; `raising-multi.ts` has the forms. */
import { JuteReader, type JuteWriter } from 'jute-ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import {
  readMultiRequest,
  writeMultiEnd,
  writeMultiResultHeader,
} from '../../../../protocol/multi-codec.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { isCreate, type WriteRequest } from '../../../../protocol/write-request.ts';
import { STAT_BYTES } from '../../../../storage/tree/memory/stat-layout.ts';
import { resultBytes } from '../../../../storage/tree/multi-results.ts';
import type { TxnResult } from '../../../../storage/tree/txn-result.ts';
import type { EncodedOp, EncodedTxn } from '../../../../storage/txn/encoded-txn.ts';
import type { Request } from '../request.ts';

/** An operation of a request, and those of its transaction. `second` means that a number is set. */
export type Matched<Asked> = {
  readonly asked: Asked;
  readonly first: EncodedOp;
  readonly second: EncodedOp | null;
};

/** Yields the operations of a multi or raisingMulti that has succeeded. */
export function* matchOps<Asked extends Pick<WriteRequest, 'type' | 'minimum'>>(
  requests: readonly Asked[],
  ops: readonly EncodedOp[],
): Generator<Matched<Asked>> {
  let at = 0;
  for (const asked of requests) {
    const first = ops[at++];
    if (first === undefined) return;
    const beginsPair =
      asked.type === OpCode.setData ? first.type === OpCode.check : isCreate(first.type);
    yield { asked, first, second: beginsPair && asked.minimum !== 0 ? (ops[at++] ?? null) : null };
  }
}

/** Writes the body of the reply to a raisingMulti: one result for each operation of the request. */
export function writeRaisingResults(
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
  const multi = readMultiRequest(reader, type);
  let at = 0;
  for (const { asked, first, second } of matchOps(multi.kind === 'write' ? multi.ops : [], ops)) {
    at += resultBytes(first) + (second === null ? 0 : resultBytes(second));
    if (asked.type === OpCode.raise) {
      writeMultiResultHeader(writer, OpCode.raise, ErrorCode.OK);
    } else if (second !== null && isCreate(asked.type)) {
      writeMultiResultHeader(writer, OpCode.create2, ErrorCode.OK);
      first.writePath(writer);
      writer.writeBytes(results.subarray(at - STAT_BYTES, at));
    } else {
      writer.writeBytes(results.subarray(at - resultBytes(second ?? first), at));
    }
  }
  writeMultiEnd(writer);
}
