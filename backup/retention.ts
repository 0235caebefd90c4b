import { compareInt64, equalInt64, INT64_MINUS_ONE, INT64_ZERO } from '../protocol/int64.ts';
import type { Zxid } from '../protocol/zxid.ts';
import type { BackupWriter } from './store/backup-writer.ts';
import type { Catalog } from './store/catalog.ts';
import { type BackupFile, type BackupPiece, newestZxid, pieceOf } from './store/manifest.ts';

export type RetentionOptions = {
  /** Number of the newest snapshots to keep; null if this rule is not used. */
  readonly snapshotCount: number | null;
  /** Period in ms of which every state stays restorable; null if this rule is not used. */
  readonly keepMs: number | null;
};

export type Expiry = {
  /** The oldest snapshot that stays. */
  readonly floor: BackupFile;
  readonly files: readonly BackupFile[];
};

/**
 * Returns the files before the oldest snapshot that a rule requires; null if there are none.
 * Removing them creates no gap. The newest txn stays, because the next run compares it.
 */
export async function findExpired(
  catalog: Catalog,
  options: RetentionOptions,
  nowMs: number,
): Promise<Expiry | null> {
  const floor = await findFloor(catalog, options, nowMs);
  if (floor === null) return null;
  const newest = newestZxid(catalog.manifest)!;
  const files = (await catalog.files(INT64_ZERO, floor.firstZxid)).filter(
    ({ kind, firstZxid, lastZxid }) =>
      kind === 'snapshot'
        ? compareInt64(firstZxid, floor.firstZxid) < 0
        : compareInt64(lastZxid, floor.firstZxid) <= 0 && !equalInt64(lastZxid, newest),
  );
  return files.length === 0 ? null : { floor, files };
}

/** Takes the files out of the manifest. The caller commits. */
export async function expire({ floor, files }: Expiry, writer: BackupWriter): Promise<void> {
  await writer.replace(files, []);
  for (const page of writer.catalog.lostPages.keys()) {
    if (compareInt64(page.lastZxid, floor.firstZxid) >= 0) continue;
    const { pages, garbage } = writer.manifest;
    // Only a sweep of the whole store finds its files.
    writer.set({
      pages: pages.filter((it) => it !== page),
      garbage: [...garbage, page.key],
      sweptSequence: 0,
    });
    writer.catalog.lostPages.delete(page);
  }
  const [first, ...others] = writer.manifest.pieces.filter(
    ({ toZxid }) => compareInt64(toZxid, floor.firstZxid) >= 0,
  );
  writer.set({ pieces: [{ ...first!, fromZxid: floor.lastZxid }, ...others] });
}

async function findFloor(
  catalog: Catalog,
  { snapshotCount, keepMs }: RetentionOptions,
  nowMs: number,
): Promise<BackupFile | null> {
  if (snapshotCount === null && keepMs === null) return null;
  const { manifest } = catalog;
  const inManifest = manifest.files.filter(({ kind }) => kind === 'snapshot').length;
  let left = manifest.pages.reduce((sum, page) => sum + page.snapshotCount, inManifest);
  if (snapshotCount !== null && left <= snapshotCount) return null;
  let floor: BackupFile | null = null;
  for await (const snapshot of catalog.snapshots('oldest first')) {
    const lost = [...catalog.lostPages.keys()].reduce((sum, page) => sum + page.snapshotCount, 0);
    if (snapshotCount !== null && left-- - lost < snapshotCount) break;
    if (keepMs !== null && snapshot.copiedMs > nowMs - keepMs) break;
    const piece = pieceOf(manifest, snapshot.lastZxid);
    // The logs do not complete this snapshot yet.
    if (piece === null || compareInt64(snapshot.firstZxid, previousEnd(catalog, piece)) <= 0)
      continue;
    // A restore can be a mistake, so its first snapshot alone does not displace what was before.
    const first = manifest.pieces.find(({ generation }) => generation === piece.generation)!;
    const beginsGeneration =
      first !== manifest.pieces[0] && equalInt64(first.fromZxid, snapshot.lastZxid);
    if (!beginsGeneration || keepMs !== null || left > lost) floor = snapshot;
  }
  return floor;
}

function previousEnd({ manifest: { pieces } }: Catalog, piece: BackupPiece): Zxid {
  return pieces[pieces.indexOf(piece) - 1]?.toZxid ?? INT64_MINUS_ONE;
}
