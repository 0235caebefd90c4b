import type { Timer } from '../../../../lib/clock.ts';
import type { Clock } from '../../../ports.ts';

/** Shortest time between two rounds. */
export const MIN_ROUND_DELAY_MS = 200;

/** Repeats an asynchronous task, one round at a time. */
export class Rounds {
  readonly #clock: Clock;
  readonly #task: () => Promise<number>;
  /** Null while a round runs, and before the first. */
  #timer: Timer | null = null;
  #endedMs = 0;
  #isWanted = false;
  #isStopped = false;

  /** @param task resolves with the time until the next round, in ms */
  constructor(clock: Clock, task: () => Promise<number>) {
    this.#clock = clock;
    this.#task = task;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  start(): void {
    this.#after(0);
  }

  /** Begins another round as soon as possible. */
  wake(): void {
    if (this.#isWanted) return;
    this.#isWanted = true;
    if (this.#timer === null) return;
    this.#after(Math.max(0, this.#endedMs + MIN_ROUND_DELAY_MS - this.#clock.monotonicMs()));
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #after(delayMs: number): void {
    this.#timer?.cancel();
    if (!this.#isStopped) this.#timer = this.#clock.setTimer(delayMs, () => void this.#run());
  }

  async #run(): Promise<void> {
    this.#timer = null;
    this.#isWanted = false;
    const delayMs = await this.#task();
    this.#endedMs = this.#clock.monotonicMs();
    this.#after(this.#isWanted ? MIN_ROUND_DELAY_MS : Math.max(delayMs, MIN_ROUND_DELAY_MS));
  }
}
