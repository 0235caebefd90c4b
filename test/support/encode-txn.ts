/** Encodes transactions with the generated writers, independently of the server's TxnWriter. */
import type { Int64, JuteWriter } from 'jute-ts';
import {
  writeCheckVersionTxn,
  writeCloseSessionTxn,
  writeCreateContainerTxn,
  writeCreateSessionTxn,
  writeCreateTTLTxn,
  writeCreateTxn,
  writeDeleteTxn,
  writeErrorTxn,
  writeSetACLTxn,
  writeSetDataTxn,
  writeTxnHeader,
} from '../../protocol/generated/txn.ts';
import { OpCode } from '../../protocol/op-code.ts';
import type { EncodedTxn } from '../../storage/txn/encoded-txn.ts';
import { DIGEST_VERSION, type MultiOp, type Txn } from '../../storage/txn/txn-codec.ts';
import { TxnScanner } from '../../storage/txn/txn-scanner.ts';
import { bytesOf } from './frames.ts';

/** Returns a transaction as a server has it that has received it. */
export function encoded(txn: Txn, digest: Int64 | null = null): EncodedTxn {
  return new TxnScanner().scan(bytesOfTxn(txn, digest));
}

export function bytesOfTxn(txn: Txn, digest: Int64 | null = null): Buffer {
  return bytesOf((writer) => encodeTxn(writer, txn, digest));
}

/**
 * Writes a txn in the format that `decodeTxn` reads. `digest` is that of the tree after the txn;
 * null to leave it out.
 */
export function encodeTxn(writer: JuteWriter, txn: Txn, digest: Int64 | null): void {
  writeTxnHeader(writer, txn.header);
  switch (txn.type) {
    case OpCode.createSession:
      writeCreateSessionTxn(writer, txn.body);
      break;
    case OpCode.closeSession:
      if (txn.body !== null) writeCloseSessionTxn(writer, txn.body);
      break;
    case OpCode.reconfig:
      writeSetDataTxn(writer, txn.body);
      break;
    case OpCode.setACL:
      writeSetACLTxn(writer, txn.body);
      break;
    case OpCode.multi:
      encodeMulti(writer, txn.body.ops);
      break;
    default:
      encodeMultiOp(writer, txn);
  }
  if (digest === null) return;
  writer.writeInt(DIGEST_VERSION);
  writer.writeLong(digest);
}

function encodeMulti(writer: JuteWriter, ops: readonly MultiOp[]): void {
  writer.writeCount(ops.length);
  for (const op of ops) {
    writer.writeInt(op.type);
    writer.writeInt(0);
    const start = writer.offset;
    encodeMultiOp(writer, op);
    writer.buffer.writeInt32BE(writer.offset - start, start - 4);
  }
}

function encodeMultiOp(writer: JuteWriter, op: MultiOp): void {
  switch (op.type) {
    case OpCode.create:
    case OpCode.create2:
      writeCreateTxn(writer, op.body);
      break;
    case OpCode.createContainer:
      writeCreateContainerTxn(writer, op.body);
      break;
    case OpCode.createTTL:
      writeCreateTTLTxn(writer, op.body);
      break;
    case OpCode.delete:
    case OpCode.deleteContainer:
      writeDeleteTxn(writer, op.body);
      break;
    case OpCode.setData:
      writeSetDataTxn(writer, op.body);
      break;
    case OpCode.check:
      writeCheckVersionTxn(writer, op.body);
      break;
    case OpCode.error:
      writeErrorTxn(writer, op.body);
      break;
  }
}
