import type { Log } from '../../../lib/log.ts';
import type { Clock } from '../../ports.ts';

const INTERVAL_MS = 5000;

/** Logs the progress of one synchronization every 5 s. A shorter one leaves no line. */
export class SyncLog {
  readonly #clock: Clock;
  readonly #log: Log;
  /** Time of the first call; null before it. */
  #startMs: number | null = null;
  #dueMs = 0;

  constructor({ clock, log }: { readonly clock: Clock; readonly log: Log }) {
    this.#clock = clock;
    this.#log = log;
  }

  /** Must be called regularly while the synchronization runs. */
  logIfDue(message: string, fields: Readonly<Record<string, unknown>>): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#dueMs) return;
    this.#dueMs = nowMs + INTERVAL_MS;
    if (this.#startMs === null) this.#startMs = nowMs;
    else this.#log.info({ ...fields, ms: Math.round(nowMs - this.#startMs) }, message);
  }
}
