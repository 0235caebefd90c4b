import type { Int64 } from 'jute-ts';
import { isAcrossRecovery } from '../../election/membership/lineage.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { isSuccessor, mayFollow, type Zxid, zxidToString } from '../../protocol/zxid.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import { RecoveryError } from '../../storage/recovery-error.ts';
import { digestAfter } from '../../storage/txn/txn-scanner.ts';
import { unlessDamaged } from '../backup-error.ts';
import type { ServerSurvey } from '../ports.ts';
import { checksumOf, digestBefore, isSameDigest } from '../read/txn-facts.ts';
import { newestZxid } from '../store/manifest.ts';
import { type CopyContext, otherHistory } from './copy-context.ts';
import { dropTail, type Fork } from './drop-tail.ts';
import { checkLineage } from './lineage.ts';
import { LogSegment } from './log-segment.ts';
import { isEntitled } from './ownership.ts';
import { type LogEntry, serverTxns } from './server-logs.ts';
import { ServerSnapshot } from './server-snapshot.ts';

/** Why the logs of a server do not lead the backup to the server's present state. */
export type LogBreak = {
  /** 'gap': the server has purged the next txns, or has received a snapshot in their place. */
  readonly kind: 'gap' | 'damaged';
  readonly problem: string;
  /** The first txn after the break; null if none is known. */
  readonly next: Zxid | null;
};

/**
 * Copies the txns after the newest one of the backup from a server's logs, in order and each once.
 * It changes nothing before the server has shown that it has the history of the backup.
 */
export class LogCopier {
  readonly #context: CopyContext;
  readonly #survey: ServerSurvey;
  /** Newest zxid of the backup, including `#segment`. */
  #last: Zxid;
  /** Whether the server's logs have the txn `#last`. */
  #isLogged = false;
  #isRelated: boolean;
  /** The server's last txn below the backup's newest. */
  #fork: Fork | null = null;
  #segment: LogSegment | null = null;

  /**
   * @param isRelated whether the backup ends with a snapshot that was just copied from the server
   */
  constructor(
    survey: ServerSurvey,
    { isRelated }: { readonly isRelated: boolean },
    context: CopyContext,
  ) {
    this.#context = context;
    this.#survey = survey;
    this.#isRelated = isRelated;
    this.#last = newestZxid(context.writer.manifest)!;
  }

