import { ByteWindow } from '../../../clients/request/byte-window.ts';
import type { Clock } from '../../../ports.ts';

/** Committed bytes in the queue of a learner from which on it lags. */
const LAG_BYTES = 4 << 20;
/** Rate of proposals while a learner lags: 16 MiB/s. A slower learner is left behind. */
const CATCH_UP_BYTES_PER_MS = (16 << 20) / 1000;
/** Time by which a proposal may be late without lowering that rate, in ms. */
const SLACK_MS = 20;
/** More than the buffers of a TCP connection hold. */
const THROTTLED_WINDOW_BYTES = 16 << 20;

export type LeaderPaceParts = {
  readonly clock: Clock;
  readonly replica: { readonly isLogBehind: boolean };
  readonly leader: {
    readonly longestQueueBytes: number;
    readonly needsThrottled: boolean;
    readonly handOver: { readonly isPreparing: boolean };
  };
};

/**
 * Decides whether a leader may propose more. It keeps pace with its quorum and with its own log,
 * and slows down for other learners so that they can catch up.
 */
export class LeaderPace {
  readonly #parts: LeaderPaceParts;
  readonly #window = new ByteWindow();
  /** Monotonic time in ms from which on the next proposal may follow; null if no learner lags. */
  #dueMs: number | null = null;

  constructor(parts: LeaderPaceParts) {
    this.#parts = parts;
  }

  get hasRoom(): boolean {
    const { clock, replica, leader } = this.#parts;
    const isEarly = this.#dueMs !== null && clock.monotonicMs() < this.#dueMs;
    // A hand-over admits no new requests, and must complete the others even if this log hangs.
    if ((isEarly || replica.isLogBehind) && !leader.handOver.isPreparing) return false;
    if (this.#window.hasRoom) return true;
    // The ACKs of a throttled follower wait behind its requests, in the buffers of its connection.
    return this.#window.bytes < THROTTLED_WINDOW_BYTES && leader.needsThrottled;
  }

  onProposed(bytes: number): void {
    const nowMs = this.#parts.clock.recent.monotonicMs();
    this.#window.add(bytes, nowMs);
    if (this.#dueMs === null) return;
    this.#dueMs = Math.max(this.#dueMs, nowMs - SLACK_MS) + bytes / CATCH_UP_BYTES_PER_MS;
  }

  onCommitted(bytes: number): void {
    const { clock, leader } = this.#parts;
    const nowMs = clock.recent.monotonicMs();
    this.#window.commit(bytes, nowMs);
    if (leader.longestQueueBytes - this.#window.bytes < LAG_BYTES) this.#dueMs = null;
    else this.#dueMs ??= nowMs - SLACK_MS;
  }
}
