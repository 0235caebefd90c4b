import assert from 'node:assert';
import type { Config } from '../../../config/config-type.ts';
import { isWitness } from '../../../config/read-witnesses.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { CommittedLog } from '../../../election/zab/committed-log.ts';
import type { LoggedRange } from '../../../election/zab/learner-queue.ts';
import { CANNOT_TRUNCATE } from '../../../election/zab/sync-plan.ts';
import { settledInTime } from '../../../lib/settled-in-time.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { PacketType } from '../../../protocol/packet-type.ts';
import { encodePacket } from '../../../protocol/quorum-packet.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { AuthorWriter } from '../../../storage/authors/author-writer.ts';
import { Database } from '../../../storage/database.ts';
import { reportingReads } from '../../../storage/disk/reported-reads.ts';
import {
  type DataDirectories,
  dataDirectories,
  findDataFiles,
} from '../../../storage/files/data-directories.ts';
import type { GarbagePolicy } from '../../../storage/garbage-policy.ts';
import { type LoggedNeighbours, lastLogged } from '../../../storage/log/log-search.ts';
import { type Disk, type Progress, SILENT_PROGRESS } from '../../../storage/ports.ts';
import { type HistoryTrace, keepTrace } from '../../../storage/recovery/continues-from.ts';
import type { LoadedDatabase } from '../../../storage/recovery/load-database.ts';
import { recoveredCheckpoint } from '../../../storage/recovery/recovery.ts';
import { listFileSizes } from '../../../storage/retention/file-listing.ts';
import { historyReachMs } from '../../../storage/retention/history-retention.ts';
import { retryOnPurge } from '../../../storage/retention/retry-on-purge.ts';
import type { SnapshotCopy } from '../../../storage/snapshot/snapshot-copy.ts';
import {
  expectedSnapshotBytes,
  type SnapshotFile,
} from '../../../storage/snapshot/snapshot-file.ts';
import type { StorageMaintenance } from '../../../storage/storage-maintenance.ts';
import type { DataTreeOptions } from '../../../storage/tree/data-tree.ts';
import { bufferLimit } from '../../clients/memory/buffer-limit.ts';
import type { DiskSpaceGuard } from './disk-space-guard.ts';
import { LiveDatabase } from './live-database.ts';
import { maintainStorage } from './maintain-storage.ts';
import { type ReplacementReport, ReplicaFiles, type SyncChange } from './replica-files.ts';
import { ReplicaLog } from './replica-log.ts';
import type { ReplicaPorts, ReplicaStart } from './replica-ports.ts';
import { ShutdownDeadline } from './shutdown-deadline.ts';

/** Epochs of a server that receives the history of a leader. */
export type LeaderEpochs = {
  /** Epoch that the leader has started. */
  readonly leader: number;
  /** Epoch of the last leader whose history this server has received (`currentEpoch`). */
  readonly current: number;
};

/** The current role of a server, which acknowledges the transactions that are on disk. */
export interface LogListener {
  /** Called with the zxid up to which the log is durable, each time that the zxid increases. */
  onDurable(zxid: Zxid): void;
}

const SNAP = 'replaced by the history of a leader, which sent SNAP';
/** Nothing is known about how the two histories are related. */
const NO_COMMON_EPOCH: LeaderEpochs = { leader: 0, current: -1 };
const UNPROVEN: SyncChange = { isRedundant: false, progress: SILENT_PROGRESS };
/** Less than the time that service managers wait before they kill a process. */
const MAX_CHANGE_AT_STOP_MS = 5000;
const MAX_AUTHORS_AT_STOP_MS = 1000;
/**
 * Time before the limit of a stop at which it gives up its checkpoint, stops waiting for the thread
 * that writes it, and stops waiting for free disk space.
 */
