import { existsSync, statfsSync, statSync } from 'node:fs';
import type { Transaction } from 'lmdb';
import {
  blockName,
  type ChangedBlocks,
  type ChangeList,
  type ChangeWindow,
  changedBlocks,
  changedRange,
  changeWindows,
  firstKeyOf,
} from '../checkpoint/change-overlay.ts';
import {
  BLOCK_KEYS,
  type BlockRecords,
  deferredSpan,
  MAX_HELD_BYTES,
  packBlock,
  putBytes,
  type RecordSpan,
  readBlock,
  writeBlock,
  writePut,
} from '../checkpoint/checkpoint-block.ts';
import type { CheckpointTable } from '../ports.ts';
import { blockBytesOfSync } from './block-size.ts';
import { LIST_BYTES, ListMemory } from './list-memory.ts';
import { type LmdbDatabase, LmdbEnvironment } from './lmdb-environment.ts';
import { checkSize, DamagedFileError } from './lmdb-file.ts';
import { decodeMetaRecord, encodeMetaRecord } from './lmdb-meta-record.ts';

/**
 * Size above which a record is stored separately, so that changing a small record does not write it
 * again.
 */
const PACKED_BYTES = 1024;
/**
 * Estimated size at which an LMDB transaction ends. Its sync delays the writes of a transaction log
 * on the same disk.
 */
const TRANSACTION_BYTES = 2 << 20;
/**
 * Minimum size of the lists of changes before they are folded into the blocks. They must also
 * exceed a quarter of the file. Scattered changes then affect nearly every block, so folding writes
 * the file once, and not more often.
 */
const MIN_FOLD_BYTES = 16 << 20;
/** Maximum size of the changes that are in memory while they are folded. */
const FOLDED_BYTES = 64 << 20;
/** Lists that one transaction removes. LMDB can crash on the free pages of a very large one. */
const REMOVED_LISTS = 48;
/** Free disk space required in addition to twice the expected size of a transaction. */
const SPARE_BYTES = 2 << 20;
/** Estimated size of the unchanged records of a block, with its share of the pages above it. */
const BLOCK_BYTES = 8 << 10;

/** First byte of a key. For blocks and large records, it is the number of the table. */
const META_KEY = 0;
const LIST_KEY = 0xf0;
const KEY_BYTES = 9;
/** The key of a large record has one more byte, so that it directly follows its block. */
const LARGE_KEY_BYTES = 10;

export type LmdbRecordsOptions = {
  /** Size of the lists above which they may be folded, in bytes. Default 16 MiB. */
  readonly minFoldBytes?: number;
  /**
   * Maximum size of the lists in memory, in bytes. Above it, the lists are folded whatever the size
   * of the file, because reading takes longer. Default: no limit.
   */
  readonly maxListBytes?: number;
  /** Called after values of `bytes` bytes were read and are no longer needed. */
  readonly onRead?: (bytes: number) => void;
  /**
   * Whether the file is only read. All reads then show the state at the time of opening, whatever
   * another process commits meanwhile. The files must exist, and only `meta`, `read` and `close`
   * may be used. Default false.
   */
  readonly readOnly?: boolean;
};

/**
 * The records of a checkpoint in an LMDB environment. Its keys, in order:
 *
 *     00 0…                  meta  = layout:int lastList:long, and the caller's meta
 *     table key              block = the small records of 16 keys, packed; the key is the first one
 *     table key 01           one large record
 *     f0 number              list  = changes of a commit that are not in the blocks yet
 *
 * A commit adds lists, so it writes only what has changed. Reading merges the lists with the
 * blocks. When the lists become large, `fold` moves them into the blocks, a few at a time. The
 * result of reading is the same before, during and after that. A list with a number above
 * `lastList` was never committed and is ignored.
 *
 * All functions block, so they run in a worker. They throw errors of LMDB and the system, and
 * DamagedFileError and DamagedPackError if the content is damaged.
 */
