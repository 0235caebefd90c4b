import { setImmediate } from 'node:timers/promises';

/**
 * Lets one program start in each turn of the event loop. A start blocks for milliseconds, so the
 * notify scripts of a thousand instances would otherwise delay the renewals for seconds.
 */
export class SpawnTurns {
  #last: Promise<void> = Promise.resolve();

  /** Resolves when the caller may start a program. */
  next(): Promise<void> {
    const turn = this.#last;
    this.#last = turn.then(() => setImmediate());
    return turn;
  }
}
