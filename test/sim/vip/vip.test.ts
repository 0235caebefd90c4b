import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { VipRun } from './vip-run.ts';

const SEEDS = 60;

/**
 * Minimum number of occurrences of each event. Cases that the seeds do not reach are not tested.
 */
const MUST_REACH: Readonly<Record<string, number>> = {
  refresh: 3000,
  'refresh by grants': 8,
  'stable on a slow disk': 15,
  'gap above a quarter of the limit': 5,
  'master: the lease of x has ended': 40,
  'master: the addresses were free': 20,
  'master: handed over by x': 20,
  'master: continues the lease of this machine': 30,
  'backup: the ensemble has not confirmed the lease in time': 20,
  'fault: the kernel does not keep the fence': 10,
  'fault: the kernel does not keep the address': 10,
  'fault: a check has failed': 30,
  'stopped: stopped by command': 50,
};

test(`never do two machines answer, and somebody does when faults are over (${SEEDS} seeds)`, async (t) => {
  const total = await runSeeds(SEEDS, (seed) => new VipRun({ seed }).run());
  t.diagnostic(JSON.stringify(total));
  mustReach(total, MUST_REACH);
});

test(`so it is with many instances, also beside agents of 0.5.0 (${SEEDS} seeds)`, async (t) => {
  const total = await runSeeds(SEEDS, (seed) => new VipRun({ seed, isMany: true }).run());
  t.diagnostic(JSON.stringify(total));
  mustReach(total, {
    ...MUST_REACH,
    'takeover after a revocation': 40,
    'takeover by 0.5.0 from a machine with a heartbeat': 10,
    'refresh beside another release': 500,
  });
});

test('on a slow disk, a machine on probation does not starve a healthy one', () => {
  ok(new VipRun({ seed: 504, isNamed: true }).run().has('stable on a slow disk'));
});

test('both pairs recover if a write with a wrong password commits after its correction', () => {
  const counts = new VipRun({ seed: 1243842748, isNamed: true }).run();
  ok(counts.has('password corrected after a late write'));
});

test(`pairs of one name have one holder each, while agents lose and get their router ids (${SEEDS} seeds)`, () => {
  const runs = Array.from({ length: SEEDS }, (_, at) =>
    new VipRun({ seed: at + 1, isNamed: true }).run(),
  );
  for (const what of ['refresh beside another pair', 'refresh without a router id']) {
    ok(runs.filter((counts) => counts.has(what)).length >= SEEDS / 3, `'${what}' is too rare`);
  }
});
