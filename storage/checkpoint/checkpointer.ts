import type { Int64 } from 'jute-ts';
import type { Log } from '../../lib/log.ts';
import { RetryDelay } from '../../lib/retry-delay.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import { CheckpointsUnavailableError } from '../checkpoints-unavailable-error.ts';
import type { Database } from '../database.ts';
import { withJitter } from '../jitter.ts';
import type { CheckpointStore, CutEvents, LogClock } from '../ports.ts';
import { expectedSnapshotBytes } from '../snapshot/snapshot-file.ts';
import { PAUSE_MS, STEP_NODES, TimeSlices } from '../time-slices.ts';
import { NodeRecordWriter } from './checkpoint-codec.ts';
import { CheckpointWriter, NOTHING_STORED, type StoredCheckpoint } from './checkpoint-writer.ts';
import { StoreAvailability } from './store-availability.ts';

export type CheckpointerOptions = {
  /**
   * Number of transactions after which a checkpoint is made at the latest; the earliest is half of
   * it (`snapCount`).
   */
  readonly snapCount: number;
  /** The same in bytes of log (`snapSizeLimitInKb`); null if they do not matter. */
  readonly snapSizeLimitBytes: number | null;
  readonly digestEnabled: boolean;
  /** Maximum number of nodes in a slice, however little time that takes. Default 2048. */
  readonly sliceNodes?: number;
  /** Bytes that may wait for the disk; with more the checkpoint is discarded. Default 256 MiB. */
  readonly maxBacklogBytes?: number;
};

export type CheckpointerPorts = {
  readonly database: Database;
  readonly store: CheckpointStore;
  readonly clock: LogClock;
  readonly log: Log;
  /** Returns a random number, uniform in [0, 1). */
  readonly random: () => number;
  readonly events: CheckpointerEvents;
};

/** Receives the result of each checkpoint. */
export interface CheckpointerEvents extends CutEvents {
  /**
   * Returns whether a checkpoint must wait because other heavy work is in progress; `cutIfDue`
   * reports the end of it.
   */
  mustWait(checkpoint: { readonly isUrgent: boolean }): boolean;
  /** Returns whether so many bytes of logs take too much of the disk to wait for other limits. */
  crowdsDisk(logBytes: number): boolean;
  /**
   * Called after a checkpoint of the database at `zxid` is durable: older logs are not needed any
   * more.
   */
  onCheckpoint(checkpoint: Checkpoint): void;
  /** Called after a checkpoint has failed; the previous one is still valid. */
  onFailed(error: Error): void;
}

/** A durable checkpoint. */
export type Checkpoint = {
  readonly zxid: Int64;
  /** Number of nodes written and removed. */
  readonly nodeCount: number;
  readonly removedCount: number;
  /** Bytes of all records. */
  readonly byteCount: number;
  /** Time from the cut until it was durable. */
  readonly ms: number;
};

/** State after recovery. */
export type CheckpointerStart = {
  readonly stored: StoredCheckpoint;
  /** zxid of the loaded checkpoint; null if there is none. */
  readonly zxid: Int64 | null;
  /** Transactions in the log after it; they count as if they had just arrived. */
  readonly txnCount: number;
};

/**
 * With fewer than `snapCount` transactions, a checkpoint is made if the last one is this old and
 * something has changed.
 */
const MAX_AGE_MS = 10 * 60_000;
/**
 * The tree lists changed and removed nodes until the next checkpoint. Large multis can make these
 * lists much longer than the tree, within a few transactions.
 */
const MAX_EXCESS_CHANGES = 500_000;
/**
 * The work of a replay is counted in changes of nodes, and one more for each KiB. A checkpoint is
 * overdue at this multiple of the limit for transactions, which says little about large ones.
 */
const WORK = { bytes: 1024, perTxn: 5 } as const;
/**
 * Slices alone are too slow for a bulk load. After this part of the limit has been logged during a
 * checkpoint, each further unit of work makes it advance by `ratio` units.
 */
