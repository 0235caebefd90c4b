import assert from 'node:assert';
import type { Config } from '../../../config/config-type.ts';
import type { LoggedRange } from '../../../election/zab/learner-queue.ts';
import type { Log } from '../../../lib/log.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import {
  type DataDirectories,
  type DataFiles,
  findDataFiles,
} from '../../../storage/files/data-directories.ts';
import { findLogged, type LoggedNeighbours, readLogged } from '../../../storage/log/log-search.ts';
import { TxnLog } from '../../../storage/log/txn-log.ts';
import type { Disk } from '../../../storage/ports.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { ServerStats } from '../../metrics/server-stats.ts';
import type { Clock } from '../../ports.ts';
import { DiskSpaceGuard } from './disk-space-guard.ts';

/** Size of the log that a learner can receive in any case, however small the tree is. */
const MIN_LOG_SYNC_BYTES = 4 << 20;

export type ReplicaLogOptions = {
  readonly config: Config;
  readonly directories: DataDirectories;
  /** Whether transactions are logged; an observer can run without a log. */
  readonly isLogging: boolean;
  /** zxid of the last transaction that recovery has found. */
  readonly lastZxid: Zxid;
  /** Size of transactions that wait for the disk above which the log is behind. */
  readonly maxQueuedBytes: number;
};

export type ReplicaLogPorts = {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Log;
  readonly stats: ServerStats;
  readonly metrics: ServerMetrics;
  readonly events: ReplicaLogEvents;
};

export interface ReplicaLogEvents {
  /**
   * Called when everything up to `zxid` is on disk; `added` counts the transactions and bytes since
   * the last call.
   */
  onDurable(
    zxid: Zxid,
    added: { readonly txnCount: number; readonly byteCount: number; readonly file: Zxid },
  ): void;
  /** Called when the log cannot be written. */
  onFailed(error: Error): void;
  /** Called when the disk is low or full. */
  freeDiskSpace(): void;
}

/**
 * Log of a server's history: its last zxid, and how much of it is on disk. It can be paused while
 * the files are changed, and then continue after another zxid.
 */
export class ReplicaLog {
  readonly diskSpace: DiskSpaceGuard;
  readonly #options: ReplicaLogOptions;
  readonly #ports: ReplicaLogPorts;
  #txnLog: TxnLog;
  #lastZxid: Zxid;
  #lastDurable: Zxid;
  #isFlushScheduled = false;
  #isEnding = false;
  #isChangingFiles = false;
  /** Whether the log was closed without everything that had been added. */
  #hasAbandoned = false;
  #progressWaiters: (() => void)[] = [];

  constructor(options: ReplicaLogOptions, ports: ReplicaLogPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#lastZxid = options.lastZxid;
    this.#lastDurable = options.lastZxid;
    const { config, directories } = options;
    this.diskSpace = new DiskSpaceGuard(
      { config, logDir: directories.logDir },
      { ...ports, freeDiskSpace: () => ports.events.freeDiskSpace() },
    );
    this.#txnLog = this.#open();
  }

  /** zxid of the last transaction. */
  get lastZxid(): Zxid {
    return this.#lastZxid;
  }

  /** zxid of the last transaction on disk. */
  get lastDurable(): Zxid {
    return this.#lastDurable;
  }

  /** Time for which the log has been waiting for free disk space, in ms; 0 if it does not wait. */
  get pausedMs(): number {
    return this.#txnLog.pausedMs;
  }

  get isBehind(): boolean {
    return this.#txnLog.queuedBytes > this.#options.maxQueuedBytes;
  }

