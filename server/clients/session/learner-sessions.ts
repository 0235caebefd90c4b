import assert from 'node:assert';
import { type Int64, JuteWriter } from 'jute-ts';
import type { ConnectRequest } from '../../../protocol/client-codec.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import { writeCreateSessionTxn } from '../../../protocol/generated/txn.ts';
import { compareInt64, int64Key } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { LearnerRequest, TouchedSession } from '../../../protocol/quorum-bodies.ts';
import type { RequestPipeline } from '../request/pipeline.ts';
import { SESSION_GONE, Session, type SessionConnection } from '../request/request.ts';
import {
  HANDSHAKE_STUCK,
  type HandshakeParts,
  MAX_SYNCING_HANDSHAKES,
  MAX_WAITING_RESUMES,
} from './handshake.ts';
import { LearnerLease } from './learner-lease.ts';
import { type LocalSessions, openOrResume } from './local-sessions.ts';
import { PendingCreations } from './pending-creations.ts';
import { beginLease, extendLease } from './session-lease.ts';
import { attach, openSession, refuseSession, type Sessions } from './sessions.ts';

export type LearnerSessionsParts = HandshakeParts & {
  readonly leader: LeaderLink;
  readonly tickTimeMs: number;
  /** Null if all sessions are global. */
  readonly local: LocalSessions | null;
};

/** Requests that a learner can send to its leader. */
export interface LeaderLink {
  /** As in LeaderCapabilities. */
  readonly fencesSessions: boolean;
  /** Forwards a request. The result arrives as a transaction. */
  request(request: LearnerRequest, ids: readonly Id[]): void;
  /** Asks whether a session is alive. The reply arrives in `onRevalidated`. */
  revalidate(sessionId: Int64, timeoutMs: number): void;
  /** Asks for the leader's lease. The reply arrives in `LearnerLease.onAnswer`. */
  askForLease(): void;
  /** Reports the clients that have stayed connected while the leader changed. */
  stayed(sessions: readonly TouchedSession[]): void;
}

/** A client that resumes its session, and waits until the leader has confirmed the session. */
type Revalidation = {
  readonly connection: SessionConnection;
  readonly request: ConnectRequest;
  readonly password: Buffer;
  readonly timeoutMs: number;
  /** Monotonic time in ms at which the leader was asked. */
  readonly askedMs: number;
};

/**
 * The sessions of a learner's clients, which the leader manages. With the reply to each ping, this
 * server reports to the leader which sessions were active since the last one.
 */
export class LearnerSessions implements Sessions {
  readonly lease: LearnerLease;
  readonly localSessions: LocalSessions | null;
  readonly globalPlaces: null = null;
  readonly #parts: LearnerSessionsParts;
  readonly #creations = new PendingCreations();
  #pipeline!: RequestPipeline;
  /** Sessions whose clients are connected to this server, are connecting, or have left writes. */
  readonly #sessions = new Map<string, Session>();
  /** Questions to the leader by session, oldest first. Only the last has an open connection. */
  readonly #revalidations = new Map<string, Revalidation[]>();
  /** Clients whose sessions have expired, but still exist in the database of this server. */
  readonly #refusals = new Map<string, Revalidation>();
  /** Number of handshakes that wait for a sync. */
  #syncingCount = 0;
  #touched = new Set<Session>();
  /** Active sessions that observers have reported to this server, by key. */
  #relayed = new Map<string, TouchedSession>();

  constructor(parts: LearnerSessionsParts) {
    this.#parts = parts;
    this.localSessions = parts.local;
    const { minSessionTimeoutMs } = parts.config;
    this.lease = new LearnerLease({
      ...parts,
      minSessionTimeoutMs,
      ask: () => parts.leader.askForLease(),
    });
  }

  get globalCount(): number {
    return this.#parts.database.sessions.size;
  }

