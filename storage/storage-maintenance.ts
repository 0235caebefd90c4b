import {
  type Checkpoint,
  Checkpointer,
  type CheckpointerOptions,
  type CheckpointerStart,
} from './checkpoint/checkpointer.ts';
import { unlockDirectory } from './disk/disk-promises.ts';
import type { DataDirectories } from './files/data-directories.ts';
import type { CheckpointStore, CutEvents } from './ports.ts';
import type { NeededFiles } from './retention/needed-files.ts';
import { type Purged, Purger, type PurgerOptions } from './retention/purge.ts';
import { MINIMUM_RULE, type RetentionRule } from './retention/retention.ts';
import type { SnapshotFile } from './snapshot/snapshot-file.ts';
import {
  Snapshotter,
  type SnapshotterOptions,
  type SnapshotterPorts,
  type WrittenSnapshot,
} from './snapshotter.ts';

export type StorageMaintenanceOptions = PurgerOptions & {
  readonly directories: DataDirectories;
  readonly checkpoints: CheckpointerOptions;
  readonly snapshots: Omit<SnapshotterOptions, 'directories' | 'snapCount' | 'replayedTxnCount'>;
  readonly retention: RetentionRule;
  /** Interval between regular purges, in ms (`autopurge.purgeInterval`); null to never purge. */
  readonly purgeIntervalMs: number | null;
};

export type StorageMaintenancePorts = Omit<SnapshotterPorts, 'events'> & {
  /** Store of the checkpoints; null to make none. */
  readonly store: CheckpointStore | null;
  readonly events: StorageMaintenanceEvents;
};

export interface StorageMaintenanceEvents extends CutEvents {
  /**
   * Returns whether the database may contain transactions that will be truncated. If so, no state
   * of it is written to disk.
   */
  isUncertain(): boolean;
  /** Returns how many bytes can be written before disk space is low. */
  spareBytes(): number;
  onCheckpoint(checkpoint: Checkpoint): void;
  onSnapshot(snapshot: WrittenSnapshot): void;
  onCheckpointFailed(error: Error): void;
  onSnapshotFailed(error: Error): void;
  /** Called after unneeded files were removed. */
  onPurged(purged: Purged): void;
}

/** Maximum delay of a timer in Node.js, in ms. A longer one would fire at once. */
const MAX_TIMER_MS = 0x7fff_ffff;
/** Interval between checks whether the history must yield to a disk that fills up, in ms. */
const SPACE_CHECK_MS = 1000;
/**
 * Parts of the spare disk space that logs may take before a snapshot or a checkpoint allows them to
 * be purged. With three snapshots, the logs of up to five such intervals exist.
 */
const LOG_SHARE = { snapshot: 1 / 16, checkpoint: 1 / 6 } as const;
/** Smaller logs never crowd a disk, so that a nearly full one does not cause constant work. */
const MIN_CROWDING_BYTES = 64 << 20;

/**
 * Maintains the files on disk besides the log while the server is running. It makes checkpoints for
 * the next start, writes snapshot files for Apache's servers, for backups and in case the
 * checkpoint is damaged, and removes older files that are no longer needed. Only an overdue
 * checkpoint runs beside a snapshot.
 */
export class StorageMaintenance {
  readonly checkpointer: Checkpointer | null;
  readonly #snapshotter: Snapshotter;
  readonly #purger: Purger;
  readonly #options: StorageMaintenanceOptions;
  readonly #ports: StorageMaintenancePorts;
  #purgeTimer: { cancel(): void } | null = null;
  #spaceTimer: { cancel(): void } | null = null;
  #isFreeingDiskSpace = false;

  constructor(
    options: StorageMaintenanceOptions,
    ports: StorageMaintenancePorts,
    checkpoint: CheckpointerStart,
  ) {
    this.#options = options;
    this.#ports = ports;
    this.checkpointer = this.#makeCheckpointer(checkpoint);
    this.#snapshotter = this.#makeSnapshotter(checkpoint.txnCount);
    this.#purger = new Purger(options.directories, ports, options);
  }

