import type { Int64 } from 'jute-ts';
import type { Log } from '../../lib/log.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE, incrementInt64 } from '../../protocol/int64.ts';
import { isSuccessor, mayFollow, zxidToString } from '../../protocol/zxid.ts';
import { syncDirectoryOf } from '../disk/disk-promises.ts';
import type { ZxidFile } from '../files/data-directories.ts';
import type { Disk, Progress } from '../ports.ts';
import { asDamage, RecoveryError } from '../recovery-error.ts';
import { LOG_HEADER_BYTES, zxidOf } from './txn-log-format.ts';
import { type LogFileEnd, TxnLogReader } from './txn-log-reader.ts';

export type LogReplayOptions = {
  /** The log files, in ascending order. */
  readonly logs: readonly ZxidFile[];
  /**
   * zxid of the state that the replay starts from. Transactions up to it are skipped. Zero if there
   * is no state.
   */
  readonly afterZxid: Int64;
  /**
   * Which transaction may come first:
   *
   * - 'the first txn': the first one of a history, 0x1 or 0x100000001.
   * - 'the first txn of an epoch': also the first one of a later epoch, because an ensemble can
   *   have epochs without transactions.
   * - 'the next txn': only the one after `afterZxid`.
   * - 'anything': any; the caller guarantees that nothing is missing.
   */
  readonly mayBeginWith:
    | 'the first txn'
    | 'the first txn of an epoch'
    | 'the next txn'
    | 'anything';
  /**
   * Returns whether the first transaction of a new epoch, `next`, may directly follow `last`. By
   * default it always may. Within an epoch, each zxid must be one above the previous one.
   */
  readonly mayEpochFollow?: (last: Int64, next: Int64) => boolean;
  /** Last zxid to read. If null or absent, everything is read. */
  readonly upTo?: Int64 | null;
  /**
   * Called before the first transaction of an epoch is applied. The zxids do not show whether
   * transactions before it are missing.
   */
  readonly onSeam?: (seam: Seam) => void;
  /** Called with the transaction of `afterZxid`, if the log contains it. */
  readonly onLastPassed?: (txn: Buffer) => void;
};

/** The first transaction of an epoch, `next`, which does not directly continue `last`. */
export type Seam = {
  readonly file: string;
  /** Whether `next` is the first transaction of its file. Only there can a file be missing. */
  readonly beginsFile: boolean;
  readonly last: Int64;
  readonly next: Int64;
};

/**
 * Applies the transaction of a log entry. `txn` is a view that is valid until the function returns.
 *
 * @throws TxnError if the transaction cannot be applied
 */
export type ApplyLogged = (txn: Buffer) => void;

/** A transaction that is intact but invalid. The replay adds its position. */
export class TxnError extends Error {
  override readonly name: string = 'TxnError';
}

/** The part that was cut off the end of the log. */
export type TornTail = { readonly file: string; readonly offset: number; readonly bytes: number };

/**
 * Reads the log files that continue a state, in order, and then prepares them so that a new file
 * can follow.
 *
 * Only an unacknowledged write that a crash has interrupted may be missing:
 *
 * - At the end of the last file, an incomplete write is normal. `cleanEnd` truncates it, so that it
 *   is no longer in the log when a later file follows. It removes a last file without a complete
 *   entry, because the next file will have the same name.
 * - At the end of an earlier file, an incomplete write comes from Apache's server, which does not
 *   truncate it. It is accepted if the next file continues with the very next zxid, which proves
 *   that no acknowledged transaction is missing.
 * - Between transactions nothing may be missing: each zxid is one above the previous one, or the
 *   first of a later epoch.
 *
 * deviates: Apache's server checks none of this. It reads each file up to the first incomplete
 * entry, and serves the result.
 */
export class LogReplay {
  /** Number of transactions applied. */
  txnCount: number = 0;
  /** Number of log files read. */
  fileCount: number = 0;
  /**
   * Number of transactions whose zxid is not above an earlier one in the log. They are not applied
   * a second time.
   */
  repeatedTxnCount: number = 0;
  /** The last zxid applied; `afterZxid` if there is none. */
  lastZxid: Int64;
  /** The first and the last zxid read, whether applied or not; null and −1 if there is none. */
  firstReadZxid: Int64 | null = null;
  lastReadZxid: Int64 = INT64_MINUS_ONE;
  /** Whether the transaction of `afterZxid` was read. */
  hasPassedLast: boolean = false;
  readonly #options: LogReplayOptions;
  readonly #disk: Disk;
  readonly #log: Pick<Log, 'warn'>;
  readonly #progress: Progress;
  readonly #apply: ApplyLogged;
  /** End of the last file that contains a transaction, and of the files after it. */
  #lastEnd: FileEnd | null = null;
  #filesWithoutTxn: FileEnd[] = [];
  /** Whether a transaction above `upTo` was read. */
  #isBeyond = false;

