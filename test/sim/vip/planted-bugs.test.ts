import { match } from 'node:assert/strict';
import { test } from 'node:test';
import { Random } from '../../support/random.ts';
import { firstFailure, runSeeds } from '../runner.ts';
import { SABOTAGES, type Sabotage } from './sabotage.ts';
import { drawNamedProfile, type VipProfile } from './vip-profile.ts';
import { VipRun } from './vip-run.ts';

/** Number of seeds in which a mistake must be found. One seed in five finds each of them. */
const SEEDS = 60;

/** Number of seeds that agents without a mistake must pass with the same options. */
const CORRECT_SEEDS = 10;

/** The first machine, which has the highest priority, is far away from the ensemble. */
const SLOW_HOLDER: Partial<VipProfile> = {
  latenciesMs: [
    [50, 200],
    [0, 2],
    [0, 2],
  ],
};

/** Options that make the conditions for a mistake frequent. */
const OPTIONS: Readonly<Record<Sabotage, Partial<VipProfile> & { readonly isMany?: true }>> = {
  'renew on the version seen last': {},
  'count from the answer': {
    ...SLOW_HOLDER,
    faults: ['freeze'],
    faultIntervalMs: 3000,
    freezePercent: 0,
  },
  'open without a permit': { faults: ['freeze'], faultIntervalMs: 4000, freezePercent: 2 },
  'free the record before silence': {
    ...SLOW_HOLDER,
    faults: ['leave', 'move'],
    faultIntervalMs: 2000,
    freezePercent: 2,
  },
  'break a grant': {
    faults: ['cut from ensemble', 'no leader'],
    faultIntervalMs: 4000,
    freezePercent: 0,
  },
  'close a connection after 500 ms': { faultyMs: 5000 },
  'leave the common node to an agent without a router id': drawNamedProfile(
    new Random(1),
    [51, 52],
  ),
  'open a gate without a permit': {
    isMany: true,
    faults: ['freeze'],
    faultIntervalMs: 8000,
    freezePercent: 1,
  },
  'count a beat from the answer': {
    // Between two beats, none must be in flight, which would delay the other machines.
    leaseMs: 12_000,
    latenciesMs: [
      [700, 800],
      [0, 2],
      [0, 2],
    ],
    isMany: true,
    faults: ['freeze'],
    faultIntervalMs: 15_000,
    faultyMs: 150_000,
    lossPercent: 0,
    freezePercent: 0,
  },
  'leave an address behind the gate': { isMany: true },
  'revoke a term in the version seen last': { isMany: true, faults: ['lag', 'cut from ensemble'] },
  'end a term as soon as a later one is seen': {
    ...SLOW_HOLDER,
    isMany: true,
    faults: ['kill'],
    faultIntervalMs: 4000,
  },
  'give agents of 0.5.0 the short lease time': {
    isMany: true,
    faults: ['other release'],
    faultIntervalMs: 8000,
  },
};

for (const sabotage of SABOTAGES) {
  const { isMany = false, ...profile } = OPTIONS[sabotage];
  const isSafe = sabotage === 'close a connection after 500 ms';
  test(`the simulation finds ${isSafe ? 'no holder' : 'two holders'} when agents ${sabotage}`, async () => {
    const { property } = await firstFailure(SEEDS, (seed) =>
      new VipRun({ seed, sabotage, isMany, profile }).run(),
    );
    match(property, isSafe ? /^(Progress|Stability)$/ : /^OneHolder$/);
  });

  test(`correct agents pass the seeds for: ${sabotage}`, async () => {
    await runSeeds(CORRECT_SEEDS, (seed) => new VipRun({ seed, isMany, profile }).run());
  });
}
