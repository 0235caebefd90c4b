import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { StorageRun } from './storage-run.ts';

test('an operation that fails costs nothing that was acknowledged (60 seeds)', async () => {
  const total = await runSeeds(60, (seed) => new StorageRun({ seed, faults: 'errors' }).run());
  mustReach(total, { logFailures: 20, holds: 20, checkpointFailures: 20 });
});
