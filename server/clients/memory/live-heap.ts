import type { MemoryLevel } from './memory-levels.ts';

/** Number of readings of which one probably follows directly after a garbage collection. */
const READING_COUNT = 10;

/**
 * Part of the heap that must remain available. With less, the garbage collector runs more and more
 * often, until V8 ends the process.
 */
const LOW_WATER_PART = 1 / 5;

/** Bounds of the young generation that V8 chooses: a part of the whole heap, and a size. */
const MAX_YOUNG_PART = 1 / 5;
const MAX_YOUNG_BYTES = 192 << 20;
/** The young generation consists of two semi-spaces, and as much as one for large objects. */
const YOUNG_SEMI_SPACES = 3;

/**
 * Estimates how much of the old generation of V8's heap is in use. Readings include garbage; the
 * smallest of the last ones includes the least.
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

/**
 * Returns the limit of the old generation, at which V8 ends the process. V8 reports only its sum
 * with the young generation, so without an option for either, the result is a lower bound.
 *
 * @param heapLimitBytes `heap_size_limit`
 * @param options the options of Node.js, of which later ones override earlier ones
 */
export function oldGenerationLimitBytes(heapLimitBytes: number, options: string): number {
  const bytesOf = (space: string): number => {
    const pattern = new RegExp(`--max[-_]${space}[-_]space[-_]size=(\\d+)`, 'g');
    return Number([...options.matchAll(pattern)].at(-1)?.[1] ?? 0) * 2 ** 20;
  };
  // A percentage overrides the size.
  const oldBytes = /--max[-_]old[-_]space[-_]size[-_]percentage/.test(options) ? 0 : bytesOf('old');
  if (oldBytes > 0) return Math.min(oldBytes, heapLimitBytes);
  const youngBytes = YOUNG_SEMI_SPACES * bytesOf('semi');
  if (youngBytes > 0 && youngBytes < heapLimitBytes) return heapLimitBytes - youngBytes;
  return heapLimitBytes - Math.min(Math.ceil(heapLimitBytes * MAX_YOUNG_PART), MAX_YOUNG_BYTES);
}
