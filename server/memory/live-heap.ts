import type { MemoryLevel } from './memory-levels.ts';

/** Number of readings of which one probably follows directly after a garbage collection. */
const READING_COUNT = 10;

/**
 * Part of the heap that must remain available. With less, the garbage collector runs more and more
 * often, until V8 ends the process.
 */
const LOW_WATER_PART = 1 / 5;

/**
 * Estimates how much of V8's heap is in use. Readings include garbage; the smallest of the last
 * ones includes the least.
 */
export class LiveHeap {
  readonly #usedBytes: number[] = [];

  /** Called after a garbage collection, which makes the next reading exact. */
  onCollected(): void {
    this.#usedBytes.length = 0;
  }

  /** Adds a reading, and returns the current level. */
  level(limitBytes: number, usedBytes: number): MemoryLevel {
    this.#usedBytes.push(usedBytes);
    if (this.#usedBytes.length > READING_COUNT) this.#usedBytes.shift();
    const availableBytes = Math.max(0, limitBytes - Math.min(...this.#usedBytes));
    return {
      limitedBy: 'heap of Node.js (--max-old-space-size)',
      limitBytes,
      availableBytes,
      lowWaterBytes: limitBytes * LOW_WATER_PART,
    };
  }
}
