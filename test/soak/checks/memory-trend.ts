/** A process is judged only if it has run so long, because it warms up for up to 20 minutes. */
export const JUDGED_MINUTES = 40;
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
  const lateBytes = minutes.slice(-quarter).sort((a, b) => a - b)[quarter >> 1]!;
  return { earlyBytes, lateBytes, isGrowing: lateBytes > earlyBytes * ALLOWED_GROWTH };
}
