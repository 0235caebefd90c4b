import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import type { GlobalSettings } from '../config/model.ts';

export type DelayPorts = {
  readonly clock: MonotonicClock;
  /** Returns the milliseconds since the boot of the machine. */
  readonly uptimeMs: () => number;
  readonly log: (line: string) => void;
};

/** The longer one of `vrrp_startup_delay` and `vrrp_delay_after_boot`. */
export class StartupDelay {
  readonly #ports: DelayPorts;
  readonly #onEnd: () => void;
  /** Monotonic time in ms of the first configuration; null before it. */
  #startedMs: number | null = null;
  #timer: Timer | null = null;

  /** @param onEnd called when the delay has passed, but not when `apply` or `stop` ends it */
  constructor(ports: DelayPorts, onEnd: () => void) {
    this.#ports = ports;
    this.#onEnd = onEnd;
  }

  get isRunning(): boolean {
    return this.#timer !== null;
  }

  /** Starts the delay. A reload can change a delay that runs, but starts no other. */
  apply({ startupDelayMs, delayAfterBootMs }: GlobalSettings): void {
    const { clock, uptimeMs, log } = this.#ports;
    if (this.#startedMs !== null && !this.isRunning) return;
    const nowMs = clock.monotonicMs();
    this.#startedMs ??= nowMs;
    this.stop();
    const leftMs = Math.max(
      this.#startedMs + startupDelayMs - nowMs,
      delayAfterBootMs - uptimeMs(),
    );
    if (leftMs <= 0) return;
    // keepalived's words.
    log(`Delaying startup for ${Math.round(leftMs) / 1000} seconds`);
    this.#timer = clock.setTimer(leftMs, () => {
      this.#timer = null;
      this.#onEnd();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
