import { test } from 'node:test';
import { mustReach, runSeeds } from './run-seeds.ts';

test('bits that change at rest are made up for or refused, and never served (25 seeds)', async () => {
  const total = await runSeeds('rot', 25);
  mustReach(total, { rotted: 40, refusedForRot: 8, fromSnapshot: 10 });
});
