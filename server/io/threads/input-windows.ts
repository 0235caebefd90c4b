import { INPUT_WINDOW_BYTES, SMALL_WINDOW_BYTES } from './records.ts';

/** Number of sockets of a thread that may have more than the small window in use. */
const WIDE_COUNT = 32;

/**
 * Decides how far a socket thread reads ahead of the main thread. A few senders of long requests
 * need a wide window for their throughput. A crowd of them does not, and would fill the memory with
 * requests that wait for the budget.
 */
export class InputWindows {
  readonly #wide = new Set<object>();

  /** Returns whether a socket may be read, of whose bytes the main thread has not taken these. */
  hasRoom(socket: object, untakenBytes: number): boolean {
    const wide = this.#wide;
    if (untakenBytes <= SMALL_WINDOW_BYTES) {
      if (wide.size > 0) wide.delete(socket);
      return true;
    }
    if (wide.size < WIDE_COUNT) wide.add(socket);
    return untakenBytes <= INPUT_WINDOW_BYTES && wide.has(socket);
  }

  onClosed(socket: object): void {
    this.#wide.delete(socket);
  }
}
