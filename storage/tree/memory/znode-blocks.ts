import type { Int64, JuteWriter } from 'jute-ts';
import {
  copyFromShared,
  copyShort,
  copyToShared,
  copyWords,
  LOOP_COPY_BYTES,
  setBytes,
  WORD_COPY_BYTES,
} from '../../../lib/copy-bytes.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { isSameBytes, type PathBytes } from '../../../protocol/path-bytes.ts';
import type { EncodedOp } from '../../txn/encoded-txn.ts';
import { longAt, setLong } from '../../txn/long-view.ts';
import { PersistedOffset, type SnapshotNode } from '../node-record.ts';
import type { Arena } from './arena.ts';
import { STAT_BYTES, StatOffset } from './stat-layout.ts';
import { BlockForm, ZnodeField, type ZnodeTable } from './znode-table.ts';

const LENGTH_BYTES = 4;
/** czxid and ctime, in the place of a Stat. */
const SHORT_STAT_BYTES = 16;
/**
 * Path and data of the largest short block. A first change copies the block, and only the garbage
 * collector frees the largest ones, so a change of all znodes would need twice their memory.
 */
const MAX_SHORT_BYTES = 4096;
/** The raw owner and the links of an OwnedList, after a Stat. */
const OWNER_BYTES = 16;
const PREVIOUS_OWNED = STAT_BYTES + 8;
const NEXT_OWNED = STAT_BYTES + 12;

/** The parts of a new block that its operation does not have. */
export type NewStat = {
  /** The ephemeralOwner that clients see. */
  readonly shownOwner: Int64;
  /** zxid and time of the transaction that creates the node. */
  readonly zxid: Int64;
  readonly time: Int64;
};

/**
 * The blocks of znodes in the arena:
 *
 *   block = path bytes, data:buffer, Stat (both as in getData's reply); if the node has an owner:
 *           ephemeralOwner:long (raw), and the links of an OwnedList: previous:int, next:int
 *   short = path bytes, data:buffer, czxid:long, ctime:long
 *
 * The Stat is the one that clients see. A small node without an owner has a short block until its
 * data, ACL or children change for the first time: the rest of its Stat follows from these two
 * numbers. Most znodes are never changed, and need 52 bytes less.
 */
export class ZnodeBlocks {
  readonly #arena: Arena;
  readonly #table: ZnodeTable;
  /** The Stat of a short block; the other fields are 0. */
  readonly #stat: Buffer = Buffer.alloc(STAT_BYTES);
  readonly #statView: DataView = new DataView(this.#stat.buffer, this.#stat.byteOffset, STAT_BYTES);

  constructor(arena: Arena, table: ZnodeTable) {
    this.#arena = arena;
    this.#table = table;
  }

  // --- places ---

  /** Returns the buffer that contains the node's block. */
  buffer(slot: number): Buffer {
    return this.#arena.buffer(this.#table.get(slot, ZnodeField.ADDRESS));
  }

  /** Returns the same bytes as `buffer`, for reading numbers. */
  view(slot: number): DataView {
    return this.#arena.view(this.#table.get(slot, ZnodeField.ADDRESS));
  }

  /** Returns the offset of the path in `buffer`. */
  pathAt(slot: number): number {
    return this.#arena.offset(this.#table.get(slot, ZnodeField.ADDRESS));
  }

  /** Returns the offset of data:buffer in `buffer`. */
  dataAt(slot: number): number {
    return this.pathAt(slot) + this.#table.get(slot, ZnodeField.PATH_BYTES);
  }

  /** Returns the offset behind the data in `buffer`. */
  #dataEnd(slot: number): number {
    const address = this.#table.get(slot, ZnodeField.ADDRESS);
    const at = this.#arena.offset(address) + this.#table.get(slot, ZnodeField.PATH_BYTES);
    return at + LENGTH_BYTES + Math.max(this.#arena.view(address).getInt32(at), 0);
  }