const SKIP_CHECKPOINT_MS = 3000;
const LEAVE_STORAGE_MS = 2000;
const LEAVE_FULL_DISK_MS = 1000;
const MAX_WINDOW_BYTES = 64 << 20;
/** Size of the transactions that wait for the disk above which the log is behind. */
const MAX_LOG_QUEUE_BYTES = 32 << 20;
/** For a standalone server, which has no learners. */
const MIN_COMMIT_LOG_COUNT = 500;

/**
 * History of a server: the transactions in its log, and the database, which contains those that are
 * known to be committed. It outlives every role of the server, in memory and on disk. A leader that
 * this server follows can truncate or replace it.
 */
export class ReplicaStore {
  readonly live: LiveDatabase;
  /** Files of the clients that have made the transactions. */
  readonly authors: AuthorWriter;
  readonly #config: Config;
  readonly #tree: DataTreeOptions;
  readonly #ports: ReplicaPorts;
  readonly #directories: DataDirectories;
  readonly #log: ReplicaLog;
  #storage: StorageMaintenance;
  readonly #files: ReplicaFiles;
  #isRunning = false;
  /** Whether checkpoints and snapshots of the database are written. */
  #isStoring = false;
  /** Whether transactions are logged; an observer can run without a log. */
  readonly isLogging: boolean;
  /** Whether the leader's history differs from this one before the oldest state on disk. */
  #mustReceiveSnapshot = false;
  /** Facts about the database while its memory is released; null if it is in memory. */
  #released: HistoryTrace | null = null;
  /** Whether the database is empty until a truncation or a replacement is complete. */
  #isReloading = false;
  /** As in `ReplicaStart`, until the files have been replaced. */
  #unreadable: string | undefined;
  /** Whether the purge of replaced files waits until this server has caught up. */
  #keepsReplaced: boolean;
  #changed: Promise<void> = Promise.resolve();
  #listener: LogListener | null = null;

