import { type Int64, JuteError } from 'jute-ts';
import { viewOf } from '../../lib/view-of.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { compareInt64, int64ToNumber } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { ROOT_PATH } from '../../protocol/path.ts';
import { isSamePath, pathText } from '../../protocol/path-bytes.ts';
import { OPEN_ACL_UNSAFE } from '../../protocol/permission.ts';
import { isCounterChild } from '../../protocol/raising.ts';
import { isCreate } from '../../protocol/write-request.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { adler32Of } from '../../storage/adler32.ts';
import type { ChangeOp } from '../../storage/history-types.ts';
import {
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  TXN_HEADER_BYTES,
  TXN_TYPE_OFFSET,
  TXN_ZXID_OFFSET,
} from '../../storage/log/txn-log-format.ts';
import { RecoveryError } from '../../storage/recovery-error.ts';
import type { EncodedOp, EncodedTxn } from '../../storage/txn/encoded-txn.ts';
import { longAt } from '../../storage/txn/long-view.ts';
import { UnsupportedTxnError } from '../../storage/txn/txn-codec.ts';
import { TxnScanner } from '../../storage/txn/txn-scanner.ts';
import { type FileSource, filesChanged, withFile } from './history-files.ts';
import { type LogBlock, listedCount, timeOf } from './log-index.ts';
import type { PathFilter } from './path-filter.ts';

/** The header of a logged transaction. */
export type TxnFacts = {
  readonly zxid: Zxid;
  readonly wallMs: number;
  readonly session: Int64;
  readonly type: number;
};

/** An operation that has changed a znode. */
export type LoggedOp<Data = Buffer | null> = {
  readonly txn: TxnFacts;
  readonly op: ChangeOp;
  readonly path: string;
  /** Of a create or set; a copy. */
  readonly data: Data;
  /** Of a create or acl. */
  readonly acl: readonly ACL[];
  /** The raw ephemeralOwner of a create. */
  readonly owner: Int64;
  /** See `EncodedOp.value`. */
  readonly value: number;
  /** Of a create: the first version of the znode. Of a set: the version without a jump. */
  readonly version: number;
  /** Whether the znode only raises the counter of its parent. */
  readonly isHelper: boolean;
};

/** The `value` of a create before Apache ZooKeeper 3.4, which did not name the parent's counter. */
export const UNNUMBERED = -1;

/** Zxids above `after` and up to `upTo`. */
export type ZxidRange = { readonly after: Zxid; readonly upTo: Zxid };

/**
 * Reads one block at a time into one buffer. A transaction is identified by its position there,
 * and is decoded only on request.
 */
export class BlockReader {
  readonly #source: FileSource;
  readonly #scanner = new TxnScanner();
  #bytes: Buffer = Buffer.alloc(0);
  #view: DataView = viewOf(this.#bytes);
  #block: LogBlock | null = null;

  constructor(source: FileSource) {
    this.#source = source;
  }

