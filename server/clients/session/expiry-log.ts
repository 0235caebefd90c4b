import type { Int64 } from 'jute-ts';
import type { Log } from '../../../lib/log.ts';
import { LogRateLimiter } from '../../../lib/log-rate-limiter.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import { int64Key } from '../../../protocol/int64.ts';
import type { Clock } from '../../ports.ts';
import type { AccessControl } from '../auth/access-control.ts';
import type { Session, SessionConnection } from '../request/request.ts';

export type ExpiryLogParts = {
  readonly access: AccessControl;
  readonly clock: Clock;
  readonly log: Log;
  readonly tickTimeMs: number;
  /** Number of this server in its ensemble; null for a standalone server. */
  readonly serverId: number | null;
};

/** Reasons for the end of a connection that decide who has caused an expiry. */
export const CLIENT_SILENT = 'the client was silent';
export const CLIENT_CLOSED = 'closed by the client';
export const LEASE_ENDED = 'this server cannot confirm that the session is alive';

/** The last connection of a session to this server. */
type LastSeen = {
  readonly session: string;
  readonly timeoutMs: number;
  readonly client: string;
  readonly ids: readonly Id[];
  readonly heardMs: number;
  /** Why the connection has ended; null if it is open. */
  readonly reason: string | null;
  /** Whether the client was waiting for this server, or not reading its replies. */
  readonly wasHeldUp: boolean;
};

/** Time after its timeout for which a client is remembered if the end of its session is missed. */
const KEPT_MS = 600_000;
const MIN_SWEEP_COUNT = 1024;
const MAX_IDS = 6;
const MAX_ID_LENGTH = 512;

/**
 * Logs whose session has expired, and why. Only the server of the client's last connection knows
 * that, so it remembers the client until the session ends or is resumed.
 */
export class ExpiryLog {
  readonly #parts: ExpiryLogParts;
  /** Clients that have left, by session key. */
  readonly #left = new Map<string, LastSeen>();
  #sweepCount = MIN_SWEEP_COUNT;
  readonly #limit = new LogRateLimiter({ intervalMs: 1000, maxCount: 100 });

  constructor(parts: ExpiryLogParts) {
    this.#parts = parts;
  }

  /** Called when a connection has ended, and its session continues. */
  onLeft(connection: SessionConnection, reason: string, wasHeldUp: boolean): void {
    const { session } = connection;
    if (session === null) return;
    this.#left.set(session.key, { ...lastSeenOn(connection, session), reason, wasHeldUp });
    if (this.#left.size < this.#sweepCount) return;
    const nowMs = this.#parts.clock.monotonicMs();
    for (const [key, { heardMs, timeoutMs }] of this.#left)
      if (nowMs > heardMs + timeoutMs + KEPT_MS) this.#left.delete(key);
    this.#sweepCount = Math.max(MIN_SWEEP_COUNT, 2 * this.#left.size);
  }

  /** Called when a session has ended, or was resumed on any server. */
  forget(id: Int64): void {
    if (this.#left.size > 0) this.#left.delete(int64Key(id));
  }

  /** Logs a session that this server expires: as the leader, or because it is a local one. */
  expired(session: Session): void {
    const { connection, owner, isLocal, key } = session;
    const seen = connection === null ? this.#left.get(key) : lastSeenOn(connection, session);
    this.#left.delete(key);
    this.#log(isLocal ? 'local session expired' : 'session expired', () =>
      seen === undefined || owner !== null ? this.#remoteFacts(session) : this.#ownFacts(seen),
    );
  }

  /** On a learner, logs the end of a session by the leader, if the client was last seen here. */
  closedByLeader(id: Int64, connection: SessionConnection | null): void {
    const nowMs = this.#parts.clock.monotonicMs();
    const session = connection?.session;
    // A connection outlasts its lease only if this process was paused, and has not read it.
    const reason = session && nowMs > session.leaseEndMs ? LEASE_ENDED : null;
    const seen = session
      ? { ...lastSeenOn(connection, session), reason }
      : this.#left.get(int64Key(id));
    if (seen === undefined) return;
    // Within its timeout and its lease, only an operator can have ended the session.
    const isDue = nowMs >= seen.heardMs + seen.timeoutMs;
    if (isDue || seen.reason === LEASE_ENDED || seen.reason === CLIENT_SILENT)
      this.#log('session expired', () => this.#ownFacts(seen));
  }

  /** The facts are made only for a line that passes, since thousands can expire at once. */
  #log(message: string, facts: () => object): void {
    const { clock, log } = this.#parts;
    const skippedLines = this.#limit.admit(message, clock.monotonicMs());
    if (skippedLines === null) return;
    log.info({ ...facts(), ...(skippedLines > 0 && { skippedLines }) }, message);
  }

  #ownFacts({ session, timeoutMs, client, ids, heardMs, reason, wasHeldUp }: LastSeen): object {
    const { access, clock, serverId, tickTimeMs } = this.#parts;
    const who = { session, client, users: access.usersOf(ids), timeoutMs };
    const facts = { ...who, ...(serverId !== null && { server: serverId }) };
    const silentMs = Math.round(clock.monotonicMs() - heardMs);
    if (reason === null && wasHeldUp)
      return { ...facts, cause: 'the client did not read its replies' };
    if (reason === null || (reason === CLIENT_SILENT && silentMs >= timeoutMs))
      return { ...facts, cause: CLIENT_SILENT, silentMs };
    if (reason !== CLIENT_CLOSED)
      return { ...facts, cause: 'this server closed the connection; it was not resumed', reason };
    if (wasHeldUp)
      return { ...facts, cause: 'the client disconnected while servers were slow or unavailable' };
    // A later expiry follows an election or a stall, or a move, which an Apache leader does not tell.
    if (silentMs > timeoutMs + 3 * tickTimeMs)
      return { ...facts, cause: 'it moved to another server, or servers were slow or unavailable' };
    return { ...facts, cause: 'the client disconnected, and was silent since', silentMs };
  }

  #remoteFacts({ hex, timeoutMs, owner, forwarded }: Session): object {
    const { access, clock } = this.#parts;
    const client = forwarded?.ids.find(({ scheme }) => scheme === 'ip')?.id;
    const who = forwarded && { client, users: access.usersOf(forwarded.ids) };
    const facts = { session: hex, ...who, timeoutMs };
    if (owner === null) return { ...facts, cause: 'it was not resumed after a start or election' };
    const unansweredMs = clock.monotonicMs() - (owner.answeredPing?.sentMs ?? -Infinity);
    const cause =
      unansweredMs < timeoutMs / 2
        ? 'its server has stopped reporting it, and logs why'
        : 'its server was down or cut off, and the client reached no other';
    return { ...facts, server: owner.sid, cause };
  }
}

/** Returns as many identities as a line needs. A client chooses their number and length. */
export function idsForLog(ids: readonly Id[]): readonly Id[] {
  return ids.filter(({ id }) => (id?.length ?? 0) <= MAX_ID_LENGTH).slice(0, MAX_IDS);
}

function lastSeenOn(connection: SessionConnection, { hex, timeoutMs }: Session): LastSeen {
  const { remote: client, ids, heardMs, replies } = connection;
  const wasHeldUp = replies.isBacklogged;
  return { session: hex, timeoutMs, client, ids: idsForLog(ids), heardMs, reason: null, wasHeldUp };
}
