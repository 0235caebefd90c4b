export type SnapshotErrorCode =
  /** The file does not begin like a snapshot. */
  | 'NOT_A_SNAPSHOT'
  /** The header has a later version of the format. */
  | 'LATER_VERSION'
  /** The file ends too early. */
  | 'TRUNCATED'
  /** A length or count is impossible. */
  | 'BAD_LENGTH'
  /** The checksum shows that the bytes have changed since they were written. */
  | 'BAD_CHECKSUM'
  /**
   * The parts are inconsistent: a node without a parent, an ACL that does not exist, or bytes after
   * the end.
   */
  | 'BAD_STRUCTURE'
  /** The compression is damaged. */
  | 'BAD_COMPRESSION';

export type SnapshotErrorFacts = {
  readonly code: SnapshotErrorCode;
  /** Path of the file, or a name for another source. */
  readonly file: string;
  /** Offset of the damage in the uncompressed snapshot; none if the error concerns all of it. */
  readonly offset?: number | null;
  /** The problem: what was expected, and what was found. */
  readonly problem: string;
  /** What the operator can do. By default, the remedy for any damaged snapshot. */
  readonly remedy?: string;
  readonly cause?: unknown;
};

const REMEDY = 'use an older snapshot with all logs after it, or a copy from another server';

/** A snapshot cannot be used. The message contains the place, the problem and the remedy. */
export class SnapshotError extends Error {
  override readonly name: string = 'SnapshotError';
  readonly code: SnapshotErrorCode;
  readonly file: string;
  readonly offset: number | null;
  readonly problem: string;
  readonly remedy: string;

  constructor(facts: SnapshotErrorFacts) {
    const { file, offset = null, remedy = REMEDY } = facts;
    const place = offset === null ? file : `${file} at offset ${offset}`;
    super(`${place}: ${facts.problem}; ${remedy}`, { cause: facts.cause });
    this.code = facts.code;
    this.file = file;
    this.offset = offset;
    this.problem = facts.problem;
    this.remedy = remedy;
  }
}
