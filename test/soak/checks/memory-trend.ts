/** A process is judged only if it has run so long, because it warms up for some minutes. */
export const JUDGED_MINUTES = 20;
/** Garbage and fragmentation move the level of a correct server by less than half of this. */
const ALLOWED_GROWTH = 1.25;

export type MemoryVerdict = {
  /** Median of the second quarter of the run. */
  readonly earlyBytes: number;
  /** Lowest value of the last quarter. */
  readonly lateBytes: number;
  readonly isGrowing: boolean;
};

/**
 * Judges whether memory has stopped growing; null if the run is too short.
 *
 * @param minutes the least memory of a process in each minute, in bytes
 */
export function judgeMemory(minutes: readonly number[]): MemoryVerdict | null {
  if (minutes.length < JUDGED_MINUTES) return null;
  const quarter = Math.floor(minutes.length / 4);
  const earlyBytes = minutes.slice(quarter, 2 * quarter).sort((a, b) => a - b)[quarter >> 1]!;
  const lateBytes = Math.min(...minutes.slice(-quarter));
  return { earlyBytes, lateBytes, isGrowing: lateBytes > earlyBytes * ALLOWED_GROWTH };
}
