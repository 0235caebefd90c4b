import type { Database } from '../../storage/database.ts';
import { type Progress, SILENT_PROGRESS } from '../../storage/ports.ts';
import {
  type SnapshotFile,
  type SnapshotFilePorts,
  writeSnapshotFile,
} from '../../storage/snapshot/snapshot-file.ts';
import type { SnapshotCompression } from '../../storage/snapshot/snapshot-format.ts';
import { scanSnapshotFile } from '../../storage/snapshot/snapshot-scan.ts';
import { BackupError } from '../backup-error.ts';
import { type NewEpochs, writeNewEpochs } from './new-history.ts';

export type WritePorts = SnapshotFilePorts & { readonly progress?: Progress };

/**
 * Writes a database into a `version-2` without data, and then any epochs of a new history. Apache's
 * server knows no crash marker, and with epochs but no data it could win an election.
 *
 * @throws as `writeCheckedSnapshot`
 */
export async function writeFirstState(
  database: Database,
  { dir, epochs }: { readonly dir: string; readonly epochs: NewEpochs | null },
  ports: WritePorts,
): Promise<SnapshotFile> {
  const file = await writeCheckedSnapshot(database, { dir, compression: 'none' }, ports);
  if (epochs !== null) await writeNewEpochs(dir, epochs, ports.disk);
  return file;
}

/**
 * Writes a snapshot file, and reads it again as a server would.
 *
 * @throws BackupError or SnapshotError if it cannot be read again; the disk's errors
 */
export async function writeCheckedSnapshot(
  database: Database,
  options: { readonly dir: string; readonly compression: SnapshotCompression },
  { disk, gzip, progress = SILENT_PROGRESS }: WritePorts,
): Promise<SnapshotFile> {
  const ports = { disk, gzip, progress };
  // A server does not start if only one of the two sections is there. Without digests, both are
  // omitted.
  const namesLastZxid = database.tree.digestEnabled;
  const file = await writeSnapshotFile(database, { ...options, namesLastZxid }, ports);
  const { compression } = options;
  const source = { kind: 'file', path: file.path, compression, zxid: file.zxid } as const;
  const scan = await scanSnapshotFile(source, ports);
  if (scan.verdict !== 'different' && scan.nodeCount === file.nodeCount) return file;
  throw new BackupError(
    'DAMAGED',
    `${file.path} differs from what was written: the disk is unreliable; write to another disk`,
  );
}
