/** Interval at which the main thread sends each socket thread a MARK, and looks at its progress. */
export const CHECK_MS: number = 1000;
/** Time for which a thread may neither take nor send a record, nor begin a handshake. */
export const STILL_MS: number = 5000;
/** Time in which a thread that moves records must return a MARK. */
export const MARK_MS: number = 60_000;

/** Numbers that change while a socket thread works. */
export type ThreadProgress = {
  /** Changes with each record that either thread takes from the other, and with each handshake. */
  readonly position: number;
  readonly returnedMarkCount: number;
};

/**
 * Decides whether a socket thread stands still. The expiry of sessions and four-letter words wait
 * for every thread, and the system keeps giving it new clients.
 *
 * It counts checks instead of reading a clock. So a pause of the main thread or of the whole
 * process counts as one interval, however long it was.
 */
export class StallWatchdog {
  #last: ThreadProgress | null = null;
  #stillMs = 0;
  #markMs = 0;

  /** Called every `CHECK_MS`. Returns what is wrong with the thread; null if it works. */
  check(progress: ThreadProgress): string | null {
    const last = this.#last;
    this.#last = progress;
    const hasReturnedMark = progress.returnedMarkCount !== last?.returnedMarkCount;
    const hasMoved = hasReturnedMark || progress.position !== last?.position;
    this.#stillMs = hasMoved ? 0 : this.#stillMs + CHECK_MS;
    this.#markMs = hasReturnedMark ? 0 : this.#markMs + CHECK_MS;
    if (this.#stillMs >= STILL_MS) return `it has done nothing for ${STILL_MS / 1000} s`;
    return this.#markMs >= MARK_MS ? `it is more than ${MARK_MS / 1000} s behind` : null;
  }
}
