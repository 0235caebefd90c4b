import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { RESTORE_SESSION, restoreWaitMs } from '../../../backup/restore/restore-session.ts';
import type { DeadlineTimer } from '../../../lib/deadline-timer.ts';
import type { ConnectRequest } from '../../../protocol/client-codec.ts';
import { equalInt64 } from '../../../protocol/int64.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { Clock } from '../../ports.ts';
import { SESSION_GONE, type Session, type SessionConnection } from '../request/request.ts';
import type { ExpiryLog } from './expiry-log.ts';
import { HANDSHAKE_STUCK, type HandshakeParts, shakeHands } from './handshake.ts';
import type { PendingCreations } from './pending-creations.ts';
import type { SessionIdentities } from './session-identities.ts';
import { type SessionExpiry, SessionTracker } from './session-tracker.ts';
import { attach, refuseSession } from './sessions.ts';
import { silenceTimer } from './silence-timer.ts';

export type LocalSessionsParts = {
  readonly tickTimeMs: number;
  readonly ids: SessionIdentities;
  readonly clock: Clock;
  readonly expiries: ExpiryLog;
  readonly metrics: ServerMetrics;
};

/**
 * Sessions that exist only on this server. No transaction creates or closes them, they own no
 * ephemeral nodes, and they end with the server. Clients get them with `localSessionsEnabled`, and
 * from a server without a quorum.
 */
export class LocalSessions {
  readonly #parts: LocalSessionsParts;
  readonly #tracker: SessionTracker;
  readonly #timer: DeadlineTimer;

  constructor(parts: LocalSessionsParts) {
    this.#parts = parts;
    const { tickTimeMs, ids, clock } = parts;
    this.#tracker = new SessionTracker({ tickTimeMs, ids, nowMs: clock.monotonicMs() });
    this.#timer = silenceTimer(
      clock,
      () => this.#tracker.deadlineMs,
      (heardUntilMs) => this.#expire(heardUntilMs),
    );
  }

  get count(): number {
    return this.#tracker.count;
  }

  get places(): readonly SessionExpiry[] {
    return this.#tracker.expiryBuckets();
  }

  start(): void {
    this.#timer.start();
  }

  stop(): void {
    this.#timer.stop();
  }

  get(id: Int64): Session | undefined {
    return this.#tracker.get(id);
  }

  /** Creates a session, which is open at once. */
  create(connection: SessionConnection, timeoutMs: number): void {
    const session = this.#tracker.create(this.#parts.clock.monotonicMs(), timeoutMs);
    session.isLocal = true;
    this.#parts.metrics.countOperation('SESS', 1);
    this.#open(session, connection);
  }

  /** Resumes the session of a client. Returns false if this server has no such session. */
  resume(connection: SessionConnection, request: ConnectRequest, timeoutMs: number): boolean {
    const session = this.#tracker.get(request.sessionId);
    if (session === undefined) return false;
    if (!this.#parts.ids.isPassword(session.id, request.passwd)) return false;
    session.connection?.close(SESSION_GONE);
    session.timeoutMs = timeoutMs;
    this.touch(session);
    this.#open(session, connection);
    return true;
  }

  /** Continues a session of the previous role, whose client is still connected. */
  retain(connection: SessionConnection, { id, timeoutMs }: Session): void {
    const session = this.#tracker.track(id, this.#parts.clock.monotonicMs(), timeoutMs);
    session.isLocal = true;
    attach(session, connection);
  }

  touch(session: Session): void {
    this.#tracker.touch(session, this.#parts.clock.monotonicMs());
  }

  /** Removes a session that has ended or was upgraded to a global one. */
  remove(session: Session): void {
    this.#tracker.remove(session);
  }

  /** Ends a session at once, for an operator. Returns false if there is no such session. */
  end(id: Int64, onEnded: () => void): boolean {
    const session = this.#tracker.get(id);
    if (session === undefined) return false;
    this.#tracker.remove(session);
    session.connection?.close(SESSION_GONE);
    onEnded();
    return true;
  }

  #open(session: Session, connection: SessionConnection): void {
    attach(session, connection);
    connection.sessionOpened(session, this.#parts.ids.passwordOf(session.id));
  }

  #expire(heardUntilMs: number): void {
    const { metrics, expiries } = this.#parts;
    for (const session of this.#tracker.takeExpired(heardUntilMs)) {
      assert(session.isLocal, 'only the leader expires a global session');
      metrics.stale_sessions_expired.add(1);
      expiries.expired(session);
      this.#tracker.remove(session);
      session.connection?.close(SESSION_GONE);
    }
  }
}

/** Ways in which a server opens the sessions that exist on all servers. */
export type GlobalSessions = {
  readonly role: 'leader' | 'other';
  readonly creations: PendingCreations;
  readonly create: (timeoutMs: number) => void;
  readonly resume: (timeoutMs: number) => void;
};

/**
 * Handles a client's first message on a server that has a quorum. The client gets a new session, a
 * local one if there are any, or it resumes its own, local or global.
 */
export function openOrResume(
  connection: SessionConnection,
  request: ConnectRequest,
  parts: HandshakeParts & { readonly local: LocalSessions | null },
  global: GlobalSessions,
): void {
  const handshake = shakeHands(connection, request, parts, global.role);
  if (handshake === null) return;
  const { isNew, timeoutMs } = handshake;
  const { local, clock, database, log } = parts;
  if (equalInt64(request.sessionId, RESTORE_SESSION)) {
    refuseSession(connection, request, log);
  } else if (!isNew) {
    if (local?.resume(connection, request, timeoutMs) !== true) global.resume(timeoutMs);
  } else if ((restoreWaitMs(database, parts.config) ?? 0) > 0) {
    connection.close('the data was restored, and an earlier client may still trust its lock');
  } else if (local !== null) {
    local.create(connection, timeoutMs);
  } else if (global.creations.admit(clock.monotonicMs(), database.lastProcessedZxid, timeoutMs)) {
    global.create(timeoutMs);
  } else {
    connection.close(HANDSHAKE_STUCK);
  }
}
