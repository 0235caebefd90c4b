import { test } from 'node:test';
import { mustReach, runSeeds } from './run-seeds.ts';

test('errors, rot, power cuts and kills together (30 seeds)', async () => {
  const total = await runSeeds('all', 30);
  mustReach(total, { rotted: 48, logFailures: 8, holds: 90, powerCuts: 48 });
});
