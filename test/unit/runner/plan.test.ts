import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filesOf, LAYERS, type TestFile, testFileAt } from '../../runner/layers.ts';
import { type Plan, planOfAll, planOfGate } from '../../runner/plan.ts';
import { variablesOf } from '../../runner/run-plan.ts';
import { USUAL_THREADS } from '../../support/socket-threads.ts';

function filesIn({ stages, background, beside = [] }: Plan): TestFile[] {
  return [
    ...stages.flatMap(({ files, lanes = [], waiting = [] }) => [
      ...files,
      ...waiting,
      ...lanes.flat(),
    ]),
    ...background,
    ...beside,
  ];
}

const files = filesIn(planOfAll());

test('all has each layer except unit', () => {
  const layers = new Set(['unit', ...files.map(({ layer }) => layer)]);
  assert.deepEqual(layers, new Set(Object.keys(LAYERS)));
});

for (const layer of ['slow', 'package', 'sim', 'cost', 'soak'] as const) {
  test(`all runs each file of ${layer} once`, () => {
    const sources = (list: TestFile[]): string[] => list.map(({ source }) => source).sort();
    assert.deepEqual(sources(files.filter((it) => it.layer === layer)), sources(filesOf(layer)));
  });
}

test('each file of the gate exists, in its layer', () => {
  for (const { layer, source } of filesIn(planOfGate())) {
    assert.equal(testFileAt(source).layer, layer);
  }
});

const ONLY_WITHOUT_THREADS = [
  'test/differential/exchange.test.ts',
  'test/differential/teeth.test.ts',
  'test/fault/backup.test.ts',
  'test/interop/apache-opens-okapi.test.ts',
  'test/interop/helm-changes.test.ts',
  'test/interop/kerberos-ensemble.test.ts',
  'test/interop/member-directories.test.ts',
  'test/interop/prometheus-alerts.test.ts',
  'test/interop/recover.test.ts',
  'test/interop/replaced-history.test.ts',
  'test/interop/sasl-ensemble.test.ts',
  'test/interop/snapshot-export.test.ts',
  'test/interop/takeover-member.test.ts',
  'test/interop/takeover-names.test.ts',
  'test/interop/takeover-releases.test.ts',
  'test/interop/takeover.test.ts',
];

for (const layer of ['e2e', 'interop', 'differential', 'fault', 'console'] as const) {
  test(`all runs each file of ${layer}, most with socket threads, and some both ways`, () => {
    const sourcesWith = (...counts: number[]): string[] =>
      files
        .filter((file) => file.layer === layer)
        .filter((file) => counts.includes(Number(variablesOf(file)['OKAPI_TEST_SOCKET_THREADS'])))
        .map(({ source }) => testFileAt(source).source)
        .sort();
    const all = filesOf(layer).map(({ source }) => source);
    const [threaded, without] = [sourcesWith(1, USUAL_THREADS), sourcesWith(0)];
    assert.deepEqual([...new Set([...threaded, ...without])].sort(), all);
    assert.deepEqual(
      threaded,
      all.filter((source) => !ONLY_WITHOUT_THREADS.includes(source)),
    );
    assert.notDeepEqual(sourcesWith(USUAL_THREADS), []);
    assert.ok(without.some((source) => threaded.includes(source)));
  });
}
