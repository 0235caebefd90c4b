/** The commit record of a standalone server, which has no other server to tell it of a loss. */
import type { Config } from '../../../config/config-type.ts';
import { NO_EPOCH_IDS } from '../../../election/membership/lineage.ts';
import type { Log } from '../../../lib/log.ts';
import { compareInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../../protocol/zxid.ts';
import type { Database } from '../../../storage/database.ts';
import { isThere } from '../../../storage/disk/disk-promises.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import { readCommitRecord, readMetadata } from '../../../storage/metadata/replica-metadata.ts';
import { validValue } from '../../../storage/metadata/stored.ts';
import type { Disk } from '../../../storage/ports.ts';
import type { FoundData } from '../../../storage/recovery/recovery.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import { CommitRecorder, type CommitRecorderPorts } from './commit-recorder.ts';
import { lostCommitOf } from './damage.ts';

/**
 * Refuses files that lack acknowledged writes which no other server can send: those of a standalone
 * server, and those of a member that was one at its last start. Changes nothing.
 *
 * @throws RecoveryError MISSING_TXNS; the disk's errors
 */
export async function checkStandaloneCommits(
  config: Config,
  found: FoundData,
  { disk, log }: { readonly disk: Disk; readonly log: Log },
): Promise<void> {
  if (found.error !== null) return;
  const { snapDir, logDir } = dataDirectories(config);
  const file = `${snapDir}/${METADATA.snapDir.committed}`;
  const stored = await readCommitRecord(snapDir, disk);
  if (stored.kind === 'invalid' && config.ensemble === null) {
    log.warn({ file }, 'the commit record is damaged, so this start cannot notice lost writes');
  }
  const record = validValue(stored);
  if (record === null) return;
  const metadata = await readMetadata(snapDir, disk);
  const hasJoined =
    record.kind === 'member' || (validValue(metadata.acceptedEpoch) ?? 0) > record.epoch;
  if (config.ensemble !== null && hasJoined) return;
  let lost: Zxid | null = compareInt64(found.zxid, record.zxid) < 0 ? record.zxid : null;
  if (record.kind === 'member') lost = lostCommitOf({ found, metadata, writes: 'log' });
  // The record of a server that did not stop in order can lack its last writes.
  const isDiskMissing = found.isLogDirNew === true && (lost !== null || record.kind === 'running');
  if (lost === null && !isDiskMissing) return;
  const problem =
    lost === null
      ? 'the directory does not exist, although this server was writing its log there when it ended'
      : `acknowledged writes are missing: the data ends at zxid ${zxidToString(found.zxid)}, but this server has committed ${zxidToString(lost)}`;
  // Without fsync, the operator has accepted that a power failure loses the end of the log.
  const isAccepted =
    (!config.forceSync && !isDiskMissing) ||
    (await isThere(disk, `${snapDir}/${METADATA.snapDir.useCheckpoint}`));
  if (isAccepted) return log.warn({ dir: logDir, problem }, 'continuing without the last writes');
  throw new RecoveryError({
    code: 'MISSING_TXNS',
    file: logDir,
    offset: null,
    problem,
    remedy: `mount the disk of the logs, correct dataLogDir, or put the newest logs back; or, to continue without these writes, as after restoring older files, remove the file ${file}`,
  });
}

/**
 * Returns the recorder of a standalone server, which has recorded the data with which it starts.
 *
 * @param epoch the last one that it has accepted or begun
 * @throws the disk's errors
 */
export async function openStandaloneCommits(
  config: Config,
  { database, epoch }: { readonly database: Database; readonly epoch: number },
  { disk, clock, log }: CommitRecorderPorts,
): Promise<CommitRecorder> {
  const { snapDir } = dataDirectories(config);
  const recorder = new CommitRecorder(
    { snapDir, zxid: null, isStandalone: true },
    { current: epoch, ids: NO_EPOCH_IDS },
    { disk, clock, log },
  );
  const zxid = database.hasZnodes ? database.lastTxnZxid : INT64_ZERO;
  const earlier = validValue(await readCommitRecord(snapDir, disk));
  // Until the first write, the server can return to its ensemble, and needs that record there.
  if (earlier?.kind !== 'member' || compareInt64(zxid, earlier.zxid) < 0) await recorder.open(zxid);
  return recorder;
}
