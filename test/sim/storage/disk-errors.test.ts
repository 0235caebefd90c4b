import { test } from 'node:test';
import { mustReach, runSeeds } from './run-seeds.ts';

test('an operation that fails costs nothing that was acknowledged (30 seeds)', async () => {
  const total = await runSeeds('errors', 30);
  mustReach(total, { logFailures: 10, holds: 10, checkpointFailures: 10 });
});
