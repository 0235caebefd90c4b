import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { StorageRun } from './storage-run.ts';

test('a disk that is full for a while holds the log and ends no life (60 seeds)', async () => {
  const total = await runSeeds(60, (seed) => new StorageRun({ seed, faults: 'full' }).run());
  mustReach(total, { holds: 60, resumptions: 40, abandonments: 5 });
  equal(total['logFailures'], 0);
});
