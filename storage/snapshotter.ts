import type { Int64 } from 'jute-ts';
import { RetryDelay } from '../lib/retry-delay.ts';
import { compareInt64, INT64_ZERO } from '../protocol/int64.ts';
import { zxidToString } from '../protocol/zxid.ts';
import type { Database } from './database.ts';
import type { DataDirectories } from './files/data-directories.ts';
import { withJitter } from './jitter.ts';
import type { CutEvents, StoragePorts } from './ports.ts';
import { lastSnapshotOf, listFileSizes } from './retention/file-listing.ts';
import { NeededFiles } from './retention/needed-files.ts';
import {
  expectedSnapshotBytes,
  removeUnfinishedSnapshots,
  type SnapshotFile,
  type SnapshotFileOptions,
  SnapshotFileWriter,
} from './snapshot/snapshot-file.ts';
import type { GzipCodec } from './snapshot/snapshot-stream.ts';

export type SnapshotterOptions = Omit<SnapshotFileOptions, 'dir'> & {
  readonly directories: DataDirectories;
  /**
   * Whether a start could not use the existing snapshots, so that one must be written at once; see
   * RecoveredCheckpoint. Default false.
   */
  readonly isNeeded?: boolean;
  /**
   * Minimum number of bytes in the log since the last snapshot before a new one is written, however
   * small the last one was. Default 64 MiB.
   */
  readonly minLogBytes?: number;
  /**
   * If there are no checkpoints: number of transactions after which a snapshot is written at the
   * latest. The earliest is half of it.
   */
  readonly snapCount: number;
  /**
   * Number of transactions that recovery has replayed from the logs. They count as if they had just
   * arrived. Default 0.
   */
  readonly replayedTxnCount?: number;
  /** See TimeSlices. */
  readonly sliceNodes?: number;
};

export type SnapshotterPorts = StoragePorts & {
  readonly database: Database;
  readonly gzip: GzipCodec;
  /** Returns a random number, uniform in [0, 1). */
  readonly random: () => number;
  readonly events: SnapshotterEvents;
};

export interface SnapshotterEvents extends CutEvents {
  /**
   * Returns whether a snapshot must wait because other heavy work is in progress. `snapshotIfDue`
   * must be called when it ends.
   */
  mustWait(): boolean;
  /**
   * Returns whether the next start can use a checkpoint, so that it need not replay all logs since
   * the last snapshot.
   */
  hasCheckpoints(): boolean;
  /** Returns how many bytes can be written before disk space is low. */
  spareBytes(): number;
  /** Returns whether so many bytes of logs take too much of the disk to wait for a rest to end. */
  crowdsDisk(logBytes: number): boolean;
  /** Called after a snapshot file is durable. */
  onSnapshot(snapshot: WrittenSnapshot): void;
  /** Called after a snapshot has failed. It is retried later. */
  onFailed(error: Error): void;
}

/** `ms` is the time from the cut until the file was durable. */
export type WrittenSnapshot = SnapshotFile & { readonly ms: number };

const MIN_LOG_BYTES = 64 << 20;
/**
 * After a snapshot of at least `fromBytes`, the size of the logs does not cause another for a
 * multiple of its duration. Otherwise long values would have snapshots written without a break.
 */
const REST = { fromBytes: 8 << 20, factor: 9, maxMs: 20_000 } as const;
/**
 * Rate to which snapshots for new logs are limited: one in 4 s for a tree of 1 MiB, one in about
 * ten minutes for a million znodes.
 */
const NEW_LOG_BYTES_PER_MS = 256;
/** A tree of up to 15 MB does not wait after a start, because each crash leaves another log. */
const START_CREDIT_MS = 60_000;
/** Interval between checks that no other program has removed a needed file. */
const WATCH_MS = 2000;
/**
 * Delay after a failure. It doubles after each further failure, because each attempt may write much
 * data for nothing.
 */
const RETRY = { firstMs: 30_000, maxMs: 16 * 60_000 } as const;
const CANNOT_REPAIR =
  'cannot write a snapshot in place of the removed files; keep the checkpoint, which may be the only copy of the data';

