import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { ElectionRun } from './election-run.ts';

test('when nothing goes wrong there is one leader, and no second election (100 seeds)', async (t) => {
  const total = await runSeeds(100, (seed) => new ElectionRun({ seed, faults: 'calm' }).run());
  t.diagnostic(JSON.stringify(total));
  mustReach(total, { elections: 400, revoked: 1, hierarchies: 20 });
});

test('servers that crash and start again agree in the end (100 seeds)', async (t) => {
  const total = await runSeeds(100, (seed) => new ElectionRun({ seed, faults: 'restarts' }).run());
  t.diagnostic(JSON.stringify(total));
  mustReach(total, { elections: 1000, established: 150, crashes: 500 });
});

test('servers that were cut off from each other agree in the end (100 seeds)', async (t) => {
  const total = await runSeeds(100, (seed) =>
    new ElectionRun({ seed, faults: 'partitions' }).run(),
  );
  t.diagnostic(JSON.stringify(total));
  mustReach(total, { elections: 1000, established: 150, cuts: 3000 });
});

test('with all of it at once they agree in the end (200 seeds)', async (t) => {
  const total = await runSeeds(200, (seed) => new ElectionRun({ seed, faults: 'all' }).run());
  t.diagnostic(JSON.stringify(total));
  mustReach(total, { elections: 2000, revoked: 50, established: 300, crashes: 500, cuts: 3000 });
});

test('the others agree although a voter of weight 0 has the latest history', async () => {
  await runSeeds([168909036], (seed) => new ElectionRun({ seed, faults: 'all' }).run());
});