  /** @param tree options with which the database was created */
  constructor(config: Config, tree: DataTreeOptions, start: ReplicaStart, ports: ReplicaPorts) {
    this.#config = config;
    this.isLogging = isLogging(config);
    this.#tree = tree;
    this.#ports = ports;
    this.#directories = dataDirectories(config);
    this.authors = new AuthorWriter(this.#directories, ports);
    const { database } = start;
    this.#unreadable = start.unreadable;
    this.#keepsReplaced = start.isDamaged === true;
    const isEmpty = compareInt64(database.lastProcessedZxid, INT64_ZERO) <= 0 && this.hasDatabase;
    const isCommitted = config.ensemble === null || isEmpty;
    const window = new CommittedLog({
      limitCount: config.ensemble?.commitLogCount ?? MIN_COMMIT_LOG_COUNT,
      limitBytes: bufferLimit(ports.memory, MAX_WINDOW_BYTES),
    });
    this.live = new LiveDatabase({ database, isCommitted }, window, ports);
    const { trustEmptySnapshot } = config;
    this.#files = new ReplicaFiles(
      config,
      { directories: this.#directories, tree, trustEmptySnapshot },
      { ...ports, onDiskFull: (error) => this.diskSpace.onDiskFullForHistory(error) },
    );
    this.#log = this.#openLog();
    this.#storage = this.#maintainStorage(start);
  }

  /** Database with the committed transactions. `truncate` and `replace` create another one. */
  get database(): Database {
    return this.live.database;
  }

  /** zxid of the last transaction in the log. */
  get lastZxid(): Zxid {
    return this.#log.lastZxid;
  }

  /** zxid of the last transaction on disk. */
  get lastDurable(): Zxid {
    return this.#log.lastDurable;
  }

  /** zxid of the database if later transactions wait for their commit; else null. */
  get waitsAfter(): Zxid | null {
    const { lastProcessedZxid } = this.database;
    return compareInt64(this.lastZxid, lastProcessedZxid) > 0 ? lastProcessedZxid : null;
  }

  /** Last zxid that this server reports to a leader. */
  get syncZxid(): Zxid {
    return this.#mustReceiveSnapshot || this.isUnreadable ? CANNOT_TRUNCATE : this.lastZxid;
  }

  /**
   * Whether there has ever been a znode other than the initial ones, including those in
   * transactions that are not committed.
   */
  get hasZnodes(): boolean {
    return !this.hasDatabase || this.live.hasZnodes;
  }

  /** False while `database` is an empty placeholder, because the real one is not in memory. */
  get hasDatabase(): boolean {
    return this.#released === null && !this.#isReloading && !this.isUnreadable;
  }

  /** Whether the files cannot be loaded, and no leader has replaced them yet. */
  get isUnreadable(): boolean {
    return this.#unreadable !== undefined;
  }

  /** Is told of the buffers of a snapshot transfer, for which V8 would collect the whole heap. */
  get garbage(): GarbagePolicy | undefined {
    return this.#ports.memory?.garbage;
  }

  /** Monitors the free disk space. */
  get diskSpace(): DiskSpaceGuard {
    return this.#log.diskSpace;
  }

  /** Time for which the log has been waiting for free disk space, in ms; 0 if it does not wait. */
  get pausedMs(): number {
    return this.#log.pausedMs;
  }

  /**
   * Whether so much waits for the disk that this server must not add more. In an ensemble, the
   * other voters can commit without this log, so nothing else would limit its queue.
   */
  get isLogBehind(): boolean {
    return this.#log.isBehind;
  }

  /** Reports the progress of the log to `listener`, in place of an earlier listener. */
  subscribe(listener: LogListener): void {
    this.#listener = listener;
  }

  /** Ends the reports to `listener`, unless a later listener has replaced it. */
  unsubscribe(listener: LogListener): void {
    if (this.#listener === listener) this.#listener = null;
  }

  /** Starts to write checkpoints and snapshots. */
  start(): void {
    this.#isRunning = true;
    this.#startStorage();
    if (!this.#keepsReplaced) this.#files.replaced.start();
    this.diskSpace.monitor.start();
  }

  /** Makes a checkpoint now, if possible, so that `stop` takes less time. */
  async prepareStop(): Promise<void> {
    if (this.#isRunning && this.isLogging) await this.#storage.prepareStop();
  }

  /**
   * Writes what was added, and closes everything. Only the log is waited for beyond `limit`. If
   * other work is left behind, the directories stay locked, and the process must end.
   */
  async stop(
    limit: ShutdownDeadline = new ShutdownDeadline(Infinity, this.#ports.clock),
  ): Promise<void> {
    const { clock, log } = this.#ports;
    this.#isRunning = false;
    this.#log.end();
    const purged = this.#files.replaced.stop();
    const recorded = settledInTime(this.authors.stop(), MAX_AUTHORS_AT_STOP_MS, clock);
    limit.waitingFor = 'the files that a synchronization changes';
    const changeMs = Math.min(MAX_CHANGE_AT_STOP_MS, limit.leftMs(LEAVE_STORAGE_MS));
    await settledInTime(this.#changed, changeMs, clock);
    // The next start completes a change of the files that is still incomplete.
    if (this.#log.isChangingFiles) return;
    limit.waitingFor = 'the checkpoint';
    const storage = this.#storage;
    const stored = this.isLogging ? storage.stop() : storage.abort();
    const ended = Promise.all([stored, purged, recorded]).then(() => {});
    let hasEnded = await settledInTime(ended, limit.leftMs(SKIP_CHECKPOINT_MS), clock);
    if (!hasEnded) {
      storage.checkpointer?.skipFinal();
      log.warn(
        {},
        'the stop has no time for a checkpoint; no data is lost, but the next start replays the log; check that the disk responds, and if it does, raise stopTimeoutMs as far as the service manager allows',
      );
      hasEnded = await settledInTime(ended, limit.leftMs(LEAVE_STORAGE_MS), clock);
    }
    limit.waitingFor = 'the disk of the transaction log';
    // No other server may use the directory while a checkpoint is still being written.
    await this.#log.close(hasEnded ? 'unlock' : 'stay locked', limit.leftMs(LEAVE_FULL_DISK_MS));
  }

  // -- transactions -------------------------------------------------------------------------------

  /**
   * Adds a transaction that this server proposes to the log, and copies its bytes. The role that
   * leads commits it.
   */
  append(zxid: Zxid, txn: Uint8Array): void {
    this.#log.append(zxid, txn);
  }

  /** Adds a transaction that a leader proposes, and copies its bytes. `live.commit` applies it. */
  receive(zxid: Zxid, txn: Buffer): void {
    this.live.add({ zxid, packet: encodePacket(PacketType.PROPOSAL, zxid, txn) });
    this.#log.append(zxid, txn);
  }

  /** Resolves when the log has everything up to `zxid` on disk; rejects if it never will. */
  logged(zxid: Zxid): Promise<void> {
    return this.#log.logged(zxid);
  }

  /** Resolves when everything that was added before this call is on disk. */
  settled(): Promise<void> {
    return this.#log.settled();
  }

  /**
   * Records that everything in the database is committed, and starts to write checkpoints and
   * snapshots.
   */
  markCommitted(): void {
    assert(this.hasDatabase, 'the placeholder of a released database must not be served');
    this.live.markConsistent();
    this.live.markCommitted();
    if (this.#keepsReplaced && this.#isRunning) this.#files.replaced.start();
    this.#keepsReplaced = false;
    this.#startStorage();
  }

  #startStorage(): void {
    const isWhole = this.live.isCommitted && this.database.isConsistent;
    if (this.#isStoring || !this.#isRunning || !this.isLogging || !isWhole) return;
    this.#isStoring = true;
    this.#storage.start();
    void this.#afterPurge();
  }

  /** Purges the authors of logs that are gone, and determines how far back the files reach. */
  async #afterPurge(): Promise<void> {
    const { disk, clock, metrics } = this.#ports;
    void this.authors.purge();
    try {
      const reachMs = await historyReachMs(await listFileSizes(this.#directories, disk), disk);
      metrics.historyFromMs = reachMs ?? clock.wallMs();
    } catch {
      // The purge reports errors of these files.
    }
  }

  // -- truncation and replacement -----------------------------------------------------------------

  /**
   * Truncates the transactions after `zxid`, which the leader does not have. If the database
   * contains them, it is loaded again from the remaining files.
   *
   * Returns false, without a change, if no state on disk is old enough, so that the leader must
   * send a snapshot. This happens if the leader that sent the last snapshot failed before a quorum
   * had its history.
   *
   * @throws TruncateError; RecoveryError; the disk's errors
   */
  truncate(zxid: Zxid, change: SyncChange = UNPROVEN): Promise<boolean> {
    const { progress } = change;
    return this.#change(async () => {
      const checkpoint = this.#storage.checkpointer?.zxid ?? null;
      const last = await retryOnPurge(() =>
        truncationPoint(zxid, checkpoint, this.#directories, { disk: this.#ports.disk, progress }),
      );
      this.#mustReceiveSnapshot = last === null;
      if (last !== null) await this.#truncate(last, change);
      return last !== null;
    });
  }

  /**
   * Replaces this database by the one that a leader has sent, in memory and on disk. The previous
   * files are moved to a folder, unless the leader is known to have everything that they contain.
   *
   * @throws the disk's errors
   */
  replace(database: Database, epochs: LeaderEpochs, change: SyncChange = UNPROVEN): Promise<void> {
    const released = this.#released;
    this.#released = null;
    this.#isReloading = released !== null;
    const before = this.#changed;
    return this.#change(async () => {
      if (released !== null) await before;
      const damage = this.#unreadable;
      const reason = damage === undefined ? SNAP : `damaged, and ${SNAP}: ${damage}`;
      await this.#replace(database, epochs, released, { ...change, reason });
    });
  }

  /**
   * Replaces the database of a standalone server, which serves nobody meanwhile. The previous files
   * are kept in a folder.
   *
   * @throws the disk's errors
   */
  replaceByOperator(database: Database): Promise<void> {
    return this.#change(async () => {
      await this.#replace(database, NO_COMMON_EPOCH, null, {
        ...UNPROVEN,
        reason: 'replaced by a snapshot that was restored by HTTP',
      });
    });
  }

  /**
   * Writes a snapshot file of the current state.
   *
   * @throws the disk's errors; an error if this server writes no snapshots at present
   */
  async takeSnapshot(): Promise<SnapshotFile> {
    if (!this.#isStoring) throw new Error('this server writes no snapshots at present');
    return this.#storage.snapshotNow();
  }

  /**
   * Releases the memory of the database, because a leader sends another one and there is not
   * enough memory for both. The files stay. `replace` or `restore` must follow.
   *
   * @param collectGarbage called when the database is not referenced any more
   */
  release(epochs: LeaderEpochs, collectGarbage: () => void): void {
    // Without a log the database exists in memory only.
    if (this.#released !== null || this.isUnreadable || !this.isLogging) return;
    const { lastZxid } = this.#log;
    const own = { database: this.database, lastZxid, currentEpoch: epochs.current };
    this.#released = keepTrace(own, epochs.leader);
    const given = this.#change(async () => {
      await this.#log.pause();
      await this.#storage.abort();
      this.#dropDatabase();
      collectGarbage();
    });
    given.catch((error: Error) => this.#ports.onFatal(error));
  }

  /**
   * Gives up a database that is known to be wrong. The files stay until `replace`, like those that
   * cannot be loaded. The caller must end the present role in the same turn.
   *
   * @param recorded resolves when the next start would refuse the files
   */
  discard(problem: string, recorded: Promise<void>): void {
    this.#unreadable = problem;
    this.#isStoring = false;
    this.live.isCommitted = false;
    const before = this.#changed;
    const discarded = this.#change(async () => {
      await before;
      await this.#storage.abort();
      this.live.forgetUncommitted();
      this.live.window.clear();
      this.#dropDatabase();
      this.#ports.memory?.collectGarbage('always');
      await recorded;
    });
    discarded.catch((error: Error) => this.#ports.onFatal(error));
  }

  /**
   * Loads a released database again, unless another one has replaced it. As after a start, the
   * log may contain transactions that no quorum has.
   */
  restore(): void {
    if (this.#released === null) return;
    const { lastZxid } = this.#released;
    const before = this.#changed;
    const restored = this.#change(async () => {
      await before;
      const loaded = await this.#files.load();
      this.#released = null;
      this.live.forgetUncommitted();
      this.live.isCommitted = false;
      this.#log.resume(lastZxid);
      this.#begin(startOf(loaded));
    });
    restored.catch((error: Error) => this.#ports.onFatal(error));
  }

  /**
   * Resolves when everything that was added is on disk, and no change of the history is pending.
   */
  async whenIdle(): Promise<void> {
    await this.#changed;
    await this.settled();
    // Epochs can pass without a transaction, so the first one in a log does not prove that there
    // was none before it. The snapshot of an empty database does, and must be written first, as by
    // Apache's server. One that a leader has sent is on disk already.
    if (this.#isStoring && equalInt64(this.lastZxid, INT64_ZERO)) await this.#storage.hasSnapshot();
  }

  #change<T>(change: () => Promise<T>): Promise<T> {
    const changed = change();
    this.#changed = changed.then(
      () => {},
      () => {},
    );
    return changed;
  }

  async #truncate(zxid: Zxid, change: SyncChange): Promise<void> {
    this.live.forgetAbove(zxid);
    const { lastZxid } = this.#log;
    await this.#log.pause();
    if (this.live.isAfter(zxid)) {
      await this.#storage.abort();
      // There may be no memory for two trees.
      this.#isReloading = true;
      this.#dropDatabase();
      this.#ports.memory?.collectGarbage('always');
      const loaded = await this.#files.truncate(zxid, lastZxid, change);
      this.#log.resume(zxid);
      this.#begin(startOf(loaded));
    } else {
      const checkpoint = this.#storage.checkpointer?.zxid ?? null;
      this.#storage.neededFiles.forgetAbove(zxid);
      await this.#files.truncateLog(zxid, lastZxid, checkpoint, change);
      this.#log.resume(zxid);
    }
  }

