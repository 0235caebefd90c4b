import { fail, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { seedsFrom } from '../seeds-from.ts';
import { PLANTED } from './planted-bugs.ts';
import { ThreadsRunFailure, ThreadsSimulation } from './threads-simulation.ts';

/** One seed in about 60 finds the rarest bugs. Any change of the server shifts the seeds. */
const MAX_SEEDS = 1000;

const simulation = new ThreadsSimulation({ plantsBugs: true });

test('the edited code behaves as the original while no bug is enabled', async () => {
  for (let seed = 1; seed <= 5; seed++) await simulation.run(seed);
});

for (const [name, { properties, sideEffects = [], firstSeed }] of Object.entries(PLANTED)) {
  test(`the simulation finds that ${name}`, async (t) => {
    for (const seed of seedsFrom({ first: firstSeed, count: MAX_SEEDS })) {
      try {
        await simulation.run(seed, name);
      } catch (error) {
        if (!(error instanceof ThreadsRunFailure)) throw error;
        if (!properties.includes(error.property)) {
          ok(sideEffects.includes(error.property), error.message);
          continue;
        }
        t.diagnostic(`seed ${seed}: ${error.property}`);
        return;
      }
    }
    fail(`${MAX_SEEDS} seeds have not found the bug`);
  });
}
