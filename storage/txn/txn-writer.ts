import { type Int64, JuteError, JuteWriter } from 'jute-ts';
import { copyWords, WORD_COPY_BYTES } from '../../lib/copy-bytes.ts';
import { type ACL, writeACL } from '../../protocol/generated/data.ts';
import type { TxnHeader } from '../../protocol/generated/txn.ts';
import { OpCode } from '../../protocol/op-code.ts';
import type { PathBytes } from '../../protocol/path-bytes.ts';
import { OPEN_ACL_UNSAFE } from '../../protocol/permission.ts';
import type { WriteRequest } from '../../protocol/write-request.ts';
import {
  EncodedOp,
  type EncodedTxn,
  encodedTxn,
  memoryOf,
  NO_OPS,
  type TxnMemory,
} from './encoded-txn.ts';
import { setLong } from './long-view.ts';
import { DIGEST_BYTES, DIGEST_VERSION } from './txn-codec.ts';

/** What a leader adds to the request for a new node. */
export type Creation = {
  /** Number of a sequential node; null for others. */
  readonly sequence: number | null;
  readonly acl: readonly ACL[];
  readonly isEphemeral: boolean;
  readonly parentCVersion: number;
};

type Content = Pick<WriteRequest, keyof PathBytes | 'type' | 'dataBytes'>;

/** Size of the memory in which many short transactions follow each other. */
const SLAB_BYTES = 32 << 10;
/** Bytes by which a transaction is usually longer than its request, at most. */
const EXTRA_BYTES = 64;
/** Length of data from which an operation refers to its request. */
const LONG_DATA_BYTES = 4096;
const HEADER_BYTES = 32;
/** type:int and length:int before an operation of a multi. */
const OP_HEADER_BYTES = 8;
const LENGTH_BYTES = 4;
const SEQUENCE_BYTES = 10;
const ZERO = 0x30;
const MINUS = 0x2d;

/**
 * Encodes the transactions that this server prepares, in the format of `decodeTxn`. Path and data
 * are copied from the request in one piece. The bytes of an operation never change after `end`.
 *
 * A transaction is `begin`, one operation, and `end`. The operation is a multi or a closeSession if
 * it begins with `beginList`. All functions throw a JuteError `OVERFLOW` if the transaction is too
 * long.
 */
