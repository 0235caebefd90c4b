import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { isTemporary } from '../disk/disk-full.ts';
import { logFileName } from '../files/log-file-name.ts';
import type { Disk, Done, LogClock } from '../ports.ts';
import { DiskFullRetry, type DiskFullRetryEvents } from './disk-full-retry.ts';
import { TxnLogBatch } from './txn-log-batch.ts';
import { MAX_ZEROS_BYTES, TxnLogFile, type TxnLogFileOptions } from './txn-log-file.ts';
import { ENTRY_OVERHEAD_BYTES, LOG_HEADER_BYTES } from './txn-log-format.ts';

export type TxnLogOptions = TxnLogFileOptions & {
  /** Size in bytes above which a new file is started; null for no limit. */
  readonly sizeLimitBytes: number | null;
  /** Time to make a batch durable, in ms, above which `onSlowSync` is called. */
  readonly fsyncWarningMs: number;
  /**
   * Number of transactions at which a batch is full: it is written without delay, and another one
   * is started. Null for no limit.
   */
  readonly maxBatchCount: number | null;
  /**
   * Maximum time for which a batch waits for more transactions, in ms since the end of the last
   * write; 0 to write at once.
   */
  readonly flushDelayMs: number;
  /** Maximum time to wait for one more transaction while a batch is delayed, in ms. */
  readonly maxWriteQueuePollMs: number;
};

export type TxnLogPorts = {
  readonly disk: Disk;
  readonly clock: LogClock;
  readonly events: TxnLogEvents;
};

/**
 * Called in the order in which the events happen on disk. Handlers may append, flush, roll and
 * close.
 */
export interface TxnLogEvents extends DiskFullRetryEvents {
  /**
   * All transactions up to and including `zxid` survive a crash of the process, and with
   * `forceSync` also of the machine. Ascending.
   */
  onDurable(zxid: Int64): void;
  /**
   * A file could not be opened, written or synced. Called once; nothing becomes durable afterwards.
   */
  onFailed(error: Error): void;
  /**
   * The log was closed while the disk was full. These transactions were not written and never
   * reported as durable.
   */
  onAbandoned(txns: AbandonedTxns): void;
  /**
   * A batch took `ms` to become durable, which is above the threshold. The file then had
   * `fileBytes` bytes.
   */
  onSlowSync(ms: number, fileBytes: number): void;
  /** A new file was started; `name` is without the directory. */
  onRoll(name: string): void;
}

/** Transactions that were appended but not written. */
export type AbandonedTxns = {
  readonly count: number;
  readonly firstZxid: Int64;
  readonly lastZxid: Int64;
};

/** Facts about the last durable batch. Only the log may change them. */
export class TxnLogStats {
  lastBatchTxnCount: number = 0;
  lastBatchByteCount: number = 0;
  /** zxid in the name of its file. */
  lastBatchFile: Int64 = INT64_MINUS_ONE;
  /** Time from the start of its write until it was durable, in ms. */
  lastSyncMs: number = 0;
}

/**
 * Maximum size of the entries in a batch, in bytes. A larger transaction gets a batch of its own.
 */
const MAX_BATCH_BYTES = 1 << 20;
const SLAB_BYTES = LOG_HEADER_BYTES + MAX_BATCH_BYTES + MAX_ZEROS_BYTES;
/**
 * Maximum number of unused batches kept. Short transactions need two or three, but long ones fill
 * several in a turn, and new batches make V8 collect the whole heap sooner. While the disk is slow
 * there are more batches, which are released afterwards.
 */
const SPARE_SLABS = 8;
/**
 * Time for which `close` waits for free disk space, in ms. Shorter than the time after which
 * service managers kill a process.
 */
const CLOSE_HOLD_MS = 5000;

