import type { MonotonicClock, Timer } from '../../lib/clock.ts';

/** Interval between measurements. A pause is found up to this much too short. */
const INTERVAL_MS = 25;
/** The same while the loop is idle, when the short interval would be most of its CPU time. */
const IDLE_INTERVAL_MS = 250;
/** The loop is idle if it has waited for events for more than this part of such an interval. */
const IDLE_PART = 0.98;
/** Shorter delays are normal: timers are late while requests are processed. */
const MIN_PAUSE_MS = 10;

export type EventLoopMonitorPorts = {
  readonly clock: MonotonicClock;
  /** Returns the total time for which the loop has waited for events, in ms. */
  readonly idleMs: () => number;
  readonly onPause: (ms: number) => void;
};

/** Measures pauses of the event loop, during which the server replies to nobody. */
export class EventLoopMonitor {
  readonly #ports: EventLoopMonitorPorts;
  #timer: Timer | null = null;
  #intervalMs = INTERVAL_MS;
  /** The times when the interval was last chosen. */
  #chosen: { readonly nowMs: number; readonly idleMs: number };

  constructor(ports: EventLoopMonitorPorts) {
    this.#ports = ports;
    this.#chosen = { nowMs: ports.clock.monotonicMs(), idleMs: ports.idleMs() };
  }

  start(): void {
    const { clock, onPause } = this.#ports;
    const dueMs = clock.monotonicMs() + this.#intervalMs;
    this.#timer = clock.setTimer(this.#intervalMs, () => {
      const nowMs = clock.monotonicMs();
      this.#chooseInterval(nowMs);
      this.start();
      if (nowMs - dueMs >= MIN_PAUSE_MS) onPause(nowMs - dueMs);
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #chooseInterval(nowMs: number): void {
    const elapsedMs = nowMs - this.#chosen.nowMs;
    if (this.#intervalMs === INTERVAL_MS && elapsedMs < IDLE_INTERVAL_MS) return;
    const idleMs = this.#ports.idleMs();
    const isIdle = idleMs - this.#chosen.idleMs > IDLE_PART * elapsedMs;
    this.#intervalMs = isIdle ? IDLE_INTERVAL_MS : INTERVAL_MS;
    this.#chosen = { nowMs, idleMs };
  }
}
