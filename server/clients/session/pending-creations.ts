import { compareInt64 } from '../../../protocol/int64.ts';
import type { Zxid } from '../../../protocol/zxid.ts';

/**
 * Bounds the sessions that wait for a stuck quorum. Their transactions stay in memory after their
 * handshakes have timed out, and each retry of a client would add one more.
 */
export class PendingCreations {
  /** The first creation that was requested while `zxid` was the last applied transaction. */
  #first: { readonly zxid: Zxid; readonly atMs: number } | null = null;

  /**
   * Returns whether a session may be created. It may not if an earlier one has waited for
   * `timeoutMs`, and nothing at all was committed meanwhile.
   */
  admit(nowMs: number, lastApplied: Zxid, timeoutMs: number): boolean {
    if (this.#first === null || compareInt64(this.#first.zxid, lastApplied) !== 0) {
      this.#first = { zxid: lastApplied, atMs: nowMs };
    }
    return nowMs - this.#first.atMs < timeoutMs;
  }
}
