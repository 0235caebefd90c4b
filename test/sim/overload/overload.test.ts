import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { mustReach, mustRepeat, runSeeds } from '../runner.ts';
import { TROUBLES } from './overload-profile.ts';
import { overloadRun } from './overload-run.ts';
import { PLAIN, SMALL_BURST } from './plain-profile.ts';

const SEEDS = usualOrFull(1, 5) * TROUBLES.length;

const REACHED = [
  ...TROUBLES,
  'large writes',
  'small writes',
  'stalled requests',
  'clients that quit',
  ...[0, 3, 4].map((code) => `verdicts with exit code ${code}`),
];

test(`ensembles slow down under overload, and report sick disks (${SEEDS} seeds)`, async () => {
  mustReach(await runSeeds(SEEDS, (seed) => overloadRun({ seed }).run()), REACHED);
});

test('clients that have waited for a slow follower keep their sessions after a disconnect', async () => {
  for (const seed of [1599048000, 1599047987]) {
    ok('a slow follower becomes needed' in (await overloadRun({ seed }).run()));
  }
});

test('the same seed produces the same events', async () => {
  const profile = { ...PLAIN, trouble: "the leader's disk hangs", burst: SMALL_BURST } as const;
  await mustRepeat(
    (options) => overloadRun({ seed: 1, profile, ...options }),
    (run) => run.world,
    200,
  );
});
