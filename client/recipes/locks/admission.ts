import { onAbort } from '../waiting.ts';

type Waiter = { readonly limit: number; readonly admit: () => void };

/** Lets a limited number of callers proceed, strictly in the order of their arrival. */
export class Admission {
  readonly #waiters = new Set<Waiter>();
  /** Stands behind `#first`. A new iterator would have to skip all deleted entries. */
  readonly #cursor = this.#waiters.values();
  #first: Waiter | undefined;
  #insideCount = 0;

  /**
   * Waits until all earlier callers have entered, and fewer than `limit` are inside. Resolves with
   * the function by which the caller leaves; it can be called again.
   *
   * @param weight as how many the caller counts while it is inside
   */
  enter(limit: number, signal: AbortSignal | undefined, weight: number = 1): Promise<() => void> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.#waiters.size === 0 && this.#insideCount < limit)
        return resolve(this.#occupy(weight));
      const admit = (): void => {
        stop();
        resolve(this.#occupy(weight));
      };
      const waiter = { limit, admit };
      this.#waiters.add(waiter);
      const stop = onAbort(signal, () => {
        this.#remove(waiter);
        reject(signal?.reason);
        this.#advance();
      });
    });
  }

  #occupy(weight: number): () => void {
    let isInside = true;
    this.#insideCount += weight;
    return () => {
      if (!isInside) return;
      isInside = false;
      this.#insideCount -= weight;
      this.#advance();
    };
  }

  #advance(): void {
    while (this.#waiters.size > 0) {
      const first = this.#first ?? this.#cursor.next().value;
      this.#first = first;
      if (first === undefined || this.#insideCount >= first.limit) return;
      this.#remove(first);
      first.admit();
    }
  }

  #remove(waiter: Waiter): void {
    this.#waiters.delete(waiter);
    if (this.#first === waiter) this.#first = undefined;
  }
}
