/** Ids are positive int32s; zero is not a connection. */
const MAX_ID = 0x7fff_ffff;

/**
 * Numbers the connections of a socket thread. After the largest id it begins again, and leaves out
 * those that are in use. An id is in use until the main thread has released it (RELEASE), because
 * until then a record for the closed connection can arrive.
 */
export class ConnectionIds {
  readonly #used = new Set<number>();
  readonly #maxId: number;
  #lastId = 0;

  /** @param maxId must be above the number of connections */
  constructor(maxId: number = MAX_ID) {
    this.#maxId = maxId;
  }

  take(): number {
    do this.#lastId = (this.#lastId % this.#maxId) + 1;
    while (this.#used.has(this.#lastId));
    this.#used.add(this.#lastId);
    return this.#lastId;
  }

  release(id: number): void {
    this.#used.delete(id);
  }
}
