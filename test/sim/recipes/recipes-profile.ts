import type { Random } from '../../support/random.ts';
import { QUIET_ENSEMBLE } from '../ensemble/ensemble.ts';
import { drawProfile, type Profile } from '../ensemble/profile.ts';
import { CLIENT_FAULTS, type ClientFault } from './client-faults.ts';
import { type Place, placesFor } from './sites.ts';

export const RECIPES = [
  'lock',
  'lock with delay',
  'read-write lock',
  'semaphore',
  'election',
  'queue',
  'counter',
  'barrier',
  'double barrier',
  'tree cache',
  'service registry',
  'multi-lock',
  'ephemeral node',
] as const;

export type Recipe = (typeof RECIPES)[number];

/** Settings of a run of recipes, determined by its seed. */
export type RecipesProfile = {
  readonly recipe: Recipe;
  /** A second recipe, which the same clients use at the same time. */
  readonly neighbour: { readonly recipe: Recipe; readonly place: Place } | null;
  /** Missing at first; '' for none. */
  readonly chroot: string;
  /** Whether the znodes are only for the programs' user. */
  readonly hasAcl: boolean;
  /** Whether the recipes get `container: true`. */
  readonly usesContainers: boolean;
  /** Whether somebody deletes znodes of the recipes during the faults. */
  readonly hasOperator: boolean;
  /** Servers and their faults. */
  readonly base: Partial<Profile>;
  /**
   * Whether servers answer their clients until they notice the loss of their leader or quorum,
   * which takes longer than a session timeout, as it can with Apache ZooKeeper.
   */
  readonly answersWithoutLease: boolean;
  readonly processCount: number;
  readonly sessionTimeoutMs: number;
  /** Maximum deviation of the speed of a client's clock, in thousandths. */
  readonly clockSkewPermille: number;
  /** Percentage of the clients that have each of the options for retries and new sessions. */
  readonly optionsPercent: number;
  readonly clientFaults: readonly ClientFault[];
  /** Maximum time between two faults of clients, in ms. */
  readonly clientFaultMs: number;
};

/** An empty parent of a lock is soon deleted, and its sequence numbers start again. */
const CONTAINERS = { 'znode.container.checkIntervalMs': 300 };

/** Consecutive seeds use one recipe after the other. */
export function drawRecipesProfile(seed: number, random: Random): RecipesProfile {
  const drawn = drawProfile(random.fork());
  const answersWithoutLease = random.chance(40);
  const { ensemble } = drawn;
  const recipe = RECIPES[seed % RECIPES.length]!;
  // A counter has most to lose by its neighbours.
  const other = random.chance(40) ? 'counter' : random.pick(RECIPES);
  const neighbour = random.chance(40)
    ? { recipe: other, place: random.pick(placesFor(recipe, other)) }
    : null;
  const hasLockDelay = [recipe, neighbour?.recipe].includes('lock with delay');
  const settings = { ...ensemble.settings, ...CONTAINERS };
  const base: Profile = {
    ...drawn,
    // A step of the leader's wall clock can shorten a lock-delay; see `lock-delay.ts`.
    faults: drawn.faults.filter((it) => it !== 'wall clock' || !hasLockDelay),
    ensemble: answersWithoutLease
      ? // With this port, a leader announces no silence limit, and `syncLimit` applies.
        { ...ensemble, syncLimitTicks: 12, settings: { ...settings, observerMasterPort: 2191 } }
      : { ...ensemble, settings },
    // The clients of the ensemble's own checkers are only a background load here.
    clientCount: 1,
    thinkMs: 400,
    epochTxnCount: drawn.epochTxnCount === null ? null : 200,
    sessionTimeoutMs: drawn.sessionTimeoutMs * (answersWithoutLease ? 2 : 1),
    // Recipes need time with a leader to get into the states in which faults matter.
    faultMs: random.pick([1000, 3000, 6000]),
  };
  return {
    recipe,
    neighbour,
    chroot: random.pick(['', '/tenant', '/tenants/one']),
    hasAcl: random.chance(50),
    usesContainers: random.chance(60),
    hasOperator: random.chance(40),
    base,
    answersWithoutLease,
    processCount: random.between(3, 4),
    sessionTimeoutMs: drawn.sessionTimeoutMs * random.pick([1, 2]),
    clockSkewPermille: random.pick([0, 10]),
    optionsPercent: random.pick([0, 50, 100]),
    clientFaults: CLIENT_FAULTS.filter(() => random.chance(70)),
    clientFaultMs: random.pick([500, 1500]),
  };
}

/** Returns a profile with three servers without faults, and with frequent faults of clients. */
export function quietProfile(
  changes: Pick<RecipesProfile, 'recipe' | 'clientFaults'> & Partial<RecipesProfile>,
): RecipesProfile {
  // A `syncLimit` of 1.4 s is too short for a silence limit, and longer than the sessions.
  const timing = { tickTimeMs: 200, syncLimitTicks: 7 };
  return {
    base: {
      ensemble: { ...QUIET_ENSEMBLE, ...timing, settings: CONTAINERS },
      epochTxnCount: null,
      clientCount: 1,
      sessionTimeoutMs: 400,
      thinkMs: 400,
      faults: [],
      faultyMs: 6000,
      volumeFaults: [],
      changesMembers: false,
      handsOver: false,
      endsSessions: false,
      hasWitness: false,
    },
    neighbour: null,
    chroot: '',
    hasAcl: false,
    usesContainers: true,
    hasOperator: false,
    answersWithoutLease: false,
    processCount: 3,
    sessionTimeoutMs: 400,
    clockSkewPermille: 10,
    optionsPercent: 50,
    clientFaultMs: 500,
    ...changes,
  };
}
