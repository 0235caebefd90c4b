import { equalInt64 } from '../../../protocol/int64.ts';
import type { Database } from '../../../storage/database.ts';
import { findDataFiles } from '../../../storage/files/data-directories.ts';
import { type Epochs, readEpochs } from '../../../storage/recovery/epoch-files.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import type { DataTreeOptions } from '../../../storage/tree/data-tree.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { toPlural } from '../../output/text-table.ts';
import { hexText } from '../../output/value-text.ts';
import { type DataSource, findDataSource } from '../data-source.ts';
import { dataDirectoriesOf, type LoadedData, loadData, treeOptionsOf } from '../load-data.ts';
import { originText } from '../origin-text.ts';
import { readManifest } from './backup-folder.ts';
import {
  findPoint,
  type LoggedFacts,
  loggedFacts,
  type RestorePoint,
  type RestoreTarget,
} from './restore-point.ts';

/** The state that a restore writes, and what is known of the history that it is from. */
export type RestoreSource = {
  readonly database: Database;
  readonly tree: DataTreeOptions;
  /** The files that it was loaded from; see `originText`. */
  readonly origin: string;
  /** Time of its last txn; null if no log has that. */
  readonly txnMs: number | null;
  /** Whether a log has its digest, which then matches. */
  readonly isVerified: boolean;
  readonly notes: readonly string[];
  readonly epochs: Epochs;
  /** Highest epoch in the whole source, also after the state. */
  readonly highestEpoch: number;
  /** Content of the original server's file; null if there is none. */
  readonly myid: string | null;
};

/** Loads a state from the first operand of `okapi restore`. */
export async function loadRestoreSource(
  target: RestoreTarget,
  args: Arguments,
  ports: DiskPorts,
): Promise<RestoreSource> {
  const sourceArgs = { systemProperties: args.systemProperties, dataLogDir: args.text('log-dir') };
  const source = await findDataSource(args.operand(0), sourceArgs, ports);
  const manifest = source.config === null ? await readManifest(source.dataDir, ports) : null;
  const point = await findPoint(target, { source, manifest, ports });
  const loaded = await load(source, point, ports);
  const { database } = loaded;
  const logged = await loggedFacts(database.lastProcessedZxid, { source, ports });
  const directories = dataDirectoriesOf(source);
  const epochs = await readEpochs(directories.snapDir, ports.disk);
  const { logs, snapshots } = await findDataFiles(directories, ports.disk);
  const zxids = [database.lastProcessedZxid, logs.at(-1)?.zxid, snapshots.at(-1)?.zxid];
  return {
    database,
    tree: treeOptionsOf(source, ports),
    origin: originText(loaded),
    txnMs: logged?.ms ?? null,
    isVerified: checkDigest(loaded, logged) === 'verified',
    notes: point.notes,
    epochs,
    highestEpoch: Math.max(epochs.accepted ?? 0, ...zxids.map((zxid) => zxid?.hi ?? 0)),
    myid: (await ports.readText(`${source.dataDir}/myid`))?.text ?? null,
  };
}

/** Loads the state after exactly this txn. */
async function load(
  source: DataSource,
  { zxid }: RestorePoint,
  ports: DiskPorts,
): Promise<LoadedData> {
  const loaded = await loadUpTo(source, zxid, ports);
  const last = loaded.database.lastProcessedZxid;
  if (zxid === null || equalInt64(zxid, last)) return loaded;
  throw new CommandError(
    `${source.dataDir} has no txn ${hexText(zxid)}; the last one before it is ${hexText(last)}; okapi txnlog dump lists all txns`,
  );
}

async function loadUpTo(
  source: DataSource,
  upTo: RestorePoint['zxid'],
  ports: DiskPorts,
): Promise<LoadedData> {
  try {
    return await loadData(source, ports, { placesHold: true, upTo });
  } catch (error) {
    const isBefore = error instanceof RecoveryError && error.code === 'NO_SNAPSHOT';
    if (!isBefore || upTo === null) throw error;
    const { snapDir } = dataDirectoriesOf(source);
    throw new CommandError(
      `cannot restore zxid ${hexText(upTo)}: it is before the oldest state in ${snapDir} (${error.problem}); name a later zxid, or another backup`,
      { cause: error },
    );
  }
}

/** Compares the digest of the state with that in the log. @throws CommandError if they differ */
function checkDigest(
  { database, digestMismatchCount }: LoadedData,
  logged: LoggedFacts | null,
): 'verified' | 'none' {
  const { tree } = database;
  const isOther =
    tree.digestEnabled && logged?.digest != null && !equalInt64(logged.digest, tree.digest);
  if (digestMismatchCount > 0 || isOther) {
    throw new CommandError(
      `cannot restore this state: its digest differs from that in the log (${toPlural(digestMismatchCount, 'difference')}), so the server had another state. Nothing was written; restore from the backup of another server of the ensemble, and report this as a bug`,
    );
  }
  return tree.digestEnabled && logged?.digest != null ? 'verified' : 'none';
}
