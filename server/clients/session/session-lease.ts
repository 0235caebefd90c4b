/**
 * The lease of a session: the time until which no leader, present or future, can expire it. A
 * member of an ensemble answers a client only during the lease of the client's session, so that it
 * never confirms a session whose locks another client may have. See docs/internals/invariants.md.
 *
 * deviates: Apache's servers answer until they notice that they have lost their leader or quorum,
 * which takes `syncLimit`, however short the session timeout is.
 */

import type { Database } from '../../../storage/database.ts';
import type { Session } from '../request/request.ts';

/** Part of a timeout that a lease covers. The rest allows clock speeds to differ by 3 %. */
const LEASED_PART = 31 / 32;

/** Returns the end of a lease that begins at `sinceMs`, in monotonic ms. */
export function leaseEnd(sinceMs: number, timeoutMs: number): number {
  return sinceMs + timeoutMs * LEASED_PART;
}

/**
 * Returns the shortest timeout that the next leader may give a session, in ms. A leader starts with
 * the timeout of the session's creation, and the client may have negotiated another one since.
 */
export function nextTimeoutOf({ key, timeoutMs }: Session, database: Database): number {
  return Math.min(timeoutMs, database.sessions.get(key)?.timeoutMs ?? timeoutMs);
}

/**
 * Returns the shortest timeout for which a server sizes the margins and renewals of leases, in ms.
 * Sessions from before `minSessionTimeout` was raised keep the timeout of their creation.
 */
export function shortestTimeoutOf(config: {
  readonly minSessionTimeoutMs: number;
  readonly tickTimeMs: number;
}): number {
  return Math.min(config.minSessionTimeoutMs, 2 * config.tickTimeMs);
}

/**
 * Begins the lease of a session that no leader tracks yet: a new one, or a local one. Each leader
 * that learns of the session later gives it a full timeout.
 */
export function beginLease(session: Session, nowMs: number): void {
  extendLease(session, leaseEnd(nowMs, session.timeoutMs));
}

/** Extends the lease of a session. A lease never shrinks, whichever leader follows. */
export function extendLease(session: Session, endMs: number): void {
  if (endMs > session.leaseEndMs) session.leaseEndMs = endMs;
}
