import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { EventType } from '../../../../protocol/watch-event.ts';
import { checkValue, fingerprintOf, LARGE_VALUE_BYTES } from '../large-replies.ts';
import type { LoadClient, Reply } from '../load-client.ts';
import { create, dataWatchLists, read, setData, sync } from '../requests.ts';
import type { Stage } from '../stage.ts';

const WATCHER_COUNT = 3000;
const PATH = '/routes';

/** One write changes a large znode, and each of its watchers reads it again. */
export async function readHerd(stage: Stage): Promise<void> {
  const writer = (await stage.crowd.open(1))[0]!;
  // The first value is empty, so that no herd precedes the measured one.
  await writer.call(create(PATH));
  const watchers = await stage.crowd.open(stage.scaled(WATCHER_COUNT));
  const watches = dataWatchLists([PATH]);
  await Promise.all(watchers.map((watcher) => watcher.call(sync())));
  await Promise.all(watchers.map((watcher) => watcher.holdWatches(watches)));

  const value = randomBytes(LARGE_VALUE_BYTES);
  const getData = read('getData', PATH, { watch: true });
  const readAfterEvent = async (watcher: LoadClient): Promise<Reply> => {
    const event = await new Promise((resolve) => {
      watcher.onEvent = (type, path) => resolve({ type, path });
    });
    assert.deepEqual(event, { type: EventType.NodeDataChanged, path: PATH });
    return watcher.call(getData);
  };
  let replies: Reply[] = [];
  await stage.measure(async () => {
    const reads = Promise.all(watchers.map(readAfterEvent));
    [replies] = await Promise.all([reads, writer.call(setData(PATH, value))]);
  });

  const expected = fingerprintOf(await checkValue(writer, PATH, value));
  for (const reply of replies) assert.equal(fingerprintOf(reply), expected);
}