/** Where the transactions after a cut are written. */
type NextLog = 'new log' | 'same log';

/** The last snapshot file: not determined yet, none, or its size. */
type LastSnapshot = 'unknown' | 'none' | { readonly bytes: number };

/**
 * Decides when to write a snapshot file, and writes it in the background (see SnapshotFileWriter).
 * It writes one if there is none from which the logs continue, and later whenever the logs since
 * the last one are larger than it. So there is always a snapshot from which Apache's server can
 * start. Without checkpoints, it also writes one when a start would have to replay `snapCount`
 * transactions.
 *
 * Cleanup jobs assume that each log has a snapshot, as with Apache's server. So a new log gets one,
 * as far as that is cheap, and a needed file that disappears is replaced by one at once.
 *
 * A failure loses nothing: the earlier files, the checkpoint and the logs remain.
 */
export class Snapshotter {
  readonly files: NeededFiles = new NeededFiles();
  readonly #options: SnapshotterOptions;
  readonly #ports: SnapshotterPorts;
  #last: LastSnapshot = 'unknown';
  /** Number of bytes logged since the cut of the last snapshot. */
  #logBytes = 0;
  /** Number of transactions since the last snapshot, and their limit without checkpoints. */
  #txnCount: number;
  #txnLimit: number;
  readonly #retryDelay: RetryDelay = new RetryDelay(RETRY);
  #retry: { cancel(): void } | null = null;
  #rest: { cancel(): void } | null = null;
  #watch: { cancel(): void } | null = null;
  /** Time of the last snapshot, or of the start. */
  #lastMs: number;
  /** zxid of the last snapshot if that has ended a log, so that the next log needs no other. */
  #rolledAt: Int64 | null = null;
  /** Whether a needed file is gone. */
  #hasLoss = false;
  #isNeeded: boolean;
  #isStopping = false;
  #work: Promise<void> | null = null;
  #writer: SnapshotFileWriter | null = null;
  #whenWorked: (() => void)[] = [];

  constructor(options: SnapshotterOptions, ports: SnapshotterPorts) {
    this.#options = options;
    this.#isNeeded = options.isNeeded ?? false;
    this.#ports = ports;
    this.#lastMs = ports.clock.monotonicMs() - START_CREDIT_MS;
    this.#txnCount = options.replayedTxnCount ?? 0;
    this.#txnLimit = withJitter(options.snapCount, ports.random);
  }

