import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import { Fifo } from '../../lib/fifo.ts';

/** Resolution of the timers. A quarter of the shortest `delay_loop`. */
export const TICK_MS = 25;

/**
 * Share of a tick that the start of a job uses up, in percent. It is roughly the CPU time, for
 * which the renewals of the leases wait.
 */
export const COSTS = { connection: 1, tlsConnection: 10, program: 20 } as const;
const TICK_BUDGET = 100;

type Job = { readonly cost: number; readonly run: () => void };

/**
 * Runs the timers of all health checks on one timer of the clock, and limits the checks and scripts
 * that start in a tick. Thousands of them at once would block the thread until the leases expire.
 */
export class Pacer implements MonotonicClock {
  readonly #clock: MonotonicClock;
  /** Timers by the number of their tick. No set is empty. */
  readonly #due = new Map<number, Set<{ readonly fire: () => void }>>();
  readonly #waiting = new Fifo<Job>();
  /** The timer of the clock. It is never later than the first tick that has work. */
  #armed: { readonly tick: number; readonly timer: Timer } | null = null;
  /** The last tick, and the cost of the jobs that have started since. */
  #tick = 0;
  #spent = 0;
  #isLimited = true;

  constructor(clock: MonotonicClock) {
    this.#clock = clock;
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const tick = Math.ceil((this.monotonicMs() + delayMs) / TICK_MS);
    const timer = { fire };
    const timers = this.#due.get(tick) ?? new Set();
    this.#due.set(tick, timers.add(timer));
    this.#arm(tick);
    return {
      cancel: () => {
        if (!timers.delete(timer) || timers.size > 0) return;
        if (this.#due.get(tick) === timers) this.#due.delete(tick);
        if (this.#due.size > 0 || this.#waiting.count > 0) return;
        this.#armed?.timer.cancel();
        this.#armed = null;
      },
    };
  }

  /** Calls `run` at once if the budget allows it, and otherwise after the jobs that wait. */
  start(cost: number, run: () => void): void {
    this.#waiting.push({ cost, run });
    this.#startWaiting();
  }

  /** Starts all jobs without delay from now on, because the process is about to end. */
  removeLimit(): void {
    this.#isLimited = false;
    this.#startWaiting();
  }

  #startWaiting(): void {
    while (this.#waiting.count > 0 && (this.#spent < TICK_BUDGET || !this.#isLimited)) {
      const { cost, run } = this.#waiting.shift()!;
      this.#spent += cost;
      run();
    }
    if (this.#waiting.count > 0) this.#arm(this.#tick + 1);
  }

  #arm(tick: number): void {
    if (this.#armed !== null && this.#armed.tick <= tick) return;
    this.#armed?.timer.cancel();
    const delayMs = Math.max(0, tick * TICK_MS - this.monotonicMs());
    this.#armed = { tick, timer: this.#clock.setTimer(delayMs, () => this.#onTick(tick)) };
  }

  #onTick(armedTick: number): void {
    const now = Math.max(armedTick, this.#tick, Math.floor(this.monotonicMs() / TICK_MS));
    const ticks = [...this.#due.keys()].sort((a, b) => a - b);
    const ripe = ticks.filter((tick) => tick <= now).map((tick) => this.#takeTimers(tick));
    this.#armed = null;
    const next = ticks[ripe.length];
    if (next !== undefined) this.#arm(next);
    if (now > this.#tick) this.#spent = 0;
    this.#tick = now;
    this.#startWaiting();
    // A timer that an earlier one cancels leaves its set, and is skipped.
    for (const timers of ripe) for (const { fire } of timers) fire();
  }

  #takeTimers(tick: number): ReadonlySet<{ readonly fire: () => void }> {
    const timers = this.#due.get(tick)!;
    this.#due.delete(tick);
    return timers;
  }
}
