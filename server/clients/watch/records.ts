import { Arena } from '../../../storage/tree/memory/arena.ts';

/** The address of no record. */
export const NONE = -1;

/**
 * An arena whose blocks begin with int32 fields. A field is named by its index.
 *
 * Records can form rings: circular, doubly linked lists that are identified by their first record.
 * `link` is the field with the next record, and the field after it has the previous one.
 */
export class Records extends Arena {
  /** The slabs as int32s, which are faster than their views. */
  readonly #slabs: Int32Array[] = [];

  override show(slab: number, memory: SharedArrayBuffer | null): void {
    super.show(slab, memory);
    this.#slabs[slab] = new Int32Array(memory ?? new SharedArrayBuffer(0));
  }

  get(record: number, field: number): number {
    return this.#slabs[record >>> 16]![((record & 0xffff) << 2) + field]!;
  }

  set(record: number, field: number, value: number): void {
    this.#slabs[record >>> 16]![((record & 0xffff) << 2) + field] = value;
  }

  /** Adds a record at the end of a ring, which may be NONE. Returns the first record. */
  append(first: number, link: number, record: number): number {
    if (first === NONE) {
      this.#join(record, link, record);
      return record;
    }
    this.#join(this.get(first, link + 1), link, record);
    this.#join(record, link, first);
    return first;
  }

  /** Removes a record from a ring. Returns the first record; NONE if the ring is empty. */
  detach(first: number, link: number, record: number): number {
    const next = this.get(record, link);
    if (next === record) return NONE;
    this.#join(this.get(record, link + 1), link, next);
    return record === first ? next : first;
  }

  /** Returns the record that follows in a ring; NONE after the last one. */
  next(first: number, link: number, record: number): number {
    const next = this.get(record, link);
    return next === first ? NONE : next;
  }

  #join(record: number, link: number, next: number): void {
    this.set(record, link, next);
    this.set(next, link + 1, record);
  }
}