/**
 * The transaction log. Transactions are appended in memory and written in batches: while one batch
 * is written, the next one is filled.
 *
 * Transactions are appended in ascending order of their zxids and become durable in that order. A
 * file is created when its first transaction is written, and is named after it. Existing files are
 * never written to.
 *
 * The log keeps everything that waits for a slow disk in memory and rejects nothing. So the caller
 * must limit what it appends by `queuedBytes`. A full disk is treated like a slow one: see
 * DiskFullRetry.
 */
export class TxnLog {
  readonly stats: TxnLogStats = new TxnLogStats();
  readonly #options: TxnLogOptions;
  readonly #disk: Disk;
  readonly #clock: LogClock;
  readonly #events: TxnLogEvents;
  readonly #hold: DiskFullRetry;

  /** Full batches in order. The batch that is being filled comes after them. */
  readonly #full: TxnLogBatch[] = [];
  #gathering: TxnLogBatch | null = null;
  #inFlight: TxnLogBatch | null = null;
  readonly #spares: TxnLogBatch[] = [];
  #queuedBytes = 0;
  #lastZxid: Int64 = INT64_MINUS_ONE;
  #rollRequested = false;
  #file: TxnLogFile | null = null;
  #fileZxid: Int64 = INT64_MINUS_ONE;

  #writeStartMs = 0;
  #lastFlushMs: number;
  #appendedSinceFlush = false;
  #flushAtMs = 0;
  #timer: { cancel(): void } | null = null;

  #failure: Error | null = null;
  #closing = false;
  #staysLocked = false;
  #onClosed: (() => void) | null = null;

  constructor(options: TxnLogOptions, ports: TxnLogPorts) {
    this.#options = options;
    this.#disk = ports.disk;
    this.#clock = ports.clock;
    this.#events = ports.events;
    this.#lastFlushMs = ports.clock.monotonicMs();
    this.#hold = new DiskFullRetry(ports.clock, ports.events);
  }

