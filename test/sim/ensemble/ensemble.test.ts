import { deepEqual, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { EnsembleRun } from './ensemble-run.ts';
import { mustReach, runSeeds } from './run-seeds.ts';

const SEEDS = usualOrFull(75, 300);

test(`ensembles keep what they promise through faults, and work when those are over (${SEEDS} seeds)`, async () => {
  mustReach(await runSeeds(1, SEEDS), SEEDS);
});

test('the same seed produces the same events', async () => {
  const tell = async (): Promise<readonly string[]> => {
    const run = new EnsembleRun({ seed: 1, narrativeLines: 100_000 });
    await run.run();
    return run.world.narrative.lines;
  };
  const first = await tell();
  ok(first.length > 500);
  deepEqual(await tell(), first);
});
