import type { Random } from '../../support/random.ts';
import { drawMaxValueBytes } from '../../support/shapes.ts';
import type { EnsembleOptions } from './ensemble.ts';
import { VOLUME_FAULTS, type VolumeFault } from './volume-faults.ts';

/** Possible faults in a run. */
export const FAULTS = [
  /** The process of a server is killed, or its machine loses power. It restarts later. */
  'crash',
  /** A server stops in an orderly way, and restarts later. */
  'restart',
  /** All servers stop at the same time. */
  'crash all',
  /** The present leader stops. */
  'crash leader',
  /** Messages from one server to another are interrupted, in one direction. */
  'cut',
  /** The servers are divided into two groups that cannot communicate. */
  'partition',
  /** Messages from a client to a server are interrupted. */
  'client cut',
  'reset',
  'slow disk',
  /** A disk operation fails, and the server has to end. */
  'disk error',
  'full disk',
  'wall clock',
  /** A process is paused. */
  'pause',
  /** A host name cannot be resolved for some time. */
  'unknown host',
  /** Messages from the leader to all others are interrupted, or those to it, or both. */
  'cut leader',
  /** A server needs up to seconds until it listens on a port. */
  'slow listening',
  /**
   * The leader stops just after its next transaction that may be one step of several: one of its
   * own, the end of a session, or a change of the members.
   */
  'crash in a job',
] as const;

/** The faults that seeds choose from, and those that occur only if a profile names them. */
export type Fault =
  | (typeof FAULTS)[number]
  /** Some servers take any voter for the next leader. ZAB must be safe with every such result. */
  | 'wrong election'
  /** The leader logs its next transaction, which reaches no other server, and stops. */
  | 'lost write'
  /**
   * The leader gets no ACK of the next write that a follower commits by itself. That follower then
   * loses clients and observers, connects again or restarts. Seeds choose it separately.
   */
  | 'lost ACKs';

/** Settings of a run, determined by its seed. */
export type Profile = {
  readonly ensemble: EnsembleOptions;
  /** Number of transactions after which an epoch has no zxids left; null for the real limit. */
  readonly epochTxnCount: number | null;
  readonly clientCount: number;
  readonly sessionTimeoutMs: number;
  /** Maximum time between two requests of a client, in ms. */
  readonly thinkMs: number;
  readonly maxValueBytes: number;
  /** See SimClientOptions. */
  readonly restartsXids: boolean;
  /** Number of client actions out of 1000 in which the client moves to another server. */
  readonly movesPermille: number;
  /**
   * Whether no client dies or rests, and no fault lasts as long as a session. The run then need not
   * wait until sessions have expired. Default false.
   */
  readonly sparesSessions?: boolean;
  /** Maximum time between two faults, in ms. */
  readonly faultMs: number;
  readonly faults: readonly Fault[];
  readonly volumeFaults: readonly VolumeFault[];
  /** Whether the members of the ensemble are changed. */
  readonly changesMembers: boolean;
  /** Whether an operator changes the leader. */
  readonly handsOver: boolean;
  /** Whether an operator ends sessions. */
  readonly endsSessions: boolean;
  /** Whether the last voter is a witness. */
  readonly hasWitness: boolean;
  /** Whether clients send the requests of ClickHouse Keeper. In most such runs, keys change. */
  readonly hasKeeper: boolean;
  /** Whether some processes do not know watermarks; see MixedReleases. Default false. */
  readonly mixesReleases?: boolean;
  /** Duration of the phase with faults, in ms. */
  readonly faultyMs: number;
};

/** Runs that `ZabPromises` can judge, with faults that make histories diverge. */
export const ZAB: Partial<Profile> = {
  changesMembers: false,
  hasWitness: false,
  volumeFaults: [],
  faults: [
    'wrong election',
    'lost write',
    'lost ACKs',
    'crash',
    'reset',
    'partition',
    'slow disk',
    'pause',
  ],
  faultMs: 600,
};

/** Runs with `clickhouse.enabled`. Its changes are restarts, so other faults are less frequent. */
export const KEEPER: Partial<Profile> = { hasKeeper: true, volumeFaults: [], faultMs: 2000 };

