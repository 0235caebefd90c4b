import type { Timer } from '../../../lib/clock.ts';
import { TimeSlices } from '../../../storage/time-slices.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { Clock } from '../../ports.ts';
import type { MemorySource } from './memory-levels.ts';

export type CompactedTree = Pick<
  DataTree,
  'reservedBytes' | 'reclaimableBytes' | 'freedBytes' | 'compact'
>;

export type MemoryReclaimerPorts = {
  readonly source: Pick<MemorySource, 'garbage' | 'trim'>;
  readonly clock: Clock;
  readonly tree: () => CompactedTree;
  /** Drops the buffers that a burst has left in caches, and returns their size. */
  readonly releaseCaches: () => number;
};

/** A pass visits every znode, so it must free this much, and this part of the tree. */
const USUAL_GAIN = { bytes: 4 << 20, part: 1 / 16 };
const TIGHT_GAIN = { bytes: 1 << 20, part: 1 / 256 };
/** Pause after each slice of a pass, in ms. */
const PAUSE_MS = 1;
const TRIM_MS = 5000;
const CACHES_MS = 15_000;
/** Ticks within which all threads have collected what a pass has freed. */
const RETURN_TICKS = 5;
/** Pause after a step has got no memory, in ms. */
const RETRY_MS = 30_000;

/**
 * Returns unused memory to the system, in three stages: compaction empties buffers of the tree, the
 * garbage collector frees them, and the C library releases their pages.
 */
export class MemoryReclaimer {
  readonly #ports: MemoryReclaimerPorts;
  readonly #slices: TimeSlices;
  /** Null between passes. */
  #timer: Timer | null = null;
  /** The `freedBytes` that were reported. A tree that was replaced must not be kept alive. */
  readonly #reported = new WeakMap<CompactedTree, number>();
  #treeBytes = 0;
  /** What passes have freed after each of the last ticks, the newest first. */
  readonly #gains: number[] = [0];
  #trimMs: number;
  #cachesMs: number;

  constructor(ports: MemoryReclaimerPorts) {
    const { clock } = ports;
    this.#ports = ports;
    this.#slices = new TimeSlices(clock);
    this.#trimMs = clock.monotonicMs() + TRIM_MS;
    this.#cachesMs = clock.monotonicMs() + CACHES_MS;
  }

  /** Memory that compaction has freed, and that the system may not have yet. */
  get returningBytes(): number {
    return Math.max(
      0,
      this.#gains.reduce((sum, bytes) => sum + bytes),
    );
  }

  /**
   * Called about once a second.
   *
   * @param isTight whether memory is so near its limit that small gains count
   */
  onTick(isTight: boolean): void {
    const { source, clock, releaseCaches } = this.#ports;
    const nowMs = clock.monotonicMs();
    if (this.#gains.unshift(0) > RETURN_TICKS) this.#gains.pop();
    const { reservedBytes, reclaimableBytes } = this.#ports.tree();
    const { bytes, part } = isTight ? TIGHT_GAIN : USUAL_GAIN;
    if (reclaimableBytes >= Math.max(bytes, reservedBytes * part)) this.compact();
    if (nowMs >= this.#cachesMs) {
      this.#cachesMs = nowMs + CACHES_MS;
      const releasedBytes = releaseCaches();
      source.garbage?.onFreed(releasedBytes);
    }
    this.#reportFreed();
    source.garbage?.onTick(nowMs);
    if (nowMs >= this.#trimMs || isTight) {
      this.#trimMs = nowMs + TRIM_MS;
      void source.trim?.();
    }
  }

  /** Begins a pass, unless one runs. Its steps have turns of their own. */
  compact(): void {
    this.#timer ??= this.#ports.clock.setTimer(PAUSE_MS, () => this.#slice());
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #slice(): void {
    this.#timer = null;
    const tree = this.#ports.tree();
    const { reservedBytes } = tree;
    try {
      if (!this.#slices.run(() => tree.compact('gaps'))) this.compact();
    } catch (error) {
      // As under `ulimit -v`. A move allocates before it changes anything.
      if (!(error instanceof RangeError && /allocation failed/.test(error.message))) throw error;
      this.#timer = this.#ports.clock.setTimer(RETRY_MS, () => this.#slice());
    }
    this.#gains[0]! += reservedBytes - tree.reservedBytes;
    // A step that allocates would have to complete a collection. A long pass reports at each tick.
    if (this.#timer === null) this.#reportFreed();
  }

  #reportFreed(): void {
    const tree = this.#ports.tree();
    const reportedBytes = this.#reported.get(tree);
    // With a new tree, all of the one before is garbage.
    this.#ports.source.garbage?.onFreed(tree.freedBytes - (reportedBytes ?? -this.#treeBytes));
    this.#reported.set(tree, tree.freedBytes);
    this.#treeBytes = tree.reservedBytes;
  }
}
