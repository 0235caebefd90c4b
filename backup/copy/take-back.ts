import { NO_EPOCH_IDS } from '../../election/membership/lineage.ts';
import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { digestAfter } from '../../storage/txn/txn-scanner.ts';
import { BackupError, isBackupError, unlessDamaged } from '../backup-error.ts';
import type { ServerSurvey } from '../ports.ts';
import { BackupReader } from '../read/backup-reader.ts';
import { type BackupOwner, generationEnds, newestZxid, pieceOf } from '../store/manifest.ts';
import type { CopyContext, Standing } from './copy-context.ts';
import { checkLineage } from './lineage.ts';
import { isOfGeneration, ownerText, unchangedText } from './ownership.ts';

/**
 * Returns a backup to a server from which a copy of its data has taken it. What the copy has added
 * is removed, because the server's next zxids are lower, or the same. Returns false if this server
 * has never had the backup; the caller then loads the manifest again.
 *
 * @throws BackupError OTHER_HISTORY, without a change, unless the job was told to take over
 */
export async function takeBack(context: CopyContext): Promise<boolean> {
  const { writer, files, standing, serverName, notes } = context;
  const other = ownerText(writer.manifest);
  const end = newestZxid(writer.manifest);
  const survey = await files.survey();
  const point = await unlessDamaged(findHandover(survey, context));
  if (point === null || (await unlessDamaged(rewind(point, context))) === null) return false;
  const isAhead = compareInt64(survey.committed?.zxid ?? point, point) >= 0;
  const asOwner = { ...context, known: new Map(), standing: { ...standing, otherOwner: null } };
  try {
    await checkLineage(survey, { isAhead }, asOwner);
  } catch (error) {
    if (isBackupError(error, 'OTHER_HISTORY')) return false;
    throw error;
  }
  const [from, to] = [zxidToString(point), zxidToString(end!)];
  if (!standing.mayTakeOver) {
    throw new BackupError(
      'OTHER_HISTORY',
      `cannot continue the backup ${writer.catalog.store.name} from ${serverName}: after zxid ${from}, ${other} has continued it with data that this server lacks. ${unchangedText(standing)}; if this server is out of date, do not back it up; if the backup's newest data is from a rehearsal, stop that job and add --take-over ${to}, which deletes everything after ${from} from the backup`,
    );
  }
  const { owners } = writer.manifest;
  const at = owners.findLastIndex((it) => hasHeld(point, owners, it) && isNamed(it, standing));
  const afterZxid = at < 0 ? point : owners[at]!.afterZxid;
  writer.set({
    owners: [...owners.slice(0, Math.max(at, 0)), { names: standing.names, afterZxid }],
  });
  await writer.commit();
  notes.push(`taken back from ${other}; its txns after ${from}, up to ${to}, are deleted`);
  return true;
}

/** Returns the last zxid of the claimant, in its generation, after which a copy can have come. */
async function findHandover(
  survey: ServerSurvey,
  { writer, standing }: CopyContext,
): Promise<Zxid | null> {
  const { manifest, catalog } = writer;
  const { pieces, owners } = manifest;
  // A copy in an isolated network can have the owner's names, so each restore counts.
  const restores = generationEnds(pieces);
  const changes =
    standing.otherOwner === null ? [] : owners.slice(1).flatMap((it) => it.afterZxid ?? []);
  const point = [...restores, ...changes].sort(compareInt64).findLast((it) => {
    const holders = owners.filter((owner) => hasHeld(it, owners, owner));
    const isUnknown =
      owners[0]?.afterZxid !== null && compareInt64(it, owners[0]?.afterZxid ?? it) <= 0;
    return (
      (isUnknown || holders.some((owner) => isNamed(owner, standing))) &&
      isOfGeneration(survey, it.hi) &&
      pieceOf(manifest, it) !== null &&
      compareInt64(it, newestZxid(manifest)!) < 0
    );
  });
  if (point === undefined) return null;
  // A truncation can have removed this txn since.
  const files = await catalog.files(point, point);
  return files.some((it) => it.kind !== 'dropped' && equalInt64(it.lastZxid, point)) ? point : null;
}

/** Returns whether the backup ended at `zxid` at some time while it had this owner. */
function hasHeld(zxid: Zxid, owners: readonly BackupOwner[], owner: BackupOwner): boolean {
  const until = owners[owners.indexOf(owner) + 1]?.afterZxid ?? zxid;
  return compareInt64(owner.afterZxid ?? zxid, zxid) <= 0 && compareInt64(zxid, until) <= 0;
}

/** An owner whose names are not known can be any claimant. */
function isNamed({ names }: BackupOwner, claimant: Standing): boolean {
  return names.length === 0 || names.some((name) => claimant.names.includes(name));
}

/** Ends the manifest at `point`, in memory. */
async function rewind(point: Zxid, { writer }: CopyContext): Promise<void> {
  const logged = await unlessDamaged(new BackupReader(writer.catalog).findTxn(point));
  const { pieces } = writer.manifest;
  const piece = pieceOf(writer.manifest, point)!;
  const isWhole = equalInt64(piece.toZxid, point);
  const isCommitted = piece.committedZxid !== null && compareInt64(piece.committedZxid, point) > 0;
  const last = {
    ...piece,
    toZxid: point,
    committedZxid: isCommitted ? point : piece.committedZxid,
    asOfMs: isWhole ? piece.asOfMs : null,
  };
  await writer.removeAfter(point);
  writer.set({
    pieces: [...pieces.slice(0, pieces.indexOf(piece)), last],
    asOfMs: last.asOfMs,
    digest: logged && digestAfter(logged.txn),
    cursor: null,
    myid: null,
    epochs: { accepted: null, current: null },
    epochIds: NO_EPOCH_IDS,
  });
}
