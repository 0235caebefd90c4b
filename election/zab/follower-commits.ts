import { Fifo } from '../../lib/fifo.ts';
import { compareInt64, INT64_MINUS_ONE, minInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { ConnectedLearners } from './connected-learners.ts';
import type { LearnerHandler } from './learner-handler.ts';

export type FollowerCommitsParts = {
  readonly learners: ConnectedLearners;
  /** Returns the last proposal before a follower's oldest unanswered sync; null if it has none. */
  readonly beforeSyncOf: (follower: LearnerHandler) => Zxid | null;
};

/**
 * Lets a follower commit without waiting for its leader, if the two of them are a quorum. The
 * leader *releases* a zxid to it with DURABLE, and the follower commits up to there as far as its
 * own log is on disk. The argument is in docs/internals/invariants.md, "Follower commit".
 */
export class FollowerCommits {
  readonly #parts: FollowerCommitsParts;
  #durable: Zxid = INT64_MINUS_ONE;
  /** The zxid before each outstanding proposal that only the leader commits, oldest first. */
  readonly #beforeBarriers = new Fifo<Zxid>();
  #released: Zxid = INT64_MINUS_ONE;
  /** The last zxid that each server was released, on any of its connections. */
  readonly #releasedTo = new Map<ServerId | null, Zxid>();

  constructor(parts: FollowerCommitsParts) {
    this.#parts = parts;
  }

  /** Highest zxid that a follower may have committed by itself, also one that has left since. */
  get released(): Zxid {
    return this.#released;
  }

  /** Returns how far a learner that has just connected may have applied released transactions. */
  shownBy({ sid, isObserver, lastZxid }: LearnerHandler): Zxid {
    // An observer can come from any follower.
    const released = isObserver ? this.#released : this.#releasedTo.get(sid);
    return minInt64(lastZxid, released ?? INT64_MINUS_ONE);
  }

  /** Records that the leader's log is on disk up to `zxid`. */
  onDurable(zxid: Zxid): void {
    this.#durable = zxid;
  }

  /** Releases nothing after `zxid` until the leader has committed the proposal that follows it. */
  stopAfter(zxid: Zxid): void {
    this.#beforeBarriers.push(zxid);
  }

  /** Tells each follower how far it may commit, if that is news and beyond `committed`. */
  release(committed: Zxid): void {
    const barriers = this.#beforeBarriers;
    while (barriers.first && compareInt64(barriers.first, committed) < 0) barriers.shift();
    const limit = minInt64(this.#durable, barriers.first ?? this.#durable);
    if (compareInt64(limit, committed) <= 0) return;
    const { learners, beforeSyncOf } = this.#parts;
    for (const follower of learners.all) {
      if (follower.state !== 'active' || !follower.takesWatermarks) continue;
      // A client's sync must be answered before the write that it has sent next.
      const zxid = minInt64(limit, beforeSyncOf(follower) ?? limit);
      if (compareInt64(zxid, committed) <= 0 || compareInt64(zxid, follower.released) <= 0)
        continue;
      if (!learners.isQuorum((it) => it === follower)) continue;
      follower.release(zxid);
      this.#releasedTo.set(follower.sid, zxid);
      if (compareInt64(zxid, this.#released) > 0) this.#released = zxid;
    }
  }
}
