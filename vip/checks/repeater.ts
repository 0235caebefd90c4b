import type { MonotonicClock, Timer } from '../../lib/clock.ts';

/**
 * Repeats an action at a fixed interval, the first time at once, and never twice at the same time:
 * a turn that comes while the action still runs is left out.
 */
export class Repeater {
  readonly #clock: MonotonicClock;
  readonly #intervalMs: number;
  readonly #act: (onDone: () => void) => void;
  #timer: Timer | null = null;
  #isStopped = false;

  /** @param act begins the action, and calls `onDone` when it has ended */
  constructor(clock: MonotonicClock, intervalMs: number, act: (onDone: () => void) => void) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#act = act;
  }

  start(): void {
    const startMs = this.#clock.monotonicMs();
    this.#act(() => {
      if (this.#isStopped) return;
      const takenMs = this.#clock.monotonicMs() - startMs;
      const turnCount = Math.max(1, Math.ceil(takenMs / this.#intervalMs));
      const delayMs = Math.max(0, turnCount * this.#intervalMs - takenMs);
      this.#timer = this.#clock.setTimer(delayMs, () => this.start());
    });
  }

  /** Does not begin the action again. One that runs is not interrupted. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}
