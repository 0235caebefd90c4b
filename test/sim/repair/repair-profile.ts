import type { Random } from '../../support/random.ts';
import { type EnsembleOptions, QUIET_ENSEMBLE } from '../ensemble/ensemble.ts';
import type { Fault, Profile } from '../ensemble/profile.ts';

const FAULTS: readonly Fault[] = [
  'crash',
  'restart',
  'crash all',
  'crash leader',
  'cut',
  'partition',
  'cut leader',
  'lost write',
  'slow disk',
  'pause',
];

/** The kind of an ensemble. */
export type Layout = {
  readonly voterCount: number;
  readonly kind: 'static' | 'with an observer' | 'with a witness' | 'declared';
  readonly hasLogDir: boolean;
  /** Whether `db.autocreate` is false. */
  readonly refusesEmpty: boolean;
};

export const USUAL_LAYOUT: Layout = {
  voterCount: 3,
  kind: 'static',
  hasLogDir: false,
  refusesEmpty: false,
};

/** Settings of a run, determined by its seed. */
export type RepairProfile = Pick<Profile, 'ensemble' | 'faults' | 'faultMs' | 'faultyMs'> & {
  readonly layout: Layout;
  /** Maximum time between two damages, in ms; null for a run without damage. */
  readonly damageMs: number | null;
  /** Share of the starts of a damaged member that are interrupted, in percent. */
  readonly interruptedPercent: number;
  /** What follows when all members have returned. */
  readonly ending: 'nothing' | 'outage' | 'damaged majority';
};

export function drawRepairProfile(random: Random): RepairProfile {
  return {
    layout: {
      voterCount: random.pick([3, 3, 3, 5]),
      kind: random.weighted([
        [4, 'static'],
        [1, 'with an observer'],
        [1, 'with a witness'],
        [3, 'declared'],
      ] as const),
      hasLogDir: random.chance(30),
      refusesEmpty: random.chance(30),
    },
    ensemble: {
      ...QUIET_ENSEMBLE,
      latencyMs: random.pick([
        [0, 1],
        [0, 1],
        [1, 20],
      ] as const),
      settings: {
        commitLogCount: random.pick([5, 500]),
        snapshotSizeFactor: random.pick([-1, 0.33]),
        snapCount: random.pick([10, 30, 100_000]),
        'autopurge.snapRetainCount': 3,
      },
      config: {
        txnLogSizeLimitBytes: random.pick([null, 1024]),
        preAllocBytes: random.pick([0, 0, 4096]),
      },
    },
    faults: FAULTS.filter(() => random.chance(40)),
    faultMs: random.pick([1000, 3000]),
    faultyMs: 6000,
    damageMs: random.pick([null, 1000, 1000, 1000, 2000, 2000, 2000, 2000]),
    interruptedPercent: random.pick([0, 50, 80]),
    ending: random.pick(['nothing', 'nothing', 'outage', 'damaged majority'] as const),
  };
}

/** Returns the options of an ensemble with a layout. */
export function withLayout(options: EnsembleOptions, layout: Layout): EnsembleOptions {
  const { voterCount, kind, hasLogDir, refusesEmpty } = layout;
  return {
    ...options,
    voterCount,
    observerCount: kind === 'with an observer' ? 1 : 0,
    hasFiles: kind === 'declared',
    settings: {
      ...options.settings,
      ...(kind === 'with a witness' && { witness: voterCount }),
      ...(kind === 'declared' && { declaredSize: voterCount }),
      ...(hasLogDir && { dataLogDir: '/log' }),
      ...(refusesEmpty && kind !== 'declared' && { 'db.autocreate': false }),
    },
  };
}
