import type { Timer } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { MAX_SLABS } from '../../../storage/tree/memory/arena.ts';
import { LARGEST_CLASS_UNITS, UNIT_BYTES } from '../../../storage/tree/memory/size-class.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { Clock } from '../../ports.ts';
import type { MemoryNeed } from '../request/write/large-multis.ts';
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
  /** Returns the identity of the service that runs; null while data is loaded or synchronized. */
  readonly service: () => object | null;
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

/** Evaluation of one limit. */
type Verdict = {
  readonly level: MarkedLevel;
  /** Number of bytes by which what it limits may grow; negative if it may not. */
  readonly growthBytes: number;
  readonly isLow: boolean;
};

/** Evaluation of all limits. */
type Reading = {
  readonly tightest: MarkedLevel;
  /** The tightest of the limits that contain the tree, which the heap does not. */
  readonly ofTree: Verdict | null;
  readonly isLow: boolean;
};

/** Growth of the tree during one service, in terms of `#neededBytes`. */
type Trend = {
  /** Size that the tree may reach before memory is read again. */
  readonly limitBytes: number;
  /** Size at the last reading; null if there was none during this service. */
  readonly readBytes: number | null;
  /** Growth between the last two readings. */
  readonly grownBytes: number;
};

const NO_TREND: Trend = { limitBytes: Infinity, readBytes: null, grownBytes: 0 };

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
 * grown. Sizes are compared only within one service: what a start, a snapshot, a DIFF or a restore
 * adds before it does not continue, and may be in the last reading already. Gaps in the tree count
 * as available, because the MemoryReclaimer frees them.
 */
export class MemoryGuard implements GrowthLimit {
  readonly #options: MemoryGuardOptions;
  readonly #ports: MemoryGuardPorts;
  readonly #reclaimer: MemoryReclaimer;
  #tightest: MarkedLevel | null = null;
  #ofTree: Verdict | null = null;
  /** The limits of the process at the last reading. */
  #levels: readonly MemoryLevel[] = [];
  /** Memory that was promised to work since `reclaim`. Readings show it late, or not at all. */
  #reserved: MemoryNeed = NO_NEED;
  #isLow = false;
  /** By service. One that has ended must not be kept alive, because it refers to its tree. */
  readonly #trends = new WeakMap<object, Trend>();
  /** Size of the tree above which `isExhausted` is true while memory is low. */
  #exhaustedBytes: number = Infinity;
  /** Size of the tree when memory became low; null if it is not low and was not a moment ago. */
  #lowTreeBytes: number | null = null;
  #collectedMs: number = -Infinity;
  #isReading = false;
  #isUnreadable = false;
  #timer: Timer | null = null;

  constructor(options: MemoryGuardOptions, ports: MemoryGuardPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#reclaimer = new MemoryReclaimer(ports);
    ports.metrics.show({
      memory_limit_bytes: () => this.#tightest?.limitBytes ?? -1,
      memory_available_bytes: () => this.#tightest?.availableBytes ?? -1,
      memory_low_water_bytes: () => this.#tightest?.lowWaterBytes ?? -1,
    });
  }

  /** Limit that is nearest to its low-water mark; null before the first reading. */
  get tightest(): MarkedLevel | null {
    return this.#tightest;
  }

