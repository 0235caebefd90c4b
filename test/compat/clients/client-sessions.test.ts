import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { digestId } from '../../../client/digest-id.ts';
import { type ConnectOptions, connect, openClient } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import type { SessionState } from '../../../client/session/session-events.ts';
import type { WatchEvent } from '../../../client/watch.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { Permission } from '../../../protocol/permission.ts';
import { EventQueue } from '../../support/event-queue.ts';
import { freePort } from '../../support/free-port.ts';
import { SERVERS } from '../../support/servers.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import type { TestServer } from '../../support/test-server.ts';

const EPHEMERAL = { mode: CreateMode.EPHEMERAL };

/** Resolves when the client is in the state. */
function inState(client: OkapiClient, wanted: SessionState): Promise<void> {
  return new Promise((resolve) => {
    const stop = client.onState((state) => {
      if (state !== wanted) return;
      stop();
      resolve();
    });
    if (client.state === wanted) {
      stop();
      resolve();
    }
  });
}

/** Resolves when a node no longer exists. */
async function isGone(client: OkapiClient, path: string): Promise<void> {
  const events = new EventQueue<WatchEvent>();
  while ((await client.exists(path, { watch: events.push })) !== null) await events.next();
}

for (const kind of SERVERS) {
  describe(`client sessions against ${kind.name}`, { skip: kind.skip }, () => {
    let server: TestServer;
    let proxy: TcpProxy;
    /** A client with a direct connection and a long session, which observes the others. */
    let witness: OkapiClient;
    let witnessProxy: TcpProxy;
    const clients: OkapiClient[] = [];

    const open = async (options: Partial<ConnectOptions> = {}): Promise<OkapiClient> => {
      const client = await connect({
        servers: proxy.address,
        sessionTimeoutMs: 6000,
        reconnectMinMs: 5,
        reconnectMaxMs: 20,
        ...options,
      });
      clients.push(client);
      return client;
    };

    before(async () => {
      // Sessions may be as short as 400 ms, so that tests need not wait long for an expiry.
      server = await kind.start({ config: { tickTime: '200', maxSessionTimeout: '30000' } });
      proxy = await TcpProxy.start({ port: server.port });
      witnessProxy = await TcpProxy.start({ port: server.port });
      witness = await connect({ servers: witnessProxy.address, sessionTimeoutMs: 30_000 });
    });

    afterEach(async () => {
      proxy.resume();
      await proxy.accept();
      for (const client of clients.splice(0)) await client.close();
    });

    after(async () => {
      await witness?.close();
      await proxy?.stop();
      await witnessProxy?.stop();
      await server?.stop();
    });

    test('the server grants a timeout within its limits', async () => {
      assert.equal((await open({ sessionTimeoutMs: 300 })).sessionTimeoutMs, 400);
      assert.equal((await open({ sessionTimeoutMs: 100_000 })).sessionTimeoutMs, 30_000);
    });

    test('a session keeps its ephemeral nodes when connections are lost', async () => {
      const client = await open();
      await client.create('/alive', null, EPHEMERAL);
      const { id } = client.session ?? {};
      const states = new EventQueue<SessionState>();
      client.onState(states.push);
      for (let i = 0; i < 3; i += 1) {
        proxy.cut();
        assert.deepEqual(await states.take(2), ['disconnected', 'connected']);
      }
      assert.deepEqual(client.session?.id, id);
      assert.notEqual(await client.exists('/alive'), null);
    });

    test('another client can resume a session with its id and password', async () => {
      const first = await open();
      await first.create('/taken', null, EPHEMERAL);
      const session = first.session;
      assert(session !== null);
      await proxy.refuse();
      proxy.cut();
      await inState(first, 'disconnected');
      const second = await open({ servers: `127.0.0.1:${server.port}`, resume: session });
      assert.deepEqual(second.session?.id, session.id);
      assert.deepEqual(await second.getEphemerals(), ['/taken']);
      await second.close();
      assert.equal(await witness.exists('/taken'), null);
      await proxy.accept();
      await inState(first, 'expired');
    });

    test('a session is reported as expired when the password is wrong', async () => {
      const client = await open();
      const session = client.session;
      assert(session !== null);
      const states = new EventQueue<SessionState>();
      client.onState(states.push);
      const password = Buffer.alloc(16, 1);
      await assert.rejects(open({ resume: { ...session, password } }), {
        code: ErrorCode.SESSIONEXPIRED,
      });
      // Only Apache's server closes the connection of the owner. Neither ends its session.
      if (/^Apache/.test(kind.name)) {
        assert.deepEqual(await states.take(2), ['disconnected', 'connected']);
      } else {
        const seen: SessionState[] = [];
        client.onState((state) => seen.push(state));
        await client.sync('/');
        assert.deepEqual([client.state, seen], ['connected', []]);
      }
      assert.deepEqual(client.session?.id, session.id);
    });

    test('a client learns at the reconnect that the server has expired its session', async () => {
      const client = await open({ sessionTimeoutMs: 3000 });
      await client.create('/lost', null, EPHEMERAL);
      await proxy.refuse();
      proxy.cut();
      await inState(client, 'disconnected');
      const waiting = client.getData('/lost');
      waiting.catch(() => undefined);
      await isGone(witness, '/lost');
      await proxy.accept();
      await inState(client, 'expired');
      await assert.rejects(waiting, { code: ErrorCode.SESSIONEXPIRED });
      await assert.rejects(client.exists('/'), { code: ErrorCode.SESSIONEXPIRED });
    });

    test('a client expires its session itself when no server replies', async () => {
      const client = await open({ sessionTimeoutMs: 600 });
      const states = new EventQueue<SessionState>();
      client.onState(states.push);
      proxy.stall();
      assert.deepEqual(await states.take(2), ['disconnected', 'expired']);
    });

    test('pings keep an idle session alive, and a session without a connection expires', async () => {
      const idle = await open({ sessionTimeoutMs: 4000, servers: `127.0.0.1:${server.port}` });
      await idle.create('/idle', null, EPHEMERAL);
      const { id } = idle.session ?? {};
      const stalled = await open({ sessionTimeoutMs: 5000 });
      await stalled.create('/stalled', null, EPHEMERAL);
      proxy.stall();
      await isGone(witness, '/stalled');
      assert.equal(idle.state, 'connected');
      assert.deepEqual(idle.session?.id, id);
      assert.notEqual(await witness.exists('/idle'), null);
    });

    test('a sent request may have been executed when the connection is lost', async () => {
      const client = await open();
      proxy.stall('toClient');
      const sent = client.create('/perhaps');
      sent.catch(() => undefined);
      const events = new EventQueue<WatchEvent>();
      if ((await witness.exists('/perhaps', { watch: events.push })) === null) await events.next();
      proxy.cut();
      proxy.resume();
      await assert.rejects(sent, { code: ErrorCode.CONNECTIONLOSS, path: '/perhaps' });
      assert.notEqual(await client.exists('/perhaps'), null);
    });

    test('a read with its watch and a write with retry outlast a lost reply', async () => {
      const client = await open({ retryPolicy: true });
      proxy.stall('toClient');
      const changes = new EventQueue<WatchEvent>();
      const lost = assert.rejects(client.create('/once'), { code: ErrorCode.CONNECTIONLOSS });
      const read = client.getData('/once', { watch: changes.push });
      const twice = assert.rejects(client.transaction().create('/twice').commit({ retry: true }), {
        code: ErrorCode.NODEEXISTS,
        mayHaveBeenExecuted: true,
      });
      const events = new EventQueue<WatchEvent>();
      if ((await witness.exists('/twice', { watch: events.push })) === null) await events.next();
      proxy.cut();
      proxy.resume();
      await Promise.all([lost, read, twice]);
      await witness.delete('/once');
      assert.equal((await changes.next()).type, 'NodeDeleted');
    });

    test('a client goes on in a new session with its identity and persistent watches', async () => {
      const client = await open({ reopenSession: true });
      await client.addAuth('digest', 'ann:secret');
      await client.create('/first', null, EPHEMERAL);
      const events = new EventQueue<WatchEvent>();
      await client.addWatch('/again', events.push, { recursive: true });
      await client.exists('/never', { watch: events.push });
      const resume = client.session;
      assert(resume !== null);
      const renewed = new Promise<void>((resolve) => client.onNewSession(resolve));
      await proxy.refuse();
      proxy.cut();
      await inState(client, 'disconnected');
      const stale = assert.rejects(client.create('/stale'), { code: ErrorCode.SESSIONEXPIRED });
      await (await open({ servers: `127.0.0.1:${server.port}`, resume })).close();
      await proxy.accept();
      await Promise.all([stale, renewed]);
      assert.notDeepEqual(client.session?.id, resume.id);
      assert((await client.whoAmI()).some(({ user }) => user === 'ann'));
      assert.deepEqual(
        [await client.exists('/first'), await client.exists('/stale')],
        [null, null],
      );
      await witness.create('/again');
      const types = (await events.take(2)).map(({ type }) => type);
      assert.deepEqual(types, ['DataWatchRemoved', 'NodeCreated']);
    });

    test('connect gives up when its signal aborts', async () => {
      proxy.stall();
      const stop = new AbortController();
      const connecting = open({ signal: stop.signal });
      stop.abort('why');
      await assert.rejects(connecting, { name: 'AbortError', cause: 'why' });
    });

    test('a request waits for the next connection when there is none', async () => {
      const client = await open();
      await proxy.refuse();
      proxy.cut();
      await inState(client, 'disconnected');
      const waiting = client.create('/later');
      await proxy.accept();
      assert.equal(await waiting, '/later');
    });

    test('a request fails when there is no reply in time, and the session continues', async () => {
      const client = await open({ requestTimeoutMs: 3000 });
      proxy.stall('toClient');
      await assert.rejects(client.sync('/'), { code: ErrorCode.REQUESTTIMEOUT });
      proxy.resume();
      await client.whenConnected();
      await client.sync('/');
    });

    test('close deletes the ephemeral nodes immediately, after all earlier requests are answered', async () => {
      const client = await open();
      const created = client.create('/closed', null, EPHEMERAL);
      const closed = client.close();
      assert.equal(await created, '/closed');
      await closed;
      assert.equal(client.state, 'closed');
      assert.equal(await witness.exists('/closed'), null);
      await assert.rejects(client.exists('/'), { code: ErrorCode.SESSIONEXPIRED });
      await client.close();
    });

    test('an identity is kept after a reconnect', async () => {
      const client = await open();
      await client.addAuth('digest', 'ann:secret');
      const id = { scheme: 'digest', id: digestId('ann', 'secret') };
      await client.create('/own', Buffer.from('x'), { acl: [{ perms: Permission.ALL, id }] });
      proxy.cut();
      await inState(client, 'disconnected');
      assert.equal(String((await client.getData('/own')).data), 'x');
    });

    test('the session ends when the server does not support the scheme of an authentication', async () => {
      const client = await open();
      await assert.rejects(client.addAuth('nonsense', 'x'), { code: ErrorCode.AUTHFAILED });
      assert.equal(client.state, 'authFailed');
      await assert.rejects(client.exists('/'), { code: ErrorCode.AUTHFAILED });
    });

    test('a client connects to the one of several servers that replies', async () => {
      const dead = await freePort();
      const client = await open({ servers: `127.0.0.1:${dead},${proxy.address},[::1]:${dead}` });
      assert.equal(client.endpoint?.port, proxy.port);
      proxy.cut();
      await inState(client, 'disconnected');
      await client.sync('/');
    });

    test('connect fails in time with a reason when no server replies', async () => {
      const dead = await freePort();
      const refused = connect({ servers: `127.0.0.1:${dead}`, connectTimeoutMs: 1500 });
      await assert.rejects(refused, {
        code: ErrorCode.CONNECTIONLOSS,
        cause: /ECONNREFUSED/,
        message: /^connect: no server has accepted the session/,
        mayHaveBeenExecuted: false,
      });
      proxy.stall();
      const silent = connect({
        servers: proxy.address,
        connectTimeoutMs: 1500,
        sessionTimeoutMs: 100,
      });
      await assert.rejects(silent, { cause: /no reply to the handshake/ });
    });

    test('openClient returns immediately, and its requests wait for a connection', async () => {
      const client = openClient({ servers: proxy.address });
      clients.push(client);
      assert.equal(client.state, 'connecting');
      assert.notEqual(await client.exists('/'), null);
    });

    test('a client leaves a paused server, and reconnects when it continues', async () => {
      const client = await open({ sessionTimeoutMs: 3000 });
      await client.create('/frozen', null, EPHEMERAL);
      const states = new EventQueue<SessionState>();
      client.onState(states.push);
      await server.kill('SIGSTOP');
      assert.deepEqual(await states.take(1), ['disconnected']);
      await server.kill('SIGCONT');
      // The server decides whether the session has survived the pause. The client must be informed
      // in both cases.
      const state = await states.next();
      assert(state === 'connected' || state === 'expired', state);
      await witness.whenConnected();
    });

    test('sessions, ephemeral nodes and watches are kept when the server is killed and restarted', async () => {
      const client = await open({ sessionTimeoutMs: 20_000 });
      await client.create('/kept', Buffer.from('x'), EPHEMERAL);
      const events = new EventQueue<WatchEvent>();
      await client.getData('/kept', { watch: events.push });
      const { id } = client.session ?? {};
      // Apache's server may accept a handshake while it starts and never answer it. So the client
      // connects when the server serves.
      await proxy.refuse();
      await witnessProxy.refuse();
      await server.kill('SIGKILL');
      await inState(client, 'disconnected');
      const old = server;
      server = await kind.start({
        config: { tickTime: '200', maxSessionTimeout: '30000' },
        dataDir: old.dataDir,
        port: old.port,
      });
      await proxy.accept();
      await witnessProxy.accept();
      await client.whenConnected();
      assert.deepEqual(client.session?.id, id);
      assert.equal(String((await client.getData('/kept')).data), 'x');
      await witness.setData('/kept', null);
      assert.equal((await events.next()).type, 'NodeDataChanged');
      await old.stop();
    });
  });
}
