import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { QuerySlots } from '../../../../../../server/ops/http/api/query-slots.ts';

test('one address leaves a slot to others, and a query that has ended leaves the queue', async () => {
  const slots = new QuerySlots();
  const running = new Map<string, () => void>();
  const take = (name: string, signal = new AbortController().signal): Promise<unknown> =>
    slots.take(name[0]!, signal).then((release) => running.set(name, release));
  const leaving = new AbortController();
  await Promise.all([take('a1'), take('a2')]);
  const left = take('a3', leaving.signal);
  for (const name of ['a4', 'b1', 'c1']) void take(name);
  leaving.abort(new Error('closed'));
  await assert.rejects(left, /closed/);
  await nextTurn();
  assert.deepEqual([...running.keys()], ['a1', 'a2', 'b1']);
  running.get('a1')!();
  await nextTurn();
  assert.deepEqual([...running.keys()].slice(3), ['a4']);
  for (let i = 0; i < 32; i++) void take('a');
  await assert.rejects(take('a'), /too many queries/);
});
