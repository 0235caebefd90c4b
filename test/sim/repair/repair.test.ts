import { deepEqual, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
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
  const missing = new Set([...FREQUENT, ...usualOrFull([], RARE)]);
  for (let seed = 1; seed <= SEEDS; seed++) {
    for (const event of Object.keys(await new RepairRun({ seed }).run())) missing.delete(event);
  }
  deepEqual([...missing], []);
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
  const tell = async (): Promise<readonly string[]> => {
    const run = new RepairRun({ seed: 1, narrativeLines: 100_000 });
    await run.run();
    return run.site.world.narrative.lines;
  };
  const first = await tell();
  ok(first.length > 50);
  deepEqual(await tell(), first);
});
