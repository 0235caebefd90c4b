import type { Random } from '../../support/random.ts';
import { drawProfile, type Profile } from '../ensemble/profile.ts';
import { GRACE_MS, MAX_SIZE } from './cluster.ts';
import type { StatefulSetOptions } from './stateful-set.ts';

/** What exists when `declaredSize` is first set. */
export const ORIGINS = [
  'nothing',
  /** An ensemble that is bootstrapped before the faults begin. */
  'bootstrapped',
  /** A static ensemble, whose pods are replaced one by one. */
  'rolling upgrade',
  /** A static ensemble, whose pods are all deleted. */
  'upgrade at once',
  'standalone',
  /** Restored data on the first volume. */
  'restore',
] as const;

/** Faults in addition to those of `ensemble`. */
export const POD_FAULTS = [
  'slow reads',
  'stale reads',
  'failing reads',
  /** A server starts much later, or not until an operator helps. */
  'pending pod',
  /** The leader, and sometimes others, lose their power just after the next proposed reconfig. */
  'crash in a change',
  'lost volume',
  /** A majority of the voters lose their volumes at once. */
  'lost majority',
  /** While a server synchronizes, it loses its power or its volume, or its leader does. */
  'broken sync',
  'foreign volume',
  /** A pod returns on an earlier copy of its volume, also from before a change of the size. */
  'rolled-back volume',
  /** For some time, each new pod needs seconds until it finds the others, and they find it. */
  'slow name lookups',
  /** A pod keeps its established connections, and accepts no others. */
  'refused new connections',
] as const;

export type PodFault = (typeof POD_FAULTS)[number];

/** Settings of a run, determined by its seed. */
export type DeclaredProfile = {
  /** Servers, clients and faults. */
  readonly base: Profile;
  readonly origin: (typeof ORIGINS)[number];
  /** Size of a static ensemble. */
  readonly staticSize: number;
  /** The first declared size. */
  readonly size: number;
  readonly maxSize: number;
  /** Maximum time between two changes of the size, in ms. */
  readonly scaleMs: number;
  readonly pods: StatefulSetOptions;
  readonly podFaults: readonly PodFault[];
  /** Whether only the size changes, so that writes must not pause. */
  readonly isCalm: boolean;
};

export function drawDeclaredProfile(random: Random): DeclaredProfile {
  const drawn = drawProfile(random.fork());
  const isCalm = random.chance(20);
  const origin = random.pick(ORIGINS);
  const maxSize = random.pick([3, 5, 5, MAX_SIZE]);
  const staticSize = origin === 'standalone' ? 1 : random.pick([2, 3, 3, 3, 5]);
  // Calm runs have the chart's timeouts, so that a wait for any of them is too long.
  const timing = isCalm
    ? ({ tickTimeMs: 2000, syncLimitTicks: 5, latencyMs: [0, 5] } as const)
    : {};
  const settings = { ...drawn.ensemble.settings, observerMasterPort: 0, syncEnabled: true };
  const podFaults = isCalm ? [] : POD_FAULTS.filter(() => random.chance(40));
  // A volume from an ensemble of one needs no other server to lead.
  const beginsAlone = podFaults.includes('rolled-back volume') && random.chance(60);
  const size = random.chance(50) ? staticSize : random.between(1, maxSize);
  return {
    base: {
      ...drawn,
      ensemble: { ...drawn.ensemble, ...timing, settings, configVersions: [] },
      clientCount: 2,
      thinkMs: 400,
      sessionTimeoutMs: 4000,
      faults:
        isCalm || random.chance(20)
          ? []
          : [...drawn.faults, ...(random.chance(30) ? (['lost write'] as const) : [])],
      faultMs: random.pick([1000, 3000, 8000]),
      faultyMs: 25_000,
    },
    origin,
    staticSize,
    size: beginsAlone ? 1 : size,
    maxSize,
    scaleMs: random.pick([2000, 6000, 15_000]),
    pods: {
      startMs: random.pick([100, 1000, 4000]),
      graceMs: isCalm ? GRACE_MS : random.pick([0, 1000, 10_000, 10_000]),
      hidesNames: random.chance(50),
      lookupMs: 0,
      hasSidecar: random.chance(30),
    },
    podFaults,
    isCalm,
  };
}
