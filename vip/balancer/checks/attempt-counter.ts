import type { CheckTimes } from '../../config/model.ts';

/**
 * Counts the attempts of a health check. A check that was good is bad when `retry` further attempts
 * have failed, too; one success makes it good. The first result counts at once, so that a dead
 * server gets no connection after a start, and is confirmed as quickly as later ones.
 */
export class AttemptCounter {
  readonly #times: Pick<CheckTimes, 'retry' | 'intervalMs' | 'delayBeforeRetryMs'>;
  #isGood: boolean | null = null;
  #failureCount = 0;

  constructor(times: Pick<CheckTimes, 'retry' | 'intervalMs' | 'delayBeforeRetryMs'>) {
    this.#times = times;
  }

  /** Null before the first attempt. */
  get isGood(): boolean | null {
    return this.#isGood;
  }

  /** Returns the time after which the next attempt begins. */
  add(hasSucceeded: boolean): number {
    const { retry, intervalMs, delayBeforeRetryMs } = this.#times;
    this.#failureCount = hasSucceeded ? 0 : this.#failureCount + 1;
    if (hasSucceeded) this.#isGood = true;
    else if (this.#isGood === null || this.#failureCount > retry) this.#isGood = false;
    return hasSucceeded || this.#failureCount > retry ? intervalMs : delayBeforeRetryMs;
  }
}
