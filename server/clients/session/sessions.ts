import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import type { Log } from '../../../lib/log.ts';
import type { ConnectRequest } from '../../../protocol/client-codec.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import type { RequestPipeline, SessionEvents } from '../request/pipeline.ts';
import type { Session, SessionConnection } from '../request/request.ts';
import type { SessionIdentities } from './session-identities.ts';
import type { SessionExpiry } from './session-tracker.ts';

/**
 * What the end of a session waits for, if a learner has its client:
 *
 * - `answer`: that the learner has closed the connection, or else the end of its lease
 * - `lease`: the end of the lease, because the learner may have observers that it cannot reach
 * - `none`: nothing, so that a learner that is cut off can still confirm the session
 */
export type LeaseWait = 'answer' | 'lease' | 'none';

/**
 * Opens, resumes and closes the sessions of a server's clients, according to the role of the
 * server.
 */
export interface Sessions extends SessionEvents {
  /** Starts to track sessions. */
  start(pipeline: RequestPipeline): void;
  stop(): void;
  /** Handles a client's first message. */
  connect(connection: SessionConnection, request: ConnectRequest): void;
  /**
   * Continues the sessions of clients that have stayed connected while the leader of the ensemble
   * changed.
   */
  retain(connections: readonly SessionConnection[]): void;
  /** Called when the client was active on its connection. */
  touch(session: Session, nowMs: number): void;
  /** Extends `leaseEndMs` of a connected client's session as far as this server knows it. */
  renewLease(session: Session): void;
  /**
   * Called when the connection was closed, with its requests still queued. The session continues
   * until it expires.
   */
  detach(connection: SessionConnection): void;
  /** Returns the connection of a session; null if its client is not connected to this server. */
  connectionOf(sessionId: Int64): SessionConnection | null;
  /**
   * Returns the number of the server to which the client of a session is connected; null if this
   * server does not know, or if it is connected to this one.
   */
  serverOf(sessionId: Int64): number | null;
  /**
   * Upgrades a local session to a global one. Later requests of the session are processed after
   * that.
   */
  upgrade(session: Session): void;
  /**
   * Ends a session at the request of an operator, as if it had expired. Calls `onEnded` when its
   * ephemeral nodes are deleted; never if the role ends before. Returns false if this server does
   * not manage such a session.
   */
  end(sessionId: Int64, onEnded: () => void, wait: LeaseWait): boolean;
  readonly globalCount: number;
  /** Global sessions by the time at which they expire; null if another server expires them. */
  readonly globalPlaces: readonly SessionExpiry[] | null;
  /** Number of local sessions, and the times at which they expire; null if there are never any. */
  readonly localSessions: {
    readonly count: number;
    readonly places: readonly SessionExpiry[];
  } | null;
}

export function attach(session: Session, connection: SessionConnection): void {
  assert(session.connection?.isOpen !== true, 'a session has one connection at a time');
  session.connection = connection;
  connection.session = session;
}

/**
 * Replies to the handshake that waits for a new session, and returns its connection. Null if there
 * is none, for instance because the session was upgraded.
 */
export function openSession(
  session: Session | undefined,
  ids: SessionIdentities,
): SessionConnection | null {
  const connection = session?.connection ?? null;
  if (session === undefined || connection?.isConnecting !== true) return null;
  connection.sessionOpened(session, ids.passwordOf(session.id));
  return connection;
}

/** Rejects a session. The client treats it as expired, and opens a new one. */
export function refuseSession(
  connection: SessionConnection,
  { sessionId }: ConnectRequest,
  log: Log,
): void {
  log.info(
    { client: connection.remote, session: `0x${int64ToHex(sessionId)}` },
    'cannot resume a session; it has probably expired',
  );
  connection.sessionRefused();
}
