import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { mustReach, runSeeds } from '../runner.ts';
import { HARMLESS, PHASES, SICKNESSES } from './plan.ts';
import { sickRun } from './sick-run.ts';

const SEEDS = usualOrFull(50, 400);

test(`one sick member stops no other one, in any phase (${SEEDS} seeds)`, async () => {
  const total = await runSeeds(SEEDS, (seed) => sickRun({ seed }).run());
  mustReach(total, [...PHASES, ...SICKNESSES, ...HARMLESS, 'leader', 'learner', 'successor']);
});

test('a restarted follower joins while the election port of the other one drops packets', async () => {
  await sickRun({ seed: 86 }).run();
});

test('an observer that is promoted while a follower is sick needs no second election', async () => {
  await runSeeds([466, 513], (seed) => sickRun({ seed }).run());
});
