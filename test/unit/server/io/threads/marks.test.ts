import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Marks } from '../../../../../server/io/threads/socket-threads.ts';

test('all who ask while a mark is on its way wait for one later mark', async () => {
  let sentCount = 0;
  const marks = new Marks(() => sentCount++);
  const done: number[] = [];
  for (let i = 0; i < 4; i++) void marks.whenReturned().then(() => done.push(i));
  assert.equal(sentCount, 1);
  marks.onReturned();
  await nextTurn();
  assert.deepEqual([done, sentCount], [[0], 2]);
  marks.onReturned();
  await nextTurn();
  assert.deepEqual([done, sentCount], [[0, 1, 2, 3], 2]);
});
