import { isSamePath, type PathBytes } from '../../../../protocol/path-bytes.ts';
import type { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';

/** Number of places of an empty table; always a power of two. */
const MIN_PLACES = 1024;

/**
 * The creates of pending transactions, in their order and by their paths. These nodes have no slot
 * yet.
 *
 * The creates are numbered. A bucket has the number of its newest create, and each create that of
 * the one before it. So a search ends at the first number that was removed, and removing the oldest
 * create changes no chain.
 */
export class PendingCreates {
  /** A ring, by number. */
  #ops: (EncodedOp | undefined)[] = new Array(MIN_PLACES).fill(undefined);
  #earlier: Float64Array = new Float64Array(MIN_PLACES);
  #buckets: Float64Array = new Float64Array(MIN_PLACES);
  /** Numbers of the oldest create and of the next one. 0 is none. */
  #first = 1;
  #end = 1;

  /** Oldest create; undefined if there is none. */
  get first(): EncodedOp | undefined {
    return this.#ops[this.#first & this.#mask()];
  }

  /** Number of the next create. */
  get end(): number {
    return this.#end;
  }

  /** Yields the creates from a number on. None may be added or removed meanwhile. */
  *from(number: number): Generator<EncodedOp> {
    for (let n = Math.max(number, this.#first); n < this.#end; n++)
      yield this.#ops[n & this.#mask()]!;
  }

  #mask(): number {
    return this.#ops.length - 1;
  }

  /** Returns the newest create of a path, which has this hash; undefined if there is none. */
  find(path: PathBytes, hash: number): EncodedOp | undefined {
    const mask = this.#mask();
    for (let n = this.#buckets[hash & mask]!; n >= this.#first; n = this.#earlier[n & mask]!) {
      const op = this.#ops[n & mask]!;
      if (op.hash === hash && isSamePath(op, path)) return op;
    }
    return undefined;
  }

  /** Adds a create that has its `hash`. */
  push(op: EncodedOp): void {
    if (this.#end - this.#first === this.#ops.length) this.#resize(2 * this.#ops.length);
    const mask = this.#mask();
    const n = this.#end++;
    this.#ops[n & mask] = op;
    this.#earlier[n & mask] = this.#buckets[op.hash & mask]!;
    this.#buckets[op.hash & mask] = n;
  }

  /** Removes the oldest create. There must be one. */
  shift(): void {
    this.#ops[this.#first++ & this.#mask()] = undefined;
    if (this.#first === this.#end && this.#ops.length > 16 * MIN_PLACES) this.#resize(MIN_PLACES);
  }

  /** Removes and returns the newest create. There must be one. */
  pop(): EncodedOp {
    const mask = this.#mask();
    const place = --this.#end & mask;
    const op = this.#ops[place]!;
    this.#ops[place] = undefined;
    this.#buckets[op.hash & mask] = this.#earlier[place]!;
    return op;
  }

  #resize(places: number): void {
    const ops = this.#ops;
    const end = this.#end;
    this.#ops = new Array(places).fill(undefined);
    this.#earlier = new Float64Array(places);
    this.#buckets = new Float64Array(places);
    this.#end = this.#first;
    while (this.#end < end) this.push(ops[this.#end & (ops.length - 1)]!);
  }
}
