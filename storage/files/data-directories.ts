import type { Int64 } from 'jute-ts';
import { withoutSlash } from '../../lib/file-path.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import type { Disk } from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';
import { parseSnapshotFileName } from '../snapshot/snapshot-format.ts';
import { zxidOfLogFile } from './log-file-name.ts';

export type DataDirectoryOptions = {
  /** Directory of the snapshots and of everything else except logs. */
  readonly dataDir: string;
  /** Directory of the logs; may be the same. */
  readonly dataLogDir: string;
  /** Whether missing directories are created (`datadir.autocreate`). */
  readonly autocreate: boolean;
};

/** A file whose name contains a zxid: the first one of a log, or the one of a snapshot. */
export type ZxidFile = { readonly name: string; readonly path: string; readonly zxid: Int64 };

export type DataDirectories = {
  /** The `version-2` directory of the logs. */
  readonly logDir: string;
  /** The `version-2` directory of the snapshots. */
  readonly snapDir: string;
};

export type DataFiles = {
  /** In ascending order. */
  readonly logs: readonly ZxidFile[];
  /** In ascending order. */
  readonly snapshots: readonly ZxidFile[];
};

/** Both file formats have always had version 2. */
const VERSION_DIRECTORY = 'version-2';

/**
 * Returns the directory of the checkpoint in a dataDir. Apache's server and its tools read only
 * names there that begin with `snapshot.` or `log.`.
 */
export function checkpointDirectory(dataDir: string): string {
  return `${withoutSlash(dataDir)}/${VERSION_DIRECTORY}/checkpoint`;
}

/** Returns the directories of logs and snapshots. */
export function dataDirectories(
  options: Pick<DataDirectoryOptions, 'dataDir' | 'dataLogDir'>,
): DataDirectories {
  return {
    logDir: `${withoutSlash(options.dataLogDir)}/${VERSION_DIRECTORY}`,
    snapDir: `${withoutSlash(options.dataDir)}/${VERSION_DIRECTORY}`,
  };
}

/**
 * Creates the directories of logs and snapshots, if that is allowed.
 *
 * @throws RecoveryError MISSING_DIRECTORY
 */
export async function makeDataDirectories(
  options: DataDirectoryOptions,
  disk: Disk,
): Promise<DataDirectories> {
  const { logDir, snapDir } = dataDirectories(options);
  for (const dir of new Set([logDir, snapDir])) {
    if ((await disk.listDirectory(dir)) !== null) continue;
    if (!options.autocreate) {
      throw new RecoveryError({
        code: 'MISSING_DIRECTORY',
        file: dir,
        problem: 'the directory does not exist, and datadir.autocreate is false',
        remedy: 'create the directory, or mount the missing disk',
      });
    }
    await disk.makeDirectory(dir);
  }
  return { logDir, snapDir };
}

/**
 * Finds the logs and snapshots.
 *
 * @throws RecoveryError MIXED_DIRECTORIES if logs and snapshots have separate directories and one
 *   of them contains files of the other kind. dataDir or dataLogDir has then been changed
 *   (ZOOKEEPER-2967).
 */
export async function findDataFiles(
  { logDir, snapDir }: DataDirectories,
  disk: Disk,
): Promise<DataFiles> {
  const inLogDir = await fileNames(logDir, disk);
  const inSnapDir = logDir === snapDir ? inLogDir : await fileNames(snapDir, disk);
  if (logDir !== snapDir) {
    refuseOthers(logDir, inLogDir, 'snapshot.', 'a snapshot');
    refuseOthers(snapDir, inSnapDir, 'log.', 'a txn log');
  }
  return {
    logs: dataFilesIn(logDir, inLogDir).logs,
    snapshots: dataFilesIn(snapDir, inSnapDir).snapshots,
  };
}

async function fileNames(dir: string, disk: Disk): Promise<readonly string[]> {
  const entries = (await disk.listDirectory(dir)) ?? [];
  return entries.filter((entry) => entry.kind === 'file').map((entry) => entry.name);
}

function refuseOthers(dir: string, names: readonly string[], prefix: string, what: string): void {
  const other = names.find((name) => name.startsWith(prefix));
  if (other === undefined) return;
  throw new RecoveryError({
    code: 'MIXED_DIRECTORIES',
    file: `${dir}/${other}`,
    problem: `${what} is in the wrong directory`,
    remedy:
      'check whether dataDir and dataLogDir were changed or swapped, or move the file to the other directory',
  });
}

/** Returns the logs and snapshots among the names of a directory. */
export function dataFilesIn(dir: string, names: readonly string[]): DataFiles {
  const files = (zxidIn: (name: string) => Int64 | null): ZxidFile[] =>
    names
      .flatMap((name) => {
        const zxid = zxidIn(name);
        return zxid === null ? [] : [{ name, path: `${dir}/${name}`, zxid }];
      })
      .sort((a, b) => compareInt64(a.zxid, b.zxid));
  return { logs: files(zxidOfLogFile), snapshots: files(zxidOfSnapshotFile) };
}

/** Returns the zxid in the name of a log or snapshot; null for any other name. */
export function zxidOfDataFile(name: string): Int64 | null {
  return zxidOfLogFile(name) ?? zxidOfSnapshotFile(name);
}

function zxidOfSnapshotFile(name: string): Int64 | null {
  return parseSnapshotFileName(name)?.zxid ?? null;
}
