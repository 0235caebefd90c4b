import type { MonotonicClock } from '../../../../lib/clock.ts';

export type WorkLimits = {
  /** Part of the time that the work may take, from 0 to 1. */
  readonly share: number;
  /** Work that causes no pause after a quiet time. */
  readonly burstMs: number;
  readonly maxPauseMs: number;
};

/** Estimate for receiving a request and sending its reply, which are not measured. */
const OVERHEAD_MS = 0.5;

/**
 * A token bucket for work that open pages repeat, shared by all callers. It delays nothing itself:
 * a route that repeats work asks for the pause. It counts elapsed time, which includes the turns of
 * clients, so pauses grow with the load of the server.
 */
export class WorkBudget {
  readonly #limits: WorkLimits;
  readonly #clock: Pick<MonotonicClock, 'monotonicMs'>;
  /** Monotonic time at which the pause ends. */
  #freeAtMs = Number.NEGATIVE_INFINITY;

  constructor(limits: WorkLimits, clock: Pick<MonotonicClock, 'monotonicMs'>) {
    this.#limits = limits;
    this.#clock = clock;
  }

  /** Time after which the work so far is within the share; 0 if it is now. */
  get pauseMs(): number {
    return Math.max(0, Math.ceil(this.#freeAtMs - this.#clock.monotonicMs()));
  }

  /** Executes `work` at once, and counts its time, also if it fails. */
  async count<Result>(work: () => Promise<Result>): Promise<Result> {
    const { share, burstMs, maxPauseMs } = this.#limits;
    const startMs = this.#clock.monotonicMs();
    try {
      return await work();
    } finally {
      const nowMs = this.#clock.monotonicMs();
      const fromMs = Math.max(this.#freeAtMs, nowMs - burstMs / share);
      const costMs = nowMs - startMs + OVERHEAD_MS;
      this.#freeAtMs = Math.min(fromMs + costMs / share, nowMs + maxPauseMs);
    }
  }
}
