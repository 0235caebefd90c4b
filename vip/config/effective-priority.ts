import type { Tracker, VrrpInstance } from './model.ts';

/** Priority that no tracker changes. */
const OWNER_PRIORITY = 255;
const MAX_WEIGHT = 253;

/**
 * State of what a tracker watches: whether it is good, or the number that a `track_file` contains.
 */
export type Reading = boolean | number;

/**
 * Returns the priority of an instance as keepalived computes it, from 1 to 254; null if a tracker
 * takes the instance out of service (keepalived's state FAULT).
 */
export function effectivePriority(
  { priority, trackers }: Pick<VrrpInstance, 'priority' | 'trackers'>,
  readingOf: (tracker: Tracker) => Reading,
): number | null {
  let total = priority;
  for (const tracker of trackers) {
    const points = pointsOf(tracker, readingOf(tracker));
    if (points === null) return null;
    total += points;
  }
  return priority === OWNER_PRIORITY ? priority : Math.min(Math.max(total, 1), OWNER_PRIORITY - 1);
}

/** Returns what a reading adds to the priority; null for out of service. */
function pointsOf({ weight, isReversed }: Tracker, reading: Reading): number | null {
  const sign = isReversed ? -1 : 1;
  if (typeof reading === 'number') {
    if (weight === 0) return (reading === 0) === isReversed ? null : 0;
    const points = reading * weight * sign;
    return points < -MAX_WEIGHT ? null : points;
  }
  if (weight === 0) return reading === isReversed ? null : 0;
  return reading === weight > 0 ? weight * sign : 0;
}
