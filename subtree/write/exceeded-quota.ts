import { toPlural } from '../../lib/text/quantities.ts';
import { pastedWord } from '../../lib/text/shell-word.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { limitsPath, statsPath } from '../../storage/tree/quota.ts';
import { StatsTrack } from '../../storage/tree/stats-track.ts';

/** For a quota whose znodes cannot be read. */
export const UNKNOWN_QUOTA = [
  'a quota on this path or above it would be exceeded',
  'okapi quota shows its limits',
] as const;

/** A quota is sought at most this deep, since each level takes a request. */
const MAX_DEPTH = 32;

/**
 * Resolves with the quota and the limit behind a QUOTAEXCEEDED, which names neither, and with the
 * remedy. Null if no quota with a hard limit can be read.
 *
 * @param write `path` includes the chroot; `kind` is the operation, such as `setData`
 * @param read resolves with the data of a znode; with null if it is missing or unreadable
 */
export async function findExceededQuota(
  write: { readonly kind: string; readonly path: string },
  read: (path: string) => Promise<Uint8Array | null>,
): Promise<readonly [why: string, remedy: string] | null> {
  let path = write.path.split('/', MAX_DEPTH + 1).join('/');
  // Only the innermost quota is charged.
  for (; path !== ROOT_PATH; path = parentPath(path)) {
    const stored = await read(limitsPath(path));
    if (stored === null) continue;
    const limits = new StatsTrack(stored);
    const usage = new StatsTrack(await read(statsPath(path)));
    const [maxCount, maxBytes] = [limits.countHardLimit, limits.byteHardLimit];
    // A usage that cannot be read is negative, and rules out neither limit.
    const hasRoom = usage.count >= 0 && usage.count < maxCount && maxBytes >= 0;
    const hasCount = maxCount >= 0 && write.kind !== 'setData' && !hasRoom;
    const hasBytes = maxBytes >= 0 && !(hasCount && usage.count >= maxCount);
    const exceeded = [
      ...(hasCount ? [['znode', maxCount, usage.count, '--hard-count'] as const] : []),
      ...(hasBytes ? [['byte', maxBytes, usage.bytes, '--hard-bytes'] as const] : []),
    ];
    if (exceeded.length === 0) return null;
    const amounts = exceeded.map(
      ([unit, limit, used]) => `${toPlural(limit, unit)}${used < 0 ? '' : ` (${used} in use)`}`,
    );
    const options = exceeded.map(([, , , option]) => option).join(' or ');
    return [
      `the quota of ${path} allows ${amounts.join(' and ')}`,
      `${hasCount ? 'delete znodes' : 'store less data'} there, or raise the limit with okapi quota set ${pastedWord(path)} ${options}`,
    ];
  }
  return null;
}
