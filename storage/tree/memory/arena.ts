import assert from 'node:assert';
import { copyWords, WORD_COPY_BYTES } from '../../../lib/copy-bytes.ts';
import { RELEASED_BYTE } from '../../../lib/reused-buffers.ts';
import { BLOCK_UNITS, LARGEST_CLASS_UNITS, sizeClassOf, UNIT_BYTES } from './size-class.ts';
import type { SlabPool } from './slab-pool.ts';
import { MemoryKind, TreeMemory } from './tree-memory.ts';

/** Size of a slab: large enough that a million znodes need a few hundred buffers. */
export const SLAB_BYTES: number = 1 << 20;
const SLAB_UNITS = SLAB_BYTES / UNIT_BYTES;
/**
 * A class with less than a slab of blocks gets small slabs of about this size. Otherwise one znode
 * of each size would hold 88 MiB.
 */
const SMALL_SLAB_UNITS = SLAB_UNITS / 16;
/** Address of a block: `slab << 16 | unit`, in 32 bits. */
export const MAX_SLABS: number = 1 << 16;
/** Number of empty slabs kept for reuse. */
const SPARE_SLABS = 8;
/** Number of empty slabs up to which `addSlab` adds one, and that `releaseSpare` keeps. */
const ADDED_SLABS = 2;

/** `class` of a slab that is not divided into blocks. */
const UNUSED = -1;
const OVERSIZED = -2;
const NONE = -1;

/** Fields of a slab's record. */
const CLASS = 0;
const LIVE_BLOCKS = 1;
/**
 * First free block as unit + 1, or 0; the first four bytes of a free block contain the next one in
 * the same form.
 */
const FREE_LIST = 2;
/** First unit that was never allocated. */
const UNTOUCHED = 3;
/** Links of the list of slabs of one class with free blocks. */
const PREVIOUS = 4;
const NEXT = 5;
/** Number of blocks that the slab has room for. */
const CAPACITY = 6;
/** 1 if its blocks are to be moved. It is then in no list, and gets no new blocks. */
const IS_DRAINING = 7;
const SLAB_FIELDS = 8;

/** Sizes in bytes, as the arena counts them. */
export type ArenaStats = {
  /** Number of buffers, including those of large blocks. */
  readonly slabs: number;
  /** Memory allocated from the system. */
  readonly reservedBytes: number;
  /** Blocks in use, each with the size of its class. */
  readonly usedBytes: number;
  /** Slabs without blocks in use, which can serve any size. */
  readonly spareBytes: number;
  /** Number of blocks in use. */
  readonly blocks: number;
};

/**
 * Memory for many small byte sequences in few buffers.
 *
 * A slab is divided into blocks of one size class; the sizes of neighbouring classes differ by at
 * most an eighth (and 15 bytes). Free blocks are linked through their own bytes, and a slab without
 * blocks in use can serve another class. So only the slabs cost the garbage collector anything. A
 * block larger than an eighth of a slab gets a buffer of its own, and uses one slab number.
 *
 * An address is an int32 (as unsigned, slab and unit), valid from `allocate` to `free` or `move`.
 */
export class Arena {
  readonly #memory: TreeMemory;
  readonly #pool: SlabPool | null;
  readonly #buffers: (Buffer | undefined)[] = [];
  readonly #views: (DataView | undefined)[] = [];
  readonly #memories: (SharedArrayBuffer | undefined)[] = [];
  #records: Int32Array = new Int32Array(64 * SLAB_FIELDS);
  /** First slab with free blocks, by size class. */
  readonly #roomy: Int32Array = new Int32Array(BLOCK_UNITS.length).fill(NONE);
  /** Numbers of blocks in use and of free ones, by size class. */
  readonly #liveCounts: Int32Array = new Int32Array(BLOCK_UNITS.length);
  readonly #freeCounts: Int32Array = new Int32Array(BLOCK_UNITS.length);
  /** Numbers of slabs with a buffer but without a class. */
  readonly #spare: number[] = [];
  /** Numbers of slabs without a buffer. */
  readonly #vacant: number[] = [];
  #reservedBytes = 0;
  #usedBytes = 0;
  #blocks = 0;
  #drainingCount = 0;

  /** @param pool takes and supplies empty slabs; only for an arena that no other thread reads */
  constructor(memory: TreeMemory = new TreeMemory(), pool: SlabPool | null = null) {
    this.#memory = memory;
    this.#pool = pool;
  }

  get stats(): ArenaStats {
    return {
      slabs: this.#buffers.length - this.#vacant.length,
      reservedBytes: this.#reservedBytes,
      usedBytes: this.#usedBytes,
      spareBytes: this.#spare.length * SLAB_BYTES,
      blocks: this.#blocks,
    };
  }

