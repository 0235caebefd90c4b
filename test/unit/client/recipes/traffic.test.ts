import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { OkapiClient } from '../../../../client/index.ts';
import {
  Barrier,
  Counter,
  DoubleBarrier,
  Queue,
  type QueueItem,
  TreeCache,
} from '../../../../client/recipes/index.ts';
import { type Stage, stageTest } from './stage.ts';

type Caller = {
  readonly stage: Stage;
  readonly client: OkapiClient;
  readonly path: string;
  readonly index: number;
  readonly count: number;
};

/** What each of many concurrent callers does, with a recipe object of its own. */
const CALLS: Readonly<Record<string, (caller: Caller) => Promise<unknown>>> = {
  'additions to a counter': ({ client, path }) => new Counter(client, path).add(),
  'takes that wait, and keep their items': async ({ stage, client, path, index }) => {
    const queue = new Queue(client, path);
    await Promise.all([
      queue.take(),
      stage.pass(index).then(() => queue.put('', { priority: index })),
    ]);
  },
  'puts with delays': async ({ client, path, index }) => {
    const queue = new Queue(client, path);
    await Promise.all([queue.take(), queue.put('', { delayMs: 1 + index })]);
  },
  'waits at a barrier': async ({ stage, client, path, index }) => {
    const barrier = new Barrier(client, path);
    await barrier.set();
    await (index > 0 ? barrier.wait() : stage.pass(10).then(() => barrier.remove()));
  },
  'members of a double barrier that come together': async ({ client, path, count }) => {
    const member = new DoubleBarrier(client, path, count);
    await member.enter();
    await member.leave();
  },
  'members of a double barrier that come one by one': async ({
    stage,
    client,
    path,
    index,
    count,
  }) => {
    const member = new DoubleBarrier(client, path, count);
    await stage.pass(index);
    await member.enter();
    await stage.pass(count - index);
    await member.leave();
  },
};

for (const [name, call] of Object.entries(CALLS)) {
  stageTest(`traffic is proportional to the number of ${name}`, async (stage) => {
    const client = stage.client();
    const bytesEach = async (path: string, count: number): Promise<number> => {
      const before = stage.trafficBytes;
      await Promise.all(
        Array.from({ length: count }, (_, index) => call({ stage, client, path, index, count })),
      );
      return (stage.trafficBytes - before) / count;
    };
    const [few, many] = [await bytesEach('/a', 20), await bytesEach('/b', 100)];
    assert.ok(many < 1.25 * few, `${few} bytes for each of 20, and ${many} for each of 100`);
  });
}

stageTest(
  'a cache reads many znodes at once again after one that was too long',
  async (stage) => {
    const client = stage.client();
    await client.create('/t', Buffer.alloc(30_000));
    const data = (index: number): Buffer => Buffer.alloc(index === 0 ? 30_000 : 1);
    await Promise.all(
      Array.from({ length: 500 }, (_, index) => client.create(`/t/${index}`, data(index))),
    );
    const reads = mock.method(client, 'multiRead');
    assert.equal((await new TreeCache(client, '/t').start()).size, 501);
    assert.ok(reads.mock.callCount() < 150, `${reads.mock.callCount()} requests`);
  },
  { multiRead: { maxOps: 1000, maxResponseBytes: 20_000 } },
);

const ENDINGS: Readonly<Record<string, (item: QueueItem) => Promise<void>>> = {
  ack: (item) => item.ack(),
  release: (item) => item.release(),
  'release with a delay': (item) => item.release({ delayMs: 1 }),
};

for (const [name, finish] of Object.entries(ENDINGS)) {
  stageTest(`a consumer does not list its queue again after a slow ${name}`, async (stage) => {
    const client = stage.client();
    const queue = new Queue(client, '/q');
    for (const it of ['a', 'b']) await queue.put(it);
    const item = await queue.take();
    const getData = client.getData.bind(client);
    mock.method(client, 'getData', (...args: Parameters<typeof getData>) =>
      stage.pass(500).then(() => getData(...args)),
    );
    const lists = mock.method(client, 'getChildren');
    await finish(item);
    await queue.take();
    assert.equal(lists.mock.callCount(), 0);
  });
}
