import type { Int64 } from 'jute-ts';
import type { ConnectRequest } from '../../../protocol/client-codec.ts';
import { SESSION_GONE, type Session, type SessionConnection } from '../request/request.ts';
import { type HandshakeParts, shakeHands } from './handshake.ts';
import type { LocalSessions } from './local-sessions.ts';
import type { Sessions } from './sessions.ts';

export type ReadOnlySessionsParts = HandshakeParts & { readonly local: LocalSessions };

/**
 * The sessions of a server without a quorum. They are for read-only clients, and exist only on this
 * server.
 *
 * deviates: Apache's server accepts such clients only with `localSessionsEnabled=true`; otherwise
 * they get no valid reply.
 */
export class ReadOnlySessions implements Sessions {
  readonly localSessions: LocalSessions;
  readonly globalPlaces: null = null;
  readonly #parts: ReadOnlySessionsParts;

  constructor(parts: ReadOnlySessionsParts) {
    this.#parts = parts;
    this.localSessions = parts.local;
  }

  get globalCount(): number {
    return this.#parts.database.sessions.size;
  }

  start(): void {
    this.localSessions.start();
  }

  stop(): void {
    this.localSessions.stop();
  }

  connect(connection: SessionConnection, request: ConnectRequest): void {
    const { local, log } = this.#parts;
    const client = connection.remote;
    if (request.readOnly !== true) {
      log.info(
        { client },
        'rejected a client that is not read-only; it must try a server that has a quorum',
      );
      connection.close();
      return;
    }
    const handshake = shakeHands(connection, request, this.#parts, 'other');
    if (handshake === null) return;
    if (handshake.isNew) local.create(connection, handshake.timeoutMs);
    else if (!local.resume(connection, request, handshake.timeoutMs)) {
      // Only a leader can tell whether a global session is alive. The client keeps its session and
      // looks for a server with a quorum.
      log.info(
        { client },
        'rejected a client with a session of the ensemble; it must try a server that has a quorum',
      );
      connection.close();
    }
  }

  end(sessionId: Int64, onEnded: () => void): boolean {
    return this.localSessions.end(sessionId, onEnded);
  }

  retain(connections: readonly SessionConnection[]): void {
    for (const connection of connections) connection.close(SESSION_GONE);
  }

  /** These sessions own nothing, and no other server expires them. */
  renewLease(session: Session): void {
    session.leaseEndMs = Number.POSITIVE_INFINITY;
  }

  touch(session: Session): void {
    this.localSessions.touch(session);
  }

  detach(connection: SessionConnection): void {
    if (connection.session?.connection === connection) connection.session.connection = null;
  }

  connectionOf(sessionId: Int64): SessionConnection | null {
    return this.localSessions.get(sessionId)?.connection ?? null;
  }

  serverOf(): null {
    return null;
  }

  upgrade(): void {
    // Without a quorum, no session can be upgraded.
  }

  onSessionCreated(): null {
    // Without a quorum, no transaction creates a session.
    return null;
  }

  onSessionClosed(id: Int64): void {
    const { local } = this.#parts;
    const session = local.get(id);
    if (session === undefined) return;
    local.remove(session);
    session.connection?.close(SESSION_GONE);
  }
}
