import type { TurnClock } from '../../lib/clock.ts';
import { Fifo } from '../../lib/fifo.ts';
import type { Watcher, WatchManager } from './watch-manager.ts';

/** Number of removed watches after which further watchers wait for the next turn: a few ms. */
const TURN_WATCHES = 10_000;

type Watches = Pick<WatchManager, 'watchCount' | 'removeWatcher'>;

/**
 * Removes the watches of closed connections, as a rule at once. If many clients with thousands of
 * watches leave together, it takes several turns. Until then, those connections ignore events.
 */
export class WatchRemovals {
  readonly #clock: Pick<TurnClock, 'afterTurn'>;
  readonly #waiting = new Fifo<{ readonly watches: Watches; readonly watcher: Watcher }>();
  /** Number of watches that were removed in this turn. */
  #removedCount = 0;

  constructor(clock: Pick<TurnClock, 'afterTurn'>) {
    this.#clock = clock;
  }

  add(watches: Watches, watcher: Watcher): void {
    this.#waiting.push({ watches, watcher });
    this.#removeSome();
  }

  #removeSome(): void {
    const isFirst = this.#removedCount === 0;
    while (this.#removedCount < TURN_WATCHES) {
      const next = this.#waiting.shift();
      if (next === undefined) break;
      const before = next.watches.watchCount;
      next.watches.removeWatcher(next.watcher);
      this.#removedCount += before - next.watches.watchCount;
    }
    if (!isFirst || this.#removedCount === 0) return;
    this.#clock.afterTurn(() => {
      this.#removedCount = 0;
      this.#removeSome();
    });
  }
}
