import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConnectionIds } from '../../../../../server/io/threads/connection-ids.ts';

test('after the largest id, a connection gets none that is in use', () => {
  const ids = new ConnectionIds(4);
  assert.deepEqual([ids.take(), ids.take(), ids.take(), ids.take()], [1, 2, 3, 4]);
  ids.release(4);
  ids.release(2);
  assert.deepEqual([ids.take(), ids.take()], [2, 4]);
  ids.release(1);
  assert.equal(ids.take(), 1);
});
