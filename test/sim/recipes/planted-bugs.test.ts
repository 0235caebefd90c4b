import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import { firstFailure, seedsFrom } from '../runner.ts';
import { quietProfile } from './recipes-profile.ts';
import { recipesRun } from './recipes-run.ts';
import { SABOTAGES } from './sabotage.ts';

/** Number of seeds in which a mistake must be found. Most are found by the first. */
const SEEDS = 40;

for (const [name, sabotage] of Object.entries(SABOTAGES)) {
  test(`the simulation finds that ${name}`, async (t) => {
    const restore = sabotage.inClass?.();
    t.after(() => restore?.());
    const { profile, inClient, firstSeed, properties } = sabotage;
    const failure = await firstFailure(seedsFrom({ first: firstSeed, count: SEEDS }), (seed) =>
      recipesRun({ seed, profile: quietProfile(profile), sabotage: inClient }).run(),
    );
    t.diagnostic(failure.summary);
    ok(properties.includes(failure.property), failure.message);
  });
}
