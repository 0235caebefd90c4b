import { JuteWriter } from 'jute-ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { writeErrorResponse } from '../../protocol/generated/proto.ts';
import { writeMultiEnd, writeMultiResultHeader } from '../../protocol/multi-codec.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { isCreate } from '../../protocol/write-request.ts';
import type { EncodedOp } from '../txn/encoded-txn.ts';
import { STAT_BYTES } from './memory/stat-layout.ts';
import type { TxnResult } from './txn-result.ts';

/** Length of a MultiHeader. */
const HEADER_BYTES = 9;
const INITIAL_BYTES = 4096;
/** Size of a buffer that is kept for the next multi. */
const MAX_KEPT_BYTES = 1 << 18;

/**
 * Encodes the results of a multi's operations, each as soon as it is known:
 *
 *   body of the reply = {MultiHeader(type, false, err), record}*, MultiHeader(-1, true, -1)
 *
 * The results of createContainer and createTTL have the type create2 (OpResult.CreateResult).
 */
export class MultiResults {
  readonly #writer = new JuteWriter({ grow });

  begin(): void {
    const { buffer } = this.#writer;
    const isKept = buffer.length > 0 && buffer.length <= MAX_KEPT_BYTES;
    this.#writer.reset(isKept ? buffer : Buffer.allocUnsafeSlow(INITIAL_BYTES));
  }

  add(op: EncodedOp, { type, err, stat }: TxnResult): void {
    const writer = this.#writer;
    switch (type) {
      case OpCode.create:
        writeMultiResultHeader(writer, OpCode.create, ErrorCode.OK);
        op.writePath(writer);
        break;
      case OpCode.create2:
      case OpCode.createTTL:
      case OpCode.createContainer:
        writeMultiResultHeader(writer, OpCode.create2, ErrorCode.OK);
        op.writePath(writer);
        writeStat(writer, stat);
        break;
      case OpCode.delete:
      case OpCode.deleteContainer:
        writeMultiResultHeader(writer, OpCode.delete, ErrorCode.OK);
        break;
      case OpCode.setData:
        writeMultiResultHeader(writer, OpCode.setData, ErrorCode.OK);
        writeStat(writer, stat);
        break;
      case OpCode.check:
        writeMultiResultHeader(writer, OpCode.check, ErrorCode.OK);
        break;
      default:
        writeMultiResultHeader(writer, OpCode.error, err);
        writeErrorResponse(writer, { err });
    }
  }

  /** Returns the body of the reply, which is valid until `begin`. */
  end(): Buffer {
    writeMultiEnd(this.#writer);
    return this.#writer.buffer.subarray(0, this.#writer.offset);
  }
}

/** Returns the length of the result of an operation that has succeeded. */
export function resultBytes({ type, pathBytes }: EncodedOp): number {
  if (!isCreate(type)) return HEADER_BYTES + (type === OpCode.setData ? STAT_BYTES : 0);
  return HEADER_BYTES + 4 + pathBytes + (type === OpCode.create ? 0 : STAT_BYTES);
}

/** A replay can find a node that is ahead of the log. There is no Stat then, and no client. */
function writeStat(writer: JuteWriter, stat: Buffer | null): void {
  if (stat !== null) writer.writeBytes(stat);
}

function grow(current: Buffer, usedBytes: number, neededBytes: number): Buffer {
  const grown = Buffer.allocUnsafeSlow(Math.max(neededBytes, 2 * current.length));
  current.copy(grown, 0, 0, usedBytes);
  return grown;
}
