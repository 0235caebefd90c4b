import { readEpochIds } from '../../../../backup/restore/new-history.ts';
import type { Config } from '../../../../config/config-type.ts';
import { formatStoredMembers, membersFileOf } from '../../../../config/stored-members.ts';
import { RECOVERY_EPOCH_STEP } from '../../../../election/membership/lineage.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { replaceFile } from '../../../../storage/disk/replace-file.ts';
import {
  type StartWritePorts,
  writeAtStart,
} from '../../../../storage/disk/retry-while-disk-full.ts';
import { dataDirectories } from '../../../../storage/files/data-directories.ts';
import { newestZxidIn } from '../../../../storage/files/newest-data.ts';
import { lowerCurrentEpoch } from '../../../../storage/metadata/epoch-files.ts';
import { METADATA } from '../../../../storage/metadata/metadata-names.ts';
import { readEpochs } from '../../../../storage/metadata/replica-metadata.ts';
import type { Disk } from '../../../../storage/ports.ts';
import { epochReached } from '../../store/damage.ts';

/**
 * Makes a server forget its members if the volume of its log is empty. Stored members say that a
 * server has everything that it has acknowledged. Returns the configuration with which it starts.
 *
 * @throws the disk's errors
 */
export async function forgetMembersIfLogLost(
  config: Config,
  lastZxid: Zxid,
  ports: StartWritePorts & { readonly disk: Disk },
): Promise<Config> {
  const { disk } = ports;
  const { dataDir, dataLogDir, ensemble } = config;
  if (!ensemble?.declared || dataDir === dataLogDir) return config;
  if ((await newestZxidIn(dataLogDir, disk)) !== null) return config;
  const { snapDir } = dataDirectories(config);
  const current = (await readEpochs(snapDir, disk)).current ?? 0;
  if (current === 0) return config;
  // `okapi recover` writes no log, and nothing is acknowledged before the next epoch.
  if (current % RECOVERY_EPOCH_STEP === 0 && current === ensemble.quorum.version.hi) return config;
  const stored = { committed: null, proposed: null, firstAddresses: [] };
  const [file, content] = [membersFileOf(dataDir), Buffer.from(formatStoredMembers(stored))];
  await writeAtStart(file, () => replaceFile(disk, file, content), ports);
  const epoch = epochReached(current, lastZxid, await readEpochIds(snapDir, disk));
  if (epoch < current) {
    const lower = (): Promise<void> => lowerCurrentEpoch(snapDir, epoch, disk);
    await writeAtStart(`${snapDir}/${METADATA.snapDir.currentEpoch}`, lower, ports);
  }
  const declared = { ...ensemble.declared, knowsMembers: false };
  return { ...config, ensemble: { ...ensemble, declared, stored: ensemble.stored ?? stored } };
}
