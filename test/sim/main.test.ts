/** `npm run sim` with a few seeds of each simulation. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { modulePath } from '../support/repository.ts';

const MAIN = modulePath('test/sim/main');

/** Options that select a simulation, and its number of seeds. */
const RUNS = [
  ['storage', [], 10],
  ['elections', ['--filter', 'election-all'], 20],
  ['ensembles', ['--filter', 'ensemble'], 5],
  ['ensembles with wrong elections', ['--filter', 'zab'], 3],
  ['overload', ['--filter', 'overload'], 1],
  ['declared membership', ['--filter', 'declared'], 2],
  ['repairs', ['--filter', 'repair'], 2],
  ['leases', ['--filter', 'vip'], 5],
  ['recipes', ['--filter', 'recipes'], 5],
  ['socket threads', ['--filter', 'threads'], 10],
] as const;

for (const [name, options, seeds] of RUNS) {
  test(`${seeds} seeds of the simulation of ${name} violate nothing`, async () => {
    const args = [MAIN, ...options, '--seeds', String(seeds)];
    const { stdout } = await promisify(execFile)(process.execPath, args);
    assert.match(stdout, new RegExp(`^${seeds} seeds in .*":[1-9]`));
  });
}

test('--seed new prints a command that repeats the run', async () => {
  const run = async (...args: readonly string[]): Promise<string[]> => {
    const { stdout } = await promisify(execFile)(process.execPath, [MAIN, ...args]);
    return stdout.replace(/ in [\d.]+ s/, '').split('\n');
  };
  const [command, ...result] = await run('--seed', 'new', '--filter', 'election-calm');
  assert.match(command!, /^new seeds at commit .*: npm run sim -- --seed \d{7,} /);
  assert.deepEqual(await run(...command!.split(' -- ')[1]!.split(' ')), result);
});