export class LmdbRecords {
  readonly #file: string;
  readonly #minFoldBytes: number;
  readonly #maxListBytes: number;
  readonly #onRead: (bytes: number) => void;
  readonly #environment: LmdbEnvironment;
  /**
   * Transaction for all reads with `readOnly`. LMDB does not reuse the pages that it sees before it
   * ends.
   */
  readonly #view: Transaction | null;
  readonly #key: Buffer = Buffer.alloc(LARGE_KEY_BYTES);
  #meta: Buffer | null = null;
  /** Number of the last committed list. */
  #lastList = 0;
  /** Number of the last written list. */
  #writtenList = 0;
  /** Size of the committed lists, and of those that belong to the next commit, in bytes. */
  #listBytes = 0;
  #newListBytes = 0;
  /**
   * Whether this is the first checkpoint. Its blocks are written directly, because they are not
   * read before there is a meta record.
   */
  #isFirst = false;

  constructor(directory: string, options: LmdbRecordsOptions = {}) {
    this.#file = `${directory}/data.mdb`;
    this.#minFoldBytes = options.minFoldBytes ?? MIN_FOLD_BYTES;
    this.#maxListBytes = options.maxListBytes ?? Infinity;
    this.#onRead = options.onRead ?? (() => {});
    const readOnly = options.readOnly ?? false;
    if (!readOnly) checkSize(this.#file);
    // LMDB creates and maps the lock file. If the disk is full, the first access to a page of it
    // ends the process (SIGBUS).
    if (!readOnly && !existsSync(`${directory}/lock.mdb`)) checkFreeSpace(directory, SPARE_BYTES);
    this.#environment = new LmdbEnvironment(directory, { readOnly });
    this.#view = readOnly ? this.#db.useReadTransaction() : null;
    const meta = this.#db.get(this.#keyOf(META_KEY, 0, 0), this.#inView() ?? {});
    if (meta !== undefined) {
      const record = decodeMetaRecord(meta);
      this.#lastList = record.lastList;
      this.#meta = record.meta;
    }
    for (const { key, value } of this.#lists()) {
      this.#writtenList = numberOf(key);
      if (this.#writtenList <= this.#lastList) this.#listBytes += value.length;
      this.#onRead(value.length);
    }
  }

  /** The meta of the last commit; null if there was none. */
  get meta(): Buffer | null {
    return this.#meta;
  }

  /** Whether the lists should be folded. */
  get shouldFold(): boolean {
    if (this.#listBytes > this.#maxListBytes) return true;
    if (this.#listBytes <= this.#minFoldBytes) return false;
    return this.#listBytes > statSync(this.#file).size / 4;
  }

  /** Prepares for the changes of one commit. */
  begin(): void {
    this.#isFirst = this.#meta === null;
    this.#newListBytes = 0;
    this.#write(0, () => {
      if (this.#isFirst) this.#removeAll();
      else this.#removeLists(this.#lastList + 1, this.#writtenList);
    });
  }

  /** Writes lists of changes. They take effect with `commit`. */
  write(lists: readonly Buffer[]): void {
    if (this.#isFirst) complete(this.#applyDirectly(lists));
    else this.#write(bytesOf(lists), () => this.#putLists(lists));
  }

  /** Writes the last lists, and commits all of them. */
  commit(lists: readonly Buffer[], meta: Buffer): void {
    if (this.#isFirst) complete(this.#applyDirectly(lists));
    this.#write(this.#isFirst ? 0 : bytesOf(lists), () => {
      if (!this.#isFirst) this.#putLists(lists);
      this.#putMeta(meta, this.#writtenList);
    });
    this.#listBytes += this.#newListBytes;
    this.#newListBytes = 0;
    this.#lastList = this.#writtenList;
    this.#meta = meta;
    this.#isFirst = false;
  }

  /**
   * Moves the lists into the blocks, one LMDB transaction per step. Each block is written once,
   * however many lists change it. The caller may stop after any step: the lists are removed last.
   *
   * @param onWindow called after the changes in memory have become garbage
   */
  *fold(onWindow: () => void = () => {}): Generator<void> {
    for (const table of TABLES) {
      for (const { blocks } of this.#changes(table, Math.min(FOLDED_BYTES, this.#maxListBytes))) {
        yield* this.#changeBlocks(table, blocks);
        onWindow();
      }
    }
    const [first] = this.#db.getKeys({ start: Buffer.from([LIST_KEY]), limit: 1 });
    // The oldest first: applying the newer ones again changes nothing.
    const last = this.#lastList;
    for (let from = first ? numberOf(first) : Infinity; from <= last; from += REMOVED_LISTS) {
      this.#write(0, () => this.#removeLists(from, Math.min(from + REMOVED_LISTS - 1, last)));
    }
    this.#listBytes = 0;
  }

  /**
   * Returns the records of a table in order, as lists of puts and blocks. A list has at most
   * `LIST_BYTES`, or a single record. It is created when it is requested, in memory that is reused
   * later; see ListMemory.
   */
  *read(table: CheckpointTable, memory: ListMemory = new ListMemory()): Generator<Buffer> {
    const output = new RecordList(table, memory);
    for (const { hi, lo, content } of this.#merged(table)) {
      if (Buffer.isBuffer(content)) {
        if (!output.hasSpaceFor(content.length)) yield output.take();
        output.putBlock(hi, lo, content);
        continue;
      }
      for (let key = 0; key < BLOCK_KEYS; key++) {
        const place = content[key];
        if (place === null || place === undefined) continue;
        if (!output.hasSpaceFor(place.end - place.start)) yield output.take();
        output.put(hi, lo | key, place);
      }
    }
    if (output.bytes > 0) yield output.take();
  }

  async close(): Promise<void> {
    this.#view?.done();
    await this.#environment.close();
  }

  // --- stored content ---

  get #db(): LmdbDatabase {
    return this.#environment.db;
  }

  #inView(): { readonly transaction: Transaction } | undefined {
    return this.#view === null ? undefined : { transaction: this.#view };
  }

  /** Returns the stored blocks, merged with the committed lists, in ascending order. */
  *#merged(table: CheckpointTable): Generator<MergedBlock> {
    const blocks = this.#stored(table);
    let next = blocks.next();
    for (const { blocks: changes, end } of this.#changes(table, this.#maxListBytes)) {
      const changed = [...changes.keys()].sort();
      const onlyChanged = (name: string): MergedBlock => ({
        ...firstKeyOf(name),
        content: changes.get(name) ?? [],
      });
      let nextChanged = 0;
      for (; next.done !== true && (end === null || next.value.name < end); next = blocks.next()) {
        const stored = next.value;
        const { name, hi, lo, block, large } = stored;
        while (nextChanged < changed.length && changed[nextChanged]! < name) {
          yield onlyChanged(changed[nextChanged++]!);
        }
        const isChanged = changed[nextChanged] === name;
        const over = isChanged ? changes.get(changed[nextChanged++]!) : undefined;
        // Most blocks are passed on unchanged. If this thread unpacked every record, it would be
        // the slower one of the two.
        const isPacked = over === undefined && large.length === 0 && block !== null;
        yield { hi, lo, content: isPacked ? block : recordsOf(stored, over) };
      }
      for (const name of changed.slice(nextChanged)) yield onlyChanged(name);
    }
  }

  /** Returns the blocks with their large records, in ascending order. */
  *#stored(table: CheckpointTable): Generator<StoredBlock> {
    let stored: StoredBlock | null = null;
    const start = Buffer.from([table]);
    const end = Buffer.from([table + 1]);
    for (const { key, value } of this.#db.getRange({ start, end, ...this.#inView() })) {
      const hi = key.readInt32BE(1);
      const lo = key.readInt32BE(5) & ~(BLOCK_KEYS - 1);
      if (stored === null || stored.hi !== hi || stored.lo !== lo) {
        if (stored !== null) yield stored;
        stored = { name: blockName(hi, lo), hi, lo, block: null, large: [] };
      }
      if (key.length === LARGE_KEY_BYTES) {
        stored.large[key[KEY_BYTES - 1]! & (BLOCK_KEYS - 1)] =
          value.length > MAX_HELD_BYTES
            ? deferredSpan(this.#reader(key), 0, value.length)
            : { bytes: value, start: 0, end: value.length };
        this.#onRead(value.length);
      } else {
        stored.block = value;
      }
    }
    if (stored !== null) yield stored;
  }

  /** Returns the changes of a table in the committed lists, about `limitBytes` at a time. */
  #changes(table: CheckpointTable, limitBytes: number): Iterable<ChangeWindow> {
    const lists: ChangeList[] = [];
    const fitsIntoMemory = this.#listBytes <= limitBytes;
    for (const { key, value } of this.#lists()) {
      if (numberOf(key) > this.#lastList) break;
      const range = changedRange(value, table);
      if (!fitsIntoMemory) this.#onRead(value.length);
      if (range === null) continue;
      lists.push({ range, read: fitsIntoMemory ? always(value) : this.#reader(key) });
    }
    return changeWindows(lists, table, limitBytes);
  }

  /**
   * Returns a function that reads the value of a key again. A separate method, so that the closure
   * does not keep the caller's value in memory.
   */
  #reader(key: Buffer): () => Buffer {
    const own = Buffer.from(key);
    return () => {
      const value = this.#db.get(own, this.#inView() ?? {});
      if (value === undefined) throw new DamagedFileError(`key ${own.toString('hex')} is missing`);
      this.#onRead(value.length);
      return value;
    };
  }

  #lists(): Iterable<{ key: Buffer; value: Buffer }> {
    const start = Buffer.from([LIST_KEY]);
    const end = Buffer.from([LIST_KEY + 1]);
    return this.#db.getRange({ start, end, snapshot: false, ...this.#inView() });
  }

  // --- changes ---

  /**
   * Runs a transaction after checking that the disk has enough free space.
   *
   * @param bytes approximate number of bytes that it writes.
   */
  #write(bytes: number, action: () => void): void {
    const mostBytes = 2 * bytes + SPARE_BYTES;
    checkFreeSpace(this.#file, mostBytes);
    this.#environment.write(mostBytes, action);
  }

  #putLists(lists: readonly Buffer[]): void {
    for (const list of lists) {
      this.#writtenList++;
      this.#newListBytes += list.length;
      void this.#db.put(this.#numberKey(this.#writtenList), list);
    }
  }

