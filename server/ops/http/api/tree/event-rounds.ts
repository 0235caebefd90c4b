import type { MonotonicClock } from '../../../../../lib/clock.ts';
import { delay } from '../../../../../subtree/tree/pace.ts';
import { WorkBudget } from '../work-budget.ts';

/** Interval of the ticks at which streams can compare their znodes. */
const TICK_MS = 250;
/** A timer can fire so much too early. */
const EARLY_MS = 5;
const LIMITS = { share: 0.01, burstMs: 150, maxPauseMs: 3000 } as const;

/**
 * Decides when the streams of events compare their znodes. Pages read again what a round reports,
 * so rounds are left out while reads of the tree exceed their budget. All streams have the same
 * rounds, so that none is preferred, and their pages share the listing of a wide parent.
 */
export class EventRounds {
  /** Counts the rounds, and the requests for znodes and children. */
  readonly budget: WorkBudget;
  readonly #clock: MonotonicClock;
  #tick = Number.NEGATIVE_INFINITY;
  /** The last tick that had a round. */
  #roundTick = Number.NEGATIVE_INFINITY;

  constructor(clock: MonotonicClock) {
    this.#clock = clock;
    this.budget = new WorkBudget(LIMITS, clock);
  }

  /** Resolves at the next tick, or when `signal` is aborted, with whether a round is due. */
  async nextTick(signal: AbortSignal): Promise<boolean> {
    const nowMs = (): number => this.#clock.monotonicMs() + EARLY_MS;
    await delay(this.#clock, TICK_MS + EARLY_MS - (nowMs() % TICK_MS), signal);
    const tick = Math.floor(nowMs() / TICK_MS);
    if (tick !== this.#tick) {
      this.#tick = tick;
      // Callers who keep clicking must not stop the rounds.
      const isLate = (tick - this.#roundTick) * TICK_MS >= LIMITS.maxPauseMs;
      if (isLate || this.budget.pauseMs === 0) this.#roundTick = tick;
    }
    return this.#roundTick === tick;
  }
}
