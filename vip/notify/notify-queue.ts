import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import { RetryDelay } from '../../lib/retry-delay.ts';
import type { Command } from '../config/model.ts';
import { endText, hasSucceeded, type Programs } from '../programs.ts';
import type { Notification, NotifyStep } from './notification.ts';

/** Time limit of each program. A database may need a minute to become the primary. */
const TIMEOUT_MS = 120_000;
const RETRY = { firstMs: 1000, maxMs: 60_000 };

export type NotifyPorts = { readonly clock: MonotonicClock; readonly programs: Programs };

/**
 * Runs the programs of notifications, one at a time and in order. Those that fail run again until
 * they exit with 0 or a newer notification comes. Of several that wait, only the newest one counts.
 */
export class NotifyQueue {
  readonly #ports: NotifyPorts;
  readonly #onFailure: (command: Command, reason: string) => void;
  readonly #delay = new RetryDelay(RETRY);
  #waiting: Notification | null = null;
  #isRunning = false;
  /** Timer before programs that have failed run again. */
  #retry: Timer | null = null;
  #onClosed: (() => void) | null = null;
  #onIdle: (() => void) | null = null;

  /** @param onFailure called each time that a program has failed */
  constructor(ports: NotifyPorts, onFailure: (command: Command, reason: string) => void) {
    this.#ports = ports;
    this.#onFailure = onFailure;
  }

  push(notification: Notification): void {
    this.#waiting = notification;
    if (!this.#isRunning) this.#next();
  }

  /** Calls `onIdle` once when no program runs, waits or is to be repeated. */
  whenIdle(onIdle: () => void): void {
    this.#onIdle = onIdle;
    if (!this.#isRunning && this.#retry === null) this.#next();
  }

  /** Repeats nothing any more, and calls `onClosed` when all programs have ended. */
  close(onClosed: () => void): void {
    this.#onClosed = onClosed;
    if (!this.#isRunning) this.#next();
  }

  #next(): void {
    this.#retry?.cancel();
    this.#retry = null;
    const notification = this.#waiting;
    this.#waiting = null;
    this.#isRunning = notification !== null;
    if (notification === null) {
      const onIdle = this.#onIdle;
      this.#onIdle = null;
      onIdle?.();
      this.#onClosed?.();
      return;
    }
    this.#delay.reset();
    this.#run(notification, { at: 0, failed: [] });
  }

  /** Runs the programs from `at` on. */
  #run(
    notification: Notification,
    { at, failed }: { readonly at: number; readonly failed: readonly NotifyStep[] },
  ): void {
    const { steps, environment } = notification;
    const step = steps[at];
    if (step === undefined) {
      this.#finish({ steps: failed, environment });
      return;
    }
    const { command, args } = step;
    this.#ports.programs.run(command, { timeoutMs: TIMEOUT_MS, args, environment }, (end) => {
      const isDone = hasSucceeded(end);
      if (!isDone) this.#onFailure(command, endText(end));
      this.#run(notification, { at: at + 1, failed: isDone ? failed : [...failed, step] });
    });
  }

  /** Continues with what waits, or retries the failed programs with a backoff. */
  #finish(failed: Notification): void {
    const isOver = failed.steps.length === 0 || this.#onClosed !== null;
    if (isOver || this.#waiting !== null) {
      this.#next();
      return;
    }
    this.#isRunning = false;
    this.#retry = this.#ports.clock.setTimer(this.#delay.next(), () => {
      this.#retry = null;
      this.#isRunning = true;
      this.#run(failed, { at: 0, failed: [] });
    });
  }
}
