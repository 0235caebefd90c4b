import { isLostContent } from './disk/disk-full.ts';

export type RecoveryErrorCode =
  /** A data directory does not exist and must not be created. */
  | 'MISSING_DIRECTORY'
  /** Another server is using the directory. */
  | 'DIRECTORY_IN_USE'
  /** A restore into the directory has begun, and is not complete. */
  | 'PENDING_RESTORE'
  /** There are snapshots in the directory of the logs, or logs in that of the snapshots. */
  | 'MIXED_DIRECTORIES'
  /**
   * The logs do not begin with the first transaction, and there is no snapshot from which they
   * continue.
   */
  | 'NO_SNAPSHOT'
  /** A snapshot cannot be read or is damaged, and no other files lead to its zxid. */
  | 'DAMAGED_SNAPSHOT'
  /**
   * A snapshot contains parts of transactions that are not in the logs, so it is unknown what is
   * complete.
   */
  | 'SNAPSHOT_AHEAD_OF_LOGS'
  /** The header of a log file is not valid. */
  | 'BAD_LOG_HEADER'
  /**
   * Bytes in a log have changed since they were written, and acknowledged transactions may be among
   * them.
   */
  | 'DAMAGED_LOG'
  /** Transactions are missing between two entries. */
  | 'MISSING_TXNS'
  /** An entry is intact, but its transaction cannot be applied. */
  | 'BAD_TXN'
  /** The checkpoint cannot be read or is damaged. */
  | 'DAMAGED_CHECKPOINT'
  /** Checkpoints cannot be used here, whatever is stored. */
  | 'UNAVAILABLE_CHECKPOINT'
  /** The checkpoint was written by a later version of this server. */
  | 'UNKNOWN_CHECKPOINT'
  /** The logs end before the checkpoint, or belong to another history. */
  | 'CHECKPOINT_MISMATCH'
  /** The record of an interrupted replacement of the files is damaged. */
  | 'DAMAGED_REPLACEMENT'
  /** A quorum of the other voters has had another tree at the same zxid. */
  | 'OUTVOTED'
  /** A member has repaired its data too often. */
  | 'REPEATED_DAMAGE';

/** Files are corrupt or missing, as opposed to intact ones that this server must not use. */
const DAMAGE: ReadonlySet<RecoveryErrorCode> = new Set([
  'NO_SNAPSHOT',
  'DAMAGED_SNAPSHOT',
  'SNAPSHOT_AHEAD_OF_LOGS',
  'BAD_LOG_HEADER',
  'DAMAGED_LOG',
  'MISSING_TXNS',
  'DAMAGED_CHECKPOINT',
  'CHECKPOINT_MISMATCH',
  'DAMAGED_REPLACEMENT',
  'OUTVOTED',
]);

export type RecoveryErrorFacts = {
  readonly code: RecoveryErrorCode;
  /** Path of the file or directory concerned. */
  readonly file: string;
  /** Position in the file; none if the error concerns all of it. */
  readonly offset?: number | null;
  /** The problem: what was expected, and what was found. */
  readonly problem: string;
  /** What the operator can do. */
  readonly remedy: string;
  readonly cause?: unknown;
  /** Whether the files may be of a later format or of another history, whatever the code says. */
  readonly mayBeIntact?: boolean;
};

/**
 * A server cannot start from its data. Continuing anyway would silently lose acknowledged
 * transactions. The message contains the place, the problem and the remedy.
 */
export class RecoveryError extends Error {
  override readonly name: string = 'RecoveryError';
  readonly code: RecoveryErrorCode;
  readonly file: string;
  readonly offset: number | null;
  /** The file with the offset, as the message begins. */
  readonly place: string;
  readonly problem: string;
  readonly remedy: string;
  /** Whether a member may replace its files with a copy from its ensemble. */
  readonly isRepairable: boolean;

  constructor(facts: RecoveryErrorFacts) {
    const { file, offset = null } = facts;
    const place = offset === null ? file : `${file} at offset ${offset}`;
    super(`${place}: ${facts.problem}; ${facts.remedy}`, { cause: facts.cause });
    this.code = facts.code;
    this.file = file;
    this.offset = offset;
    this.place = place;
    this.problem = facts.problem;
    this.remedy = facts.remedy;
    this.isRepairable = DAMAGE.has(facts.code) && facts.mayBeIntact !== true;
  }
}

/** Returns the damage of a file whose content the disk has lost; any other error as it is. */
export function asDamage(
  error: unknown,
  facts: Pick<RecoveryErrorFacts, 'code' | 'file' | 'remedy'>,
): unknown {
  if (!isLostContent(error)) return error;
  const problem = 'the disk cannot read this file (EIO)';
  return new RecoveryError({ ...facts, problem, cause: error });
}

/** Whether the version in a header can be that of a later format, and is not just garbage. */
export function isLaterVersion(version: number, known: number): boolean {
  return version > known && version < 256;
}
