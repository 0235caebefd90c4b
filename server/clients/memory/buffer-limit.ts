import type { MemorySource } from './memory-levels.ts';

/** A smaller limit would be exceeded with a disk of normal speed. */
const MIN_BYTES = 16 << 20;
/** Two buffers of this size fit below the low-water mark. More are rarely full at the same time. */
const MEMORY_PART = 1 / 16;

/**
 * Returns the size limit of a buffer for a slow disk or peer: `maxBytes`, or less if the machine or
 * container has little memory.
 */
export function bufferLimit(
  memory: Pick<MemorySource, 'totalBytes'> | null | undefined,
  maxBytes: number,
): number {
  const part = Math.floor((memory?.totalBytes ?? Infinity) * MEMORY_PART);
  return Math.min(maxBytes, Math.max(part, MIN_BYTES));
}