  /**
   * Adds a transaction and copies its bytes. Everything that is added in one turn is written at the
   * end of the turn, in one write.
   */
  append(zxid: Zxid, txn: Uint8Array): void {
    assert(!this.#isChangingFiles, 'nothing may be added while the files are changed');
    this.#lastZxid = zxid;
    if (!this.#options.isLogging) {
      this.#lastDurable = zxid;
      return;
    }
    this.#txnLog.append(zxid, txn);
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#ports.clock.afterTurn(() => {
      this.#isFlushScheduled = false;
      this.#txnLog.flush();
    });
  }

  /** Starts a new file with the next transaction. */
  roll(): void {
    this.#txnLog.roll();
  }

  /** Resolves when everything that was added before this call is on disk. */
  async settled(): Promise<void> {
    const last = this.#lastZxid;
    while (compareInt64(this.#lastDurable, last) < 0) await this.#nextProgress();
  }

  /**
   * Resolves when everything up to `zxid` is on disk.
   *
   * @throws if that will not happen, because the log is closed and its disk is full
   */
  async logged(zxid: Zxid): Promise<void> {
    while (compareInt64(this.#lastDurable, zxid) < 0) {
      const isPausedForGood = this.#isEnding && this.pausedMs > 0;
      if (this.#hasAbandoned || isPausedForGood)
        throw new Error('the disk of the transaction log is full');
      await this.#nextProgress();
    }
  }

  // -- pause and close ----------------------------------------------------------------------------

  /** Whether the files are being changed. */
  get isChangingFiles(): boolean {
    return this.#isChangingFiles;
  }

  /**
   * Writes what was added and closes the file, so that the files can be changed; `resume` must
   * follow.
   */
  pause(): Promise<void> {
    this.#isChangingFiles = true;
    return this.#txnLog.close('stay locked');
  }

  /** Continues after a pause. The history on disk now ends with `zxid`. */
  resume(zxid: Zxid): void {
    assert(this.#isChangingFiles, 'a log must be closed before another one is opened');
    this.#isChangingFiles = false;
    this.#lastZxid = zxid;
    this.#lastDurable = zxid;
    this.#txnLog = this.#open();
    this.#reportProgress();
  }

  /**
   * Called when nothing more will be added. Waiting calls of `logged` fail if there is no free disk
   * space, because there may never be any.
   */
  end(): void {
    this.#isEnding = true;
    this.diskSpace.monitor.stop();
    this.#reportProgress();
  }

  /** Writes what was added, and closes the file; see `TxnLog.close`. */
  close(lock: 'unlock' | 'stay locked', maxHoldMs: number): Promise<void> {
    return this.#txnLog.close(lock, maxHoldMs);
  }

  // -- for learners -------------------------------------------------------------------------------

  /**
   * Searches for a zxid; see `ReplicaStore.findLogged`.
   *
   * @param options `end`: zxid up to which the log must be complete; null for its last transaction.
   *   `maxBytes`: size of the transactions that is never exceeded, whatever is configured
   */
  async find(
    zxid: Zxid,
    {
      end,
      snapshotBytes,
      maxBytes,
      bases,
    }: {
      readonly end: Zxid | null;
      readonly bases: readonly Zxid[];
      readonly snapshotBytes: number;
      readonly maxBytes: number;
    },
  ): Promise<LoggedNeighbours | null> {
    const factor = this.#options.config.ensemble?.snapshotSizeFactor ?? null;
    if (factor === null) return null;
    // 0 means that there is no limit (ZKDatabase.getProposalsFromTxnLog).
    const configuredBytes =
      factor === 0 ? Infinity : Math.max(MIN_LOG_SYNC_BYTES, factor * snapshotBytes);
    const limitBytes = Math.min(configuredBytes, maxBytes);
    const last = end ?? this.#lastZxid;
    const { logs, snapshots } = await this.#files();
    const zxids = [...snapshots.map((snapshot) => snapshot.zxid), ...bases];
    return findLogged(zxid, { logs, snapshots: zxids, last, limitBytes }, this.#ports.disk);
  }

  /** Yields transactions in order; see `readLogged`. */
  async *read(range: LoggedRange): AsyncGenerator<Buffer> {
    const { logs } = await this.#files();
    yield* readLogged(logs, range, this.#ports.disk);
  }

  async #files(): Promise<DataFiles> {
    await this.settled();
    return findDataFiles(this.#options.directories, this.#ports.disk);
  }

  // -----------------------------------------------------------------------------------------------

  /** Resolves after the next event of the log. */
  #nextProgress(): Promise<void> {
    return new Promise((resolve) => this.#progressWaiters.push(resolve));
  }

  #reportProgress(): void {
    const waiting = this.#progressWaiters;
    this.#progressWaiters = [];
    for (const resolve of waiting) resolve();
  }

  #onDurable(zxid: Zxid): void {
    const { lastSyncMs, lastBatchTxnCount, lastBatchByteCount, lastBatchFile } = this.#txnLog.stats;
    const { metrics, events } = this.#ports;
    this.#lastDurable = zxid;
    metrics.fsynctime.add(lastSyncMs);
    metrics.okapi_fsync_seconds.add(lastSyncMs / 1000);
    metrics.sync_processor_batch_size.add(lastBatchTxnCount);
    events.onDurable(zxid, {
      txnCount: lastBatchTxnCount,
      byteCount: lastBatchByteCount,
      file: lastBatchFile,
    });
    this.diskSpace.monitor.onLogged(lastBatchByteCount);
    this.#reportProgress();
  }

  #open(): TxnLog {
    const { config, directories } = this.#options;
    const { disk, clock, log, stats, events } = this.#ports;
    const dir = directories.logDir;
    this.#hasAbandoned = false;
    return new TxnLog(
      {
        dir,
        preAllocBytes: config.preAllocBytes,
        sizeLimitBytes: config.txnLogSizeLimitBytes,
        forceSync: config.forceSync,
        get fsyncWarningMs() {
          return config.fsyncWarningMs;
        },
        get maxBatchCount() {
          return config.maxBatchCount;
        },
        get flushDelayMs() {
          return config.flushDelayMs;
        },
        get maxWriteQueuePollMs() {
          return config.maxWriteQueuePollMs;
        },
      },
      {
        disk,
        clock,
        events: {
          onDurable: (zxid) => this.#onDurable(zxid),
          onFailed: (error) => events.onFailed(error),
          onPaused: (error) => {
            this.diskSpace.onPaused(error);
            this.#reportProgress();
          },
          onResumed: (ms) => this.diskSpace.onResumed(ms),
          onAbandoned: (txns) => {
            this.#hasAbandoned = true;
            this.diskSpace.onAbandoned(txns);
            this.#reportProgress();
          },
          onSlowSync: (ms, fileBytes) => {
            stats.slowSyncCount += 1;
            log.warn({ ms: Math.round(ms), fileBytes }, 'slow sync of the transaction log');
          },
          onRoll: (file) =>
            log.info({ file: `${dir}/${file}` }, 'started a new file of the transaction log'),
        },
      },
    );
  }
}
