import assert from 'node:assert';
import { type Int64, JuteWriter } from 'jute-ts';
import { RESTORE_SESSION, restoreWaitMs } from '../../../backup/restore/restore-session.ts';
import type { Timer } from '../../../lib/clock.ts';
import type { DeadlineTimer } from '../../../lib/deadline-timer.ts';
import { Fifo } from '../../../lib/fifo.ts';
import { TurnQueue } from '../../../lib/turn-queue.ts';
import type { ConnectRequest } from '../../../protocol/client-codec.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import { writeCreateSessionTxn } from '../../../protocol/generated/txn.ts';
import { compareInt64, equalInt64 } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { LEASE_QUESTION } from '../../../protocol/quorum-bodies.ts';
import { epochOf } from '../../../protocol/zxid.ts';
import { ttlKeyOf } from '../../../storage/txn/ephemeral-type.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import type { RequestPipeline } from '../request/pipeline.ts';
import {
  ownOrigin,
  type RequestOrigin,
  SESSION_GONE,
  Session,
  type SessionConnection,
  type SessionOwner,
} from '../request/request.ts';
import { FENCE } from '../request/session-fence.ts';
import { EndingSessions } from './ending-sessions.ts';
import { idsForLog } from './expiry-log.ts';
import {
  HANDSHAKE_STUCK,
  type HandshakeParts,
  MAX_SYNCING_HANDSHAKES,
  MAX_WAITING_RESUMES,
} from './handshake.ts';
import { type LocalSessions, openOrResume } from './local-sessions.ts';
import { PendingCreations } from './pending-creations.ts';
import { beginLease, extendLease, leaseEnd, nextTimeoutOf } from './session-lease.ts';
import type { SessionExpiry, SessionTracker } from './session-tracker.ts';
import { attach, type LeaseWait, openSession, refuseSession, type Sessions } from './sessions.ts';
import { silenceTimer } from './silence-timer.ts';

export type LeaderSessionsParts = HandshakeParts & {
  readonly tracker: SessionTracker;
  /**
   * Tick time of the ensemble, whose learners report their active clients with each ping. Null for
   * a standalone server.
   */
  readonly learnerTickMs: number | null;
  /** As `Leader.confirmedMs`. Null for a standalone server, which no other leader can follow. */
  readonly confirmedMs: ((nowMs: number) => number) | null;
  /** Null if all sessions are global. */
  readonly local: LocalSessions | null;
};

/** A learner's REVALIDATE; `session` is undefined if there was none with its id. */
type Question = {
  readonly session: Session | undefined;
  readonly askedMs: number;
  readonly answer: (isValid: boolean) => void;
};

/**
 * The sessions of a server that leads. It manages the global sessions of the whole ensemble, and is
 * the only server that expires them. Learners report which clients are active, and ask the leader
 * before a client resumes its session.
 */
export class LeaderSessions implements Sessions {
  readonly restoreWait: RestoreWait;
  readonly localSessions: LocalSessions | null;
  readonly #parts: LeaderSessionsParts;
  readonly #creations = new PendingCreations();
  #pipeline!: RequestPipeline;
  readonly #timer: DeadlineTimer;
  /** Sessions that wait to be closed. Many expire together after a network failure. */
  readonly #expired: TurnQueue<Session>;
  readonly #ending: EndingSessions;
  /**
   * Unanswered questions of Apache's learners, oldest first. Its ObserverMaster compares an answer
   * only with its oldest question, and after one swap passes no answer on any more.
   */
  readonly #apacheQuestions = new Map<SessionOwner, Fifo<Question>>();
  /** Number of handshakes that wait for a sync. */
  #syncingCount = 0;
  #stopped = false;

