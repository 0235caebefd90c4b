import { isTemporary } from '../disk/disk-full.ts';
import type { LogClock } from '../ports.ts';

/**
 * Pause between two attempts. Disk space becomes free through a purge, a deletion or a resize, all
 * of which take longer than this. An attempt costs one system call.
 */
const RETRY_MS = 250;

export interface DiskFullRetryEvents {
  /**
   * Called once per pause, when a step of the log fails because the disk is full. The log retries
   * the step until it succeeds.
   */
  onPaused(error: Error): void;
  /**
   * Called when the step has succeeded, `ms` after its first failure: the waiting batch is durable,
   * or the file that was to be closed is closed.
   */
  onResumed(ms: number): void;
}

/**
 * Pauses the transaction log while its disk is full: retries the failed step until it succeeds. The
 * log has one operation in flight at a time, so it writes and acknowledges nothing else meanwhile.
 *
 * Retrying is safe for a full disk because ENOSPC and EDQUOT only mean that no new blocks can be
 * allocated; existing data is unchanged. Each retry repeats its step from the beginning. A write
 * writes every byte of its batch again, at the same position, and its completion covers them all,
 * so nothing depends on what a failed attempt may have left. Earlier batches are durable through
 * their own completions. A file name that did not fit into its directory stays dirty in the file
 * system's journal until it is written; a file system that cannot keep it reports EIO or EROFS from
 * then on.
 *
 * Retrying is also safe if too many files are open. Only a step that opens a file can fail with
 * that error, and opening is the first thing it does.
 *
 * After EIO, or if a sync fails with any other error, retrying is not safe: the system may have
 * dropped pages and marked them as written, so that a second sync succeeds although the bytes are
 * lost (fsyncgate). Those errors are not retried.
 */
export class DiskFullRetry {
  readonly #clock: LogClock;
  readonly #events: DiskFullRetryEvents;
  #sinceMs: number | null = null;
  #lastTryMs = 0;
  #untilMs: number = Number.POSITIVE_INFINITY;

  constructor(clock: LogClock, events: DiskFullRetryEvents) {
    this.#clock = clock;
    this.#events = events;
  }

  /**
   * Time at which the log began to wait for disk space, in ms of the monotonic clock; null if it is
   * not waiting.
   */
  get sinceMs(): number | null {
    return this.#sinceMs;
  }

  /** Time at which the last attempt began. */
  get lastTryMs(): number {
    return this.#lastTryMs;
  }

  /**
   * Returns whether `again` will be called after a pause, because `error` says that the disk is
   * full or too many files are open. If it returns false, the caller must handle the error: it is a
   * different one, or the time limit for retries has passed.
   */
  retry(error: Error, again: () => void): boolean {
    if (!isTemporary(error)) return false;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#untilMs) return false;
    this.#clock.setTimer(RETRY_MS, () => {
      this.#lastTryMs = this.#clock.monotonicMs();
      again();
    });
    if (this.#sinceMs === null) {
      this.#sinceMs = nowMs;
      this.#events.onPaused(error);
    }
    return true;
  }

  /** Ends the pause, if there is one, after the step has succeeded. */
  end(): void {
    if (this.#sinceMs === null) return;
    const ms = this.#clock.monotonicMs() - this.#sinceMs;
    this.#sinceMs = null;
    this.#events.onResumed(ms);
  }

  /** Stops the retries `ms` from now, so that closing the log takes a limited time. */
  limit(ms: number): void {
    this.#untilMs = this.#clock.monotonicMs() + ms;
  }
}
