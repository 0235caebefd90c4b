import type { DiskSpace, StoragePorts } from '../ports.ts';

export type DiskSpaceMonitorOptions = {
  /** The directories that grow. Each may be on its own file system. */
  readonly dirs: readonly string[];
  /**
   * Number of free bytes below which disk space is low; 0 to disable the check; null for
   * `defaultLowWaterBytes`.
   */
  readonly lowWaterBytes: number | null;
};

export type DiskSpaceMonitorPorts = StoragePorts & { readonly events: DiskSpaceEvents };

export interface DiskSpaceEvents {
  /**
   * Disk space is low and should be freed. Called when it becomes low, and every 10 s while it
   * stays low.
   */
  onLow(): void;
}

/** Free space of a disk, and its limit. */
export type DiskLevel = {
  readonly dir: string;
  readonly freeBytes: number;
  /** Disk space is low if less than this is free, in bytes. */
  readonly lowWaterBytes: number;
};

/**
 * Reserve for the writes that continue after clients can no longer add data: transactions that
 * shrink the tree, a log file, and the changes of a checkpoint. It does not include a snapshot
 * file, because none is started then.
 */
const DEFAULT_LOW_WATER_BYTES = 128 << 20;
/** Maximum part of the disk for the reserve, so that a small disk does not always count as full. */
const DEFAULT_LOW_WATER_PART = 0.05;
/**
 * Disk space counts as low until this factor of the limit is free, so that the state does not
 * change with each deletion and creation.
 */
export const RESUME_FACTOR = 1.25;
/** Interval between checks, in ms. Needed because other processes also use the disk. */
const LOOK_MS = 1000;
/**
 * Interval between calls of `onLow`, in ms. One call may not free enough, and the current log file
 * can be removed only after a new one was started.
 */
const AGAIN_MS = 10_000;
/** Minimum number of logged bytes between two checks, however close the limit is. */
const MIN_LOOK_BYTES = 64 << 10;
/** Free bytes that are enough to begin an epoch: its files, and the first block of a new log. */
const MIN_RESERVE_BYTES = 1 << 20;

/** Returns the default limit for a disk of this size: 128 MiB, but at most 5% of the disk. */
export function defaultLowWaterBytes(totalBytes: number): number {
  return Math.min(DEFAULT_LOW_WATER_BYTES, Math.floor(totalBytes * DEFAULT_LOW_WATER_PART));
}

/**
 * Monitors the free disk space of the data and log directories. Checks it once a second, and also
 * after as many logged bytes as could reach the limit, so that a fast writer does not exceed it.
 */
export class DiskSpaceMonitor {
  readonly #options: DiskSpaceMonitorOptions;
  readonly #ports: DiskSpaceMonitorPorts;
  #levels: readonly DiskLevel[] = [];
  /** The directories on disks with low space. */
  #lowDirs: ReadonlySet<string> = new Set();
  #loggedBytes = 0;
  /** Number of logged bytes after which to check again. */
  #checkAfterBytes: number = MIN_LOOK_BYTES;
  #isLooking = false;
  #hasFailed = false;
  #lowLoggedMs = 0;
  #timer: { cancel(): void } | null = null;

  constructor(options: DiskSpaceMonitorOptions, ports: DiskSpaceMonitorPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /** Whether space on one of the disks is so low that no data should be added. */
  get isLow(): boolean {
    return this.#lowDirs.size > 0;
  }

  /** Whether a disk is so far below its limit that the rest must be kept for deletes and epochs. */
  get isExhausted(): boolean {
    return this.#levels.some(({ freeBytes, lowWaterBytes }) => {
      const reserveBytes = Math.min(lowWaterBytes, DEFAULT_LOW_WATER_BYTES) / 4;
      return freeBytes < Math.max(MIN_RESERVE_BYTES, reserveBytes);
    });
  }

  /** The disk that is closest to its limit, as of the last check; null before the first one. */
  get tightest(): DiskLevel | null {
    const levels = [...this.#levels].sort((a, b) => headroomOf(a) - headroomOf(b));
    return levels[0] ?? null;
  }

  /** Bytes that can be written before a disk is low; unlimited if that is unknown. */
  get spareBytes(): number {
    return this.isLow ? 0 : Math.min(...this.#levels.map(headroomOf));
  }

  start(): void {
    this.#tick();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** Records that `byteCount` bytes were written to the log. */
  onLogged(byteCount: number): void {
    this.#loggedBytes += byteCount;
    if (this.#loggedBytes >= this.#checkAfterBytes && this.#timer !== null) this.#look();
  }

  #tick(): void {
    this.#timer = this.#ports.clock.setTimer(LOOK_MS, () => this.#tick());
    this.#look();
  }

  #look(): void {
    if (this.#isLooking) return;
    this.#isLooking = true;
    this.#loggedBytes = 0;
    const { disk, log } = this.#ports;
    const { dirs } = this.#options;
    Promise.all(dirs.map(async (dir) => this.#levelOf(dir, await disk.space(dir))))
      .then(
        (levels) => {
          this.#hasFailed = false;
          this.#onLevels(levels);
        },
        (error: Error) => {
          // Log this once, not every second. The last known values stay valid.
          const fields = { dirs, error: error.message };
          if (!this.#hasFailed)
            log.warn(
              fields,
              'cannot determine the free disk space; the last known values are used',
            );
          this.#hasFailed = true;
        },
      )
      .finally(() => {
        this.#isLooking = false;
      });
  }

  #levelOf(dir: string, { freeBytes, totalBytes }: DiskSpace): DiskLevel {
    const lowWaterBytes = this.#options.lowWaterBytes ?? defaultLowWaterBytes(totalBytes);
    return { dir, freeBytes, lowWaterBytes };
  }

  #onLevels(levels: readonly DiskLevel[]): void {
    this.#levels = levels;
    const { log, clock, events } = this.#ports;
    const tightest = this.tightest;
    if (tightest === null || this.#timer === null) return;
    // Check after a part of the free space, because other files grow too. Below the limit, a
    // follower still logs what the others commit.
    const partBytes = headroomOf(tightest) < 0 ? tightest.freeBytes / 8 : headroomOf(tightest) / 2;
    this.#checkAfterBytes = Math.max(MIN_LOOK_BYTES, Math.floor(partBytes));
    const wasLow = this.isLow;
    const isLow = (level: DiskLevel): boolean =>
      this.#lowDirs.has(level.dir) ? !hasEnoughAgain(level) : headroomOf(level) < 0;
    this.#lowDirs = new Set(levels.filter(isLow).map(({ dir }) => dir));
    if (!this.isLow) {
      if (wasLow) log.info(tightest, 'enough disk space is free again: clients can add data');
      return;
    }
    const nowMs = clock.monotonicMs();
    if (!wasLow) {
      log.error(
        tightest,
        'the disk is almost full: unless other members have room, clients cannot add data (they get SYSTEMERROR) until enough space is free; reads, deletes and sessions continue; free disk space or enlarge the volume',
      );
    } else if (nowMs - this.#lowLoggedMs < AGAIN_MS) {
      return;
    }
    this.#lowLoggedMs = nowMs;
    events.onLow();
  }
}

/** Returns the number of free bytes above the limit; negative if disk space is low. */
function headroomOf({ freeBytes, lowWaterBytes }: DiskLevel): number {
  return freeBytes - lowWaterBytes;
}

function hasEnoughAgain({ freeBytes, lowWaterBytes }: DiskLevel): boolean {
  return freeBytes >= lowWaterBytes * RESUME_FACTOR;
}
