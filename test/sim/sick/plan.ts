/** What a seed of the simulation `sick` draws: who falls sick, when, and of what. */
import type { Random } from '../../support/random.ts';
import { QUIET_ENSEMBLE } from '../ensemble/ensemble.ts';
import type { Profile } from '../ensemble/profile.ts';

/** The event that brings a phase about. A quorum remains beside the sick member. */
export type Cause =
  | 'nothing'
  /** One of five voters stays down. */
  | 'loss of the leader'
  /** It starts again at once. */
  | 'crash of the leader'
  | 'restart of the leader'
  | 'hand-over'
  /** It misses some writes. */
  | 'restart of a follower'
  /** One of five voters loses its vote, or an observer becomes the fourth voter. */
  | 'reconfig';

const ELECTIONS = ['loss of the leader', 'crash of the leader'] as const;
const JOINS = [
  ...ELECTIONS,
  'restart of the leader',
  'hand-over',
  'restart of a follower',
] as const;

/** The causes of each phase. One with the name of a packet begins when that packet is sent. */
const CAUSES = {
  steady: ['nothing'],
  voting: ELECTIONS,
  /** The leader does not listen yet. */
  elected: [...ELECTIONS, 'restart of the leader', 'hand-over'],
  FOLLOWERINFO: JOINS,
  LEADERINFO: JOINS,
  ACKEPOCH: JOINS,
  DIFF: ['restart of a follower'],
  SNAP: ['restart of a follower'],
  NEWLEADER: JOINS,
  /** That of NEWLEADER. */
  ACK: JOINS,
  UPTODATE: JOINS,
  HANDOVER: ['hand-over', 'restart of the leader'],
  PROPOSAL: ['reconfig'],
  COMMITANDACTIVATE: ['reconfig'],
} as const satisfies Record<string, readonly Cause[]>;

export type Phase = keyof typeof CAUSES;
export const PHASES = Object.keys(CAUSES) as readonly Phase[];

export const SICKNESSES = [
  'frozen',
  'inbound dropped',
  'outbound dropped',
  'quorum port dropped',
  'election port dropped',
  'short of disk',
] as const;

/** Troubles that an election would not cure, and that must not be taken for a sickness. */
export const HARMLESS = ['slow disk', 'slow link', 'all short of disk'] as const;

export type Sickness = (typeof SICKNESSES)[number] | (typeof HARMLESS)[number];

/**
 * `leader` is the leader-elect from the election on, and `learner` the other end of the packet that
 * begins the phase. `successor` is the next leader of a hand-over.
 */
export type Victim = 'leader' | 'learner' | 'successor' | 'any';

export type Plan = {
  readonly phase: Phase;
  readonly cause: Cause;
  readonly sickness: Sickness;
  readonly victim: Victim;
  readonly profile: Partial<Profile> & Pick<Profile, 'ensemble'>;
};

/** What a test can choose instead of the seed. */
export type Choices = Partial<Pick<Plan, 'phase' | 'sickness' | 'victim'>>;

/** The first is that of zoo.cfg.example. The silence limits are 1,667, 2,500 and 1,600 ms. */
const TIMINGS = [
  { tickTimeMs: 2000, initLimitTicks: 10, syncLimitTicks: 5 },
  { tickTimeMs: 3000, initLimitTicks: 10, syncLimitTicks: 5 },
  { tickTimeMs: 1000, initLimitTicks: 5, syncLimitTicks: 6 },
] as const;

export function drawPlan(random: Random, choices: Choices): Plan {
  const sickness = choices.sickness ?? random.pick(random.chance(12) ? HARMLESS : SICKNESSES);
  const phase = choices.phase ?? random.pick(phasesOf(sickness));
  const causes: readonly Cause[] = CAUSES[phase];
  const isHarmless = HARMLESS.some((it) => it === sickness);
  const cause = random.pick(isHarmless ? causes.filter((it) => !it.endsWith('leader')) : causes);
  const victims: Victim[] = ['leader', 'leader', 'learner', 'any'];
  if (phase === 'HANDOVER' && cause === 'hand-over') victims.push('successor', 'successor');
  const victim = choices.victim ?? (sickness === 'slow link' ? 'learner' : random.pick(victims));
  const voterCount = cause === 'loss of the leader' ? 5 : random.pick([3, 3, 5]);
  const changes = cause === 'reconfig';
  // While one of two members with data is away, the other one has the only copy of new writes.
  const mayHaveWitness = voterCount === 5 || cause === 'nothing' || cause === 'hand-over';
  const ensemble = {
    ...QUIET_ENSEMBLE,
    // With the last timing, a disk counts as stalled before the silence limit has passed.
    ...random.pick([TIMINGS[0], ...TIMINGS.slice(0, sickness === 'slow disk' ? 2 : 3)]),
    voterCount,
    observerCount: changes && voterCount === 3 ? 1 : random.pick([0, 0, 0, 1]),
    latencyMs: random.pick([
      [0, 1],
      [0, 1],
      [1, 10],
    ] as const),
    synRetryMs: 1000,
    hasFiles: changes,
    settings: {
      ...(phase === 'SNAP' && { snapshotSizeFactor: -1 }),
      ...(changes && { reconfigEnabled: true, standaloneEnabled: false, skipACL: 'yes' }),
    },
    ...(sickness === 'slow link' && {
      bandwidth: { bytesPerMs: 100_000, socketBufferBytes: 16 << 10 },
    }),
  };
  const profile = {
    ...BACKGROUND,
    ensemble,
    hasWitness: mayHaveWitness && !changes && random.chance(15),
  };
  return { phase, cause, sickness, victim, profile };
}

function phasesOf(sickness: Sickness): readonly Phase[] {
  if (sickness === 'all short of disk') return ['steady'];
  if (sickness === 'slow link') return ['DIFF', 'SNAP'];
  if (sickness === 'slow disk') return ['FOLLOWERINFO', 'LEADERINFO', 'DIFF', 'SNAP', 'NEWLEADER'];
  return ['steady', ...PHASES];
}

/** Clients for the safety checkers, whose sessions outlast the sickness, and no other faults. */
const BACKGROUND = {
  epochTxnCount: null,
  clientCount: 1,
  sessionTimeoutMs: 20_000,
  sparesSessions: true,
  thinkMs: 600,
  maxValueBytes: 16,
  movesPermille: 2,
  faults: [],
  volumeFaults: [],
  changesMembers: false,
  handsOver: false,
  endsSessions: false,
  hasKeeper: false,
} as const satisfies Partial<Profile>;
