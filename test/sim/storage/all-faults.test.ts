import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { StorageRun } from './storage-run.ts';

test('errors, rot, power cuts and kills together (50 seeds)', async () => {
  const total = await runSeeds(50, (seed) => new StorageRun({ seed, faults: 'all' }).run());
  mustReach(total, { rotted: 80, logFailures: 12, holds: 150, powerCuts: 80, compactions: 500 });
});
