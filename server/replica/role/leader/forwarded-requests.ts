import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import { Fifo } from '../../../../lib/fifo.ts';
import { MAX_WINDOW_BYTES } from '../../../clients/request/byte-window.ts';

export type ForwardedRequestsParts = {
  /** Size of all waiting requests above which learners are throttled. */
  readonly limitBytes: number;
  /** As in WriteQueue. */
  readonly whenIdle: (run: () => void) => void;
  /** Stops or resumes reading from a learner. */
  readonly throttle: (learner: LearnerHandler, isThrottled: boolean) => void;
  readonly leader: { readonly outstandingCount: number };
};

/** The waiting requests of one learner. */
type Lane = {
  /** Those that are not in the WriteQueue yet, and their size. */
  readonly later: Fifo<{ readonly bytes: number; readonly run: () => void }>;
  laterBytes: number;
  /** Size of those in the WriteQueue. */
  dueBytes: number;
};

/** Size of a learner's requests that the writes of other servers wait for. */
const TURN_BYTES = 256 << 10;
/** Time without a commit after which throttled followers are read again, in ms. */
const STUCK_MS = 1000;

/**
 * Forwarded requests that wait on a leader. Those of one learner keep their order, and learners
 * take turns.
 *
 * Apache's servers forward any number of bytes. As a last resort, the leader
 * stops reading from them, which also delays their ACKs and the reads of Apache's clients. If
 * commits stop, that can be the cause, so those that owe an ACK are read until the next commit.
 */
export class ForwardedRequests {
  readonly #parts: ForwardedRequestsParts;
  readonly #lanes = new Map<LearnerHandler, Lane>();
  #laterBytes = 0;
  /** Monotonic time in ms of the first step with proposals since the last commit; else null. */
  #waitingSinceMs: number | null = null;
  #isStuck = false;

  constructor(parts: ForwardedRequestsParts) {
    this.#parts = parts;
  }

  /** Calls `run` when it is the turn of a request. The WriteQueue is busy until then. */
  add(learner: LearnerHandler, bytes: number, run: () => void): void {
    const lane = this.#lanes.get(learner) ?? { later: new Fifo(), laterBytes: 0, dueBytes: 0 };
    this.#lanes.set(learner, lane);
    if (this.#isOverflowing(lane) && !this.#mustRead(learner)) this.#parts.throttle(learner, true);
    lane.later.push({ bytes, run });
    lane.laterBytes += bytes;
    this.#laterBytes += bytes;
    this.#advance(learner, lane);
  }

  onCommitted(): void {
    this.#waitingSinceMs = null;
    this.#isStuck = false;
  }

  /** Called with each step of the leader. */
  onStep(nowMs: number): void {
    for (const [learner, lane] of this.#lanes) {
      if (learner.state !== 'closed') continue;
      // The network could have lost these requests as well.
      this.#laterBytes -= lane.laterBytes;
      lane.later.clear();
      this.#lanes.delete(learner);
    }
    if (this.#parts.leader.outstandingCount === 0) return;
    this.#waitingSinceMs ??= nowMs;
    if (nowMs - this.#waitingSinceMs < STUCK_MS) return;
    this.#isStuck = true;
    for (const learner of this.#lanes.keys()) {
      if (this.#mustRead(learner)) this.#parts.throttle(learner, false);
    }
  }

  #mustRead({ hasAcknowledgedAll }: LearnerHandler): boolean {
    return this.#isStuck && !hasAcknowledgedAll;
  }

  /** A learner of this release forwards no more than a window before its last request. */
  #isOverflowing({ laterBytes }: Lane): boolean {
    return laterBytes > MAX_WINDOW_BYTES && this.#laterBytes > this.#parts.limitBytes;
  }

  #advance(learner: LearnerHandler, lane: Lane): void {
    while (lane.dueBytes < TURN_BYTES) {
      const next = lane.later.shift();
      if (next === undefined) return;
      const { bytes, run } = next;
      lane.laterBytes -= bytes;
      this.#laterBytes -= bytes;
      lane.dueBytes += bytes;
      this.#parts.whenIdle(() => {
        lane.dueBytes -= bytes;
        this.#advance(learner, lane);
        if (!this.#isOverflowing(lane)) this.#parts.throttle(learner, false);
        run();
      });
    }
  }
}
