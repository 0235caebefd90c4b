import { copyLong, LONG_COPY_BYTES } from '../../../lib/copy-bytes.ts';

/**
 * Positions in the header, as indices of an Int32Array. Each has a cache line of its own, because
 * different threads write them.
 */
const WRITTEN = 0;
const CONSUMED = 16;
const CONSUMER_SLEEPS = 32;
const PRODUCER_WAITS = 48;
const HEADER_BYTES = 256;

/** int32 kind and length, int32 id. */
const RECORD_HEADER_BYTES = 8;
/** Kind of the record that fills the end of the ring, because the next one did not fit there. */
const FILLER = 0;

/**
 * Passes records from one thread to another through shared memory.
 *
 *   record = int32 (kind << 24 | length), int32 id, length bytes, padding to a multiple of 4
 *
 * A record is never split at the end of the ring. Positions count bytes and overflow as int32
 * values do. One thread is the producer, another the consumer; each has its own ByteRing over the
 * same memory.
 */
export class ByteRing {
  readonly #header: Int32Array;
  readonly #words: Int32Array;
  readonly #capacity: number;
  /** Content of the ring; the current record is `bytes[start, end)`, until the next `next`. */
  readonly bytes: Buffer;
  start = 0;
  end = 0;
  kind = 0;
  id = 0;
  /** Own copy of the position that only this side changes. */
  #position: number;
  /** Last known position of the other side. It is read again only if it seems to be reached. */
  #otherPosition: number;
  /** Position after the current record. */
  #nextPosition: number;

  /**
   * Returns the memory of an empty ring.
   *
   * @param capacity number of bytes, a power of two up to 64 MiB
   * @param position first position, as an int32 that is a multiple of 4
   */
  static allocate(capacity: number, position = 0): SharedArrayBuffer {
    const memory = new SharedArrayBuffer(HEADER_BYTES + capacity);
    const header = new Int32Array(memory);
    header[WRITTEN] = position;
    header[CONSUMED] = position;
    return memory;
  }

  constructor(memory: SharedArrayBuffer) {
    this.#capacity = memory.byteLength - HEADER_BYTES;
    this.#header = new Int32Array(memory, 0, HEADER_BYTES / 4);
    this.#words = new Int32Array(memory, HEADER_BYTES);
    this.bytes = Buffer.from(memory, HEADER_BYTES);
    this.#position = Atomics.load(this.#header, CONSUMED);
    this.#otherPosition = this.#position;
    this.#nextPosition = this.#position;
  }

  /** Position up to which the consumer has released records. Either side can read it. */
  get consumedPosition(): number {
    return Atomics.load(this.#header, CONSUMED);
  }

  /** Length of the longest record. It fits at any position once the ring is empty. */
  get maxRecordBytes(): number {
    return this.#capacity / 4;
  }

  /**
   * Producer: appends a record with a copy of `source[start, end)`. Returns false if there is too
   * little space.
   *
   * @param kind from 1 to 127
   */
  push(id: number, kind: number, source: Uint8Array, start: number, end: number): boolean {
    const length = end - start;
    const recordBytes = (RECORD_HEADER_BYTES + length + 3) & ~3;
    let offset = this.#position & (this.#capacity - 1);
    const toEnd = this.#capacity - offset;
    const skipped = toEnd < recordBytes ? toEnd : 0;
    const position = (this.#position + skipped + recordBytes) | 0;
    if (((position - this.#otherPosition) | 0) > this.#capacity) {
      this.#otherPosition = Atomics.load(this.#header, CONSUMED);
      if (((position - this.#otherPosition) | 0) > this.#capacity) return false;
    }
    if (skipped > 0) {
      this.#words[offset >> 2] = FILLER;
      offset = 0;
    }
    this.#words[offset >> 2] = (kind << 24) | length;
    this.#words[(offset >> 2) + 1] = id;
    if (length >= LONG_COPY_BYTES) {
      copyLong(source.subarray(start, end), this.bytes, offset + RECORD_HEADER_BYTES);
    } else if (length > 0) {
      const whole = start === 0 && end === source.length;
      this.bytes.set(whole ? source : source.subarray(start, end), offset + RECORD_HEADER_BYTES);
    }
    this.#position = position;
    Atomics.store(this.#header, WRITTEN, position);
    return true;
  }

  /**
   * Consumer: releases the current record and moves to the next. Returns false if there is none.
   */
  next(): boolean {
    if (this.#position !== this.#nextPosition) {
      this.#position = this.#nextPosition;
      Atomics.store(this.#header, CONSUMED, this.#position);
    }
    if (this.#position === this.#otherPosition && this.isEmpty) return false;
    let offset = this.#position & (this.#capacity - 1);
    let position = this.#position;
    if (this.#words[offset >> 2] === FILLER) {
      position += this.#capacity - offset;
      offset = 0;
    }
    const word = this.#words[offset >> 2] as number;
    this.kind = word >> 24;
    this.id = this.#words[(offset >> 2) + 1] as number;
    this.start = offset + RECORD_HEADER_BYTES;
    this.end = this.start + (word & 0xff_ffff);
    this.#nextPosition = (position + ((this.end - offset + 3) & ~3)) | 0;
    return true;
  }

  /** Consumer: whether all records were released. */
  get isEmpty(): boolean {
    this.#otherPosition = Atomics.load(this.#header, WRITTEN);
    return this.#otherPosition === this.#nextPosition;
  }

  /**
   * Consumer: asks to be woken after the next `push`. Returns false if there is a record already,
   * so that the consumer continues.
   */
  sleep(): boolean {
    Atomics.store(this.#header, CONSUMER_SLEEPS, 1);
    return this.isEmpty || Atomics.exchange(this.#header, CONSUMER_SLEEPS, 0) === 0;
  }

  /** Producer: whether the consumer must be woken. True once for each `sleep`. */
  takeSleep(): boolean {
    return this.#take(CONSUMER_SLEEPS);
  }

  /** Producer: asks to be woken when there is more space. `push` must be tried again afterwards. */
  awaitSpace(): void {
    Atomics.store(this.#header, PRODUCER_WAITS, 1);
  }

  /** Consumer: whether the producer must be woken, after records were released. */
  takeAwaitSpace(): boolean {
    return this.#take(PRODUCER_WAITS);
  }

  #take(flag: number): boolean {
    return Atomics.load(this.#header, flag) === 1 && Atomics.exchange(this.#header, flag, 0) === 1;
  }
}
