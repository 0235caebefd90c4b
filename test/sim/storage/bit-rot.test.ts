import { test } from 'node:test';
import { mustReach, runSeeds } from './run-seeds.ts';

test('bits that change at rest are made up for or refused, and never served (50 seeds)', async () => {
  const total = await runSeeds('rot', 50);
  mustReach(total, { rotted: 80, refusedForRot: 15, fromSnapshot: 10 });
});
