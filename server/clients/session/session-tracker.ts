import type { Int64 } from 'jute-ts';
import { int64Key } from '../../../protocol/int64.ts';
import { Session } from '../request/request.ts';
import { ExpiryQueue } from './expiry-queue.ts';
import type { SessionIdentities } from './session-identities.ts';

export type SessionTrackerOptions = {
  readonly tickTimeMs: number;
  readonly ids: SessionIdentities;
  readonly nowMs: number;
};

/** Sessions that expire at the same time, in monotonic ms. */
export type SessionExpiry = readonly [expiresAtMs: number, sessions: ReadonlySet<Session>];

/** All sessions that this server can expire, with their times of expiry. */
export class SessionTracker {
  readonly #sessions = new Map<string, Session>();
  readonly #expiry: ExpiryQueue<Session>;
  readonly #ids: SessionIdentities;
  /** Total length of pauses of this process, which do not count towards timeouts. */
  #excludedMs = 0;

  constructor(options: SessionTrackerOptions) {
    this.#expiry = new ExpiryQueue(options.tickTimeMs, options.nowMs);
    this.#ids = options.ids;
  }

  get count(): number {
    return this.#sessions.size;
  }

  /** Monotonic time in ms at which `takeExpired` should be called next. */
  get deadlineMs(): number {
    return this.#expiry.deadlineMs + this.#excludedMs;
  }

  /** Creates a session with a new id. */
  create(nowMs: number, timeoutMs: number): Session {
    let id = this.#ids.next();
    while (this.#sessions.has(int64Key(id))) id = this.#ids.next();
    return this.track(id, nowMs, timeoutMs);
  }

  /** Tracks a session that already has an id, with its full timeout. */
  track(id: Int64, nowMs: number, timeoutMs: number): Session {
    const session = new Session(id, timeoutMs);
    this.adopt(session, nowMs);
    return session;
  }

  /** Tracks a session that was not tracked here before, such as an upgraded one. */
  adopt(session: Session, nowMs: number): void {
    this.#sessions.set(session.key, session);
    this.touch(session, nowMs);
  }

  get(id: Int64): Session | undefined {
    return this.#sessions.get(int64Key(id));
  }

  /** Restarts the session's timeout, because the client is active. */
  touch(session: Session, nowMs: number): void {
    this.#expiry.touch(session, nowMs - this.#excludedMs, session.timeoutMs);
  }

  /** Returns the monotonic time in ms at which a session expires, unless it is touched again. */
  expiryOf(session: Session): number {
    return Math.max(session.expiresAtMs + this.#excludedMs, session.minExpiryMs);
  }

  /** Removes a session after its end was applied. */
  remove(session: Session): void {
    this.#sessions.delete(session.key);
    this.#expiry.remove(session);
    for (const removed of session.onRemoved) removed();
  }

  /**
   * Excludes a pause of this process from session timeouts, because no client could be heard during
   * it.
   */
  wasPaused(ms: number): void {
    this.#excludedMs += ms;
  }

  /**
   * Returns the sessions that have expired, and marks them as closing. A session whose client waits
   * for this server gets more time, and so does one whose learner cannot report it in time.
   */
  takeExpired(nowMs: number): Session[] {
    const expired: Session[] = [];
    for (const session of this.#expiry.poll(nowMs - this.#excludedMs)) {
      if (session.closing) continue;
      const isWaiting = session.connection?.hasWaitingRequests === true;
      if (isWaiting || session.owner?.areReportsDelayed === true || nowMs < session.minExpiryMs) {
        this.touch(session, nowMs);
      } else {
        session.closing = true;
        expired.push(session);
      }
    }
    return expired;
  }

  /** Returns the sessions by the time at which they expire, for `dump`. */
  expiryBuckets(): [number, ReadonlySet<Session>][] {
    return this.#expiry.entries().map(([atMs, sessions]) => [atMs + this.#excludedMs, sessions]);
  }
}
