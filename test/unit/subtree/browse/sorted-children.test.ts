import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SortedChildren, WIDE_CHILDREN } from '../../../../subtree/browse/sorted-children.ts';
import { SimClock } from '../../../sim/clock.ts';
import { MemoryTree } from '../memory-tree.ts';

/** Returns a cache before a wide parent whose only name is the number of the listing. */
function cache() {
  const [clock, tree] = [new SimClock(), new MemoryTree()];
  const lists = new SortedChildren(clock);
  const stat = { ...tree.statOf('/'), numChildren: WIDE_CHILDREN };
  let count = 0;
  tree.children = async () => ({ names: [String(++count)], stat });
  const listing = async (cversion = 0): Promise<unknown> => {
    const list = await lists.of(tree, { path: '/', stat: { ...stat, cversion }, filter: '' });
    return typeof list === 'string' ? list : Number(list.names[0]);
  };
  return { clock, listing };
}

test('callers share the list of a wide parent, until it is unused for a minute', async () => {
  const { clock, listing } = cache();
  assert.deepEqual(await Promise.all([listing(), listing()]), [1, 1]);
  clock.pass(59_999);
  assert.equal(await listing(), 1);
  clock.pass(60_000);
  assert.equal(await listing(), 2);
});

test('callers of a parent that keeps changing wait, and share one new list', async () => {
  const { clock, listing } = cache();
  await listing();
  const waiting = Promise.all([listing(1), listing(2)]);
  assert.equal(clock.nextTimerMs, clock.monotonicMs() + 50);
  clock.pass(50);
  clock.fireTimers();
  assert.deepEqual(await waiting, [2, 2]);
});
