import type { CheckpointTable } from '../ports.ts';
import {
  BLOCK_KEYS,
  BLOCK_SHIFT,
  type BlockRecords,
  deferredSpan,
  MAX_HELD_BYTES,
  type RecordSpan,
  readChanges,
} from './checkpoint-block.ts';

/** What lists of changes say of some blocks of a table, by name: the last word on each record. */
export type ChangedBlocks = Map<string, BlockRecords>;

/** The changes of all blocks after the last window and before `end`; null: of all that are left. */
export type ChangeWindow = { readonly blocks: ChangedBlocks; readonly end: string | null };

/** A list of changes that is read when it is needed. */
export type ChangeList = {
  read(): Buffer;
  /** The blocks of the table that it changes. */
  readonly range: BlockRange;
};

/** From the first block to the last one. */
export type BlockRange = { readonly first: string; readonly last: string };

/** About what the objects for a record and for a block take, in bytes. */
const RECORD_BYTES = 64;
const BLOCK_BYTES = 256;

/** The key of a block as four code units, which sort as the key does. */
export function blockName(hi: number, lo: number): string {
  const first = ((lo >>> BLOCK_SHIFT) << BLOCK_SHIFT) >>> 0;
  return String.fromCharCode(hi >>> 16, hi & 0xffff, first >>> 16, first & 0xffff);
}

/** What lists say of a table. The records stay in the lists. */
export function changedBlocks(lists: Iterable<Buffer>, table: CheckpointTable): ChangedBlocks {
  const blocks: ChangedBlocks = new Map();
  for (const list of lists) {
    readChanges(list, (own, hi, lo, start, end) => {
      if (own !== table) return;
      const place = start < 0 ? null : { bytes: list, start, end };
      recordsOf(blocks, blockName(hi, lo))[lo & (BLOCK_KEYS - 1)] = place;
    });
  }
  return blocks;
}

/** Which blocks of a table a list changes; null: none. */
export function changedRange(list: Buffer, table: CheckpointTable): BlockRange | null {
  let first: Key | null = null;
  let last: Key | null = null;
  readChanges(list, (own, hi, lo) => {
    if (own !== table) return;
    if (first === null || isBelow(hi, lo, first)) first = { hi, lo };
    if (last === null || isBelow(last.hi, last.lo, { hi, lo })) last = { hi, lo };
  });
  const [from, to] = [first as Key | null, last as Key | null];
  if (from === null || to === null) return null;
  return { first: blockName(from.hi, from.lo), last: blockName(to.hi, to.lo) };
}

/**
 * Reads what lists say of a table in windows, in the order of the keys: there are about
 * `limitBytes` in memory at a time, however many changes there are. A list is read again for each
 * window that it has changes of; most lists are in order.
 */
export function* changeWindows(
  lists: readonly ChangeList[],
  table: CheckpointTable,
  limitBytes: number,
): Generator<ChangeWindow> {
  for (let from: string | null = ''; from !== null;) {
    const window = readWindow(lists, { table, from, limitBytes });
    yield window;
    from = window.end;
  }
}

function readWindow(
  lists: readonly ChangeList[],
  {
    table,
    from,
    limitBytes,
  }: { readonly table: CheckpointTable; readonly from: string; readonly limitBytes: number },
): ChangeWindow {
  let blocks: ChangedBlocks = new Map();
  let end: string | null = null;
  let bytes = 0;
  for (const { range, read } of lists) {
    if (range.last < from || (end !== null && range.first >= end)) continue;
    bytes += takeOver(read, table, isBetween(from, end), blocks);
    while (bytes > limitBytes && blocks.size > 1) {
      // The second half has to wait for the next window.
      const names = [...blocks.keys()].sort();
      const kept = names.slice(0, names.length >>> 1);
      end = names[kept.length] ?? end;
      blocks = new Map(kept.map((name) => [name, recordsOf(blocks, name)]));
      bytes = sizeOf(blocks);
    }
  }
  return { blocks, end };
}

/** A key in two signed halves, which are compared as unsigned. */
export type Key = { readonly hi: number; readonly lo: number };

function isBelow(hi: number, lo: number, key: Key): boolean {
  return hi >>> 0 < key.hi >>> 0 || (hi === key.hi && lo >>> 0 < key.lo >>> 0);
}

/**
 * Whether a key is in the block `from` or behind it, and before the block `end`; null: there is no
 * end.
 */
function isBetween(from: string, end: string | null): (hi: number, lo: number) => boolean {
  const first = from === '' ? null : firstKeyOf(from);
  const after = end === null ? null : firstKeyOf(end);
  return (hi, lo) =>
    (first === null || !isBelow(hi, lo, first)) && (after === null || isBelow(hi, lo, after));
}

/** Returns the first key of the block with this name. */
export function firstKeyOf(name: string): Key {
  const half = (start: number): number =>
    (name.charCodeAt(start) << 16) | name.charCodeAt(start + 1);
  return { hi: half(0), lo: half(2) };
}

/**
 * Adds the changes of a list to `blocks`. Small records are copied, because the whole list would
 * stay in memory for them. Large ones are read again with `read`, so that a block fits any window.
 * Returns about how much memory was added.
 */
function takeOver(
  read: () => Buffer,
  table: CheckpointTable,
  isWanted: (hi: number, lo: number) => boolean,
  blocks: ChangedBlocks,
): number {
  const list = read();
  let heldBytes = 0;
  readChanges(list, (own, hi, lo, start, end) => {
    if (own !== table || start < 0 || !isWanted(hi, lo)) return;
    if (end - start <= MAX_HELD_BYTES) heldBytes += end - start;
  });
  const copy = Buffer.allocUnsafeSlow(heldBytes);
  const blockCount = blocks.size;
  let [at, recordCount] = [0, 0];
  const placeOf = (start: number, end: number): RecordSpan => {
    if (end - start > MAX_HELD_BYTES) return deferredSpan(read, start, end);
    const from = at;
    at += list.copy(copy, at, start, end);
    return { bytes: copy, start: from, end: at };
  };
  readChanges(list, (own, hi, lo, start, end) => {
    if (own !== table || !isWanted(hi, lo)) return;
    recordCount++;
    const records = recordsOf(blocks, blockName(hi, lo));
    records[lo & (BLOCK_KEYS - 1)] = start < 0 ? null : placeOf(start, end);
  });
  return heldBytes + recordCount * RECORD_BYTES + (blocks.size - blockCount) * BLOCK_BYTES;
}

function recordsOf(blocks: ChangedBlocks, name: string): BlockRecords {
  let records = blocks.get(name);
  if (records === undefined) {
    records = new Array<undefined>(BLOCK_KEYS).fill(undefined);
    blocks.set(name, records);
  }
  return records;
}

/** Bytes of the records that a window keeps in memory. */
function recordBytesOf(blocks: ChangedBlocks): number {
  let bytes = 0;
  for (const records of blocks.values()) {
    for (const place of records) {
      if (place && place.end - place.start <= MAX_HELD_BYTES) bytes += place.end - place.start;
    }
  }
  return bytes;
}

/** About what the changes take in memory. */
function sizeOf(blocks: ChangedBlocks): number {
  let recordCount = 0;
  for (const records of blocks.values()) {
    for (const place of records) if (place !== undefined) recordCount++;
  }
  return recordBytesOf(blocks) + recordCount * RECORD_BYTES + blocks.size * BLOCK_BYTES;
}
