import {
  branchEpochOf,
  epochsForAge,
  type NewEpochs,
  writeNewEpochs,
} from '../../backup/restore/new-history.ts';
import { COMPLETE_RESTORE, readRestoreRecord } from '../../backup/restore/restore-record.ts';
import type { Config } from '../../config/config-type.ts';
import {
  epochIdsUpTo,
  formatEpochIds,
  NO_EPOCH_IDS,
  newEpochId,
  parseEpochIds,
} from '../../election/history-origin.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { epochOf, firstZxidOf, type Zxid, zxidToString } from '../../protocol/zxid.ts';
import type { Database } from '../../storage/database.ts';
import { isDiskFull } from '../../storage/disk/disk-full.ts';
import { readSmallFile } from '../../storage/disk/read-small-file.ts';
import { replaceFile } from '../../storage/disk/replace-file.ts';
import { dataDirectories } from '../../storage/files/data-directories.ts';
import type { Disk } from '../../storage/ports.ts';
import {
  COMMIT_FILES,
  COMMIT_RECORD_BYTES,
  type CommitRecord,
  decodeCommitRecord,
  encodeCommitRecord,
} from '../../storage/recovery/commit-record.ts';
import {
  EpochFileError,
  readEpochIds,
  readEpochs,
  startEpochs,
  writeEpoch,
  writeEpochIds,
} from '../../storage/recovery/epoch-files.ts';
import type { Recovery } from '../../storage/recovery/recovery.ts';
import type { DataTree } from '../../storage/tree/data-tree.ts';
import { PersistedOffset } from '../../storage/tree/node-record.ts';
import { longAt } from '../../storage/txn/long-view.ts';
import type { Clock } from '../ports.ts';
import type { OpenedEpochs } from './epochs.ts';

type OpenEpochsPorts = {
  readonly disk: Disk;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly random: () => number;
};

/** The disk is full, and the server cannot start safely without recording an epoch. */
export class NoSpaceForEpochError extends EpochFileError {}

/**
 * Returns the epochs with which a server starts. The first txn on restored data skips epochs (see
 * `epochsForAge`): a member does that if it leads, and a standalone server here. A standalone
 * server also begins an epoch on the data of a member, so that ids show where they have diverged.
 *
 * @throws EpochFileError; the disk's errors
 */
export async function openEpochs(
  config: Config,
  { database, lastZxid }: Pick<Recovery, 'database' | 'lastZxid'>,
  { disk, clock, random }: OpenEpochsPorts,
): Promise<OpenedEpochs> {
  const { snapDir, logDir } = dataDirectories(config);
  const stored = await readEpochs(snapDir, disk);
  const restored = (await readRestoreRecord(`${snapDir}/${COMPLETE_RESTORE}`, disk))?.history;
  const isAlone = config.ensemble === null;
  if (stored.accepted === restored?.epoch && epochOf(lastZxid) > restored.epoch) {
    throw new EpochFileError(
      `cannot start on the restored data: ${logDir} has txns up to ${zxidToString(lastZxid)} from before okapi restore; move its log files away; or, if a standalone Apache ZooKeeper has written them since, remove ${snapDir}/${COMPLETE_RESTORE}`,
    );
  }
  // The counter of a standalone server carries into an epoch that it has not recorded.
  const start = startEpochs(isAlone ? { ...stored, accepted: null } : stored, lastZxid);
  const ids = await readEpochIds(snapDir, disk);
  const place = { snapDir, disk, random, database };
  if (restored?.epoch === epochOf(lastZxid)) {
    const skipped = restored.epoch + epochsForAge(clock.wallMs() - restored.backupMs);
    if (!isAlone) return { ...start, ids, skipped };
    const epoch = Math.max(skipped, start.accepted) + 1;
    const kept = parseEpochIds(ids) ?? NO_EPOCH_IDS;
    const earlier = [branchEpochOf(restored.epoch)];
    // In the restored epoch, the server could repeat zxids that clients saw before the restore.
    return requireSpace(snapDir, beginAlone({ epoch, previous: epoch, earlier, kept }, place));
  }
  let { current } = start;
  const alone = await readCommitRecord('standalone', { current, ids }, place);
  if (alone?.epoch === current && epochOf(lastZxid) < current) {
    // The standalone server has logged nothing, so the history is still that of its ensemble.
    current = alone.previous;
    await requireSpace(snapDir, writeEpoch(snapDir, 'currentEpoch', current, disk));
  }
  if (!isAlone) {
    const record = await readCommitRecord('member', { current, ids }, place);
    // Only a standalone server writes in epoch 0. Its last sessions need not be in a copy of it.
    const committed = [0, alone?.epoch].includes(epochOf(lastZxid))
      ? lastWriteOf(database.tree, lastZxid)
      : record && loggedPartOf(record.zxid, lastZxid);
    return {
      ...start,
      current,
      ids,
      standalone: alone?.epoch,
      committed: database.hasZnodes ? committed : null,
    };
  }
  const isOwnEpoch = alone?.epoch === current && epochOf(lastZxid) >= current;
  const kept = epochIdsUpTo(parseEpochIds(ids) ?? NO_EPOCH_IDS, current);
  // Data without a base may return to servers among which a later epoch simply wins the election.
  if (kept.bases?.has(current) === true && !isOwnEpoch) {
    // deviates: Apache's server continues the epoch, with zxids that the ensemble assigns, too.
    const epoch = Math.max(start.accepted, stored.accepted ?? 0) + 1;
    return beginAlone({ epoch, previous: current, kept, base: lastZxid }, place).catch((error) => {
      // A server must start on a full disk. It then continues the epoch until its next start.
      if (!isDiskFull(error)) throw error;
      return start;
    });
  }
  if (current === 0 && ids === '') await nameEpochZero(place);
  return start;
}

