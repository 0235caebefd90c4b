import { RetryDelay } from '../../../lib/retry-delay.ts';
import type { Clock } from '../../ports.ts';

/**
 * Minimum time between the ends of roles that served no clients, or only for a short time, from the
 * third one on. The cause may be permanent, and the other servers can elect another leader in the
 * meantime.
 */
const RETRY = { immediateCount: 2, firstMs: 100, maxMs: 10_000 } as const;
/** Number of failed roles after which a server also tries what it otherwise avoids. */
const MAX_FAILED_ROLES = 2;

/** Records how the roles of a member went, and how long it waits before the next one. */
export class RoleBackoff {
  readonly #clock: Clock;
  readonly #delay = new RetryDelay(RETRY);
  /** Monotonic time in ms since which the role serves; null if it does not yet. */
  #servesSinceMs: number | null = null;
  /** Number of consecutive roles that ended before this server could serve. */
  #failedCount = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the last role ended before this server could serve. */
  get hasFailed(): boolean {
    return this.#failedCount > 0;
  }

  /** Whether so many roles in a row have failed that the cause may be permanent. */
  get hasFailedRepeatedly(): boolean {
    return this.#failedCount >= MAX_FAILED_ROLES;
  }

  onStarted(): void {
    this.#servesSinceMs = null;
  }

  /** @param hasNewLeader whether the epoch has changed, so that this server was not at fault */
  onServing(hasNewLeader: boolean): void {
    if (hasNewLeader) this.#delay.reset();
    this.#servesSinceMs = this.#clock.monotonicMs();
  }

  /**
   * Returns how long to wait after a role, in ms.
   *
   * @param hasLed whether it was that of the leader
   */
  onEnded(hasLed: boolean): number {
    const since = this.#servesSinceMs;
    this.#failedCount = since === null ? this.#failedCount + 1 : 0;
    // A quorum has followed it, and nobody serves until there is another leader.
    if (hasLed && since !== null) return 0;
    const servedMs = since === null ? 0 : this.#clock.monotonicMs() - since;
    if (servedMs >= RETRY.maxMs) this.#delay.reset();
    return Math.max(0, this.#delay.next() - servedMs);
  }
}
