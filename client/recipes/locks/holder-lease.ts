import type { OkapiClient, Timer } from '../../index.ts';

// Periods as fractions of the session timeout; see docs/internals/invariants.md,
// "Client-side locks".

/** A follower is asked for its active sessions within this time: half a tick, and a margin. */
const REPORT = 0.28;
/** Length of the lease. The rest is for late timers, drift, and the holder's reaction. */
const LEASE = 7 / 8;
/** Two intervals exceed `REPORT`, so each renewal proves the last but one. */
const RENEWAL = 1 / 7;
/** Least time between two renewals. */
const BACKOFF = 1 / 32;
/** A contender does not become the holder with less than this. */
const LEAST_TO_ENTER = 1 / 16;

/** Timers stand still while a machine is suspended, so the clock is read at least this often. */
const MAX_TIMER_MS = 250;
/** A jump of the wall clock can be the only trace that a virtual machine was paused. */
const WALL_JUMP_MS = 1000;

const LEASES = new WeakMap<AbortSignal, HolderLease>();

/**
 * The time until which no leader can expire a session, on the client's clock. All locks of the
 * session share it. It is renewed while any of them is held or awaited.
 */
export class HolderLease {
  readonly #client: OkapiClient;
  readonly #session: AbortSignal;
  readonly #listeners = new Set<() => void>();
  /** The leader has heard of the session at this time or later. */
  #touchedMs = Number.NEGATIVE_INFINITY;
  /** The shortest session timeout that a server has granted. */
  #timeoutMs = Number.POSITIVE_INFINITY;
  #renewAtMs = Number.NEGATIVE_INFINITY;
  #isRenewing = false;
  #timer: Timer | null = null;
  #stopListening: (() => void) | null = null;

  /** Returns the lease of the client's present session. */
  static of(client: OkapiClient): HolderLease {
    const lease = LEASES.get(client.sessionSignal) ?? new HolderLease(client);
    LEASES.set(client.sessionSignal, lease);
    return lease;
  }

  private constructor(client: OkapiClient) {
    this.#client = client;
    this.#session = client.sessionSignal;
  }

  /** The session timeout on which the lease relies; known after the first renewal has started. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** Time until the lease ends without a renewal; 0 if it has ended. */
  get remainingMs(): number {
    return Math.max(0, this.#endMs - this.#client.clock.monotonicMs());
  }

  get hasExpired(): boolean {
    return this.#client.clock.monotonicMs() >= this.#endMs;
  }

  /** Whether enough of the lease is left to take a lock. */
  get allowsEntry(): boolean {
    return this.#endMs - this.#client.clock.monotonicMs() >= this.#timeoutMs * LEAST_TO_ENTER;
  }

  /**
   * Renews the lease until the returned function is called.
   *
   * @param listener called after each renewal, and when the lease expires
   */
  retain(listener: () => void): () => void {
    this.#listeners.add(listener);
    if (this.#stopListening === null) {
      this.#stopListening = this.#client.onState((state) => {
        if (state === 'connected') this.#renewAtMs = Number.NEGATIVE_INFINITY;
        this.#update();
      });
      this.#hurry();
      this.#schedule();
    }
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size > 0) return;
      this.#timer?.cancel();
      this.#stopListening?.();
      this.#stopListening = null;
      this.#hurry();
    };
  }

  get #endMs(): number {
    if (this.#touchedMs === Number.NEGATIVE_INFINITY) return this.#touchedMs;
    return this.#touchedMs + this.#timeoutMs * LEASE;
  }

  /** Tells the client when the lease ends, so that it leaves a silent server in time. */
  #hurry(): void {
    if (this.#session.aborted) return;
    const isAtStake = this.#listeners.size > 0 && this.remainingMs > 0;
    this.#client.setReplyDeadline(isAtStake ? this.#endMs : null);
  }

  #update(): void {
    this.#schedule();
    for (const listener of this.#listeners) listener();
  }

  /** Starts a renewal that is due, and sets the timer for the next one or the end of the lease. */
  #schedule(): void {
    const client = this.#client;
    this.#timer?.cancel();
    if (this.#listeners.size === 0) return;
    const nowMs = client.clock.monotonicMs();
    if (client.state === 'connected') {
      this.#timeoutMs = client.session?.minTimeoutMs ?? client.sessionTimeoutMs;
      if (!this.#isRenewing && nowMs >= this.#renewAtMs) void this.#renew();
    }
    const dueMs = Math.min(...[this.#renewAtMs, this.#endMs].filter((atMs) => atMs > nowMs));
    if (dueMs !== Number.POSITIVE_INFINITY) this.#updateAt(dueMs, nowMs);
  }

  #updateAt(dueMs: number, sinceMs: number): void {
    const { clock } = this.#client;
    const wallSinceMs = clock.wallMs?.() ?? 0;
    this.#timer = clock.setTimer(Math.min(dueMs - sinceMs, MAX_TIMER_MS), () => {
      const nowMs = clock.monotonicMs();
      const hasJumped = (clock.wallMs?.() ?? 0) - wallSinceMs > nowMs - sinceMs + WALL_JUMP_MS;
      if (hasJumped) this.#renewAtMs = Number.NEGATIVE_INFINITY;
      if (hasJumped || nowMs >= dueMs) this.#update();
      else this.#updateAt(dueMs, nowMs);
    });
  }

  async #renew(): Promise<void> {
    const client = this.#client;
    const timeoutMs = this.#timeoutMs;
    this.#isRenewing = true;
    this.#renewAtMs = Number.POSITIVE_INFINITY;
    const contactMs = client.lastContactMs(timeoutMs * REPORT);
    let dueMs = Number.NEGATIVE_INFINITY;
    try {
      // The reply follows the leader's request for a report, and the write follows the report.
      await client.sync('/');
      const syncedMs = client.clock.monotonicMs();
      await client.confirmSession();
      this.#touchedMs = Math.max(this.#touchedMs, contactMs);
      this.#hurry();
      // The contact of a client that was idle can be old, and a later one is then proved soon.
      dueMs = Math.min(syncedMs + timeoutMs * RENEWAL, contactMs + timeoutMs / 2);
    } catch {
      // Whatever the reason, the lease ends unless a later renewal succeeds.
    }
    const nextMs = Math.max(dueMs, client.clock.monotonicMs() + timeoutMs * BACKOFF);
    this.#renewAtMs = Math.min(this.#renewAtMs, nextMs);
    this.#isRenewing = false;
    this.#update();
  }
}
