import { copyWords, WORD_COPY_BYTES } from '../../lib/copy-bytes.ts';
import { viewOf } from '../../lib/view-of.ts';
import type { CheckpointTable } from '../ports.ts';
import {
  BLOCK_KEYS,
  type BlockRecords,
  deferredSpan,
  MAX_HELD_BYTES,
  type RecordSpan,
  readChanges,
} from './checkpoint-block.ts';

/** A key in two signed halves, which are compared as unsigned. */
export type Key = { readonly hi: number; readonly lo: number };

/** The first key of a block, and the last change of each of its records. */
export type ChangedBlock = Key & { readonly records: BlockRecords };

/** What a list changes in one table. */
export type ListSummary = {
  first: Key;
  last: Key;
  /** Memory that these changes take in a window. */
  bytes: number;
};

/** A list of changes that is read when it is needed. */
export type ChangeList = {
  readonly summary: ListSummary;
  /** Returns the list, which is valid until any list or record is read again. */
  read(): Buffer;
};

/** A change in a window: hi:int lo:int length:int, then its content. A removal has length −1. */
const HEAD_BYTES = 12;
/** Content of a record above MAX_HELD_BYTES: the index of its list, and its offset there. */
const REFERENCE_BYTES = 8;
/** Offsets in a window are int32s. */
const MAX_WINDOW_BYTES = 1 << 30;

export function isBelow(hi: number, lo: number, key: Key): boolean {
  return hi >>> 0 < key.hi >>> 0 || (hi === key.hi && lo >>> 0 < key.lo >>> 0);
}

/** Returns a summary for each table that a list changes, by table. @throws DamagedPackError */
export function summarize(list: Buffer): readonly (ListSummary | undefined)[] {
  const summaries: ListSummary[] = [];
  readChanges(list, (table, hi, lo, start, end) => {
    summaries[table] ??= { first: { hi, lo }, last: { hi, lo }, bytes: 0 };
    const summary = summaries[table];
    if (isBelow(hi, lo, summary.first)) summary.first = { hi, lo };
    else if (!isBelow(hi, lo, summary.last)) summary.last = { hi, lo };
    summary.bytes += entryBytes(start < 0 ? -1 : end - start);
  });
  return summaries;
}

/**
 * Returns the changes of a table in the order of their keys, in windows of at most `limitBytes`,
 * unless one block has more. A window is valid until the next one is requested. A list is read once for each
 * window that it may change.
 *
 * @param lists the oldest first
 */
export function* changeWindows(
  lists: readonly ChangeList[],
  table: CheckpointTable,
  limitBytes: number,
): Generator<Iterable<ChangedBlock>> {
  const bytes = lists.reduce((sum, { summary }) => sum + summary.bytes, 0);
  const window = new ChangeWindow(lists, Math.floor(Math.min(bytes, limitBytes, MAX_WINDOW_BYTES)));
  for (let from: Key | null = { hi: 0, lo: 0 }; from !== null;) {
    from = window.fill(table, from);
    yield window.blocks();
  }
}

/** The changes of a range of keys, in one buffer: an object for each would overload the heap. */
class ChangeWindow {
  readonly #lists: readonly ChangeList[];
  #bytes: Buffer;
  #view: DataView;
  #usedBytes = 0;
  #count = 0;
  /** First key after the range; null if it has no end. */
  #end: Key | null = null;

  constructor(lists: readonly ChangeList[], bytes: number) {
    this.#lists = lists;
    this.#bytes = Buffer.allocUnsafeSlow(bytes);
    this.#view = viewOf(this.#bytes);
  }

