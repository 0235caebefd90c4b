import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOTHING_STORED } from '../../../../storage/checkpoint/checkpoint-writer.ts';
import { StoreAvailability } from '../../../../storage/checkpoint/store-availability.ts';
import { Database } from '../../../../storage/database.ts';
import { SimCheckpointStore } from '../../../sim/checkpoint-store.ts';
import { Random } from '../../../support/random.ts';
import { checkpointNow, TREE } from '../checkpoint-fixtures.ts';
import { ManualClock, NotedLog } from '../txn-log-fixtures.ts';

const RETRY_MS = 30_000;

/** Returns a store with a checkpoint that the start could not open. */
async function unavailableStore() {
  const store = new SimCheckpointStore(new Random(1));
  await checkpointNow(new Database(TREE), store, NOTHING_STORED);
  store.refuse();
  const clock = new ManualClock();
  const events: string[] = [];
  const availability = new StoreAvailability({
    store,
    clock,
    log: new NotedLog(),
    isEmpty: () => true,
    onAvailable: () => events.push('available'),
  });
  availability.start();
  return { store, clock, events, availability };
}

test('a damaged checkpoint is removed when its store becomes available', async () => {
  const { store, clock, events } = await unavailableStore();
  store.unavailable = null;
  store.damage = 'a page is missing';
  clock.advance(RETRY_MS);
  await new Promise(setImmediate);
  assert.deepEqual([events, await store.open()], [['available'], null]);
});

test('an attempt that ends after the stop reports nothing, and sets no timer', async () => {
  for (const isMended of [false, true]) {
    const { store, clock, events, availability } = await unavailableStore();
    if (isMended) store.unavailable = null;
    clock.advance(RETRY_MS);
    await availability.stop();
    assert.deepEqual([events, availability.isAvailable, clock.timerCount], [[], false, 0]);
  }
});
