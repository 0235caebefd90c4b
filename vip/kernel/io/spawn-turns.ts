import { setImmediate, setTimeout } from 'node:timers/promises';

/** Number of waiting programs from which the starts get only half of the time. */
const CROWD = 8;

/**
 * Lets one program start in each turn of the event loop. A start blocks for milliseconds, so the
 * notify scripts of a thousand instances would otherwise delay the renewals for seconds.
 */
export class SpawnTurns {
  #last: Promise<void> = Promise.resolve();
  #waitingCount = 0;

  /** Resolves when the caller may start a program. */
  next(): Promise<void> {
    const turn = this.#last;
    this.#waitingCount += 1;
    this.#last = turn.then(async () => {
      const startMs = performance.now();
      await setImmediate();
      // A renewal takes many turns, and would wait for a start in each.
      if (--this.#waitingCount >= CROWD) await setTimeout(performance.now() - startMs);
    });
    return turn;
  }
}
