/** The numbers of a znode that must never go back, although no listing shows them. */

import type { Stat } from '../../protocol/generated/data.ts';

export type Counters = {
  /** The number that the next sequential child gets. */
  readonly sequence: number;
  readonly version: number;
  readonly aversion: number;
};

export const NO_COUNTERS: Counters = { sequence: 0, version: 0, aversion: 0 };
export const COUNTER_NAMES = ['sequence', 'version', 'aversion'] as const;
export const MAX_SEQUENCE = 0x7fff_ffff;

type CountingStat = Pick<Stat, 'cversion' | 'numChildren' | 'version' | 'aversion'>;

/** `cversion` counts creates and deletes, and wraps; the sequence counts creates. */
export function countersOf(stat: CountingStat): Counters {
  const { cversion, numChildren, version, aversion } = stat;
  const sequence = Math.min(Math.ceil(((cversion + numChildren) >>> 0) / 2), MAX_SEQUENCE);
  return { sequence, version, aversion };
}

/**
 * Returns counters that are at least those of a znode. ClickHouse Keeper does not show the
 * sequence, which lies between `numChildren` and `cversion`. Its converter starts `cversion` at
 * the sequence (ZooKeeperDataReader.cpp), so {@link countersOf} can give as little as half of it.
 */
export function countersToKeep(node: {
  readonly stat: CountingStat;
  readonly isOfKeeper?: boolean | undefined;
}): Counters {
  const counters = countersOf(node.stat);
  if (node.isOfKeeper !== true) return counters;
  return { ...counters, sequence: Math.min(node.stat.cversion >>> 0, MAX_SEQUENCE) };
}

/** Returns by how much a number is below another one, or 0. Versions wrap to negative numbers. */
export function shortfall(present: number, wanted: number): number {
  return Math.max(0, (wanted >>> 0) - (present >>> 0));
}

/** Returns the counters of `present` that are below those of `wanted`. */
export function lowerCounters(present: Counters, wanted: Counters): (keyof Counters)[] {
  return COUNTER_NAMES.filter((name) => shortfall(present[name], wanted[name]) > 0);
}

export function highestCounters(a: Counters, b: Counters): Counters {
  const of = (name: keyof Counters): number => (shortfall(a[name], b[name]) > 0 ? b : a)[name];
  return { sequence: of('sequence'), version: of('version'), aversion: of('aversion') };
}

/** Returns the least sequence that the parent of a znode has had, as far as its name shows it. */
export function sequenceByName(path: string): number {
  // Ten digits without a leading zero are more likely a time, and more digits a hash.
  const digits = /(?<!\d)0\d{9}$|(?<!\d{4})000\d{7}$/.exec(path)?.[0];
  return digits === undefined ? 0 : Number(digits) + 1;
}
