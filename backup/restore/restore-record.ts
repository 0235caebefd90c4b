import { INTEGER, nullable, objectOf, parseShaped, TEXT } from '../../lib/json-shape.ts';
import { readSmallFile } from '../../storage/disk/read-small-file.ts';
import { namesIn } from '../../storage/files/newest-data.ts';
import type { Disk } from '../../storage/ports.ts';
import { RecoveryError } from '../../storage/recovery-error.ts';

/**
 * Names of the record in `version-2`. A restore writes it first, as `PENDING_RESTORE`, with which
 * no server starts, and renames it last.
 */
export const PENDING_RESTORE = 'restore.pending';
export const COMPLETE_RESTORE = 'restore.done';

/** What a restore has written into a data directory. */
export type RestoreRecord = {
  readonly version: 1;
  /** The backup and the options that selected the state. */
  readonly request: string;
  /** File name of the snapshot. */
  readonly snapshot: string;
  /** First epoch of the new history, and the time at which the backup ends; null if it is exact. */
  readonly history: { readonly epoch: number; readonly backupMs: number } | null;
};

const RECORD = objectOf<RestoreRecord>({
  version: (value) => value === 1,
  request: TEXT,
  snapshot: TEXT,
  history: nullable(objectOf({ epoch: INTEGER, backupMs: INTEGER })),
});

export function formatRestoreRecord(record: RestoreRecord): Buffer {
  return Buffer.from(`${JSON.stringify(record)}\n`);
}

/**
 * Returns the record in a file; null if that is missing, damaged or of a later version.
 *
 * @throws the disk's errors
 */
export async function readRestoreRecord(
  path: string,
  disk: Pick<Disk, 'openForReading'>,
): Promise<RestoreRecord | null> {
  const bytes = await readSmallFile(disk, path);
  return bytes === null ? null : parseShaped(bytes.toString(), RECORD);
}

/** Returns why no server may start if a restore into `snapDir` is not complete; else null. */
export async function pendingRestore(
  snapDir: string,
  disk: Pick<Disk, 'listDirectory'>,
): Promise<RecoveryError | null> {
  if (!(await namesIn(snapDir, disk)).includes(PENDING_RESTORE)) return null;
  return new RecoveryError({
    code: 'PENDING_RESTORE',
    file: `${snapDir}/${PENDING_RESTORE}`,
    offset: null,
    problem: 'okapi restore has not completed',
    remedy: 'wait for it, or run it again if it was interrupted',
  });
}