  #isShort(slot: number): boolean {
    return this.#table.form(slot) === BlockForm.SHORT;
  }

  // --- path and data ---

  /** Returns the path as a string; `/` for the root. */
  path(slot: number): string {
    const at = this.pathAt(slot);
    const end = at + this.#table.get(slot, ZnodeField.PATH_BYTES);
    return at === end ? '/' : this.buffer(slot).toString('utf8', at, end);
  }

  /**
   * Returns whether the node's path is in bytes [offset, offset + length). The root's path is
   * empty.
   */
  isPath(slot: number, bytes: Uint8Array, offset: number, length: number): boolean {
    if (this.#table.get(slot, ZnodeField.PATH_BYTES) !== length) return false;
    const buffer = this.buffer(slot);
    const at = this.pathAt(slot);
    // Compare from the end, because the paths of siblings differ there.
    for (let i = length - 1; i >= 0; i--) {
      if (buffer[at + i] !== bytes[offset + i]) return false;
    }
    return true;
  }

  /** Returns where the path is. That of the root is empty. */
  pathBytes(slot: number): PathBytes {
    const pathBytes = this.#table.get(slot, ZnodeField.PATH_BYTES);
    return {
      bytes: this.buffer(slot),
      view: this.view(slot),
      pathAt: this.pathAt(slot),
      pathBytes,
    };
  }

  /** Like `isPath`, and faster. */
  hasPath(slot: number, { view, pathAt, pathBytes }: PathBytes): boolean {
    if (this.#table.get(slot, ZnodeField.PATH_BYTES) !== pathBytes) return false;
    return isSameBytes(this.view(slot), this.pathAt(slot), view, pathAt, pathBytes);
  }

  /** Returns a view of the data; null if the data is null. */
  data(slot: number): Buffer | null {
    const at = this.dataAt(slot);
    const length = this.view(slot).getInt32(at);
    if (length < 0) return null;
    return this.buffer(slot).subarray(at + LENGTH_BYTES, at + LENGTH_BYTES + length);
  }

  dataLength(slot: number): number {
    return Math.max(this.view(slot).getInt32(this.dataAt(slot)), 0);
  }

  /** Writes a part of the path. */
  writePath(slot: number, skippedBytes: number, writer: JuteWriter): void {
    const bytes = this.#table.get(slot, ZnodeField.PATH_BYTES) - skippedBytes;
    writer.writeInt(bytes);
    this.#copyTo(writer, slot, this.pathAt(slot) + skippedBytes, bytes);
  }

  /** Writes data:buffer. */
  writeData(slot: number, writer: JuteWriter): void {
    this.#copyTo(writer, slot, this.dataAt(slot), LENGTH_BYTES + this.dataLength(slot));
  }

  /** Writes data:buffer and Stat, as in the reply to getData. */
  writeDataAndStat(slot: number, writer: JuteWriter): void {
    const at = this.dataAt(slot);
    const bytes = LENGTH_BYTES + Math.max(this.view(slot).getInt32(at), 0);
    if (this.#isShort(slot)) {
      this.#copyTo(writer, slot, at, bytes);
      this.#writeShortStat(slot, writer);
    } else {
      this.#copyTo(writer, slot, at, bytes + STAT_BYTES);
    }
  }

  // --- the Stat ---

  /** Returns an int32 field of the Stat, at an offset in `StatOffset`. */
  statInt(slot: number, offset: number): number {
    if (!this.#isShort(slot)) return this.view(slot).getInt32(this.#dataEnd(slot) + offset);
    return offset === StatOffset.DATA_LENGTH ? this.dataLength(slot) : 0;
  }

  /** Returns a long field of the Stat, at an offset in `StatOffset`. */
  statLong(slot: number, offset: number): Int64 {
    const at = this.#dataEnd(slot);
    if (!this.#isShort(slot)) return longAt(this.view(slot), at + offset);
    if (offset === StatOffset.EPHEMERAL_OWNER) return INT64_ZERO;
    const isTime = offset === StatOffset.CTIME || offset === StatOffset.MTIME;
    return longAt(this.view(slot), isTime ? at + 8 : at);
  }

  /** Copies the Stat to the beginning of `to`. */
  copyStat(slot: number, to: DataView): void {
    if (this.#isShort(slot)) copyWords(this.#shortStat(slot), 0, to, 0, STAT_BYTES);
    else copyWords(this.view(slot), this.#dataEnd(slot), to, 0, STAT_BYTES);
  }

  /** Sets all fields of `node` to those of a znode, and writes its StatPersisted to the start of `node.stat`. */
  showPersisted(slot: number, node: SnapshotNode): void {
    const chunk = this.#table.chunk(slot);
    const record = this.#table.recordAt(slot);
    const address = chunk[record + ZnodeField.ADDRESS]!;
    const view = this.#arena.view(address);
    node.bytes = this.#arena.buffer(address);
    node.view = view;
    node.aclKey = chunk[record + ZnodeField.ACL]!;
    node.pathAt = this.#arena.offset(address);
    node.pathBytes = chunk[record + ZnodeField.PATH_BYTES]!;
    node.dataAt = node.pathAt + node.pathBytes + LENGTH_BYTES;
    node.dataBytes = view.getInt32(node.dataAt - LENGTH_BYTES);
    const at = node.dataAt + Math.max(node.dataBytes, 0);
    const { stat } = node;
    const form = this.#table.form(slot);
    if (form === BlockForm.SHORT) {
      copyInt64(view, at, stat, StatOffset.CZXID);
      copyInt64(view, at, stat, PersistedOffset.MZXID);
      copyInt64(view, at, stat, PersistedOffset.PZXID);
      copyInt64(view, at + 8, stat, StatOffset.CTIME);
      copyInt64(view, at + 8, stat, PersistedOffset.MTIME);
      stat.setInt32(StatOffset.VERSION, 0);
      stat.setInt32(PersistedOffset.AVERSION, 0);
    } else {
      // The fields from czxid to aversion have the same offsets in Stat and StatPersisted.
      copyWords(view, at, stat, 0, PersistedOffset.EPHEMERAL_OWNER);
      copyInt64(view, at + StatOffset.PZXID, stat, PersistedOffset.PZXID);
    }
    stat.setInt32(PersistedOffset.CVERSION, chunk[record + ZnodeField.CVERSION]!);
    const owner = form === BlockForm.OWNED ? longAt(view, at + STAT_BYTES) : INT64_ZERO;
    setLong(stat, PersistedOffset.EPHEMERAL_OWNER, owner);
  }

  writeStat(slot: number, writer: JuteWriter): void {
    if (this.#isShort(slot)) this.#writeShortStat(slot, writer);
    else this.#copyTo(writer, slot, this.#dataEnd(slot), STAT_BYTES);
  }

  #writeShortStat(slot: number, writer: JuteWriter): void {
    this.#shortStat(slot);
    writer.reserve(STAT_BYTES);
    setBytes(writer.buffer, this.#stat, writer.offset);
    writer.offset += STAT_BYTES;
  }

  #shortStat(slot: number): DataView {
    const from = this.view(slot);
    const at = this.#dataEnd(slot);
    const stat = this.#statView;
    const zxidHi = from.getInt32(at);
    const zxidLo = from.getInt32(at + 4);
    const timeHi = from.getInt32(at + 8);
    const timeLo = from.getInt32(at + 12);
    stat.setInt32(StatOffset.CZXID, zxidHi);
    stat.setInt32(StatOffset.CZXID + 4, zxidLo);
    stat.setInt32(StatOffset.MZXID, zxidHi);
    stat.setInt32(StatOffset.MZXID + 4, zxidLo);
    stat.setInt32(StatOffset.CTIME, timeHi);
    stat.setInt32(StatOffset.CTIME + 4, timeLo);
    stat.setInt32(StatOffset.MTIME, timeHi);
    stat.setInt32(StatOffset.MTIME + 4, timeLo);
    stat.setInt32(StatOffset.DATA_LENGTH, this.dataLength(slot));
    stat.setInt32(StatOffset.PZXID, zxidHi);
    stat.setInt32(StatOffset.PZXID + 4, zxidLo);
    return stat;
  }

  /**
   * Returns the offset of the Stat in `view`, for changing it. Call `view` afterwards, because the
   * node may get another block.
   */
  statToChange(slot: number): number {
    if (this.#isShort(slot)) this.#expand(slot);
    return this.#dataEnd(slot);
  }

  // --- owners ---

  /** Returns the raw ephemeralOwner; 0 if there is none. */
  owner(slot: number): Int64 {
    if (this.#table.form(slot) !== BlockForm.OWNED) return INT64_ZERO;
    return longAt(this.view(slot), this.#dataEnd(slot) + STAT_BYTES);
  }

  previousOwned(slot: number): number {
    return this.view(slot).getInt32(this.#dataEnd(slot) + PREVIOUS_OWNED);
  }

  setPreviousOwned(slot: number, previous: number): void {
    this.view(slot).setInt32(this.#dataEnd(slot) + PREVIOUS_OWNED, previous);
  }

  nextOwned(slot: number): number {
    return this.view(slot).getInt32(this.#dataEnd(slot) + NEXT_OWNED);
  }

  setNextOwned(slot: number, next: number): void {
    this.view(slot).setInt32(this.#dataEnd(slot) + NEXT_OWNED, next);
  }

  // --- changes ---

  /** Creates the block of a new record. The node is in no OwnedList. */
  create(slot: number, op: EncodedOp, { shownOwner, zxid, time }: NewStat): void {
    const { pathBytes, dataLength: dataBytes, owner } = op;
    const isOwned = owner.hi !== 0 || owner.lo !== 0;
    const contentBytes = pathBytes + LENGTH_BYTES + dataBytes;
    const form = isOwned ? BlockForm.OWNED : unchangedForm(contentBytes);
    const arena = this.#arena;
    const address = arena.allocate(contentBytes + statBytesOf(form));
    this.#table.set(slot, ZnodeField.ADDRESS, address);
    this.#table.set(slot, ZnodeField.PATH_BYTES, pathBytes);
    this.#table.setForm(slot, form);
    const view = arena.view(address);
    const pathAt = arena.offset(address);
    const statAt = pathAt + contentBytes;
    this.#copyFrom(op, op.pathAt, address, pathAt, statAt - pathAt);
    setLong(view, statAt, zxid);
    setLong(view, statAt + 8, time);
    if (form === BlockForm.SHORT) return;
    copyWords(this.#shortStat(slot), 0, view, statAt, STAT_BYTES);
    if (!isOwned) return;
    setLong(view, statAt + StatOffset.EPHEMERAL_OWNER, shownOwner);
    setLong(view, statAt + STAT_BYTES, owner);
  }

  /**
   * Creates the block of a persisted node. Sets the Stat except for the owner that clients see and
   * the fields that depend on the children. This is a single function that copies word by word,
   * because a load may call it millions of times.
   */
  createPersisted(slot: number, node: SnapshotNode): void {
    const { bytes, view: from, pathAt, pathBytes, stat, statAt } = node;
    const arena = this.#arena;
    const dataBytes = Math.max(node.dataBytes, 0);
    const contentBytes = pathBytes + LENGTH_BYTES + dataBytes;
    const form = formOf(stat, statAt, contentBytes);
    const address = arena.allocate(contentBytes + statBytesOf(form));
    this.#table.set(slot, ZnodeField.ADDRESS, address);
    this.#table.set(slot, ZnodeField.PATH_BYTES, pathBytes);
    this.#table.setForm(slot, form);
    const to = arena.view(address);
    const at = arena.offset(address);
    if (contentBytes > WORD_COPY_BYTES) {
      copyToShared(bytes.subarray(pathAt, pathAt + contentBytes), arena.buffer(address), at);
    } else {
      copyWords(from, pathAt, to, at, contentBytes);
    }
    const toStat = at + contentBytes;
    if (form === BlockForm.SHORT) {
      copyInt64(stat, statAt + StatOffset.CZXID, to, toStat);
      copyInt64(stat, statAt + StatOffset.CTIME, to, toStat + 8);
      return;
    }
    copyWords(stat, statAt, to, toStat, StatOffset.EPHEMERAL_OWNER);
    to.setInt32(toStat + StatOffset.CVERSION, 2 * stat.getInt32(statAt + PersistedOffset.CVERSION));
    to.setInt32(toStat + StatOffset.EPHEMERAL_OWNER, 0);
    to.setInt32(toStat + StatOffset.EPHEMERAL_OWNER + 4, 0);
    to.setInt32(toStat + StatOffset.DATA_LENGTH, dataBytes);
    to.setInt32(toStat + StatOffset.NUM_CHILDREN, 0);
    copyWords(stat, statAt + PersistedOffset.PZXID, to, toStat + StatOffset.PZXID, 8);
    if (form === BlockForm.OWNED) {
      copyWords(stat, statAt + PersistedOffset.EPHEMERAL_OWNER, to, toStat + STAT_BYTES, 8);
    }
  }

  /**
   * Replaces the data by that of an operation. In the Stat, only dataLength changes. Returns the
   * same as `statToChange`.
   */
  setData(slot: number, op: EncodedOp): number {
    if (this.#isShort(slot)) this.#expand(slot);
    const arena = this.#arena;
    const old = this.#table.get(slot, ZnodeField.ADDRESS);
    const oldStat = this.#dataEnd(slot);
    const pathBytes = this.#table.get(slot, ZnodeField.PATH_BYTES);
    const dataBytes = op.dataLength;
    const tailBytes = statBytesOf(this.#table.form(slot));
    const blockBytes = pathBytes + LENGTH_BYTES + dataBytes + tailBytes;
    const address = arena.fits(old, blockBytes) ? old : arena.allocate(blockBytes);
    const view = arena.view(address);
    const start = arena.offset(address);
    const stat = start + pathBytes + LENGTH_BYTES + dataBytes;
    if (address === old) {
      // The Stat must be moved before the data is written, which may overwrite it.
      if (stat !== oldStat) arena.buffer(old).copyWithin(stat, oldStat, oldStat + tailBytes);
    } else {
      copyWords(arena.view(old), oldStat, view, stat, tailBytes);
      copyWords(arena.view(old), arena.offset(old), view, start, pathBytes);
      arena.free(old);
      this.#table.set(slot, ZnodeField.ADDRESS, address);
    }
    const from = op.dataAt - LENGTH_BYTES;
    this.#copyFrom(op, from, address, start + pathBytes, LENGTH_BYTES + dataBytes);
    view.setInt32(stat + StatOffset.DATA_LENGTH, dataBytes);
    return stat;
  }

  /** Copies bytes of an operation from `start` on to the position `at` of a block. */
  #copyFrom(op: EncodedOp, start: number, address: number, at: number, bytes: number): void {
    const arena = this.#arena;
    if (bytes <= WORD_COPY_BYTES) copyWords(op.view, start, arena.view(address), at, bytes);
    else copyToShared(op.bytes.subarray(start, start + bytes), arena.buffer(address), at);
  }

  /** Replaces a short block by one with a Stat. */
  #expand(slot: number): void {
    const arena = this.#arena;
    const old = this.#table.get(slot, ZnodeField.ADDRESS);
    const start = arena.offset(old);
    const contentBytes = this.#dataEnd(slot) - start;
    const stat = this.#shortStat(slot);
    const address = arena.allocate(contentBytes + STAT_BYTES);
    const at = arena.offset(address);
    if (contentBytes > WORD_COPY_BYTES) {
      arena.buffer(old).copy(arena.buffer(address), at, start, start + contentBytes);
    } else {
      copyWords(arena.view(old), start, arena.view(address), at, contentBytes);
    }
    copyWords(stat, 0, arena.view(address), at + contentBytes, STAT_BYTES);
    arena.free(old);
    this.#table.set(slot, ZnodeField.ADDRESS, address);
    this.#table.setForm(slot, BlockForm.FULL);
  }

  /** Frees the block before its record is released. */
  free(slot: number): void {
    this.#arena.free(this.#table.get(slot, ZnodeField.ADDRESS));
  }

  /** Writes `bytes` bytes of the node's block that begin at `start` in its buffer. */
  #copyTo(writer: JuteWriter, slot: number, start: number, bytes: number): void {
    writer.reserve(bytes);
    const { buffer, offset } = writer;
    const address = this.#table.get(slot, ZnodeField.ADDRESS);
    if (bytes > LOOP_COPY_BYTES) {
      copyFromShared(new Uint8Array(this.#arena.memory(address), start, bytes), buffer, offset);
    } else {
      copyShort(this.#arena.buffer(address), start, buffer, offset, bytes);
    }
    writer.offset += bytes;
  }
}

function copyInt64(from: DataView, start: number, to: DataView, at: number): void {
  to.setInt32(at, from.getInt32(start, true), true);
  to.setInt32(at + 4, from.getInt32(start + 4, true), true);
}

function statBytesOf(form: number): number {
  if (form === BlockForm.SHORT) return SHORT_STAT_BYTES;
  return form === BlockForm.OWNED ? STAT_BYTES + OWNER_BYTES : STAT_BYTES;
}

/** Returns the form of the block of a node with this StatPersisted. */
function formOf(stat: DataView, at: number, contentBytes: number): number {
  const { CZXID, MZXID, CTIME, MTIME, VERSION } = StatOffset;
  const { CVERSION, AVERSION, EPHEMERAL_OWNER, PZXID } = PersistedOffset;
  const zxidHi = stat.getInt32(at + CZXID);
  const zxidLo = stat.getInt32(at + CZXID + 4);
  const owner = stat.getInt32(at + EPHEMERAL_OWNER) | stat.getInt32(at + EPHEMERAL_OWNER + 4);
  if (owner !== 0) return BlockForm.OWNED;
  const differences =
    (stat.getInt32(at + MZXID) ^ zxidHi) |
    (stat.getInt32(at + MZXID + 4) ^ zxidLo) |
    (stat.getInt32(at + PZXID) ^ zxidHi) |
    (stat.getInt32(at + PZXID + 4) ^ zxidLo) |
    (stat.getInt32(at + CTIME) ^ stat.getInt32(at + MTIME)) |
    (stat.getInt32(at + CTIME + 4) ^ stat.getInt32(at + MTIME + 4)) |
    stat.getInt32(at + VERSION) |
    stat.getInt32(at + CVERSION) |
    stat.getInt32(at + AVERSION);
  return differences === 0 ? unchangedForm(contentBytes) : BlockForm.FULL;
}

/** Returns the form of the block of a node that has no owner, and was never changed. */
function unchangedForm(contentBytes: number): number {
  return contentBytes <= MAX_SHORT_BYTES ? BlockForm.SHORT : BlockForm.FULL;
}
