import { MemoryKind, TreeMemory } from './tree-memory.ts';
import { ZnodeField, type ZnodeTable } from './znode-table.ts';

/** Number of buckets in a segment (256 KiB). The index grows by whole segments, without copying. */
const SEGMENT_SHIFT = 15;
const SEGMENT_BUCKETS = 1 << SEGMENT_SHIFT;
const SEGMENT_MASK = SEGMENT_BUCKETS - 1;
const FIRST_BUCKETS = 1024;
/** Number of slots above which sorting them first is faster. */
const MIN_SORTED = 1 << 16;

/** Whether a bucket has more than one slot; see PathIndex. */
const MORE = 1;

/**
 * A hash index of slots. The slots of a bucket form a chain through the records of the znode table.
 *
 * A bucket consists of two int32s: its first slot or −1, and the hash of that slot, whose lowest
 * bit is replaced by MORE. The bucket itself implies that bit. So for most buckets, a search that
 * finds nothing and a split need no record, which the processor would have to fetch from memory.
 *
 * The index uses linear hashing: when there are more slots than buckets, it splits one bucket in
 * two. So it grows by one short chain at a time, and never pauses, whatever its size. `shrink`
 * reverses the splits.
 */
export class PathIndex {
  readonly #table: ZnodeTable;
  readonly #memory: TreeMemory;
  readonly #segments: Int32Array[] = [];
  #buckets = FIRST_BUCKETS;
  /**
   * Mask for the bits of the hash that select a bucket: the smallest 2^n − 1 that is at least
   * `#buckets`.
   */
  #mask = 2 * FIRST_BUCKETS - 1;
  #count = 0;

  constructor(table: ZnodeTable, memory: TreeMemory = new TreeMemory()) {
    this.#table = table;
    this.#memory = memory;
    this.#addSegment();
  }

  /** Number of buckets. Only readers of another thread's index set it. */
  get buckets(): number {
    return this.#buckets;
  }

