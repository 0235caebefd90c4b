import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { StorageRun } from './storage-run.ts';

test('snapshots and logs are the data, despite cleanup jobs and restores by copy (40 seeds)', async () => {
  const total = await runSeeds(40, (seed) => new StorageRun({ seed, faults: 'operator' }).run());
  mustReach(total, { cleaned: 200, restores: 80, refusedForRestore: 30, fromCheckpoint: 50 });
});