  /** Reads as many blocks as fit, from this key on. Returns the key of the next window, if any. */
  fill(table: CheckpointTable, from: Key): Key | null {
    this.#usedBytes = 0;
    this.#count = 0;
    this.#end = null;
    for (const [index, { summary }] of this.#lists.entries()) {
      const { first, last } = summary;
      if (isBelow(last.hi, last.lo, from) || this.#isBeyond(first.hi, first.lo)) continue;
      this.#take(index, table, from);
    }
    return this.#end;
  }

  *blocks(): Generator<ChangedBlock> {
    const view = this.#view;
    let block: ChangedBlock | null = null;
    for (const at of this.#sorted()) {
      const hi = view.getInt32(at);
      const lo = view.getInt32(at + 4);
      if (block === null || block.hi !== hi || block.lo !== (lo & -BLOCK_KEYS)) {
        if (block !== null) yield block;
        block = { hi, lo: lo & -BLOCK_KEYS, records: new Array<undefined>(BLOCK_KEYS) };
      }
      block.records[lo & (BLOCK_KEYS - 1)] = this.#recordAt(at);
    }
    if (block !== null) yield block;
  }

  #recordAt(at: number): RecordSpan | null {
    const length = this.#view.getInt32(at + 8);
    const start = at + HEAD_BYTES;
    if (length < 0) return null;
    if (length <= MAX_HELD_BYTES) return { bytes: this.#bytes, start, end: start + length };
    const offset = this.#view.getInt32(start + 4);
    return deferredSpan(this.#lists[this.#view.getInt32(start)]!.read, offset, offset + length);
  }

  #isBeyond(hi: number, lo: number): boolean {
    return this.#end !== null && !isBelow(hi, lo, this.#end);
  }

  #take(index: number, table: CheckpointTable, from: Key): void {
    const list = this.#lists[index]!.read();
    const listView = viewOf(list);
    readChanges(list, (own, hi, lo, start, end) => {
      if (own !== table || isBelow(hi, lo, from)) return;
      const length = start < 0 ? -1 : end - start;
      const bytes = entryBytes(length);
      for (; !this.#isBeyond(hi, lo); this.#makeSpace(hi, lo, bytes)) {
        const at = this.#usedBytes;
        if (at + bytes > this.#bytes.length) continue;
        const view = this.#view;
        view.setInt32(at, hi);
        view.setInt32(at + 4, lo);
        view.setInt32(at + 8, length);
        if (length > MAX_HELD_BYTES) {
          view.setInt32(at + HEAD_BYTES, index);
          view.setInt32(at + HEAD_BYTES + 4, start);
        } else if (length > WORD_COPY_BYTES) {
          list.copy(this.#bytes, at + HEAD_BYTES, start, end);
        } else {
          copyWords(listView, start, view, at + HEAD_BYTES, length);
        }
        this.#usedBytes += bytes;
        this.#count++;
        return;
      }
    });
  }

  /**
   * Leaves about half of the changes to the next window. Grows instead if all of them, and the new
   * one with this key and size, are in one block.
   */
  #makeSpace(hi: number, lo: number, bytes: number): void {
    const order = this.#sorted();
    const added = { hi, lo: lo & -BLOCK_KEYS };
    const keyAt = (index: number): Key => {
      const at = order[index];
      if (at === undefined) return added;
      return { hi: this.#view.getInt32(at), lo: this.#view.getInt32(at + 4) & -BLOCK_KEYS };
    };
    const first = isBelow(added.hi, added.lo, keyAt(0)) ? added : keyAt(0);
    const ends = [keyAt(order.length >>> 1), keyAt(order.length - 1), added];
    const end = ends.find((key) => isBelow(first.hi, first.lo, key));
    if (end === undefined) {
      this.#bytes = Buffer.concat([this.#bytes], 2 * this.#usedBytes + bytes);
      this.#view = viewOf(this.#bytes);
      return;
    }
    this.#end = end;
    this.#dropBeyond();
  }

  #dropBeyond(): void {
    const view = this.#view;
    let to = 0;
    for (let at = 0; at < this.#usedBytes;) {
      const bytes = entryBytes(view.getInt32(at + 8));
      if (this.#isBeyond(view.getInt32(at), view.getInt32(at + 4))) {
        this.#count--;
      } else {
        if (to < at) this.#bytes.copyWithin(to, at, at + bytes);
        to += bytes;
      }
      at += bytes;
    }
    this.#usedBytes = to;
  }

  /** Returns the offsets of the changes by key, and for one key in the order of the lists. */
  #sorted(): Int32Array {
    const view = this.#view;
    const offsets = new Int32Array(this.#count);
    let hiDifferences = 0;
    for (let i = 0, at = 0; i < offsets.length; i++, at += entryBytes(view.getInt32(at + 8))) {
      offsets[i] = at;
      hiDifferences |= view.getInt32(at) ^ view.getInt32(0);
    }
    const byLo = sortedBy(offsets, view, 4);
    return hiDifferences === 0 ? byLo : sortedBy(byLo, view, 0);
  }
}

/** Returns the size of a change in a window. */
function entryBytes(length: number): number {
  return HEAD_BYTES + (length > MAX_HELD_BYTES ? REFERENCE_BYTES : Math.max(length, 0));
}

/** A stable radix sort of offsets by the uint32 at `field` behind each. Overwrites `unsorted`. */
function sortedBy(unsorted: Int32Array, view: DataView, field: number): Int32Array {
  const { length } = unsorted;
  let offsets = unsorted;
  let keys = new Int32Array(length);
  for (let i = 0; i < length; i++) keys[i] = view.getInt32(offsets[i]! + field);
  let [nextOffsets, nextKeys]: [Int32Array, typeof keys] = [new Int32Array(length), keys.slice()];
  for (let shift = 0; shift < 32; shift += 8) {
    const starts = new Int32Array(257);
    for (let i = 0; i < length; i++) starts[((keys[i]! >>> shift) & 0xff) + 1]!++;
    if (starts.includes(length)) continue;
    for (let digit = 1; digit < 256; digit++) starts[digit]! += starts[digit - 1]!;
    for (let i = 0; i < length; i++) {
      const place = starts[(keys[i]! >>> shift) & 0xff]!++;
      nextOffsets[place] = offsets[i]!;
      nextKeys[place] = keys[i]!;
    }
    [offsets, nextOffsets, keys, nextKeys] = [nextOffsets, offsets, nextKeys, keys];
  }
  return offsets;
}
