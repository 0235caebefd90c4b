import type { Config } from '../../../config/config-type.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { Database } from '../../../storage/database.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { newReplacedFolder } from '../../../storage/files/replaced-folder.ts';
import type { StartEpochs } from '../../../storage/metadata/epoch-files.ts';
import { type ReplicaMetadata, readValue } from '../../../storage/metadata/replica-metadata.ts';
import { storedValue } from '../../../storage/metadata/stored.ts';
import { comparePositions, type WitnessRecord } from '../../../storage/metadata/witness-files.ts';
import type { Recovery } from '../../../storage/recovery/recovery.ts';
import {
  type ReplaceHistoryPorts,
  replaceHistory,
} from '../../../storage/recovery/replace-history.ts';
import type { DataTreeOptions } from '../../../storage/tree/data-tree.ts';
import type { EpochsPorts } from './epochs.ts';
import { WitnessPosition } from './witness-position.ts';

export type WitnessStart = {
  readonly config: Config;
  /** Options with which recovery created the tree. */
  readonly tree: DataTreeOptions;
  readonly recovery: Pick<Recovery, 'database' | 'lastZxid'>;
  readonly epochs: StartEpochs;
  /** The metadata of a damaged witness, in place of the files. */
  readonly salvaged?: ReplicaMetadata | null;
};

/** A witness that is about to start: its position, and a database without data. */
export type OpenedWitness = { readonly position: WitnessPosition; readonly database: Database };

/** The position of a witness in a new ensemble. */
const INITIAL: WitnessRecord = { epoch: 0, zxid: INT64_ZERO };

/**
 * Opens the position of a witness. A server that had data until now has acknowledged all of it, so
 * its position is the end of that data, which moves to a folder.
 *
 * @throws WitnessFileError; the disk's errors
 */
export async function openWitness(
  { config, tree, recovery, epochs, salvaged }: WitnessStart,
  ports: ReplaceHistoryPorts & EpochsPorts,
): Promise<OpenedWitness> {
  const directories = dataDirectories(config);
  const { snapDir } = directories;
  const { lastZxid, database } = recovery;
  const stored = salvaged
    ? storedValue(salvaged.witness)
    : await readValue(snapDir, 'witness', ports.disk);
  // An earlier start without the file `initialize` has stored the zxid -1, which has no vote.
  const isInitialized =
    stored !== null && equalInt64(lastZxid, INT64_ZERO) && comparePositions(stored, INITIAL) < 0;
  const first = isInitialized ? INITIAL : (stored ?? { epoch: epochs.current, zxid: lastZxid });
  const position = await WitnessPosition.open(snapDir, first, ports);
  if (compareInt64(lastZxid, INT64_ZERO) <= 0 && !database.hasZnodes) return { position, database };
  const empty = new Database(tree);
  await ports.checkpoints?.close();
  await replaceHistory(
    empty,
    directories,
    {
      compression: config.snapshotCompression,
      namesLastZxid: config.serializeLastProcessedZxid,
      lastZxid,
      keep: {
        folder: await newReplacedFolder(directories, ports),
        facts: { reason: 'this server has become a witness, which needs no data', lastZxid },
      },
    },
    ports,
  );
  await ports.checkpoints?.open();
  return { position, database: empty };
}
