import { test } from 'node:test';
import { mustReach, runSeeds } from './run-seeds.ts';

test('writes torn by sectors lose nothing that was acknowledged; if in doubt the log is refused (40 seeds)', async () => {
  const total = await runSeeds('sectors', 40);
  mustReach(total, { refusedForSectors: 2, powerCuts: 60 });
});
