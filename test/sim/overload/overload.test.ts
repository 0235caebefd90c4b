import { deepEqual, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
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
  const missing = new Set(REACHED);
  for (let seed = 1; seed <= SEEDS; seed++) {
    for (const what of Object.keys(await overloadRun({ seed }).run())) missing.delete(what);
  }
  deepEqual([...missing], []);
});

test('clients that have waited for a slow follower keep their sessions after a disconnect', async () => {
  for (const seed of [1599048000, 1599047987]) {
    ok('a slow follower becomes needed' in (await overloadRun({ seed }).run()));
  }
});

test('the same seed produces the same events', async () => {
  const tell = async (): Promise<readonly string[]> => {
    const profile = { ...PLAIN, trouble: "the leader's disk hangs", burst: SMALL_BURST } as const;
    const run = overloadRun({ seed: 1, profile, narrativeLines: 100_000 });
    await run.run();
    return run.world.narrative.lines;
  };
  const first = await tell();
  ok(first.length > 200);
  deepEqual(await tell(), first);
});
