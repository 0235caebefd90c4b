/**
 * Format in which the LMDB store packs records, big-endian:
 *
 *     list  = change*                              changes of a transaction, in order
 *     change = what:byte hi:int lo:int [length:int bytes]     what: the table; with bit 7 set, a removal, without bytes;
 *                                                             in lists that are read, with bit 6 set, a whole block
 *     block = entry*                               small records whose keys differ in the last four bits only
 *     entry = key:byte length:int bytes            key: those four bits; ascending
 */
import { copyLong } from '../../lib/copy-bytes.ts';
import { viewOf } from '../../lib/view-of.ts';
import type { CheckpointTable, VisitRecord } from '../ports.ts';

/** Number of keys in a block. With records of about 200 bytes a block fills a page. */
export const BLOCK_KEYS = 16;

const REMOVAL = 0x80;
const BLOCK = 0x40;
const PUT_HEAD_BYTES = 13;
export const REMOVAL_BYTES = 9;
const ENTRY_HEAD_BYTES = 5;

/** Packed bytes that do not match the grammar. */
export class DamagedPackError extends Error {
  override readonly name: string = 'DamagedPackError';
}

/** Bytes before the record in a change that stores one. */
export function putBytes(recordBytes: number): number {
  return PUT_HEAD_BYTES + recordBytes;
}

/** Writes a change that stores bytes [start, end), and returns the offset after it. */
export function writePut(
  list: Buffer,
  at: number,
  table: CheckpointTable,
  hi: number,
  lo: number,
  bytes: Buffer,
  start: number,
  end: number,
): number {
  writeHead(list, at, table, hi, lo, end - start);
  bytes.copy(list, at + PUT_HEAD_BYTES, start, end);
  return at + PUT_HEAD_BYTES + end - start;
}

/**
 * Like `writePut`, for all records of a packed block, into shared memory; hi and lo are the first
 * key of its range.
 */
export function writeBlock(
  list: Buffer,
  at: number,
  table: CheckpointTable,
  hi: number,
  lo: number,
  block: Buffer,
): number {
  writeHead(list, at, table | BLOCK, hi, lo, block.length);
  copyLong(block, list, at + PUT_HEAD_BYTES);
  return at + PUT_HEAD_BYTES + block.length;
}

function writeHead(
  list: Buffer,
  at: number,
  what: number,
  hi: number,
  lo: number,
  bytes: number,
): void {
  list[at] = what;
  list.writeInt32BE(hi, at + 1);
  list.writeInt32BE(lo, at + 5);
  list.writeInt32BE(bytes, at + 9);
}

/** Writes a change that removes a record, and returns the offset after it. */
export function writeRemoval(
  list: Buffer,
  at: number,
  table: CheckpointTable,
  hi: number,
  lo: number,
): number {
  list[at] = table | REMOVAL;
  list.writeInt32BE(hi, at + 1);
  list.writeInt32BE(lo, at + 5);
  return at + REMOVAL_BYTES;
}

/** Called for each change of a list; `start` is −1 for a removal. */
export type VisitChange = (
  table: CheckpointTable,
  hi: number,
  lo: number,
  start: number,
  end: number,
) => void;

/** Reads a list. @throws DamagedPackError */
export function readChanges(list: Buffer, visit: VisitChange): void {
  scan(list, (what, hi, lo, start, end) => {
    visit((what & ~REMOVAL) as CheckpointTable, hi, lo, start, end);
  });
}

/**
 * Reads a list that has only stored records and blocks, all of one table.
 *
 * @param isIntact whether all records are known to match their checksums
 * @throws DamagedPackError
 */
export function readPuts(list: Buffer, visit: VisitRecord, isIntact = false): void {
  const view = viewOf(list);
  scan(list, (what, hi, lo, start, end) => {
    if (start < 0) throw new DamagedPackError('a list of records contains a removal');
    if ((what & BLOCK) === 0) {
      visit(hi, lo, list, start, end, isIntact);
      return;
    }
    for (let at = start; at < end;) {
      const next = entryEnd(view, at, end);
      visit(hi, lo | view.getUint8(at), list, at + ENTRY_HEAD_BYTES, next, isIntact);
      at = next;
    }
  });
}

function scan(
  list: Buffer,
  visit: (what: number, hi: number, lo: number, start: number, end: number) => void,
): void {
  const view = viewOf(list);
  const { length } = list;
  for (let at = 0; at < length;) {
    const what = view.getUint8(at);
    const isRemoval = (what & REMOVAL) !== 0;
    const start = at + (isRemoval ? REMOVAL_BYTES : PUT_HEAD_BYTES);
    if (start > length) throw new DamagedPackError('a list of changes is truncated');
    const bytes = isRemoval ? 0 : view.getInt32(at + 9);
    const end = start + bytes;
    if (bytes < 0 || end > length) throw new DamagedPackError('a list of changes is truncated');
    visit(what, view.getInt32(at + 1), view.getInt32(at + 5), isRemoval ? -1 : start, end);
    at = end;
  }
}

/** Position of a record in a buffer. */
export type RecordSpan = { readonly bytes: Buffer; readonly start: number; readonly end: number };

/** Size above which a reader does not keep a record in memory, but reads it when it is needed. */
export const MAX_HELD_BYTES: number = 128 << 10;

/** Returns a place that calls `read` at each access to its bytes. */
export function deferredSpan(read: () => Buffer, start: number, end: number): RecordSpan {
  return {
    get bytes(): Buffer {
      return read();
    },
    start,
    end,
  };
}

/** Records of a block by the last four bits of their keys; null marks a record to remove. */
export type BlockRecords = (RecordSpan | null | undefined)[];

/**
 * Adds the records of a packed block that `records` does not contain yet. @throws DamagedPackError
 */
export function readBlock(block: Buffer, records: BlockRecords): void {
  const view = viewOf(block);
  for (let at = 0; at < block.length;) {
    const end = entryEnd(view, at, block.length);
    const key = view.getUint8(at);
    if (records[key] === undefined)
      records[key] = { bytes: block, start: at + ENTRY_HEAD_BYTES, end };
    at = end;
  }
}

/** Checks the entry of a block that begins at `at`, and returns its end. */
function entryEnd(view: DataView, at: number, blockEnd: number): number {
  const start = at + ENTRY_HEAD_BYTES;
  const length = start <= blockEnd && view.getUint8(at) < BLOCK_KEYS ? view.getInt32(at + 1) : -1;
  if (length < 0 || start + length > blockEnd) throw new DamagedPackError('a block is truncated');
  return start + length;
}

/** Packs the records of at most `limitBytes` into a block; null if there are none. */
export function packBlock(records: BlockRecords, limitBytes: number): Buffer | null {
  let bytes = 0;
  for (let key = 0; key < BLOCK_KEYS; key++) {
    const place = records[key];
    if (isPacked(place, limitBytes)) bytes += ENTRY_HEAD_BYTES + place.end - place.start;
  }
  if (bytes === 0) return null;
  const block = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (let key = 0; key < BLOCK_KEYS; key++) {
    const place = records[key];
    if (!isPacked(place, limitBytes)) continue;
    block[at] = key;
    block.writeInt32BE(place.end - place.start, at + 1);
    at += ENTRY_HEAD_BYTES;
    at += place.bytes.copy(block, at, place.start, place.end);
  }
  return block;
}

function isPacked(place: RecordSpan | null | undefined, limitBytes: number): place is RecordSpan {
  return place !== null && place !== undefined && place.end - place.start <= limitBytes;
}
