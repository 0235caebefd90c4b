import { test } from 'node:test';
import { mustReach, runSeeds } from './run-seeds.ts';

test('an operation that fails costs nothing that was acknowledged (60 seeds)', async () => {
  const total = await runSeeds('errors', 60);
  mustReach(total, { logFailures: 20, holds: 20, checkpointFailures: 20 });
});
