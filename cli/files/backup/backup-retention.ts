import { compareInt64 } from '../../../protocol/int64.ts';
import { type BackupFile, type BackupManifest, filesOf } from './backup-manifest.ts';

export type RetentionOptions = {
  /** Number of the newest snapshots to keep; null to keep all. */
  readonly snapshotCount: number | null;
  /** Period in ms of which every state stays restorable; null for an unlimited period. */
  readonly keepMs: number | null;
  readonly nowMs: number;
};

/**
 * Applies both rules to a backup: it keeps the oldest snapshot that a rule requires, and everything
 * after it. This creates no gap, and the logs still continue every snapshot.
 *
 * The newest log always stays, because the next run continues from it.
 */
export function retained(
  manifest: BackupManifest,
  options: RetentionOptions,
): { readonly manifest: BackupManifest; readonly removed: readonly BackupFile[] } {
  const snapshots = filesOf(manifest, 'snapshot');
  const oldest =
    snapshots[Math.min(oldestByCount(snapshots, options), oldestByAge(snapshots, options))];
  if (oldest === undefined) return { manifest, removed: [] };
  const newestLog = filesOf(manifest, 'log').at(-1);
  const goes = (file: BackupFile): boolean =>
    file !== newestLog &&
    (file.kind === 'snapshot'
      ? compareInt64(file.firstZxid, oldest.firstZxid) < 0
      : compareInt64(file.lastZxid, oldest.firstZxid) <= 0);
  const removed = manifest.files.filter(goes);
  if (removed.length === 0) return { manifest, removed };
  const pieces = manifest.pieces
    .filter(({ toZxid }) => compareInt64(toZxid, oldest.firstZxid) >= 0)
    .map((piece) =>
      compareInt64(piece.fromZxid, oldest.lastZxid) >= 0
        ? piece
        : { ...piece, fromZxid: oldest.lastZxid },
    );
  return {
    manifest: { ...manifest, pieces, files: manifest.files.filter((file) => !goes(file)) },
    removed,
  };
}

/**
 * Returns the index of the oldest snapshot to keep: −1 to keep all files, and the number of
 * snapshots if this rule requires none.
 */
function oldestByCount(
  snapshots: readonly BackupFile[],
  { snapshotCount }: RetentionOptions,
): number {
  if (snapshotCount === null) return snapshots.length;
  return snapshots.length <= snapshotCount ? -1 : snapshots.length - snapshotCount;
}

/** As `oldestByCount`: the newest snapshot that existed when the period began. */
function oldestByAge(
  snapshots: readonly BackupFile[],
  { keepMs, nowMs }: RetentionOptions,
): number {
  if (keepMs === null) return snapshots.length;
  return snapshots.findLastIndex(({ copiedMs }) => copiedMs <= nowMs - keepMs);
}
