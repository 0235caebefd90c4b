import type { Int64 } from 'jute-ts';

/** Positions of the fields. */
const SEQUENCE = 0;
const MEMORY_VERSION = 1;
const BUCKETS = 2;
const ZXID_HI = 3;
const ZXID_LO = 4;
const FIELDS = 16;

/** Facts about a tree that other threads need, besides its memory. */
export type TreeFacts = {
  /** As in TreeMemory. */
  readonly memoryVersion: number;
  /** Number of buckets of the path index. */
  readonly buckets: number;
  /** zxid of the last transaction in the tree. */
  readonly zxid: Int64;
};

/**
 * Tells other threads whether they can read the memory of a tree: a sequence lock. Its number is
 * odd while the tree may change. A reader notes an even number, reads, and discards what it has
 * read if the number is another one then.
 */
export class Seqlock {
  readonly #fields: Int32Array;
  /** Memory of this reader alone; see `isStill`. */
  readonly #fence: Int32Array = new Int32Array(new SharedArrayBuffer(4));

  /** Returns the memory of a state that readers cannot use yet. */
  static allocate(): SharedArrayBuffer {
    const memory = new SharedArrayBuffer(4 * FIELDS);
    new Int32Array(memory)[SEQUENCE] = 1;
    return memory;
  }

  constructor(memory: SharedArrayBuffer) {
    this.#fields = new Int32Array(memory);
  }

  // -- the thread that changes the tree -----------------------------------------------------------

  /** Ends the time in which others can read. */
  close(): void {
    Atomics.add(this.#fields, SEQUENCE, 1);
    // ARM may let later writes overtake the store of an addition, but not a load after it.
    Atomics.load(this.#fields, SEQUENCE);
  }

  /** Lets others read until `close`. */
  open({ memoryVersion, buckets, zxid }: TreeFacts): void {
    const fields = this.#fields;
    fields[MEMORY_VERSION] = memoryVersion;
    fields[BUCKETS] = buckets;
    fields[ZXID_HI] = zxid.hi;
    fields[ZXID_LO] = zxid.lo;
    Atomics.add(fields, SEQUENCE, 1);
  }

  // -- readers ------------------------------------------------------------------------------------

  /** Returns the number for `isStill`; odd if the tree cannot be read now. */
  get sequence(): number {
    return Atomics.load(this.#fields, SEQUENCE);
  }

  /** Whether everything that was read since `sequence` was read is valid. */
  isStill(sequence: number): boolean {
    // Processors may delay the reads before a load, but not those before an exchange.
    Atomics.exchange(this.#fence, 0, sequence);
    return Atomics.load(this.#fields, SEQUENCE) === sequence;
  }

  get memoryVersion(): number {
    return this.#fields[MEMORY_VERSION]!;
  }

  get buckets(): number {
    return this.#fields[BUCKETS]!;
  }

  get zxidHi(): number {
    return this.#fields[ZXID_HI]!;
  }

  get zxidLo(): number {
    return this.#fields[ZXID_LO]!;
  }
}
