import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { mustReach, mustRepeat, runSeeds } from '../runner.ts';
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
  const total = await runSeeds(SEEDS, (seed) => new DeclaredRun({ seed }).run());
  mustReach(total, REACHED);
  // The other runs have ended early.
  mustReach(total, { converged: 0.7 * SEEDS });
});

test('the same seed produces the same events', async () => {
  await mustRepeat(
    (options) => new DeclaredRun({ seed: 3, ...options }),
    (run) => run.cluster.world,
    200,
  );
});

test('a run ends at its limit if the only declared server loses its volume beside a stopped voter', async () => {
  const total = await runSeeds([63836553], (seed) => new DeclaredRun({ seed }).run());
  mustReach(total, ['ended early: all declared volumes are lost']);
});

test('no server takes over the members of a foreign volume that has been replaced', async () => {
  const total = await runSeeds([1640136836], (seed) => new DeclaredRun({ seed }).run());
  mustReach(total, ['foreign volumes', 'remedy: empty volume', 'converged']);
});

test('a run ends at its limit if a rolled-back voter grows while the others are stopped', async () => {
  const total = await runSeeds([1429890088], (seed) => new DeclaredRun({ seed }).run());
  mustReach(total, [
    'ended early: the servers that have split off have changed their members last',
  ]);
});

test('the data outlives all voters on a server that was being added, and sessions do not', async () => {
  const total = await runSeeds([1843991104], (seed) => new DeclaredRun({ seed }).run());
  mustReach(total, ['sessions without a key', 'converged']);
});