  /**
   * Returns null if the backup now has all that the server has. The caller commits.
   *
   * @throws BackupError OTHER_HISTORY; errors of the server and the store
   */
  async copy(): Promise<LogBreak | null> {
    if (this.#isUpToDate() && isEntitled(this.#survey, this.#context)) return null;
    const { files, ports, writer } = this.#context;
    // The log before a snapshot is not needed, and its damage can be the reason for the snapshot.
    const endsWithLog = (await writer.catalog.files(this.#last)).some(({ kind }) => kind === 'log');
    const next = endsWithLog
      ? undefined
      : this.#survey.logs.find(({ zxid }) => isSuccessor(this.#last, zxid));
    const start = { from: next?.zxid ?? this.#last, cursor: writer.manifest.cursor };
    try {
      for await (const entry of serverTxns(this.#survey, start, {
        files,
        progress: ports.progress,
      })) {
        if (this.#fitsSegment(entry)) {
          this.#segment!.add(entry);
          this.#last = entry.zxid;
        } else if (compareInt64(entry.zxid, this.#last) <= 0) {
          await this.#onKnown(entry);
        } else if (!(await this.#beginSegment(entry))) {
          const problem = `the server no longer has the txns between ${zxidToString(this.#last)} and ${zxidToString(entry.zxid)}`;
          return { kind: 'gap', problem, next: entry.zxid };
        }
      }
    } catch (error) {
      if (!(error instanceof RecoveryError)) throw error;
      await this.#storeSegment();
      this.#context.problems.add(error.message);
      // Without its logs, a server that cannot show its history may still be the right one.
      await this.#checkRelated({ isAhead: true }).catch(() => Promise.reject(error));
      return { kind: 'damaged', problem: error.message, next: null };
    }
    await this.#storeSegment();
    return this.#checkEnd();
  }

  #isUpToDate(): boolean {
    const { committed } = this.#survey;
    if (committed === null || !this.#hasDigest(committed.digest)) return false;
    if (equalInt64(committed.zxid, this.#last)) return true;
    // The backup ends with a snapshot that is named after the start of this server's epoch.
    const isBefore = compareInt64(committed.zxid, this.#last) < 0;
    return isBefore && this.#last.lo === 0 && (this.#survey.epochs.current ?? 0) >= this.#last.hi;
  }

  #fitsSegment({ log, zxid }: LogEntry): boolean {
    const segment = this.#segment;
    return (
      segment?.log === log &&
      segment.bytes < this.#context.segmentBytes &&
      isSuccessor(this.#last, zxid)
    );
  }

  /** Compares the backup's newest txn. Apache's server can log a txn again after that. */
  async #onKnown({ zxid, txn, log, offset }: LogEntry): Promise<void> {
    if (this.#isLogged) return;
    if (!equalInt64(zxid, this.#last)) {
      if (compareInt64(zxid, this.#fork?.zxid ?? INT64_ZERO) > 0)
        this.#fork = { zxid, checksum: checksumOf(txn) };
      return;
    }
    const { writer } = this.#context;
    const copy = (await writer.catalog.files(zxid)).find(({ kind }) => kind === 'log');
    if (copy !== undefined && copy.lastEntry !== checksumOf(txn)) {
      throw otherHistory(
        this.#context,
        `txn ${zxidToString(zxid)} of the server differs from that of the backup`,
      );
    }
    this.#isLogged = true;
    this.#isRelated ||= copy !== undefined || this.#hasDigest(digestAfter(txn));
    writer.set({ cursor: { name: log.name, offset } });
    // The run that copied it may not have known that it is committed.
    const { committedZxid } = writer.manifest.pieces.at(-1)!;
    if (this.#isRelated && !equalInt64(committedZxid ?? INT64_ZERO, zxid)) await this.#confirm(log);
  }

  /** Returns false if txns are missing before this one. */
  async #beginSegment(entry: LogEntry): Promise<boolean> {
    const isFull = (this.#segment?.bytes ?? 0) >= this.#context.segmentBytes;
    await this.#storeSegment();
    if (isFull) await this.#context.writer.commit();
    await this.#followTruncation(entry.zxid);
    await this.#checkRelated({ isAhead: true });
    if (!isSuccessor(this.#last, entry.zxid) && !(await this.#endsEpochBefore(entry))) return false;
    this.#segment = new LogSegment(entry);
    this.#last = entry.zxid;
    this.#isLogged = true;
    return true;
  }

  /** Whether `#last` is the last txn before a later epoch. The zxids alone do not show that. */
  async #endsEpochBefore({ zxid, txn }: LogEntry): Promise<boolean> {
    const last = this.#last;
    if (!mayFollow(last, zxid) || isAcrossRecovery(last.hi, zxid.hi)) return false;
    if ((await this.#snapshotAhead(zxid)) !== null) return false;
    const digest = digestBefore(txn);
    if (digest !== null && this.#context.writer.manifest.digest !== null)
      return this.#hasDigest(digest);
    // Logs are removed oldest first, so none is missing after one that exists.
    return this.#isLogged || (equalInt64(last, INT64_ZERO) && zxid.hi === 1);
  }

  async #checkEnd(): Promise<LogBreak | null> {
    await this.#followTruncation(null);
    const committed = this.#survey.committed?.zxid ?? null;
    const order = committed === null ? -1 : compareInt64(committed, this.#last);
    await this.#checkRelated({ isAhead: this.#isLogged || order >= 0 });
    const snapshot = await this.#snapshotAhead(null);
    const isUnlogged =
      order > 0 && (committed?.lo !== 0 || !this.#hasDigest(this.#survey.committed!.digest));
    const ahead = snapshot?.zxid ?? (isUnlogged ? committed : null);
    if (ahead === null) return null;
    const problem = `the server's logs end at ${zxidToString(this.#last)}, but it has the state of ${zxidToString(ahead)}`;
    return { kind: 'gap', problem, next: null };
  }

  /**
   * Returns a snapshot, before the next txn, that has what the logs lack; null if there is none.
   */
  async #snapshotAhead(next: Zxid | null): Promise<ZxidFile | null> {
    for (const file of this.#snapshotsBetween(this.#last, next)) {
      const snapshot = await ServerSnapshot.open(file, this.#context);
      if (snapshot === null) continue;
      // A snapshot that is named after the start of an epoch can have the state of the logs.
      const mayBeSame = file.zxid.lo === 0 && !isAcrossRecovery(this.#last.hi, file.zxid.hi);
      if (!mayBeSame || !this.#hasDigest((await snapshot.inspect())?.digest ?? null)) return file;
    }
    return null;
  }

  #snapshotsBetween(after: Zxid, before: Zxid | null): ZxidFile[] {
    return this.#survey.snapshots.filter(
      ({ zxid }) =>
        compareInt64(zxid, after) > 0 && (before === null || compareInt64(zxid, before) < 0),
    );
  }

  /** Handles a log that goes from before the backup's newest txn directly to a later epoch. */
  async #followTruncation(next: Zxid | null): Promise<void> {
    const fork = this.#fork;
    const epoch = next?.hi ?? this.#survey.epochs.current ?? 0;
    if (this.#isLogged || fork === null || epoch <= this.#last.hi) return;
    if (
      isAcrossRecovery(this.#last.hi, epoch) ||
      this.#snapshotsBetween(fork.zxid, next).length > 0
    )
      return;
    if (next !== null && !mayFollow(fork.zxid, next)) return;
    const isDropped = await unlessDamaged(dropTail(fork, this.#context));
    // A damaged log cannot be split, so the backup continues after a gap.
    if (isDropped === null) return;
    if (isDropped) {
      this.#last = fork.zxid;
      this.#isLogged = true;
      this.#isRelated = true;
      return;
    }
    const { fromZxid, committedZxid } = this.#context.writer.manifest.pieces.at(-1)!;
    // A piece can begin with a snapshot of uncommitted txns, or of the start of an epoch.
    const isBeforePiece = compareInt64(fork.zxid, fromZxid) <= 0;
    if (
      isBeforePiece &&
      (committedZxid === null ||
        committedZxid.lo === 0 ||
        compareInt64(committedZxid, fork.zxid) <= 0)
    )
      return;
    throw otherHistory(
      this.#context,
      `the server does not have txn ${zxidToString(this.#last)} of the backup`,
    );
  }

  async #checkRelated(position: { readonly isAhead: boolean }): Promise<void> {
    if (!this.#isRelated) await checkLineage(this.#survey, position, this.#context);
    this.#isRelated = true;
  }

  async #storeSegment(): Promise<void> {
    const segment = this.#segment;
    if (segment === null) return;
    this.#segment = null;
    await this.#confirm(segment.log);
    await segment.store(this.#context);
  }

  /** Makes `#last` durable on the server, and records how much of the backup is committed. */
  async #confirm(log: ZxidFile): Promise<void> {
    const { files, writer } = this.#context;
    const confirmed = await files.confirm(log, this.#last);
    // A new leader reports the start of its epoch, which is no txn, and above those that it has.
    if (confirmed?.lo === 0 && this.#last.lo !== 0) return;
    // Without a survey's limit, a commit of another epoch says nothing about the txns of this one.
    if (confirmed === null || (this.#survey.committed === null && confirmed.hi !== this.#last.hi))
      return;
    const committedZxid = compareInt64(confirmed, this.#last) < 0 ? confirmed : this.#last;
    const known = writer.manifest.pieces.at(-1)!.committedZxid ?? INT64_ZERO;
    if (compareInt64(committedZxid, known) > 0) writer.setLastPiece({ committedZxid });
  }

  #hasDigest(digest: Int64 | null): boolean {
    return isSameDigest(digest, this.#context.writer.manifest.digest);
  }
}
