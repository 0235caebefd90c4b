import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FairQueue } from '../../../lib/fair-queue.ts';

test('a small item passes large ones, however many were served before', () => {
  const queue = new FairQueue<number | 'small'>();
  for (let i = 0; i < 100; i++) queue.push(i, 900_000);
  for (let i = 0; i < 100; i++) {
    assert.equal(queue.shift(), i);
    queue.push('small', 100);
    assert.equal(queue.shift(), 'small');
  }
  assert.equal(queue.shift(), undefined);
});

test('items that always return get equal bytes', () => {
  const queue = new FairQueue<number>();
  const served = new Map([100, 5000, 100_000].map((bytes) => [bytes, 0]));
  for (let i = 0; i < 20_000; i++) {
    for (const bytes of served.keys()) queue.push(bytes, bytes);
    const next = queue.shift()!;
    served.set(next, served.get(next)! + next);
    assert.ok(Math.max(...served.values()) - Math.min(...served.values()) <= 100_000);
  }
  assert.equal(queue.count, 2);
});
