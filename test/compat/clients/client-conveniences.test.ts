import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { after, before, describe, test } from 'node:test';
import { inspect } from 'node:util';
import {
  CreateMode,
  connect,
  digestId,
  ErrorCode,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
  openClient,
  Permission,
  READ_ACL_UNSAFE,
  toZxid,
  WatcherType,
  type WatchStream,
} from '../../../client/index.ts';
import { SERVERS } from '../../support/servers.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import type { TestServer } from '../../support/test-server.ts';
import { runProgram } from '../earlier-program.ts';

const AUTH = { scheme: 'digest', credentials: 'ann:hunter2' };
const ANN = [{ perms: Permission.ALL, id: { scheme: 'digest', id: digestId('ann', 'hunter2') } }];
const QUICK = { sessionTimeoutMs: 10_000, reconnectMinMs: 5, reconnectMaxMs: 20 };

/** Resolves with the next events as texts. */
async function take(stream: WatchStream, count: number): Promise<string[]> {
  const texts: string[] = [];
  while (texts.length < count) {
    const { value } = await stream.next();
    assert(value !== undefined, `the stream has ended after ${texts}`);
    texts.push(value.type === 'EventsMissed' ? value.reason : `${value.type} ${value.path}`);
  }
  return texts;
}

function whenState(client: OkapiClient, wanted: string): Promise<void> {
  return new Promise((resolve) => client.onState((state) => state === wanted && resolve()));
}