const CATCH_UP = { fromPart: 1 / 4, ratio: 4 } as const;
/** Delay after a failure; a full disk needs time. It doubles after each further failure. */
const RETRY = { firstMs: 30_000, maxMs: MAX_AGE_MS } as const;
/** Queued bytes above which the background work pauses. */
const MAX_QUEUED_BYTES = 8 << 20;
/**
 * Queued bytes above which the checkpoint is discarded: changed nodes are copied for it, and a disk
 * that hangs accepts nothing.
 */
const MAX_BACKLOG_BYTES = 256 << 20;
/**
 * The store reuses its space, but never returns it. It is oversized if it exceeds the sum of the
 * data and `extraBytes` by `ratio`. Overwrites alone take it to about three times the data.
 */
const OVERSIZE = { ratio: 5, extraBytes: 12 << 20, ratioToNew: 2.5 } as const;

/** A checkpoint in progress. */
type Run = {
  readonly writer: CheckpointWriter;
  readonly startMs: number;
  /** Approximate size of the nodes at the cut. */
  readonly dataBytes: number;
  readonly slices: TimeSlices;
  /** `#work` at the cut. */
  readonly startWork: number;
  /** False after the commit or the abort has begun. */
  isEmitting: boolean;
  readonly done: () => void;
};

/**
 * Decides when to make a checkpoint, and makes it in the background: a cut of the database, which
 * is emitted in slices into a transaction of the store. There is one at a time. After a failure the
 * next one contains everything.
 *
 * As in Apache's server, the limits are drawn at random between half and all of the configured
 * values, so that the servers of an ensemble do not write at the same time.
 */
export class Checkpointer {
  readonly #options: CheckpointerOptions;
  readonly #maxBacklogBytes: number;
  readonly #ports: CheckpointerPorts;
  readonly #records: NodeRecordWriter = new NodeRecordWriter();
  #stored: StoredCheckpoint;
  /** Time of the last checkpoint; null if there is none. */
  #zxid: Int64 | null;
  /** Transactions and bytes logged since the last cut that ended a log, and their limits. */
  #txnCount: number;
  #byteCount = 0;
  #txnLimit = 0;
  #byteLimit = 0;
  /** The work that was logged since the load, at that cut and now; see WORK. */
  #cutWork = 0;
  #work: number;
  #changeCount: number;
  /** Whether the next checkpoint is due by time, however little has changed. */
  #isOld = false;
  readonly #availability: StoreAvailability;
  readonly #retryDelay: RetryDelay = new RetryDelay(RETRY);
  /**
   * Whether the last one has failed and the delay after it has not ended, however much was written.
   */
  #isRetryPending = false;
  #run: Run | null = null;
  #timer: { cancel(): void } | null = null;
  #stopping = false;
  /** Whether no checkpoint is needed: the database is being replaced, or a stop has no time. */
  #isDiscarded = false;
  #isOversized = false;
  #oversizeRatio: number = OVERSIZE.ratio;
  /** The removal of an oversized store, while it is in progress. */
  #removal: Promise<void> | null = null;

