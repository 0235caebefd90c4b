import { RetryDelay } from '../../../lib/retry-delay.ts';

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
  readonly #delay = new RetryDelay(RETRY);
  /** Number of consecutive roles that ended before this server could serve. */
  #failedCount = 0;

  /** Whether the last role ended before this server could serve. */
  get hasFailed(): boolean {
    return this.#failedCount > 0;
  }

  /** Whether so many roles in a row have failed that the cause may be permanent. */
  get hasFailedRepeatedly(): boolean {
    return this.#failedCount >= MAX_FAILED_ROLES;
  }

  /** Called when this server serves in a later epoch, so that the last failure was not its own. */
  onNewLeader(): void {
    this.#delay.reset();
  }

  /**
   * Returns how long to wait after a role, in ms.
   *
   * @param servedMs for how long the role has served; null if it never has
   * @param hasLed whether the role was that of the leader
   */
  onEnded(servedMs: number | null, hasLed: boolean): number {
    this.#failedCount = servedMs === null ? this.#failedCount + 1 : 0;
    if (servedMs === null) return this.#delay.next();
    // A quorum has followed this leader, and nobody serves until there is another one.
    if (hasLed) return 0;
    if (servedMs >= RETRY.maxMs) this.#delay.reset();
    return Math.max(0, this.#delay.next() - servedMs);
  }
}
