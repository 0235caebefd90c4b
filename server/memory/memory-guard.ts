import type { Timer } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import type { DataTree } from '../../storage/tree/data-tree.ts';
import { MAX_SLABS } from '../../storage/tree/memory/arena.ts';
import { LARGEST_CLASS_UNITS, UNIT_BYTES } from '../../storage/tree/memory/size-class.ts';
import type { ServerMetrics } from '../metrics/server-metrics.ts';
import type { Clock } from '../ports.ts';
import type { MemoryNeed } from '../request/write/long-multis.ts';
import type { GrowthLimit } from '../request/write/prepare-context.ts';
import { bufferLimit } from './buffer-limit.ts';
import type { MemoryLevel, MemorySource } from './memory-levels.ts';
import {
  type CompactedTree,
  MemoryReclaimer,
  type MemoryReclaimerPorts,
} from './memory-reclaimer.ts';

export type MemoryGuardOptions = {
  /**
   * Available bytes below which the tree must not grow; 0 if it always may; null for
   * `defaultLowWaterBytes`.
   */
  readonly lowWaterBytes: number | null;
};

export type MemoryGuardPorts = Pick<MemoryReclaimerPorts, 'releaseCaches'> & {
  readonly source: MemorySource;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: ServerMetrics;
  /**
   * Returns the tree that clients change. A server has another one after a snapshot from its
   * leader.
   */
  readonly tree: () => TreeMemory;
};

export type TreeMemory = CompactedTree & Pick<DataTree, 'memory'>;

/** A level with its low-water mark. */
export type MarkedLevel = MemoryLevel & { readonly lowWaterBytes: number };

/** Largest number of readings that pass before a leader receives the state of this server. */
const REPORT_READINGS = 3;

/** Part of the spare memory that a tree may use while another one is received. */
const KEPT_TREE_PART = 1 / 8;

/** Part of the low-water mark that must remain available while a restore loads a second tree. */
const SECOND_TREE_PART = 1 / 2;

/** Part of the low-water mark that the tree may use until compaction has freed as much. */
const GAPS_PART = 1 / 2;

/** Evaluation of the available memory. */
type Reading = {
  readonly level: MarkedLevel;
  /** Number of bytes by which the tree may grow; negative if it may not. */
  readonly growthBytes: number;
  readonly isLow: boolean;
};

const NO_NEED: MemoryNeed = { heapBytes: 0, bufferBytes: 0 };

const READ_MS = 1000;
/** Minimum interval between garbage collections. One is made before growth is rejected. */
const COLLECT_MS = 10_000;
/**
 * Part of the low-water mark that must be available above it before the tree may grow again, so
 * that the state does not change every second.
 */
const RESUME_PART = 1 / 32;
/** Part of the low-water mark that first changes of nodes may use up. */
const FIRST_CHANGES_PART = 1 / 4;
/** Growth of the tree that first changes may cause however little memory is available. */
const FIRST_CHANGES_BYTES = 2 << 20;

/**
 * Keeps the tree within the memory of this process. Below the low-water mark, clients cannot add
 * data, as with a disk that is almost full (see DiskSpaceGuard). Otherwise the system would end the
 * process, and again after every restart, because the tree is loaded again.
 *
 * Memory is read once a second. Between two readings, the size of the tree shows how much it has
 * grown. Gaps in the tree count as available, because the MemoryReclaimer frees them.
 */
export class MemoryGuard implements GrowthLimit {
  readonly #options: MemoryGuardOptions;
  readonly #ports: MemoryGuardPorts;
  readonly #reclaimer: MemoryReclaimer;
  #tightest: MarkedLevel | null = null;
  /** The limits of the process at the last reading. */
  #levels: readonly MemoryLevel[] = [];
  /** Memory that was promised to work since `reclaim`. Readings show it late, or not at all. */
  #reserved: MemoryNeed = NO_NEED;
  #isLow = false;
  /** Value that `#neededBytes` may reach before memory is read again. */
  #treeLimitBytes: number = Infinity;
  /** Size of the tree above which `isExhausted` is true while memory is low. */
  #exhaustedBytes: number = Infinity;
  /** Size of the tree when memory became low; null if it is not low and was not a moment ago. */
  #lowTreeBytes: number | null = null;
  /** Size of the tree at the last reading, and its growth since the reading before. */
  #lastTreeBytes: number = Infinity;
  #grownBytes = 0;
  #collectedMs: number = -Infinity;
  #isReading = false;
  #isUnreadable = false;
  #timer: Timer | null = null;

