import { isAcrossRecovery } from '../../election/membership/lineage.ts';
import { EMPTY_TREE_DIGEST } from '../../history/files/pieces.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE, INT64_ZERO } from '../../protocol/int64.ts';
import { mayFollow, type Zxid, zxidToString } from '../../protocol/zxid.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import { digestAfter } from '../../storage/txn/txn-scanner.ts';
import { unlessDamaged } from '../backup-error.ts';
import type { ServerSurvey } from '../ports.ts';
import { BackupReader } from '../read/backup-reader.ts';
import { digestBefore, isSameDigest, timeOf } from '../read/txn-facts.ts';
import { checkedChunks } from '../store/checksum.ts';
import { type BackupFile, fileCount, newestZxid } from '../store/manifest.ts';
import { type CopyContext, otherHistory } from './copy-context.ts';
import { checkOwner, isOfGeneration } from './ownership.ts';
import { RollbackDetector } from './rollback-detector.ts';
import { serverTxns } from './server-logs.ts';
import { ServerSnapshot } from './server-snapshot.ts';
import { SnapshotInspector } from './snapshot-facts.ts';

/** The zxid and time of a txn, as a znode keeps them. */
type Mark = { readonly zxid: Zxid; readonly ms: number };

/**
 * Checks that a server may continue the backup, where no txn of both can be compared: it has the
 * backup's history, and is its owner.
 *
 * @param isAhead whether the server is known to have a zxid that is not below the backup's newest
 * @throws BackupError OTHER_HISTORY
 */
export async function checkLineage(
  survey: ServerSurvey,
  { isAhead }: { readonly isAhead: boolean },
  context: CopyContext,
): Promise<void> {
  const { manifest } = context.writer;
  const end = newestZxid(manifest) ?? INT64_ZERO;
  const isEmpty =
    equalInt64(manifest.digest ?? INT64_ZERO, EMPTY_TREE_DIGEST) &&
    manifest.pieces.at(-1)?.generation === 1;
  // Earlier releases have recorded no digest for a snapshot.
  const isUnused =
    fileCount(manifest) === 0 ||
    (equalInt64(end, INT64_ZERO) && (isEmpty || manifest.digest === null));
  const later = survey.snapshots.filter(({ zxid }) => compareInt64(zxid, end) >= 0);
  if (!isUnused && !isAhead && later.length === 0) {
    throw otherHistory(context, `the server does not have txn ${zxidToString(end)} of the backup`);
  }
  const [ours, theirs] = [manifest.digest, survey.committed?.digest ?? null];
  const isAtEnd = survey.committed !== null && equalInt64(survey.committed.zxid, end);
  if (isAtEnd && ours !== null && theirs !== null && !equalInt64(ours, theirs)) {
    throw otherHistory(
      context,
      `its state at ${zxidToString(end)} differs from that of the backup`,
    );
  }
  // A backup that has never had a znode has nothing to recognize, and nothing to lose.
  if (!isEmpty && !isUnused) await checkEpochLineage(survey, later, context);
  // Without a txn, nothing tells the owner from another new server.
  if (!isUnused || !isOfGeneration(survey, end.hi)) await checkOwner(survey, context);
}

/**
 * Checks that a server has its history from the backup's. Zxids do not show that, because every
 * ensemble counts from 1. One of these does:
 *
 * - It has the same id for the backup's last epoch.
 * - Its log has the digest with which the backup ends.
 * - It has the snapshot with which the backup ends.
 * - A znode has the zxid and the time of a txn of the backup. A restore keeps these, too.
 *
 * An older copy of the server has the id and such znodes, too; `RollbackDetector` tells it apart.
 *
 * @param later the server's snapshots that are not below the backup's newest zxid
 */
async function checkEpochLineage(
  survey: ServerSurvey,
  later: readonly ZxidFile[],
  context: CopyContext,
): Promise<void> {
  const { manifest } = context.writer;
  const end = newestZxid(manifest)!;
  const [ours, theirs] = [manifest.epochIds.get(end.hi), survey.epochIds.get(end.hi)];
  const isRecovered = isAcrossRecovery(end.hi, survey.epochs.current ?? end.hi);
  if (ours !== undefined && theirs !== undefined && ours !== theirs && !isRecovered) {
    throw otherHistory(context, 'the server belongs to another ensemble');
  }
  const copy = await context.writer.catalog.newestSnapshot();
  const original = later.find(({ name }) => name === copy?.name);
  if (original && (await ServerSnapshot.open(original, context))?.isCopiedAs(copy!)) return;
  const logs = await unlessDamaged(compareLogs(survey, context));
  if (logs === 'branched off') {
    throw otherHistory(
      context,
      `the server has continued from a state before ${zxidToString(end)}`,
    );
  }
  const isSameEnsemble = ours !== undefined && ours === theirs;
  if (logs === 'same') return;
  const known = { end, isSameEnsemble };
  let isRelated: boolean | null = null;
  for (const file of later) isRelated ??= await judge(file, known, context);
  isRelated ??= await judge(await context.files.takeSnapshot(end), known, context);
  if (isRelated ?? isSameEnsemble) return;
  throw otherHistory(
    context,
    `neither its logs nor its znodes show that it continues zxid ${zxidToString(end)}`,
  );
}