  #putMeta(meta: Buffer, lastList: number): void {
    void this.#db.put(this.#keyOf(META_KEY, 0, 0), encodeMetaRecord({ lastList, meta }));
  }

  #removeLists(from: number, to: number): void {
    for (let number = from; number <= to; number++) this.#db.removeSync(this.#numberKey(number));
  }

  #removeAll(): void {
    this.#db.clearSync();
    this.#writtenList = 0;
    this.#lastList = 0;
    this.#listBytes = 0;
  }

  *#applyDirectly(lists: readonly Buffer[]): Generator<void> {
    for (const table of TABLES) yield* this.#changeBlocks(table, changedBlocks(lists, table));
  }

  /** Writes changes into the blocks, in as many transactions as needed. Empties `changes`. */
  *#changeBlocks(table: CheckpointTable, changes: ChangedBlocks): Generator<void> {
    const names = [...changes.keys()].sort();
    for (let next = 0; next < names.length;) {
      const from = next;
      let bytes = 0;
      while (next < names.length && bytes < TRANSACTION_BYTES) {
        bytes += BLOCK_BYTES + changedBytes(changes.get(names[next++]!)!);
      }
      this.#write(bytes, () => {
        for (const name of names.slice(from, next)) {
          this.#changeBlock(table, name, changes.get(name)!);
          // Its records now refer to the old block, which would stay in memory.
          changes.delete(name);
        }
      });
      yield;
    }
  }

  #changeBlock(table: CheckpointTable, name: string, records: BlockRecords): void {
    const { hi, lo } = firstKeyOf(name);
    records.forEach((place, key) => {
      if (place === undefined) return;
      const large = this.#largeKeyOf(table, hi, lo | key);
      if (place !== null && place.end - place.start > PACKED_BYTES) {
        void this.#db.put(large, place.bytes.subarray(place.start, place.end));
      } else {
        this.#db.removeSync(large);
      }
    });
    const old = this.#db.getBinary(this.#keyOf(table, hi, lo));
    if (old !== undefined) readBlock(old, records);
    const block = packBlock(records, PACKED_BYTES);
    if (block !== null) void this.#db.put(this.#keyOf(table, hi, lo), block);
    else if (old !== undefined) this.#db.removeSync(this.#keyOf(table, hi, lo));
  }

  // --- keys; each is valid until the next one is created ---

  #keyOf(first: number, hi: number, lo: number): Buffer {
    this.#key[0] = first;
    this.#key.writeInt32BE(hi, 1);
    this.#key.writeInt32BE(lo, 5);
    return this.#key.subarray(0, KEY_BYTES);
  }

  #largeKeyOf(table: CheckpointTable, hi: number, lo: number): Buffer {
    this.#keyOf(table, hi, lo);
    this.#key[KEY_BYTES] = 1;
    return this.#key;
  }

  #numberKey(number: number): Buffer {
    return this.#keyOf(LIST_KEY, Math.floor(number / 0x1_0000_0000), number | 0);
  }
}

