import { fail, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { EnsembleRunFailure } from '../ensemble/ensemble-run.ts';
import { seedsFrom } from '../seeds-from.ts';
import { quietProfile } from './recipes-profile.ts';
import { recipesRun } from './recipes-run.ts';
import { SABOTAGES, type Sabotage } from './sabotage.ts';

/** Number of seeds in which a mistake must be found. Most are found by the first. */
const SEEDS = 40;

for (const [name, sabotage] of Object.entries(SABOTAGES)) {
  test(`the simulation finds that ${name}`, async (t) => {
    const restore = sabotage.inClass?.();
    t.after(() => restore?.());
    const failure = await firstFailure(sabotage);
    t.diagnostic(failure.message.split('\n', 1).join());
    ok(sabotage.properties.includes(failure.violation?.property ?? ''), failure.message);
  });
}

async function firstFailure({
  profile,
  inClient,
  firstSeed,
}: Sabotage): Promise<EnsembleRunFailure> {
  for (const seed of seedsFrom({ first: firstSeed, count: SEEDS })) {
    try {
      await recipesRun({ seed, profile: quietProfile(profile), sabotage: inClient }).run();
    } catch (error) {
      if (error instanceof EnsembleRunFailure) return error;
      throw error;
    }
  }
  return fail(`${SEEDS} seeds pass with a mistake in the recipes`);
}