  /** Replaces the database by an empty one, after its storage has stopped. */
  #dropDatabase(): void {
    this.live.replace(new Database(this.#tree));
    this.#storage = this.#maintainStorage(withoutCheckpoint(this.database));
  }

  async #replace(
    database: Database,
    epochs: LeaderEpochs,
    released: HistoryTrace | null,
    report: ReplacementReport,
  ): Promise<void> {
    const { lastZxid } = this.#log;
    const currentEpoch = epochs.current;
    const own = released ?? { database: this.database, lastZxid, currentEpoch };
    this.live.forgetUncommitted();
    this.live.window.clear();
    if (released === null) {
      await this.#log.pause();
      await this.#storage.abort();
    }
    if (this.isUnreadable) await this.#files.replace(database, null, 0, report);
    else if (this.isLogging) await this.#files.replace(database, own, epochs.leader, report);
    await this.#ports.checkpoints?.open();
    this.#log.resume(database.lastProcessedZxid);
    this.#begin(withoutCheckpoint(database));
  }

  /** Returns an empty database with the same options, for the snapshot of a leader. */
  emptyDatabase(): Database {
    return new Database(this.#tree, 'none');
  }

  /** As in ReplicaFiles; undefined if this server keeps its database in memory only. */
  copySnapshot(onProgress: () => void): SnapshotCopy | undefined {
    return this.isLogging ? this.#files.copySnapshot(onProgress) : undefined;
  }

  #begin(start: ReplicaStart): void {
    this.live.replace(start.database);
    this.#isReloading = false;
    this.#unreadable = undefined;
    this.#storage = this.#maintainStorage(start);
    this.#isStoring = false;
    this.#mustReceiveSnapshot = false;
    this.#startStorage();
  }

