import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { StorageRun } from './storage-run.ts';

test('writes torn by sectors lose nothing that was acknowledged; if in doubt the log is refused (40 seeds)', async () => {
  const total = await runSeeds(40, (seed) => new StorageRun({ seed, faults: 'sectors' }).run());
  mustReach(total, { refusedForSectors: 2, powerCuts: 60 });
});