type Place = Pick<OpenEpochsPorts, 'disk' | 'random'> & {
  readonly snapDir: string;
  readonly database: Database;
};

function requireSpace<Result>(snapDir: string, writing: Promise<Result>): Promise<Result> {
  return writing.catch((cause: Error) => {
    if (!isDiskFull(cause)) throw cause;
    throw new NoSpaceForEpochError(
      `cannot record the epoch in ${snapDir}: the disk is full; free some space, and start the server again`,
      { cause },
    );
  });
}

/** Begins an epoch of a standalone server, which it keeps when it restarts. */
async function beginAlone(
  { previous, ...epochs }: Omit<NewEpochs, 'id'> & { readonly previous: number },
  { snapDir, disk, random, database }: Place,
): Promise<OpenedEpochs> {
  const { epoch } = epochs;
  const id = newEpochId(random());
  // The record becomes valid with the current epoch, which is written last.
  const record = encodeCommitRecord({ kind: 'standalone', epoch, id, previous });
  await replaceFile(disk, `${snapDir}/${COMMIT_FILES.standalone}`, record);
  await writeNewEpochs(snapDir, { ...epochs, id }, disk);
  database.beginEpoch(firstZxidOf(epoch));
  return { accepted: epoch, current: epoch };
}

/** Gives the history of a standalone server an id, in case that it becomes a member. */
async function nameEpochZero({ snapDir, disk, random }: Place): Promise<void> {
  try {
    await writeEpochIds(snapDir, formatEpochIds(new Map([[0, newEpochId(random())]])), disk);
  } catch (error) {
    // A server must start on a full disk. The next start tries again.
    if (!isDiskFull(error as Error)) throw error;
  }
}

/** Returns null if there is no record, or if the history may have been replaced since. */
async function readCommitRecord<Kind extends CommitRecord['kind']>(
  kind: Kind,
  epochs: { readonly current: number; readonly ids: string },
  { snapDir, disk }: Place,
): Promise<(CommitRecord & { readonly kind: Kind }) | null> {
  const bytes = await readSmallFile(disk, `${snapDir}/${COMMIT_FILES[kind]}`, COMMIT_RECORD_BYTES);
  const record = bytes && decodeCommitRecord(bytes);
  const { current } = epochs;
  const ids = epochIdsUpTo(parseEpochIds(epochs.ids) ?? NO_EPOCH_IDS, current);
  if (record?.kind !== kind || record.id !== ids.get(record.epoch)) return null;
  // A server that has stored the base of an epoch has compared it with the record.
  const later = [...ids.keys(), current].filter((epoch) => epoch > record.epoch);
  const isValid = record.epoch <= current && later.every((epoch) => ids.bases?.has(epoch));
  return isValid ? (record as CommitRecord & { readonly kind: Kind }) : null;
}

/** Returns the last txn of the log that a commit covers; null if it is unknown. */
function loggedPartOf(committed: Zxid, lastZxid: Zxid): Zxid | null {
  if (compareInt64(committed, lastZxid) <= 0) return committed;
  // A quorum can commit before this log has the txn. The end of an earlier epoch may be from older
  // files that an operator has put here, and may never have been committed.
  return epochOf(lastZxid) === epochOf(committed) && lastZxid.lo !== 0 ? lastZxid : null;
}

const STEP_NODES = 4096;

/** Returns the latest zxid in a Stat; null if there is none up to `lastZxid`. */
function lastWriteOf(tree: DataTree, lastZxid: Zxid): Zxid | null {
  let last: Zxid | null = null;
  const note = (zxid: Zxid): void => {
    if (zxid.lo === 0 || compareInt64(zxid, lastZxid) > 0) return;
    if (last === null || compareInt64(zxid, last) > 0) last = zxid;
  };
  const cut = tree.beginCut('all', {
    node: ({ stat, statAt }) => {
      note(longAt(stat, statAt + PersistedOffset.MZXID));
      note(longAt(stat, statAt + PersistedOffset.PZXID));
    },
    removed: () => {},
  });
  while (!cut.step(STEP_NODES));
  cut.cancel();
  return last;
}
