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
const OPTIONS: Readonly<Record<Sabotage, Partial<VipProfile>>> = {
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
};

for (const sabotage of SABOTAGES) {
  const isSafe = sabotage === 'close a connection after 500 ms';
  test(`the simulation finds ${isSafe ? 'no holder' : 'two holders'} when agents ${sabotage}`, async () => {
    const { property } = await firstFailure(SEEDS, (seed) =>
      new VipRun({ seed, sabotage, profile: OPTIONS[sabotage] }).run(),
    );
    match(property, isSafe ? /^(Progress|Stability)$/ : /^OneHolder$/);
  });

  test(`correct agents pass the seeds for: ${sabotage}`, async () => {
    await runSeeds(CORRECT_SEEDS, (seed) => new VipRun({ seed, profile: OPTIONS[sabotage] }).run());
  });
}
