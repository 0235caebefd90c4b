import { writeNewEpochs } from '../../../backup/restore/new-history.ts';
import type { Config } from '../../../config/config-type.ts';
import { formatEpochIds, newEpochId } from '../../../election/membership/lineage.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { firstZxidOf, type Zxid } from '../../../protocol/zxid.ts';
import type { Database } from '../../../storage/database.ts';
import { isDiskFull } from '../../../storage/disk/disk-full.ts';
import { replaceFile } from '../../../storage/disk/replace-file.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { encodeCommitRecord } from '../../../storage/metadata/commit-record.ts';
import {
  EpochFileError,
  lowerCurrentEpoch,
  writeEpochIds,
} from '../../../storage/metadata/epoch-files.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import { type ReplicaMetadata, readMetadata } from '../../../storage/metadata/replica-metadata.ts';
import { validValue } from '../../../storage/metadata/stored.ts';
import type { Disk } from '../../../storage/ports.ts';
import type { Recovery } from '../../../storage/recovery/recovery.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { PersistedOffset } from '../../../storage/tree/node-record.ts';
import { longAt } from '../../../storage/txn/long-view.ts';
import type { Clock } from '../../ports.ts';
import type { OpenedEpochs } from './epochs.ts';
import { planEpochs, type StandaloneEpoch } from './plan-epochs.ts';

type OpenEpochsPorts = {
  readonly disk: Disk;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly random: () => number;
};

/** The disk is full, and the server cannot start safely without recording an epoch. */
export class NoSpaceForEpochError extends EpochFileError {}

/**
 * Returns the epochs with which a server starts, after it has recorded what `planEpochs` decides.
 *
 * @param salvaged the metadata of a damaged member, in place of the files
 * @throws EpochFileError; the disk's errors
 */
export async function openEpochs(
  config: Config,
  { database, lastZxid, unreadable }: Pick<Recovery, 'database' | 'lastZxid' | 'unreadable'>,
  { disk, clock, random }: OpenEpochsPorts,
  salvaged: ReplicaMetadata | null = null,
): Promise<OpenedEpochs> {
  const directories = dataDirectories(config);
  const { snapDir } = directories;
  const metadata = salvaged ?? (await readMetadata(snapDir, disk));
  const {
    start: planned,
    resumed,
    write,
  } = planEpochs(metadata, {
    directories,
    isStandalone: config.ensemble === null,
    nowMs: clock.wallMs(),
    lastZxid,
    isUnreadable: unreadable !== undefined,
    hasZnodes: database.hasZnodes,
    lastWrite: () => lastWriteOf(database.tree, lastZxid),
  });
  const start = { ...planned, ...sourceOf(metadata, database) };
  if (resumed !== undefined) {
    await requireSpace(snapDir, lowerCurrentEpoch(snapDir, resumed, disk));
  }
  const isMissing = metadata.acceptedEpoch.kind === 'absent' && start.accepted > 0;
  const isSalvaged = salvaged !== null || (isMissing && config.ensemble !== null);
  const { epochIds } = metadata;
  const areIdsUnchecked = epochIds.kind === 'invalid' || epochIds.lacksChecksum === true;
  if (write === undefined) {
    return {
      ...start,
      ...(isSalvaged && { isSalvaged }),
      ...(areIdsUnchecked && { areIdsUnchecked }),
    };
  }
  const place = { snapDir, disk, random, database };
  if (write.kind === 'skip epochs') return requireSpace(snapDir, beginAlone(write.epochs, place));
  try {
    if (write.kind === 'leave ensemble') return await beginAlone(write.epochs, place);
    await writeEpochIds(snapDir, formatEpochIds(new Map([[0, newEpochId(random())]])), disk);
  } catch (error) {
    // A server must start on a full disk. It continues its epoch, and the next start tries again.
    if (!isDiskFull(error as Error)) throw error;
  }
  return start;
}

/** A server that has stopped in its first synchronization has znodes, and an accepted epoch. */
function sourceOf(metadata: ReplicaMetadata, database: Database): Pick<OpenedEpochs, 'source'> {
  if (validValue(metadata.currentEpoch)) return {};
  return { source: database.hasZnodes && !validValue(metadata.acceptedEpoch) ? 'files' : 'none' };
}

type EpochFiles = Pick<OpenEpochsPorts, 'disk' | 'random'> & {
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
  { previous, ...epochs }: StandaloneEpoch,
  { snapDir, disk, random, database }: EpochFiles,
): Promise<OpenedEpochs> {
  const { epoch } = epochs;
  const id = newEpochId(random());
  // The record becomes valid with the current epoch, which is written last.
  const record = encodeCommitRecord({ kind: 'standalone', epoch, id, previous });
  await replaceFile(disk, `${snapDir}/${METADATA.snapDir.standaloneEpoch}`, record);
  await writeNewEpochs(snapDir, { ...epochs, id }, disk);
  database.beginEpoch(firstZxidOf(epoch));
  return { accepted: epoch, current: epoch };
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