  /** The files that have the data. The owner of the log reports its changes to them. */
  get neededFiles(): NeededFiles {
    return this.#snapshotter.files;
  }

  /** Starts checkpoints, snapshots and purges. */
  start(): void {
    this.checkpointer?.start();
    this.#snapshotter.start();
    if (this.#options.purgeIntervalMs !== null) this.#purgeAfter(0);
  }

  /** Resolves when there is a snapshot from which the logs continue, or after a stop. */
  hasSnapshot(): Promise<void> {
    return this.#snapshotter.ready();
  }

  /**
   * Writes a snapshot now, for a copy of the data.
   *
   * @throws the disk's errors; an error if the database may contain transactions that will be
   *   truncated
   */
  async snapshotNow(): Promise<SnapshotFile> {
    if (this.#ports.events.isUncertain() || !this.#ports.database.isConsistent) {
      throw new Error('the data is not known to be committed yet; try again soon');
    }
    return this.#snapshotter.snapshotNow();
  }

  /** Records `txnCount` transactions with `byteCount` bytes, in the log and applied. */
  onLogged(txnCount: number, byteCount: number): void {
    this.checkpointer?.onLogged(txnCount, byteCount);
    this.#snapshotter.onLogged(txnCount, byteCount);
  }

  /**
   * Frees disk space by removing everything that the server does not need: all snapshots except the
   * newest, and the logs before it. If logs are kept only for an old checkpoint or snapshot, it
   * makes a new one, provided that this frees more space than it takes. If purging is disabled, it
   * only makes a checkpoint. Has no effect while it is already running.
   */
  async freeDiskSpace(): Promise<void> {
    if (this.#isFreeingDiskSpace || !this.#ports.database.isConsistent) return;
    this.#isFreeingDiskSpace = true;
    try {
      await this.#purge(MINIMUM_RULE);
      await this.checkpointer?.checkpoint();
      if (this.#options.purgeIntervalMs !== null) await this.#snapshotter.snapshotToFreeDiskSpace();
      await this.#purge(MINIMUM_RULE);
    } catch (error) {
      this.#ports.log.warn({ error: String(error) }, 'cannot free disk space');
    } finally {
      this.#isFreeingDiskSpace = false;
    }
  }

  /** Makes a checkpoint, unless that must wait, so that little is left to do for `stop`. */
  async prepareStop(): Promise<void> {
    const { database, events } = this.#ports;
    if (!database.isConsistent || events.isUncertain() || this.#snapshotter.isRunning) return;
    await this.checkpointer?.checkpoint();
  }

  /**
   * Makes a final checkpoint, so that the next start needs no logs, and stops everything else.
   * Unlocks the directory of the snapshots if that is separate; the transaction log unlocks its
   * own. Makes no checkpoint if the database contains parts of later transactions, or transactions
   * that may be truncated; the log contains everything in that case.
   */
  async stop(): Promise<void> {
    const { database, events } = this.#ports;
    await this.#end({ isDiscarded: !database.isConsistent || events.isUncertain() });
    const { logDir, snapDir } = this.#options.directories;
    if (snapDir !== logDir) await unlockDirectory(this.#ports.disk, snapDir);
  }

  /**
   * Stops without a final checkpoint, because the database will be replaced and gets another
   * keeper.
   */
  abort(): Promise<void> {
    return this.#end({ isDiscarded: true });
  }

  async #end(database: { readonly isDiscarded: boolean }): Promise<void> {
    this.#purgeTimer?.cancel();
    this.#purgeTimer = null;
    this.#spaceTimer?.cancel();
    const purged = this.#purger.stop();
    await this.#snapshotter.stop();
    await this.checkpointer?.stop(database);
    if (!database.isDiscarded) await this.#snapshotter.repair();
    await purged;
  }

  async #purge(rule: RetentionRule = this.#options.retention): Promise<void> {
    if (this.#options.purgeIntervalMs === null) return;
    const purged = await this.#purger.purge(rule, this.checkpointer?.zxid ?? null);
    if (purged.fileCount > 0) this.#ports.events.onPurged(purged);
    this.#checkSpaceLater();
  }

  #crowdsDisk(logBytes: number, share: number): boolean {
    if (logBytes <= MIN_CROWDING_BYTES || this.#options.purgeIntervalMs === null) return false;
    return logBytes > this.#ports.events.spareBytes() * share;
  }

  /** An oversized checkpoint is rebuilt after the next snapshot, which a quiet server lacks. */
  #snapshotIfOversized(): void {
    const bytes = this.checkpointer?.oversizedBytes ?? 0;
    if (bytes === 0 || this.#snapshotter.isRunning) return;
    this.#snapshotter.snapshotToFreeDiskSpace(bytes).catch((error: unknown) => {
      this.#ports.log.warn({ error: String(error) }, 'cannot free disk space');
    });
  }

  #checkSpaceLater(): void {
    this.#spaceTimer?.cancel();
    if (this.#purgeTimer === null || !this.#purger.hasHistoryFiles) return;
    this.#spaceTimer = this.#ports.clock.setTimer(SPACE_CHECK_MS, async () => {
      if (await this.#purger.mustYield(this.#options.retention)) await this.#purge();
      else this.#checkSpaceLater();
    });
  }

  #purgeAfter(ms: number): void {
    const { purgeIntervalMs } = this.#options;
    this.#purgeTimer = this.#ports.clock.setTimer(Math.min(ms, MAX_TIMER_MS), () => {
      this.#purgeAfter(purgeIntervalMs ?? MAX_TIMER_MS);
      void this.#purge();
    });
  }

  #makeCheckpointer(start: CheckpointerStart): Checkpointer | null {
    const { store, events } = this.#ports;
    if (store === null) return null;
    return new Checkpointer(
      this.#options.checkpoints,
      {
        ...this.#ports,
        store,
        events: {
          mustWait: ({ isUrgent }) =>
            (this.#snapshotter.isRunning && !isUrgent) || events.isUncertain(),
          crowdsDisk: (bytes) => this.#crowdsDisk(bytes, LOG_SHARE.checkpoint),
          onCut: () => events.onCut(),
          logged: (zxid) => events.logged(zxid),
          onCheckpoint: (checkpoint) => {
            events.onCheckpoint(checkpoint);
            this.#snapshotter.snapshotIfDue();
            this.#snapshotIfOversized();
            void this.#purge();
          },
          onFailed: (error) => {
            events.onCheckpointFailed(error);
            this.#snapshotter.snapshotIfDue();
          },
        },
      },
      start,
    );
  }

  #makeSnapshotter(replayedTxnCount: number): Snapshotter {
    const { events } = this.#ports;
    const { directories, snapshots, checkpoints } = this.#options;
    const { snapCount } = checkpoints;
    return new Snapshotter(
      { ...snapshots, directories, snapCount, replayedTxnCount },
      {
        ...this.#ports,
        events: {
          mustWait: () => this.checkpointer?.isRunning === true || events.isUncertain(),
          spareBytes: () => events.spareBytes(),
          crowdsDisk: (bytes) => this.#crowdsDisk(bytes, LOG_SHARE.snapshot),
          hasCheckpoints: () => this.checkpointer?.isAvailable === true,
          onCut: () => events.onCut(),
          logged: (zxid) => events.logged(zxid),
          onSnapshot: (snapshot) => {
            events.onSnapshot(snapshot);
            this.checkpointer?.onSnapshot(snapshot.zxid);
            this.#snapshotIfOversized();
            void this.#purge();
          },
          onFailed: (error) => {
            events.onSnapshotFailed(error);
            this.checkpointer?.cutIfDue();
          },
        },
      },
    );
  }
}
