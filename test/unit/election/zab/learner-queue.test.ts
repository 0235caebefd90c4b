import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type LearnerItem, LearnerQueue } from '../../../../election/zab/learner-queue.ts';

const RANGE = { after: { hi: 1, lo: 1 }, before: { hi: 1, lo: 9 } };

test('a queue returns its items in order, and counts their bytes', () => {
  const queue = new LearnerQueue();
  const items: LearnerItem[] = [Buffer.alloc(10), 'snapshot', RANGE, Buffer.alloc(5)];
  for (const item of items) queue.push(item);
  assert.equal(queue.bytes, 15);
  assert.notEqual(queue.count, 0);
  assert.deepEqual([queue.shift(), queue.bytes], [items[0], 5]);
  assert.deepEqual([queue.shift(), queue.shift(), queue.shift()], items.slice(1));
  assert.equal(queue.shift(), undefined);
  assert.equal(queue.progress, 4);
  queue.onProgress();
  assert.equal(queue.progress, 5);
  assert.equal(queue.bytes, 0);
  assert.equal(queue.count, 0);
});

test('a queue releases removed items when it is never empty', () => {
  const queue = new LearnerQueue();
  let [put, taken] = [0, 0];
  for (let round = 0; round < 5000; round++) {
    for (let i = 0; i < 2; i++) {
      queue.push({ after: { hi: 0, lo: put }, before: { hi: 0, lo: 0 } });
      put++;
    }
    if (round % 3 === 0) continue;
    for (let i = 0; i < 2; i++) {
      assert.deepEqual(queue.shift(), { after: { hi: 0, lo: taken }, before: { hi: 0, lo: 0 } });
      taken++;
    }
  }
  assert.equal(queue.count, put - taken);
});

test('a queue is empty after clear', () => {
  const queue = new LearnerQueue();
  queue.push(Buffer.alloc(3));
  queue.clear();
  assert.equal(queue.bytes, 0);
  assert.equal(queue.shift(), undefined);
});
