import { DeadlineTimer } from '../../../lib/deadline-timer.ts';
import type { Log } from '../../../lib/log.ts';
import type { Clock } from '../../ports.ts';
import type { Session } from '../request/request.ts';
import { CLIENT_SILENT, LEASE_ENDED } from '../session/expiry-log.ts';
import type { ClientConnection } from './client-connection.ts';

export type LeaseGuardParts = {
  readonly clock: Clock;
  readonly log: Log;
  /** See `shortestTimeoutOf`. */
  readonly shortestTimeoutMs: number;
  readonly connections: ReadonlySet<ClientConnection>;
  /** Extends the lease of a session as far as this server knows it. */
  readonly renew: (session: Session) => void;
  /** Called with each new `untilMs`, after the connections without a lease are closed. */
  readonly onChanged: (untilMs: number) => void;
};

/** Time by which a check precedes the end of a lease, as a part of the shortest session timeout. */
const MARGIN_PART = 1 / 32;

/**
 * Disconnects each client before the lease of its session ends; see `session-lease.ts`. The client
 * then knows that its session is in doubt, and can resume it on another server.
 */
export class LeaseGuard {
  readonly #parts: LeaseGuardParts;
  readonly #marginMs: number;
  /**
   * Monotonic time in ms until which the sessions of all connected clients have leases. A request
   * that is read later needs a `check` first, because timers are late after a pause.
   */
  untilMs: number = Number.POSITIVE_INFINITY;
  #timer: DeadlineTimer | null = null;

  constructor(parts: LeaseGuardParts) {
    this.#parts = parts;
    this.#marginMs = parts.shortestTimeoutMs * MARGIN_PART;
  }

  /** Returns whether a handshake may confirm a session. If so, its lease is guarded from now on. */
  admit(session: Session): boolean {
    if (!this.#isLeased(session, this.#parts.clock.monotonicMs())) return false;
    if (session.leaseEndMs < this.untilMs) this.#guardUntil(session.leaseEndMs);
    return true;
  }

  /** Renews all leases, and disconnects the clients whose leases are about to end. */
  check(): void {
    const { clock, connections, log } = this.#parts;
    const nowMs = clock.monotonicMs();
    let untilMs = Number.POSITIVE_INFINITY;
    const ended: ClientConnection[] = [];
    for (const connection of connections) {
      const { session } = connection;
      if (session === null || connection.isConnecting) continue;
      if (this.#isLeased(session, nowMs)) untilMs = Math.min(untilMs, session.leaseEndMs);
      else ended.push(connection);
    }
    // After a pause of this process, what its clients have sent may not have been read yet.
    const lateMs = nowMs - this.untilMs;
    let count = 0;
    for (const connection of ended) {
      const { heardMs, idleTimeoutMs, hasWaitingRequests, replies } = connection;
      // Clients ping after a third of their timeout.
      const isSilent =
        nowMs - heardMs > (2 / 3) * idleTimeoutMs &&
        lateMs < idleTimeoutMs / 3 &&
        !hasWaitingRequests &&
        !replies.isBacklogged;
      if (!isSilent) count += 1;
      connection.close(isSilent ? CLIENT_SILENT : LEASE_ENDED);
    }
    this.#guardUntil(untilMs);
    if (count === 0) return;
    log.info(
      { clients: count },
      'disconnected clients whose sessions may expire: this server was paused, or the quorum has not answered in time',
    );
  }

  stop(): void {
    this.#timer?.stop();
  }

  #isLeased(session: Session, nowMs: number): boolean {
    this.#parts.renew(session);
    // Twice the margin, so that checks are at least one margin apart.
    return session.leaseEndMs > nowMs + 2 * this.#marginMs;
  }

  #guardUntil(untilMs: number): void {
    const { clock, onChanged } = this.#parts;
    this.untilMs = untilMs;
    onChanged(untilMs);
    this.stop();
    if (untilMs === Number.POSITIVE_INFINITY) return;
    const dueMs = untilMs - this.#marginMs;
    this.#timer = new DeadlineTimer(
      clock,
      () => dueMs,
      () => this.check(),
    );
    this.#timer.start();
  }
}
