import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../protocol/op-code.ts';
import { MAX_SET_KEYS, OTHER_KEYS } from '../../../../server/metrics/metric.ts';
import { ServerMetrics } from '../../../../server/metrics/server-metrics.ts';
import type { MultiOp } from '../../../../storage/txn/txn-codec.ts';
import { logged, multi } from '../../storage/tree-txns.ts';

function sumsOf(
  set: ServerMetrics['read_per_namespace'],
): readonly (readonly [string, number, number])[] {
  return [...set.entries()].map(([key, { count, sum }]) => [key, count, sum]);
}

function read({ namespaceTraffic }: ServerMetrics, path: string, bytes: number): void {
  // The path is part of a larger buffer, as in a request.
  const buffer = Buffer.from(`/x${path}/y`);
  namespaceTraffic.read(buffer, 2, 2 + Buffer.byteLength(path), bytes);
}

test('reads are counted by the first component of their path, with the size of the reply', () => {
  const metrics = new ServerMetrics();
  read(metrics, '/app/config', 10);
  read(metrics, '/app', 0);
  read(metrics, '/apples', 0);
  read(metrics, '/größe/a', 1);
  read(metrics, '/', 100);
  metrics.namespaceTraffic.readPath('/app/x', 4);
  assert.deepEqual(sumsOf(metrics.read_per_namespace), [
    ['app', 3, 11 + 10 + 68 + 4 + 68 + 6 + 4 + 68],
    ['apples', 1, 7 + 68],
    ['größe', 1, 10 + 1 + 68],
  ]);
});

test('the number of namespaces is limited, whatever clients read', () => {
  const metrics = new ServerMetrics();
  for (let round = 0; round < 2; round += 1) {
    for (let i = 0; i < MAX_SET_KEYS + 2000; i += 1) read(metrics, `/app${i}`, 0);
  }
  const sums = new Map(sumsOf(metrics.read_per_namespace).map(([key, count]) => [key, count]));
  assert.equal(sums.size, MAX_SET_KEYS + 1);
  assert.equal(sums.get('app0'), 2);
  assert.equal(sums.get(OTHER_KEYS), 4000);
});

test('writes are counted by node', () => {
  const metrics = new ServerMetrics();
  const data = Buffer.from('data');
  const ops = [
    { type: OpCode.setData, body: { path: '/app/a', data, version: 1 } },
    { type: OpCode.delete, body: { path: '/old' } },
    { type: OpCode.check, body: { path: '/app', version: 1 } },
  ] satisfies MultiOp[];
  for (const op of logged(1, multi(...ops)).ops) metrics.namespaceTraffic.write(op);
  assert.deepEqual(sumsOf(metrics.write_per_namespace), [
    ['app', 1, 10],
    ['old', 1, 4],
  ]);
});
