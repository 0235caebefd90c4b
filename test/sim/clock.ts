import assert from 'node:assert';
import type { Timer } from '../../lib/clock.ts';
import type { Clock } from '../../server/ports.ts';

export type SimClockOptions = {
  /**
   * Initial monotonic time in ms. It is not 0, so that 0 cannot be confused with "never". Defaults
   * to 1,000,000.
   */
  readonly monotonicMs?: number;
  /** Initial wall-clock time in ms. Defaults to 2023-11-14 22:13:20. */
  readonly wallMs?: number;
};

type SimTimer = {
  readonly atMs: number;
  /** Order in which timers were set. It decides between timers of the same time. */
  readonly order: number;
  /** Null after the timer was cancelled or has fired. */
  fire: (() => void) | null;
};

/**
 * A clock in virtual time. Time passes only when the driver advances it, and timers then fire in
 * order.
 *
 * As in an event loop, timers and callbacks at the end of a turn are separate. The driver decides
 * what happens between them; see `InProcessServer.turn`.
 */
export class SimClock implements Clock {
  readonly recent: Clock['recent'] = this;
  #nowMs: number;
  #wallAheadMs: number;
  /** A heap with the next timer first. Cancelled timers stay in it until they reach the top. */
  #heap: SimTimer[] = [];
  #waitingCount = 0;
  #timerCount = 0;
  #afterTurn: (() => void)[] = [];

  constructor(options: SimClockOptions = {}) {
    this.#nowMs = options.monotonicMs ?? 1_000_000;
    this.#wallAheadMs = (options.wallMs ?? 1_700_000_000_000) - this.#nowMs;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs + this.#wallAheadMs;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    // Node.js accepts NaN and negative delays, but they are always mistakes.
    assert(delayMs >= 0, `a timer's delay is not negative: ${delayMs}`);
    const timer: SimTimer = { atMs: this.#nowMs + delayMs, order: this.#timerCount++, fire };
    this.#push(timer);
    this.#waitingCount += 1;
    return {
      cancel: () => {
        if (timer.fire === null) return;
        timer.fire = null;
        this.#waitingCount -= 1;
      },
    };
  }

  afterTurn(run: () => void): void {
    this.#afterTurn.push(run);
  }

  /** Removes all timers and callbacks, because their process has ended. */
  cancelTimers(): void {
    this.#heap = [];
    this.#waitingCount = 0;
    this.#afterTurn = [];
  }

  /** Number of pending timers. */
  get timerCount(): number {
    return this.#waitingCount;
  }

  /** Time of the next timer, in ms of monotonic time; undefined if there is none. */
  get nextTimerMs(): number | undefined {
    return this.#next()?.atMs;
  }

  /** Advances the time without firing timers, as in a paused process. */
  pass(ms: number): void {
    assert(ms >= 0, 'monotonic time does not go back');
    this.#nowMs += ms;
  }

  /** Changes the wall clock without changing monotonic time. */
  shiftWall(ms: number): void {
    this.#wallAheadMs += ms;
  }

  /**
   * Fires the timers that are due, earliest first, but not those that they set. Returns false if
   * none was due.
   */
  fireTimers(): boolean {
    const before = this.#timerCount;
    let fired = false;
    for (;;) {
      const timer = this.#next();
      if (timer === undefined || timer.atMs > this.#nowMs || timer.order >= before) return fired;
      const { fire } = timer;
      timer.fire = null;
      this.#waitingCount -= 1;
      fire?.();
      fired = true;
    }
  }

  /**
   * Runs the callbacks for the end of this turn. Callbacks that they add run in the next turn.
   * Returns false if there were none.
   */
  endTurn(): boolean {
    const due = this.#afterTurn;
    this.#afterTurn = [];
    for (const run of due) run();
    return due.length > 0;
  }

  #next(): SimTimer | undefined {
    for (let next = this.#heap[0]; next !== undefined; next = this.#heap[0]) {
      if (next.fire !== null) return next;
      this.#removeFirst();
    }
    return undefined;
  }

  #push(timer: SimTimer): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parentAt = (at - 1) >> 1;
      const parent = heap[parentAt]!;
      if (!isBefore(timer, parent)) break;
      heap[at] = parent;
      at = parentAt;
    }
    heap[at] = timer;
  }

  #removeFirst(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      let childAt = 2 * at + 1;
      if (childAt >= heap.length) break;
      if (childAt + 1 < heap.length && isBefore(heap[childAt + 1]!, heap[childAt]!)) childAt += 1;
      if (!isBefore(heap[childAt]!, last)) break;
      heap[at] = heap[childAt]!;
      at = childAt;
    }
    heap[at] = last;
  }
}

function isBefore(a: SimTimer, b: SimTimer): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}
