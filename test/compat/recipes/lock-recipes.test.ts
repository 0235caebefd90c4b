/** Lock, ReadWriteLock, Semaphore and Election on Okapi and on Apache ZooKeeper. */
import assert from 'node:assert/strict';
import { getEventListeners, once } from 'node:events';
import { after, afterEach, before, describe, test } from 'node:test';
import {
  type ConnectOptions,
  CreateMode,
  connect,
  ErrorCode,
  type OkapiClient,
  Permission,
  WatcherType,
} from '../../../client/index.ts';
import {
  Election,
  fenceOf,
  type Held,
  Lock,
  ReadWriteLock,
  Semaphore,
} from '../../../client/recipes/index.ts';
import { SERVERS } from '../../support/servers.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';

const SEQUENTIAL = { mode: CreateMode.EPHEMERAL_SEQUENTIAL };

async function aborted(signal: AbortSignal): Promise<unknown> {
  if (!signal.aborted) await once(signal, 'abort');
  return signal.reason;
}

/** Resolves when the client has set a watch on a znode. */
function untilWatching(client: OkapiClient, path: string): Promise<void> {
  const isWatching = (): Promise<boolean> =>
    client.checkWatches(path, WatcherType.Children).then(
      () => true,
      () => false,
    );
  return until(isWatching);
}

