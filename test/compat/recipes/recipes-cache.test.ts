import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, type TestContext, test } from 'node:test';
import {
  type ClientOptions,
  connect,
  ErrorCode,
  isZkError,
  type MultiOp,
  OPEN_ACL_UNSAFE,
  Permission,
  WatcherType,
} from '../../../client/index.ts';
import { nodePorts } from '../../../client/io/node-ports.ts';
import { OkapiClient } from '../../../client/okapi-client.ts';
import { ServiceRegistry, TreeCache, type TreeEvent } from '../../../client/recipes/index.ts';
import { CacheReplay, describeNode } from '../../support/cache-replay.ts';
import { EventQueue } from '../../support/event-queue.ts';
import { usualOrFull } from '../../support/full-run.ts';
import { Random } from '../../support/random.ts';
import { SERVERS } from '../../support/servers.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import type { TestServer } from '../../support/test-server.ts';

const UNREADABLE = [
  { perms: Permission.ALL & ~Permission.READ, id: { scheme: 'world', id: 'anyone' } },
];

function show({ type, path, node, previous }: TreeEvent): string {
  return `${type} ${path} ${previous?.data ?? '-'} ${node?.data ?? '-'}`;
}

function paths(cache: TreeCache): string[] {
  return cache
    .nodes()
    .map(({ path }) => path)
    .sort();
}

function reaches(client: OkapiClient, wanted: string): Promise<void> {
  return new Promise((resolve) => {
    const stop = client.onState((state) => {
      if (state !== wanted) return;
      stop();
      resolve();
    });
  });
}

