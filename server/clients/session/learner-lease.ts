import assert from 'node:assert';
import { Fifo } from '../../../lib/fifo.ts';
import type { Database } from '../../../storage/database.ts';
import type { Clock } from '../../ports.ts';
import type { Session } from '../request/request.ts';
import { extendLease, leaseEnd, nextTimeoutOf, shortestTimeoutOf } from './session-lease.ts';

export type LearnerLeaseParts = {
  readonly clock: Clock;
  readonly database: Database;
  readonly tickTimeMs: number;
  readonly minSessionTimeoutMs: number;
  /** Sends a question for the lease to the leader, after the reports that were sent before. */
  readonly ask: () => void;
};

/**
 * Receives the age of the leader's lease, in ms: the time since a quorum has confirmed the leader.
 * Null if the leader keeps no lease, as Apache's.
 */
export type LeaseAnswer = (ageMs: number | null) => void;

/** What an answer of the leader acknowledges. */
class Reports {
  /** Monotonic time in ms at which each session was last reported as active. */
  readonly sessions: Map<Session, number> = new Map();
  /** Observers whose reports this server has passed on. */
  readonly observers: LeaseAnswer[] = [];
}

/** Largest number of questions in the shortest session timeout. Syncs can cause more PINGs. */
const MAX_QUESTIONS_PER_TIMEOUT = 32;

/**
 * The leases of the sessions on a learner. After it has reported its active sessions, the learner
 * asks the leader for its lease. The answer proves two things:
 *
 * - The leader has the reports, so it expires no session within a timeout after its report.
 * - No later leader was established before the question was sent, less the age in the answer.
 */
export class LearnerLease {
  readonly #parts: LearnerLeaseParts;
  /** Monotonic time in ms until which no later leader was established. */
  #confirmedMs = Number.NEGATIVE_INFINITY;
  /** Lower bound for the timeouts of leases, in ms; see `onAnswer`. */
  #minTimeoutMs = 0;
  /** Observers that wait for the next report. */
  readonly #observers: LeaseAnswer[] = [];
  #unasked = new Reports();
  readonly #questions = new Fifo<{ readonly sentMs: number; readonly reports: Reports }>();
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(parts: LearnerLeaseParts) {
    this.#parts = parts;
  }

  /** Extends the lease of a session by what the leader has answered. */
  renew(session: Session): void {
    const least = this.#minTimeoutMs;
    const nextTimeoutMs = nextTimeoutOf(session, this.#parts.database);
    const byThisLeader = leaseEnd(session.reportedMs, Math.max(least, session.timeoutMs));
    const byNextLeader = leaseEnd(this.#confirmedMs, Math.max(least, nextTimeoutMs));
    extendLease(session, Math.min(byThisLeader, byNextLeader));
  }

  /** Records a report of active sessions that is about to be sent. `ask` must follow it. */
  onReport(sessions: Iterable<Session>): void {
    const nowMs = this.#parts.clock.monotonicMs();
    for (const session of sessions) this.#unasked.sessions.set(session, nowMs);
    this.#unasked.observers.push(...this.#observers.splice(0));
  }

  /** Asks the leader for its lease, unless the last question is very recent. */
  ask(): void {
    const { clock, ask } = this.#parts;
    const sentMs = clock.monotonicMs();
    if (sentMs - this.#askedMs < shortestTimeoutOf(this.#parts) / MAX_QUESTIONS_PER_TIMEOUT) return;
    this.#askedMs = sentMs;
    this.#questions.push({ sentMs, reports: this.#unasked });
    this.#unasked = new Reports();
    ask();
  }

  /** Handles the leader's answer to the oldest question; `ageMs` as in {@link LeaseAnswer}. */
  onAnswer(ageMs: number | null): void {
    const question = this.#questions.shift();
    if (question === undefined) return;
    const { clock, tickTimeMs } = this.#parts;
    // A leader without a lease asks for reports twice in a tick, whatever the timeouts are.
    this.#minTimeoutMs = ageMs === null ? 2 * tickTimeMs : 0;
    this.#confirmedMs = Math.max(this.#confirmedMs, question.sentMs - (ageMs ?? 0));
    const nowMs = clock.monotonicMs();
    for (const [session, reportedMs] of question.reports.sessions) {
      assert(reportedMs <= question.sentMs, 'an answer acknowledges only earlier reports');
      this.renew(session);
      // After the end of the lease, the session may have expired before the report arrived.
      if (nowMs < session.leaseEndMs) session.reportedMs = reportedMs;
    }
    for (const answer of question.reports.observers) this.answer(answer);
  }

  /** Answers the question of an observer at once, which is right if it has reported nothing. */
  answer(answer: LeaseAnswer): void {
    const ageMs = this.#parts.clock.monotonicMs() - this.#confirmedMs;
    answer(this.#minTimeoutMs > 0 ? null : ageMs);
  }

  /** Answers the question of an observer when the leader has the reports that came before it. */
  answerAfterReport(answer: LeaseAnswer): void {
    this.#observers.push(answer);
  }
}