  constructor(parts: LeaderSessionsParts) {
    this.#parts = parts;
    this.localSessions = parts.local;
    const { clock, tracker } = parts;
    this.#expired = new TurnQueue(clock, TurnBudget.EXPIRED_EPHEMERALS, (session) =>
      this.#close(session),
    );
    this.#ending = new EndingSessions({
      clock,
      tracker,
      close: (it) => this.#proposeEnd(it),
      onWaiting: () => this.#answerInOrder(),
    });
    this.restoreWait = new RestoreWait(parts);
    this.#timer = silenceTimer(
      clock,
      () => tracker.deadlineMs,
      (heardUntilMs) => {
        if (this.#wasPaused()) return;
        for (const session of tracker.takeExpired(heardUntilMs)) this.#expired.add(session);
      },
    );
  }

  get isStopped(): boolean {
    return this.#stopped;
  }

  get globalCount(): number {
    return this.#parts.tracker.count;
  }

  get #local(): LocalSessions {
    const { local } = this.#parts;
    assert(local !== null, 'a session can be local only if local sessions are enabled');
    return local;
  }

  get globalPlaces(): readonly SessionExpiry[] {
    return this.#parts.tracker.expiryBuckets();
  }

  /** Starts to track the sessions in the database, each with its full timeout. */
  start(pipeline: RequestPipeline): void {
    this.#pipeline = pipeline;
    const { tracker, local, database, clock, confirmedMs } = this.#parts;
    for (const { id, timeoutMs } of database.sessions.values()) {
      const nowMs = clock.monotonicMs();
      const session = tracker.track(id, nowMs, timeoutMs);
      // A server that is cut off can have a lease of an earlier leader.
      if (confirmedMs !== null) session.otherLeasesEndMs = nowMs + timeoutMs;
    }
    const restored = tracker.get(RESTORE_SESSION);
    if (restored !== undefined) {
      this.restoreWait.start(restored, () => this.#ending.add(restored, 'none'));
    }
    this.#closeDead();
    this.#timer.start();
    local?.start();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer.stop();
    this.#ending.stop();
    this.restoreWait.stop();
    this.localSessions?.stop();
  }

  connect(connection: SessionConnection, request: ConnectRequest): void {
    const { database, confirmedMs, clock, tracker, ids } = this.#parts;
    const [seen, own] = [request.lastZxidSeen, database.lastProcessedZxid];
    const isAhead = epochOf(seen) === epochOf(own) && compareInt64(seen, own) > 0;
    if (!isAhead || confirmedMs === null || this.#syncingCount >= MAX_SYNCING_HANDSHAKES) {
      this.#connect(connection, request);
      return;
    }
    // The client comes from a follower that has committed before this leader. No server may be able
    // to take it for longer than its timeout, so the attempt counts as activity.
    const session = tracker.get(request.sessionId);
    if (session?.closing === false && ids.isPassword(session.id, request.passwd)) {
      tracker.touch(session, clock.monotonicMs());
    }
    this.#afterSync(connection, () => this.#connect(connection, request));
  }

  /** Continues a handshake when a quorum has confirmed this leader, and all is committed. */
  #afterSync(connection: SessionConnection, proceed: () => void): void {
    this.#syncingCount += 1;
    // The sync completes within a commit, where no request may be proposed.
    this.#pipeline.afterSync(() =>
      this.#parts.clock.afterTurn(() => {
        this.#syncingCount -= 1;
        if (!this.#stopped && connection.isConnecting) proceed();
      }),
    );
  }

  #connect(connection: SessionConnection, request: ConnectRequest): void {
    openOrResume(connection, request, this.#parts, {
      role: 'leader',
      creations: this.#creations,
      create: (timeoutMs) => this.#create(connection, timeoutMs),
      resume: (timeoutMs) => this.#resume(connection, request, timeoutMs),
    });
  }

  retain(connections: readonly SessionConnection[]): void {
    const { tracker } = this.#parts;
    for (const connection of connections) {
      const before = connection.session;
      if (before?.isLocal === true) this.#local.retain(connection, before);
      if (before === null || before.isLocal) continue;
      const session = tracker.get(before.id);
      if (session === undefined) {
        connection.close(SESSION_GONE);
        continue;
      }
      this.#place(session, null, before.timeoutMs);
      extendLease(session, before.leaseEndMs);
      attach(session, connection);
    }
  }

  touch(session: Session, nowMs: number): void {
    if (session.isLocal) this.#local.touch(session);
    else this.#parts.tracker.touch(session, nowMs);
  }

  /** This server itself answers no request of a session that it has begun to close. */
  renewLease(session: Session): void {
    const { confirmedMs, clock, database } = this.#parts;
    const nowMs = clock.monotonicMs();
    if (confirmedMs === null) extendLease(session, Number.POSITIVE_INFINITY);
    else if (session.isLocal) beginLease(session, nowMs);
    else extendLease(session, leaseEnd(confirmedMs(nowMs), nextTimeoutOf(session, database)));
  }

  detach(connection: SessionConnection): void {
    if (connection.session?.connection === connection) connection.session.connection = null;
  }

  connectionOf(sessionId: Int64): SessionConnection | null {
    const { tracker, local } = this.#parts;
    const session = tracker.get(sessionId) ?? local?.get(sessionId);
    return session?.connection ?? null;
  }

  serverOf(sessionId: Int64): number | null {
    return this.#parts.tracker.get(sessionId)?.owner?.sid ?? null;
  }

  upgrade(session: Session): void {
    const { tracker, clock } = this.#parts;
    this.#local.remove(session);
    session.isLocal = false;
    tracker.adopt(session, clock.monotonicMs());
    this.#propose(session, session.timeoutMs);
  }

  end(sessionId: Int64, onEnded: () => void, wait: LeaseWait): boolean {
    const { tracker, local } = this.#parts;
    const session = tracker.get(sessionId);
    if (session === undefined) return local?.end(sessionId, onEnded) === true;
    session.onRemoved.push(onEnded);
    if (!this.#stopped) this.#ending.add(session, wait);
    return true;
  }

  onSessionCreated(id: Int64): SessionConnection | null {
    const { tracker, clock } = this.#parts;
    const session = tracker.get(id);
    // Its client could send nothing while the transaction waited.
    if (session?.connection != null && !session.closing)
      tracker.touch(session, clock.monotonicMs());
    return openSession(session, this.#parts.ids);
  }

  onFenced(id: Int64): void {
    this.#parts.expiries.forget(id);
    const session = this.#parts.tracker.get(id);
    if (session !== undefined) session.awaitsFence = false;
  }

  onSessionClosed(id: Int64): void {
    const { tracker, local, database, expiries } = this.#parts;
    expiries.forget(id);
    const session = tracker.get(id) ?? local?.get(id);
    if (session === undefined) return;
    // From here on, its client is told that it has expired.
    assert(database.tree.ephemeralCountOf(id) === 0, 'the end of a session deletes its ephemerals');
    const { connection } = session;
    this.#ending.remove(session);
    if (session.isLocal) this.#local.remove(session);
    else tracker.remove(session);
    this.#answerInOrder();
    connection?.close(SESSION_GONE);
  }

  // -- sessions of learners' clients --------------------------------------------------------------

  /** Returns the origin of a request that a learner has forwarded. */
  originOf(owner: SessionOwner, sessionId: Int64, ids: readonly Id[]): RequestOrigin {
    const session = this.#parts.tracker.get(sessionId) ?? this.#unknown(sessionId);
    if (session !== null && ids.length > (session.forwarded?.count ?? 0))
      session.forwarded = { ids: idsForLog(ids), count: ids.length };
    return { connection: null, session, sessionId, ids, owner };
  }

  /** As in Session; 0 if there is no such session. */
  moveCountOf(sessionId: Int64): number {
    return this.#parts.tracker.get(sessionId)?.moveCount ?? 0;
  }

  /** Tracks a session that a learner creates for a client. The transaction follows. */
  adopt(owner: SessionOwner, sessionId: Int64, timeoutMs: number): void {
    const { tracker, clock } = this.#parts;
    const session =
      tracker.get(sessionId) ?? tracker.track(sessionId, clock.monotonicMs(), timeoutMs);
    session.owner = owner;
    session.isPlaced = true;
  }

  /**
   * Handles a learner's report that the client of a session has stayed connected to it while it had
   * no leader. If the client has gone to another server since, requests from the old connection
   * must not follow those from the new one.
   */
  stayed(owner: SessionOwner, sessionId: Int64, timeoutMs: number): void {
    const session = this.#parts.tracker.get(sessionId);
    const isReturning = owner.sid != null && session?.owner?.sid === owner.sid;
    const isFree = session?.closing === false && (!session.isPlaced || isReturning);
    if (isFree) this.#place(session, owner, timeoutMs);
    else owner.sessionMoved?.(sessionId);
  }

  /**
   * Handles a client that resumes its session on a learner. If the session is alive, it belongs to
   * that learner from now on. A question for the lease names a session that does not exist.
   *
   * @param answer called with false only after the session's ephemeral nodes are deleted, and the
   *   learner has been notified of that; for the exception, see `#answerInOrder`
   */
  revalidate(
    owner: SessionOwner & { readonly capabilities: { readonly knowsHandOver: boolean } },
    sessionId: Int64,
    timeoutMs: number,
    answer: (isValid: boolean) => void,
  ): void {
    const { tracker, metrics, clock } = this.#parts;
    if (!equalInt64(sessionId, LEASE_QUESTION)) metrics.revalidate_count.add(1);
    const session = tracker.get(sessionId);
    const isAlive = session?.closing === false;
    if (isAlive) {
      this.#place(session, owner, timeoutMs);
      // The client has left its connection to this server.
      session.connection?.close(SESSION_GONE);
    }
    if (!owner.capabilities.knowsHandOver) {
      const questions = this.#apacheQuestions.get(owner) ?? new Fifo();
      questions.push({ session, askedMs: clock.monotonicMs(), answer });
      this.#apacheQuestions.set(owner, questions);
      this.#answerInOrder();
    } else if (session === undefined || isAlive) answer(isAlive);
    else session.onRemoved.push(() => answer(false));
    if (isAlive) this.#fence(session);
  }

  /**
   * Answers the questions of each Apache learner, up to one about a session that is ending. An
   * operator's end can take a session timeout, during which the observers of that learner would get
   * no sessions and no leases. So after a tick the answer is that the session has expired, as
   * Apache's leader says at once. Any other answer would begin a lease that outlasts the end.
   */
  #answerInOrder(): void {
    const { tracker, clock, learnerTickMs } = this.#parts;
    for (const [learner, questions] of this.#apacheQuestions) {
      while (questions.first !== undefined) {
        const { session, askedMs, answer } = questions.first;
        const exists = session !== undefined && tracker.get(session.id) === session;
        const isOverdue = clock.monotonicMs() - askedMs >= (learnerTickMs ?? 0);
        if (exists && session.closing && !(isOverdue && this.#ending.has(session))) break;
        questions.shift();
        answer(exists && !session.closing);
      }
      if (questions.count === 0) this.#apacheQuestions.delete(learner);
    }
  }

  /**
   * Called when a learner reports that the session's client is active.
   *
   * @param timeoutMs timeout on that learner, which may not know that the session has moved since
   */
  touched(sessionId: Int64, timeoutMs: number): void {
    const { tracker, clock } = this.#parts;
    const session = tracker.get(sessionId);
    if (session === undefined) return;
    const nowMs = clock.monotonicMs();
    if (timeoutMs > session.timeoutMs) {
      session.minExpiryMs = Math.max(session.minExpiryMs, nowMs + timeoutMs);
    }
    tracker.touch(session, nowMs);
  }

  /**
   * Returns a closing session in place of an unknown one, because that has expired. Null if local
   * sessions are enabled: it can be a local session of the learner, which has checked it.
   */
  #unknown(sessionId: Int64): Session | null {
    if (this.localSessions !== null) return null;
    const session = new Session(sessionId, 0);
    session.closing = true;
    return session;
  }

  /**
   * Records to which server the client of a session is connected now; null for this one. The server
   * before is told, so that it closes a connection that the client has abandoned.
   */
  #place(session: Session, owner: SessionOwner | null, timeoutMs: number): void {
    assert(!session.closing, 'a session that is ending gets no new owner, and so no new lease');
    const { tracker, clock } = this.#parts;
    const nowMs = clock.monotonicMs();
    // The previous learner may still serve the client, with a lease for the longer timeout.
    if (session.owner !== null && timeoutMs < session.timeoutMs) {
      session.minExpiryMs = Math.max(session.minExpiryMs, nowMs + session.timeoutMs);
    }
    if (session.owner !== null && session.owner !== owner) {
      session.otherLeasesEndMs = Math.max(session.otherLeasesEndMs, tracker.expiryOf(session));
      session.owner.sessionMoved?.(session.id);
    }
    if (session.owner !== owner) session.moveCount += 1;
    session.owner = owner;
    session.isPlaced = true;
    session.timeoutMs = timeoutMs;
    tracker.touch(session, nowMs);
  }

  /** Proposes a fence, unless one is pending, which serves as well; see `session-fence.ts`. */
  #fence(session: Session): void {
    if (session.awaitsFence || this.#parts.confirmedMs === null) return;
    session.awaitsFence = true;
    this.#pipeline.submitWithoutConnection(ownOrigin(session), FENCE.type, NOTHING, FENCE.xid);
  }

  // -----------------------------------------------------------------------------------------------

  #create(connection: SessionConnection, timeoutMs: number): void {
    const { tracker, clock } = this.#parts;
    const session = tracker.create(clock.monotonicMs(), timeoutMs);
    session.isPlaced = true;
    attach(session, connection);
    this.#propose(session, timeoutMs);
  }

  #propose(session: Session, timeoutMs: number): void {
    beginLease(session, this.#parts.clock.monotonicMs());
    const writer = new JuteWriter().reset(Buffer.allocUnsafe(4));
    writeCreateSessionTxn(writer, { timeOut: timeoutMs });
    this.#pipeline.submitWithoutConnection(ownOrigin(session), OpCode.createSession, writer.buffer);
  }

  #resume(connection: SessionConnection, request: ConnectRequest, timeoutMs: number): void {
    const { tracker, metrics, log, confirmedMs } = this.#parts;
    metrics.connection_revalidate_count.add(1);
    const { sessionId, passwd } = request;
    const session = tracker.get(sessionId);
    if (session === undefined && confirmedMs !== null) {
      // A later leader, of which this one knows nothing yet, may have created the session.
      const answer = (): void => {
        if (tracker.get(sessionId) === undefined) refuseSession(connection, request, log);
        else this.#connect(connection, request);
      };
      if (this.#syncingCount >= MAX_SYNCING_HANDSHAKES) connection.close(HANDSHAKE_STUCK);
      else this.#afterSync(connection, answer);
      return;
    }
    // deviates: Apache's server closes the owner's connection before it checks the password.
    if (session === undefined || !this.#parts.ids.isPassword(sessionId, passwd)) {
      refuseSession(connection, request, log);
      return;
    }
    // The client now uses the new connection.
    session.connection?.close(SESSION_GONE);
    if (session.closing) {
      // The server reports the expiry only after the session's ephemeral nodes are deleted, because
      // the client may create the same nodes again at once (ZOOKEEPER-4837).
      if (session.onRemoved.length >= MAX_WAITING_RESUMES) connection.close(HANDSHAKE_STUCK);
      else session.onRemoved.push(() => refuseSession(connection, request, log));
      return;
    }
    const hasMoved = !session.isPlaced || session.owner !== null;
    this.#place(session, null, timeoutMs);
    attach(session, connection);
    if (hasMoved) this.#fence(session);
    connection.sessionOpened(session, Buffer.from(passwd));
  }

  /**
   * Deletes ephemeral nodes whose sessions do not exist, before any other request. Such sessions
   * never expire.
   *
   * deviates: Apache's server also deletes TTL nodes here if it lacks the key that enables them.
   */
  #closeDead(): void {
    const { database, log } = this.#parts;
    const missingKeys = new Set<string>();
    let count = 0;
    for (const sessionId of database.deadSessions()) {
      const key = ttlKeyOf(sessionId);
      if (key !== null) {
        missingKeys.add(key);
        continue;
      }
      count += 1;
      this.#pipeline.submitWithoutConnection(
        { ...ownOrigin(), sessionId },
        OpCode.closeSession,
        NOTHING,
      );
    }
    for (const key of missingKeys) {
      log.warn(
        { key },
        `TTL nodes do not expire: the data has some, and this server lacks ${key}=true; add it to zoo.cfg and restart the server`,
      );
    }
    if (count === 0) return;
    log.warn({ sessions: count }, 'removing ephemeral nodes of sessions that no longer exist');
  }

  /**
   * Whether this process was paused so long that it cannot tell which clients are active. Learners
   * report their clients with the next reply to a ping; until then, the timeouts of all sessions
   * stand still.
   */
  #wasPaused(): boolean {
    const { tracker, clock, learnerTickMs } = this.#parts;
    const lateMs = clock.monotonicMs() - tracker.deadlineMs;
    if (learnerTickMs === null || lateMs <= learnerTickMs) return false;
    tracker.wasPaused(lateMs + learnerTickMs);
    return true;
  }

  /** Closes an expired session, and returns the cost of that in ephemeral nodes. */
  #close(session: Session): number {
    if (this.#stopped) return 0;
    const { database, metrics, expiries } = this.#parts;
    metrics.stale_sessions_expired.add(1);
    expiries.expired(session);
    const cost = TurnBudget.EXPIRED_SESSION_COST + database.tree.ephemeralCountOf(session.id);
    this.#proposeEnd(session);
    return cost;
  }

  #proposeEnd(session: Session): void {
    assert(session.closing, 'a session is no longer served or resumed when its end is proposed');
    // Socket threads would answer its reads, and the next leader can commit its end at once.
    session.connection?.stopReading();
    this.#pipeline.submitWithoutConnection(ownOrigin(session), OpCode.closeSession, NOTHING);
  }
}