for (const kind of SERVERS.slice(0, 2)) {
  describe(`TreeCache and ServiceRegistry against ${kind.name}`, { skip: kind.skip }, () => {
    let server: TestServer;
    /** A client with a direct connection. */
    let other: OkapiClient;

    before(async () => {
      server = await kind.start({ config: { forceSync: 'no' } });
      other = await connect(`127.0.0.1:${server.port}`);
    });

    after(async () => {
      await other?.close();
      await server?.stop();
    });

    /** Returns a client behind a proxy, and the faults of its connection. */
    async function open(t: TestContext, options: Partial<ClientOptions> = {}, chroot = '') {
      const proxy = await TcpProxy.start({ port: server.port });
      const ports = nodePorts();
      let skippedMs = 0;
      const clock = { ...ports.clock, monotonicMs: () => ports.clock.monotonicMs() + skippedMs };
      const client = new OkapiClient(
        { servers: proxy.address + chroot, reconnectMinMs: 2, reconnectMaxMs: 10, ...options },
        { ...ports, clock },
      );
      client.start();
      t.after(async () => {
        await client.close();
        await proxy.stop();
      });
      await client.whenConnected();
      const away = async (meanwhile: () => Promise<unknown>): Promise<void> => {
        const gone = reaches(client, 'disconnected');
        await proxy.refuse();
        proxy.cut();
        await gone;
        await meanwhile();
        await proxy.accept();
      };
      /** The client gives up its session, which the server still has. Only while it is away. */
      const expire = async (): Promise<void> => {
        const expired = reaches(client, 'expired');
        skippedMs += 2 * client.sessionTimeoutMs;
        await expired;
      };
      return { client, proxy, away, expire };
    }

    async function createAll(...all: string[]): Promise<void> {
      await other.multi(all.map((path) => ({ kind: 'create', path, data: '1' })));
    }

    async function readTree(path: string, into: Map<string, string>): Promise<typeof into> {
      if ((await other.exists(path)) === null) return into;
      into.set(path, describeNode(await other.getData(path)));
      for (const name of await other.getChildren(path)) await readTree(`${path}/${name}`, into);
      return into;
    }

    test('a cache reads more nodes, data and names than a multiRead may have', async (t) => {
      const config = { 'multiRead.maxOps': '10', 'multiRead.maxResponseBytes': '200' };
      const limited = await kind.start({ config });
      const client = await connect(`127.0.0.1:${limited.port}`);
      t.after(() => client.close().then(() => limited.stop()));
      const long = 'x'.repeat(201);
      const many = ['/a', ...Array.from({ length: 20 }, (_, i) => `/a/${i}`), `/a/7/${long}`];
      await client.multi(many.map((path) => ({ kind: 'create', path, data: '1' })));
      await client.setData('/a/12', long);
      await assert.rejects(client.multiRead(many.map((path) => ({ kind: 'getData', path }))), {
        code: ErrorCode.BADARGUMENTS,
        message: /multiRead\.maxOps/,
      });
      const cache = await new TreeCache(client, '/a').start();
      assert.deepEqual(paths(cache), many.toSorted());
      assert.equal(cache.get('/a/12')?.data?.toString(), long);
    });

    test('the root appears, changes, vanishes and returns, below a chroot', async (t) => {
      const { client } = await open(t, {}, '/life');
      const cache = await new TreeCache(client, '/').start();
      assert.deepEqual([cache.size, cache.stale, cache.get('/')], [0, false, undefined]);
      const events = cache.changes();
      const next = async (): Promise<string> => show((await events.next()).value);
      await createAll('/life', '/life/a');
      assert.deepEqual([await next(), await next()], ['created / - 1', 'created /a - 1']);
      await other.setData('/life/a', '2');
      assert.equal(await next(), 'changed /a 1 2');
      assert.deepEqual(cache.get('/a'), { path: '/a', ...(await other.getData('/life/a')) });
      assert.deepEqual(cache.children(), ['a']);
      await other.transaction().delete('/life/a').delete('/life').commit();
      assert.deepEqual([await next(), await next()], ['deleted /a 2 -', 'deleted / 1 -']);
      await createAll('/life');
      assert.equal(await next(), 'created / - 1');
      await cache.close();
      assert.equal((await events.next()).done, true);
      await assert.rejects(client.checkWatches('/', WatcherType.Any), { name: 'NOWATCHER' });
    });

    for (const loss of ['connection', 'session']) {
      test(`after the loss of the ${loss}, the cache reports the differences`, async (t) => {
        const { client, away, expire } = await open(t, { reopenSession: true }, `/${loss}`);
        const at = (name: string): string => `/${loss}/${name}`;
        await createAll(`/${loss}`, ...['same', 'set', 'gone', 'again'].map(at));
        const cache = await new TreeCache(client, '/').start();
        const events: string[] = [];
        cache.onChange((event) => events.push(show(event)));
        let synced = Promise.resolve();
        await away(async () => {
          assert.equal(cache.stale, true);
          await other.setData(at('set'), '2');
          await other.transaction().delete(at('gone')).delete(at('again')).commit();
          await createAll(at('again'), at('same/new'));
          synced = cache.sync();
          if (loss === 'session') await expire();
        });
        await synced;
        assert.deepEqual([events.shift(), events.pop()], ['stale / - -', 'synced / - -']);
        assert.deepEqual(events.sort(), [
          'changed /set 1 2',
          'created /again - 1',
          'created /same/new - 1',
          'deleted /again 1 -',
          'deleted /gone 1 -',
        ]);
        await other.setData(at('set'), '3');
        await cache.sync();
        assert.equal(String(cache.get('/set')?.data), '3');
      });
    }

    test('a loop throws after an expiry or an abort, and ends with a closed client', async (t) => {
      const { client, away, expire } = await open(t);
      const cache = await new TreeCache(client, '/ends').start();
      const controller = new AbortController();
      const aborted = cache.changes({ signal: controller.signal }).next();
      controller.abort(new Error('enough'));
      await assert.rejects(aborted, /enough/);
      const events = cache.changes();
      await away(expire);
      assert.equal((await events.next()).value.type, 'stale');
      await assert.rejects(events.next(), { name: 'SESSIONEXPIRED' });
      await assert.rejects(cache.sync(), { name: 'SESSIONEXPIRED' });

      const second = (await open(t)).client;
      const watch = await new ServiceRegistry(second, '/ends').watch('a');
      const lists = watch.changes();
      await second.close();
      assert.deepEqual((await lists.next()).value, []);
      assert.equal((await lists.next()).done, true);
    });

    test('a cache that was not started refuses reads', () => {
      const cache = new TreeCache(other, '/');
      for (const read of [() => cache.get('/'), () => cache.children(), () => cache.nodes()]) {
        assert.throws(read, /the cache is not started; call start first/);
      }
    });

    test('an abort of start without a connection closes the cache', async (t) => {
      const { client, away } = await open(t);
      await away(async () => {
        const cache = new TreeCache(client, '/');
        const controller = new AbortController();
        const started = cache.start({ signal: controller.signal });
        controller.abort(new Error('enough'));
        await assert.rejects(started, /enough/);
        assert.equal(cache.signal.aborted, true);
      });
    });

    test('depth and filter omit nodes, at the start and later', async () => {
      await createAll('/part', '/part/a', '/part/a/b', '/part/a/b/c', '/part/no', '/part/no/b');
      const filter = (path: string): boolean => !path.endsWith('/no');
      const cache = await new TreeCache(other, '/part', { maxDepth: 2, filter }).start();
      await createAll('/part/a/no', '/part/a/b/d', '/part/no/c', '/part/a/e');
      await cache.sync();
      assert.deepEqual(paths(cache), ['/part', '/part/a', '/part/a/b', '/part/a/e']);
      await cache.close();
      assert.throws(() => new TreeCache(other, '/', { maxDepth: -1 }), TypeError);
      assert.throws(() => cache.get('a'), TypeError);
    });

    test('unreadable nodes are omitted, and refresh finds changes of ACLs', async () => {
      await createAll('/acl', '/acl/a', '/acl/a/x', '/acl/b');
      await other.setACL('/acl/a', UNREADABLE);
      await assert.rejects(new TreeCache(other, '/acl/a').start(), { name: 'NOAUTH' });
      const cache = await new TreeCache(other, '/acl').start();
      assert.deepEqual(paths(cache), ['/acl', '/acl/b']);
      await other.setACL('/acl/a', OPEN_ACL_UNSAFE);
      await other.setACL('/acl/b', UNREADABLE);
      await cache.refresh();
      assert.deepEqual(paths(cache), ['/acl', '/acl/a', '/acl/a/x']);
      await cache.close();
    });

    test('long lists and long data are read without a loss of the connection', async (t) => {
      await createAll('/long');
      const creates = Array.from({ length: 300 }, (_, index): MultiOp => {
        const data = Buffer.alloc(index % 50 === 49 ? 700_000 : 1);
        return { kind: 'create', path: `/long/${'n'.repeat(4000)}${index}`, data };
      });
      await Promise.all(creates.map((create) => other.multi([create])));
      // The names have 1.2 MB, and a request has room for ten paths.
      const { client, proxy } = await open(t, { maxFrameBytes: 42_000 });
      const cache = await new TreeCache(client, '/long').start();
      assert.deepEqual([cache.size, proxy.acceptedCount], [301, 1]);
    });

    test('a loop that is busy gets one event for many changes of a node', async () => {
      await createAll('/hot');
      const cache = await new TreeCache(other, '/hot').start();
      const events = cache.changes();
      for (let value = 2; value <= 20; value++) await other.setData('/hot', String(value));
      await cache.sync();
      await cache.close();
      assert.equal(show((await events.next()).value), 'changed /hot 1 20');
      assert.equal((await events.next()).done, true);
    });

    test('a cache keeps its watch when other users of the client remove theirs', async (t) => {
      const { client } = await open(t);
      const first = await new TreeCache(client, '/shared').start();
      const starting = new TreeCache(client, '/shared').start();
      await first.close();
      const second = await starting;
      await createAll('/shared');
      await second.sync();
      assert.equal(second.size, 1);
      await client.removeWatches('/shared');
      await createAll('/shared/a');
      await second.sync();
      assert.equal(second.size, 2);
    });

    for (let seed = 1; seed <= usualOrFull(2, 20); seed++) {
      test(`cache and replayed events equal the tree after faults, seed ${seed}`, async (t) => {
        const random = new Random(seed);
        const root = `/model-${seed}`;
        const options = { reopenSession: true, retryPolicy: seed % 2 === 0 };
        const { client, proxy, away, expire } = await open(t, options);
        const cache = new TreeCache(client, root);
        const [heard, looped] = [new CacheReplay(root), new CacheReplay(root)];
        cache.onChange((event) => heard.apply(event));
        const events = cache.changes();
        await cache.start();
        const write = async (): Promise<void> => {
          let path = root;
          for (let depth = random.below(4); depth > 0; depth--) path += random.pick(['/a', '/b']);
          const create: MultiOp = { kind: 'create', path, data: random.bytes(2) };
          const remove: MultiOp = { kind: 'delete', path };
          const set: MultiOp = { kind: 'setData', path, data: random.bytes(2) };
          const ops = random.pick([[create], [create], [remove], [set], [remove, create]]);
          const writing = random.chance(5) ? other.deleteRecursive(path) : other.multi(ops);
          await writing.catch((error: unknown) => assert(isZkError(error)));
        };
        const burst = (): Promise<unknown> => Promise.all(Array.from({ length: 8 }, write));
        for (let round = 0; round < 8; round++) {
          if (random.chance(25)) await away(() => burst().then(round % 2 ? expire : undefined));
          for (let step = 0; step < 4; step++) {
            await burst();
            if (random.chance(10)) proxy.cut();
          }
          await cache.sync();
          const tree = await readTree(root, new Map());
          const cached = new Map(cache.nodes().map((node) => [node.path, describeNode(node)]));
          assert.deepEqual(cached, tree);
          assert.deepEqual(heard.nodes, tree);
        }
        await cache.close();
        for await (const event of events) looped.apply(event);
        assert.deepEqual(looped.nodes, heard.nodes);
      });
    }

    test('instances are registered, listed, picked, updated and unregistered', async (t) => {
      const { client } = await open(t);
      const registry = new ServiceRegistry(client, '/services/deep');
      assert.deepEqual([await registry.names(), await registry.list('web')], [[], []]);
      const watch = await registry.watch('web');
      assert.equal(watch.pick(), undefined);
      const a = await registry.register({ name: 'web', id: 'a', port: 1, payload: { x: 1 } });
      const b = await registry.register({ name: 'web', id: 'b', address: 'host' });
      await other.create('/services/deep/web/broken', '{');
      await assert.rejects(registry.register({ name: 'web', id: 'a' }), /is registered/);
      await assert.rejects(registry.register({ name: 'a/b' }), TypeError);
      await watch.sync();
      assert.deepEqual(await registry.names(), ['web']);
      assert.deepEqual(await registry.list('web'), [a.instance, b.instance]);
      assert.deepEqual(watch.instances, [a.instance, b.instance]);
      assert.deepEqual([watch.pick()?.id, watch.pick()?.id].sort(), ['a', 'b']);

      await assert.rejects(a.update({ payload: 'x'.repeat(2 << 20) }), {
        code: ErrorCode.MARSHALLINGERROR,
      });
      await a.update({ enabled: false });
      await watch.sync();
      assert.deepEqual(watch.instances[0]?.payload, { x: 1 });
      const picked = [watch.pick(), watch.pick(), await registry.pick('web')];
      assert.deepEqual(picked, [b.instance, b.instance, b.instance]);

      await a.unregister();
      assert.deepEqual(await registry.list('web'), [b.instance]);
      await assert.rejects(a.update({ port: 2 }), /unregistered/);
      await registry.close();
      await b.unregister();
      assert.deepEqual(await other.getChildren('/services/deep/web'), ['broken']);
      await assert.rejects(client.checkWatches(b.path, WatcherType.Any), { name: 'NOWATCHER' });
    });

    test('a record outlasts a reconnect, and replaces that of the earlier session', async (t) => {
      const { client, away, expire } = await open(t, { reopenSession: true });
      const me = await new ServiceRegistry(client, '/sessions').register({ name: 'web' });
      const watch = await new ServiceRegistry(other, '/sessions').watch('web');
      const counts = new Set<number>();
      watch.onChange((instances) => counts.add(instances.length));
      const first = await other.exists(me.path);
      await away(async () => {});
      await me.whenRegistered();
      assert.deepEqual(await other.exists(me.path), first);

      const replaced = new EventQueue<unknown>();
      await other.exists(me.path, { watch: replaced.push });
      await away(expire);
      await replaced.next();
      const owner = (await other.exists(me.path))?.ephemeralOwner;
      assert.notDeepEqual(owner, first?.ephemeralOwner);
      assert.equal(String(owner), String(client.session?.id));
      await watch.sync();
      assert.deepEqual([...counts], [1]);
      await watch.close();
    });

    test('of two processes with one id, the later has the record until it ends', async (t) => {
      const register = async (port: number) =>
        new ServiceRegistry((await open(t)).client, '/twice').register({
          name: 'a',
          id: 'x',
          port,
        });
      const older = await register(1);
      const newer = await register(2);
      await assert.rejects(older.update({ port: 3 }), /another session/);
      const lists = (await new ServiceRegistry(other, '/twice').watch('a')).changes();
      assert.equal((await lists.next()).value[0].port, 2);
      await newer.unregister();
      for await (const instances of lists) if (instances[0]?.port === 1) break;
      const newest = await register(4);
      const before = await other.exists(newest.path);
      await older.unregister();
      assert.deepEqual(await other.exists(newest.path), before);
    });

    for (const outcome of ['completes', 'is aborted']) {
      test(`a registration whose create has no reply ${outcome}`, async (t) => {
        const { client, proxy } = await open(t);
        const path = `/lost/${outcome}/x`;
        await other.create(`/lost/${outcome}`, null, { parents: true });
        const events = new EventQueue<{ type: string }>();
        await other.addWatch(path, events.push);
        const create = client.create.bind(client);
        client.create = (...args) => {
          client.create = create;
          proxy.stall('toClient');
          return create(...args);
        };
        const controller = new AbortController();
        const { signal } = controller;
        const registry = new ServiceRegistry(client, '/lost');
        const registering = registry.register({ name: outcome, id: 'x' }, { signal });
        assert.equal((await events.next()).type, 'NodeCreated');
        if (outcome === 'is aborted') controller.abort(new Error('enough'));
        proxy.cut();
        proxy.resume();
        if (outcome === 'is aborted') {
          await assert.rejects(registering, /enough/);
          assert.equal((await events.next()).type, 'NodeDeleted');
        } else {
          const me = await registering;
          assert.deepEqual(await registry.list(outcome), [me.instance]);
          await Promise.all([once(me.signal, 'abort'), client.close()]);
        }
      });
    }
  });
}
