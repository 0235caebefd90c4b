import type { LearnerHandler } from '../../../election/zab/learner-handler.ts';
import { MAX_WINDOW_BYTES } from '../../request/byte-window.ts';

export type ForwardedBytesParts = {
  /** Stops or resumes reading from a learner. */
  readonly throttle: (learner: LearnerHandler, isThrottled: boolean) => void;
  readonly leader: { readonly outstandingCount: number };
};

/** Time without a commit after which all learners are read again, in ms. */
const STUCK_MS = 1000;

/**
 * Counts the forwarded requests that wait on a leader, and stops reading from a learner that sends
 * more than a window of them. Apache's servers and earlier releases do, because they only count
 * requests.
 *
 * The ACKs of such a learner are not read either. If commits stop, that can be the cause, so all
 * learners are read until the next commit.
 */
export class ForwardedBytes {
  readonly #parts: ForwardedBytesParts;
  readonly #bytes = new Map<LearnerHandler, number>();
  /** Monotonic time in ms of the first step with proposals since the last commit; else null. */
  #waitingSinceMs: number | null = null;
  #isStuck = false;

  constructor(parts: ForwardedBytesParts) {
    this.#parts = parts;
  }

  add(learner: LearnerHandler, bytes: number): void {
    const earlierBytes = this.#bytes.get(learner) ?? 0;
    this.#bytes.set(learner, earlierBytes + bytes);
    if (earlierBytes > MAX_WINDOW_BYTES && !this.#isStuck) this.#parts.throttle(learner, true);
  }

  remove(learner: LearnerHandler, bytes: number): void {
    const leftBytes = (this.#bytes.get(learner) ?? 0) - bytes;
    if (leftBytes > 0) this.#bytes.set(learner, leftBytes);
    else this.#bytes.delete(learner);
    if (leftBytes <= MAX_WINDOW_BYTES) this.#parts.throttle(learner, false);
  }

  onCommitted(): void {
    this.#waitingSinceMs = null;
    this.#isStuck = false;
  }

  /** Called with each step of the leader. */
  onStep(nowMs: number): void {
    if (this.#parts.leader.outstandingCount === 0) return;
    this.#waitingSinceMs ??= nowMs;
    if (nowMs - this.#waitingSinceMs < STUCK_MS) return;
    this.#isStuck = true;
    for (const learner of this.#bytes.keys()) this.#parts.throttle(learner, false);
  }
}
