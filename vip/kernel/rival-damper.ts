/** Number of conflicts in a row that are reported one by one. */
const REPORTED_COUNT = 3;
/** Time without a claim after which a series of conflicts is over. */
const QUIET_MS = 600_000;

/**
 * Merges repeated claims of an address into one conflict. A real server without `arp_announce`
 * claims the address with each of its ARP requests, and the end of each conflict is logged and runs
 * the notify scripts.
 */
export class RivalDamper {
  #reported: string | null = null;
  #conflictCount = 0;
  #lastClaimMs = Number.NEGATIVE_INFINITY;

  /**
   * Returns the hardware address to report; null if there is no conflict.
   *
   * @param rival hardware address of a machine that claims an address now; null for none
   */
  report(nowMs: number, rival: string | null): string | null {
    if (nowMs - this.#lastClaimMs >= QUIET_MS) this.#conflictCount = 0;
    if (rival !== null) {
      if (this.#reported === null) this.#conflictCount += 1;
      this.#reported ??= rival;
      this.#lastClaimMs = nowMs;
    } else if (this.#conflictCount < REPORTED_COUNT) this.#reported = null;
    return this.#reported;
  }
}