export function drawProfile(random: Random): Profile {
  const profile = drawAll(random);
  const { ensemble } = profile;
  // These values are drawn last, so that the other settings of each seed remain the same.
  const observerMasterPort = random.pick([0, 2191]);
  // With this setting, messages from an observer to the leader take twice as long.
  const sessionTimeoutMs = profile.sessionTimeoutMs * (observerMasterPort === 0 ? 1 : 2);
  const settings = {
    ...ensemble.settings,
    observerMasterPort,
    request_throttle_max_requests: random.pick([0, 0, 1, 3]),
    globalOutstandingLimit: random.pick([1000, 1000, 1]),
  };
  const clients = { restartsXids: random.chance(50), movesPermille: random.pick([2, 2, 100]) };
  const volumeFaults = random.chance(30) ? VOLUME_FAULTS : [];
  // Of the configurations, which say the same otherwise.
  const configVersions = random.chance(30) ? [1, 2, 3].map(() => random.below(3)) : [];
  return {
    ...profile,
    ...clients,
    volumeFaults,
    sessionTimeoutMs,
    changesMembers: random.chance(30),
    handsOver: random.chance(50),
    hasWitness: random.chance(25),
    endsSessions: random.chance(40),
    hasKeeper: false,
    mixesReleases: random.chance(25),
    faults: random.chance(60) ? [...profile.faults, 'lost ACKs'] : profile.faults,
    ensemble: { ...ensemble, settings, configVersions },
  };
}

/** Completes a profile: some settings exclude others. */
export function completeProfile(profile: Profile): Profile {
  return withKeeper(withChanges(profile.hasWitness ? withWitness(profile) : profile));
}

function withKeeper(profile: Profile): Profile {
  if (!profile.hasKeeper) return profile;
  const settings = {
    ...profile.ensemble.settings,
    'clickhouse.enabled': true,
    // Large multis need not take megabytes then.
    ...(profile.maxValueBytes <= 4096 && { 'jute.maxbuffer': 65_536 }),
  };
  return { ...profile, ensemble: { ...profile.ensemble, settings } };
}

/** The last voter has no data, so its volume cannot be exchanged with that of another server. */
function withWitness(profile: Profile): Profile {
  const { ensemble } = profile;
  const settings = { ...ensemble.settings, witness: ensemble.voterCount };
  return { ...profile, volumeFaults: [], ensemble: { ...ensemble, settings } };
}

/**
 * If the members change, each server has its own zoo.cfg on its disk. An observer without a log
 * could not become a voter.
 */
function withChanges(profile: Profile): Profile {
  if (!profile.changesMembers) return profile;
  const { configVersions: _, ...ensemble } = profile.ensemble;
  const settings = {
    ...ensemble.settings,
    syncEnabled: true,
    reconfigEnabled: true,
    standaloneEnabled: false,
    skipACL: 'yes',
  };
  return {
    ...profile,
    volumeFaults: [],
    // Servers without a vote wait longer from election to election, so these must not be too
    // frequent.
    epochTxnCount: profile.epochTxnCount === null ? null : 200,
    ensemble: { ...ensemble, settings, hasFiles: true },
  };
}

function drawAll(
  random: Random,
): Omit<
  Profile,
  | 'restartsXids'
  | 'movesPermille'
  | 'volumeFaults'
  | 'changesMembers'
  | 'handsOver'
  | 'hasWitness'
  | 'endsSessions'
  | 'hasKeeper'
> {
  const tickTimeMs = random.pick([200, 500]);
  const isRare = random.chance(20);
  const latencyMs = random.pick([
    [0, 1],
    [0, 5],
    [1, 40],
  ] as const);
  return {
    ensemble: {
      voterCount: random.pick([3, 3, 5]),
      observerCount: random.pick([0, 0, 1]),
      tickTimeMs,
      initLimitTicks: 10,
      syncLimitTicks: random.pick([3, 5, 5, 12]),
      settings: {
        commitLogCount: random.pick([5, 50, 500]),
        snapshotSizeFactor: random.pick([-1, 0.33, 1]),
        snapCount: random.pick([20, 100, 100_000]),
        'autopurge.snapRetainCount': 3,
        forceSnapshotSync: random.chance(5),
        syncEnabled: random.chance(80),
        'leader.maxConcurrentSnapSyncs': random.pick([1, 10]),
      },
      config: { txnLogSizeLimitBytes: random.pick([null, 4096]) },
      latencyMs,
      clockSkewPermille: random.pick([0, 0, 10]),
      diskBytes: 1 << 30,
    },
    epochTxnCount: random.pick([null, null, null, 20, 200]),
    clientCount: random.between(2, 5),
    // A client must have enough time for a handshake through its server with the leader. Otherwise
    // it can never connect.
    sessionTimeoutMs: Math.max(tickTimeMs * random.pick([2, 4]), 50 * latencyMs[1]),
    thinkMs: random.pick([60, 200, 400]),
    maxValueBytes: drawMaxValueBytes(random),
    faultMs: random.pick([300, 1000, 2000]),
    // Some runs have only one kind of fault, because frequent faults of all kinds leave little time
    // for other events.
    faults: isRare ? [random.pick(FAULTS)] : FAULTS.filter(() => random.chance(60)),
    faultyMs: 10_000,
  };
}