const TABLES: readonly CheckpointTable[] = [1, 2, 3];

/** The stored records for the keys of one block. */
type StoredBlock = {
  readonly name: string;
  readonly hi: number;
  /** Lower half of the first key. */
  readonly lo: number;
  /** The small records, packed. */
  block: Buffer | null;
  /** The large records, by the last bits of their keys. */
  readonly large: BlockRecords;
};

/** The current records for the keys of one block: packed, or one by one. */
type MergedBlock = {
  readonly hi: number;
  /** Lower half of the first key. */
  readonly lo: number;
  readonly content: Buffer | BlockRecords;
};

/** Returns the records of a block, merged with later changes. */
function recordsOf({ block, large }: StoredBlock, over: BlockRecords | undefined): BlockRecords {
  const records = [...large];
  over?.forEach((place, key) => {
    if (place !== undefined) records[key] = place;
  });
  if (block !== null) readBlock(block, records);
  return records;
}

function always<T>(value: T): () => T {
  return () => value;
}

/** Runs all steps. */
function complete(steps: Iterator<void>): void {
  while (steps.next().done !== true);
}

function numberOf(key: Buffer): number {
  return key.readUInt32BE(1) * 0x1_0000_0000 + key.readUInt32BE(5);
}

function bytesOf(lists: readonly Buffer[]): number {
  return lists.reduce((sum, list) => sum + list.length, 0);
}

