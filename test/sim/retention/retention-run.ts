import { Random } from '../../support/random.ts';
import { QUIET_ENSEMBLE } from '../ensemble/ensemble.ts';
import { EnsembleRun, type EnsembleRunOptions } from '../ensemble/ensemble-run.ts';
import type { Profile } from '../ensemble/profile.ts';
import { DisconnectCauses } from './disconnect-causes.ts';
import { EVENTS, type Event, Events, SESSION_TIMEOUT_MS } from './events.ts';
import { countOutcomes } from './outcomes.ts';

export type RetentionRunOptions = Pick<
  EnsembleRunOptions,
  'seed' | 'sabotage' | 'narrativeLines'
> & {
  /** The events that the seed chooses from. Default all. */
  readonly events?: readonly Event[];
};

/** Number of events in a run. */
const EVENT_COUNT = 4;

/**
 * Returns a run in which the leader changes again and again while requests are pending. Beside the
 * checkers of every ensemble, {@link DisconnectCauses} demands a cause for each disconnect.
 */
export function retentionRun(options: RetentionRunOptions): EnsembleRun {
  const { seed, sabotage, events = EVENTS } = options;
  let causes: DisconnectCauses;
  const run: EnsembleRun = new EnsembleRun({
    ...options,
    profile: drawProfile(new Random(seed ^ 0x5eed)),
    sabotage: (peer, member) => {
      causes.watch(member, peer);
      countOutcomes(run.world, peer);
      sabotage?.(peer, member);
    },
    applications: (stage) => {
      causes = new DisconnectCauses(stage);
      const script = new Events(stage, causes);
      return {
        filter: 'retention',
        hosts: [],
        start: () => {},
        runFaults: async () => {
          for (let i = 0; i < EVENT_COUNT; i++) await script.play(run.world.random.pick(events));
        },
        endFaults: () => {},
        finish: async () => {},
      };
    },
  });
  return run;
}

/** The silence limit is 1.6 s, as with Apache's sample timing. `syncLimit` is 6 s. */
function drawProfile(random: Random): Partial<Profile> {
  return {
    ensemble: {
      ...QUIET_ENSEMBLE,
      voterCount: random.pick([3, 3, 5]),
      observerCount: random.pick([0, 0, 1]),
      tickTimeMs: 1000,
      syncLimitTicks: 6,
      latencyMs: random.pick([
        [0, 1],
        [0, 5],
        [1, 15],
      ] as const),
      synRetryMs: 1000,
      clockSkewPermille: random.pick([0, 10]),
      settings: {
        commitLogCount: random.pick([5, 500]),
        snapCount: random.pick([50, 100_000]),
        request_throttle_max_requests: random.pick([0, 0, 0, 3]),
        globalOutstandingLimit: random.pick([1000, 1000, 1]),
      },
    },
    epochTxnCount: null,
    clientCount: random.between(3, 6),
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    sparesSessions: true,
    thinkMs: 1500,
    maxValueBytes: random.pick([16, 16, 16, 4096]),
    movesPermille: 2,
    faults: [],
    volumeFaults: [],
    changesMembers: false,
    handsOver: false,
    endsSessions: false,
    hasWitness: false,
    hasKeeper: false,
  };
}