  constructor(
    options: LogReplayOptions,
    ports: { readonly disk: Disk; readonly log: Pick<Log, 'warn'>; readonly progress: Progress },
    apply: ApplyLogged,
  ) {
    this.#options = options;
    this.#progress = ports.progress;
    this.#disk = ports.disk;
    this.#log = ports.log;
    this.#apply = apply;
    this.lastZxid = options.afterZxid;
  }

  /**
   * Reads and applies the transactions. Changes nothing on disk.
   *
   * @throws RecoveryError; the disk's errors
   */
  async run(): Promise<void> {
    const { logs } = this.#options;
    // A file that a crash left without a transaction does not show whether earlier ones are
    // missing. The file before it does.
    for (let start = this.#firstFile(); start >= 0 && this.firstReadZxid === null; start--) {
      this.#filesWithoutTxn = [];
      const files = logs.slice(start);
      this.fileCount = files.length;
      for (const [index, file] of files.entries()) {
        await this.#readFile(file, { isLast: index === files.length - 1 }).catch((error) => {
          const remedy =
            'restore the file, or a backup; or, if its txns and all later ones may be lost, move this and later log files out of the directory';
          throw asDamage(error, { code: 'DAMAGED_LOG', file: file.path, remedy });
        });
        if (this.#isBeyond) return;
      }
    }
  }

  /**
   * The incomplete write that `cleanEnd` would cut off the last log file, and the files without a
   * complete transaction that it would remove. Valid after `run`.
   */
  get uncleanEnd(): {
    readonly tornTail: TornTail | null;
    readonly emptyFiles: readonly string[];
  } {
    const end = this.#lastEnd;
    const emptyFiles = this.#filesWithoutTxn.map(({ path }) => path);
    return { tornTail: end?.kind === 'torn' ? tornTailOf(end) : null, emptyFiles };
  }

  /**
   * Prepares the end of the log so that a new file can follow, durably. Resolves with the part that
   * was cut off the last file.
   */
  async cleanEnd({ isDamaged }: { readonly isDamaged: boolean }): Promise<TornTail | null> {
    for (const { path, bytes, problem } of this.#filesWithoutTxn) {
      this.#log.warn(
        { file: path, bytes, problem },
        'removing a log file that contains no complete txn',
      );
      await this.#disk.remove(path);
    }
    const end = this.#lastEnd;
    if (end === null) return null;
    const tornTail = end.kind === 'torn' ? this.#tornTail(end, isDamaged) : null;
    // After a kill of the process, the last write can be readable without being durable, and so can
    // the name of its file. This server will serve that write, so it is made durable here: if a
    // power failure lost it later, the next file would not continue the log. Preallocated zeros are
    // cut off too, so that the next recovery need not search them for damage.
    if (end.offset < end.bytes) await this.#disk.truncate(end.path, end.offset);
    else await this.#disk.syncFile(end.path);
    await syncDirectoryOf(this.#disk, end.path);
    return tornTail;
  }

  #tornTail(end: FileEnd, isDamaged: boolean): TornTail {
    const tornTail = tornTailOf(end);
    this.#log.warn(
      { ...tornTail, problem: end.problem },
      isDamaged
        ? 'cutting the damaged end off the log; it may have had acknowledged writes'
        : 'truncating the log: a crash interrupted its last write, which was not acknowledged',
    );
    return tornTail;
  }

  /**
   * Returns the index of the first file that can contain transactions above `afterZxid`: the last
   * file that begins at or before the next zxid. Returns −1 if there are no files.
   */
  #firstFile(): number {
    const { logs, afterZxid } = this.#options;
    const next = incrementInt64(afterZxid);
    const start = logs.findLastIndex((file) => compareInt64(file.zxid, next) <= 0);
    return logs.length === 0 ? -1 : Math.max(start, 0);
  }

  async #readFile(file: ZxidFile, place: { readonly isLast: boolean }): Promise<void> {
    const afterZxid = this.lastReadZxid;
    const reader = await TxnLogReader.open(file.path, this.#disk, { afterZxid });
    this.#progress.begin(`replaying ${file.name}`, reader.fileBytes);
    try {
      let hasTxns = false;
      do {
        this.#progress.advance(reader.offset);
        while (!this.#isBeyond && reader.next()) {
          hasTxns = true;
          this.#onEntry(reader);
        }
      } while (!this.#isBeyond && (await reader.fill()));
      if (this.#isBeyond) return;
      const { end, fileBytes } = reader;
      if (end === null) return;
      const fileEnd = { ...end, path: file.path, bytes: fileBytes };
      if (!place.isLast) this.#checkEndBeforeOthers(fileEnd);
      if (hasTxns) {
        this.#lastEnd = fileEnd;
        this.#filesWithoutTxn = [];
      } else {
        this.#filesWithoutTxn.push(fileEnd);
      }
    } finally {
      this.#progress.end();
      await reader.close();
    }
  }

  #onEntry(reader: TxnLogReader): void {
    const { txn } = reader;
    const zxid = zxidOf(txn);
    // Set even for a transaction above `upTo`, because it shows where the log continues.
    this.firstReadZxid ??= zxid;
    const { upTo = null } = this.#options;
    if (upTo !== null && compareInt64(zxid, upTo) > 0) {
      this.#isBeyond = true;
      return;
    }
    if (compareInt64(zxid, this.lastReadZxid) > 0) {
      this.lastReadZxid = zxid;
    } else {
      // Apache's server logs a transaction again when a learner receives it a second time, and
      // reuses a zxid for a request that it could not read.
      this.repeatedTxnCount++;
    }
    if (compareInt64(zxid, this.lastZxid) <= 0) {
      if (equalInt64(zxid, this.#options.afterZxid)) this.#onLastPassed(txn);
      return;
    }
    this.#checkNothingMissing(zxid, reader);
    if (!isSuccessor(this.lastZxid, zxid)) {
      const beginsFile = reader.offset === LOG_HEADER_BYTES;
      this.#options.onSeam?.({ file: reader.path, beginsFile, last: this.lastZxid, next: zxid });
    }
    this.#applyEntry(zxid, reader);
    this.lastZxid = zxid;
    this.txnCount++;
  }

  #onLastPassed(txn: Buffer): void {
    if (!this.hasPassedLast) this.#options.onLastPassed?.(txn);
    this.hasPassedLast = true;
  }

  #applyEntry(zxid: Int64, reader: TxnLogReader): void {
    try {
      this.#apply(reader.txn);
    } catch (error) {
      if (!(error instanceof TxnError)) throw error;
      throw new RecoveryError({
        code: 'BAD_TXN',
        file: reader.path,
        offset: reader.offset,
        problem: `txn ${zxidToString(zxid)} is intact but cannot be applied: ${error.message}`,
        remedy: 'a later version of the server may have written it: start that version',
        cause: error,
      });
    }
  }

  #checkNothingMissing(zxid: Int64, reader: TxnLogReader): void {
    const { mayBeginWith } = this.#options;
    const last = this.lastZxid;
    if (isSuccessor(last, zxid)) return;
    const isFirst = this.txnCount === 0;
    if (isFirst && mayBeginWith === 'anything') return;
    if (isFirst && mayBeginWith !== 'the next txn') {
      const isEpochRight = zxid.hi === 1 || mayBeginWith === 'the first txn of an epoch';
      if (isEpochRight && this.#mayFollow(last, zxid)) return;
      throw new RecoveryError({
        code: 'NO_SNAPSHOT',
        file: reader.path,
        offset: reader.offset,
        problem: `the logs begin with zxid ${zxidToString(zxid)}, and there is no snapshot of the state before it`,
        remedy:
          'restore the snapshot or the older logs; or, if there was no state before, set snapshot.trust.empty=true',
      });
    }
    if (this.#mayFollow(last, zxid)) return;
    const expected = incrementInt64(last);
    const breaksOff = this.#lastEnd?.kind === 'torn' ? this.#lastEnd : null;
    const where =
      breaksOff === null ? '' : ` (${breaksOff.path} ends early, at offset ${breaksOff.offset})`;
    throw new RecoveryError({
      code: 'MISSING_TXNS',
      file: reader.path,
      offset: reader.offset,
      problem: `txns are missing: expected zxid ${zxidToString(expected)}, found ${zxidToString(zxid)}`,
      remedy: `restore the log file with the missing txns${where}; or, if all later txns may be lost, move this and later log files out of the directory`,
    });
  }

  #mayFollow(last: Int64, next: Int64): boolean {
    return mayFollow(last, next) && (this.#options.mayEpochFollow?.(last, next) ?? true);
  }

  /**
   * Checks the end of a file that other files follow. It may end with an incomplete write; the next
   * zxid then shows whether a transaction is missing.
   */
  #checkEndBeforeOthers(end: FileEnd): void {
    const { path, offset, problem } = end;
    if (offset === 0) {
      throw new RecoveryError({
        code: 'BAD_LOG_HEADER',
        file: path,
        offset,
        problem: `${problem === '' ? 'the file contains only zeros' : problem}, but there are later log files`,
        remedy: 'restore the file; or, if it never contained a txn, move it out of the directory',
      });
    }
    if (end.kind !== 'torn') return;
    this.#log.warn(
      { file: path, offset, problem },
      'a log file ends early, as after a crash; the next one must continue from there',
    );
  }
}

function tornTailOf({ path, offset, bytes }: FileEnd): TornTail {
  return { file: path, offset, bytes: bytes - offset };
}

type FileEnd = LogFileEnd & { readonly path: string; readonly bytes: number };
