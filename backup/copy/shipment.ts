import { isAcrossRecovery } from '../../election/membership/lineage.ts';
import { previousZxid } from '../../history/files/old-values.ts';
import { beginsHistory, EMPTY_TREE_DIGEST } from '../../history/files/pieces.ts';
import {
  compareInt64,
  equalInt64,
  INT64_MINUS_ONE,
  INT64_ZERO,
  incrementInt64,
} from '../../protocol/int64.ts';
import { mayFollow, type Zxid, zxidToString } from '../../protocol/zxid.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import { SILENT_PROGRESS } from '../../storage/ports.ts';
import { BackupError, unlessDamaged } from '../backup-error.ts';
import type { ServerSurvey } from '../ports.ts';
import { digestBefore, isSameDigest } from '../read/txn-facts.ts';
import { newestZxid } from '../store/manifest.ts';
import type { CopyContext } from './copy-context.ts';
import { checkLineage } from './lineage.ts';
import { type LogBreak, LogCopier } from './log-copier.ts';
import { isEntitled } from './ownership.ts';
import { serverTxns } from './server-logs.ts';
import { ServerSnapshot, type SnapshotCopy } from './server-snapshot.ts';

export type ShipmentOptions = {
  /** Interval at which new txns are copied during long work; null for never. */
  readonly everyMs: number | null;
  /** Called when the store has all that the server had at this time. */
  readonly onUpToDate: (asOfMs: number) => Promise<void>;
};

/** Apache's server can apply a txn that the others have committed before its own log has it. */
const LAG = { attempts: 8, pauseMs: 250 } as const;

/** Brings a backup up to the state of one server. Unless a method says so, the caller commits. */
export class Shipment {
  /** Why the backup may lack txns that were committed before the last look; else null. */
  doubt: string | null = null;
  readonly #context: CopyContext;
  readonly #options: ShipmentOptions;
  #survey!: ServerSurvey;
  #surveyed = { wallMs: 0, monotonicMs: 0 };
  #hasTakenSnapshot = false;

