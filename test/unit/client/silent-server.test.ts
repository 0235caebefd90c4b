/** When the client leaves a server, and which address it tries next. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { endpointToString, parseConnectString } from '../../../client/connect-string.ts';
import { lookUpOrRecall } from '../../../client/io/resolve.ts';
import { OkapiClient } from '../../../client/okapi-client.ts';
import { ReconnectDeadline } from '../../../client/session/reconnect-deadline.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { Random } from '../../support/random.ts';
import { continuations, ScriptedWorld } from './scripted-ports.ts';
import { connectResponse, reply } from './server-frames.ts';

const THREE = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];

class Scene {
  readonly world = new ScriptedWorld();
  readonly client: OkapiClient;
  dns: readonly string[] | null | 'silent';

  constructor(servers: string, dns: Scene['dns'] = THREE, random = new Random(1)) {
    this.dns = dns;
    const lookUp = async () => (this.dns === 'silent' ? new Promise<null>(() => {}) : this.dns);
    const ports = { ...this.world.ports, lookUp, random: () => random.fraction() };
    this.client = new OkapiClient({ servers }, ports);
    this.client.start();
  }

  /** Resolves with the server of the attempt that is in progress, or of the next one. */
  async attempt(): Promise<string> {
    for (let ms = 0; ms < 30_000; ms += 10) {
      await continuations();
      const last = this.world.connections.at(-1);
      if (last?.isClosed === false) return last.endpoint.address ?? last.endpoint.host;
      this.world.advance(10);
    }
    throw new Error('no attempt');
  }

  async refuse(count: number): Promise<string[]> {
    const tried = [];
    while (tried.length < count) {
      tried.push(await this.attempt());
      this.world.connection.isClosed = true;
      this.world.connection.events.onClosed('refused');
    }
    return tried;
  }

  async accept(): Promise<this> {
    await this.attempt();
    this.world.connection.events.onOpen();
    this.world.connection.send(connectResponse({ timeOut: 30_000 }));
    return this;
  }

  ask(): void {
    this.client.exists('/a').catch(() => {});
  }

  /** Returns the time after which the client closes its connection. */
  patienceMs(): number {
    const { connection } = this.world;
    let ms = 0;
    for (; !connection.isClosed; ms += 100) this.world.advance(100);
    return ms;
  }
}

test('the addresses of a name are tried in every order, each once in a round', async () => {
  const [random, orders] = [new Random(7), new Set<string>()];
  for (let run = 0; run < 60; run++) {
    const tried = await new Scene('zk', THREE, random).refuse(3);
    assert.deepEqual(tried.toSorted(), THREE);
    orders.add(tried.join());
  }
  assert.equal(orders.size, 6);
});

test('a name is resolved for each attempt, and keeps its addresses while DNS fails', async () => {
  const scene = new Scene('zk', null);
  assert.deepEqual(await scene.refuse(1), ['zk']);
  scene.dns = THREE;
  assert.deepEqual((await scene.refuse(3)).sort(), THREE);
  const next = ['10.0.0.3', '10.0.0.4'];
  for (const dns of [next, null, 'silent' as const]) {
    scene.dns = dns;
    assert.deepEqual((await scene.refuse(2)).sort(), next);
  }
});

test('one address of each family is one server, and the family that works comes first', async () => {
  assert.deepEqual(await new Scene('zk', ['::1', '127.0.0.1', '::1']).refuse(2), ['zk', 'zk']);
  const scene = new Scene('zk', ['fd00::1', 'fd00::2', ...THREE]);
  assert.match((await scene.refuse(3)).join(' '), /^fd\S+ 10\S+ fd\S+$/);
  await scene.accept();
  scene.client.setReplyDeadline(20_000);
  assert.deepEqual([...new Set(await scene.refuse(9))].sort(), THREE);
});

test('a holder does not stay with the only address of a family', async () => {
  const scene = await new Scene('zk', ['fd00::1', ...THREE]).accept();
  scene.client.setReplyDeadline(20_000);
  assert.deepEqual((await scene.refuse(4)).sort(), [...THREE, 'fd00::1']);
});

test('a name with one of its addresses is not resolved', async () => {
  assert.deepEqual(await new Scene('zk=10.9.9.9').refuse(2), ['10.9.9.9', '10.9.9.9']);
  for (const text of ['zk.a=10.0.0.1:7', 'zk=[fd00::1]:7']) {
    assert.equal(endpointToString(parseConnectString(text).endpoints[0]!), text);
  }
  for (const text of ['=10.0.0.1', 'zk=', 'zk=other:1', 'a=b=::1', 'server.1=zk:2888:3888']) {
    assert.throws(() => parseConnectString(text), { name: 'ConnectStringError' }, text);
  }
});

