type Entry<T> = { readonly answer: Promise<T>; startMs: number; endMs: number };

/** Time for which callers share an answer. It is less than the interval at which a page asks. */
export const SHARED_MS = 900;
const MAX_ENTRIES = 256;

/** Gives all who ask for one key the same answer, while it is made and for a time after that. */
export class SingleFlight<T> {
  readonly #nowMs: () => number;
  readonly #lifetimeMs: (answer: T) => number;
  readonly #entries = new Map<string, Entry<T>>();

  constructor(nowMs: () => number, lifetimeMs: (answer: T) => number = () => SHARED_MS) {
    this.#nowMs = nowMs;
    this.#lifetimeMs = lifetimeMs;
  }

  /** A rejection is not kept. */
  get(key: string, make: () => Promise<T>): Promise<T> {
    const nowMs = this.#nowMs();
    for (const [other, { startMs, endMs }] of this.#entries) {
      // The clock can step back.
      const isOver = nowMs >= endMs || nowMs < startMs;
      if (isOver || this.#entries.size > MAX_ENTRIES) this.#entries.delete(other);
    }
    const known = this.#entries.get(key);
    if (known !== undefined) return known.answer;
    const entry: Entry<T> = { answer: make(), startMs: nowMs, endMs: Number.POSITIVE_INFINITY };
    this.#entries.set(key, entry);
    entry.answer.then(
      (answer) => {
        entry.endMs = this.#nowMs() + this.#lifetimeMs(answer);
      },
      () => {
        entry.endMs = 0;
      },
    );
    return entry.answer;
  }

  clear(): void {
    this.#entries.clear();
  }
}
