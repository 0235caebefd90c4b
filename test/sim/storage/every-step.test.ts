import { rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { StorageRun } from './storage-run.ts';

const SEEDS = 4;

test(`a stop at every I/O step of log rolls, checkpoints, snapshots and purges loses nothing (${SEEDS} seeds)`, async () => {
  const total = await runSeeds(SEEDS, (seed) =>
    new StorageRun({ seed, faults: 'power', stopsAnywhere: true }).run(),
  );
  mustReach(total, { rolls: 15, checkpoints: 15, snapshots: 4, purged: 4, stopsTried: 1500 });
});

test('it finds at once that clients are answered before the log is durable', async () => {
  const sabotage = { acknowledgeAt: 'append' } as const;
  const run = new StorageRun({ seed: 1, faults: 'power', sabotage, stopsAnywhere: true });
  await rejects(run.run(), { summary: /after a (crash|kill) .* was acknowledged/ });
});
