import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { StorageRun } from './storage-run.ts';

test('after power cuts and kills at any moment, all that was acknowledged is there and nothing else (72 seeds)', async () => {
  const total = await runSeeds(72, (seed) => new StorageRun({ seed, faults: 'power' }).run());
  mustReach(total, {
    powerCuts: 100,
    kills: 50,
    'long name': 500,
    'name beyond ASCII': 500,
    'deep path': 20,
    'large value': 3,
    diedInRecovery: 20,
    checkpoints: 300,
    rebuilds: 20,
    snapshots: 120,
    purged: 100,
    fromSnapshot: 10,
    tornTails: 10,
  });
});
