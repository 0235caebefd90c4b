import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filesOf, testFileAt, UsageError } from '../../runner/layers.ts';
import { planOf } from '../../runner/plan.ts';
import { variablesOf } from '../../runner/run-plan.ts';
import { inRepository } from '../../support/repository.ts';
import { USUAL_THREADS } from '../../support/socket-threads.ts';

const KAZOO = 'test/interop/kazoo.test.ts';

test('layers and files run in the order in which they are named', () => {
  assert.deepEqual(
    planOf({ operands: ['sim', inRepository(KAZOO)] }).map(({ files }) => files),
    [filesOf('sim'), [{ layer: 'interop', source: KAZOO }]],
  );
});

test('a word after a layer selects files by their path', () => {
  assert.deepEqual(planOf({ operands: ['interop', 'kazoo'] })[0]!.files, [
    { layer: 'interop', source: KAZOO },
  ]);
});

test('the tests of virtual addresses are a layer inside the folder of another', () => {
  const file = testFileAt(inRepository('test/fault/vip/faults.test.ts'));
  assert.equal(file.layer, 'vip');
  assert.throws(() => filesOf('fault', 'vip/'), UsageError);
});

test('--socket-threads both repeats the files whose servers have threads, and no others', () => {
  const [kazoo, sim] = planOf({ operands: [inRepository(KAZOO), 'sim'], socketThreads: 'both' });
  const threads = kazoo!.files.map((file) => variablesOf(file)['OKAPI_TEST_SOCKET_THREADS']);
  assert.deepEqual(threads, [String(USUAL_THREADS), '0']);
  assert.deepEqual(sim!.files, filesOf('sim'));
});

for (const operands of [[], ['units'], ['unit', 'no-such-part'], ['sim', 'fault', 'typo']]) {
  test(`the operands [${operands}] are refused`, () => {
    assert.throws(() => planOf({ operands }), UsageError);
  });
}
