import type { Random } from '../../support/random.ts';
import type { Profile } from '../ensemble/profile.ts';

export const MIB: number = 1 << 20;

/** What happens to the servers during a burst; see `troubles.ts`. */
export const TROUBLES = [
  'nothing',
  'a learner is slow',
  'a needed follower is slow',
  'a slow follower becomes needed',
  'a member rejoins',
  "the leader's disk is slow",
  'all disks are slow',
  'the leader fails',
  "a learner's disk hangs",
  "the leader's disk hangs",
  'a needed disk hangs',
  'all disks hang',
  'all disks crawl',
] as const;

export type Trouble = (typeof TROUBLES)[number];

export type BurstProfile = {
  readonly totalBytes: number;
  readonly writeBytes: number;
  readonly clientCount: number;
  /** Servers to which the clients connect first. */
  readonly route: 'leader' | 'follower' | 'observer' | 'all';
  /** Number of further clients that stop sending in the middle of a long request. */
  readonly stallerCount: number;
  /** Whether clients disconnect or die with requests on their way. */
  readonly hasQuitters: boolean;
  /** Whether they wait for a healthy server without a timeout at once, or only later. */
  readonly isPatient: boolean;
};

export type OverloadProfile = {
  readonly trouble: Trouble;
  readonly burst: BurstProfile;
  readonly voterCount: number;
  readonly observerCount: number;
  readonly hasObserverMasters: boolean;
  readonly tickTimeMs: number;
  readonly sessionTimeoutMs: number;
  readonly memoryBytes: number;
  /** Throughput of a server's link and disk, and of a slow one of either, in bytes per ms. */
  readonly linkRate: number;
  readonly diskRate: number;
  readonly slowRate: number;
  readonly slowPart: 'slow link' | 'slow disk';
  /** Longest operation of a crawling disk, as a part of `syncLimit`. */
  readonly crawlPart: number;
  readonly socketBufferBytes: number;
  readonly latencyMs: number;
};

export const SYNC_LIMIT_TICKS = 5;
export const INIT_LIMIT_TICKS = 10;

/** Consecutive seeds take the troubles and the kinds of clients in turn, so that few cover all. */
export function drawOverload(seed: number, random: Random): OverloadProfile {
  const trouble = TROUBLES[(seed - 1) % TROUBLES.length]!;
  const route = random.pick(['leader', 'follower', 'observer', 'all'] as const);
  const observerCount = route === 'observer' ? 1 : random.pick([0, 0, 1]);
  const tickTimeMs = random.pick([1000, 2000]);
  // A sick disk must also be noticed without a queue behind it.
  const isQuiet = /hang|crawl/.test(trouble) && random.chance(50);
  return {
    trouble,
    burst: {
      totalBytes: isQuiet ? 0 : random.pick([12, 32]) * MIB,
      writeBytes: random.pick([30_000, 200_000, 900_000, 1_040_000]),
      clientCount: [40, 1, 4][seed % 3]!,
      route,
      stallerCount: random.pick([0, 0, 0, 2, 30]),
      hasQuitters: seed % 4 === 2,
      isPatient: !/hang|crawl/.test(trouble) && random.chance(30),
    },
    voterCount: random.pick([3, 3, 3, 5]),
    observerCount,
    hasObserverMasters: observerCount > 0 && random.chance(50),
    tickTimeMs,
    // The shortest timeout that a server grants by default, and a common one.
    sessionTimeoutMs: random.pick([4000, 4000, 10_000]),
    memoryBytes: random.pick([256, 256, 256, 1024]) * MIB,
    linkRate: random.pick([12_500, 25_000, 125_000]),
    diskRate: random.pick([20_000, 200_000]),
    slowRate: random.pick([2000, 5000]),
    slowPart: random.pick(['slow link', 'slow disk'] as const),
    crawlPart: random.pick([0.3, 0.7, 1.3]),
    socketBufferBytes: random.pick([128 << 10, MIB]),
    latencyMs: random.pick([1, 1, 5]),
  };
}

/** Returns the settings of the ensemble and of its ordinary clients, without other faults. */
export function toEnsembleProfile(profile: OverloadProfile): Partial<Profile> {
  const { voterCount, observerCount, tickTimeMs, sessionTimeoutMs, socketBufferBytes } = profile;
  return {
    ensemble: {
      voterCount,
      observerCount,
      tickTimeMs,
      initLimitTicks: INIT_LIMIT_TICKS,
      syncLimitTicks: SYNC_LIMIT_TICKS,
      settings: {
        observerMasterPort: profile.hasObserverMasters ? 2191 : 0,
        // A burst that exceeds the defaults would take too long to simulate.
        learnerQueueLimitInKb: profile.memoryBytes / 16 / 1024,
        'observerMaster.sizeLimit': profile.memoryBytes / 16,
      },
      config: {},
      latencyMs: [0, profile.latencyMs],
      bandwidth: { bytesPerMs: profile.linkRate, socketBufferBytes },
      clockSkewPermille: 0,
      diskBytes: 2 ** 36,
    },
    sessionTimeoutMs,
    clientCount: 2,
    thinkMs: 1000,
    maxValueBytes: 100,
    epochTxnCount: null,
    faults: [],
    volumeFaults: [],
    changesMembers: false,
    handsOver: false,
    endsSessions: false,
    hasWitness: false,
  };
}
