import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, type TestContext, test } from 'node:test';
import {
  type ConnectOptions,
  CreateMode,
  connect,
  type OkapiClient,
  WatcherType,
} from '../../../client/index.ts';
import {
  Barrier,
  Counter,
  DoubleBarrier,
  Lock,
  Queue,
  TreeCache,
} from '../../../client/recipes/index.ts';
import { metric } from '../../support/metric.ts';
import { SERVERS } from '../../support/servers.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';

/** Returns a function that tells whether a promise has settled. */
function track(promise: Promise<unknown>): () => boolean {
  let isSettled = false;
  const settle = (): void => {
    isSettled = true;
  };
  promise.then(settle, settle);
  return () => isSettled;
}

/** Gives the client's other work the time of several round trips. */
async function roundTrips(client: OkapiClient): Promise<void> {
  for (let count = 0; count < 8; count++) await client.multi([{ kind: 'check', path: '/' }]);
}

for (const kind of SERVERS.slice(0, 2)) {
  describe(`queue, barriers and counter on ${kind.name}`, {
    skip: kind.skip,
    timeout: 120_000,
  }, () => {
    let server: TestServer;
    before(async () => {
      server = await kind.start({ config: { tickTime: '500' } });
    });
    after(() => server.stop());

    async function open(
      t: TestContext,
      options: Partial<ConnectOptions> = {},
    ): Promise<OkapiClient> {
      const servers = `${server.host}:${server.port}`;
      const client = await connect({ servers, reconnectMinMs: 5, reconnectMaxMs: 20, ...options });
      t.after(() => client.close());
      return client;
    }

    /** Opens a client whose next write can lose its reply. */
    async function openLossy(t: TestContext) {
      const proxy = await TcpProxy.start(server);
      const client = await open(t, { servers: proxy.address });
      t.after(() => proxy.stop());
      /** Drops the reply to the next call of `method` once `meanwhile` has resolved. */
      const loseReply = (
        method: 'multi' | 'delete',
        meanwhile: () => Promise<unknown>,
      ): Promise<void> =>
        new Promise((resolve, reject) => {
          const original = client[method].bind(client) as (...args: unknown[]) => Promise<never>;
          const mock = t.mock.method(client, method, (...args: unknown[]) => {
            // A multi of one check writes nothing.
            if (method === 'multi' && (args[0] as unknown[]).length === 1) return original(...args);
            mock.mock.restore();
            proxy.stall('toClient');
            const cut = (): void => {
              proxy.cut();
              proxy.resume();
            };
            meanwhile()
              .finally(cut)
              .then(() => resolve(), reject);
            return original(...args);
          });
        });
      return { client, loseReply };
    }

    const hasChildren = (client: OkapiClient, path: string, count: number): Promise<void> =>
      until(async () => (await client.exists(path))?.numChildren === count);
    const hasNoWatches = (): Promise<void> =>
      until(async () => (await metric(server.port, 'zk_watch_count')) === 0);

    test('items come in the order of the puts, and one that is given back comes last', async (t) => {
      const client = await open(t);
      const queue = new Queue(client, '/q/order');
      const waiting = queue.take();
      await Promise.all(['a', 'b', 'c', 'd'].map((it) => queue.put(it)));
      const [a, b] = [await waiting, await queue.take()];
      assert.deepEqual([String(a.data), String(b.data)], ['a', 'b']);
      await a.release();
      await assert.rejects(a.ack(), { name: 'ClaimLostError' });
      await b.ack();
      const seen: string[] = [];
      for await (const item of queue) {
        if (seen.push(String(item.data)) === 3) break;
        await item.ack();
      }
      assert.deepEqual(seen, ['c', 'd', 'a']);
      assert.equal(await queue.length(), 1);
      assert.deepEqual(await client.getEphemerals('/q/order'), []);
      await hasNoWatches();
    });

    test('concurrent consumers get each item once, and do not list the queue for each', async (t) => {
      const producer = new Queue(await open(t), '/q/many');
      const all = Array.from({ length: 60 }, (_, index) => String(index));
      await Promise.all(all.map((it) => producer.put(it)));
      const seen: string[] = [];
      const consume = async (): Promise<void> => {
        const client = await open(t);
        const lists = t.mock.method(client, 'getChildren');
        const queue = new Queue(client, '/q/many');
        for (let count = 0; count < 20; count++) {
          const item = await queue.take();
          seen.push(String(item.data));
          await item.ack();
        }
        assert.equal(
          lists.mock.calls.filter((it) => it.arguments[0].endsWith('/entries')).length,
          1,
        );
      };
      await Promise.all([consume(), consume(), consume()]);
      assert.deepEqual(seen.sort(), all.sort());
    });

    test('a put whose reply is lost is not repeated, although its item is consumed', async (t) => {
      const { client, loseReply } = await openLossy(t);
      const consumer = new Queue(await open(t), '/q/lost-put');
      const lost = loseReply('multi', async () => (await consumer.take()).ack());
      await Promise.all([new Queue(client, '/q/lost-put').put('x'), lost]);
      assert.equal(await consumer.length(), 0);
      assert.deepEqual(await client.getEphemerals('/q/lost-put'), []);
    });

    test('lost replies to a claim, a release and an acknowledgement do no harm', async (t) => {
      const { client, loseReply } = await openLossy(t);
      const other = await open(t);
      const [queue, otherQueue] = [new Queue(client, '/q/lossy'), new Queue(other, '/q/lossy')];
      await otherQueue.put('x');
      const claimed = loseReply('multi', () => hasChildren(other, '/q/lossy/taken', 1));
      const [item] = await Promise.all([queue.take(), claimed]);

      const next = otherQueue.take();
      await Promise.all([loseReply('delete', () => next), item.release()]);
      await until(() =>
        roundTrips(client).then(
          () => true,
          () => false,
        ),
      );
      await hasChildren(other, '/q/lossy/taken', 1);
      await (await next).release();

      const again = await queue.take();
      await Promise.all([
        loseReply('multi', () => hasChildren(other, '/q/lossy/entries', 0)),
        again.ack(),
      ]);
    });

    test('the item of a consumer that has ended goes to another, and cannot be acknowledged', async (t) => {
      const first = await open(t);
      const queue = new Queue(await open(t), '/q/ended');
      await queue.put('x');
      const item = await new Queue(first, '/q/ended').take();
      const next = queue.take();
      await first.close();
      assert.equal((await next).id, item.id);
      assert.equal(item.signal.aborted, true);
      await assert.rejects(item.ack(), { name: 'ClaimLostError' });
      await (await next).ack();
    });

    test('a consumer that is cut off loses its claim before another gets the item', async (t) => {
      const proxy = await TcpProxy.start(server);
      t.after(() => proxy.stop());
      const queue = new Queue(await open(t), '/q/cut');
      await queue.put('x');
      const cutOff = await open(t, { servers: proxy.address, sessionTimeoutMs: 4000 });
      const item = await new Queue(cutOff, '/q/cut').take();
      proxy.stall();
      const next = await queue.take();
      assert.equal(item.signal.aborted, true);
      await assert.rejects(item.ack(), { name: 'ClaimLostError' });
      await next.ack();
    });

    test('a deleted claim aborts the signal, and the next claim stays', async (t) => {
      const [client, other] = [await open(t), await open(t)];
      const queue = new Queue(client, '/q/deleted');
      await queue.put('x');
      const item = await queue.take();
      const aborted = once(item.signal, 'abort');
      await other.delete(`/q/deleted/taken/${item.id}`);
      const next = await new Queue(other, '/q/deleted').take();
      await aborted;
      await item.release();
      await next.ack();
    });

    test('an aborted take leaves no claim and no watch; a full queue refuses a put', async (t) => {
      const { client, loseReply } = await openLossy(t);
      const other = await open(t);
      const queue = new Queue(client, '/q/abort', { maxLength: 1 });
      await assert.rejects(queue.take({ signal: AbortSignal.timeout(50) }), {
        name: 'TimeoutError',
      });
      await Promise.all([
        queue.put('x'),
        assert.rejects(queue.put('y'), { name: 'QueueFullError' }),
      ]);
      const stop = new AbortController();
      const lost = loseReply('multi', async () => {
        await hasChildren(other, '/q/abort/taken', 1);
        stop.abort();
      });
      await Promise.all([assert.rejects(queue.take(stop), { name: 'AbortError' }), lost]);
      await hasChildren(other, '/q/abort/taken', 0);
      await hasNoWatches();
    });

    test('an urgent item comes first, and a delayed one after its delay', async (t) => {
      const [producer, queue] = [
        new Queue(await open(t), '/q/when'),
        new Queue(await open(t), '/q/when'),
      ];
      await producer.put('never', { priority: 0, delayMs: 3_600_000 });
      for (const it of ['a', 'b']) await producer.put(it);
      const a = await queue.take();
      await producer.put('urgent', { priority: 1 });
      for (const expected of ['urgent', 'b', 'a']) {
        if (expected === 'a') await a.release({ delayMs: 20 });
        const item = await queue.take();
        assert.equal(String(item.data), expected);
        await item.ack();
      }
    });

    test('concurrent puts keep their order, whether they have a signal or not', async (t) => {
      const queue = new Queue(await open(t), '/q/signals');
      await Promise.all([queue.put('a', { signal: new AbortController().signal }), queue.put('b')]);
      await using first = await queue.take();
      assert.equal(String(first.data), 'a');
    });

    test('an item above maxReplyBytes ends a take and leaves nothing; a list may be longer', async (t) => {
      const producer = await open(t);
      await new Queue(producer, '/q/long-item').put(Buffer.alloc(4000));
      const many = new Queue(producer, '/q/long-list');
      await Promise.all(Array.from({ length: 100 }, () => many.put('')));
      const client = await open(t, { maxFrameBytes: 500, maxReplyBytes: 2000 });
      const path = '/q/long-item';
      const repeated = new AbortController();
      let lossCount = 0;
      const stop = client.onState((state) => {
        if (state === 'disconnected' && ++lossCount === 5) repeated.abort();
      });
      await assert.rejects(new Queue(client, path).take({ signal: repeated.signal }), {
        name: 'CONNECTIONLOSS',
        message: /the reply has \d+ bytes, and the limit is 2000; raise maxReplyBytes/,
      });
      stop();
      await hasChildren(client, `${path}/taken`, 0);
      await (await new Queue(client, '/q/long-list').take()).ack();
      await roundTrips(client);
      await hasNoWatches();
    });

    test('caches of one path that close together leave no watch', async (t) => {
      const client = await open(t);
      const caches = await Promise.all([1, 2].map(() => new TreeCache(client, '/w').start()));
      await Promise.all(caches.map((cache) => cache.close()));
      await roundTrips(client);
      await assert.rejects(client.checkWatches('/w', WatcherType.Any), { name: 'NOWATCHER' });
    });

    test('an addWatch that is aborted in flight leaves only the watches of others', async (t) => {
      const client = await open(t);
      const listener = (): void => {};
      const addAndAbort = async (): Promise<void> => {
        const stop = new AbortController();
        const added = client.addWatch('/w', listener, { signal: stop.signal });
        stop.abort();
        await assert.rejects(added, { name: 'AbortError', mayHaveBeenExecuted: true });
      };
      await addAndAbort();
      await assert.rejects(client.checkWatches('/w', WatcherType.Any), { name: 'NOWATCHER' });
      await client.addWatch('/w', listener);
      await addAndAbort();
      await client.checkWatches('/w', WatcherType.Any);
    });

    test('a loop over items ends with a closed client, and a take rejects', async (t) => {
      const client = await open(t);
      const next = new Queue(client, '/q/closed').items().next();
      const take = new Queue(client, '/q/closed').take();
      const rejected = assert.rejects(take, { name: 'SESSIONEXPIRED' });
      await roundTrips(client);
      await client.close();
      assert.equal((await next).done, true);
      await rejected;
    });

    test('a barrier blocks until it is removed, even if it is set again at once', async (t) => {
      const client = await open(t);
      const barrier = new Barrier(client, '/b/gate');
      await barrier.wait();
      await barrier.set();
      await barrier.set();
      const passed = barrier.wait();
      const hasPassed = track(passed);
      const stop = new AbortController();
      const aborted = assert.rejects(barrier.wait(stop), { name: 'AbortError' });
      await roundTrips(client);
      stop.abort();
      await aborted;
      await client.setData('/b/gate', 'no removal');
      await roundTrips(client);
      assert.equal(hasPassed(), false);
      await client.transaction().delete('/b/gate').create('/b/gate').commit();
      await passed;
      await hasNoWatches();
    });

    test('a removal whose reply is lost spares the next barrier', async (t) => {
      const { client, loseReply } = await openLossy(t);
      const other = await open(t);
      const barrier = new Barrier(other, '/b/lossy');
      await barrier.set();
      const lost = loseReply('delete', () => barrier.wait().then(() => barrier.set()));
      await Promise.all([new Barrier(client, '/b/lossy').remove(), lost]);
      assert.notEqual(await other.exists('/b/lossy'), null);
    });

    test('fast members of a double barrier stay in step for many rounds', async (t) => {
      const counts = { entering: 0, leaving: 0 };
      const member = async (): Promise<void> => {
        const barrier = new DoubleBarrier(await open(t), '/b/rounds', 3);
        for (let round = 1; round <= 10; round++) {
          counts.entering++;
          await barrier.enter();
          assert.equal(counts.entering, 3 * round);
          counts.leaving++;
          await barrier.leave();
          assert.equal(counts.leaving, 3 * round);
        }
      };
      await Promise.all([member(), member(), member()]);
      await hasNoWatches();
    });

    test('a double barrier counts no member that has gone, and waits for none', async (t) => {
      const [client, dying] = [await open(t), await open(t)];
      const member = (of: OkapiClient) => new DoubleBarrier(of, '/b/dying', 2);
      const stop = new AbortController();
      const withdrawn = assert.rejects(member(client).enter(stop), { name: 'AbortError' });
      await hasChildren(client, '/b/dying', 1);
      stop.abort();
      await withdrawn;
      const [first, second, surplus] = [member(client), member(dying), member(client)];
      const entered = first.enter();
      const hasEntered = track(entered);
      await roundTrips(client);
      assert.equal(hasEntered(), false);
      await Promise.all([entered, second.enter()]);

      const refused = assert.rejects(surplus.enter(), /disposed/);
      const left = first.leave();
      const hasLeft = track(left);
      await roundTrips(client);
      assert.equal(hasLeft(), false);
      await dying.close();
      await left;
      await assert.rejects(second.leave(), { name: 'SESSIONEXPIRED' });
      await Promise.all([surplus[Symbol.asyncDispose](), refused]);
      assert.deepEqual(await client.getEphemerals('/b/dying'), []);
    });

    test('each addition counts once, under contention and with a lost reply', async (t) => {
      const { client, loseReply } = await openLossy(t);
      const counters = [
        new Counter(client, '/c/sum'),
        new Counter(await open(t), '/c/sum'),
      ] as const;
      const adds = counters.flatMap((it) => Array.from({ length: 15 }, () => it.add()));
      assert.equal(new Set(await Promise.all(adds)).size, 30);
      const lost = loseReply('multi', async () => {
        await until(async () => (await counters[1].get()) === 35n);
        await counters[1].add(-5);
      });
      assert.equal((await Promise.all([counters[0].add(5), lost]))[0], 35n);
      assert.equal(await counters[0].get(), 30n);
      assert.deepEqual(await client.getChildren('/c/sum'), []);
    });

    test('an addition whose session ends before the reply has an unknown outcome', async (t) => {
      const { client, loseReply } = await openLossy(t);
      const other = new Counter(await open(t), '/c/unknown');
      const lost = loseReply('multi', async () => {
        await until(async () => (await other.get()) === 1n);
        void client.close();
      });
      const counter = new Counter(client, '/c/unknown');
      await Promise.all([assert.rejects(counter.add(), { name: 'OutcomeUnknownError' }), lost]);
      await assert.rejects(counter.add(), { name: 'SESSIONEXPIRED' });
    });

    test('a counter gives a container a child, so that the server does not delete it', async (t) => {
      const client = await open(t);
      const mode = CreateMode.CONTAINER;
      await client.create('/c/fresh', '', { mode, parents: true });
      await client.create('/c/used', '7', { mode });
      await client.create('/c/used/lock', '', { mode });
      for (const path of ['/c/fresh', '/c/used']) {
        await new Counter(client, path).add();
        assert.notEqual(await client.exists(`${path}/keep-counter`), null);
      }
    });

    test('a counter and data on the path of a lock last, whichever is first', async (t) => {
      const client = await open(t);
      await new Lock(client, '/k/lock').run(() => client.create('/k/lock/meanwhile'));
      for (const path of ['/k/lock', '/k/counter']) await new Counter(client, path).add();
      await client.delete('/k/lock/meanwhile');
      await new Lock(client, '/k/counter').run(() => {});
      await new Lock(client, '/k/data').run(() => client.setData('/k/data', 'x'));
      assert.deepEqual(await client.getChildren('/k/lock'), ['keep-counter']);
      assert.deepEqual(await client.getChildren('/k/counter'), []);
      assert.deepEqual(await client.getChildren('/k/data'), []);
    });

    test('a counter has the bytes of its format, and refuses overflows and other data', async (t) => {
      const client = await open(t);
      for (const [format, max, hex] of [
        ['text', 2n ** 63n - 1n, Buffer.from('-2').toString('hex')],
        ['int64', 2n ** 63n - 1n, 'fffffffffffffffe'],
        ['int32', 2n ** 31n - 1n, 'fffffffe'],
      ] as const) {
        const path = `/c/${format}`;
        const counter = new Counter(client, path, { format });
        assert.equal(await counter.add(-2), -2n);
        assert.equal((await client.getData(path)).data?.toString('hex'), hex);
        assert.equal(await counter.set(max), -2n);
        await assert.rejects(counter.add(), /does not fit/);
        assert.equal(await counter.get(), max);
        await client.setData(path, '1.5');
        await assert.rejects(counter.add(), /no integer in the format/);
        await assert.rejects(counter.add(0.5), TypeError);
      }
    });
  });
}
