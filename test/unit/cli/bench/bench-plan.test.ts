import assert from 'node:assert/strict';
import { test } from 'node:test';
import { benchPlan, maxZnodeCount, planText, windowOf } from '../../../../cli/bench/bench-plan.ts';
import { CASES } from '../../../../cli/bench/cases.ts';
import { bench } from '../../../../cli/bench/io/run-bench.ts';
import { parseArguments } from '../../../../cli/command/io/yargs-parser.ts';

async function planOf(line: string) {
  return benchPlan(parseArguments(line.split(' '), bench));
}

test('benchPlan has defaults for everything but the server', async () => {
  const plan = await planOf('[::1]:2182/app');
  assert.deepEqual(plan.servers, [
    { address: '[::1]:2182', endpoint: { host: '::1', port: 2182 }, chroot: '/app', pid: null },
  ]);
  assert.deepEqual([plan.cases, plan.roundCount, plan.rate], [CASES, 1, null]);
  assert.equal((await planOf('a --against b')).roundCount, 3);
  const bare = parseArguments([], bench);
  assert.throws(() => benchPlan(bare), /<address> is missing/);
  assert.deepEqual(benchPlan(bare, 'zk:1'), benchPlan(parseArguments(['-s', 'zk:1'], bench)));
});

test('--case selects cases by name or group, and can be repeated', async () => {
  const names = async (line: string) => (await planOf(line)).cases.map(({ name }) => name);
  assert.deepEqual(await names('a --case set-1x1,create --case watches'), [
    'set-1x1',
    'create-64x1',
    'create-16x32',
    'watches',
  ]);
  await assert.rejects(names('a --case gte'), /--case gte: .*did you mean get\?/);
});

test('benchPlan rejects what has no meaning or no bounds', async () => {
  const cases: readonly [line: string, message: RegExp][] = [
    ['a,b', /name a single server/],
    ['a:99999', /'99999' is not a port/],
    ['a --seconds 0', /--seconds 0: write a number from 0.1 to 600/],
    ['a --seconds x', /--seconds x: expected a number/],
    ['a --rounds 1000', /write a number from 1 to 100/],
    ['a --znodes 2000000', /write a number from 50 to 1000000/],
    ['a --data-bytes 1000000', /write a number from 0 to 100000/],
    ['a --acl world', /entry 1 of the ACL is not scheme:id:permissions/],
    ['a --pid 0', /--pid 0: write a number/],
    ['a --against-pid 7', /--against-pid needs --against/],
  ];
  for (const [line, message] of cases) await assert.rejects(planOf(line), message, line);
});

test('planText states the limits of time and znodes', async () => {
  const plan = await planOf('a --against b/c --case bulk --znodes 1000000 --rounds 1');
  assert.equal(maxZnodeCount(plan), 1_001_000);
  assert.match(planText(plan), /^a:2181 and b:2181\/c: .*at most 34 min and 1,001,000 znodes/);
});

test('a case that ends after a number of operations is measured from its beginning', async () => {
  const plan = await planOf('a --case set-1x1,create-16x32,sessions');
  assert.deepEqual(
    plan.cases.map((benchCase) => windowOf(benchCase, plan, 0)),
    [
      { startMs: 500, endMs: 2500 },
      { startMs: 0, endMs: 2000 },
      { startMs: 0, endMs: 2000 },
    ],
  );
});