  /**
   * Determines which snapshots exist, removes the leftovers of a crash, and writes a snapshot if
   * one is due.
   */
  start(): void {
    this.#begin(() => this.#look());
    if (this.#watch === null) this.#watchLater();
  }

  /** Resolves when there is a snapshot from which the logs continue, or after a stop. */
  async ready(): Promise<void> {
    while ((this.#last === 'unknown' || this.#last === 'none') && !this.#isStopping) {
      await new Promise<void>((resolve) => this.#whenWorked.push(resolve));
    }
  }

  /** Records `txnCount` transactions with `byteCount` bytes, in the log and applied. */
  onLogged(txnCount: number, byteCount: number): void {
    this.#txnCount += txnCount;
    this.#logBytes += byteCount;
    this.snapshotIfDue();
  }

  /** Whether a snapshot is being written. */
  get isRunning(): boolean {
    return this.#writer !== null;
  }

  /** Starts a snapshot if one is due and nothing prevents it. */
  snapshotIfDue(): void {
    if (this.#work !== null || this.#retry !== null || this.#isStopping) return;
    const isDue = this.#isDue;
    if (!(isDue || this.#isDueForNewLog) || this.#ports.events.mustWait()) return;
    this.#begin(() => this.#write(isDue ? 'new log' : 'same log'));
  }

  /**
   * Writes a snapshot to free disk space, if it is smaller than the logs that can be removed
   * afterwards and takes at most half of the free space. Resolves afterwards. Rejects if the free
   * space cannot be determined.
   *
   * @param otherBytes size of other files that can be removed afterwards
   */
  async snapshotToFreeDiskSpace(otherBytes = 0): Promise<void> {
    const { database, disk, events } = this.#ports;
    const { freeBytes } = await disk.space(this.#options.directories.snapDir);
    while (this.#work !== null) await this.#work;
    const bytes = expectedSnapshotBytes(database);
    if (this.#isStopping || events.mustWait()) return;
    if (bytes >= this.#logBytes + otherBytes || bytes > freeBytes / 2) return;
    this.#begin(() => this.#write());
    await this.#work;
  }

  /**
   * Writes a snapshot now, whether or not one is due.
   *
   * @throws the disk's errors; an error if this object is stopped
   */
  async snapshotNow(): Promise<SnapshotFile> {
    while (this.#work !== null) await this.#work;
    if (this.#isStopping) throw new Error('the server is stopping, or its data is being replaced');
    return new Promise((resolve, reject) => {
      this.#begin(async () => {
        try {
          resolve(await this.#write());
        } catch (error) {
          reject(error);
          throw error;
        }
      });
    });
  }

  /**
   * Stops, and cancels the current snapshot. If a snapshot is missing, the next start writes it.
   */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#retry?.cancel();
    this.#watch?.cancel();
    this.#writer?.cancel();
    await this.#work;
    this.#rest?.cancel();
    for (const resolve of this.#whenWorked.splice(0)) resolve();
  }

  /** Writes a last snapshot after `stop`, if a needed file is gone or unusable. Never rejects. */
  async repair(): Promise<void> {
    await this.#findLoss();
    if (!this.#hasLoss && !this.#isNeeded) return;
    await this.#write('same log').catch((error: unknown) =>
      this.#ports.log.error({ error: String(error) }, CANNOT_REPAIR),
    );
    this.#rest?.cancel();
  }

  #watchLater(): void {
    this.#watch = this.#ports.clock.setTimer(WATCH_MS, async () => {
      if (this.#work === null) await this.#findLoss();
      if (this.#isStopping) return;
      this.#watchLater();
      this.snapshotIfDue();
    });
  }

  async #findLoss(): Promise<void> {
    if (this.#hasLoss) return;
    const { database, disk, events, log } = this.#ports;
    const files = await this.files
      .findMissing(
        this.#options.directories,
        this.#rolledAt === null ? null : database.lastTxnZxid,
        disk,
      )
      // The log and the purge report a directory that cannot be used.
      .catch(() => []);
    if (files.length === 0) return;
    this.#hasLoss = true;
    // The open log may be among them.
    events.onCut();
    log.warn(
      { files },
      'another program has removed files that the data needs, so the server writes a snapshot; replace cleanup jobs with autopurge, and stop the server before a restore',
    );
  }

  get #isDueForNewLog(): boolean {
    const { logs } = this.files;
    if (logs.length < 2 || typeof this.#last === 'string') return false;
    const { database, clock, events } = this.#ports;
    if (this.#rolledAt !== null && compareInt64(logs.at(-2)!.zxid, this.#rolledAt) <= 0)
      return false;
    if (compareInt64(database.lastTxnZxid, logs.at(-1)!.zxid) < 0) return false;
    const allowedBytes = (clock.monotonicMs() - this.#lastMs) * NEW_LOG_BYTES_PER_MS;
    const bytes = expectedSnapshotBytes(database);
    return bytes <= allowedBytes && bytes <= events.spareBytes() / 2;
  }

  get #isDue(): boolean {
    const { lastProcessedZxid } = this.#ports.database;
    // A server without data that must not assume that it never had any has nothing to write.
    if (compareInt64(lastProcessedZxid, INT64_ZERO) < 0) return false;
    if (this.#last === 'unknown' || this.#last === 'none') return this.#last === 'none';
    if (this.#hasLoss) return true;
    if (this.#txnCount > this.#txnLimit && !this.#ports.events.hasCheckpoints()) return true;
    const { minLogBytes = MIN_LOG_BYTES } = this.#options;
    if (this.#logBytes <= Math.max(this.#last.bytes, minLogBytes)) return false;
    return this.#rest === null || this.#ports.events.crowdsDisk(this.#logBytes);
  }

  /**
   * Runs work after that in progress. Two snapshots of one zxid have the same temporary name, so
   * the first would give the final name to the incomplete file of the second.
   */
  #begin(work: () => Promise<unknown>): void {
    const own: Promise<void> = (this.#work?.then(work) ?? work())
      .catch((error: unknown) => this.#onFailed(error))
      .then(() => {
        if (this.#work === own) this.#work = null;
        this.snapshotIfDue();
        for (const resolve of this.#whenWorked.splice(0)) resolve();
      });
    this.#work = own;
  }

  async #look(): Promise<void> {
    const { directories } = this.#options;
    const { database, disk, log } = this.#ports;
    const { lastTxnZxid } = database;
    const removed = await removeUnfinishedSnapshots(directories.snapDir, disk);
    if (removed.length > 0) log.info({ files: removed }, 'removed unfinished snapshots');
    const listing = await listFileSizes(directories, disk);
    const found = lastSnapshotOf(listing, lastTxnZxid);
    if (found !== null) this.files.setSnapshot(found.snapshot);
    this.files.addEarlierLogs(listing.logs);
    const last = this.#isNeeded ? null : found;
    this.#last = last === null ? 'none' : { bytes: last.snapshot.bytes };
    this.#logBytes = last?.logBytes ?? 0;
  }

  async #write(next: NextLog = 'new log'): Promise<SnapshotFile> {
    const { directories, ...options } = this.#options;
    const { database, clock, events, log } = this.#ports;
    const startMs = clock.monotonicMs();
    if (next === 'new log') events.onCut();
    const writer = new SnapshotFileWriter(
      database,
      { ...options, dir: directories.snapDir },
      this.#ports,
    );
    const [loggedBefore, txnsBefore] = [this.#logBytes, this.#txnCount];
    this.#writer = writer;
    let file: SnapshotFile;
    try {
      file = await writer.write(() => events.logged(writer.zxid));
    } finally {
      this.#writer = null;
    }
    const ms = clock.monotonicMs() - startMs;
    const { path, zxid, nodeCount, bytes } = file;
    this.#last = { bytes };
    this.#lastMs = clock.monotonicMs();
    this.#rolledAt = next === 'new log' ? zxid : null;
    this.files.setSnapshot(file);
    this.#hasLoss = false;
    this.#isNeeded = false;
    this.#logBytes -= loggedBefore;
    this.#txnCount -= txnsBefore;
    this.#txnLimit = withJitter(this.#options.snapCount, this.#ports.random);
    this.#retryDelay.reset();
    if (bytes >= REST.fromBytes) this.#restFor(Math.min(REST.factor * ms, REST.maxMs));
    log.info(
      { file: path, zxid: zxidToString(zxid), nodes: nodeCount, bytes, ms: Math.round(ms) },
      'wrote a snapshot',
    );
    events.onSnapshot({ ...file, ms });
    return file;
  }

  #restFor(ms: number): void {
    this.#rest?.cancel();
    this.#rest = this.#ports.clock.setTimer(ms, () => {
      this.#rest = null;
      this.snapshotIfDue();
    });
  }

  #onFailed(error: unknown): void {
    if (this.#isStopping) return;
    const { clock, events, log } = this.#ports;
    const problem = error instanceof Error ? error : new Error(String(error));
    const retryMs = this.#retryDelay.next();
    log.error(
      { error: problem.message, retryMs },
      this.#hasLoss
        ? CANNOT_REPAIR
        : 'cannot write a snapshot; no data is lost, because the previous one and the logs are complete; the server retries',
    );
    this.#retry?.cancel();
    this.#retry = clock.setTimer(retryMs, () => {
      this.#retry = null;
      this.start();
    });
    events.onFailed(problem);
  }
}
