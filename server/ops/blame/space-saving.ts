/** Traffic of one client or path. */
export type Traffic = { readonly reads: number; readonly writes: number; readonly bytes: number };

/** An entry of the sketch. */
export type BusiestEntry = Traffic & {
  readonly key: string;
  /**
   * Upper limit of the requests that were counted before the key had this entry. The true number is
   * between `reads + writes` and that plus `missed`.
   */
  readonly missed: number;
};

type Entry = { key: string; missed: number; reads: number; writes: number; bytes: number };

/**
 * Finds the keys with the most requests in bounded memory (Metwally et al., «Efficient Computation
 * of Frequent and Top-k Elements in Data Streams»). A key with more than `1/capacity` of all
 * requests always has an entry.
 */
export class SpaceSaving {
  readonly #capacity: number;
  readonly #entries = new Map<string, Entry>();
  /** The entries that had the lowest count at the last search, the oldest last, and that count. */
  #least: Entry[] = [];
  #leastCount = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Adds the requests of a key. */
  add(key: string, { reads, writes, bytes }: Traffic): void {
    const entry = this.#entries.get(key) ?? this.#newEntry(key);
    entry.reads += reads;
    entry.writes += writes;
    entry.bytes += bytes;
  }

  /** Returns all entries, in no order. */
  entries(): Iterable<BusiestEntry> {
    return this.#entries.values();
  }

  /** Returns an entry for a new key; if there is no free one, that with the fewest requests. */
  #newEntry(key: string): Entry {
    let missed = 0;
    if (this.#entries.size >= this.#capacity) {
      this.#entries.delete(this.#takeLeast().key);
      missed = this.#leastCount;
    }
    const entry = { key, missed, reads: 0, writes: 0, bytes: 0 };
    this.#entries.set(key, entry);
    return entry;
  }

  /** Counts only grow, and scattered keys have equal ones, so one search serves many calls. */
  #takeLeast(): Entry {
    while (this.#least.length > 0) {
      const entry = this.#least.pop()!;
      if (countOf(entry) === this.#leastCount) return entry;
    }
    this.#leastCount = Number.POSITIVE_INFINITY;
    for (const entry of this.#entries.values()) {
      const count = countOf(entry);
      if (count > this.#leastCount) continue;
      if (count < this.#leastCount) this.#least = [];
      this.#leastCount = count;
      this.#least.push(entry);
    }
    return this.#least.reverse().pop()!;
  }
}

function countOf({ missed, reads, writes }: Entry): number {
  return missed + reads + writes;
}
