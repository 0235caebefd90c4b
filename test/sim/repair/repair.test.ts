import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { mustReach, mustRepeat, runSeeds } from '../runner.ts';
import { RepairRun } from './repair-run.ts';

const SEEDS = usualOrFull(60, 1000);

/** Events without which the seeds would prove little. */
const FREQUENT = [
  'static',
  'with an observer',
  'with a witness',
  'declared',
  ...['log', 'snapshot', 'checkpoint', 'directory', 'disk', 'acceptedEpoch', 'currentEpoch'].map(
    damaged,
  ),
  'read errors',
  'flipped metadata',
  'returned: unreadable',
  'returned: incomplete',
  'returned: harmless',
  'repairs interrupted',
  'outages',
  'majorities that wait',
];
const RARE = [
  ...['committed', 'epochs', 'epochIds', 'members', 'repairs', 'witness'].map(damaged),
  'majorities that catch up',
];

function damaged(subject: string): string {
  return `damaged ${subject}`;
}

test(`damaged members return by themselves, and nothing is lost (${SEEDS} seeds)`, async () => {
  const total = await runSeeds(SEEDS, (seed) => new RepairRun({ seed }).run());
  mustReach(total, [...FREQUENT, ...usualOrFull([], RARE)]);
});

for (const [seed, after] of [
  [1_320_241_747, 'two restarts without a log'],
  [1_320_241_758, 'it has derived its epochs from the log'],
] as const) {
  test(`a member reports no damage after ${after}`, async () => {
    ok((await new RepairRun({ seed }).run())['acknowledged']);
  });
}

test('the same seed produces the same events', async () => {
  await mustRepeat(
    (options) => new RepairRun({ seed: 1, ...options }),
    (run) => run.site.world,
    50,
  );
});
