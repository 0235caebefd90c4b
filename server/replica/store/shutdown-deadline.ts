import type { Config } from '../../../config/config-type.ts';
import type { MonotonicClock } from '../../../lib/clock.ts';

/** Returns the time from the signal until a stop has exceeded its limit, in ms. */
export function shutdownDeadlineMsOf({ stopDelayMs, stopTimeoutMs }: Config): number {
  return stopDelayMs + stopTimeoutMs;
}

/** The time that a stop has left, and what it waits for. */
export class ShutdownDeadline {
  /** For the message of a stop that does not end in time. */
  waitingFor: string = 'nothing';
  readonly #clock: Pick<MonotonicClock, 'monotonicMs'>;
  readonly #untilMs: number;

  /** @param limitMs from now; Infinity if there is no limit */
  constructor(limitMs: number, clock: Pick<MonotonicClock, 'monotonicMs'>) {
    this.#clock = clock;
    this.#untilMs = clock.monotonicMs() + limitMs;
  }

  /** Returns the time that a step may take, in ms, if later steps need `reserveMs`. */
  leftMs(reserveMs = 0): number {
    return Math.max(0, this.#untilMs - reserveMs - this.#clock.monotonicMs());
  }
}
