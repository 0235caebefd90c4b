import { isUtf8 } from 'node:buffer';
import { type Int64, JuteError, JuteReader } from 'jute-ts';
import { readTxnHeader, type TxnHeader } from '../../protocol/generated/txn.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { isAscii, pathText } from '../../protocol/path-bytes.ts';
import { RecentAcl } from '../../protocol/recent-acl.ts';
import { isCreate } from '../../protocol/write-request.ts';
import {
  EncodedOp,
  type EncodedTxn,
  encodedTxn,
  memoryOf,
  NO_OPS,
  type TxnMemory,
} from './encoded-txn.ts';
import { CONTAINER_OWNER, ttlOwner } from './ephemeral-type.ts';
import {
  DIGEST_BYTES,
  DIGEST_VERSION,
  decodeTxn,
  hasPathsToDelete,
  UnsupportedTxnError,
} from './txn-codec.ts';

/**
 * Finds the parts of transactions that a leader has sent or a log contains. It accepts the same
 * bytes as `decodeTxn`, but creates no strings and no views.
 */
export class TxnScanner {
  /** Has no limit: a leader has accepted the transactions, perhaps under a larger one. */
  readonly #reader: JuteReader = new JuteReader({ maxBufferBytes: 0x7fff_ffff });
  readonly #acls: RecentAcl = new RecentAcl();
  /** All of the memory of the last transaction, in which the next one often lies too. */
  #whole: ArrayBufferLike | null = null;
  #memory: TxnMemory = memoryOf(Buffer.alloc(0));

  /**
   * Returns the transaction in bytes [start, end), which must not change while it is used.
   *
   * @throws as `decodeTxn`
   */
  scan(bytes: Buffer, start: number = 0, end: number = bytes.length): EncodedTxn {
    const { buffer, byteOffset } = bytes;
    if (buffer !== this.#whole) {
      this.#whole = buffer;
      this.#memory = memoryOf(Buffer.from(buffer));
    }
    try {
      this.#reader.reset(this.#memory.bytes, byteOffset + start, byteOffset + end);
      return this.#txn(readTxnHeader(this.#reader));
    } catch (error) {
      // Its error names the field, and the position within `bytes`.
      decodeTxn(this.#reader.reset(bytes, start, end));
      throw error;
    }
  }

  #txn(header: TxnHeader): EncodedTxn {
    const { type } = header;
    if (type === OpCode.multi || type === OpCode.closeSession) {
      const ops = type === OpCode.multi ? this.#multi(header) : this.#deletes(header);
      return encodedTxn(header, new EncodedOp(type), ops, this.#digest());
    }
    // A check changes nothing, so it occurs only in a multi.
    if (type === OpCode.check) throw new UnsupportedTxnError(type, 'a transaction');
    return encodedTxn(header, this.#op(type, header), NO_OPS, this.#digest());
  }

  #digest(): Int64 | null {
    const reader = this.#reader;
    const isKnown = reader.remaining >= DIGEST_BYTES && reader.readInt() === DIGEST_VERSION;
    return isKnown ? reader.readLong() : null;
  }

  #multi(header: TxnHeader): EncodedOp[] {
    const reader = this.#reader;
    const { end } = reader;
    const ops: EncodedOp[] = [];
    for (let left = reader.readCount(8); left > 0; left--) {
      const type = reader.readInt();
      if (type === OpCode.createSession || type === OpCode.setACL || type === OpCode.reconfig) {
        throw new UnsupportedTxnError(type, 'an operation of a multi');
      }
      const start = reader.offset + 4;
      reader.skipBuffer();
      const next = reader.offset;
      reader.offset = start;
      reader.end = next;
      ops.push(this.#op(type, header));
      reader.offset = next;
      reader.end = end;
    }
    return ops;
  }

  #deletes(header: TxnHeader): EncodedOp[] {
    const ops: EncodedOp[] = [];
    const count = hasPathsToDelete(this.#reader) ? this.#reader.readCount(4) : 0;
    while (ops.length < count) ops.push(this.#op(OpCode.delete, header));
    return ops;
  }

  #op(type: number, header: TxnHeader): EncodedOp {
    const reader = this.#reader;
    if (isCreate(type)) return this.#create(type, header);
    switch (type) {
      case OpCode.delete:
      case OpCode.deleteContainer:
        return this.#node(type, false);
      case OpCode.setData:
      case OpCode.reconfig:
      case OpCode.setACL:
      case OpCode.check: {
        const op = this.#node(type, type === OpCode.setData || type === OpCode.reconfig);
        if (type === OpCode.setACL) op.acl = this.#acls.read(reader);
        op.value = reader.readInt();
        return op;
      }
      case OpCode.createSession:
      case OpCode.error:
        return EncodedOp.withValue(type, reader.readInt());
      default:
        throw new UnsupportedTxnError(type, 'a transaction');
    }
  }

  #create(type: number, header: TxnHeader): EncodedOp {
    const reader = this.#reader;
    const op = this.#node(type, true);
    op.acl = this.#acls.read(reader);
    if (type === OpCode.createContainer) op.owner = CONTAINER_OWNER;
    else if (type !== OpCode.createTTL && reader.readBool()) op.owner = header.clientId;
    const isBefore34 = header.type === OpCode.create && reader.remaining < 4;
    op.value = isBefore34 ? -1 : reader.readInt();
    if (type === OpCode.createTTL) op.owner = ttlOwner(reader.readLong());
    return op;
  }

  /** Reads the path of an operation, and its data. */
  #node(type: number, hasData: boolean): EncodedOp {
    const reader = this.#reader;
    const { bytes, view } = this.#memory;
    const pathAt = reader.offset + 4;
    const pathBytes = Math.max(reader.skipBuffer(), 0);
    const dataBytes = hasData ? reader.skipBuffer() : -1;
    const op = new EncodedOp(type, this.#memory, pathAt, pathBytes, dataBytes);
    const pathEnd = pathAt + pathBytes;
    if (isAscii(view, pathAt, pathEnd) || isUtf8(bytes.subarray(pathAt, pathEnd))) return op;
    // As in Apache's server, what is not UTF-8 becomes U+FFFD. No valid path contains it.
    return EncodedOp.of(type, pathText(op), op.data);
  }
}

/** Returns the digest of the tree after a txn; null if it has none, or is invalid. */
export function digestAfter(txn: Buffer): Int64 | null {
  try {
    return new TxnScanner().scan(txn).digest;
  } catch (error) {
    if (error instanceof JuteError || error instanceof UnsupportedTxnError) return null;
    throw error;
  }
}
