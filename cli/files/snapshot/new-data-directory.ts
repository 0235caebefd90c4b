import { basename } from 'node:path';
import { writeCheckedSnapshot } from '../../../backup/restore/checked-snapshot.ts';
import { withoutSlash } from '../../../lib/file-path.ts';
import type { Database } from '../../../storage/database.ts';
import { firstBytes, writeNewFile } from '../../../storage/disk/new-file.ts';
import { withOpenFile } from '../../../storage/disk/read-file.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import type { SnapshotFile } from '../../../storage/snapshot/snapshot-file.ts';
import type { SnapshotCompression } from '../../../storage/snapshot/snapshot-format.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { type DataSource, namesIn } from '../data-source.ts';
import { fileKindOf } from '../file-kind.ts';

/** What the file system and the container image put into a new volume. */
const IN_NEW_VOLUME: readonly string[] = ['lost+found', 'bin'];

/** @throws CommandError if the directory is not empty, or is a file */
export async function checkIsFree(target: string, ports: DiskPorts): Promise<void> {
  const names = (await namesIn(target, ports))?.filter((it) => !IN_NEW_VOLUME.includes(it)) ?? null;
  if (names !== null && names.length > 0) {
    throw new CommandError(
      `${target} is not empty (it contains ${names[0]}); name a new or empty directory`,
    );
  }
  if (names === null && (await fileKindOf(target, ports.disk)) !== 'missing') {
    throw new CommandError(`${target} is a file; name a new or empty directory`);
  }
}

export type NewDataDirectory = {
  /** A path without files. */
  readonly target: string;
  /** Source of `myid` and the epoch files. */
  readonly source: DataSource;
  readonly compression: SnapshotCompression;
};

/**
 * Writes a data directory on which a server can start: a snapshot file, which is read again as a
 * server would, and copies of `myid` and the epochs.
 *
 * @returns the snapshot, and the names of the copies
 * @throws BackupError if the snapshot cannot be read again; the disk's errors
 */
export async function writeDataDirectory(
  database: Database,
  options: NewDataDirectory,
  ports: DiskPorts,
): Promise<{ readonly file: SnapshotFile; readonly copied: readonly string[] }> {
  const { target, source } = options;
  const dir = `${target}/version-2`;
  await ports.disk.makeDirectory(dir);
  try {
    // Writes the snapshot last, because servers ignore the directory without it.
    const copied = await copySmallFiles(source, target, ports);
    const file = await writeCheckedSnapshot(database, { ...options, dir }, ports);
    return { file, copied };
  } catch (error) {
    ports.out.error(`${target} is incomplete; remove it before you try again`);
    throw error;
  }
}

/** Returns the names of the files that existed. */
async function copySmallFiles(
  source: DataSource,
  target: string,
  { disk }: DiskPorts,
): Promise<readonly string[]> {
  const { acceptedEpoch, currentEpoch } = METADATA.snapDir;
  const names = ['myid', `version-2/${acceptedEpoch}`, `version-2/${currentEpoch}`];
  const copied: string[] = [];
  for (const name of names) {
    const from = `${withoutSlash(source.dataDir)}/${name}`;
    if ((await fileKindOf(from, disk)) === 'missing') continue;
    await withOpenFile(disk, from, (file) =>
      writeNewFile(`${target}/${name}`, firstBytes(file, file.bytes), disk),
    );
    copied.push(basename(name));
  }
  return copied;
}
