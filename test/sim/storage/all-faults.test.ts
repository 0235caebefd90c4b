import { test } from 'node:test';
import { mustReach, runSeeds } from './run-seeds.ts';

test('errors, rot, power cuts and kills together (50 seeds)', async () => {
  const total = await runSeeds('all', 50);
  mustReach(total, { rotted: 80, logFailures: 12, holds: 150, powerCuts: 80, compactions: 500 });
});
