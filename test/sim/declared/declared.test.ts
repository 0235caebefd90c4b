import { deepEqual, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { ORIGINS, POD_FAULTS } from './declared-profile.ts';
import { DeclaredRun } from './declared-run.ts';

const SEEDS = usualOrFull(30, 200);

const REACHED = [
  ...ORIGINS,
  ...POD_FAULTS,
  'calm runs',
  'size 0',
  'changes reversed',
  'changes interrupted',
  'killed after the grace period',
  'foreign volumes',
  'volumes rolled back',
  'voters added',
  'voters removed',
  'remedy: raise the size',
];

test(`ensembles reach their declared size through faults, and lose nothing (${SEEDS} seeds)`, async () => {
  const missing = new Set(REACHED);
  let convergedCount = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const counts = await new DeclaredRun({ seed }).run();
    for (const what of Object.keys(counts)) missing.delete(what);
    convergedCount += counts['converged'] ?? 0;
  }
  deepEqual([...missing], []);
  ok(convergedCount >= 0.7 * SEEDS, `all but ${convergedCount} runs have ended early`);
});

test('the same seed produces the same events', async () => {
  const tell = async (): Promise<readonly string[]> => {
    const run = new DeclaredRun({ seed: 3, narrativeLines: 100_000 });
    await run.run();
    return run.cluster.world.narrative.lines;
  };
  const first = await tell();
  ok(first.length > 200);
  deepEqual(await tell(), first);
});
