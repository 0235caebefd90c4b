import type { Int64 } from 'jute-ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { bytesOf, type FileListing, type SizedFile } from './file-listing.ts';

export type RetentionRule = {
  /**
   * Number of newest snapshots to keep, with all logs from the oldest of them on
   * (`autopurge.snapRetainCount`).
   */
  readonly snapRetainCount: number;
  /**
   * Total size of logs and snapshots, in bytes, above which fewer snapshots are kept, but at least
   * one (`autopurge.retainSizeInKb`); null for no limit.
   */
  readonly retainBytes: number | null;
  /** Older files to keep as well; absent or null for none. See history-retention.ts. */
  readonly history?: HistoryRule | null;
};

export type HistoryRule = {
  /** Period of which every state can be read, in ms (`history.retainHours`). */
  readonly retainMs: number;
  /** Limit of the files that only the history needs; null for the default. */
  readonly maxBytes: number | null;
  /** Low-water mark of the disks; null for the default. */
  readonly lowWaterBytes: number | null;
};

/** Other uses that need files. */
export type RetentionNeeds = {
  /**
   * zxid of the checkpoint; null if there is none. The log with this transaction is needed too,
   * because recovery uses it to check that checkpoint and log belong together.
   */
  readonly checkpoint: Int64 | null;
  /** The lowest zxid that a reader holds (see RetentionHold); null if there is no hold. */
  readonly held: Int64 | null;
};

/** Keeps the minimum that a server needs. Used when the disk is full. */
export const MINIMUM_RULE: RetentionRule = { snapRetainCount: 1, retainBytes: null };

/**
 * Returns the files that are no longer needed, in the order in which to remove them: old snapshots
 * and then old logs, the oldest first. So if the removal stops at any point, all logs after each
 * snapshot exist, without a gap.
 *
 * As in Apache's server (`PurgeTxnLog`), an incomplete snapshot does not count as one; it is
 * removed together with the complete ones of its age. If there is no complete snapshot, nothing is
 * removed.
 */
export function superfluousFiles(
  listing: FileListing,
  rule: RetentionRule,
  needs: RetentionNeeds,
): readonly SizedFile[] {
  const whole = listing.snapshots.filter(({ isWhole }) => isWhole);
  const totalBytes = bytesOf(listing.logs) + bytesOf(listing.snapshots);
  const limitBytes = rule.retainBytes ?? Infinity;
  for (let count = Math.min(rule.snapRetainCount, whole.length); count > 0; count--) {
    const superfluous = unneededFrom(whole.at(-count)!.zxid, listing, needs);
    if (count === 1 || totalBytes - bytesOf(superfluous) <= limitBytes) return superfluous;
  }
  return [];
}

/** Returns the files that are not needed if `oldest` is the oldest snapshot to keep. */
function unneededFrom(
  oldest: Int64,
  { logs, snapshots }: FileListing,
  { checkpoint, held }: RetentionNeeds,
): readonly SizedFile[] {
  let first = oldest;
  if (held !== null && compareInt64(held, oldest) < 0) {
    const leading = snapshots.findLast(
      ({ isWhole, zxid }) => isWhole && compareInt64(zxid, held) <= 0,
    );
    // Without a snapshot before the held zxid, all logs from the first one on are needed.
    if (leading === undefined) return [];
    first = leading.zxid;
  }
  const logsFrom = checkpoint !== null && compareInt64(checkpoint, first) < 0 ? checkpoint : first;
  const needed = logs.findLastIndex(({ zxid }) => compareInt64(zxid, logsFrom) <= 0);
  return [
    ...snapshots.filter(({ zxid }) => compareInt64(zxid, first) < 0),
    ...logs.slice(0, Math.max(needed, 0)),
  ];
}