/**
 * Returns whether the server's logs pass through the backup's newest state, or leave out committed
 * txns before it; null if they show neither.
 */
async function compareLogs(
  survey: ServerSurvey,
  context: CopyContext,
): Promise<'same' | 'branched off' | null> {
  const { files, ports, writer } = context;
  const { digest, pieces } = writer.manifest;
  const { toZxid: end, committedZxid } = pieces.at(-1)!;
  let previous = INT64_MINUS_ONE;
  for await (const { zxid, txn } of serverTxns(
    survey,
    { from: end, cursor: null },
    { ...ports, files },
  )) {
    if (compareInt64(zxid, end) < 0) {
      previous = zxid;
      continue;
    }
    const logged = equalInt64(zxid, end) ? digestAfter(txn) : digestBefore(txn);
    if (isSameDigest(logged, digest)) return 'same';
    if (committedZxid === null || committedZxid.lo === 0 || isAcrossRecovery(end.hi, zxid.hi))
      return null;
    const differs = logged !== null && digest !== null && equalInt64(committedZxid, end);
    if (equalInt64(zxid, end)) return differs ? 'branched off' : null;
    const file = survey.snapshots.findLast((it) => compareInt64(it.zxid, zxid) < 0);
    if (file === undefined || compareInt64(file.zxid, previous) <= 0) {
      const isDirect = previous !== INT64_MINUS_ONE && mayFollow(previous, zxid);
      return isDirect && compareInt64(previous, committedZxid) < 0 ? 'branched off' : null;
    }
    if (!differs || compareInt64(file.zxid, end) >= 0) return null;
    // The logs after this snapshot may have been removed, so only its digest shows a direct step.
    const facts = await (await ServerSnapshot.open(file, context))?.inspect();
    return isSameDigest(facts?.digest ?? null, logged) ? 'branched off' : null;
  }
  return null;
}

/** Returns whether a snapshot continues the backup; null if it cannot be read. */
async function judge(
  file: ZxidFile | null,
  { end, isSameEnsemble }: { readonly end: Zxid; readonly isSameEnsemble: boolean },
  context: CopyContext,
): Promise<boolean | null> {
  const snapshot = file && (await ServerSnapshot.open(file, context));
  if (snapshot === null) return null;
  if (snapshot.known.isRelated !== undefined) return snapshot.known.isRelated;
  const marks: { newest?: Mark; oldest?: Mark } = {};
  const isRecovered = isAcrossRecovery(end.hi, snapshot.file.zxid.hi);
  const writes = isRecovered ? null : await unlessDamaged(RollbackDetector.read(context));
  const addMark = (zxid: Zxid, ms: number): void => {
    if (compareInt64(zxid, end) > 0) return;
    if (compareInt64(zxid, marks.newest?.zxid ?? zxid) >= 0) marks.newest = { zxid, ms };
    if (compareInt64(zxid, marks.oldest?.zxid ?? zxid) <= 0) marks.oldest = { zxid, ms };
  };
  const facts = await snapshot.inspect(addMark, (node) => writes?.visit(node));
  if (facts === null) return null;
  // The counters of a fuzzy snapshot do not match its znodes.
  const hasLoss = writes?.hasLoss === true && facts.digest !== null;
  if (hasLoss || isSameEnsemble) {
    snapshot.known.isRelated = !hasLoss;
    return !hasLoss;
  }
  const { digest } = context.writer.manifest;
  const isSame = isSameDigest(digest, facts.digest);
  const hasNewest = isSame || (await hasMark(marks.newest, context));
  // A restore can be of a state that this backup lacks. Any other server must not have branched
  // off.
  const takesOldest = hasNewest === null || isRecovered;
  snapshot.known.isRelated =
    hasNewest === true || (takesOldest && (await hasMark(marks.oldest, context)) === true);
  return snapshot.known.isRelated;
}

/**
 * Returns whether the backup has a txn, in a log or in a znode; null if damage hides the answer.
 */
async function hasMark(mark: Mark | undefined, context: CopyContext): Promise<boolean | null> {
  if (mark === undefined) return false;
  const { catalog } = context.writer;
  const logged = await unlessDamaged(new BackupReader(catalog).findTxn(mark.zxid));
  if (logged) return timeOf(logged.txn) === mark.ms;
  for await (const file of catalog.snapshots('oldest first')) {
    if (compareInt64(file.firstZxid, mark.zxid) < 0) continue;
    const isFound = await unlessDamaged(isInSnapshot(mark, file, context));
    if (isFound !== null) return isFound;
  }
  return (await catalog.files(mark.zxid, mark.zxid)).length > 0 ? null : false;
}

async function isInSnapshot(
  mark: Mark,
  file: BackupFile,
  { writer, ports }: CopyContext,
): Promise<boolean> {
  const { store } = writer.catalog;
  let isFound = false;
  const place = { name: file.name, path: store.pathOf(file.key), zxid: file.firstZxid };
  const inspector = new SnapshotInspector(place, (zxid, ms) => {
    isFound ||= ms === mark.ms && equalInt64(zxid, mark.zxid);
  });
  for await (const _ of inspector.passing(checkedChunks(store, file), ports.gzip)) {
    if (isFound) break;
  }
  return isFound;
}
