import { fail, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { mustReach, mustRepeat, runSeeds } from '../runner.ts';
import { ACCIDENTS, type Accident } from './backup-profile.ts';
import { BackupRun } from './backup-run.ts';

const SEEDS = usualOrFull(20, 150);

/** Events without which the seeds would prove little. */
const FREQUENT: readonly string[] = [
  ...ACCIDENTS,
  'ensemble restored',
  'standalone server restored',
  'earlier point restored',
  'restore interrupted',
  'old session expired',
  'new generation',
  'stranger refused',
  'gap',
  'retention',
  'job killed',
  'job without power',
  'job paused',
  'run failed: OTHER_WRITER',
  'outage of the bucket',
  'run failed: ENOSPC',
  'lost reply',
  'late write',
  'file cleaned up',
  'damage found',
  'verified beside the job',
  'number after a restore',
];
const RARE: readonly string[] = [
  'forgotten member',
  'recover interrupted',
  'same backup restored twice',
  'volumes found again',
  'counter near its end',
];

test(`backups and restores keep their rules through faults and accidents (${SEEDS} seeds)`, async () => {
  const total = await runSeeds(SEEDS, (seed) => new BackupRun({ seed }).run());
  mustReach(total, [...FREQUENT, ...usualOrFull([], RARE)]);
});

test('they keep them when the ensemble discards txns that the backup has copied', async () => {
  // Drawn profiles hardly ever copy a write in the short time before it is lost.
  const profile = {
    source: 'directory',
    store: 'folder',
    isContinuous: true,
    everyMs: 100,
    faults: ['lost write'],
    faultMs: 1500,
    thinkMs: 200,
    accidents: ['one disk replaced', 'one disk replaced'],
  } as const;
  for (let seed = 1; seed <= 20; seed++) {
    if ('tail set aside' in (await new BackupRun({ seed, profile }).run())) return;
  }
  fail('no backup has set a tail aside');
});

test('they keep them when a rehearsal takes the backup, and its owner takes it back', async () => {
  for (let seed = 1; seed <= SEEDS / 2; seed++) {
    const other = ACCIDENTS[seed % ACCIDENTS.length]!;
    const accidents: Accident[] = seed % 2 === 0 ? ['rehearsal', other] : [other, 'rehearsal'];
    ok('backup taken back' in (await new BackupRun({ seed, profile: { accidents } }).run()));
  }
});

test('the same seed produces the same events', async () => {
  await mustRepeat(
    (options) => new BackupRun({ seed: 1, ...options }),
    (run) => run.site.world,
    500,
  );
});