  // -- for learners -------------------------------------------------------------------------------

  /**
   * Searches the log for a zxid. Null if the transactions after it are larger than a snapshot, if
   * the log must not be used (`snapshotSizeFactor`), or if they are too large for the memory.
   *
   * @param bases the last txns of epochs, which show whether a log that ended an epoch is lost
   * @param avoidsSnapshot whether even a small snapshot is worse, because it disconnects clients
   */
  findLogged(
    zxid: Zxid,
    bases: readonly Zxid[] = [],
    avoidsSnapshot: boolean = false,
  ): Promise<LoggedNeighbours | null> {
    const snapshotBytes = avoidsSnapshot ? Infinity : expectedSnapshotBytes(this.database);
    // A learner keeps a whole DIFF in memory beside its tree, whereas a snapshot takes the place of
    // the tree. Its memory is unknown, so that of this server counts.
    const maxBytes = bufferLimit(this.#ports.memory, Infinity);
    return this.#log.find(zxid, { end: this.live.window.minZxid, snapshotBytes, maxBytes, bases });
  }

  /** Returns transactions of the log, in order; see `readLogged`. */
  readLogged(range: LoggedRange): AsyncGenerator<Buffer> {
    return this.#log.read(range);
  }

  // -- log and storage ----------------------------------------------------------------------------

  #openLog(): ReplicaLog {
    const { memory } = this.#ports;
    const garbageBytes = bufferLimit(memory, Infinity);
    return new ReplicaLog(
      {
        config: this.#config,
        directories: this.#directories,
        isLogging: this.isLogging,
        lastZxid: this.database.lastProcessedZxid,
        maxQueuedBytes: bufferLimit(this.#ports.memory, MAX_LOG_QUEUE_BYTES),
      },
      {
        ...this.#ports,
        events: {
          onDurable: (zxid, { txnCount, byteCount, file }) => {
            this.#ports.stats.syncTimes.add(zxid, this.#ports.clock.monotonicMs());
            this.#listener?.onDurable(zxid);
            this.#storage.neededFiles.addLog(file);
            this.#storage.onLogged(txnCount, byteCount);
            // Each logged byte has passed through buffers, and may have replaced one of the tree.
            memory?.garbage?.onProcessed(byteCount, garbageBytes, 'if quick');
          },
          onFailed: (error) => this.#ports.onFatal(error),
          freeDiskSpace: () => this.#freeDiskSpace(),
        },
      },
    );
  }

  #maintainStorage(start: ReplicaStart): StorageMaintenance {
    return maintainStorage(start, this.#config, this.#directories, this.#ports, {
      isUncertain: () => !this.live.isCommitted,
      spareBytes: () => this.#log.diskSpace.monitor.spareBytes,
      onCut: () => this.#log.roll(),
      logged: (zxid) => this.#log.logged(zxid),
      onPurged: () => void this.#afterPurge(),
    });
  }

  /**
   * Frees disk space; called when the disk is low or full. Without a log there is nothing to
   * remove, and a checkpoint would have no log that continues from it.
   */
  #freeDiskSpace(): void {
    if (!this.#isRunning || this.isUnreadable) return;
    void this.#files.replaced.freeDiskSpace();
    if (this.isLogging && this.live.isCommitted) void this.#storage.freeDiskSpace();
  }
}

