import { performance } from 'node:perf_hooks';
import type { Timer } from '../../lib/clock.ts';
import { WallTime } from '../../lib/wall-time.ts';
import type { Clock } from '../ports.ts';

/** Number of times that one reading of the clock is returned. */
const MAX_USES = 32;
const NOW: Promise<void> = Promise.resolve();

/** The clocks of the machine, and the timers of Node.js. */
export class SystemClock implements Clock {
  readonly recent: Clock['recent'] = new RecentTime(this);

  monotonicMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const timer = setTimeout(fire, delayMs);
    return { cancel: () => clearTimeout(timer) };
  }

  /**
   * Immediates run after the event loop has handled all sockets and disk operations that were
   * ready.
   */
  afterTurn(run: () => void): void {
    setImmediate(run);
  }
}

/** The clock of a server with clients. */
export class ServingClock extends SystemClock {
  readonly #whenRead: () => Promise<void>;

  /** @param whenRead see {@link SocketOwner.whenRead} */
  constructor(whenRead: () => Promise<void>) {
    super();
    this.#whenRead = whenRead;
  }

  afterInput(run: () => void): void {
    void this.#whenRead().then(run);
  }
}

/**
 * Returns one reading of a clock several times, but not after the present callback of the event
 * loop has ended. Reading a clock takes longer than most steps of a transaction.
 */
export class RecentTime {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #wallTime: WallTime;
  #nowMs = Number.NaN;
  #usesLeft = 0;
  #expires = false;

  constructor(clock: Pick<Clock, 'monotonicMs' | 'wallMs'>) {
    this.#clock = clock;
    this.#wallTime = new WallTime(clock);
  }

  monotonicMs(): number {
    if (this.#usesLeft === 0) this.#read();
    this.#usesLeft -= 1;
    return this.#nowMs;
  }

  /** As in WallTime, in whole ms. */
  wallMs(): number {
    return Math.floor(this.#wallTime.at(this.monotonicMs()));
  }

  #read(): void {
    this.#nowMs = this.#clock.monotonicMs();
    this.#usesLeft = MAX_USES;
    if (this.#expires) return;
    this.#expires = true;
    void NOW.then(this.#expire);
  }

  readonly #expire = (): void => {
    this.#expires = false;
    this.#usesLeft = 0;
  };
}
