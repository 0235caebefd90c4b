import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TurnQueue } from '../../../../../lib/turn-queue.ts';
import { type Watcher, WatchManager } from '../../../../../server/clients/watch/watch-manager.ts';
import { WatchMode } from '../../../../../server/clients/watch/watch-table.ts';
import { TurnBudget } from '../../../../../server/turn-budgets.ts';
import { SimClock } from '../../../../sim/clock.ts';

/** Returns the watches that are left at first and after each turn, when all watchers have left. */
function watchesLeft(watcherCount: number, watchCount: number): number[] {
  const clock = new SimClock();
  const watches = new WatchManager({ onTriggered: () => {} });
  const watchers = Array.from({ length: watcherCount }, () => ({ onWatchEvent: () => {} }));
  for (const watcher of watchers) {
    for (let i = 0; i < watchCount; i++) watches.data.add(`/${i}`, watcher, WatchMode.STANDARD);
  }
  const removals = new TurnQueue<Watcher>(clock, TurnBudget.REMOVED_WATCHES, (watcher) =>
    watches.removeWatcher(watcher),
  );
  for (const watcher of watchers) removals.add(watcher);
  const counts = [watches.watchCount];
  while (clock.endTurn()) counts.push(watches.watchCount);
  return counts;
}

test('a few watches of closed connections are removed at once', () => {
  assert.deepEqual(watchesLeft(100, 10), [0, 0]);
  assert.deepEqual(watchesLeft(100, 0), [0]);
});

test('the watches of many connections with thousands of them are removed in several turns', () => {
  assert.deepEqual(watchesLeft(5, 5000), [15_000, 5000, 0, 0]);
});
