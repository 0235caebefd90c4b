import type { Timer, TurnClock } from './clock.ts';

/**
 * Calls `onDeadline` each time that a deadline passes, until it is stopped. The deadline is read
 * again after each call.
 *
 * After a pause of this process, the messages that arrived in the meantime are handled first, so
 * that their senders are not considered silent.
 */
export class DeadlineTimer {
  readonly #clock: TurnClock;
  readonly #deadlineMs: () => number;
  readonly #onDeadline: (nowMs: number) => void;
  #timer: Timer | null = null;
  /** Deadline for which `#timer` is set; −∞ unless it is pending. */
  #setForMs: number = -Infinity;
  #isStopped = false;

  /** @param deadlineMs returns the deadline, in ms of the monotonic clock */
  constructor(clock: TurnClock, deadlineMs: () => number, onDeadline: (nowMs: number) => void) {
    this.#clock = clock;
    this.#deadlineMs = deadlineMs;
    this.#onDeadline = onDeadline;
  }

  start(): void {
    const clock = this.#clock;
    this.#setForMs = this.#deadlineMs();
    this.#timer = clock.setTimer(Math.max(0, this.#setForMs - clock.monotonicMs()), () => {
      this.#setForMs = -Infinity;
      clock.afterTurn(() => {
        if (this.#isStopped) return;
        this.#onDeadline(clock.monotonicMs());
        if (!this.#isStopped) this.start();
      });
    });
  }

  /** Sets the timer anew if the deadline has become earlier. */
  update(): void {
    if (this.#isStopped || this.#deadlineMs() >= this.#setForMs) return;
    this.#timer?.cancel();
    this.start();
  }

  /** Stops the timer permanently. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}