for (const kind of SERVERS) {
  describe(`conveniences of the client against ${kind.name}`, { skip: kind.skip }, () => {
    let server: TestServer;
    let proxy: TcpProxy;
    let address: string;
    let zk: OkapiClient;

    before(async () => {
      server = await kind.start({ config: { tickTime: '500' } });
      proxy = await TcpProxy.start({ port: server.port });
      address = `127.0.0.1:${server.port}`;
      zk = await connect({ servers: address, ...QUICK });
    });

    after(async () => {
      await zk?.close();
      await proxy?.stop();
      await server?.stop();
    });

    /** Keeps a client of the proxy disconnected while `action` runs. */
    async function away(client: OkapiClient, action: () => Promise<unknown>): Promise<void> {
      const gone = whenState(client, 'disconnected');
      await proxy.refuse();
      proxy.cut();
      await gone;
      await action().finally(() => proxy.accept());
    }

    test('a program for the last release still works', () => runProgram(address));

    test('concurrent creates share their parents, which are persistent and empty', async () => {
      const options = { parents: true, mode: CreateMode.EPHEMERAL_SEQUENTIAL };
      const paths = await Promise.all([1, 2, 3].map(() => zk.create('/p/q/r/', 'x', options)));
      assert.deepEqual(paths.sort(), [
        '/p/q/r/0000000000',
        '/p/q/r/0000000001',
        '/p/q/r/0000000002',
      ]);
      const { data, stat } = await zk.getData('/p/q');
      assert.deepEqual([data, stat.ephemeralOwner], [null, { hi: 0, lo: 0 }]);
      await assert.rejects(zk.create('/p/q', null, { parents: true }), { name: 'NODEEXISTS' });
    });

    test('parents get the ACL of the node or their own, also a missing chroot', async () => {
      await using ann = await connect({ servers: [address, `${address}/top/app`], auth: AUTH });
      const { path } = await ann.createWithStat('/a/b', null, { acl: ANN, parents: true });
      assert.equal(path, '/a/b');
      assert.deepEqual((await ann.getACL('/a')).acl, ANN);
      await assert.rejects(zk.getData('/top/app/a'), { name: 'NOAUTH' });
      const parents = { acl: OPEN_ACL_UNSAFE, container: true };
      await ann.create('/c/d/e', null, { acl: READ_ACL_UNSAFE, parents });
      assert.deepEqual((await ann.getACL('/c/d')).acl, OPEN_ACL_UNSAFE);
      // No permission is needed above the nearest parent.
      await zk.create('/top/app/c/f/g', null, { parents: true });
    });

    test('a create that cannot succeed leaves no parents', async () => {
      await assert.rejects(zk.create('/bad/a/', null, { parents: true }), { name: 'BADARGUMENTS' });
      const readOnly = { parents: true, acl: READ_ACL_UNSAFE };
      await assert.rejects(zk.create('/bad/a', null, readOnly), TypeError);
      assert.equal(await zk.exists('/bad'), null);
    });

    test('two clients delete one wide and deep tree, within their limit of requests', async () => {
      const wide = Array.from({ length: 600 }, (_, i) => `/tree/wide/${i}`);
      await zk.create('/tree/wide', null, { parents: true });
      await zk.multi(wide.map((path) => ({ kind: 'create', path })));
      await zk.create(`/tree${'/d'.repeat(20)}`, null, { parents: true });
      await zk.create('/tree2');
      await using small = await connect({ servers: `${address}/tree`, maxPendingCount: 8 });
      await Promise.all([small.deleteRecursive('/wide'), zk.deleteRecursive('/tree')]);
      assert.equal(await zk.exists('/tree'), null);
      assert.notEqual(await zk.exists('/tree2'), null);
      await zk.deleteRecursive('/tree');
    });

    test('a recursive delete also removes a child that is created meanwhile', async () => {
      await zk.create('/late/a', null, { parents: true });
      // The event precedes the reply, so this create precedes the next delete of the parent.
      const late = new Promise((resolve) => {
        void zk.exists('/late/a', { watch: () => resolve(zk.create('/late/b')) });
      });
      await zk.deleteRecursive('/late');
      assert.equal(await late, '/late/b');
      assert.equal(await zk.exists('/late'), null);
    });

    test('a recursive delete that is refused at the top deletes nothing', async () => {
      await zk.create('/kept/a/b', null, { parents: true });
      await zk.setACL('/kept', READ_ACL_UNSAFE);
      await assert.rejects(zk.deleteRecursive('/kept/a'), { name: 'NOAUTH', path: '/kept/a' });
      for (const path of ['/', '/zookeeper', '/zookeeper/quota', '', '/kept/a/']) {
        await assert.rejects(zk.deleteRecursive(path), { name: 'BADARGUMENTS' });
      }
      const signal = AbortSignal.abort();
      await assert.rejects(zk.deleteRecursive('/kept/a/b', { signal }), { name: 'AbortError' });
      assert.notEqual(await zk.exists('/kept/a/b'), null);
    });

    test('a stream reports the changes after its creation, with paths of the chroot', async () => {
      await zk.create('/w');
      await using client = await connect(`${address}/w`);
      const stream = client.watch('/', { recursive: true, initial: true });
      await client.create('/a/b', null, { parents: true });
      assert.deepEqual(await take(stream, 3), ['start', 'NodeCreated /a', 'NodeCreated /a/b']);
      const last = stream.next();
      await client.close();
      assert.deepEqual(await last, { done: true, value: undefined });
    });

    test('the last stream of a path removes the watch of the server', async () => {
      const check = (): Promise<void> => zk.checkWatches('/s', WatcherType.Persistent);
      const first = zk.watch('/s');
      await first.whenReady();
      const stop = new AbortController();
      // Its addWatch is in flight when the first stream ends.
      const second = zk.watch('/s', { signal: stop.signal });
      await first.return();
      const third = zk.watch('/s');
      await zk.create('/s');
      assert.deepEqual(await take(second, 1), ['NodeCreated /s']);
      for await (const event of third) {
        assert.equal(event.type, 'NodeCreated');
        await check();
        stop.abort('enough');
        break;
      }
      await assert.rejects(second.next(), { name: 'AbortError', cause: 'enough' });
      await assert.rejects(check(), { code: ErrorCode.NOWATCHER });
      assert.deepEqual(getEventListeners(stop.signal, 'abort'), []);
      await zk.watch('/s').return();
      await assert.rejects(check(), { code: ErrorCode.NOWATCHER });
    });

    test('a full buffer gets one mark, and later events follow it', async () => {
      await using stream = zk.watch('/o', { recursive: true, maxBufferedCount: 2 });
      await zk.create('/o/a/b/c/d', null, { parents: true });
      assert.deepEqual(await take(stream, 3), ['NodeCreated /o', 'NodeCreated /o/a', 'overflow']);
      await zk.setData('/o', 'x');
      assert.deepEqual(await take(stream, 1), ['NodeDataChanged /o']);
    });

    test('a reconnect is marked, also if it has interrupted the subscription', async () => {
      await using client = await connect({ servers: proxy.address, ...QUICK });
      const early = client.watch('/r');
      const left = client.watch('/r');
      await left.whenReady();
      proxy.stall('toClient');
      const interrupted = client.watch('/r');
      await away(client, async () => {
        proxy.resume();
        await left.return();
        await zk.create('/r');
      });
      for (const stream of [early, interrupted])
        assert.deepEqual(await take(stream, 1), ['reconnect']);
      await client.setData('/r', 'x');
      for (const stream of [early, interrupted]) {
        assert.deepEqual(await take(stream, 1), ['NodeDataChanged /r']);
      }
    });

    /** Ends the session of a client of the proxy. */
    const expire = (client: OkapiClient): Promise<void> =>
      away(client, async () =>
        (await connect({ servers: address, resume: client.session! })).close(),
      );

    test('a stream throws when the session has expired', async () => {
      await using client = await connect({ servers: proxy.address, ...QUICK });
      const stream = client.watch('/e');
      await stream.whenReady();
      await expire(client);
      await assert.rejects(stream.next(), { name: 'SESSIONEXPIRED', path: '/e' });
      await assert.rejects(client.watch('/e').next(), { name: 'SESSIONEXPIRED' });
    });

    test('streams and credentials go on after a reconnect and in a new session', async () => {
      const options = { servers: proxy.address, ...QUICK, auth: [AUTH], reopenSession: true };
      await using client = openClient(options);
      const stream = client.watch('/n');
      await client.create('/n', null, { acl: [{ perms: 31, id: { scheme: 'auth', id: '' } }] });
      assert.deepEqual(await take(stream, 1), ['NodeCreated /n']);
      await away(client, async () => {});
      await client.getData('/n');
      await expire(client);
      assert.deepEqual(await take(stream, 2), ['reconnect', 'newSession']);
      await client.setData('/n', 'x');
      assert.deepEqual(await take(stream, 1), ['NodeDataChanged /n']);
      assert.doesNotMatch(inspect(client, { depth: null, showHidden: true }), /hunter2/);
    });

    test('connect rejects credentials that the server rejects, and does not show them', async () => {
      const auth = { scheme: 'unknown', credentials: 'hunter2' };
      const error = await connect({ servers: address, auth }).catch((it: unknown) => it);
      assert.equal((error as Error).name, 'AUTHFAILED');
      assert.doesNotMatch(inspect(error, { depth: null, showHidden: true }), /hunter2/);
    });

    test('await using closes the session, and zxids compare and print', async () => {
      {
        await using client = await connect([address]);
        const { stat } = await client.createWithStat('/z', null, { mode: CreateMode.EPHEMERAL });
        const { mzxid } = await client.setData('/z', 'x');
        assert(stat.czxid < mzxid && mzxid <= client.lastZxidSeen);
        assert.deepEqual(toZxid(JSON.parse(JSON.stringify(stat)).czxid), stat.czxid);
        assert.equal(`${stat.ephemeralOwner}`, String(client.session?.id));
        assert.match(`${stat.ephemeralOwner}`, /^0x[0-9a-f]+$/);
      }
      assert.equal(await zk.exists('/z'), null);
    });

    test('the stack of each error has the caller', async () => {
      await using closed = await connect(address);
      const stream = closed.watch('/a//');
      await closed.close();
      const calls: readonly (() => Promise<unknown>)[] = [
        () => connect({ servers: address, auth: { scheme: 'unknown' } }),
        () => zk.create('/no/a'),
        () => zk.createWithStat('/no/a'),
        () => zk.create('/kept/x/y', null, { parents: true }),
        () => zk.delete('/no'),
        () => zk.deleteRecursive('/kept/a'),
        () => zk.getData('/no'),
        () => zk.setData('/no', ''),
        () => zk.getACL('/no'),
        () => zk.setACL('/no', ANN),
        () => zk.getChildren('/no'),
        () => zk.getChildrenWithStat('/no'),
        () => zk.getAllChildrenNumber('/no'),
        () => zk.checkWatches('/no', WatcherType.Any),
        () => zk.multi([{ kind: 'check', path: '/no' }]),
        () => zk.transaction().check('/no').commit(),
        () => zk.reconfig({ leaving: '1' }),
        () => stream.next(),
        () => closed.exists('/'),
        () => closed.sync('/'),
        () => closed.multiRead([]),
        () => closed.getEphemerals(),
        () => closed.getConfig(),
        () => closed.addWatch('/', () => {}),
        () => closed.addAuth('digest', 'a:b'),
        () => closed.whoAmI(),
        () => closed.whenConnected(),
      ];
      async function namedCaller(call: () => Promise<unknown>): Promise<void> {
        await call();
      }
      for (const call of calls) {
        await assert.rejects(namedCaller(call), { stack: /at async namedCaller/ }, String(call));
      }
    });
  });
}