  get #maxBatchCount(): number {
    return this.#options.maxBatchCount ?? Number.POSITIVE_INFINITY;
  }

  /** Size of the entries that are not durable yet, in bytes. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /** Time for which the log has been waiting for free disk space, in ms; 0 if it is not waiting. */
  get pausedMs(): number {
    const { sinceMs } = this.#hold;
    return sinceMs === null ? 0 : this.#clock.monotonicMs() - sinceMs;
  }

  /** Size of the header and entries in the current file, in bytes; 0 if there is no file. */
  get currentFileBytes(): number {
    return this.#file?.position ?? 0;
  }

  /**
   * Appends an encoded transaction; its bytes are copied. It is written after the next `flush`, or
   * at once if it fills its batch.
   *
   * @param zxid the zxid in the txn's header; must be larger than the previous one.
   */
  append(zxid: Int64, txn: Uint8Array): void {
    assert(!this.#closing, 'a log must be open to be appended to');
    assert(
      txn.length > 0,
      'a txn must have bytes: an empty entry would be read as the end of the log',
    );
    assert(compareInt64(zxid, this.#lastZxid) > 0, 'zxids must be appended in ascending order');
    if (this.#failure !== null) return;
    this.#lastZxid = zxid;
    const entryBytes = txn.length + ENTRY_OVERHEAD_BYTES;
    const batch = this.#batchWithSpace(entryBytes);
    batch.append(zxid, txn);
    this.#queuedBytes += entryBytes;
    this.#appendedSinceFlush = true;
    if (batch.count >= this.#maxBatchCount) this.#startIfDue();
  }

  /**
   * Marks the end of a series of appends. The log writes them as soon as no other write is in
   * flight or, with a `flushDelayMs`, when they have waited long enough. Must be called at the end
   * of every turn of the event loop that appended.
   */
  flush(): void {
    this.#startIfDue();
  }

  /** Starts a new file with the next transaction. */
  roll(): void {
    this.#rollRequested = true;
  }

  /**
   * Writes what was appended, closes the file, and unlocks the directory unless this server keeps
   * using its logs. Resolves afterwards, also after a failure. If the disk is full, it waits for
   * some seconds, `maxHoldMs` at most, then discards what is not written and reports it to
   * `onAbandoned`.
   */
  close(lock: 'unlock' | 'stay locked' = 'unlock', maxHoldMs: number = Infinity): Promise<void> {
    assert(!this.#closing, 'a log must be closed only once');
    this.#closing = true;
    this.#staysLocked = lock === 'stay locked';
    this.#hold.limit(Math.min(CLOSE_HOLD_MS, maxHoldMs));
    return new Promise((resolve) => {
      this.#onClosed = resolve;
      this.#startIfDue();
      this.#closeIfIdle();
    });
  }

  // -- batches ----------------------------------------------------------------------------------

  #batchWithSpace(entryBytes: number): TxnLogBatch {
    const current = this.#gathering;
    if (current !== null) {
      const room = MAX_BATCH_BYTES - current.entryBytes;
      if (current.count < this.#maxBatchCount && entryBytes <= room && !this.#rollRequested) {
        return current;
      }
      this.#full.push(current);
    }
    const batch = this.#emptyBatch(entryBytes);
    batch.startsFile = this.#rollRequested;
    this.#rollRequested = false;
    this.#gathering = batch;
    return batch;
  }

  #emptyBatch(entryBytes: number): TxnLogBatch {
    if (entryBytes > MAX_BATCH_BYTES) return new TxnLogBatch(LOG_HEADER_BYTES + entryBytes);
    return this.#spares.pop() ?? new TxnLogBatch(SLAB_BYTES);
  }

  #recycle(batch: TxnLogBatch): void {
    if (batch.bytes.length !== SLAB_BYTES || this.#spares.length >= SPARE_SLABS) return;
    batch.clear();
    this.#spares.push(batch);
  }

  /**
   * Starts the next write, unless there is nothing to write, a write is in flight, or the batch
   * must wait.
   */
  #startIfDue(): void {
    if (this.#inFlight !== null || this.#failure !== null) return;
    if (this.#full.length === 0 && this.#gathering === null) return;
    if (this.#mustWait()) return;
    this.#timer?.cancel();
    this.#timer = null;
    let batch = this.#full.shift() ?? null;
    if (batch === null) {
      batch = this.#gathering;
      this.#gathering = null;
    }
    if (batch !== null) this.#start(batch);
  }

  /**
   * Returns whether the next batch must wait for more transactions; if so, sets the timer. As in
   * Apache's SyncRequestProcessor, a batch is written when it is full, when `flushDelay` has passed
   * since the last write, or when no transaction was added for `maxWriteQueuePollTime`.
   */
  #mustWait(): boolean {
    const { flushDelayMs, maxWriteQueuePollMs } = this.#options;
    if (flushDelayMs <= 0 || this.#closing || this.#full.length > 0) return false;
    if (this.#gathering !== null && this.#gathering.count >= this.#maxBatchCount) return false;
    const nowMs = this.#clock.monotonicMs();
    if (this.#appendedSinceFlush) {
      this.#appendedSinceFlush = false;
      const delayEndMs = this.#lastFlushMs + flushDelayMs;
      this.#flushAtMs = Math.min(nowMs + maxWriteQueuePollMs, delayEndMs);
    }
    const waitMs = this.#flushAtMs - nowMs;
    if (waitMs <= 0) return false;
    this.#timer ??= this.#clock.setTimer(waitMs, this.#onTimer);
    return true;
  }

  readonly #onTimer = (): void => {
    this.#timer = null;
    this.#startIfDue();
  };

  // -- the write in flight ----------------------------------------------------------------------

  #start(batch: TxnLogBatch): void {
    this.#inFlight = batch;
    this.#writeStartMs = this.#clock.monotonicMs();
    const file = this.#file;
    const { sizeLimitBytes } = this.#options;
    if (file === null) {
      this.#startFile(batch);
      return;
    }
    // deviates: Apache's server compares the preallocated size. With a limit below `preAllocSize`,
    // it starts a new file with each sync.
    const isTooLong = sizeLimitBytes !== null && file.position > sizeLimitBytes;
    if (!batch.startsFile && !isTooLong) {
      file.write(batch, this.#onWritten);
      return;
    }
    file.close((error) => {
      this.#file = null;
      this.#hold.end();
      if (error === null) this.#startFile(batch);
      else this.#fail(error);
    });
  }

  #startFile(batch: TxnLogBatch): void {
    this.#file = new TxnLogFile(this.#options, this.#disk, this.#hold);
    this.#fileZxid = batch.firstZxid;
    this.#file.write(batch, this.#onWritten);
    this.#events.onRoll(logFileName(batch.firstZxid));
  }

  readonly #onWritten: Done = (error) => {
    if (error !== null) {
      if (this.#closing && isTemporary(error)) this.#abandon();
      else this.#fail(error);
      return;
    }
    const batch = this.#inFlight;
    assert(batch !== null, 'a completion must belong to the batch in flight');
    const zxid = batch.lastZxid;
    this.#inFlight = null;
    this.#lastFlushMs = this.#clock.monotonicMs();
    // Time spent waiting for free space does not count as slow.
    const startMs = Math.max(this.#writeStartMs, this.#hold.lastTryMs);
    const isSlow = this.#count(batch, this.#lastFlushMs - startMs);
    this.#hold.end();
    this.#recycle(batch);
    const fileBytes = this.currentFileBytes;
    // Start the next write before calling the handlers, so that the disk is not idle meanwhile.
    this.#startIfDue();
    if (isSlow) this.#events.onSlowSync(this.stats.lastSyncMs, fileBytes);
    this.#events.onDurable(zxid);
    this.#closeIfIdle();
  };

  #count(batch: TxnLogBatch, syncMs: number): boolean {
    const { stats } = this;
    stats.lastBatchTxnCount = batch.count;
    stats.lastBatchByteCount = batch.entryBytes;
    stats.lastBatchFile = this.#fileZxid;
    stats.lastSyncMs = syncMs;
    this.#queuedBytes -= batch.entryBytes;
    return this.#options.forceSync && syncMs > this.#options.fsyncWarningMs;
  }

  // -- closing and failure ----------------------------------------------------------------------

  #fail(error: Error): void {
    if (this.#failure !== null) return;
    this.#failure = error;
    this.#drop();
    this.#events.onFailed(error);
    this.#closeIfIdle();
  }

  /**
   * Discards the transactions that do not fit on a full disk. The file ends after the last
   * acknowledged batch.
   */
  #abandon(): void {
    let count = this.#gathering?.count ?? 0;
    for (const batch of this.#full) count += batch.count;
    const first = this.#inFlight;
    assert(first !== null, 'the discarded batches must be the one in flight and all after it');
    this.#events.onAbandoned({
      count: count + first.count,
      firstZxid: first.firstZxid,
      lastZxid: this.#lastZxid,
    });
    this.#drop();
    this.#closeIfIdle();
  }

  #drop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#inFlight = null;
    this.#gathering = null;
    this.#full.length = 0;
    this.#spares.length = 0;
  }

  #closeIfIdle(): void {
    const onClosed = this.#onClosed;
    if (onClosed === null || this.#inFlight !== null) return;
    this.#onClosed = null;
    const file = this.#file;
    this.#file = null;
    if (file === null) {
      this.#unlock(onClosed);
      return;
    }
    file.close((error) => {
      if (error !== null) this.#fail(error);
      this.#unlock(onClosed);
    });
  }

  #unlock(onClosed: () => void): void {
    if (this.#staysLocked) onClosed();
    else this.#disk.unlockDirectory(this.#options.dir, onClosed);
  }
}
