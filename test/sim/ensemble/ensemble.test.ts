import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { Random } from '../../support/random.ts';
import { mustReach, mustRepeat, runSeeds } from '../runner.ts';
import { EnsembleRun } from './ensemble-run.ts';
import { leadWithoutWatermarks } from './mixed-releases.ts';
import { drawProfile } from './profile.ts';

const SEEDS = usualOrFull(75, 300);

/** Minimum number of occurrences in 150 seeds. */
const LEAST: Readonly<Record<string, number>> = {
  'virtual seconds': 2000,
  epochs: 300,
  committed: 20_000,
  acknowledged: 20_000,
  reads: 20_000,
  events: 5000,
  'sessions expired': 80,
  'compaction passes': 5000,
  crash: 100,
  restart: 100,
  'crash all': 100,
  'crash leader': 100,
  cut: 100,
  'cut leader': 100,
  'slow listening': 100,
  'crashed in a job': 15,
  'sessions confirmed': 50_000,
  partition: 100,
  reset: 100,
  pause: 100,
  'slow disk': 100,
  'disk error': 100,
  'handed over': 150,
  "operator's end: ended": 50,
  'long name': 1000,
  'name beyond ASCII': 1000,
  'deep path': 100,
  'large value': 5,
  'the disk of the transaction log is full': 20,
  'receiving a snapshot from the leader': 80,
  'truncated a log file, because the leader sent TRUNC': 5,
  'loaded the checkpoint': 200,
  'truncating the log': 15,
  'early commit': 5000,
  'lost the ACK of an early commit': 50,
  'early commit kept': 2,
  'early commit kept after a restart': 4,
  'sync on a leader that has released more': 100,
  'client ahead of the leader': 4,
  'followers with and without watermarks': 30,
};

test(`ensembles keep what they promise through faults, and work when those are over (${SEEDS} seeds)`, async () => {
  const total = await runSeeds(SEEDS, (seed) => new EnsembleRun({ seed }).run());
  const least = Object.entries(LEAST).map(([what, count]) => [what, (count * SEEDS) / 150]);
  mustReach(total, Object.fromEntries(least));
});

test('the same seed produces the same events', async () => {
  await mustRepeat(
    (options) => new EnsembleRun({ seed: 1, ...options }),
    (run) => run.world,
    500,
  );
});

test('a removed server that crashes while it is added again is refused with a remedy', async () => {
  // The seed reaches this moment only without watermarks and their fault.
  const seed = 189411189;
  const faults = drawProfile(new Random(seed).fork()).faults.filter((it) => it !== 'lost ACKs');
  const run = new EnsembleRun({ seed, profile: { faults }, sabotage: leadWithoutWatermarks });
  mustReach(await run.run(), ['removed server restarted']);
});
