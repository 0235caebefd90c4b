import { NONE, type Records } from './records.ts';

/** The first fields of each record in an index: its hash, and the next record of its bucket. */
export const HASH = 0;
export const CHAIN = 1;

/** Number of buckets in a segment, which is a record of 1 KiB. */
const SEGMENT_SHIFT = 8;
const SEGMENT_BUCKETS = 1 << SEGMENT_SHIFT;
/** Number of buckets for each record above which the index shrinks. */
const MAX_SPARSENESS = 4;
/** Number of buckets that stay, because one-shot watches usually return after their event. */
const KEPT_BUCKETS = 1 << 14;

/**
 * A hash index of records. Like the tree's PathIndex it uses linear hashing: it grows and shrinks
 * by one bucket at a time, and so never pauses.
 */
export class RecordIndex {
  readonly #records: Records;
  /** Empty until the first record is inserted. */
  readonly #segments: number[] = [];
  #bucketCount = SEGMENT_BUCKETS;
  #count = 0;

  constructor(records: Records) {
    this.#records = records;
  }

  get count(): number {
    return this.#count;
  }

  /** Returns the start of a CHAIN that contains every record with `hash`; it ends with NONE. */
  first(hash: number): number {
    return this.#count === 0 ? NONE : this.#head(this.#bucketOf(hash));
  }

  insert(record: number, hash: number): void {
    if (this.#segments.length === 0) this.#addSegment();
    this.#records.set(record, HASH, hash);
    this.#push(record);
    if (++this.#count > this.#bucketCount) this.#split();
  }

  remove(record: number): void {
    const records = this.#records;
    const bucket = this.#bucketOf(records.get(record, HASH));
    const next = records.get(record, CHAIN);
    let before = this.#head(bucket);
    if (before === record) {
      this.#setHead(bucket, next);
    } else {
      while (records.get(before, CHAIN) !== record) before = records.get(before, CHAIN);
      records.set(before, CHAIN, next);
    }
    this.#count -= 1;
    const maxBucketCount = Math.max(KEPT_BUCKETS, this.#count * MAX_SPARSENESS);
    while (this.#bucketCount > maxBucketCount) this.#merge();
  }

  /** Adds a bucket, which takes records from the one with the same lower bits. */
  #split(): void {
    const added = this.#bucketCount;
    if (added % SEGMENT_BUCKETS === 0) this.#addSegment();
    const old = this.#bucketOf(added);
    this.#bucketCount += 1;
    this.#redistribute(old);
  }

  /** Reverses the last split. */
  #merge(): void {
    const last = --this.#bucketCount;
    this.#redistribute(last);
    if (last % SEGMENT_BUCKETS === 0) this.#records.free(this.#segments.pop()!);
  }

  #redistribute(bucket: number): void {
    let record = this.#head(bucket);
    this.#setHead(bucket, NONE);
    while (record !== NONE) {
      const next = this.#records.get(record, CHAIN);
      this.#push(record);
      record = next;
    }
  }

  #push(record: number): void {
    const bucket = this.#bucketOf(this.#records.get(record, HASH));
    this.#records.set(record, CHAIN, this.#head(bucket));
    this.#setHead(bucket, record);
  }

  #bucketOf(hash: number): number {
    const mask = -1 >>> Math.clz32(this.#bucketCount);
    const bucket = hash & mask;
    return bucket < this.#bucketCount ? bucket : hash & (mask >>> 1);
  }

  #head(bucket: number): number {
    return this.#records.get(this.#segments[bucket >>> SEGMENT_SHIFT]!, fieldOf(bucket));
  }

  #setHead(bucket: number, record: number): void {
    this.#records.set(this.#segments[bucket >>> SEGMENT_SHIFT]!, fieldOf(bucket), record);
  }

  #addSegment(): void {
    const segment = this.#records.allocate(4 * SEGMENT_BUCKETS);
    for (let i = 0; i < SEGMENT_BUCKETS; i++) this.#records.set(segment, i, NONE);
    this.#segments.push(segment);
  }
}

function fieldOf(bucket: number): number {
  return bucket & (SEGMENT_BUCKETS - 1);
}
