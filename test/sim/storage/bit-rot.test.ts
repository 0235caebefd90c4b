import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { StorageRun } from './storage-run.ts';

test('bits that change at rest are made up for or refused, and never served (50 seeds)', async () => {
  const total = await runSeeds(50, (seed) => new StorageRun({ seed, faults: 'rot' }).run());
  mustReach(total, { rotted: 80, refusedForRot: 15, fromSnapshot: 10 });
});
