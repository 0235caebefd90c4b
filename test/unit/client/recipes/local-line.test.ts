import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OkapiClient } from '../../../../client/index.ts';
import {
  Lock,
  ReadWriteLock,
  type RunnableLockSide,
  Semaphore,
} from '../../../../client/recipes/index.ts';
import { FifoGate } from '../../../../client/recipes/locks/local-line.ts';
import { usedHeapBytes } from '../../../support/used-heap.ts';
import { stageTest } from './stage.ts';

function together<T>(count: number, call: (at: number) => Promise<T>): Promise<T[]> {
  return Promise.all(Array.from({ length: count }, (_, at) => call(at)));
}

const sideOf = (client: OkapiClient, side: 'read' | 'write'): RunnableLockSide =>
  new ReadWriteLock(client, '/a')[side];

const CALLER_COUNT = 200;
const CROWDS: Readonly<Record<string, (client: OkapiClient, at: number) => Promise<unknown>>> = {
  'callers of a lock': (client) => new Lock(client, '/a').run(() => {}),
  'tries of a lock': (client) => new Lock(client, '/a').tryAcquire(),
  readers: (client) => sideOf(client, 'read').acquire(),
  'tries of readers': async (client) => assert(await sideOf(client, 'read').tryAcquire()),
  'readers and writers': (client, at) => sideOf(client, at % 2 ? 'read' : 'write').run(() => {}),
  'holders of a semaphore': (client) => new Semaphore(client, '/a', CALLER_COUNT).acquire(),
};

for (const [name, call] of Object.entries(CROWDS)) {
  stageTest(`${name} do not each list all the others`, async (stage) => {
    const client = stage.client();
    await together(CALLER_COUNT, (at) => call(client, at));
    // A listing of half of them has more than 4,000 bytes.
    assert(stage.trafficBytes < CALLER_COUNT * 3000, `${stage.trafficBytes} bytes`);
  });
}

stageTest('readers in a row need no listing, and do not overtake a writer', async (stage) => {
  const read = sideOf(stage.client(), 'read');
  for (let at = 0; at < CALLER_COUNT; at++) await read.acquire();
  assert(stage.trafficBytes < CALLER_COUNT * 1000, `${stage.trafficBytes} bytes`);
  void sideOf(stage.client(), 'write').acquire();
  await stage.pass(100);
  assert.deepEqual(await together(2, () => read.tryAcquire()), [null, null]);
});

stageTest('readers that wait together enter together, before a later writer', async (stage) => {
  const write = sideOf(stage.client(), 'write');
  const read = sideOf(stage.client(), 'read');
  const first = await write.acquire();
  const readers = together(100, () => read.acquire());
  await stage.pass(100);
  void write.acquire();
  await first.release();
  await readers;
});

stageTest('callers keep their order and data, and another client waits for few', async (stage) => {
  const client = stage.client();
  const other = new Lock(stage.client(), '/a');
  const first = await other.acquire();
  const stop = new AbortController();
  const order: string[] = [];
  const callers = together(24, (at) =>
    new Lock(client, '/a', { data: `${at}` })
      .run(async () => order.push(`${(await other.holder())?.data}`), at % 2 ? {} : stop)
      .catch((error) => assert.equal(error, stop.signal.reason)),
  );
  await stage.pass(100);
  stop.abort();
  await stage.pass(100);
  assert.equal(await new Lock(client, '/a').tryAcquire(), null);
  await Promise.all([
    callers,
    other.run(() => order.push('other')),
    stage.pass(100).then(() => first.release()),
  ]);
  assert.equal(order.join(' '), '1 3 5 7 9 11 13 15 other 17 19 21 23');
});

stageTest('callers keep their order while the path is created', async (stage) => {
  const client = stage.client();
  const order: number[] = [];
  const callers: Promise<unknown>[] = [];
  for (let at = 0; at < 20; at++) {
    callers.push(new Lock(client, '/a/b/c').run(() => order.push(at)));
    if (at % 2) await client.exists('/');
  }
  await Promise.all(callers);
  assert.deepEqual(order, [...callers.keys()]);
});

stageTest('closing the client rejects the callers that have no znode yet', async (stage) => {
  const client = stage.client();
  const lock = new Lock(client, '/a');
  await lock.acquire();
  const callers = together(30, () => assert.rejects(lock.acquire(), { name: 'SESSIONEXPIRED' }));
  await stage.pass(100);
  await Promise.all([callers, client.close()]);
});

stageTest('a try does not overtake a waiter that excludes it and has no znode', async (stage) => {
  const { read, write } = new ReadWriteLock(stage.client(), '/a');
  await write.run(() => {});
  for (const first of [read, write]) {
    for (const second of [read, write]) {
      const waiting = first.acquire();
      const tried = await second.tryAcquire();
      assert.equal(tried !== null, first === read && second === read);
      await tried?.release();
      await (await waiting).release();
    }
  }
});

test('aborted waiters are forgotten, and the others keep their order', async () => {
  const gate = new FifoGate();
  const leave = await gate.enter(1, undefined);
  const order: number[] = [];
  const wait = async (id: number, signal?: AbortSignal): Promise<void> => {
    (await gate.enter(1, signal))();
    order.push(id);
  };
  const staying = [wait(0)];
  const abortMany = async (id: number): Promise<WeakRef<AbortSignal>> => {
    const stop = new AbortController();
    const aborted = Array.from({ length: 100 }, () => wait(-1, stop.signal));
    staying.push(wait(id));
    aborted.push(wait(-1, stop.signal));
    stop.abort();
    await Promise.allSettled(aborted);
    return new WeakRef(stop.signal);
  };
  const signals = [await abortMany(1), await abortMany(2)];
  await new Promise(setImmediate);
  usedHeapBytes();
  assert(signals.every((it) => it.deref() === undefined));
  leave();
  await Promise.all(staying);
  assert.deepEqual(order, [0, 1, 2]);
});

stageTest('a loop of tries lets the waiter that it yields to proceed', async (stage) => {
  const lock = new Lock(stage.client(), '/a');
  const waiter = lock.run(() => {});
  for (let count = 0; (await lock.tryAcquire()) === null; count++) assert(count < 10_000);
  await waiter;
});
