import { effectivePriority, type Reading } from '../config/effective-priority.ts';
import type { Tracker, VrrpInstance } from '../config/model.ts';
import type { Health } from '../lease/lease-events.ts';
import { type LeaseUnit, trackersIn } from '../lease-unit.ts';

/**
 * Returns what the checks say about this machine; null while a result is missing. A group has the
 * lowest priority of its members, and is out of service if one of them is.
 *
 * @param readingOf see `Checks.readingOf`: a tracker that is not checked changes nothing
 */
export function healthOf(
  unit: LeaseUnit,
  readingOf: (tracker: Tracker) => Reading | null | undefined,
): Health | null {
  let lowest = Number.POSITIVE_INFINITY;
  let hasLostPoints = false;
  let isFaulty = false;
  for (const instance of unit.instances) {
    const known = new Map<Tracker, Reading>();
    for (const tracker of trackersIn(unit, instance)) {
      const reading = readingOf(tracker);
      if (reading === null) return null;
      if (reading !== undefined) known.set(tracker, reading);
    }
    const facts = { priority: instance.priority, trackers: [...known.keys()] };
    const priority = effectivePriority(facts, (tracker) => known.get(tracker)!);
    const best = effectivePriority(facts, (tracker) => bestReading(tracker, known.get(tracker)!));
    isFaulty ||= priority === null;
    hasLostPoints ||= (priority ?? 0) < (best ?? 0);
    lowest = Math.min(lowest, priority ?? 0);
  }
  return { priority: lowest, hasLostPoints, isFaulty };
}

/** Returns the priority for scripts: the instance's own with its weights, also in FAULT. */
export function notifiedPriority(
  unit: LeaseUnit,
  instance: VrrpInstance,
  readingOf: (tracker: Tracker) => Reading | null | undefined,
): number {
  const { priority } = instance;
  const trackers = trackersIn(unit, instance).filter(
    (it) => it.weight !== 0 && (readingOf(it) ?? null) !== null,
  );
  return effectivePriority({ priority, trackers }, (it) => readingOf(it)!) ?? priority;
}

/**
 * Returns the reading that would give the highest priority. A number that raises the priority stays
 * as it is.
 */
function bestReading({ weight, isReversed }: Tracker, reading: Reading): Reading {
  if (typeof reading === 'boolean') return !isReversed;
  const isLoss = isReversed ? reading * weight > 0 : reading * weight < 0;
  return isLoss ? 0 : reading;
}
