/** Many sessions that use one recipe at once, and large results. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { CreateMode, type OkapiClient } from '../../../../client/index.ts';
import {
  Counter,
  DoubleBarrier,
  Queue,
  Semaphore,
  ServiceRegistry,
  TreeCache,
} from '../../../../client/recipes/index.ts';
import { type Stage, stageTest } from './stage.ts';

const COUNT = 60;
const CONFIG = { maxClientCnxns: 0 };

async function crowd(stage: Stage, count: number = COUNT): Promise<readonly OkapiClient[]> {
  const clients = Array.from({ length: count }, () => stage.client());
  await Promise.all(clients.map((it) => it.whenConnected()));
  return clients;
}

/** Returns a function that tells the calls of a method by each client, on average. */
function spy(clients: readonly OkapiClient[], method: 'multi' | 'exists' | 'getChildren') {
  const spies = clients.map((it) => mock.method(it, method));
  return () => spies.reduce((sum, it) => sum + it.mock.callCount(), 0) / clients.length;
}

/** Gives each multi a latency, during which others race with it. */
function slowWrites(stage: Stage, clients: readonly OkapiClient[]): void {
  for (const client of clients) {
    const multi = client.multi.bind(client);
    client.multi = (...args) => stage.pass(2).then(() => multi(...args));
  }
}

stageTest(
  'sessions that race for a counter need few attempts each',
  async (stage) => {
    const clients = await crowd(stage);
    await new Counter(clients[0]!, '/c').set(0);
    slowWrites(stage, clients);
    const attempts = spy(clients, 'multi');
    const values = await Promise.all(clients.map((it) => new Counter(it, '/c').add()));
    assert.equal(new Set(values).size, COUNT);
    assert.ok(attempts() < 15, `${attempts()} attempts each`);
  },
  CONFIG,
);

stageTest(
  'consumers that race for items need few attempts each',
  async (stage) => {
    const clients = await crowd(stage);
    for (let at = 0; at < COUNT; at++) await new Queue(clients[0]!, '/q').put(`${at}`);
    slowWrites(stage, clients);
    const attempts = spy(clients, 'multi');
    const items = await Promise.all(clients.map((it) => new Queue(it, '/q').take()));
    assert.equal(new Set(items.map(({ data }) => `${data}`)).size, COUNT);
    assert.ok(attempts() < 15, `${attempts()} attempts each`);
  },
  CONFIG,
);

stageTest(
  'members that enter together do not each read all others',
  async (stage) => {
    const clients = await crowd(stage);
    await clients[0]!.create('/b');
    const reads = spy(clients, 'exists');
    await Promise.all(clients.map((it) => new DoubleBarrier(it, '/b', COUNT).enter()));
    assert.ok(reads() < 4, `${reads()} reads each`);
  },
  CONFIG,
);

stageTest('a member refuses a path on which many members of another recipe wait', async (stage) => {
  const [client] = await crowd(stage, 1);
  await client!.create('/b');
  for (let at = 0; at < 20; at++) await client!.create(`/b/foreign-${at}`);
  await assert.rejects(new DoubleBarrier(client!, '/b', 30).enter(), /is no member of this recipe/);
});

stageTest(
  'the pauses of a change that keeps losing stay near the time of its attempts',
  async (stage) => {
    const [loser, winner] = await crowd(stage, 2);
    await new Counter(winner!, '/c').set(0);
    const multi = loser!.multi.bind(loser);
    let lossCount = 0;
    loser!.multi = async (...args) => {
      await stage.pass(2);
      if (lossCount++ < 20) await new Counter(winner!, '/c').add();
      return multi(...args);
    };
    const startMs = loser!.clock.monotonicMs();
    await new Counter(loser!, '/c').add();
    const ms = loser!.clock.monotonicMs() - startMs;
    assert.ok(ms < 1000, `${ms} ms of simulated time`);
  },
);

