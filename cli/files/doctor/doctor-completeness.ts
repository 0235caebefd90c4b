import { compareInt64, equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { LogReplay, type Seam } from '../../../storage/log/log-replay.ts';
import { loadDatabase } from '../../../storage/recovery/load-database.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import { listFileSizes } from '../../../storage/retention/file-listing.ts';
import { retryOnPurge } from '../../../storage/retention/retry-on-purge.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf, type LoadedData, treeOptionsOf } from '../load-data.ts';
import type { Diagnosis } from './diagnosis.ts';

/** Reports data that only the checkpoint has. */
export async function examineCompleteness(
  loaded: LoadedData,
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  if (loaded.start.kind !== 'checkpoint') return;
  let reason = '';
  try {
    if (await retryOnPurge(() => isComplete(loaded, source, ports))) return;
  } catch (error) {
    if ((error as { code?: unknown }).code === undefined) throw error;
    reason = ` (${error instanceof RecoveryError ? `${error.file}: ${error.problem}` : error})`;
  }
  diagnosis.error({
    topic: 'data',
    what: `the snapshots and logs are incomplete${reason}: only the checkpoint has all data, and neither backups nor Apache ZooKeeper read it`,
    remedy:
      'keep the checkpoint, run Okapi until it has written a snapshot, and replace cleanup jobs with autopurge',
  });
}

async function isComplete(
  { start, database }: LoadedData,
  source: DataSource,
  ports: DiskPorts,
): Promise<boolean> {
  const directories = dataDirectoriesOf(source);
  const { logs, snapshots } = await listFileSizes(directories, ports.disk);
  const afterZxid = snapshots.findLast(({ isWhole }) => isWhole)?.zxid ?? INT64_ZERO;
  if (compareInt64(afterZxid, start.zxid) >= 0) return true;
  let seamCount = 0;
  const onSeam = ({ beginsFile }: Seam): void => {
    if (beginsFile) seamCount++;
  };
  const replay = new LogReplay(
    { logs, afterZxid, upTo: start.zxid, mayBeginWith: 'the next txn', onSeam },
    ports,
    () => {},
  );
  await replay.run();
  if (!equalInt64(replay.lastZxid, start.zxid)) return false;
  // A second tree takes memory, so it is loaded only if the zxids cannot decide.
  if (seamCount === 0) return true;
  const options = { directories, tree: treeOptionsOf(source, ports), trustEmptySnapshot: false };
  const other = await loadDatabase(
    { ...options, upTo: database.lastProcessedZxid },
    { ...ports, checkpoints: null },
  );
  return other.database.tree.nodeCount === database.tree.nodeCount;
}
