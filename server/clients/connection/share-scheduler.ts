import type { TurnClock } from '../../../lib/clock.ts';
import { Fifo } from '../../../lib/fifo.ts';
import { TurnBudget } from '../../turn-budgets.ts';

/**
 * The ready queue, which divides the time of the main thread among clients. A share is the part of
 * one client's requests that is executed without a break; see {@link RequestInput}.
 *
 * Input waits here for the end of the turn if its connection was resumed, or if it is long and the
 * time for that is used up. There is a queue for each power of two of its length, and the queues
 * take turns. So shorter input passes a crowd of long requests, and every queue advances in every
 * turn.
 */
export class ShareScheduler {
  /** The input whose share is being executed; null if there is none. */
  running: object | null = null;
  /**
   * Number of applies, commits and flushes on the stack. No request may start inside one: it could
   * see half of a change, overtake a reply, or end the role.
   */
  busyCount = 0;
  readonly #clock: Pick<TurnClock, 'monotonicMs' | 'afterTurn'>;
  /** The shortest input first. */
  readonly #queues = Array.from({ length: 33 }, () => new Fifo<() => void>());
  /** Time that long input has taken in this turn, in ms. */
  #spentMs = 0;
  /** Whether the last turn has left shares waiting for lack of time. */
  #isBehind = false;
  #isScheduled = false;
  /** Monotonic time in ms until which greedy clients get small shares. */
  #contendedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<TurnClock, 'monotonicMs' | 'afterTurn'>) {
    this.#clock = clock;
  }

  /** Whether long input may be processed now. If not, it is for `add`. */
  get hasTime(): boolean {
    return !this.#isBehind && this.#spentMs < TurnBudget.LONG_INPUT_MS;
  }

  /** Counts the time since `startMs`, in which long input was processed on arrival. */
  spendSince(startMs: number): void {
    this.#spentMs += this.#clock.monotonicMs() - startMs;
    if (this.#spentMs > 0) this.#schedule();
  }

  /** Calls `run` at the end of this turn or of a later one, for input of `inputBytes`. */
  add(inputBytes: number, run: () => void): void {
    this.#queues[32 - Math.clz32(inputBytes)]!.push(run);
    this.#schedule();
  }

  /** Called when a client without other requests in flight has sent one. */
  onSingleRequest(nowMs: number): void {
    this.#contendedUntilMs = nowMs + TurnBudget.CONTENDED_MS;
  }

  /** Whether a client that sends one request at a time is being served. */
  isContended(nowMs: number): boolean {
    return nowMs < this.#contendedUntilMs;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.afterTurn(this.#endTurn);
  }

  readonly #endTurn = (): void => {
    this.#isScheduled = false;
    this.#spentMs = 0;
    const endMs = this.#clock.monotonicMs() + TurnBudget.LONG_INPUT_MS;
    // A share that is added from here on belongs to the next turn.
    let due: { readonly queue: Fifo<() => void>; count: number }[] = [];
    for (const queue of this.#queues) if (queue.count > 0) due.push({ queue, count: queue.count });
    while (due.length > 0) {
      for (const entry of due) {
        entry.count -= 1;
        entry.queue.shift()?.();
      }
      due = due.filter(({ count }) => count > 0);
      if (this.#clock.monotonicMs() >= endMs) break;
    }
    this.#isBehind = due.length > 0;
    if (this.#isBehind) this.#schedule();
  };
}