function startOf(loaded: LoadedDatabase): ReplicaStart {
  const { database, replay } = loaded;
  return { database, checkpoint: recoveredCheckpoint(loaded), replayedTxnCount: replay.txnCount };
}

function withoutCheckpoint(database: Database): ReplicaStart {
  return { database, checkpoint: null, replayedTxnCount: 0 };
}

/** Whether a server writes a log. A witness does not, and an observer need not (`syncEnabled`). */
export function isLogging(config: Config): boolean {
  const { ensemble, serverId } = config;
  if (isWitness(config)) return false;
  if (ensemble === null || ensemble.observerLogs || serverId === null) return true;
  return ensemble.quorum.servers.get(toServerId(serverId))?.role !== 'observer';
}

/**
 * Returns the zxid of the last transaction that remains if everything after `zxid` is truncated.
 * Null if it is unknown, because neither the log nor a state on disk has that zxid.
 *
 * An Apache leader that has just started sends TRUNC with the first zxid of its epoch, which is in
 * no log.
 *
 * @param checkpoint zxid of the checkpoint; null if there is none
 */
async function truncationPoint(
  zxid: Zxid,
  checkpoint: Zxid | null,
  directories: DataDirectories,
  { disk, progress }: { readonly disk: Disk; readonly progress: Progress },
): Promise<Zxid | null> {
  const { logs, snapshots } = await findDataFiles(directories, disk);
  const places = snapshots.map((file) => file.zxid);
  if (checkpoint !== null) places.push(checkpoint);
  const logged = await lastLogged(logs, zxid, reportingReads(disk, progress, 'searching'));
  if (logged !== null) places.push(logged);
  const last = places
    .filter((place) => compareInt64(place, zxid) <= 0)
    .reduce<Zxid | null>((a, b) => (a !== null && compareInt64(a, b) > 0 ? a : b), null);
  return last !== null && (zxid.lo === 0 || equalInt64(last, zxid)) ? last : null;
}