  constructor(options: MemoryGuardOptions, ports: MemoryGuardPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#reclaimer = new MemoryReclaimer(ports);
    const { registry } = ports.metrics;
    registry.gauge('memory_limit_bytes', 'integer', () => this.#tightest?.limitBytes ?? -1);
    registry.gauge('memory_available_bytes', 'integer', () => this.#tightest?.availableBytes ?? -1);
    registry.gauge('memory_low_water_bytes', 'integer', () => this.#tightest?.lowWaterBytes ?? -1);
  }

  /** Limit that is nearest to its low-water mark; null before the first reading. */
  get tightest(): MarkedLevel | null {
    return this.#tightest;
  }

  /** Whether nothing may be added at present. */
  get isLow(): boolean {
    if (this.#isLow) return true;
    // Each write asks, and counting the gaps takes longer.
    const limitBytes = this.#treeLimitBytes;
    return this.#ports.tree().reservedBytes > limitBytes && this.#neededBytes > limitBytes;
  }

  /** Size of the tree without the gaps that count as available. */
  get #neededBytes(): number {
    const { reservedBytes, reclaimableBytes } = this.#ports.tree();
    const maxBytes = (this.#tightest?.lowWaterBytes ?? 0) * GAPS_PART;
    return reservedBytes - Math.min(reclaimableBytes, maxBytes);
  }

  /** Whether first changes of nodes have used up their part of the low-water mark. */
  get isExhausted(): boolean {
    return this.#isLow && this.#ports.tree().reservedBytes > this.#exhaustedBytes;
  }

  /**
   * Whether nothing may be added soon if the tree continues to grow at the same rate. A follower
   * reports this to its leader early, because it cannot reject what a quorum has committed, and the
   * report takes some time to arrive.
   */
  get isLowSoon(): boolean {
    return (
      this.isLow || this.#neededBytes + this.#grownBytes * REPORT_READINGS > this.#treeLimitBytes
    );
  }

  /**
   * Whether there is enough memory for a leader's tree beside this one. The size of the leader's
   * tree is unknown, and can be all that a guard admits. So this tree must fit into a part of the
   * low-water mark.
   */
  get hasSpaceForSecondTree(): boolean {
    const availableBytes = this.#tightest?.availableBytes ?? Infinity;
    const { reservedBytes } = this.#ports.tree();
    const lowWaterBytes =
      this.#options.lowWaterBytes ??
      defaultLowWaterBytes(
        this.#ports.source.totalBytes,
        reservedBytes,
        this.#ports.source.socketThreadCount,
      );
    return reservedBytes < Math.min(availableBytes, lowWaterBytes) * KEPT_TREE_PART;
  }

  /**
   * Reads the memory now, and returns a limit that does not let a second tree grow; null if there
   * is none. That tree may use a part of the low-water mark, because one of the two is released.
   * Rejects if the memory cannot be read.
   */
  async limitOfSecondTree(): Promise<MemoryLevel | null> {
    if (this.#options.lowWaterBytes === 0) return null;
    const { source } = this.#ports;
    const find = async (): Promise<MemoryLevel | null> => {
      const levels = await source.levels();
      const marked = levels.map((level) => this.#judgeLevel(level).level);
      return marked.find((at) => at.availableBytes < at.lowWaterBytes * SECOND_TREE_PART) ?? null;
    };
    if ((await find()) === null) return null;
    this.collectGarbage();
    await source.trim?.();
    return find();
  }

  /** Returns whether short-lived work fits into the memory. It may use the low-water mark. */
  hasSpaceFor(need: MemoryNeed): boolean {
    const { heapBytes, bufferBytes } = sumOf(need, this.#reserved);
    // Only the heap has a mark of its own.
    return this.#levels.every(
      (level) =>
        level.availableBytes >= heapBytes + (level.lowWaterBytes === null ? bufferBytes : 0),
    );
  }

  /** Counts the memory of such work as used, until `reclaim` shows how much of it still is. */
  reserve(need: MemoryNeed): void {
    this.#reserved = sumOf(need, this.#reserved);
  }

  /** Collects garbage, and begins a reading. Does nothing during another reading. */
  reclaim(): void {
    if (this.#isReading) return;
    this.collectGarbage();
    const reserved = this.#reserved;
    void this.#read().then(() => {
      if (this.#reserved === reserved) this.#reserved = NO_NEED;
    });
  }

  /** See `bufferLimit`. */
  bufferLimit(maxBytes: number): number {
    return bufferLimit(this.#ports.source, maxBytes);
  }

  /** Collects garbage, however long that takes. */
  collectGarbage(): void {
    this.#ports.source.collectGarbage('always');
  }

  /** Called when a write was rejected because memory is low. */
  onRefused(): void {
    this.#ports.metrics.memoryLowRefusedCount.add(1);
    // The tree has grown faster than memory is read. The next reading shows the actual state.
    this.#setLow(true);
  }

  start(): void {
    this.#timer = this.#ports.clock.setTimer(READ_MS, () => this.start());
    const level = this.#tightest;
    this.#reclaimer.onTick(level !== null && headroomOf(level) < level.lowWaterBytes);
    void this.#read();
  }

  stop(): void {
    this.#reclaimer.stop();
    this.#timer?.cancel();
    this.#timer = null;
  }

  async #read(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    const { source, clock, log } = this.#ports;
    try {
      let reading = this.#judge(await source.levels());
      const nowMs = clock.monotonicMs();
      if (reading?.isLow === true && nowMs - this.#collectedMs >= COLLECT_MS) {
        this.#collectedMs = nowMs;
        source.collectGarbage('if quick');
        await source.trim?.();
        reading = this.#judge(await source.levels());
      }
      this.#isUnreadable = false;
      if (reading !== null && this.#timer !== null) this.#take(reading);
    } catch (error) {
      // Logged once, not every second. The last known values remain valid.
      if (!this.#isUnreadable) {
        log.warn({ error: (error as Error).message }, 'cannot read how much memory is available');
      }
      this.#isUnreadable = true;
    } finally {
      this.#isReading = false;
    }
  }

  /** Evaluates the level that is closest to its low-water mark; null if there is no mark. */
  #judge(levels: readonly MemoryLevel[]): Reading | null {
    if (this.#options.lowWaterBytes === 0) return null;
    this.#levels = levels;
    const all = [...levels, ...arenaLevels(this.#ports.tree())];
    const readings = all.map((level) => this.#judgeLevel(level));
    return readings.sort((a, b) => a.growthBytes - b.growthBytes)[0] ?? null;
  }

  #judgeLevel(level: MemoryLevel): Reading {
    const { reservedBytes, memory } = this.#ports.tree();
    const lowWaterBytes =
      level.lowWaterBytes ??
      this.#options.lowWaterBytes ??
      defaultLowWaterBytes(level.limitBytes, reservedBytes, this.#ports.source.socketThreadCount);
    const marked = { ...level, lowWaterBytes };
    // The heap has its own mark, and does not contain the tree.
    const isOfTree = level.lowWaterBytes === null;
    const growthBytes = isOfTree ? this.#growthBytes(marked) : headroomOf(marked);
    const neededBytes = this.#isLow ? lowWaterBytes * RESUME_PART : 0;
    const isLow = growthBytes + (isOfTree ? memory.arenaSpareBytes : 0) < neededBytes;
    return { level: marked, growthBytes, isLow };
  }

  #take({ level, growthBytes, isLow }: Reading): void {
    const tree = this.#ports.tree();
    this.#tightest = level;
    const neededBytes = this.#neededBytes;
    this.#grownBytes = Math.max(0, neededBytes - this.#lastTreeBytes);
    this.#lastTreeBytes = neededBytes;
    this.#treeLimitBytes = neededBytes + Math.max(0, growthBytes);
    this.#setLow(isLow);
    if (headroomOf(level) >= level.lowWaterBytes * RESUME_PART) this.#lowTreeBytes = null;
    this.#exhaustedBytes = Math.max(
      tree.reservedBytes + headroomOf(level) + level.lowWaterBytes * FIRST_CHANGES_PART,
      (this.#lowTreeBytes ?? 0) + FIRST_CHANGES_BYTES,
    );
  }

  /**
   * Returns by how much the tree may grow. Buffers that it has freed since memory became low count
   * although the allocator may keep them, but for a part of the mark only.
   */
  #growthBytes(level: MarkedLevel): number {
    const { lowWaterBytes } = level;
    const headroomBytes = headroomOf(level);
    const gapBytes = this.#ports.tree().reclaimableBytes + this.#reclaimer.returningBytes;
    const withGaps = headroomBytes + Math.min(gapBytes, lowWaterBytes * GAPS_PART);
    const freedBytes = (this.#lowTreeBytes ?? 0) - this.#ports.tree().reservedBytes;
    if (freedBytes <= 0) return withGaps;
    return Math.max(withGaps, Math.min(freedBytes, headroomBytes + (lowWaterBytes * 3) / 4));
  }

  #setLow(isLow: boolean): void {
    if (this.#isLow === isLow) return;
    this.#isLow = isLow;
    const { log, tree } = this.#ports;
    if (isLow) {
      this.#lowTreeBytes ??= tree().reservedBytes;
      log.error(
        { ...this.#tightest },
        'memory is almost full: clients cannot add data (they get SYSTEMERROR) until there is enough again; reads, deletes and sessions continue; delete znodes, or give the server more memory',
      );
    } else {
      log.info({ ...this.#tightest }, 'enough memory is available again: clients can add data');
    }
  }
}

/**
 * Returns the low-water mark for a limit if none is configured. It covers what a server needs from
 * time to time in addition to the tree: the thread that writes checkpoints, snapshots for other
 * servers, replies and requests in flight, garbage, and the pages of the program.
 */
export function defaultLowWaterBytes(
  limitBytes: number,
  treeBytes: number,
  socketThreadCount = 0,
): number {
  return Math.min(
    LOW_WATER_BYTES +
      socketThreadCount * LOW_WATER_PER_THREAD_BYTES +
      treeBytes * LOW_WATER_PER_TREE_BYTE,
    limitBytes * MAX_LOW_WATER_PART,
  );
}

const LOW_WATER_BYTES = 112 << 20;
/** Growth of a socket thread under load: its young generation, and buffers that are garbage. */
const LOW_WATER_PER_THREAD_BYTES = 32 << 20;
const LOW_WATER_PER_TREE_BYTE = 0.1;
const MAX_LOW_WATER_PART = 0.4;

/** Size of the smallest buffer of the arena. */
const MIN_BUFFER_BYTES = LARGEST_CLASS_UNITS * UNIT_BYTES;

/**
 * Returns a level for the buffers of the tree, once half of them are in use. Each large node takes
 * one, so that they can run out with 8 GiB of data. An eighth is kept for writes in flight.
 */
function arenaLevels({ reservedBytes, memory }: TreeMemory): readonly MemoryLevel[] {
  if (memory.arenaSlabCount < MAX_SLABS / 2) return [];
  const availableBytes = (MAX_SLABS - memory.arenaSlabCount) * MIN_BUFFER_BYTES;
  return [
    {
      limitedBy: `${MAX_SLABS} buffers of the tree, one for each znode above 128 KiB`,
      limitBytes: reservedBytes + availableBytes,
      availableBytes,
      lowWaterBytes: (MAX_SLABS / 8) * MIN_BUFFER_BYTES,
    },
  ];
}

function sumOf(a: MemoryNeed, b: MemoryNeed): MemoryNeed {
  return { heapBytes: a.heapBytes + b.heapBytes, bufferBytes: a.bufferBytes + b.bufferBytes };
}

function headroomOf({ availableBytes, lowWaterBytes }: MarkedLevel): number {
  return availableBytes - lowWaterBytes;
}