  /**
   * Reads a block, and returns the positions of its transactions within a range, oldest first. They
   * are valid until the next call.
   */
  async load(block: LogBlock, range: ZxidRange): Promise<number[]> {
    if (this.#block !== block) await this.#read(block);
    const { first, last } = block;
    const view = this.#view;
    const from = Math.max(first.lo >>> 0, counterIn(first.hi, range.after) + 1);
    const to = counterIn(first.hi, range.upTo);
    const positions: number[] = [];
    let counter = -1;
    for (let entry = 0; entry < block.bytes;) {
      const at = entry + ENTRY_PREFIX_BYTES;
      const length = at + TXN_HEADER_BYTES > block.bytes ? 0 : view.getInt32(at - 4);
      entry += length + ENTRY_OVERHEAD_BYTES;
      if (length < TXN_HEADER_BYTES || entry > block.bytes) throw filesChanged(block.file);
      counter = view.getUint32(at + TXN_ZXID_OFFSET + 4);
      if (counter >= from && counter <= to) positions.push(at);
    }
    if (counter !== last.lo >>> 0) throw filesChanged(block.file);
    return positions;
  }

  async #read(block: LogBlock): Promise<void> {
    this.#block = null;
    if (this.#bytes.length < block.bytes) {
      // Blocks differ a little in size.
      this.#bytes = Buffer.allocUnsafeSlow(Math.ceil(block.bytes * 1.125));
      this.#view = viewOf(this.#bytes);
    }
    const bytes = await withFile(block.file, this.#source, (file) =>
      file.read(this.#bytes, 0, block.bytes, block.offset),
    );
    if (bytes < block.bytes) throw filesChanged(block.file);
    this.#block = block;
  }

  zxidAt(at: number): Zxid {
    return longAt(this.#view, at + TXN_ZXID_OFFSET);
  }

  wallMsAt(at: number): number {
    return timeOf(this.#view, at);
  }

  typeAt(at: number): number {
    return this.#view.getInt32(at + TXN_TYPE_OFFSET);
  }

  bytesAt(at: number): number {
    return this.#view.getInt32(at - 4);
  }

  /** Returns whether a transaction, or an operation of a multi, has failed with this error. */
  failsWith(at: number, code: number): boolean {
    const view = this.#view;
    const [type, end] = [this.typeAt(at), at + this.bytesAt(at)];
    let next = at + TXN_HEADER_BYTES + 4;
    if (next > end || (type !== OpCode.error && type !== OpCode.multi)) return false;
    if (type === OpCode.error) return view.getInt32(next - 4) === code;
    for (let left = view.getInt32(next - 4); left > 0 && next + 12 <= end; left--) {
      if (view.getInt32(next) === OpCode.error && view.getInt32(next + 8) === code) return true;
      next += 8 + Math.max(view.getInt32(next + 4), 0);
    }
    return false;
  }

  factsAt(at: number): TxnFacts {
    const session = longAt(this.#view, at);
    return { zxid: this.zxidAt(at), wallMs: this.wallMsAt(at), session, type: this.typeAt(at) };
  }

  /**
   * Returns the operations of a transaction that the filter selects, in their order. A failed multi
   * has none. A create without data and the set that follows it are one create.
   *
   * @throws RecoveryError BAD_TXN
   */
  opsAt(at: number, filter: PathFilter): readonly LoggedOp[] {
    if (!this.#mayMatch(at, filter)) return NO_OPS;
    const { header, type, op, ops } = this.#scan(at);
    if (ops.some((part) => part.type === OpCode.error)) return NO_OPS;
    const wallMs = int64ToNumber(header.time);
    const txn = { zxid: header.zxid, wallMs, session: header.clientId, type };
    const selected: LoggedOp[] = [];
    const parts = type === OpCode.multi || type === OpCode.closeSession ? ops : [op];
    for (let i = 0; i < parts.length; i++) {
      const part = parts[i]!;
      const kind = changeOpOf(part.type);
      if (kind === null || !filter(part.type, part.view, part.pathAt, part.pathBytes)) continue;
      if (!isFirstData(parts, i)) selected.push(loggedOp(txn, kind, parts, i));
    }
    return selected;
  }

  /** Looks at the paths where they lie. What it does not understand is left to the scanner. */
  #mayMatch(at: number, filter: PathFilter): boolean {
    const view = this.#view;
    const type = view.getInt32(at + TXN_TYPE_OFFSET);
    const end = at + view.getInt32(at - 4);
    let next = at + TXN_HEADER_BYTES;
    if (type === OpCode.createSession || type === OpCode.error) return false;
    if (type === OpCode.closeSession) {
      next += 4;
      for (let left = listedCount(view, at, end - at); left > 0; left--) {
        if (this.#mayMatchPath(OpCode.delete, next, end, filter)) return true;
        next += 4 + view.getInt32(next);
      }
      return false;
    }
    if (type !== OpCode.multi) return this.#mayMatchPath(type, next, end, filter);
    if (next + 4 > end) return true;
    next += 4;
    for (let left = view.getInt32(next - 4); left > 0; left--) {
      if (next + 8 > end) return true;
      const partType = view.getInt32(next);
      if (partType === OpCode.error) return false;
      if (this.#mayMatchPath(partType, next + 8, end, filter)) return true;
      next += 8 + Math.max(view.getInt32(next + 4), 0);
    }
    return false;
  }

  #mayMatchPath(type: number, at: number, end: number, filter: PathFilter): boolean {
    if (type === OpCode.check) return false;
    const length = at + 4 > end ? -1 : this.#view.getInt32(at);
    if (length < 0 || at + 4 + length > end || changeOpOf(type) === null) return true;
    return filter(type, this.#view, at + 4, length);
  }

  #scan(at: number): EncodedTxn {
    const { file, offset } = this.#block!;
    const length = this.#view.getInt32(at - 4);
    if (adler32Of(this.#view, at, length) !== this.#view.getInt32(at - 8)) throw filesChanged(file);
    try {
      return this.#scanner.scan(this.#bytes, at, at + length);
    } catch (error) {
      if (!(error instanceof JuteError || error instanceof UnsupportedTxnError)) throw error;
      throw new RecoveryError({
        code: 'BAD_TXN',
        file: file.path,
        offset: offset + at - ENTRY_PREFIX_BYTES,
        problem: `a txn is intact but cannot be read: ${error.message}`,
        remedy: 'a later version of the server may have written it: use that version',
        cause: error,
      });
    }
  }
}

const NO_OPS: readonly LoggedOp[] = [];

/** Returns the blocks that have transactions within a range. */
export function blocksWithin(blocks: readonly LogBlock[], range: ZxidRange): LogBlock[] {
  return blocks.filter(
    ({ first, last }) =>
      compareInt64(last, range.after) > 0 && compareInt64(first, range.upTo) <= 0,
  );
}

/** Returns a number that compares with the counters of an epoch as `zxid` does with its zxids. */
function counterIn(epoch: number, zxid: Zxid): number {
  if (zxid.hi === epoch) return zxid.lo >>> 0;
  return zxid.hi < epoch ? -1 : 2 ** 32;
}

/** Returns what a type of operation does to a znode; null if nothing, or if it is unknown. */
export function changeOpOf(type: number): ChangeOp | null {
  if (type === OpCode.setData || type === OpCode.reconfig) return 'set';
  if (type === OpCode.delete || type === OpCode.deleteContainer) return 'delete';
  if (type === OpCode.setACL) return 'acl';
  return isCreate(type) ? 'create' : null;
}

export function isCreateOrDelete(type: number): boolean {
  const op = changeOpOf(type);
  return op === 'create' || op === 'delete';
}

/** A leader writes a raised number as two operations; see `prepareRaisingMulti`. */
function loggedOp(txn: TxnFacts, op: ChangeOp, parts: readonly EncodedOp[], i: number): LoggedOp {
  const part = parts[i]!;
  const { owner, value } = part;
  const path = pathText(part) || ROOT_PATH;
  const content = isFirstData(parts, i + 1) ? parts[i + 1]! : part;
  const view = content.data;
  const data = view === null ? null : Buffer.from(view);
  const before = partBefore(parts, i, OpCode.setData);
  const versioned = before?.type === OpCode.check ? before : content;
  const version = isCreate(versioned.type) ? 0 : versioned.value;
  const created = partBefore(parts, op === 'create' ? i + 1 : i, OpCode.delete);
  const isHelper = created !== null && isCreate(created.type) && isCounterChild(path);
  return { txn, op, path, data, acl: part.acl ?? OPEN_ACL_UNSAFE, owner, value, version, isHelper };
}

function isFirstData(parts: readonly EncodedOp[], i: number): boolean {
  const before = partBefore(parts, i, OpCode.setData);
  return before !== null && isCreate(before.type) && before.dataBytes < 0;
}

/** Returns the operation before the one at `i`, if that has this type, and both have one path. */
function partBefore(parts: readonly EncodedOp[], i: number, type: number): EncodedOp | null {
  if (i === 0 || i >= parts.length || parts[i]!.type !== type) return null;
  return isSamePath(parts[i - 1]!, parts[i]!) ? parts[i - 1]! : null;
}