function changedBytes(records: BlockRecords): number {
  return records.reduce((sum, place) => sum + (place ? place.end - place.start : 0), 0);
}

const EMPTY: Buffer = Buffer.alloc(0);

/** A list of puts and blocks that is being built. */
class RecordList {
  bytes = 0;
  readonly #table: CheckpointTable;
  readonly #memory: ListMemory;
  #list: Buffer = EMPTY;

  constructor(table: CheckpointTable, memory: ListMemory) {
    this.#table = table;
    this.#memory = memory;
  }

  /** Whether a record or block of `bytes` bytes may be added. An empty list takes any size. */
  hasSpaceFor(bytes: number): boolean {
    return this.bytes === 0 || this.bytes + putBytes(bytes) <= LIST_BYTES;
  }

  put(hi: number, lo: number, { bytes, start, end }: RecordSpan): void {
    this.#reserve(putBytes(end - start));
    this.bytes = writePut(this.#list, this.bytes, this.#table, hi, lo, bytes, start, end);
  }

  putBlock(hi: number, lo: number, block: Buffer): void {
    this.#reserve(putBytes(block.length));
    this.bytes = writeBlock(this.#list, this.bytes, this.#table, hi, lo, block);
  }

  /** Returns the list, and starts a new one. */
  take(): Buffer {
    const list = this.#list.subarray(0, this.bytes);
    this.#list = EMPTY;
    this.bytes = 0;
    this.#memory.advance();
    return list;
  }

  #reserve(bytes: number): void {
    if (this.bytes === 0) this.#list = this.#memory.next(bytes);
  }
}

/**
 * Checks that the disk has enough free space, because LMDB must not discover that the disk is full:
 * it maps its lock file, and the first access to a page without disk space ends the process
 * (SIGBUS).
 *
 * @param path any file or directory on that disk
 */
function checkFreeSpace(path: string, bytes: number): void {
  const stats = statfsSync(path);
  const freeBytes = stats.bavail * blockBytesOfSync(path, stats);
  if (freeBytes >= bytes) return;
  const problem = `ENOSPC: a checkpoint needs ${bytes} bytes of free disk space, but only ${freeBytes} are free`;
  throw Object.assign(new Error(problem), { code: 'ENOSPC' });
}
