import { test } from 'node:test';
import { mustReach, runSeeds } from './run-seeds.ts';

test('snapshots and logs are the data, despite cleanup jobs and restores by copy (40 seeds)', async () => {
  const total = await runSeeds('operator', 40);
  mustReach(total, { cleaned: 200, restores: 80, refusedForRestore: 30, fromCheckpoint: 50 });
});
