import { setTimeout as delay } from 'node:timers/promises';

const PAUSE_MS = { least: 25, most: 200 } as const;
/** A pause takes this part of the time that has passed, so a wait ends only so much too late. */
const PART = 1 / 16;

/**
 * Pauses between two probes for a state. A four-letter word costs some milliseconds of CPU time, so
 * a long wait asks less often.
 *
 * @param startMs `performance.now()` at the first probe
 */
export function pauseBetweenProbes(startMs: number): Promise<void> {
  const pauseMs = (performance.now() - startMs) * PART;
  return delay(Math.min(Math.max(pauseMs, PAUSE_MS.least), PAUSE_MS.most));
}
