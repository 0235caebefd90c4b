import assert from 'node:assert';
import type { ServerId } from '../membership/server-id.ts';
import type { Millis } from '../ports.ts';
import type { ElectionOptions } from './election-events.ts';
import type { CastVote } from './vote.ts';
import type { Outcome, VoteTracker } from './vote-tracker.ts';

export type RunningElectionOptions = Pick<
  ElectionOptions,
  'minNotificationIntervalMs' | 'maxNotificationIntervalMs' | 'finalizeWaitMs' | 'oracle'
> & {
  /** Returns whether a server leads as soon as every voter has elected it. */
  readonly leadsAtOnce: (id: ServerId) => boolean;
};

/**
 * The timing of a running election: when its votes decide, and when the voters are notified again.
 */
export class RunningElection {
  readonly kind = 'looking';
  readonly tracker: VoteTracker;
  readonly startedAtMs: Millis;
  readonly #options: RunningElectionOptions;
  /** Time to wait for a notification, in ms. Doubles each time that none is received. */
  #waitMs: number;
  #timeoutAtMs: Millis;
  /**
   * Time at which the proposal wins unless a better one is received. Undefined while it has no
   * quorum in this round.
   */
  #decideAtMs: Millis | undefined;
  /** Time of the last notification to each server that does not vote. */
  readonly #notifiedAtMs = new Map<ServerId, Millis>();
  /** Voters that could not be connected to and have sent nothing since. */
  readonly #absent = new Set<ServerId>();
  /** Voters that have reported a leader in this election. */
  readonly #withLeader = new Set<ServerId>();

  constructor(tracker: VoteTracker, options: RunningElectionOptions, now: Millis) {
    this.tracker = tracker;
    this.#options = options;
    this.startedAtMs = now;
    this.#waitMs = options.minNotificationIntervalMs;
    this.#timeoutAtMs = now + this.#waitMs;
  }

  /** Time at which `onTimeout` is due. */
  get deadline(): Millis {
    return Math.min(this.#timeoutAtMs, this.#decideAtMs ?? Number.POSITIVE_INFINITY);
  }

  /** Whether the proposal has a quorum, and only waits for a better vote. */
  get isDeciding(): boolean {
    return this.#decideAtMs !== undefined;
  }

  /** Time to wait for the next notification, in ms. */
  get waitMs(): number {
    return this.#waitMs;
  }

  /** Continues in the same round, with the votes that were received. */
  resume(now: Millis): void {
    this.#waitMs = this.#options.minNotificationIntervalMs;
    this.#timeoutAtMs = now + this.#waitMs;
    this.#decideAtMs = undefined;
  }

  /** Returns to the shortest wait, from the next notification on. */
  resetWait(): void {
    this.#waitMs = this.#options.minNotificationIntervalMs;
  }

  /**
   * Records that a voter has a leader. Its first such report shortens the wait: that leader may be
   * about to lead, and says so only in a reply.
   */
  onLeaderReported(from: ServerId): void {
    if (!this.#withLeader.has(from)) this.resetWait();
    this.#withLeader.add(from);
  }

  /** Records that a server can be reached. */
  onReached(id: ServerId): void {
    this.#absent.delete(id);
  }

  /**
   * Counts the votes again without a server that cannot be reached. After a leader has crashed,
   * this lets the other voters decide without waiting for it.
   */
  onUnreached(now: Millis, id: ServerId): Outcome | null {
    this.#absent.add(id);
    return this.count(now);
  }

  /** Records a notification of a voter, so that the voters need not be notified again soon. */
  onNotification(now: Millis): void {
    this.#timeoutAtMs = now + this.#waitMs;
  }

  /** Moves to a later round, which voids a pending decision. Returns whether it is later. */
  enterRound(round: CastVote['electionEpoch']): boolean {
    const isLater = this.tracker.enterRound(round);
    if (isLater) this.#decideAtMs = undefined;
    return isLater;
  }

  /** As `VoteTracker.onLookingVote`. */
  onLookingVote(from: ServerId, vote: CastVote): boolean {
    const hasChanged = this.tracker.onLookingVote(from, vote);
    if (hasChanged) this.#decideAtMs = undefined;
    return hasChanged;
  }

  /** As `VoteTracker.withdraw`. A pending decision stands if it still has a quorum. */
  withdraw(from: ServerId): void {
    this.tracker.withdraw(from);
    if (this.tracker.count(this.#absent)?.support === 'none') this.#decideAtMs = undefined;
  }

  /**
   * Returns whether to reply to a server that does not vote: no more often than a server repeats
   * its notification. The reply must follow.
   */
  mayNotify(now: Millis, id: ServerId): boolean {
    const lastMs = this.#notifiedAtMs.get(id) ?? Number.NEGATIVE_INFINITY;
    if (now - lastMs < this.#options.minNotificationIntervalMs) return false;
    this.#notifiedAtMs.set(id, now);
    return true;
  }

  /** Counts the votes. Returns the outcome if they decide the election now; else null. */
  count(now: Millis): Outcome | null {
    const count = this.tracker.count(this.#absent);
    if (count === null) return null;
    if (count.support === 'none') {
      this.#decideAtMs = undefined;
      return null;
    }
    // deviates: Apache's server also waits in this case. This is unnecessary, because no voter is
    // left that could propose a better candidate. A server that starts during these 200 ms may have
    // a better candidate, but can follow: the quorum has all committed transactions. A leader of
    // Apache's is not ready earlier, and may still vote for such a candidate.
    if (count.support === 'everyone' && this.#options.leadsAtOnce(count.vote.leader)) return count;
    // deviates: while Apache's server waits, it discards votes that are not better, and each better
    // vote restarts the wait. This server counts all votes, and further messages cannot postpone
    // the decision.
    this.#decideAtMs ??= now + this.#options.finalizeWaitMs;
    return null;
  }

  /**
   * Handles a passed deadline. Returns the outcome if the election is decided, or 'silent' if no
   * notification was received in time, so that the voters must be notified again; else null.
   */
  onTimeout(now: Millis): Outcome | 'silent' | null {
    if (this.#decideAtMs !== undefined && now >= this.#decideAtMs) {
      const count = this.tracker.count(this.#absent);
      if (count !== null && count.support !== 'none') return count;
      assert(
        this.#options.oracle,
        'a decision must have a quorum, unless an oracle has revoked it',
      );
      this.#decideAtMs = undefined;
    }
    if (now < this.#timeoutAtMs) return null;
    // An oracle can allow a leader at any time.
    const outcome = this.count(now);
    if (outcome !== null) return outcome;
    // The other voters elect no other leader, so a leader that lacks only this server is the best
    // available.
    this.tracker.completeQuorums();
    this.#waitMs = Math.min(this.#waitMs * 2, this.#options.maxNotificationIntervalMs);
    this.#timeoutAtMs = now + this.#waitMs;
    return 'silent';
  }
}