const NOTHING: Buffer = Buffer.alloc(0);

/**
 * The wait of a leader after a restore; see `RESTORE_SESSION`. Each leader waits the whole time,
 * because it cannot know how long an earlier one has.
 */
export class RestoreWait {
  readonly #parts: HandshakeParts;
  #timer: Timer | null = null;
  #isStopped = false;
  /** Requests of learners, in order; null unless the leader waits. */
  #held: (() => void)[] | null = null;

  constructor(parts: HandshakeParts) {
    this.#parts = parts;
  }

  get holds(): boolean {
    return this.#held !== null;
  }

  /** @param end ends the session, which an operator can also do */
  start(session: Session, end: () => void): void {
    const { database, clock, log } = this.#parts;
    const waitMs = restoreWaitMs(database, this.#parts.config) ?? 0;
    // The tracker knows only its stored timeout.
    session.minExpiryMs = Number.POSITIVE_INFINITY;
    this.#timer = clock.setTimer(waitMs, end);
    if (waitMs === 0) return;
    this.#held = [];
    log.warn(
      { waitMs, session: session.hex },
      'opening no sessions yet: the data was restored, and an earlier client may still trust its lock; if all are stopped, okapi clients end --force with this session ends the wait',
    );
    session.onRemoved.push(() => {
      this.#timer?.cancel();
      // No request may be proposed while a transaction is applied.
      this.#timer = clock.setTimer(0, () => this.#release());
    });
  }

  /** Calls `run` at the end of the wait. */
  hold(run: () => void): void {
    this.#held!.push(run);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#isStopped = true;
  }

  #release(): void {
    const held = this.#held ?? [];
    this.#held = null;
    this.#parts.log.info({}, 'the wait after the restore is over; opening sessions');
    // A request can end the role.
    for (const run of held) if (!this.#isStopped) run();
  }
}
