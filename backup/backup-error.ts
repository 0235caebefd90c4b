import { RecoveryError } from '../storage/recovery-error.ts';
import { SnapshotError } from '../storage/snapshot/snapshot-error.ts';

export type BackupErrorCode =
  /** A server or the store does not answer, or denies access. A later attempt can succeed. */
  | 'UNAVAILABLE'
  /** The server's history does not continue that of the backup. */
  | 'OTHER_HISTORY'
  | 'OTHER_WRITER'
  /** A file of the backup is missing, or differs from what was written. */
  | 'DAMAGED'
  /** The destination is not a backup, cannot hold one, or needs keys that this process lacks. */
  | 'UNUSABLE'
  /** The backup does not have the requested state. */
  | 'NOT_IN_BACKUP';

/** A backup or restore has failed. The message has the place, the reason and the remedy. */
export class BackupError extends Error {
  override readonly name: string = 'BackupError';
  readonly code: BackupErrorCode;

  constructor(code: BackupErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export function isBackupError(error: unknown, code: BackupErrorCode): error is BackupError {
  return error instanceof BackupError && error.code === code;
}

/** Resolves with null if reading has failed because a file is missing or damaged. */
export async function unlessDamaged<T>(reading: Promise<T>): Promise<T | null> {
  try {
    return await reading;
  } catch (error) {
    const isUnreadable = error instanceof RecoveryError || error instanceof SnapshotError;
    if (isUnreadable || isBackupError(error, 'DAMAGED')) return null;
    throw error;
  }
}
