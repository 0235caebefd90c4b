import { ScratchMemory } from './scratch-memory.ts';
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

/** Slots and their hashes. */
type Sorted = { readonly slots: Int32Array; readonly hashes: Int32Array };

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
    let doubled = -1;
    for (let slot = from; slot < to; slot++) {
      const first = this.first(this.#table.get(slot, ZnodeField.HASH));
      if (this.#isIn(first, slot, isSame)) doubled = slot;
      this.insert(slot);
    }
    return doubled;
  }

  /** Returns whether the chain from `first` on has the same path as `slot`. */
  #isIn(first: number, slot: number, isSame: (slot: number, other: number) => boolean): boolean {
    const table = this.#table;
    const hash = table.get(slot, ZnodeField.HASH);
    for (let other = first; other >= 0; other = table.get(other, ZnodeField.CHAIN)) {
      if (table.get(other, ZnodeField.HASH) === hash && isSame(slot, other)) return true;
    }
    return false;
  }

  /**
   * Like `insertAll`, for many slots that are above all existing ones and in no chain. Handles one
   * segment after the other, so that buckets and hashes stay in the processor's caches. The records
   * do not fit there, so they are read and written in order.
   */
  #insertSorted(
    from: number,
    to: number,
    isSame: (slot: number, other: number) => boolean,
  ): number {
    const table = this.#table;
    const scratch = new ScratchMemory(3, to - from);
    const [places, slots, hashes] = [scratch.array(0), scratch.array(1), scratch.array(2)];
    const ends = this.#sortBySegment(from, { places, slots, hashes });
    const suspects: number[] = [];
    const seen = new Int32Array(SEGMENT_BUCKETS);
    // A call for each segment runs optimized code sooner than one long loop.
    for (const [i, segment] of this.#segments.entries()) {
      const [start, end] = [ends[i - 1] ?? 0, ends[i]!];
      const some = { slots: slots.subarray(start, end), hashes: hashes.subarray(start, end) };
      this.#fillSegment(segment, some, seen.fill(0), suspects);
    }
    for (let i = 0; i < places.length; i++)
      table.set(from + i, ZnodeField.CHAIN, hashes[places[i]!]!);
    scratch.free();
    const isDoubled = (slot: number): boolean =>
      this.#isIn(table.get(slot, ZnodeField.CHAIN), slot, isSame);
    const doubled = suspects.filter(isDoubled).reduce((a, b) => Math.max(a, b), -1);
    this.#count += to - from;
    while (this.#count > this.#buckets) this.#split();
    return doubled;
  }

  /**
   * Fills `slots` and `hashes` in the order of the segments, and `places` with the index there of
   * each slot from `from` on. Returns the end of each segment.
   */
  #sortBySegment(
    from: number,
    { places, slots, hashes }: Sorted & { readonly places: Int32Array },
  ): Int32Array {
    const starts = new Int32Array(this.#segments.length + 1);
    for (let i = 0; i < places.length; i++) {
      const hash = this.#table.get(from + i, ZnodeField.HASH);
      places[i] = hash;
      starts[(this.#bucketOf(hash) >>> SEGMENT_SHIFT) + 1]!++;
    }
    for (let i = 1; i < starts.length; i++) starts[i]! += starts[i - 1]!;
    for (let i = 0; i < places.length; i++) {
      const hash = places[i]!;
      const place = starts[this.#bucketOf(hash) >>> SEGMENT_SHIFT]!++;
      places[i] = place;
      slots[place] = from + i;
      hashes[place] = hash;
    }
    return starts;
  }

  /**
   * Adds slots to buckets of one segment, and replaces each hash by the next slot of its chain.
   *
   * @param seen zeros; gets a Bloom filter of the hashes in each bucket
   * @param suspects gets the slots whose hash may occur in their chain
   */
  #fillSegment(
    segment: Int32Array,
    { slots, hashes }: Sorted,
    seen: Int32Array,
    suspects: number[],
  ): void {
    for (let i = 0; i < slots.length; i++) {
      const hash = hashes[i]!;
      const bucket = this.#bucketOf(hash) & SEGMENT_MASK;
      const first = segment[2 * bucket]!;
      let filter = seen[bucket]!;
      if (filter === 0 && first >= 0) {
        const tag = segment[2 * bucket + 1]!;
        filter = (tag & MORE) === 0 ? 1 << (tag >>> 27) : -1;
      }
      const bit = 1 << (hash >>> 27);
      if ((filter & bit) !== 0) suspects.push(slots[i]!);
      seen[bucket] = filter | bit;
      hashes[i] = first;
      segment[2 * bucket] = slots[i]!;
      segment[2 * bucket + 1] = tagOf(hash, first);
    }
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
  // Without a branch, which the processor could not predict.
  return (hash & ~MORE) | (~next >>> 31);
}