stageTest(
  'a member does not read those of earlier rounds',
  async (stage) => {
    const clients = await crowd(stage);
    const reads = spy(clients, 'exists');
    await Promise.all(
      clients.map(async (it, at) => {
        await stage.pass(10 * at);
        await new DoubleBarrier(it, '/b', 2).enter();
      }),
    );
    assert.ok(reads() < 18, `${reads()} reads each`);
  },
  CONFIG,
);

stageTest(
  'a round is admitted although its last member does nothing',
  async (stage) => {
    const [last, ...clients] = await crowd(stage, 21);
    await last!.create('/b');
    // All have their znodes before any of them counts.
    for (const client of clients) {
      const exists = client.exists.bind(client);
      client.exists = (...args) => stage.pass(20).then(() => exists(...args));
    }
    const entries = clients.map((it) => new DoubleBarrier(it, '/b', 20).enter());
    await stage.pass(10);
    await last!.create('/b/member-frozen-', '', { mode: CreateMode.EPHEMERAL_SEQUENTIAL });
    await Promise.all(entries);
  },
  CONFIG,
);

stageTest(
  'holders of many permits do not list each other, and the limit holds',
  async (stage) => {
    const [late, ...clients] = await crowd(stage, COUNT + 1);
    const lists = clients.map((it) => mock.method(it, 'getChildren'));
    for (const client of clients) await new Semaphore(client, '/s', COUNT).acquire();
    const paths = lists.flatMap((it) => it.mock.calls.map(({ arguments: [path] }) => path));
    assert.ok(!paths.includes('/s/leases'));
    assert.equal(await new Semaphore(late!, '/s', COUNT).tryAcquire(), null);
  },
  CONFIG,
);

stageTest('a service watch keeps its instances sorted through changes', async (stage) => {
  const registry = new ServiceRegistry(stage.client(), '/services');
  const watch = await registry.watch('web');
  const [m, z] = await Promise.all([...'mzab'].map((id) => registry.register({ name: 'web', id })));
  await m!.update({ port: 80 });
  await z!.unregister();
  await watch.sync();
  assert.deepEqual(
    watch.instances.map(({ id, port }) => `${id}${port ?? ''}`),
    ['a', 'b', 'm80'],
  );
});

stageTest('lists and results above 1 MiB need no option', async (stage) => {
  const client = stage.client();
  await client.create('/w');
  const name = (at: number): string => `/w/${'x'.repeat(20_000)}${at}`;
  const mode = CreateMode.EPHEMERAL;
  await Promise.all(Array.from({ length: 100 }, (_, at) => client.create(name(at), '', { mode })));
  assert.equal((await client.getEphemerals()).length, 100);
  const ops = Array.from(
    { length: 20_000 },
    () => ({ kind: 'setData', path: '/w', data: '' }) as const,
  );
  assert.equal((await client.multi(ops)).length, 20_000);
  await client.deleteRecursive('/w');
  assert.equal(await client.exists('/w'), null);
});

stageTest('a cache and watches tell long names of one length apart', async (stage) => {
  const client = stage.client();
  const [a = '', b = ''] = [...'ab'].map((it) => `/${'x'.repeat(20_000)}${it}`);
  await client.create(a, 'one');
  const cache = await new TreeCache(client, '/', { maxDepth: 1 }).start();
  const fired: string[] = [];
  for (const path of [a, b]) await client.exists(path, { watch: () => fired.push(path) });
  await client.create(b, 'two');
  await cache.sync();
  assert.deepEqual([`${cache.get(a)?.data}`, `${cache.get(b)?.data}`, fired], ['one', 'two', [b]]);
  await client.delete(a);
  await cache.refresh();
  assert.deepEqual(cache.children(), [b.slice(1), 'zookeeper']);
});

stageTest('a cache asks for few long znodes at a time, also below an empty root', async (stage) => {
  const client = stage.client();
  await client.create('/t');
  for (let at = 0; at < 50; at++) await client.create(`/t/${at}`, Buffer.alloc(200_000));
  const reads = mock.method(client, 'multiRead');
  assert.equal((await new TreeCache(client, '/t').start()).size, 51);
  assert.equal(Math.max(...reads.mock.calls.map(({ arguments: [ops] }) => ops.length)), 4);
});