  constructor(context: CopyContext, options: ShipmentOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Copies new txns as far as the logs go. Returns null if the backup is then up to date. */
  async copyLogs(): Promise<LogBreak | null> {
    await this.#look();
    if (this.#newest !== null) return this.#copyLogs({ isRelated: false }, this.#context);
    const next = this.#survey.logs[0]?.zxid ?? null;
    if (await this.#beginPiece(next)) return this.#copyLogs({ isRelated: true }, this.#context);
    const { serverName, problems } = this.#context;
    const logs =
      this.#survey.directory === null ? '' : ` (logs in ${this.#survey.directory.dataLogDir})`;
    throw new BackupError(
      'UNAVAILABLE',
      [
        `cannot start a backup of ${serverName}${logs}: it has no complete snapshot or checkpoint, and no logs from the first txn on`,
        ...problems,
      ].join('\n'),
    );
  }

  /** Continues after each break from a snapshot. Returns whether the backup is then up to date. */
  async bridge(first: LogBreak): Promise<boolean> {
    const { writer, gaps, problems } = this.#context;
    for (let stop: LogBreak | null = first; stop !== null;) {
      const before = writer.manifest.pieces.at(-1)!;
      if (!(await this.#beginPiece(stop.next))) {
        if (stop.kind === 'gap')
          problems.add(`${stop.problem}, and has no snapshot to continue the backup from`);
        return false;
      }
      const { fromZxid, generation } = writer.manifest.pieces.at(-1)!;
      if (stop.kind === 'gap' && generation === before.generation) {
        gaps.push(`${stop.problem}; the backup continues from ${zxidToString(fromZxid)}`);
      }
      stop = await this.#copyLogs({ isRelated: true }, this.#context);
    }
    return true;
  }

  /** Stores a snapshot of the present state as a piece of its own, if the state is new. */
  async copyState(): Promise<void> {
    await this.#look();
    const context = this.#context;
    const { zxid, digest } = this.#survey.committed!;
    const order = compareInt64(zxid, this.#newest ?? INT64_MINUS_ONE);
    const isSame = isSameDigest(digest, context.writer.manifest.digest);
    // A snapshot can be named after the start of an epoch, which is above the last txn.
    const isNew = !isSame || order > 0 || (order < 0 && this.#newest?.lo !== 0);
    if (isNew || !isEntitled(this.#survey, context)) {
      await checkLineage(this.#survey, { isAhead: order >= 0 }, context);
    }
    if (order > 0) await this.#commitPiece(await this.#copyFresh(zxid));
    this.#recordServer();
    this.#recordComplete();
  }

  /** Copies the server's newest snapshot, which shortens a restore and lets retention advance. */
  async copyNewestSnapshot(): Promise<void> {
    const { writer } = this.#context;
    const known = (await writer.catalog.newestSnapshot())?.firstZxid ?? INT64_ZERO;
    for (const file of this.#survey.snapshots.toReversed()) {
      if (compareInt64(file.zxid, known) <= 0) return;
      if (compareInt64(file.zxid, this.#newest!) > 0) continue;
      // The new txns must not wait for a long transfer.
      if (writer.hasNewFiles) await writer.commit();
      const { notes } = this.#context;
      const noteCount = notes.length;
      const copy = await this.#copy(file, () => this.keepUp());
      if (copy === null) continue;
      // After a truncation, the snapshot can have txns that the history has not.
      if (notes.length === noteCount) await writer.replace([], [copy.file]);
      return;
    }
  }

  /** Adds a snapshot of the present state, so that it needs none of the earlier files. */
  async renewSnapshot({ withLogs }: { readonly withLogs: boolean }): Promise<void> {
    const { writer } = this.#context;
    if (writer.hasNewFiles) await writer.commit();
    const copy = await this.#copyFresh(this.#newest!);
    const { firstZxid } = copy.file;
    if (withLogs) await this.copyLogs();
    if (compareInt64(firstZxid, this.#newest!) > 0) return this.#commitPiece(copy);
    const files = await writer.catalog.files(firstZxid, firstZxid);
    const same = files.filter(
      (it) => it.kind === 'snapshot' && equalInt64(it.firstZxid, firstZxid),
    );
    await writer.replace(same, [copy.file]);
  }

  /** Copies and commits new txns, if the interval has passed. A break is left to the next run. */
  async keepUp(): Promise<void> {
    const { everyMs, onUpToDate } = this.#options;
    const { writer, ports } = this.#context;
    if (everyMs === null || ports.clock.monotonicMs() - this.#surveyed.monotonicMs < everyMs)
      return;
    await this.#look();
    const quiet = { ...this.#context, ports: { ...ports, progress: SILENT_PROGRESS } };
    const stop = await this.#copyLogs({ isRelated: false }, quiet);
    if (writer.hasNewFiles) await writer.commit();
    if (stop === null && this.doubt === null && this.#context.damage.length === 0) {
      await onUpToDate(this.#surveyed.wallMs);
    }
    this.#surveyed.monotonicMs = ports.clock.monotonicMs();
  }

  get #newest(): Zxid | null {
    return newestZxid(this.#context.writer.manifest);
  }

  /** The zxid that the server has confirmed, if the backup does not reach it; else null. */
  get #lacked(): Zxid | null {
    const { currency } = this.#survey;
    // No log has the start of an epoch.
    if ('doubt' in currency || currency.zxid === null || currency.zxid.lo === 0) return null;
    return compareInt64(this.#newest ?? INT64_ZERO, currency.zxid) < 0 ? currency.zxid : null;
  }

  async #look(): Promise<void> {
    const { files, ports } = this.#context;
    this.#surveyed = { wallMs: ports.time.nowMs(), monotonicMs: ports.clock.monotonicMs() };
    const survey = await files.survey();
    const limit = survey.committed?.zxid;
    const snapshots = survey.snapshots.filter(({ zxid }) => compareInt64(zxid, limit ?? zxid) <= 0);
    // A restore can have missed a dataLogDir, whose logs are then of another history.
    const epoch = snapshots.at(-1)?.zxid.hi ?? 0;
    const logs = survey.logs.filter(
      ({ zxid }) => zxid.hi > epoch || !isAcrossRecovery(zxid.hi, epoch),
    );
    this.#survey = { ...survey, snapshots, logs };
  }

  async #copyLogs(
    known: { readonly isRelated: boolean },
    context: CopyContext,
  ): Promise<LogBreak | null> {
    const copy = (): Promise<LogBreak | null> => new LogCopier(this.#survey, known, context).copy();
    let stop = await copy();
    for (let count = 0; stop === null && this.#lacked !== null && count < LAG.attempts; count++) {
      await new Promise<void>((resolve) => context.ports.clock.setTimer(LAG.pauseMs, resolve));
      stop = await copy();
    }
    this.#recordServer();
    if (stop === null) this.#recordComplete();
    return stop;
  }

  /** Only a server that has the backup's history is recorded, and no epoch is ever lowered. */
  #recordServer(): void {
    const { writer, serverName } = this.#context;
    const { directory, epochs, epochIds } = this.#survey;
    const before = writer.manifest;
    writer.set({
      dataDir: directory?.dataDir ?? serverName,
      dataLogDir: directory?.dataLogDir ?? serverName,
      myid: directory?.myid ?? before.myid,
      epochs: {
        accepted: higher(before.epochs.accepted, epochs.accepted),
        current: higher(before.epochs.current, epochs.current),
      },
      epochIds,
    });
  }

  #recordComplete(): void {
    const { writer } = this.#context;
    const [{ currency }, lacked] = [this.#survey, this.#lacked];
    this.doubt =
      'doubt' in currency
        ? currency.doubt
        : lacked &&
          `its logs end before ${zxidToString(lacked)}, which the server has committed; check its disk, and name its zoo.cfg if it has a separate dataLogDir`;
    if (this.doubt !== null) return;
    const asOfMs = this.#surveyed.wallMs;
    writer.set({ asOfMs });
    writer.setLastPiece({ asOfMs });
    if (this.#survey.committed !== null) writer.setLastPiece({ committedZxid: this.#newest });
  }

  /**
   * Commits a new piece, from the oldest state that the logs can continue. Returns false if the
   * server has none.
   *
   * @param next the first txn of these logs
   */
  async #beginPiece(next: Zxid | null): Promise<boolean> {
    const newest = this.#newest;
    const { snapshots } = this.#survey;
    const isBefore = ({ zxid }: ZxidFile): boolean => next !== null && compareInt64(zxid, next) < 0;
    if (newest === null && !snapshots.some(isBefore) && (await this.#hasFirstTxn())) {
      await this.#commitPiece(null);
      return true;
    }
    for (const file of snapshots.slice(Math.max(0, snapshots.findLastIndex(isBefore)))) {
      if (newest !== null && compareInt64(file.zxid, newest) <= 0) continue;
      if (
        isBefore(file) &&
        !(mayFollow(file.zxid, next!) && !isAcrossRecovery(file.zxid.hi, next!.hi))
      )
        continue;
      const copy = await this.#copy(file, async () => {});
      if (copy === null) continue;
      await this.#commitPiece(copy);
      await this.#look();
      return true;
    }
    // A break that remains after a fresh snapshot would remain after the next one, too.
    if (this.#hasTakenSnapshot) return false;
    this.#hasTakenSnapshot = true;
    const lowest = newest === null ? INT64_ZERO : incrementInt64(newest);
    // Before the first txn of an epoch, no zxid shows that a state has all earlier txns.
    const needed = next === null || previousZxid(next).lo === 0 ? next : previousZxid(next);
    const file = await this.#context.files.takeSnapshot(needed ?? lowest);
    const copy = file && (await this.#copy(file, async () => {}));
    if (copy === null) return false;
    await this.#commitPiece(copy);
    await this.#look();
    return true;
  }

  /** Whether the logs begin with the empty tree. */
  async #hasFirstTxn(): Promise<boolean> {
    const { logs, snapshots } = this.#survey;
    const first = logs[0]?.zxid;
    if (first === undefined || first.hi > 1) return false;
    const ports = { files: this.#context.files, progress: SILENT_PROGRESS };
    const txns = serverTxns(this.#survey, { from: first, cursor: null }, ports);
    const read = await unlessDamaged(txns.next());
    const digest = read?.done === false ? digestBefore(read.value.txn) : null;
    await txns.return(null);
    return beginsHistory({ first, digestBefore: digest }, snapshots.length > 0);
  }

  /** @param base null for the beginning of history */
  async #commitPiece(base: SnapshotCopy | null): Promise<void> {
    const { writer, notes } = this.#context;
    const last = writer.manifest.pieces.at(-1);
    const [fromZxid, toZxid] = [base?.lastZxid ?? INT64_ZERO, base?.file.firstZxid ?? INT64_ZERO];
    const isRecovered = last !== undefined && isAcrossRecovery(last.toZxid.hi, toZxid.hi);
    const generation = (last?.generation ?? 1) + (isRecovered ? 1 : 0);
    const committedZxid = this.#survey.committed === null ? null : toZxid;
    if (base !== null) await writer.replace([], [base.file]);
    writer.set({
      pieces: [
        ...writer.manifest.pieces,
        { fromZxid, toZxid, committedZxid, asOfMs: null, generation },
      ],
      digest: base === null ? EMPTY_TREE_DIGEST : base.digest,
      cursor: null,
    });
    this.#recordServer();
    await writer.commit();
    if (!isRecovered) return;
    notes.push(
      `the data was restored or recovered; generation ${generation} begins at zxid ${zxidToString(fromZxid)}`,
    );
  }

  async #copyFresh(atLeast: Zxid): Promise<SnapshotCopy> {
    const { files, serverName, problems } = this.#context;
    const file = await files.takeSnapshot(atLeast);
    const copy = file && (await this.#copy(file, async () => {}));
    if (copy !== null) return copy;
    const lines = [
      `cannot get a snapshot of ${serverName}; check its log and its disk`,
      ...problems,
    ];
    throw new BackupError('UNAVAILABLE', lines.join('\n'));
  }

  async #copy(file: ZxidFile, between: () => Promise<void>): Promise<SnapshotCopy | null> {
    return (await ServerSnapshot.open(file, this.#context))?.copy(between) ?? null;
  }
}

function higher(a: number | null, b: number | null): number | null {
  return a === null || b === null ? (a ?? b) : Math.max(a, b);
}
