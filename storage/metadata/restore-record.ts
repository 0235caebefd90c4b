import {
  INTEGER,
  nullable,
  objectOf,
  parseShaped,
  type Shaped,
  TEXT,
} from '../../lib/json-shape.ts';
import { namesIn } from '../files/newest-data.ts';
import type { Disk } from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';
import { METADATA } from './metadata-names.ts';
import { optional, type Stored } from './stored.ts';

/**
 * What a restore has written into a data directory. It writes the record first, as
 * `restore.pending`, with which no server starts, and renames it last, to `restore.done`.
 */
export type RestoreRecord = Shaped<typeof RECORD>;
const RECORD = objectOf({
  version: (value): value is 1 => value === 1,
  /** The backup and the options that selected the state. */
  request: TEXT,
  /** File name of the snapshot. */
  snapshot: TEXT,
  /** First epoch of the new history, and the time at which the backup ends; null if it is exact. */
  history: nullable(objectOf({ epoch: INTEGER, backupMs: INTEGER })),
});

export function formatRestoreRecord(record: RestoreRecord): Buffer {
  return Buffer.from(`${JSON.stringify(record)}\n`);
}

export function decodeRestoreRecord(bytes: Buffer): Stored<RestoreRecord> {
  return optional(parseShaped(bytes.toString(), RECORD));
}

/** Returns why no server may start if a restore into `snapDir` is not complete; else null. */
export async function pendingRestore(
  snapDir: string,
  disk: Pick<Disk, 'listDirectory'>,
): Promise<RecoveryError | null> {
  if (!(await namesIn(snapDir, disk)).includes(METADATA.snapDir.pendingRestore)) return null;
  return new RecoveryError({
    code: 'PENDING_RESTORE',
    file: `${snapDir}/${METADATA.snapDir.pendingRestore}`,
    problem: 'okapi restore has not completed',
    remedy: 'wait for it, or run it again if it was interrupted',
  });
}
