import { test } from 'node:test';
import { mustReach, runSeeds } from './run-seeds.ts';

test('after power cuts and kills at any moment, all that was acknowledged is there and nothing else (33 seeds)', async () => {
  const total = await runSeeds('power', 33);
  mustReach(total, {
    powerCuts: 50,
    kills: 25,
    'long name': 250,
    'name beyond ASCII': 500,
    'deep path': 20,
    'large value': 3,
    diedInRecovery: 10,
    checkpoints: 150,
    snapshots: 60,
    purged: 50,
    fromSnapshot: 10,
    tornTails: 10,
  });
});
