import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countActivity } from '../../../../history/reader/history-reader.ts';
import type { Change, Gap } from '../../../../storage/history-types.ts';

const deleteAt = (wallMs: number) => ({ kind: 'change', op: 'delete', wallMs }) as Change;

test('a long activity gets longer intervals, and loses no change', async () => {
  const changes = Array.from({ length: 1002 }, (_, at) => deleteAt(250 * (1001 - at)));
  const activity = await countActivity([{ kind: 'gap' } as Gap, ...changes], { path: '/' });
  const intervals = Array.from({ length: 501 }, (_, at) => ({
    startMs: 500 * at,
    changes: 2,
    deletes: 2,
  }));
  assert.deepEqual(activity, { intervals, intervalMs: 500, countedFromMs: null });
});
