import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import { Fifo } from '../../lib/fifo.ts';
import { RetryDelay } from '../../lib/retry-delay.ts';

export type Mail = {
  readonly subject: string;
  /** Lines of the text. */
  readonly lines: readonly string[];
  /** Time of the event in ms since 1970. */
  readonly wallMs: number;
};

/** Sends one mail. */
export interface Mailer {
  /** Rejects if the server did not take the mail. `signal` closes the connection. */
  send(mail: Mail, signal: AbortSignal): Promise<void>;
}

/** A server did not take a mail. */
export class MailError extends Error {
  override readonly name: string = 'MailError';
  /** Whether the server would refuse the same mail again. */
  readonly isFinal: boolean;

  constructor(message: string, options: { readonly isFinal: boolean; readonly cause: unknown }) {
    super(message, options);
    this.isFinal = options.isFinal;
  }
}

/** Time that each mail has at a stop. */
const STOP_LIMIT_MS = 2000;
/** Number of mails that wait. With more, the oldest ones are dropped. */
const MAX_WAITING = 100;
const RETRY = { firstMs: 1000, maxMs: 300_000 };

/** Sends mails in order, and retries while the server is unavailable. */
export class MailQueue {
  readonly #clock: MonotonicClock;
  readonly #mailer: Mailer;
  readonly #onFailure: (mail: Mail, reason: string) => void;
  readonly #waiting = new Fifo<Mail>();
  readonly #delay = new RetryDelay(RETRY);
  #isSending = false;
  #retry: Timer | null = null;
  #onClosed: (() => void) | null = null;
  /** Cancels the mail in flight. */
  readonly #abort = new AbortController();
  #shutdownDeadline: Timer | null = null;

  /** @param onFailure called each time that a mail was not taken */
  constructor(
    ports: { readonly clock: MonotonicClock; readonly mailer: Mailer },
    onFailure: (mail: Mail, reason: string) => void,
  ) {
    this.#clock = ports.clock;
    this.#mailer = ports.mailer;
    this.#onFailure = onFailure;
  }

  push(mail: Mail): void {
    this.#waiting.push(mail);
    if (this.#waiting.count > MAX_WAITING) this.#waiting.shift();
    if (!this.#isSending && this.#retry === null) void this.#send();
  }

  /** Tries once more to send what waits, until a mail fails or takes 2 s. Then calls `onClosed`. */
  close(onClosed: () => void): void {
    this.#onClosed = onClosed;
    this.#retry?.cancel();
    this.#restartShutdownDeadline();
    if (!this.#isSending) void this.#send();
  }

  #restartShutdownDeadline(): void {
    if (this.#onClosed === null) return;
    this.#shutdownDeadline?.cancel();
    this.#shutdownDeadline = this.#clock.setTimer(STOP_LIMIT_MS, () =>
      this.#abort.abort(new Error(`no reply within ${STOP_LIMIT_MS / 1000} s of the stop`)),
    );
  }

  async #send(): Promise<void> {
    this.#isSending = true;
    this.#retry = null;
    for (let mail = this.#waiting.first; mail !== undefined; mail = this.#waiting.first) {
      const isOver = await this.#trySend(mail);
      if (!isOver) {
        if (this.#onClosed === null) {
          this.#retry = this.#clock.setTimer(this.#delay.next(), () => void this.#send());
        }
        break;
      }
      if (this.#waiting.first === mail) this.#waiting.shift();
      this.#restartShutdownDeadline();
    }
    this.#shutdownDeadline?.cancel();
    this.#isSending = false;
    this.#onClosed?.();
  }

  /** Returns whether the mail is sent, or never will be. */
  async #trySend(mail: Mail): Promise<boolean> {
    try {
      await this.#mailer.send(mail, this.#abort.signal);
      this.#delay.reset();
      return true;
    } catch (error) {
      this.#onFailure(mail, (error as Error).message);
      return error instanceof MailError && error.isFinal;
    }
  }
}
