import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inRepository } from '../../support/repository.ts';
import { filesOf, heavySources, testFileAt, UsageError } from '../../support/runner/layers.ts';
import { planOf } from '../../support/runner/plan.ts';
import { outputOf, variablesOf } from '../../support/runner/run-plan.ts';
import { USUAL_THREADS } from '../../support/socket-threads.ts';

const KAZOO = 'test/compat/clients/kazoo.test.ts';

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
  const file = testFileAt(inRepository('test/system/fault/vip/faults.test.ts'));
  assert.equal(file.layer, 'vip');
  assert.throws(() => filesOf('fault', 'vip/'), UsageError);
});

test('--socket-threads both repeats the files whose servers have threads, and no others', () => {
  const [kazoo, sim] = planOf({ operands: [inRepository(KAZOO), 'sim'], socketThreads: 'both' });
  const threads = kazoo!.files.map((file) => variablesOf(file)['OKAPI_TEST_SOCKET_THREADS']);
  assert.deepEqual(threads, [String(USUAL_THREADS), '0']);
  assert.deepEqual(sim!.files, filesOf('sim'));
});

test('--only light and --only heavy divide the unit tests between them', () => {
  const light = planOf({ operands: ['unit'], only: 'light' })[0]!.files;
  const heavy = planOf({ operands: ['unit'], only: 'heavy' })[0]!.files;
  assert.deepEqual(
    [...light, ...heavy].map(({ source }) => source).sort(),
    filesOf('unit').map(({ source }) => source),
  );
  // A file that was renamed or deleted must not stay in the list.
  assert.deepEqual(
    heavy.map(({ source }) => source),
    heavySources().sort(),
  );
});

test('--only refuses another word, and a selection without files', () => {
  assert.throws(() => planOf({ operands: ['unit'], only: 'ligth' }), UsageError);
  assert.throws(() => planOf({ operands: ['jute'], only: 'heavy' }), UsageError);
});

test('each folder of test/unit/, and each folder in it, has a file that npm test runs', () => {
  const foldersOf = (only?: string): Set<string> => {
    const { files } = planOf({ operands: ['unit'], only })[0]!;
    return new Set(files.map(({ source }) => source.split('/').slice(2, -1).slice(0, 2).join('/')));
  };
  assert.deepEqual(foldersOf('light'), foldersOf());
});

for (const [operand, option, onTerminal, inPipe] of [
  [KAZOO, 'no option', 'lines', 'lines'],
  ['unit', 'no option', 'progress', 'reports'],
  ['unit', '--brief', 'progress', 'progress'],
  ['unit', '--brief --verbose', 'reports', 'reports'],
] as const) {
  test(`${operand} with ${option} shows ${onTerminal} on a terminal, ${inPipe} in a pipe`, () => {
    const plan = planOf({ operands: [operand === KAZOO ? inRepository(KAZOO) : operand] });
    const options = { brief: option.includes('--brief'), verbose: option.includes('--verbose') };
    assert.equal(outputOf(plan, options, true), onTerminal);
    assert.equal(outputOf(plan, options, false), inPipe);
  });
}

for (const operands of [[], ['units'], ['unit', 'no-such-part'], ['sim', 'fault', 'typo']]) {
  test(`the operands [${operands}] are refused`, () => {
    assert.throws(() => planOf({ operands }), UsageError);
  });
}