  get #local(): LocalSessions {
    const { local } = this.#parts;
    assert(local !== null, 'a session can be local only if local sessions are enabled');
    return local;
  }

  start(pipeline: RequestPipeline): void {
    this.#pipeline = pipeline;
    this.localSessions?.start();
    this.lease.ask();
  }

  stop(): void {
    this.localSessions?.stop();
  }

  connect(connection: SessionConnection, request: ConnectRequest): void {
    openOrResume(connection, request, this.#parts, {
      role: 'other',
      creations: this.#creations,
      create: (timeoutMs) => this.#create(connection, timeoutMs),
      resume: (timeoutMs) => this.#revalidate(connection, request, timeoutMs),
    });
  }

  retain(connections: readonly SessionConnection[]): void {
    const { database, leader } = this.#parts;
    const stayed: Session[] = [];
    for (const connection of connections) {
      const before = connection.session;
      if (before?.isLocal === true) this.#local.retain(connection, before);
      if (before === null || before.isLocal) continue;
      if (!database.sessions.has(before.key)) {
        connection.close(SESSION_GONE);
        continue;
      }
      const session = new Session(before.id, before.timeoutMs);
      extendLease(session, before.leaseEndMs);
      this.#attach(session, connection);
      stayed.push(session);
    }
    if (stayed.length > 0) leader.stayed(stayed);
  }

  /** Closes the connection of a client that has connected to another server. */
  onMoved(sessionId: Int64): void {
    this.#sessions.get(int64Key(sessionId))?.connection?.close(SESSION_GONE);
  }

  touch(session: Session): void {
    if (session.isLocal) this.#local.touch(session);
    else this.#touched.add(session);
  }

  renewLease(session: Session): void {
    if (session.isLocal) beginLease(session, this.#parts.clock.monotonicMs());
    else this.lease.renew(session);
  }

  detach(connection: SessionConnection): void {
    const { session } = connection;
    if (session === null || session.connection !== connection) return;
    session.connection = null;
    // The leader answers a sync behind the commits of all that was forwarded before it.
    if (!connection.queue.isEmpty) this.#holdUntilSync(session);
    if (session.pendingWriteCount === 0) this.#sessions.delete(session.key);
  }

  /** Reads no request of a resumed session until a sync is complete. */
  #holdUntilSync(before: Session): void {
    before.pendingWriteCount += 1;
    this.#pipeline.afterSync(() => {
      const session = this.#sessions.get(before.key) ?? before;
      session.pendingWriteCount -= 1;
      if (session.pendingWriteCount > 0) return;
      if (session.connection === null) this.#sessions.delete(session.key);
      else session.connection.writesSettled();
    });
  }

  connectionOf(sessionId: Int64): SessionConnection | null {
    const session = this.#sessions.get(int64Key(sessionId)) ?? this.localSessions?.get(sessionId);
    return session?.connection ?? null;
  }

  serverOf(): null {
    return null;
  }

  upgrade(session: Session): void {
    this.#local.remove(session);
    session.isLocal = false;
    this.#sessions.set(session.key, session);
    this.#ask(session);
  }

  onSessionCreated(id: Int64): SessionConnection | null {
    return openSession(this.#sessions.get(int64Key(id)), this.#parts.ids);
  }

  end(sessionId: Int64, onEnded: () => void): boolean {
    return this.localSessions?.end(sessionId, onEnded) === true;
  }

  /** Any fence but the first after the handshake is that of a later connection. */
  onFenced(id: Int64): void {
    this.#parts.expiries.forget(id);
    const session = this.#sessions.get(int64Key(id));
    if (session === undefined || !this.#parts.leader.fencesSessions) return;
    if (session.awaitsFence) session.awaitsFence = false;
    else session.connection?.close(SESSION_GONE);
  }

  onSessionClosed(id: Int64, isByLeader = false): void {
    const { expiries } = this.#parts;
    if (isByLeader) expiries.closedByLeader(id, this.connectionOf(id));
    expiries.forget(id);
    const local = this.localSessions?.get(id);
    if (local !== undefined) this.#local.remove(local);
    const key = int64Key(id);
    (this.#sessions.get(key) ?? local)?.connection?.close(SESSION_GONE);
    const refusal = this.#refusals.get(key);
    if (refusal !== undefined) this.#refuse(refusal);
  }

  /** Handles the leader's reply to the oldest request about this session; see `encodeRevalidated`. */
  onRevalidated(id: Int64, isValid: boolean, needsSync = false): void {
    const key = int64Key(id);
    const questions = this.#revalidations.get(key) ?? [];
    const waiting = questions.shift();
    if (waiting === undefined) return;
    if (questions.length === 0) this.#revalidations.delete(key);
    const { connection, request, password, timeoutMs, askedMs } = waiting;
    if (!connection.isOpen) return;
    if (!isValid) {
      // A client whose session has expired may create the same nodes again at once, so its old ones
      // must be deleted on this server too. An Apache leader replies before that.
      if (this.#parts.database.sessions.has(key)) this.#refusals.set(key, waiting);
      // A later leader, of which this one knows nothing yet, may have created the session.
      else this.#refuseIfUnknown(connection, request, 'the session was created meanwhile');
      return;
    }
    const { lastProcessedZxid } = this.#parts.database;
    const isBehind = compareInt64(lastProcessedZxid, request.lastZxidSeen) < 0;
    assert(
      !isBehind,
      'a server has applied all that a client has seen when it resumes its session',
    );
    const session = new Session(id, timeoutMs);
    session.reportedMs = askedMs;
    session.awaitsFence = this.#parts.leader.fencesSessions;
    session.pendingWriteCount = this.#sessions.get(key)?.pendingWriteCount ?? 0;
    this.#attach(session, connection);
    // A watch event does not advance the zxid that a client has seen, but its reads must follow it.
    if (needsSync) this.#holdUntilSync(session);
    connection.sessionOpened(session, password);
  }

  /** Returns the sessions that were active since the last call. */
  takeTouched(): readonly TouchedSession[] {
    const [touched, relayed] = [this.#touched, this.#relayed];
    this.lease.onReport(touched);
    // A client that waits for a reply of this server may send nothing. The leader must not expire
    // its session.
    this.#touched = new Set(
      [...touched].filter(({ connection }) => connection?.hasWaitingRequests === true),
    );
    this.#relayed = new Map();
    return [...[...touched].map(({ id, timeoutMs }) => ({ id, timeoutMs })), ...relayed.values()];
  }

  /**
   * Called when an observer that is connected to this server reports that the session's client is
   * active.
   */
  relayTouched(id: Int64, timeoutMs: number): void {
    const key = int64Key(id);
    // A lease can rest on the longer timeout.
    if (timeoutMs >= (this.#relayed.get(key)?.timeoutMs ?? 0))
      this.#relayed.set(key, { id, timeoutMs });
  }

  #create(connection: SessionConnection, timeoutMs: number): void {
    const session = new Session(this.#parts.ids.next(), timeoutMs);
    this.#attach(session, connection);
    this.#ask(session);
  }

  /** Requests the transaction that creates the session from the leader. */
  #ask(session: Session): void {
    beginLease(session, this.#parts.clock.monotonicMs());
    const writer = new JuteWriter().reset(Buffer.allocUnsafe(4));
    writeCreateSessionTxn(writer, { timeOut: session.timeoutMs });
    const { id: sessionId } = session;
    const request = { sessionId, cxid: 0, type: OpCode.createSession, body: writer.buffer };
    this.#parts.leader.request(request, []);
  }

  #revalidate(connection: SessionConnection, request: ConnectRequest, timeoutMs: number): void {
    const { metrics, leader, clock } = this.#parts;
    metrics.connection_revalidate_count.add(1);
    if (!this.#parts.ids.isPassword(request.sessionId, request.passwd)) {
      this.#refusePassword(connection, request);
      return;
    }
    const password = Buffer.from(request.passwd);
    const key = int64Key(request.sessionId);
    this.#sessions.get(key)?.connection?.close(SESSION_GONE);
    // If a client connects twice, it has abandoned the first connection.
    const questions = this.#revalidations.get(key) ?? [];
    (questions.at(-1) ?? this.#refusals.get(key))?.connection.close(SESSION_GONE);
    if (questions.length >= MAX_WAITING_RESUMES) {
      connection.close(HANDSHAKE_STUCK);
      return;
    }
    // An answer to an earlier question proves nothing about the time of this one.
    questions.push({ connection, request, password, timeoutMs, askedMs: clock.monotonicMs() });
    this.#revalidations.set(key, questions);
    leader.revalidate(request.sessionId, timeoutMs);
  }

  /** The session and the connection of its owner stay as they are. */
  #refusePassword(connection: SessionConnection, request: ConnectRequest): void {
    const { ids, log } = this.#parts;
    if (ids.canCheck(request.sessionId)) {
      refuseSession(connection, request, log);
      return;
    }
    // The password may be right, so the client is told of an expiry only if there was one.
    const why = 'this server lacks the key of the password; the members may have it';
    this.#refuseIfUnknown(connection, request, why);
  }

  /**
   * Reports an expiry if the session does not exist after a sync. Otherwise, or if too many
   * handshakes wait, it closes the connection, and the client tries again.
   */
  #refuseIfUnknown(connection: SessionConnection, request: ConnectRequest, why: string): void {
    const { database, log } = this.#parts;
    if (this.#syncingCount >= MAX_SYNCING_HANDSHAKES) {
      connection.close(HANDSHAKE_STUCK);
      return;
    }
    this.#syncingCount += 1;
    this.#pipeline.afterSync(() => {
      this.#syncingCount -= 1;
      if (!connection.isOpen) return;
      if (database.sessions.has(int64Key(request.sessionId))) connection.close(why);
      else refuseSession(connection, request, log);
    });
  }

  #refuse({ connection, request }: Revalidation): void {
    this.#refusals.delete(int64Key(request.sessionId));
    refuseSession(connection, request, this.#parts.log);
  }

  #attach(session: Session, connection: SessionConnection): void {
    attach(session, connection);
    this.#sessions.set(session.key, session);
    this.#touched.add(session);
  }
}