  /** Whether nothing may be added at present. */
  get isLow(): boolean {
    if (this.#isLow) return true;
    // Each write asks, and counting the gaps takes longer.
    const { limitBytes } = this.#trend();
    return this.#ports.tree().reservedBytes > limitBytes && this.#neededBytes > limitBytes;
  }

  /** Returns the trend of the current service, which starts from the tree as it finds it. */
  #trend(): Trend {
    const service = this.#ports.service();
    if (service === null) return NO_TREND;
    let trend = this.#trends.get(service);
    if (trend === undefined) {
      trend = { ...NO_TREND, limitBytes: this.#neededBytes + this.#allowedBytes };
      this.#trends.set(service, trend);
    }
    return trend;
  }

  /** Growth of the tree that the last reading allows. */
  get #allowedBytes(): number {
    return Math.max(0, this.#ofTree?.growthBytes ?? Infinity);
  }

  /** Size of the tree without the gaps that count as available. */
  get #neededBytes(): number {
    const { reservedBytes, reclaimableBytes } = this.#ports.tree();
    const maxBytes = (this.#ofTree?.level.lowWaterBytes ?? 0) * GAPS_PART;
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
    const { grownBytes, limitBytes } = this.#trend();
    return this.isLow || this.#neededBytes + grownBytes * REPORT_READINGS > limitBytes;
  }

  /**
   * Whether there is enough memory for a leader's tree beside this one. The size of the leader's
   * tree is unknown, and can be all that a guard admits. So this tree must fit into a part of the
   * low-water mark.
   */
  get hasSpaceForSecondTree(): boolean {
    const availableBytes = this.#ofTree?.level.availableBytes ?? Infinity;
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
    return this.#levels.every(
      (level) => level.availableBytes >= heapBytes + (isHeap(level) ? 0 : bufferBytes),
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
    this.#ports.metrics.memory_low_refused_count.add(1);
    // The tree has grown faster than memory is read. The next reading shows the actual state.
    this.#setLow(true, this.#ofTree?.level ?? null);
  }

  start(): void {
    this.#timer = this.#ports.clock.setTimer(READ_MS, () => this.start());
    const level = this.#ofTree?.level ?? null;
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

  /** Compares the levels with their low-water marks; null if there is no mark. */
  #judge(levels: readonly MemoryLevel[]): Reading | null {
    if (this.#options.lowWaterBytes === 0) return null;
    this.#levels = levels;
    const withTree = [...levels.filter((it) => !isHeap(it)), ...arenaLevels(this.#ports.tree())];
    const ofTree = withTree.map((level) => this.#judgeLevel(level));
    const all = [...ofTree, ...levels.filter(isHeap).map((level) => this.#judgeLevel(level))];
    const low = all.filter(({ isLow }) => isLow);
    const tightest = tightestOf(low) ?? tightestOf(all);
    if (tightest === null) return null;
    return { tightest: tightest.level, ofTree: tightestOf(ofTree), isLow: tightest.isLow };
  }

  #judgeLevel(level: MemoryLevel): Verdict {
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

  #take({ tightest, ofTree, isLow }: Reading): void {
    this.#tightest = tightest;
    this.#ofTree = ofTree;
    this.#updateTrend();
    this.#setLow(isLow, tightest);
    if (ofTree === null) return;
    const { level } = ofTree;
    const tree = this.#ports.tree();
    if (headroomOf(level) >= level.lowWaterBytes * RESUME_PART) this.#lowTreeBytes = null;
    this.#exhaustedBytes = Math.max(
      tree.reservedBytes + headroomOf(level) + level.lowWaterBytes * FIRST_CHANGES_PART,
      (this.#lowTreeBytes ?? 0) + FIRST_CHANGES_BYTES,
    );
  }

  #updateTrend(): void {
    const service = this.#ports.service();
    if (service === null) return;
    const readBytes = this.#neededBytes;
    const grownBytes = Math.max(0, readBytes - (this.#trends.get(service)?.readBytes ?? readBytes));
    const limitBytes = readBytes + this.#allowedBytes;
    this.#trends.set(service, { limitBytes, readBytes, grownBytes });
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

  #setLow(isLow: boolean, level: MarkedLevel | null): void {
    if (this.#isLow === isLow) return;
    this.#isLow = isLow;
    const { log, tree } = this.#ports;
    if (isLow) {
      this.#lowTreeBytes ??= tree().reservedBytes;
      log.error(
        { ...level },
        'memory is almost full: clients of this server cannot add data (they get SYSTEMERROR) until there is enough again; reads, deletes and sessions continue; delete znodes, or give the server more memory',
      );
    } else {
      log.info({ ...level }, 'enough memory is available again: clients can add data');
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

/** Of the limits of the process, only the heap has a mark of its own. */
function isHeap(level: MemoryLevel): boolean {
  return level.lowWaterBytes !== null;
}

function tightestOf(verdicts: readonly Verdict[]): Verdict | null {
  return [...verdicts].sort((a, b) => a.growthBytes - b.growthBytes)[0] ?? null;
}

function sumOf(a: MemoryNeed, b: MemoryNeed): MemoryNeed {
  return { heapBytes: a.heapBytes + b.heapBytes, bufferBytes: a.bufferBytes + b.bufferBytes };
}

function headroomOf({ availableBytes, lowWaterBytes }: MarkedLevel): number {
  return availableBytes - lowWaterBytes;
}