  constructor(options: CheckpointerOptions, ports: CheckpointerPorts, start: CheckpointerStart) {
    this.#options = options;
    this.#maxBacklogBytes = options.maxBacklogBytes ?? MAX_BACKLOG_BYTES;
    this.#ports = ports;
    this.#stored = start.stored;
    this.#zxid = start.zxid;
    this.#txnCount = start.txnCount;
    this.#changeCount = ports.database.tree.totalChangeCount;
    this.#work = this.#changeCount;
    this.#availability = new StoreAvailability({
      ...ports,
      isEmpty: () => this.#stored.meta === null,
      onAvailable: () => {
        this.#isOld = this.#hasNews;
        this.cutIfDue();
      },
    });
    this.#drawLimits();
  }

  /** Starts to make checkpoints, and makes one at once if recovery found none. */
  start(): void {
    this.#availability.start();
    this.#wait(MAX_AGE_MS);
    this.#isOld = this.#zxid === null && this.#hasNews;
    this.cutIfDue();
  }

  /** Records transactions of so many bytes, which are in the log and applied. */
  onLogged(txnCount: number, byteCount: number): void {
    this.#txnCount += txnCount;
    this.#byteCount += byteCount;
    const { totalChangeCount } = this.#ports.database.tree;
    const work = totalChangeCount - this.#changeCount + byteCount / WORK.bytes;
    this.#changeCount = totalChangeCount;
    this.#work += work;
    if (this.#run !== null) this.#catchUp(this.#run, work);
    this.cutIfDue();
  }

  /** Starts a checkpoint if one is due and nothing prevents it. */
  cutIfDue(): void {
    if (this.#run !== null || this.#timer === null || this.#isRetryPending) return;
    if (!this.#mayCut) return;
    const isOverdue = this.#work - this.#cutWork > WORK.perTxn * this.#txnLimit;
    const isFull =
      isOverdue ||
      this.#txnCount > this.#txnLimit ||
      this.#byteCount > this.#byteLimit ||
      this.#ports.events.crowdsDisk(this.#byteCount);
    const isDue = isFull || this.#isOld || this.#hasExcessChanges;
    // The snapshot of a large tree takes minutes. Only an oversized store needs it to end first.
    if (!isDue || this.#ports.events.mustWait({ isUrgent: isOverdue && !this.#isOversized }))
      return;
    void this.#cut(isFull ? 'new log' : 'same log');
  }

  /**
   * Records a durable snapshot. If it has all that an oversized checkpoint has, a start does not
   * need that checkpoint, so it is removed and written anew.
   */
  onSnapshot(zxid: Int64): void {
    const isCovered = this.zxid !== null && compareInt64(this.zxid, zxid) <= 0;
    if (this.#isOversized && isCovered && this.#run === null && !this.#stopping) {
      this.#removal = this.#remove().then(() => {
        this.#removal = null;
        this.cutIfDue();
      });
    }
    this.cutIfDue();
  }

  /** Size of the store if it is oversized, else 0. See `onSnapshot`. */
  get oversizedBytes(): number {
    return this.#isOversized ? this.#ports.store.fileBytes : 0;
  }

  /** Whether a checkpoint is in progress. */
  get isRunning(): boolean {
    return this.#run !== null;
  }

  /** Whether checkpoints are possible; if not, a start has snapshots and logs only. */
  get isAvailable(): boolean {
    return this.#availability.isAvailable;
  }

  /** zxid of the last durable checkpoint; null if there is none that a start can use. */
  get zxid(): Int64 | null {
    return this.isAvailable ? this.#zxid : null;
  }

  /**
   * Makes a checkpoint after the current one, unless nothing has changed. Resolves when it is
   * complete. During a stop only the final one is made: after it the store is closed, and may be in
   * use by another server.
   */
  async checkpoint(): Promise<void> {
    while (this.#run !== null) await this.#ended;
    if (this.#mayCut && !this.#stopping) await this.#cut();
  }

  /**
   * Makes a final checkpoint, so that the next start needs no logs, and stops; without one if the
   * database is replaced by another history.
   */
  async stop(database: { readonly isDiscarded: boolean } = { isDiscarded: false }): Promise<void> {
    this.#stopping = true;
    this.#isDiscarded ||= database.isDiscarded;
    this.#timer?.cancel();
    this.#timer = null;
    await this.#availability.stop();
    if (this.#removal !== null) await this.#removal;
    while (this.#run !== null) await this.#ended;
    if (this.#mayCut && !this.#isDiscarded) await this.#cut();
    await this.#ports.store.close();
  }

  /**
   * Makes a stop end without its checkpoint, unless that is already being committed. The previous
   * checkpoint and the log have everything.
   */
  skipFinal(): void {
    this.#isDiscarded = true;
  }

  get #hasExcessChanges(): boolean {
    const { tree } = this.#ports.database;
    return tree.changedCount > tree.nodeCount + MAX_EXCESS_CHANGES;
  }

  get #mayCut(): boolean {
    return this.#hasNews && this.isAvailable && this.#removal === null;
  }

  get #hasNews(): boolean {
    const { lastTxnZxid } = this.#ports.database;
    if (compareInt64(lastTxnZxid, INT64_ZERO) <= 0) return false;
    return this.#zxid === null || !equalInt64(this.#zxid, lastTxnZxid);
  }

  #drawLimits(): void {
    const { snapCount, snapSizeLimitBytes } = this.#options;
    const { random } = this.#ports;
    this.#txnLimit = withJitter(snapCount, random);
    this.#byteLimit =
      snapSizeLimitBytes === null ? Infinity : withJitter(snapSizeLimitBytes, random);
  }

  #wait(ms: number): void {
    this.#timer?.cancel();
    this.#timer = this.#ports.clock.setTimer(ms, () => {
      this.#wait(MAX_AGE_MS);
      this.#isRetryPending = false;
      this.#isOld = this.#run === null && this.#hasNews;
      this.cutIfDue();
    });
  }

  async #remove(): Promise<void> {
    const { database, store, log } = this.#ports;
    const { path, fileBytes: bytes } = store;
    log.info({ path, bytes }, 'rebuilding the checkpoint, which is much larger than the data');
    database.forgetKeptCuts();
    this.#stored = NOTHING_STORED;
    this.#zxid = null;
    this.#isOversized = false;
    this.#isOld = true;
    try {
      await store.setAside(null);
    } catch (error) {
      // The retry removes what is left.
      const { message: problem, code = null } = error as NodeJS.ErrnoException;
      this.#availability.onUnavailable(
        new CheckpointsUnavailableError({ path, problem, code, stored: 'unknown' }),
      );
    }
  }

  // --- one checkpoint ---

  #ended: Promise<void> = Promise.resolve();

  /** A quiet server keeps its log, as Apache's does: cleanup jobs count these files. */
  #cut(log: 'new log' | 'same log' = 'new log'): Promise<void> {
    const { database, store, clock, events } = this.#ports;
    this.#isOld = false;
    if (log === 'new log') {
      this.#txnCount = 0;
      this.#byteCount = 0;
      this.#cutWork = this.#work;
      this.#drawLimits();
      events.onCut();
    }
    const startMs = clock.monotonicMs();
    const { digestEnabled, sliceNodes } = this.#options;
    const options = { digestEnabled, records: this.#records };
    const writer = new CheckpointWriter(database, store, this.#stored, options);
    const slices = new TimeSlices(clock, sliceNodes);
    slices.count(clock.monotonicMs() - startMs);
    this.#ended = new Promise((done) => {
      const dataBytes = expectedSnapshotBytes(database);
      const startWork = this.#work;
      this.#run = { writer, startMs, dataBytes, slices, startWork, isEmitting: true, done };
    });
    this.#slice();
    return this.#ended;
  }

  readonly #slice = (): void => {
    const run = this.#run;
    if (run === null) return;
    const { writer, slices } = run;
    run.isEmitting = false;
    if (this.#isDiscarded) {
      // Its memory may be needed for the next database, which is already arriving.
      const end = (): void => this.#end(run);
      writer.abort().then(end, end);
      return;
    }
    if (writer.queuedBytes > this.#maxBacklogBytes) {
      void this.#abandon(run, this.#slowDiskError());
      return;
    }
    const hasSpace = writer.queuedBytes < MAX_QUEUED_BYTES;
    if (hasSpace && slices.run((count) => writer.step(count))) {
      void this.#commit(run);
      return;
    }
    run.isEmitting = true;
    // During a stop no client waits for a reply.
    this.#ports.clock.setTimer(this.#stopping && hasSpace ? 0 : PAUSE_MS, this.#slice);
  };

  /** Makes the writers pay for `work`. They never wait for the disk of the checkpoint. */
  #catchUp({ writer, startWork, isEmitting }: Run, work: number): void {
    const freeWork = CATCH_UP.fromPart * WORK.perTxn * this.#txnLimit;
    if (!isEmitting || this.#work - startWork <= freeWork) return;
    const goal = workOf(writer) + CATCH_UP.ratio * work;
    while (workOf(writer) < goal && writer.queuedBytes < MAX_QUEUED_BYTES) {
      if (writer.step(STEP_NODES)) return;
    }
  }

  /** A follower applies transactions that a quorum has, possibly before its own log has them. */
  async #commit(run: Run): Promise<void> {
    const { clock, events, log } = this.#ports;
    const { writer } = run;
    const maxSliceMs = run.slices.maxMs;
    const { zxid } = writer.cut.facts;
    try {
      await events.logged(zxid);
    } catch (error) {
      await this.#abandon(run, error);
      return;
    }
    try {
      const stored = await writer.commit();
      this.#checkSize(run);
      this.#stored = stored;
      this.#zxid = zxid;
      this.#retryDelay.reset();
      this.#isRetryPending = false;
      this.#end(run);
      const ms = clock.monotonicMs() - run.startMs;
      const { nodeCount, removedCount, byteCount } = writer;
      log.info(
        {
          zxid: zxidToString(zxid),
          nodes: nodeCount,
          removed: removedCount,
          bytes: byteCount,
          ms: Math.round(ms),
          maxSliceMs: Math.round(maxSliceMs * 10) / 10,
        },
        'wrote a checkpoint',
      );
      events.onCheckpoint({ zxid, nodeCount, removedCount, byteCount, ms });
      if (this.#hasExcessChanges) this.cutIfDue();
    } catch (error) {
      this.#fail(run, error);
    }
  }

  #checkSize({ dataBytes }: Run): void {
    const ratio = this.#ports.store.fileBytes / (dataBytes + OVERSIZE.extraBytes);
    // ACLs and sessions can make even a new store large. It must not be rebuilt again and again.
    if (this.#stored.meta === null) {
      this.#oversizeRatio = Math.max(OVERSIZE.ratio, OVERSIZE.ratioToNew * ratio);
    }
    this.#isOversized = ratio > this.#oversizeRatio;
  }

  /** Nodes that change must be copied first, whatever the disk does. So the size is limited. */
  #slowDiskError(): Error {
    const mebibytes = this.#maxBacklogBytes >> 20;
    const { path } = this.#ports.store;
    return new Error(
      `${path}: the disk is too slow, ${mebibytes} MiB of changes were waiting to be written`,
    );
  }

  async #abandon(run: Run, why: unknown): Promise<void> {
    await run.writer.abort().then(
      () => this.#fail(run, why),
      (error: unknown) => this.#fail(run, error),
    );
  }

  #fail(run: Run, error: unknown): void {
    const { events, log } = this.#ports;
    this.#end(run);
    const problem = error instanceof Error ? error : new Error(String(error));
    if (problem instanceof CheckpointsUnavailableError) {
      this.#availability.onUnavailable(problem);
    } else {
      log.error(
        { zxid: zxidToString(run.writer.cut.facts.zxid), error: problem.message },
        'cannot write a checkpoint; no data is lost, because the previous checkpoint and the log are complete; the server retries',
      );
      this.#isRetryPending = !this.#stopping;
      if (!this.#stopping) this.#wait(this.#retryDelay.next());
    }
    events.onFailed(problem);
  }

  #end(run: Run): void {
    this.#run = null;
    run.done();
  }
}

/** Returns how much a checkpoint has written, in the unit of WORK. */
function workOf({ nodeCount, removedCount, byteCount }: CheckpointWriter): number {
  return nodeCount + removedCount + byteCount / WORK.bytes;
}