test('a new client leaves its first server after 3 s, if it knows another', async () => {
  const scene = new Scene('zk');
  for (const ms of [3000, 10_000]) {
    await scene.attempt();
    assert.equal(scene.patienceMs(), ms);
  }
  assert.equal(new Scene('10.0.0.1').patienceMs(), 10_000);
});

test('a silent server gets a third of the time before a deadline, and the next one more', async () => {
  const scene = await new Scene('zk').accept();
  scene.client.setReplyDeadline(13_500);
  scene.ask();
  assert.equal(scene.patienceMs(), 4500);
  await scene.attempt();
  assert.equal(scene.patienceMs(), 3000, 'an attempt to connect');
  await scene.accept();
  scene.ask();
  assert.equal(scene.patienceMs(), 20_000);
});

test('the only server gets two thirds', async () => {
  const scene = await new Scene('10.0.0.1').accept();
  scene.client.setReplyDeadline(13_500);
  scene.ask();
  assert.equal(scene.patienceMs(), 9000);
});

test('a holder tries all servers in 1.5 s, however long its lease is', () => {
  const reconnectDeadline = new ReconnectDeadline();
  for (const count of [1, 3, 5]) {
    reconnectDeadline.setDeadline(600_000, count);
    assert.equal(count * reconnectDeadline.maxDelayMs(0, 0), 1500);
  }
  assert.equal(reconnectDeadline.maxDelayMs(600_000, 0), Infinity);
});

test('a socket gets the last addresses of a name, until DNS says that it is gone', async (t) => {
  const found = [{ address: '10.0.0.1', family: 4 }];
  const gone = { code: 'ENOTFOUND' };
  let answer: unknown[] | null = null;
  t.mock.method(
    dns,
    'lookup',
    (_host: string, _options: object, done: (...all: unknown[]) => void) => {
      if (answer !== null) done(...answer);
    },
  );
  const results = [];
  for (answer of [[null, found], [{ code: 'EAI_AGAIN' }], [gone], [null, found], null]) {
    results.push(await promisify(lookUpOrRecall)('zk.test', { all: true }).catch((it) => it));
  }
  assert.deepEqual(results, [found, found, gone, found, found]);
});

test('a server is not left early while it replies or owes nothing, or without a deadline', async () => {
  const scene = await new Scene('zk').accept();
  const { client, world } = scene;
  client.setReplyDeadline(22_000);
  world.advance(8000);
  for (let count = 0; count < 4; count++) scene.ask();
  for (const { xid } of world.connection.requests()) {
    const bytes = reply({ xid, err: ErrorCode.NONODE });
    for (const part of [bytes.subarray(0, 9), bytes.subarray(9)]) {
      world.advance(1200);
      world.connection.send(part);
    }
  }
  assert.equal(world.connections.length, 1);
  client.setReplyDeadline(null);
  scene.ask();
  assert.equal(scene.patienceMs(), 20_000);
});

test('a close that gets no reply ends with requestTimeoutMs', async () => {
  const world = new ScriptedWorld();
  const client = new OkapiClient({ servers: 'a:1', requestTimeoutMs: 100 }, world.ports);
  client.start();
  world.connection.events.onOpen();
  world.connection.send(connectResponse({ timeOut: 30_000 }));
  const closed = client.close();
  world.advance(100);
  await closed;
  assert.deepEqual([client.state, world.pendingTimerCount], ['closed', 0]);
});

for (const [other, maxMs] of [
  ['10.0.0.1', 100],
  ['good', 400],
] as const) {
  test(`names without an answer of DNS give their turn to ${other}, also at a reconnect`, async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const world = new ScriptedWorld();
      const random = new Random(seed);
      const lookUp = (host: string): Promise<readonly string[]> =>
        new Promise((resolve) => {
          if (host === 'good') world.ports.clock.setTimer(300, () => resolve(['10.0.0.1']));
        });
      const pass = async (ms: number): Promise<void> => {
        for (let left = ms; left > 0; left -= 50) {
          world.advance(50);
          await continuations();
        }
      };
      const ports = { ...world.ports, lookUp, random: () => random.fraction() };
      new OkapiClient({ servers: `slow1,${other},slow2` }, ports).start();
      await pass(maxMs);
      world.connection.events.onOpen();
      world.connection.send(connectResponse({ timeOut: 30_000 }));
      world.connection.events.onClosed('closed');
      await pass(400);
      assert.deepEqual(
        world.connections.map(({ endpoint }) => endpoint.host),
        [other, other],
      );
    }
  });
}