  set buckets(buckets: number) {
    if (buckets === this.#buckets) return;
    this.#buckets = buckets;
    this.#mask = 2 ** (32 - Math.clz32(buckets)) - 1;
  }

  /** Number of slots in the index. */
  get count(): number {
    return this.#count;
  }

  /** Size of the buckets in bytes. */
  get reservedBytes(): number {
    return this.#segments.length * SEGMENT_BUCKETS * 8;
  }

  /** Memory that `shrink` would free. */
  get reclaimableBytes(): number {
    const neededCount = 1 + ((2 * this.#count) >>> SEGMENT_SHIFT);
    return Math.max(0, this.#segments.length - neededCount) * SEGMENT_BUCKETS * 8;
  }

  /**
   * Returns the first slot of a chain that contains every slot with `hash`; −1 if there is none.
   * The chain continues in ZnodeField.CHAIN and ends with −1.
   */
  first(hash: number): number {
    const bucket = this.#bucketOf(hash);
    const segment = this.#segments[bucket >>> SEGMENT_SHIFT]!;
    const at = (bucket & SEGMENT_MASK) << 1;
    const slot = segment[at]!;
    const tag = segment[at + 1]!;
    if (slot < 0 || ((tag ^ hash) & ~MORE) === 0) return slot;
    return (tag & MORE) === 0 ? -1 : this.#table.get(slot, ZnodeField.CHAIN);
  }

  /** Adds a slot, using the hash in its record. */
  insert(slot: number): void {
    const hash = this.#table.get(slot, ZnodeField.HASH);
    this.#push(this.#bucketOf(hash), slot, hash);
    if (++this.#count > this.#buckets) this.#split();
  }

  /**
   * Adds slots [from, to), using the hashes in their records, after creating all the buckets that
   * they need. Returns the last slot that is the same as an earlier one; −1 if there is none.
   */
  insertAll(from: number, to: number, isSame: (slot: number, other: number) => boolean): number {
    if (to - from > this.#count) this.#rebuild(to - from + this.#count);
    if (to - from > MIN_SORTED && this.#count <= from) return this.#insertSorted(from, to, isSame);
    const table = this.#table;
    let doubled = -1;
    for (let slot = from; slot < to; slot++) {
      const hash = table.get(slot, ZnodeField.HASH);
      let other = this.first(hash);
      for (; other >= 0; other = table.get(other, ZnodeField.CHAIN)) {
        if (table.get(other, ZnodeField.HASH) === hash && isSame(slot, other)) doubled = slot;
      }
      this.insert(slot);
    }
    return doubled;
  }

  /**
   * Like `insertAll`, for many slots that are above all existing ones and in no chain. Handles one
   * segment after the other, so that buckets and hashes stay in the processor's caches. The records
   * do not fit there, so after one pass in order, only those in chains are used.
   */
  #insertSorted(
    from: number,
    to: number,
    isSame: (slot: number, other: number) => boolean,
  ): number {
    const table = this.#table;
    const starts = new Int32Array(this.#segments.length + 1);
    const scratch = new ScratchMemory(3, to - from);
    const unsorted = scratch.array(0);
    for (let slot = from; slot < to; slot++) {
      const hash = table.get(slot, ZnodeField.HASH);
      unsorted[slot - from] = hash;
      starts[(this.#bucketOf(hash) >>> SEGMENT_SHIFT) + 1]!++;
    }
    for (let i = 1; i < starts.length; i++) starts[i]! += starts[i - 1]!;
    const slots = scratch.array(1);
    const hashes = scratch.array(2);
    for (let i = 0; i < unsorted.length; i++) {
      const hash = unsorted[i]!;
      const place = starts[this.#bucketOf(hash) >>> SEGMENT_SHIFT]!++;
      slots[place] = from + i;
      hashes[place] = hash;
    }
    let doubled = -1;
    let start = 0;
    // `starts` now contains the end of each segment. A call for each segment runs optimized code
    // sooner than one long loop.
    for (const [i, segment] of this.#segments.entries()) {
      const end = starts[i]!;
      const some = { slots: slots.subarray(start, end), hashes: hashes.subarray(start, end) };
      doubled = Math.max(doubled, this.#fillSegment(segment, some, isSame));
      start = end;
    }
    scratch.free();
    this.#count += to - from;
    while (this.#count > this.#buckets) this.#split();
    return doubled;
  }

  /** Adds slots to buckets of one segment. Returns the same as `insertAll`. */
  #fillSegment(
    segment: Int32Array,
    { slots, hashes }: { readonly slots: Int32Array; readonly hashes: Int32Array },
    isSame: (slot: number, other: number) => boolean,
  ): number {
    const table = this.#table;
    let doubled = -1;
    for (let i = 0; i < slots.length; i++) {
      const slot = slots[i]!;
      const hash = hashes[i]!;
      const at = (this.#bucketOf(hash) & SEGMENT_MASK) << 1;
      const first = segment[at]!;
      if (first >= 0) {
        const tag = segment[at + 1]!;
        // Most chains have one slot, whose hash is in the bucket.
        if ((tag & MORE) !== 0 || ((tag ^ hash) & ~MORE) === 0) {
          for (let other = first; other >= 0; other = table.get(other, ZnodeField.CHAIN)) {
            if (table.get(other, ZnodeField.HASH) === hash && isSame(slot, other)) doubled = slot;
          }
        }
        table.set(slot, ZnodeField.CHAIN, first);
      }
      segment[at] = slot;
      segment[at + 1] = tagOf(hash, first);
    }
    return doubled;
  }

  /** Removes a slot. */
  remove(slot: number): void {
    const table = this.#table;
    const bucket = this.#bucketOf(table.get(slot, ZnodeField.HASH));
    const next = table.get(slot, ZnodeField.CHAIN);
    const segment = this.#segments[bucket >>> SEGMENT_SHIFT]!;
    const at = (bucket & SEGMENT_MASK) << 1;
    const first = segment[at]!;
    if (first === slot) {
      segment[at] = next;
      if (next >= 0) {
        const hash = table.get(next, ZnodeField.HASH);
        segment[at + 1] = tagOf(hash, table.get(next, ZnodeField.CHAIN));
      }
    } else {
      let before = first;
      while (table.get(before, ZnodeField.CHAIN) !== slot) {
        before = table.get(before, ZnodeField.CHAIN);
      }
      table.set(before, ZnodeField.CHAIN, next);
      if (before === first && next < 0) segment[at + 1]! &= ~MORE;
    }
    this.#count--;
  }

  /**
   * Merges up to `count` buckets into those that they were split from. Returns whether there are
   * still far more buckets than slots.
   */
  shrink(count: number): boolean {
    for (let left = count; left > 0 && this.reclaimableBytes > 0; left--) {
      const last = this.#buckets - 1;
      const segment = last >>> SEGMENT_SHIFT;
      const at = (last & SEGMENT_MASK) << 1;
      const first = this.#segments[segment]![at]!;
      this.#segments[segment]![at] = -1;
      this.#buckets = last;
      if (last <= this.#mask >>> 1) this.#mask >>>= 1;
      this.#pushChain(first);
      if (at > 0) continue;
      this.show(segment, null);
      this.#memory.free(MemoryKind.BUCKETS, segment);
    }
    return this.reclaimableBytes > 0;
  }

  /**
   * Sets the memory of a segment; null removes the last one. Readers of another thread's index call
   * it.
   */
  show(segment: number, memory: SharedArrayBuffer | null): void {
    if (memory === null) this.#segments.length = segment;
    else this.#segments[segment] = new Int32Array(memory);
  }

  #addSegment(): void {
    const segment = this.#segments.length;
    const memory = new SharedArrayBuffer(8 * SEGMENT_BUCKETS);
    this.show(segment, this.#memory.add(MemoryKind.BUCKETS, segment, memory));
    this.#segments[segment]!.fill(-1);
  }

  #bucketOf(hash: number): number {
    const bucket = hash & this.#mask;
    return bucket < this.#buckets ? bucket : hash & (this.#mask >>> 1);
  }

  #push(bucket: number, slot: number, hash: number): void {
    const segment = this.#segments[bucket >>> SEGMENT_SHIFT]!;
    const at = (bucket & SEGMENT_MASK) << 1;
    const first = segment[at]!;
    this.#table.set(slot, ZnodeField.CHAIN, first);
    segment[at] = slot;
    segment[at + 1] = tagOf(hash, first);
  }

  /** Distributes the slots of a chain to their buckets. */
  #pushChain(first: number): void {
    const table = this.#table;
    let slot = first;
    while (slot >= 0) {
      const next = table.get(slot, ZnodeField.CHAIN);
      const hash = table.get(slot, ZnodeField.HASH);
      this.#push(this.#bucketOf(hash), slot, hash);
      slot = next;
    }
  }

  /**
   * Increases the number of buckets to at least `buckets` in one step, and distributes the slots.
   */
  #rebuild(buckets: number): void {
    if (buckets <= this.#buckets) return;
    const firstSlots: number[] = [];
    for (let bucket = 0; bucket < this.#buckets; bucket++) {
      const segment = this.#segments[bucket >>> SEGMENT_SHIFT]!;
      const at = (bucket & SEGMENT_MASK) << 1;
      const slot = segment[at]!;
      if (slot >= 0) firstSlots.push(slot);
      segment[at] = -1;
    }
    while (this.#segments.length * SEGMENT_BUCKETS < buckets) this.#addSegment();
    this.#buckets = buckets;
    while (this.#mask < buckets) this.#mask = this.#mask * 2 + 1;
    for (const first of firstSlots) this.#pushChain(first);
  }

  /**
   * Adds one bucket, and moves the slots that belong there from the bucket with the same lower
   * bits.
   */
  #split(): void {
    const added = this.#buckets++;
    if (added >>> SEGMENT_SHIFT === this.#segments.length) this.#addSegment();
    const old = added & (this.#mask >>> 1);
    if (this.#buckets > this.#mask) this.#mask = this.#mask * 2 + 1;
    const segment = this.#segments[old >>> SEGMENT_SHIFT]!;
    const at = (old & SEGMENT_MASK) << 1;
    const slot = segment[at]!;
    if (slot < 0) return;
    const tag = segment[at + 1]!;
    if ((tag & MORE) !== 0) {
      segment[at] = -1;
      this.#pushChain(slot);
    } else if (this.#bucketOf((tag & ~MORE) | (old & MORE)) === added) {
      segment[at] = -1;
      const target = this.#segments[added >>> SEGMENT_SHIFT]!;
      const addedAt = (added & SEGMENT_MASK) << 1;
      target[addedAt] = slot;
      target[addedAt + 1] = tag;
    }
  }
}

/** Returns the second number of a bucket whose first slot has `hash`, and `next` after it. */
function tagOf(hash: number, next: number): number {
  return next < 0 ? hash & ~MORE : hash | MORE;
}

/// <reference lib="es2024.arraybuffer" />

/**
 * Large arrays for a short time. The memory of usual ones stays in the process after they were
 * collected, because the C library keeps it. That of a resizable buffer has pages of its own.
 */
class ScratchMemory {
  readonly #memory: ArrayBuffer;
  readonly #length: number;

  /** Allocates `count` arrays of `length` int32s. */
  constructor(count: number, length: number) {
    const bytes = 4 * count * length;
    this.#memory = new ArrayBuffer(bytes, { maxByteLength: bytes });
    this.#length = length;
  }

  array(index: number): Int32Array {
    return new Int32Array(this.#memory, 4 * index * this.#length, this.#length);
  }

  /** Returns the memory to the system. The arrays are empty afterwards. */
  free(): void {
    this.#memory.resize(0);
  }
}
