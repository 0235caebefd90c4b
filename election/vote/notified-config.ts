import { compareInt64, int64FromHex } from '../../protocol/int64.ts';
import { QuorumConfig, QuorumConfigError } from '../membership/quorum-config.ts';

/** Returns the configuration in a notification; null if it is invalid. */
export function parseNotifiedConfig(text: string): QuorumConfig | null {
  try {
    return QuorumConfig.parse(text);
  } catch (error) {
    if (error instanceof QuorumConfigError) return null;
    throw error;
  }
}

/**
 * Returns the configuration in a notification if it is later than that of this server; otherwise
 * null.
 *
 * @throws QuorumConfigError if it is invalid
 */
export function laterConfig(text: string | null, committed: QuorumConfig): QuorumConfig | null {
  if (text === null || text === committed.text) return null;
  const other = QuorumConfig.parse(text);
  return compareInt64(other.version, committed.version) > 0 ? other : null;
}

/** Returns whether a notification contains an earlier configuration than that of this server. */
export function isEarlierConfig(text: string | null, committed: QuorumConfig): boolean {
  if (text === null || text === committed.text) return false;
  const version = int64FromHex(text.slice(text.lastIndexOf('=') + 1).trim());
  return version !== undefined && compareInt64(version, committed.version) < 0;
}
