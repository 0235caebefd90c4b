import type { Random } from '../../support/random.ts';
import { drawNames, drawPath, MAX_DEPTH } from '../../support/shapes.ts';
import { type Slowness, slownessesFor } from './progress.ts';
import { REFUSALS, type Refusal } from './sim-kernel.ts';
import type { MachineSettings } from './sim-machine.ts';

/** Faults, and commands of people. */
export const FAULTS = [
  'freeze',
  'freeze',
  'kill',
  'reboot',
  'cut from ensemble',
  'cut from ensemble',
  'cut from peers',
  'no leader',
  'lag',
  'slow disk',
  'silent server',
  'kernel refuses',
  'firewall reload',
  'check',
  'leave',
  'move',
] as const;
export type FaultKind =
  | (typeof FAULTS)[number]
  | 'router id on or off'
  | 'other password'
  | 'other release'
  | 'other belief'
  | 'reload';

export const PASSWORDS = ['one', 'two'] as const;

/** Lasting faults, with which a machine is not healthy. */
export type Defect = 'off' | 'check fails' | 'cut from ensemble' | Refusal;
const DEFECTS: readonly Defect[] = ['off', 'check fails', 'cut from ensemble', ...REFUSALS];

/** Settings of a run, determined by its seed. */
export type VipProfile = {
  readonly machines: readonly MachineSettings[];
  readonly leaseMs: number;
  readonly asksPeers: boolean;
  /** Kinds of faults; frequent ones occur several times. */
  readonly faults: readonly FaultKind[];
  /** Shortest and longest way of each machine to the ensemble or back. */
  readonly latenciesMs: readonly (readonly [number, number])[];
  /** Percentage of replies that are lost during the faults. */
  readonly lossPercent: number;
  /** Probability that an agent is stopped before something leaves it. */
  readonly freezePercent: number;
  /** Mean time between two faults. */
  readonly faultIntervalMs: number;
  /** Duration of the phase with faults. */
  readonly faultyMs: number;
  /** For each machine, the defect that stays after that phase. At least one has none: null. */
  readonly defects: readonly (Defect | null)[];
  /** How slow the ensemble stays after that phase. */
  readonly slowness: Slowness;
  /** The server that stays silent after that phase; null for none. */
  readonly silentServer: number | null;
};

export function drawProfile(random: Random): VipProfile {
  const names = ['a', 'b', 'c'].slice(0, random.pick([2, 2, 3]));
  const leaseMs = random.pick([1000, 3000, 3000, 6000]);
  const asksPeers = random.chance(50);
  const shapes = random.fork();
  const parent = drawPath(shapes, MAX_DEPTH - 1);
  const paths = drawNames(shapes, shapes.chance(30) ? 2 : 1).map((name) => `${parent}/${name}`);
  const nopreempt = random.chance(25);
  const machines = names.map((name, index) => ({
    name,
    self: name,
    peers: names.filter((other) => other !== name),
    paths,
    leaseMs,
    startsAsMaster: !nopreempt && index === 0 && random.chance(50),
    nopreempt,
    preemptDelayMs: random.pick([0, 0, 2000]),
    onEnsembleLoss: asksPeers ? ('askPeers' as const) : ('release' as const),
    priority: random.pick([100, 90]) - 10 * index,
  }));
  const healthy = random.pick(names);
  return {
    machines,
    leaseMs,
    asksPeers,
    faults: FAULTS,
    latenciesMs: machines.map(() =>
      random.pick([
        [0, 2],
        [1, 20],
        [1, 300],
      ]),
    ),
    lossPercent: random.pick([0, 2, 10]),
    freezePercent: random.pick([0, 0.2, 1]),
    faultIntervalMs: random.pick([300, 1000, 4000]),
    faultyMs: random.between(20_000, 60_000),
    defects: names.map((name) =>
      name === healthy || random.chance(40) ? null : random.pick(DEFECTS),
    ),
    slowness: random.pick(slownessesFor(leaseMs)),
    silentServer: random.pick([null, null, 0, 1]),
  };
}

/**
 * Returns a run with enough instances for a heartbeat, whose holders are split between the
 * machines. In half of the runs, agents change between this release and 0.5.0 in any order, and
 * are right or wrong about each other's release.
 */
export function drawManyProfile(random: Random): VipProfile {
  const base = drawProfile(random);
  const count = random.pick([2, 2, 3, 5, 11]);
  const mixed: FaultKind[] = random.chance(50)
    ? ['other release', 'other release', 'other belief']
    : [];
  const machines = base.machines.map((machine) => ({
    ...machine,
    others: Array.from({ length: count }, (_, index) => ({
      paths: index === 1 ? ['/vip/1', '/vip/1b'] : [`/vip/${index}`],
      priority: random.between(50, 200),
    })),
  }));
  // The agent does more, and may be stopped before each thing.
  const freezePercent = base.freezePercent / 2;
  return { ...base, machines, freezePercent, faults: [...FAULTS, 'check', 'reload', ...mixed] };
}

/**
 * Returns a run with a pair of machines for each router id. Their instances have one name and no
 * address, and the machines lose and get their router ids in any order, with any password.
 */
export function drawNamedProfile(random: Random, routerIds: readonly number[]): VipProfile {
  const base = drawProfile(random);
  const passwords = routerIds.map(() => random.pick(PASSWORDS));
  const machines = routerIds.flatMap((routerId, pair) =>
    base.machines.slice(0, 2).map((machine, index) => {
      const [name, peer] = ['abcdef'[2 * pair + index]!, 'badcfe'[2 * pair + index]!];
      return {
        ...machine,
        name,
        self: name,
        peers: [peer],
        paths: ['/vip/VI_1'],
        routerId,
        password: passwords[pair]!,
      };
    }),
  );
  return {
    ...base,
    machines,
    faults: [
      ...FAULTS,
      ...Array<FaultKind>(6).fill('router id on or off'),
      'other password',
      'other password',
    ],
    latenciesMs: machines.map(() => random.pick(base.latenciesMs)),
    defects: routerIds.flatMap(() => [random.pick([null, ...DEFECTS]), null]),
  };
}
