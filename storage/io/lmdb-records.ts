import { existsSync, statfsSync, statSync } from 'node:fs';
import type { Transaction } from 'lmdb';
import { finish } from '../../lib/steps.ts';
import {
  type ChangedBlock,
  type ChangeList,
  changeWindows,
  isBelow,
  type Key,
  type ListSummary,
  summarize,
} from '../checkpoint/change-overlay.ts';
import {
  BLOCK_KEYS,
  type BlockRecords,
  deferredSpan,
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
  readonly #environment: LmdbEnvironment;
  /**
   * Transaction for all reads with `readOnly`. LMDB does not reuse the pages that it sees before it
   * ends.
   */
  readonly #view: Transaction | null;
  readonly #key: Buffer = Buffer.alloc(LARGE_KEY_BYTES);
  /** The block that is being read; no entry takes twice its limit. */
  readonly #block: Buffer = Buffer.alloc(2 * BLOCK_KEYS * PACKED_BYTES);
  /** The committed lists by number, ascending. A list is summarized when it is first needed. */
  readonly #lists = new Map<number, StoredList>();
  /** The lists that belong to the next commit. */
  readonly #newLists = new Map<number, StoredList>();
  #meta: Buffer | null = null;
  /** Number of the last committed list. */
  #lastList = 0;
  /** Number of the last written list. */
  #writtenList = 0;
  /**
   * Whether this is the first checkpoint. Its blocks are written directly, because they are not
   * read before there is a meta record.
   */
  #isFirst = false;

  constructor(directory: string, options: LmdbRecordsOptions = {}) {
    this.#file = `${directory}/data.mdb`;
    this.#minFoldBytes = options.minFoldBytes ?? MIN_FOLD_BYTES;
    this.#maxListBytes = options.maxListBytes ?? Infinity;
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
    // A new list with the number of a folded one would count as committed.
    this.#writtenList = this.#lastList;
    const range = { start: Buffer.from([LIST_KEY]), end: Buffer.from([LIST_KEY + 1]) };
    for (const key of this.#db.getKeys({ ...range, ...this.#inView() })) {
      const number = numberOf(key);
      if (number > this.#lastList) this.#writtenList = number;
      else this.#lists.set(number, { bytes: this.#read(key).length });
    }
  }

  /** The meta of the last commit; null if there was none. */
  get meta(): Buffer | null {
    return this.#meta;
  }

  /** Size of the committed lists. */
  get listBytes(): number {
    return [...this.#lists.values()].reduce((sum, list) => sum + list.bytes, 0);
  }

  /** Whether the lists should be folded. */
  get shouldFold(): boolean {
    const bytes = this.listBytes;
    if (bytes > this.#maxListBytes) return true;
    return bytes > this.#minFoldBytes && bytes > statSync(this.#file).size / 4;
  }

  /** Prepares for the changes of one commit. */
  begin(): void {
    this.#isFirst = this.#meta === null;
    this.#newLists.clear();
    this.#write(0, () => {
      if (this.#isFirst) this.#removeAll();
      else this.#removeLists(this.#lastList + 1, this.#writtenList);
    });
  }

  /** Writes lists of changes. They take effect with `commit`. */
  write(lists: readonly Buffer[]): void {
    if (this.#isFirst) finish(this.#applyDirectly(lists));
    else this.#write(bytesOf(lists), () => this.#putLists(lists));
  }

  /** Writes the last lists, and commits all of them. */
  commit(lists: readonly Buffer[], meta: Buffer): void {
    if (this.#isFirst) finish(this.#applyDirectly(lists));
    this.#write(this.#isFirst ? 0 : bytesOf(lists), () => {
      if (!this.#isFirst) this.#putLists(lists);
      this.#putMeta(meta, this.#writtenList);
    });
    for (const [number, list] of this.#newLists) this.#lists.set(number, list);
    this.#newLists.clear();
    this.#lastList = this.#writtenList;
    this.#meta = meta;
    this.#isFirst = false;
  }

  /**
   * Moves the lists into the blocks, one LMDB transaction per step. Each block is written once,
   * however many lists change it. The caller may stop after any step, because the lists are removed
   * last. It may also commit between steps; the new lists stay.
   */
  *fold(): Generator<void> {
    const numbers = [...this.#lists.keys()];
    const limitBytes = Math.min(FOLDED_BYTES, this.#maxListBytes);
    for (const table of TABLES) {
      for (const blocks of changeWindows(this.#changes(table, numbers), table, limitBytes)) {
        yield* this.#changeBlocks(table, blocks);
      }
    }
    // The oldest first: applying the newer ones again changes nothing.
    while (numbers.length > 0) {
      const some = numbers.splice(0, REMOVED_LISTS);
      this.#write(0, () => this.#removeLists(some[0]!, some.at(-1)!));
      for (const number of some) this.#lists.delete(number);
      yield;
    }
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

  /** Returns the stored blocks, merged with the committed lists, in ascending order. Each is valid until the next. */
  *#merged(table: CheckpointTable): Generator<MergedBlock> {
    const blocks = this.#stored(table);
    let next = blocks.next();
    const lists = this.#changes(table, [...this.#lists.keys()]);
    for (const window of changeWindows(lists, table, this.#maxListBytes)) {
      for (const { hi, lo, records } of window) {
        for (
          ;
          !next.done && isBelow(next.value.hi, next.value.lo, { hi, lo });
          next = blocks.next()
        ) {
          yield unchanged(next.value);
        }
        const stored = !next.done && next.value.hi === hi && next.value.lo === lo && next.value;
        yield { hi, lo, content: stored ? addStored(stored, records) : records };
        if (stored) next = blocks.next();
      }
    }
    for (; !next.done; next = blocks.next()) yield unchanged(next.value);
  }

  /** Returns the blocks with their large records, in ascending order. */
  *#stored(table: CheckpointTable): Generator<StoredBlock> {
    let stored: StoredBlock | null = null;
    const range = { start: Buffer.of(table), end: Buffer.of(table + 1) };
    for (const key of this.#db.getKeys({ ...range, ...this.#inView() })) {
      const hi = key.readInt32BE(1);
      const lo = key.readInt32BE(5) & -BLOCK_KEYS;
      if (stored === null || stored.hi !== hi || stored.lo !== lo) {
        if (stored !== null) yield stored;
        stored = { hi, lo, block: null, large: [] };
      }
      if (key.length === LARGE_KEY_BYTES) {
        const { length } = this.#read(key);
        const place = deferredSpan(() => this.#read(key), 0, length);
        stored.large[key[KEY_BYTES - 1]! & (BLOCK_KEYS - 1)] = place;
      } else {
        const block = this.#read(key);
        if (block.length > this.#block.length) throw new DamagedFileError('a block is too long');
        stored.block = this.#block.subarray(0, block.copy(this.#block));
      }
    }
    if (stored !== null) yield stored;
  }

  /** Returns those of some committed lists that change a table. */
  #changes(table: CheckpointTable, numbers: readonly number[]): ChangeList[] {
    return numbers.flatMap((number) => {
      const list = this.#lists.get(number)!;
      const read = (): Buffer => this.#read(this.#numberKey(number));
      list.summaries ??= summarize(read());
      const summary = list.summaries[table];
      return summary === undefined ? [] : [{ summary, read }];
    });
  }

  /** Returns a value in memory that LMDB reuses for the next one, so that it leaves no garbage. */
  #read(key: Buffer): Buffer {
    const value = (this.#db as FastReads).getBinaryFast(key, this.#inView());
    if (value === undefined) throw new DamagedFileError(`key ${key.toString('hex')} is missing`);
    return Buffer.from(value.buffer, value.byteOffset, value.length);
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
      this.#newLists.set(this.#writtenList, { bytes: list.length });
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
    this.#lists.clear();
  }

  *#applyDirectly(lists: readonly Buffer[]): Generator<void> {
    const summarized = lists.map((list) => ({ summaries: summarize(list), read: () => list }));
    for (const table of TABLES) {
      const changes = summarized.flatMap(({ summaries: { [table]: summary }, read }) =>
        summary === undefined ? [] : [{ summary, read }],
      );
      for (const blocks of changeWindows(changes, table, Infinity)) {
        yield* this.#changeBlocks(table, blocks);
      }
    }
  }

  /** Writes changes into the blocks, in as many transactions as needed. */
  *#changeBlocks(table: CheckpointTable, changes: Iterable<ChangedBlock>): Generator<void> {
    const blocks = changes[Symbol.iterator]();
    for (let next = blocks.next(); !next.done;) {
      const batch: ChangedBlock[] = [];
      let bytes = 0;
      for (; !next.done && bytes < TRANSACTION_BYTES; next = blocks.next()) {
        batch.push(next.value);
        bytes += BLOCK_BYTES + changedBytes(next.value.records);
      }
      const { hi, lo } = batch[0]!;
      const rest = { start: Buffer.from(this.#keyOf(table, hi, lo)), end: Buffer.of(table + 1) };
      const isAppended = [...this.#db.getKeys({ ...rest, limit: 1 })].length === 0;
      this.#write(bytes, () => {
        for (const block of batch) this.#changeBlock(table, block, { isAppended });
      });
      yield;
    }
  }

  /** @param isAppended whether the store is known to have no record of this block */
  #changeBlock(
    table: CheckpointTable,
    { hi, lo, records }: ChangedBlock,
    { isAppended }: { readonly isAppended: boolean },
  ): void {
    const old = isAppended ? undefined : this.#db.getBinary(this.#keyOf(table, hi, lo));
    const packed: BlockRecords = [];
    if (old !== undefined) readBlock(old, packed);
    for (let key = 0; key < BLOCK_KEYS; key++) {
      const place = records[key];
      if (place === undefined) {
        records[key] = packed[key];
      } else if (place !== null && place.end - place.start > PACKED_BYTES) {
        const record = place.bytes.subarray(place.start, place.end);
        void this.#db.put(this.#largeKeyOf(table, hi, lo | key), record);
      } else if (!isAppended && packed[key] === undefined) {
        this.#db.removeSync(this.#largeKeyOf(table, hi, lo | key));
      }
    }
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

/** The types of the package lack the options. */
type FastReads = { getBinaryFast(key: Buffer, options?: object): Uint8Array | undefined };

/** A list of changes in the store. */
type StoredList = { readonly bytes: number; summaries?: readonly (ListSummary | undefined)[] };

/** The stored records for the keys of one block, which begins with this key. */
type StoredBlock = Key & {
  /** The small records, packed. */
  block: Buffer | null;
  /** The large records, by the last bits of their keys. */
  readonly large: BlockRecords;
};

/** The current records for the keys of one block: packed, or one by one. */
type MergedBlock = Key & { readonly content: Buffer | BlockRecords };

/** Most blocks are passed on packed, which is faster than record by record. */
function unchanged(stored: StoredBlock): MergedBlock {
  const { hi, lo, block, large } = stored;
  if (large.length === 0 && block !== null) return { hi, lo, content: block };
  return { hi, lo, content: addStored(stored, []) };
}

/** Adds the stored records that have no change in `records`, and returns `records`. */
function addStored({ block, large }: StoredBlock, records: BlockRecords): BlockRecords {
  large.forEach((place, key) => {
    if (records[key] === undefined) records[key] = place;
  });
  if (block !== null) readBlock(block, records);
  return records;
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
