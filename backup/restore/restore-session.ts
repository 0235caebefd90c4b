/**
 * A new history begins with one session, which stands for all those that it has ended. While that
 * exists, no client gets a session, because an earlier one may still trust its lock. As part of the
 * replicated state, it survives restarts and failovers, and one transaction ends it for good.
 */
import type { Int64 } from 'jute-ts';
import { int64Key } from '../../protocol/int64.ts';
import type { Database } from '../../storage/database.ts';

/** Spells `restore` in ASCII. */
export const RESTORE_SESSION: Int64 = { hi: 0x0072_6573, lo: 0x746f_7265 };
const KEY = int64Key(RESTORE_SESSION);

/**
 * Limit of the wait for sessions of which nothing is known. It is the highest default of
 * `maxSessionTimeout`, which some sites set to hours although their clients ask for seconds.
 */
const MAX_UNKNOWN_TIMEOUT_MS = 60_000;

/**
 * Returns the time for which each leader waits until it ends that session: 0 if the operator has
 * stopped the clients, and null if it does not exist. Sessions that were opened after the end of
 * the backup can have any timeout up to `maxSessionTimeoutMs`.
 */
export function restoreWaitMs(
  { sessions }: Database,
  { maxSessionTimeoutMs }: { readonly maxSessionTimeoutMs: number },
): number | null {
  const knownMs = sessions.get(KEY)?.timeoutMs ?? null;
  if (knownMs === null || knownMs === 0) return knownMs;
  return Math.max(knownMs, Math.min(maxSessionTimeoutMs, MAX_UNKNOWN_TIMEOUT_MS));
}