for (const kind of SERVERS.slice(0, 2)) {
  describe(kind.name, { skip: kind.skip }, () => {
    let server: TestServer;
    let admin: OkapiClient;
    let path = '';
    let pathCount = 0;
    const cleanups: (() => Promise<void>)[] = [];

    async function open(options: Partial<ConnectOptions> = {}): Promise<OkapiClient> {
      const servers = `127.0.0.1:${server.port}`;
      const client = await connect({ servers, sessionTimeoutMs: 60_000, ...options });
      cleanups.push(() => client.close());
      return client;
    }

    async function openProxied(
      options: Partial<ConnectOptions> = {},
    ): Promise<[OkapiClient, TcpProxy]> {
      const proxy = await TcpProxy.start(server);
      cleanups.push(() => proxy.stop());
      return [await open({ servers: proxy.address, ...options }), proxy];
    }

    const untilCount = (count: number, parent = path): Promise<void> =>
      until(async () => (await admin.exists(parent))?.numChildren === count);

    /** Starts an acquisition, and resolves when it waits behind `ahead`. */
    async function queue(
      client: OkapiClient,
      ahead: string,
      acquisition: Promise<Held>,
    ): Promise<{ readonly held: Promise<Held>; readonly path: string }> {
      acquisition.catch(() => {});
      await untilWatching(client, ahead);
      return { held: acquisition, path: (await client.getEphemerals(path))[0] ?? '' };
    }

    async function nextPath(): Promise<void> {
      path = `/locks-${pathCount++}`;
      await admin.create(path);
    }

    before(async () => {
      const config = { tickTime: '100', maxSessionTimeout: '60000', forceSync: 'no' };
      server = await kind.start({ config });
      admin = await connect({ servers: `127.0.0.1:${server.port}`, sessionTimeoutMs: 60_000 });
      await nextPath();
    });
    afterEach(async () => {
      for (const cleanup of cleanups.splice(0)) await cleanup();
      await nextPath();
    });
    after(async () => {
      await admin.close();
      await server.stop();
    });

    test('acquisitions of one object exclude each other, in order, with growing tokens', async () => {
      const client = await open({ servers: `127.0.0.1:${server.port}${path}` });
      const lock = new Lock(client, '/a/b', { data: 'me' });
      const { signal } = new AbortController();
      const tokens: number[] = [];
      let holderCount = 0;
      const work = async (): Promise<void> => {
        const held = await lock.acquire({ signal });
        assert.equal(++holderCount, 1);
        tokens.push(held.fencingToken);
        assert.equal(await lock.tryAcquire(), null);
        const holder = await lock.holder();
        assert.deepEqual([holder?.path, `${holder?.data}`], [held.sequencer, 'me']);
        holderCount--;
        await held[Symbol.asyncDispose]();
        assert(held.signal.aborted);
      };
      await Promise.all(Array.from({ length: 12 }, work));
      assert.deepEqual(await lock.contenders(), []);
      await client.delete('/a/b');
      await work();
      assert(tokens.every((token, at) => token > (tokens[at - 1] ?? 0)));
      assert.deepEqual(getEventListeners(signal, 'abort'), []);
    });

    test('`run` releases after its function, and reports a loss', async () => {
      const client = await open();
      const { read, write } = new ReadWriteLock(client, path);
      for (const lock of [new Lock(client, path), read, write, new Semaphore(client, path, 2)]) {
        const { sequencer } = await lock.run(async (holding) => {
          await admin.multi([holding.fence]);
          return holding;
        });
        assert.equal(await admin.exists(sequencer), null);
        // The function ends before the event arrives, so only the release can notice the loss.
        const losing = lock.run((holding) => void client.delete(holding.sequencer));
        await assert.rejects(losing, { name: 'LockLostError', reason: 'deleted' });
      }
    });

    test('a free lock takes one round trip, and an early deletion is noticed', async (t) => {
      const client = await open();
      const getChildren = client.getChildren.bind(client);
      const createWithStat = client.createWithStat.bind(client);
      const steps: string[] = [];
      const mayWatch = new AbortController();
      t.mock.method(client, 'createWithStat', (...args: Parameters<typeof createWithStat>) =>
        createWithStat(...args).finally(() => steps.push('created')),
      );
      t.mock.method(client, 'getChildren', async (...args: Parameters<typeof getChildren>) => {
        if (args[0] === path) steps.push('lists');
        else await aborted(mayWatch.signal);
        return await getChildren(...args);
      });
      const held = await new Lock(client, path).acquire();
      assert.deepEqual(steps, ['lists', 'created']);
      await admin.delete(held.sequencer);
      mayWatch.abort();
      await aborted(held.signal);
      assert.equal(held.signal.reason.reason, 'deleted');
    });

    test('a release wakes one waiter, which enters without a request', async (t) => {
      const first = await new Lock(await open(), path).acquire();
      const [b, c] = [await open(), await open()];
      const second = await queue(b, first.sequencer, new Lock(b, path).acquire());
      await queue(c, second.path, new Lock(c, path).acquire());
      const listings = t.mock.method(b, 'getChildren');
      const events: unknown[] = [];
      c.onWatch((event) => events.push(event));
      await first.release();
      await second.held;
      await c.sync(path);
      assert.deepEqual(events, []);
      assert.equal(listings.mock.callCount(), 0);
    });

    test('a waiter that is changed and then leaves does not let its successor enter', async () => {
      const first = await new Lock(await open(), path).acquire();
      const [b, c] = [await open(), await open()];
      const stop = new AbortController();
      const second = await queue(b, first.sequencer, new Lock(b, path).acquire(stop));
      const third = await queue(c, second.path, new Lock(c, path).acquire());
      await admin.setData(second.path, 'changed');
      stop.abort(new Error('enough'));
      await assert.rejects(second.held, /enough/);
      const waits = untilWatching(c, first.sequencer).then(() => 'waits');
      assert.equal(await Promise.race([third.held, waits]), 'waits');
      await assert.rejects(b.checkWatches(first.sequencer, WatcherType.Any), { name: 'NOWATCHER' });
    });

    test('a waiter whose znode is deleted joins again at the end', async () => {
      const first = await new Lock(await open(), path).acquire();
      const [b, c] = [await open(), await open()];
      const second = await queue(b, first.sequencer, new Lock(b, path).acquire());
      const third = await queue(c, second.path, new Lock(c, path).acquire());
      await admin.delete(second.path);
      await first.release();
      const held = await Promise.race([second.held, third.held]);
      assert.equal(held.sequencer, third.path);
      await held.release();
      assert.notEqual((await second.held).sequencer, second.path);
    });

    test('a create whose reply is lost leaves one znode', async () => {
      const [client, proxy] = await openProxied();
      proxy.stall('toClient');
      const acquisition = new Lock(client, path).acquire();
      await untilCount(1);
      const names = await admin.getChildren(path);
      proxy.cut();
      proxy.resume();
      assert.equal((await acquisition).sequencer, `${path}/${names[0]}`);
      assert.deepEqual(await admin.getChildren(path), names);
    });

    test('an abort during a disconnection removes the znode of a lost reply', async () => {
      const [client, proxy] = await openProxied();
      const stop = new AbortController();
      proxy.stall('toClient');
      const acquisition = new Lock(client, path).acquire(stop);
      await untilCount(1);
      await proxy.refuse();
      proxy.cut();
      await until(async () => client.state === 'disconnected');
      stop.abort();
      await assert.rejects(acquisition, { name: 'AbortError' });
      proxy.resume();
      await proxy.accept();
      await untilCount(0);
      assert(!client.sessionSignal.aborted);
    });

    for (const direction of ['toServer', 'toClient'] as const) {
      test(`a release is completed after a loss in the direction ${direction}`, async () => {
        const [client, proxy] = await openProxied();
        const lock = new Lock(client, path, { lockDelayMs: 60_000, container: false });
        // The first release at a path reads it first, and would never send its deletes.
        await lock.run(() => {});
        const held = await lock.acquire();
        proxy.stall(direction);
        const release = held.release();
        await untilCount(direction === 'toClient' ? 0 : 2);
        proxy.cut();
        proxy.resume();
        await release;
        assert.deepEqual(await admin.getChildren(path), []);
      });
    }

    test('a release deletes the path that the lock has created, unless it has data', async () => {
      await new Lock(admin, `${path}/empty`).run(() => {});
      await new Lock(admin, `${path}/data`).run(() => admin.setData(`${path}/data`, 'x'));
      assert.deepEqual(await admin.getChildren(path), ['data']);
      // A container would have needed a child to stay.
      assert.deepEqual(await admin.getChildren(`${path}/data`), []);
    });

    test('a holder keeps the lock across a reconnect', async () => {
      const [client, proxy] = await openProxied();
      const held = await new Lock(client, path).acquire();
      proxy.cut();
      await until(async () => proxy.acceptedCount > 1 && client.state === 'connected');
      await client.multi([held.fence]);
      assert(!held.signal.aborted);
    });

    test('a holder that is cut off is aborted before the next one enters', async () => {
      const [client, proxy] = await openProxied({ sessionTimeoutMs: 4000 });
      const held = await new Lock(client, path).acquire();
      const { signal } = held;
      proxy.stall();
      const next = await new Lock(await open(), path).acquire();
      assert.equal(signal.reason?.reason, 'unconfirmed');
      await assert.rejects(admin.multi([fenceOf(held.sequencer)]), { code: ErrorCode.NONODE });
      await admin.multi([fenceOf(next.sequencer)]);
    });

    test('a holder is aborted if its znode is deleted, and when its client closes', async () => {
      const client = await open();
      const lock = new Lock(client, path);
      const first = await lock.acquire();
      await admin.delete(first.sequencer);
      assert.match(String(await aborted(first.signal)), /LockLostError.*was deleted/);
      await first.release();
      const second = await lock.acquire();
      const waiter = assert.rejects(lock.acquire(), { name: 'SESSIONEXPIRED' });
      const closing = client.close();
      assert.equal(second.signal.reason?.reason, 'sessionEnded');
      await Promise.all([closing, waiter, second.release()]);
    });

    test('a fence does not pass for a later holder that has resumed the session', async () => {
      const [client, proxy] = await openProxied();
      const resume = client.session!;
      const first = await new Lock(client, `${path}/a`).acquire();
      await first.release();
      await proxy.refuse();
      proxy.cut();
      await admin.deleteRecursive(`${path}/a`);
      await new Lock(await open({ resume }), `${path}/a`).acquire();
      await assert.rejects(admin.multi([first.fence]), { code: ErrorCode.NONODE });
    });

    test('an ACL without WRITE does not prevent a release', async () => {
      const perms = Permission.READ | Permission.CREATE | Permission.DELETE;
      const acl = [{ perms, id: { scheme: 'world', id: 'anyone' } }];
      const held = await new Lock(await open(), `${path}/a`, { acl }).acquire();
      assert.deepEqual((await admin.getACL(held.sequencer)).acl, acl);
      await held.release();
      assert.equal(await admin.exists(held.sequencer), null);
    });

    test('a lock-delay follows a vanished holder, also for a later contender', async () => {
      const [a, b] = [await open(), await open()];
      await (await new Lock(a, path, { lockDelayMs: 60_000 }).acquire()).release();
      assert.notEqual(await new Lock(a, path, { lockDelayMs: 200 }).tryAcquire(), null);
      const vanishedMs = performance.now();
      await a.close();
      assert.equal(await new Lock(b, path).tryAcquire(), null);
      const held = await new Lock(b, path).acquire();
      assert(performance.now() - vanishedMs >= 199);
      await held.release();
      assert.deepEqual(await admin.getChildren(path), []);
    });

    test('a lock-delay ends for contenders that never wait', async () => {
      const [a, b] = [await open(), await open()];
      await new Lock(a, path, { lockDelayMs: 50 }).acquire();
      await a.close();
      await until(async () => (await new Lock(b, path).tryAcquire()) !== null);
    });

    test("a reader's lock-delay stops writers, but not readers", async () => {
      const a = await open();
      await new ReadWriteLock(a, path, { lockDelayMs: 60_000 }).read.acquire();
      await a.close();
      const lock = new ReadWriteLock(await open(), path);
      assert.equal(await lock.write.tryAcquire(), null);
      await (await lock.read.acquire()).release();
      assert.equal(await lock.write.tryAcquire(), null);
    });

    test('readers share the lock, and do not overtake a waiting writer', async () => {
      const lock = new ReadWriteLock(await open(), path);
      const readers = [await lock.read.acquire(), await lock.read.acquire()];
      const writing = lock.write.acquire();
      await untilCount(3);
      assert.equal(await lock.read.tryAcquire(), null);
      const later = Promise.all([lock.read.acquire(), lock.read.acquire()]);
      await untilCount(5);
      const modes = (await lock.contenders()).map((it) => it.isReader);
      assert.deepEqual(modes, [true, true, false, true, true]);
      await readers[1]?.release();
      const isBlocked = Promise.race([writing, lock.contenders().then(() => 'blocked')]);
      assert.equal(await isBlocked, 'blocked');
      await readers[0]?.release();
      await (await writing).release();
      await later;
    });

    test("a writer waits for the read lock that Curator's writer takes before its release", async () => {
      const writer = await admin.create(`${path}/_c_1-__WRIT__`, '', SEQUENTIAL);
      const client = await open();
      const ours = await queue(client, writer, new ReadWriteLock(client, path).write.acquire());
      const reader = await admin.create(writer.replace('1-__WRIT__', '2-__READ__'));
      await admin.delete(writer);
      const waits = untilWatching(client, reader).then(() => 'waits');
      assert.equal(await Promise.race([ours.held, waits]), 'waits');
    });

    test('contenders are ordered by creation once the counter has wrapped', async () => {
      const names = ['z-lock-2147483647', 'a-lock-2147483647', 'b-lock--2147483648'];
      names.push('c__lock__-000000001');
      for (const name of names)
        await admin.create(`${path}/${name}`, '', { mode: CreateMode.EPHEMERAL });
      const lock = new Lock(await open(), path);
      const found = (await lock.contenders()).map((it) => it.path.slice(path.length + 1));
      assert.deepEqual(found, names);
      assert.equal(await lock.tryAcquire(), null);
    });

    test('a child that only ends in ten digits is no contender', async () => {
      const client = await open();
      for (const parent of [path, `${path}/leases`]) {
        await admin.create(`${parent}/lock-`, '', {
          mode: CreateMode.PERSISTENT_SEQUENTIAL,
          parents: true,
        });
        await admin.create(`${parent}/worker-1700000000`, '', { mode: CreateMode.EPHEMERAL });
        for (const name of ['1700000000', 'user-0000000000', 'a--123456789', '2147483647']) {
          await new Lock(client, `${parent}/${name}`).acquire();
        }
      }
      const [lock, semaphore] = [new Lock(client, path), new Semaphore(client, path, 1)];
      assert.deepEqual(
        [await lock.holder(), await lock.contenders(), await semaphore.holders()],
        [null, [], []],
      );
      const changes = new Election(client, path).observe();
      assert.equal((await changes.next()).value, null);
      const held = await lock.acquire();
      assert.equal((await changes.next()).value.path, held.sequencer);
      assert.notEqual(await semaphore.tryAcquire(), null);
    });

    test('the contenders of all libraries count', async () => {
      const lock = new Lock(await open(), path);
      const id = 'f'.repeat(32);
      const prefixes = [`_c_${id}-lock-`, `${id}__rlock__`, 'x-7205759-', 'n_', 'lock-', ''];
      const children = [
        ...prefixes.map((prefix) => ({ prefix, ...SEQUENTIAL })),
        { prefix: `${id}__lock__`, mode: CreateMode.PERSISTENT_SEQUENTIAL },
      ];
      for (const { prefix, mode } of children) {
        const child = await admin.create(`${path}/${prefix}`, '', { mode });
        assert.equal((await lock.holder())?.path, child);
        assert.equal(await lock.tryAcquire(), null);
        await admin.delete(child);
      }
    });

    test('a semaphore admits as many holders as it has permits', async () => {
      const semaphore = new Semaphore(await open(), path, 3);
      const tries = await Promise.all([1, 2, 3, 4, 5].map(() => semaphore.tryAcquire()));
      const holders = tries.filter((it) => it !== null);
      assert.equal(holders.length, 3);
      const stop = new AbortController();
      const abandoned = assert.rejects(semaphore.acquire(stop), { name: 'AbortError' });
      await untilCount(4, `${path}/leases`);
      assert.equal((await semaphore.holders()).length, 3);
      stop.abort();
      await abandoned;
      const work = async (): Promise<void> => {
        const held = await semaphore.acquire();
        holders.push(held);
        assert.equal(holders.filter((it) => !it.signal.aborted).length, 3);
        await semaphore.holders();
        await held.release();
      };
      const workers = Promise.all([work(), work(), work()]);
      await holders[1]?.release();
      await workers;
      await untilCount(0, `${path}/locks`);
      await untilCount(2, `${path}/leases`);
    });

    test('an observer sees each leader, and ends when it is disposed', async () => {
      const [a, b] = [await open(), await open()];
      const election = `${path}/election`;
      const changes = new Election(await open(), election).observe();
      const next = async (): Promise<unknown> => (await changes.next()).value?.data.toString();
      assert.deepEqual(await changes.next(), { done: false, value: null });
      const first = await new Election(a, election, { data: 'a' }).campaign();
      assert.equal(await next(), 'a');
      const campaign = new Election(b, election, { data: 'b' }).campaign();
      await untilCount(2, election);
      await first.resign();
      assert.equal(await next(), 'b');
      await (await campaign).resign();
      assert.deepEqual(await changes.next(), { done: false, value: null });
      const pending = changes.next();
      await changes[Symbol.asyncDispose]();
      assert.equal((await pending).done, true);
    });

    test("a waiter and an observer continue in the client's next session", async () => {
      const first = await new Election(await open(), path, { data: 'a' }).campaign();
      const client = await open({ reopenSession: true });
      const election = new Election(client, path, { data: 'b' });
      const changes = election.observe();
      const second = await queue(client, first.sequencer, election.campaign());
      await changes.next();
      const change = changes.next();
      const { session, sessionSignal } = client;
      assert(session !== null);
      while (!sessionSignal.aborted) {
        const twin = await open({ resume: session }).catch(() => null);
        await twin?.close();
      }
      await first.resign();
      assert.notEqual((await second.held).sequencer, second.path);
      const leader = (await change).value ?? (await changes.next()).value;
      assert.equal(`${leader.data}`, 'b');
      const end = changes.next();
      await client.close();
      assert.equal((await end).done, true);
    });
  });
}
