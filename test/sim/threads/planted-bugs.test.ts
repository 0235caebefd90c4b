import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import { firstFailure, runSeeds, seedsFrom } from '../runner.ts';
import { PLANTED } from './planted-bugs.ts';
import { ThreadsSimulation } from './threads-simulation.ts';

/** One seed in about 60 finds the rarest bugs. Any change of the server shifts the seeds. */
const MAX_SEEDS = 1000;

const simulation = new ThreadsSimulation({ plantsBugs: true });

test('the edited code behaves as the original while no bug is enabled', async () => {
  await runSeeds(5, async (seed) => (await simulation.run(seed)).counts);
});

for (const [name, { properties, sideEffects = [], firstSeed }] of Object.entries(PLANTED)) {
  test(`the simulation finds that ${name}`, async (t) => {
    const failure = await firstFailure(
      seedsFrom({ first: firstSeed, count: MAX_SEEDS }),
      (seed) => simulation.run(seed, name),
      ({ property }) => properties.includes(property) || !sideEffects.includes(property),
    );
    ok(properties.includes(failure.property), failure.message);
    t.diagnostic(failure.summary);
  });
}
