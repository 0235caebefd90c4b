import type { MonotonicClock, TurnClock } from '../../lib/clock.ts';

/** Time for which a request lists, sorts or searches before other events are handled. */
const SLICE_MS = 2;

export type SliceClock = Pick<TurnClock, 'monotonicMs' | 'afterTurn'>;

/** Divides long work into slices, between which the process handles other events. */
export class Pace {
  readonly #clock: SliceClock;
  readonly #signal: AbortSignal | null;
  #sinceMs: number;

  /** @param signal makes `step` reject with its reason */
  constructor(clock: SliceClock, signal: AbortSignal | null = null) {
    this.#clock = clock;
    this.#signal = signal;
    this.#sinceMs = clock.monotonicMs();
  }

  /** Resolves at once within a slice, and otherwise in the next turn. */
  async step(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#sinceMs >= SLICE_MS) {
      await new Promise<void>((resolve) => this.#clock.afterTurn(resolve));
      this.#sinceMs = this.#clock.monotonicMs();
    }
    this.#signal?.throwIfAborted();
  }

  /** Executes all steps, and returns their result. */
  async finish<Result>(steps: Generator<void, Result>): Promise<Result> {
    for (;;) {
      const { done, value } = steps.next();
      if (done === true) return value;
      await this.step();
    }
  }
}

/** Resolves after `ms`, or when `signal` is aborted. */
export function delay(clock: MonotonicClock, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = clock.setTimer(ms, end);
    if (signal?.aborted === true) end();
    else signal?.addEventListener('abort', end);
  });
}