  /** As in `stats`. */
  get reservedBytes(): number {
    return this.#reservedBytes;
  }

  /** Returns the address of a new block of at least `bytes` bytes, with arbitrary content. */
  allocate(bytes: number): number {
    const units = (bytes + UNIT_BYTES - 1) >>> 4;
    if (units > LARGEST_CLASS_UNITS) return this.#allocateOversized(bytes);
    const sizeClass = sizeClassOf(units);
    const blockUnits = BLOCK_UNITS[sizeClass]!;
    let slab = this.#roomy[sizeClass]!;
    if (slab === NONE) slab = this.#openSlab(sizeClass);
    const records = this.#records;
    const record = slab * SLAB_FIELDS;
    let unit: number;
    const free = records[record + FREE_LIST]!;
    if (free !== 0) {
      unit = free - 1;
      records[record + FREE_LIST] = this.#views[slab]!.getInt32(unit << 4);
    } else {
      unit = records[record + UNTOUCHED]!;
      records[record + UNTOUCHED] = unit + blockUnits;
    }
    records[record + LIVE_BLOCKS]!++;
    this.#liveCounts[sizeClass]!++;
    this.#freeCounts[sizeClass]!--;
    this.#blocks++;
    this.#usedBytes += blockUnits << 4;
    if (!this.#hasFreeSpace(slab)) this.#unlink(slab);
    return (slab << 16) | unit;
  }

  /**
   * Adds an empty slab whose memory was allocated elsewhere and may have any content. Returns false
   * if the size is wrong, or if there are enough empty slabs.
   */
  addSlab(memory: ArrayBufferLike): boolean {
    if (!(memory instanceof SharedArrayBuffer) || memory.byteLength !== SLAB_BYTES) return false;
    if (this.#spare.length >= ADDED_SLABS) return false;
    const slab = this.#newSlab(memory);
    this.#records[slab * SLAB_FIELDS] = UNUSED;
    this.#spare.push(slab);
    return true;
  }

  /** Frees a block. */
  free(address: number): void {
    const slab = address >>> 16;
    const record = slab * SLAB_FIELDS;
    const records = this.#records;
    const sizeClass = records[record + CLASS]!;
    this.#blocks--;
    if (sizeClass === OVERSIZED) {
      this.#usedBytes -= this.#buffers[slab]!.length;
      this.#vacate(slab);
      return;
    }
    assert(
      sizeClass >= 0 && records[record + LIVE_BLOCKS]! > 0,
      'a block must lie in a slab that is in use',
    );
    this.#usedBytes -= BLOCK_UNITS[sizeClass]! << 4;
    this.#liveCounts[sizeClass]!--;
    this.#freeCounts[sizeClass]!++;
    const hadFreeSpace = this.#hasFreeSpace(slab);
    const isEmpty = --records[record + LIVE_BLOCKS]! === 0;
    if (records[record + IS_DRAINING] === 1) {
      if (isEmpty) this.#closeSlab(slab);
      return;
    }
    // A small slab fits no other class. It stays, or each create of a lock would allocate one.
    if (isEmpty && !this.#isSmall(slab)) {
      this.#unlink(slab);
      this.#closeSlab(slab);
      return;
    }
    const unit = address & 0xffff;
    this.#views[slab]!.setInt32(unit << 4, records[record + FREE_LIST]!);
    records[record + FREE_LIST] = unit + 1;
    if (!hadFreeSpace) this.#link(slab);
  }

  /**
   * Returns whether the block at `address` has the class that `allocate(bytes)` would choose, or
   * one close to it.
   */
  fits(address: number, bytes: number): boolean {
    const slab = address >>> 16;
    const sizeClass = this.#records[slab * SLAB_FIELDS]!;
    const units = (bytes + UNIT_BYTES - 1) >>> 4;
    if (sizeClass === OVERSIZED) {
      const capacity = this.#buffers[slab]!.length;
      return (
        units > LARGEST_CLASS_UNITS && bytes <= capacity && bytes >= capacity - (capacity >>> 3)
      );
    }
    return units <= LARGEST_CLASS_UNITS && sizeClassOf(units) === sizeClass;
  }

  /** Returns the buffer of a block, which starts at `offset(address)`. */
  buffer(address: number): Buffer {
    return this.#buffers[address >>> 16]!;
  }

  /** Returns the same bytes as `buffer`, for reading and writing numbers. */
  view(address: number): DataView {
    return this.#views[address >>> 16]!;
  }

  /** Returns the memory of `buffer` and `view`, which their own properties return slowly. */
  memory(address: number): SharedArrayBuffer {
    return this.#memories[address >>> 16]!;
  }

  /** Returns the offset of a block in its buffer. */
  offset(address: number): number {
    return (address & 0xffff) << 4;
  }

  /** Sets the memory of a slab; null if it has none. Readers of another thread's arena call it. */
  show(slab: number, memory: SharedArrayBuffer | null): void {
    this.#buffers[slab] = memory === null ? undefined : Buffer.from(memory);
    this.#views[slab] = memory === null ? undefined : new DataView(memory);
    this.#memories[slab] = memory ?? undefined;
  }

  // --- compaction ---

  /** Memory that `drainSparse` would free, at least: each class keeps a slab's worth of gaps. */
  get reclaimableBytes(): number {
    let units = 0;
    for (let sizeClass = 0; sizeClass < BLOCK_UNITS.length; sizeClass++) {
      const keptUnits = this.#isRare(sizeClass) ? smallSlabUnits(sizeClass) : SLAB_UNITS;
      units += Math.max(0, this.#freeCounts[sizeClass]! * BLOCK_UNITS[sizeClass]! - keptUnits);
    }
    return units * UNIT_BYTES;
  }

  get hasDrainingSlabs(): boolean {
    return this.#drainingCount > 0;
  }

  /**
   * Begins to drain the emptiest slabs, as far as their blocks fit into the gaps of the others, and
   * the large slabs of rare classes.
   */
  drainSparse(): void {
    const records = this.#records;
    for (let sizeClass = 0; sizeClass < BLOCK_UNITS.length; sizeClass++) {
      // A slab with room has less than 2^16 blocks in use.
      const keys: number[] = [];
      let roomy = this.#roomy[sizeClass]!;
      for (; roomy !== NONE; roomy = records[roomy * SLAB_FIELDS + NEXT]!) {
        keys.push((records[roomy * SLAB_FIELDS + LIVE_BLOCKS]! << 16) | roomy);
      }
      let freeCount = this.#freeCounts[sizeClass]!;
      for (const key of new Uint32Array(keys).sort()) {
        const slab = key & 0xffff;
        const capacity = records[slab * SLAB_FIELDS + CAPACITY]!;
        if (capacity > freeCount && (this.#isSmall(slab) || !this.#isRare(sizeClass))) continue;
        freeCount -= capacity;
        this.#drain(slab);
      }
    }
  }

  /** Begins to drain every slab that is divided into blocks. */
  drainAll(): void {
    for (let slab = 0; slab < this.#buffers.length; slab++) {
      if (this.#records[slab * SLAB_FIELDS + CLASS]! >= 0) this.#drain(slab);
    }
  }

  /** Returns whether a block has to be moved. */
  isDraining(address: number): boolean {
    return this.#records[(address >>> 16) * SLAB_FIELDS + IS_DRAINING] === 1;
  }

  /** Returns the size of a block that shares its slab. */
  blockBytes(address: number): number {
    return BLOCK_UNITS[this.#records[(address >>> 16) * SLAB_FIELDS + CLASS]!]! * UNIT_BYTES;
  }

  /**
   * Moves a block out of a draining slab, and returns its new address. The old bytes are
   * overwritten, so that a stale reference fails in its first test.
   */
  move(old: number): number {
    const bytes = this.blockBytes(old);
    const address = this.allocate(bytes);
    const from = this.offset(old);
    const to = this.offset(address);
    if (bytes <= WORD_COPY_BYTES) copyWords(this.view(old), from, this.view(address), to, bytes);
    else this.buffer(old).copy(this.buffer(address), to, from, from + bytes);
    this.buffer(old).fill(RELEASED_BYTE, from, from + bytes);
    this.free(old);
    return address;
  }

  /** Frees most of the empty slabs. */
  releaseSpare(): void {
    while (this.#spare.length > ADDED_SLABS) this.#vacate(this.#spare.pop()!);
  }

  #drain(slab: number): void {
    const record = slab * SLAB_FIELDS;
    assert(this.#records[record + IS_DRAINING] === 0, 'a slab must be drained once');
    if (this.#hasFreeSpace(slab)) this.#unlink(slab);
    this.#records[record + IS_DRAINING] = 1;
    this.#drainingCount++;
    if (this.#records[record + LIVE_BLOCKS] === 0) this.#closeSlab(slab);
  }

  /** Half of the size at which a class gets large slabs, so that it does not alternate. */
  #isRare(sizeClass: number): boolean {
    return this.#liveUnits(sizeClass) < SLAB_UNITS / 2;
  }

  // --- slabs ---

  #liveUnits(sizeClass: number): number {
    return this.#liveCounts[sizeClass]! * BLOCK_UNITS[sizeClass]!;
  }

  #isSmall(slab: number): boolean {
    return this.#buffers[slab]!.length < SLAB_BYTES;
  }

  #allocateOversized(bytes: number): number {
    const slab = this.#newSlab(new SharedArrayBuffer(bytes));
    this.#records[slab * SLAB_FIELDS] = OVERSIZED;
    this.#blocks++;
    this.#usedBytes += bytes;
    return slab << 16;
  }

  #hasFreeSpace(slab: number): boolean {
    const records = this.#records;
    const record = slab * SLAB_FIELDS;
    return records[record + LIVE_BLOCKS]! < records[record + CAPACITY]!;
  }

  #openSlab(sizeClass: number): number {
    const isSmall = this.#liveUnits(sizeClass) < SLAB_UNITS;
    const units = isSmall ? smallSlabUnits(sizeClass) : SLAB_UNITS;
    const spare = isSmall ? undefined : (this.#spare.pop() ?? this.#slabOfPool());
    const slab = spare ?? this.#newSlab(new SharedArrayBuffer(units * UNIT_BYTES));
    const record = slab * SLAB_FIELDS;
    const capacity = Math.floor(units / BLOCK_UNITS[sizeClass]!);
    this.#records.fill(0, record, record + SLAB_FIELDS);
    this.#records[record + CLASS] = sizeClass;
    this.#records[record + CAPACITY] = capacity;
    this.#freeCounts[sizeClass]! += capacity;
    this.#link(slab);
    return slab;
  }

  #slabOfPool(): number | undefined {
    const memory = this.#pool?.take();
    return memory === undefined ? undefined : this.#newSlab(memory);
  }

  #closeSlab(slab: number): void {
    const records = this.#records;
    const record = slab * SLAB_FIELDS;
    this.#freeCounts[records[record + CLASS]!]! -= records[record + CAPACITY]!;
    this.#drainingCount -= records[record + IS_DRAINING]!;
    records[record + IS_DRAINING] = 0;
    if (!this.#isSmall(slab)) this.#pool?.put(this.#memories[slab]!);
    if (this.#pool !== null || this.#spare.length >= SPARE_SLABS || this.#isSmall(slab)) {
      this.#vacate(slab);
      return;
    }
    this.#records[slab * SLAB_FIELDS] = UNUSED;
    this.#spare.push(slab);
  }

  #newSlab(memory: SharedArrayBuffer): number {
    const slab = this.#vacant.pop() ?? this.#buffers.length;
    assert(slab < MAX_SLABS, `the arena is full: ${this.#reservedBytes} bytes in ${slab} slabs`);
    if ((slab + 1) * SLAB_FIELDS > this.#records.length) {
      const grown = new Int32Array(this.#records.length * 2);
      grown.set(this.#records);
      this.#records = grown;
    }
    this.show(slab, this.#memory.add(MemoryKind.BLOCKS, slab, memory));
    this.#reservedBytes += memory.byteLength;
    return slab;
  }

  #vacate(slab: number): void {
    this.#reservedBytes -= this.#buffers[slab]!.length;
    this.show(slab, null);
    this.#memory.free(MemoryKind.BLOCKS, slab);
    this.#records[slab * SLAB_FIELDS] = UNUSED;
    this.#vacant.push(slab);
  }

  #link(slab: number): void {
    const records = this.#records;
    const record = slab * SLAB_FIELDS;
    const sizeClass = records[record + CLASS]!;
    const first = this.#roomy[sizeClass]!;
    records[record + PREVIOUS] = NONE;
    records[record + NEXT] = first;
    if (first !== NONE) records[first * SLAB_FIELDS + PREVIOUS] = slab;
    this.#roomy[sizeClass] = slab;
  }

  #unlink(slab: number): void {
    const records = this.#records;
    const record = slab * SLAB_FIELDS;
    const previous = records[record + PREVIOUS]!;
    const next = records[record + NEXT]!;
    if (previous === NONE) this.#roomy[records[record + CLASS]!] = next;
    else records[previous * SLAB_FIELDS + NEXT] = next;
    if (next !== NONE) records[next * SLAB_FIELDS + PREVIOUS] = previous;
  }
}

/** Returns the size of a small slab, which is a whole number of blocks. */
function smallSlabUnits(sizeClass: number): number {
  const blockUnits = BLOCK_UNITS[sizeClass]!;
  return Math.ceil(SMALL_SLAB_UNITS / blockUnits) * blockUnits;
}