export class TxnWriter {
  /** Length of the longest transaction, unless `begin` permits more. */
  readonly maxBytes: number;
  /** Limit of the present transaction. */
  #limitBytes: number;
  readonly #out: JuteWriter = new JuteWriter({
    grow: (_current, usedBytes, neededBytes) => this.#grow(usedBytes, neededBytes),
  });
  /** Memory of `#out`. */
  #memory: TxnMemory = memoryOf(this.#out.buffer);
  readonly #openAcl: TxnMemory = memoryOf(encodeAcl(OPEN_ACL_UNSAFE));
  /** Positions of the transaction and of the current operation. */
  #start = 0;
  #opStart = 0;
  /** Whether no operation refers to the bytes of the transaction. */
  #isReusable = false;
  /** Operations of a list. */
  #ops: EncodedOp[] | null = null;

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
    this.#limitBytes = maxBytes;
  }

  /** Starts a transaction for a request of this length. */
  begin(requestBytes: number, limitBytes: number = this.maxBytes): void {
    const out = this.#out;
    if (this.#isReusable) out.offset = this.#start;
    this.#isReusable = false;
    // Short transactions must not keep the memory of a long one.
    const wasLong = this.#limitBytes > this.maxBytes;
    this.#limitBytes = limitBytes;
    const expectedBytes = Math.min(requestBytes, limitBytes) + EXTRA_BYTES;
    if (wasLong || out.offset + expectedBytes > out.buffer.length) {
      this.#memory = memoryOf(Buffer.allocUnsafeSlow(expectedBytes + SLAB_BYTES));
      out.reset(this.#memory.bytes);
    }
    this.#start = out.offset;
    this.restart();
  }

  /** Discards the operations of the transaction. */
  restart(): void {
    this.#opStart = this.#start + HEADER_BYTES;
    this.#out.offset = this.#opStart;
    this.#ops = null;
  }

  /** Completes the transaction. `digest` is that of the tree after it; null to leave it out. */
  end(header: TxnHeader, op: EncodedOp, digest: Int64 | null): EncodedTxn {
    const out = this.#out;
    const start = this.#start;
    const digestBytes = digest === null ? 0 : DIGEST_BYTES;
    out.reserve(digestBytes);
    if (out.offset + digestBytes - start > this.#limitBytes) throw this.#overflow();
    const { view } = this.#memory;
    setLong(view, start, header.clientId);
    view.setInt32(start + 8, header.cxid);
    setLong(view, start + 12, header.zxid);
    setLong(view, start + 20, header.time);
    view.setInt32(start + 28, header.type);
    const ops = this.#ops;
    if (ops !== null) {
      view.setInt32(start + HEADER_BYTES, ops.length);
      for (const each of ops) each.noteDigests();
      this.#ops = null;
    }
    op.noteDigests();
    if (digest !== null) {
      view.setInt32(out.offset, DIGEST_VERSION);
      setLong(view, out.offset + 4, digest);
      out.offset += DIGEST_BYTES;
    }
    return encodedTxn(header, op, ops ?? NO_OPS, digest);
  }

  /** Bytes of the transaction that has ended last, valid until `begin`. */
  get encoded(): Uint8Array {
    return new Uint8Array(this.#memory.view.buffer, this.#start, this.#out.offset - this.#start);
  }

  // -- lists --------------------------------------------------------------------------------------

  /** Starts the operations of a multi, or the deletes of a closeSession. */
  beginList(type: typeof OpCode.multi | typeof OpCode.closeSession): EncodedOp {
    this.#out.writeInt(0);
    this.#ops = [];
    return new EncodedOp(type);
  }

  /** Number of complete operations in the list. */
  get opCount(): number {
    return this.#ops?.length ?? 0;
  }

  /** Returns whether this many bytes fit into the transaction, besides its digest. */
  hasSpace(bytes: number): boolean {
    return this.#out.offset - this.#start + bytes + DIGEST_BYTES <= this.#limitBytes;
  }

  /** Adds a delete, which was written last, to a closeSession. */
  addDelete(op: EncodedOp): void {
    this.#ops?.push(op);
  }

  /** Starts an operation of a multi. */
  beginOp(): void {
    const out = this.#out;
    out.reserve(OP_HEADER_BYTES);
    out.offset += OP_HEADER_BYTES;
    this.#opStart = out.offset;
  }

  /** Adds the operation that was written since `beginOp` to the multi. */
  endOp(op: EncodedOp): void {
    const { view } = this.#memory;
    const start = this.#opStart;
    view.setInt32(start - OP_HEADER_BYTES, op.type);
    view.setInt32(start - LENGTH_BYTES, this.#out.offset - start);
    this.#ops?.push(op);
  }

  // -- operations ---------------------------------------------------------------------------------

  /** Writes one of the four creates. The caller sets the owner in the result. */
  create(request: WriteRequest, creation: Creation): EncodedOp {
    const out = this.#out;
    const { type, pathAt, pathBytes, dataBytes } = request;
    const { sequence, acl, parentCVersion } = creation;
    const suffixBytes = sequence === null ? 0 : sequenceBytes(sequence);
    const at = out.offset + LENGTH_BYTES;
    const dataPartBytes = LENGTH_BYTES + Math.max(dataBytes, 0);
    if (sequence === null) {
      this.#copy(request, pathAt - LENGTH_BYTES, LENGTH_BYTES + pathBytes + dataPartBytes);
    } else {
      out.writeInt(pathBytes + suffixBytes);
      this.#copy(request, pathAt, pathBytes);
      this.#writeSequence(sequence, suffixBytes);
      this.#copy(request, pathAt + pathBytes, dataPartBytes);
    }
    this.#writeAcl(acl);
    if (type === OpCode.create || type === OpCode.create2) out.writeBool(creation.isEphemeral);
    out.writeInt(parentCVersion);
    if (type === OpCode.createTTL) out.writeLong(request.ttl);
    const op =
      sequence === null
        ? this.#opOf(request, at)
        : new EncodedOp(type, this.#memory, at, pathBytes + suffixBytes, dataBytes);
    op.acl = acl;
    op.value = parentCVersion;
    return op;
  }

  /** Replaces the `parentCVersion` of a create that `endOp` has added to the present multi. */
  setParentCVersion(create: EncodedOp, parentCVersion: number): void {
    const { view } = this.#memory;
    const start = create.pathAt - LENGTH_BYTES;
    const end = start + view.getInt32(start - LENGTH_BYTES);
    // Only the long of a TTL follows this int.
    view.setInt32(end - 4 - (create.type === OpCode.createTTL ? 8 : 0), parentCVersion);
    create.value = parentCVersion;
  }

  /** Writes setData or reconfig, with the path and the data of `content`. */
  setData(content: Content, version: number): EncodedOp {
    const out = this.#out;
    const { pathAt, pathBytes, dataBytes } = content;
    out.writeInt(pathBytes);
    const at = out.offset;
    this.#copy(content, pathAt, pathBytes + LENGTH_BYTES + Math.max(dataBytes, 0));
    out.writeInt(version);
    const op = this.#opOf(content, at);
    op.value = version;
    return op;
  }

  setACL(path: PathBytes, acl: readonly ACL[], version: number): EncodedOp {
    const op = this.#writePath(OpCode.setACL, path);
    this.#writeAcl(acl);
    this.#out.writeInt(version);
    op.acl = acl;
    op.value = version;
    return op;
  }

  check(path: PathBytes, version: number): EncodedOp {
    const op = this.#writePath(OpCode.check, path);
    this.#out.writeInt(version);
    op.value = version;
    return op;
  }

  /** Writes delete or deleteContainer. */
  delete(type: number, path: PathBytes): EncodedOp {
    return this.#writePath(type, path);
  }

  createSession(timeoutMs: number): EncodedOp {
    this.#out.writeInt(timeoutMs);
    return EncodedOp.withValue(OpCode.createSession, timeoutMs);
  }

  /** Writes an error in place of what was written of the current operation. */
  error(err: number): EncodedOp {
    this.#out.offset = this.#opStart;
    this.#out.writeInt(err);
    return EncodedOp.withValue(OpCode.error, err);
  }

  /**
   * Returns the operation whose path and data were written at `at`. Long data is used from the
   * request, which is kept until the reply anyway, so that it does not wait in memory twice.
   */
  #opOf(content: Content, at: number): EncodedOp {
    const { type, pathAt, pathBytes, dataBytes } = content;
    this.#isReusable = dataBytes >= LONG_DATA_BYTES && this.#ops === null;
    return this.#isReusable
      ? new EncodedOp(type, content, pathAt, pathBytes, dataBytes)
      : new EncodedOp(type, this.#memory, at, pathBytes, dataBytes);
  }

  #writePath(type: number, path: PathBytes): EncodedOp {
    const { pathAt, pathBytes } = path;
    this.#out.writeInt(pathBytes);
    const at = this.#out.offset;
    this.#copy(path, pathAt, pathBytes);
    return new EncodedOp(type, this.#memory, at, pathBytes);
  }

  /**
   * Writes the number of a sequential node in ten characters, zero-padded. The counter of a parent
   * is negative if an early version of Apache's server let it overflow; the sign counts towards the
   * width.
   */
  #writeSequence(number: number, bytes: number): void {
    const out = this.#out;
    out.reserve(bytes);
    const { view } = this.#memory;
    let rest = Math.abs(number);
    for (let at = out.offset + bytes - 1; at >= out.offset; at--) {
      view.setUint8(at, ZERO + (rest % 10));
      rest = Math.trunc(rest / 10);
    }
    if (number < 0) view.setUint8(out.offset, MINUS);
    out.offset += bytes;
  }

  #writeAcl(acl: readonly ACL[]): void {
    if (acl === OPEN_ACL_UNSAFE) this.#copy(this.#openAcl, 0, this.#openAcl.bytes.length);
    else writeAcl(this.#out, acl);
  }

  #copy(from: TxnMemory, start: number, bytes: number): void {
    const out = this.#out;
    out.reserve(bytes);
    if (bytes > WORD_COPY_BYTES) from.bytes.copy(out.buffer, out.offset, start, start + bytes);
    else copyWords(from.view, start, this.#memory.view, out.offset, bytes);
    out.offset += bytes;
  }

  /** Moves the transaction to more memory. Its earlier operations keep the bytes that they have. */
  #grow(usedBytes: number, neededBytes: number): Buffer {
    const start = this.#start;
    if (neededBytes - start > this.#limitBytes) throw this.#overflow();
    const grown = Buffer.allocUnsafeSlow(start + 2 * (neededBytes - start));
    this.#memory.bytes.copy(grown, start, start, usedBytes);
    this.#memory = memoryOf(grown);
    return grown;
  }

  #overflow(): JuteError {
    const reason = `a transaction has at most ${this.#limitBytes} bytes`;
    return new JuteError({ code: 'OVERFLOW', offset: this.#limitBytes, field: '', reason });
  }
}

function sequenceBytes(number: number): number {
  return number > -1e9 && number < 1e10 ? SEQUENCE_BYTES : String(number).length;
}

function writeAcl(out: JuteWriter, acl: readonly ACL[]): void {
  out.writeCount(acl.length);
  for (const entry of acl) writeACL(out, entry);
}

function encodeAcl(acl: readonly ACL[]): Buffer {
  const out = new JuteWriter().reset(Buffer.alloc(EXTRA_BYTES));
  writeAcl(out, acl);
  return out.buffer.subarray(0, out.offset);
}
