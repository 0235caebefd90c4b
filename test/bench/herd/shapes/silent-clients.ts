import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { checkValue, fingerprintOf, LARGE_VALUE_BYTES } from '../large-replies.ts';
import type { LoadClient } from '../load-client.ts';
import { create, multi, NO_DATA, read, setData, sync, watchRecursively } from '../requests.ts';
import type { Stage } from '../stage.ts';

const SILENT_WATCHER_COUNT = 120;
const SILENT_READER_COUNT = 300;
/** With two events of 150 bytes each, a watcher gets 900 KB, thrice what its sockets buffer. */
const WRITE_COUNT = 3000;
const WATCHED_PATH_CHARS = 118;
/** Different values, so that a server cannot answer all silent readers from one buffer. */
const LARGE_ZNODE_COUNT = 20;
const ORDINARY_READER_COUNT = 12;
const READ_PAUSE_MS = 250;
/** An expiry would release what the server holds for a silent client. */
const SILENT = { sessionTimeoutMs: 600_000 };
const [WATCHED, LARGE] = ['/watched', '/large'];

/**
 * Some clients request large znodes and never read; others stop reading while small events pile
 * up. The server may disconnect them, but ordinary clients must get all replies and events.
 */
export async function silentClients(stage: Stage): Promise<void> {
  const { crowd } = stage;
  const watched = [0, 1].map((index) => `${WATCHED}/${index}`.padEnd(WATCHED_PATH_CHARS, '-'));
  await stage.fill(WATCHED, watched.length, (index) => create(watched[index]!));
  const values = Array.from({ length: LARGE_ZNODE_COUNT }, () => randomBytes(LARGE_VALUE_BYTES));
  await stage.fill(LARGE, values.length, (index) => create(`${LARGE}/${index}`, values[index]));
  const reads = values.map((_, index) => read('getData', `${LARGE}/${index}`));
  const writer = (await crowd.open(1))[0]!;
  const expected: string[] = [];
  for (const [index, value] of values.entries()) {
    expected.push(fingerprintOf(await checkValue(writer, `${LARGE}/${index}`, value)));
  }

  const silentWatchers = await crowd.open(stage.scaled(SILENT_WATCHER_COUNT), SILENT);
  const silentReaders = await crowd.open(stage.scaled(SILENT_READER_COUNT), SILENT);
  const readers = await crowd.open(ORDINARY_READER_COUNT);
  const watchers = await crowd.openOnEach();
  const watch = watchRecursively(WATCHED);
  await Promise.all([...silentWatchers, ...watchers].map((watcher) => watcher.call(watch)));
  let eventCount = 0;
  for (const watcher of watchers) watcher.onEvent = () => eventCount++;

  const ordinary = [writer, ...readers, ...watchers];
  const checkConnections = (): void =>
    assert(!ordinary.some((it) => it.disconnectCount > 0), 'an ordinary client was disconnected');
  let writeCount = 0;
  let longestReadMs = 0;
  const keepWriting = async (): Promise<void> => {
    const write = multi(watched.map((path) => setData(path, NO_DATA)));
    // One at a time, so that the server sends the events in many small pieces.
    for (; writeCount < WRITE_COUNT; writeCount++) await writer.call(write);
  };
  const keepReading = async (reader: LoadClient, first: number): Promise<void> => {
    for (let turn = first; writeCount < WRITE_COUNT; turn++) {
      await stage.pause(READ_PAUSE_MS);
      const sentMs = performance.now();
      const reply = await reader.send(reads[turn % reads.length]!);
      longestReadMs = Math.max(longestReadMs, performance.now() - sentMs);
      checkConnections();
      assert.equal(fingerprintOf(reply), expected[turn % reads.length]);
    }
  };
  await stage.measure(async () => {
    for (const watcher of silentWatchers) watcher.stopReading();
    for (const [index, reader] of silentReaders.entries()) {
      reader.stopReading(reads.map((_, turn) => reads[(index + turn) % reads.length]!));
    }
    await Promise.all([keepWriting(), ...readers.map(keepReading)]);
  });
  stage.figures.push({ what: 'longest large read', unit: 'ms', value: longestReadMs });

  await Promise.all(watchers.map((watcher) => watcher.call(sync())));
  checkConnections();
  assert.equal(eventCount, watchers.length * watched.length * WRITE_COUNT);
}
