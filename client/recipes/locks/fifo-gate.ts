import { onAbort } from '../waiting.ts';

type Waiter = {
  readonly limit: number;
  readonly admit: () => void;
  previous: Waiter | null;
  next: Waiter | null;
};

/** Lets a limited number of callers proceed, strictly in the order of their arrival. */
export class FifoGate {
  // A linked list. A Set's new iterator skips all deleted entries, and a kept one retains them.
  #first: Waiter | null = null;
  #last: Waiter | null = null;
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
      if (this.#first === null && this.#insideCount < limit) return resolve(this.#occupy(weight));
      const admit = (): void => {
        stop();
        resolve(this.#occupy(weight));
      };
      const waiter: Waiter = { limit, admit, previous: this.#last, next: null };
      if (this.#last === null) this.#first = waiter;
      else this.#last.next = waiter;
      this.#last = waiter;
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
    while (this.#first !== null && this.#insideCount < this.#first.limit) {
      const first = this.#first;
      this.#remove(first);
      first.admit();
    }
  }

  #remove({ previous, next }: Waiter): void {
    if (previous === null) this.#first = next;
    else previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
  }
}
