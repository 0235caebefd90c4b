import { branchEpochOf, epochsForAge, writeNewEpochs } from '../../backup/restore/new-history.ts';
import { COMPLETE_RESTORE, readRestoreRecord } from '../../backup/restore/restore-record.ts';
import { NO_EPOCH_IDS, newEpochId, parseEpochIds } from '../../election/history-origin.ts';
import { epochOf, firstZxidOf, zxidToString } from '../../protocol/zxid.ts';
import { dataDirectories } from '../../storage/files/data-directories.ts';
import type { Disk } from '../../storage/ports.ts';
import {
  EpochFileError,
  readEpochIds,
  readEpochs,
  startEpochs,
} from '../../storage/recovery/epoch-files.ts';
import type { Recovery } from '../../storage/recovery/recovery.ts';
import type { Config } from '../config/config-type.ts';
import type { Clock } from '../ports.ts';
import type { OpenedEpochs } from './epochs.ts';

type OpenEpochsPorts = {
  readonly disk: Disk;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly random: () => number;
};

/**
 * Returns the epochs with which a server starts. The first txn on restored data skips epochs (see
 * `epochsForAge`): a member does that if it leads, and a standalone server here.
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
  const epochs = { ...start, ids: await readEpochIds(snapDir, disk) };
  if (restored?.epoch !== epochOf(lastZxid)) return epochs;
  const skipped = restored.epoch + epochsForAge(clock.wallMs() - restored.backupMs);
  if (!isAlone) return { ...epochs, skipped };
  const epoch = Math.max(skipped, start.accepted) + 1;
  const kept = parseEpochIds(epochs.ids) ?? NO_EPOCH_IDS;
  const id = newEpochId(random());
  await writeNewEpochs(
    snapDir,
    { epoch, id, earlier: [branchEpochOf(restored.epoch)], kept },
    disk,
  );
  database.beginEpoch(firstZxidOf(epoch));
  return { accepted: epoch, current: epoch };
}
