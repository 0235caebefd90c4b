import type { Int64 } from 'jute-ts';
import {
  compareInt64,
  equalInt64,
  INT64_MINUS_ONE,
  INT64_ZERO,
  incrementInt64,
} from '../../../protocol/int64.ts';
import { mayFollow } from '../../../protocol/zxid.ts';
import type { ZxidFile } from '../../../storage/files/data-directories.ts';
import { hexText } from '../../output/value-text.ts';
import { decodeEntry } from './txn-view.ts';
import type { ScanEnd, ScannedEntry } from './txnlog-scan.ts';

/** Findings about one log file. */
export type LogFinding = {
  readonly path: string;
  txnCount: number;
  firstZxid: Int64 | null;
  lastZxid: Int64 | null;
  digestCount: number;
  repeatedCount: number;
  end: ScanEnd | null;
  /** Problems, each with place and remedy. */
  readonly problems: string[];
  /** Unusual facts that are not necessarily problems. */
  readonly notes: string[];
};

/** Limit of printed problems, because a damaged file can have one for each entry. */
const MAX_PROBLEMS_PER_FILE = 20;

/**
 * Checks the entries of log files in their order: that no zxid is missing, within a file and from
 * one file to the next, and that each txn can be decoded.
 */
export class LogInspector {
  readonly files: LogFinding[] = [];
  /** Last zxid so far; −1 before the first. */
  lastZxid: Int64 = INT64_MINUS_ONE;
  readonly #snapshots: readonly ZxidFile[] | null;

  /**
   * @param snapshots in the data directory, which can replace missing txns; null if they are
   *   unknown
   */
  constructor(snapshots: readonly ZxidFile[] | null) {
    this.#snapshots = snapshots;
  }

  begin(path: string): void {
    this.files.push({
      path,
      txnCount: 0,
      firstZxid: null,
      lastZxid: null,
      digestCount: 0,
      repeatedCount: 0,
      end: null,
      problems: [],
      notes: [],
    });
  }

  entry(entry: ScannedEntry): void {
    const file = this.files.at(-1)!;
    const { zxid, offset } = entry;
    this.#checkOrder(file, entry);
    file.txnCount++;
    file.firstZxid ??= zxid;
    file.lastZxid = zxid;
    if (compareInt64(zxid, this.lastZxid) > 0) this.lastZxid = zxid;
    const decoded = decodeEntry(entry.bytes);
    if (decoded.kind === 'unreadable') {
      this.#problem(
        file,
        `${file.path} at offset ${offset}: txn ${hexText(zxid)} is intact, but cannot be decoded (${decoded.problem}); if a later version of the server wrote it, use that version to read it`,
      );
    } else if (decoded.digest !== null) {
      file.digestCount++;
    }
  }

  /** @param place position of the file among the others */
  end(end: ScanEnd, place: { readonly isLast: boolean; readonly nameZxid: Int64 | null }): void {
    const file = this.files.at(-1)!;
    const { path, firstZxid } = file;
    file.end = end;
    if (end.kind === 'damaged') file.problems.push(end.problem);
    const { nameZxid } = place;
    if (nameZxid !== null && firstZxid !== null && compareInt64(firstZxid, nameZxid) < 0) {
      this.#problem(
        file,
        `${path} at offset 16: the first txn is ${hexText(firstZxid)}, below the zxid in the file name, so servers skip it; rename the file to log.${hexText(firstZxid).slice(2)}`,
      );
    }
    if (file.repeatedCount > 0) {
      file.notes.push(
        `${path}: ${file.repeatedCount} of its txns are repetitions; servers skip them`,
      );
    }
    if (place.isLast) return;
    if (end.kind === 'torn') {
      file.notes.push(
        `${path} ends with an incomplete write at offset ${end.offset}, as after a crash: ${end.problem}`,
      );
    } else if (end.kind === 'empty' || (end.kind === 'clean' && file.txnCount === 0)) {
      this.#problem(
        file,
        `${path} at offset ${end.offset}: the file contains no txn, but later files follow; restore it, or move it out of the directory if it never had one`,
      );
    }
  }

  #checkOrder(file: LogFinding, { zxid, offset }: ScannedEntry): void {
    const last = this.lastZxid;
    if (equalInt64(last, INT64_MINUS_ONE)) {
      this.#checkBeginning(file, zxid);
      return;
    }
    if (compareInt64(zxid, last) <= 0) {
      file.repeatedCount++;
      return;
    }
    if (mayFollow(last, zxid)) return;
    const expected = incrementInt64(last);
    const snapshot = this.#snapshots?.find(
      ({ zxid: upTo }) =>
        compareInt64(upTo, last) > 0 && compareInt64(incrementInt64(upTo), zxid) >= 0,
    );
    const missing = `expected ${hexText(expected)}, found ${hexText(zxid)}`;
    if (snapshot === undefined) {
      this.#problem(
        file,
        `${file.path} at offset ${offset}: ${missing}: the txns between them are missing; restore the log file that contains them, or start from a snapshot of ${hexText(zxid)} or later`,
      );
    } else {
      file.notes.push(
        `${file.path} at offset ${offset}: ${missing}; ${snapshot.path} contains the txns between them`,
      );
    }
  }

  #checkBeginning(file: LogFinding, zxid: Int64): void {
    if (mayFollow(INT64_ZERO, zxid) && zxid.hi <= 1) return;
    const snapshots = this.#snapshots;
    if (snapshots === null) return;
    const isCovered = snapshots.some(
      ({ zxid: upTo }) => compareInt64(incrementInt64(upTo), zxid) >= 0,
    );
    if (isCovered) return;
    file.notes.push(
      `${file.path}: the logs begin with ${hexText(zxid)}, and there is no snapshot of the state before`,
    );
  }

  #problem(file: LogFinding, text: string): void {
    if (file.problems.length < MAX_PROBLEMS_PER_FILE) file.problems.push(text);
    else if (file.problems.length === MAX_PROBLEMS_PER_FILE) {
      file.problems.push(`${file.path}: there are more problems`);
    }
  }
}
