/** A process is judged only if it has run so long, because it warms up for some minutes. */
export const JUDGED_MINUTES = 20;
/** Limit for the lowest minute of the last quarter, against the median of the second. */
const ALLOWED_STEEP_GROWTH = 1.25;
/** Slow growth is judged only if the warm-up has ended within the first half. */
const SLOW_GROWTH_MINUTES = 40;
/** Includes the data, which the workloads increase by a few MB, and the caches of sessions. */
const ALLOWED_GROWTH = 1.1;

export type MemoryVerdict = {
  /** Highest value of the first half. Lower ones occur when V8 shrinks its young generation. */
  readonly earlyBytes: number;
  /** Median of the last quarter. */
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
  const earlyBytes = Math.max(...minutes.slice(0, 2 * quarter));
  const medianOf = (values: number[]): number => values.sort((a, b) => a - b)[quarter >> 1]!;
  const late = minutes.slice(-quarter);
  const lateBytes = medianOf(late);
  const isGrowing =
    Math.min(...late) > medianOf(minutes.slice(quarter, 2 * quarter)) * ALLOWED_STEEP_GROWTH ||
    (minutes.length >= SLOW_GROWTH_MINUTES && lateBytes > earlyBytes * ALLOWED_GROWTH);
  return { earlyBytes, lateBytes, isGrowing };
}
