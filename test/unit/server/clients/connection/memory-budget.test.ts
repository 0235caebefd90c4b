/** The memory budget for replies and watch events, on a whole server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../../../config/config.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { TurnBudget } from '../../../../../server/turn-budgets.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import { encodeRequest } from '../../../../support/keeper-requests.ts';
import {
  addWatch,
  create,
  multi,
  read,
  remove,
  setData,
} from '../../../../support/vectors/requests.ts';

const MIB = 1 << 20;
const BUDGET_BYTES = 16 * MIB;
const VALUE_BYTES = 900_000;
const CONFIG = 'dataDir=/data\nclientPort=2181\ntickTime=2000\nmaxClientCnxns=0\n';
/** The values of these znodes have more than twice the size of the budget. */
const NODE_COUNT = 40;

const get = (node: number) => read(OpCode.getData, `/n${node % NODE_COUNT}`);

async function start(nodeCount = NODE_COUNT, lines = '') {
  const { config } = parseConfig(CONFIG + lines, { file: 'zoo.cfg', systemProperties: new Map() });
  const server = await InProcessServer.start({
    config: { ...config, preAllocBytes: 0 },
    memory: { totalBytes: 16 * BUDGET_BYTES, levels: async () => [], collectGarbage: () => {} },
  });
  const session = () => server.session({ timeOutMs: 40_000 });
  const writer = session();
  for (let i = 0; i < nodeCount; i++) {
    writer.request(create(`/n${i}`, { data: 'x'.repeat(VALUE_BYTES) }));
  }
  const metric = (name: string): number => {
    const all = new Map<string, unknown>();
    server.peer.metrics.dump((key, value) => all.set(key, value));
    return Number(all.get(name));
  };
  /** Returns clients that do not read. */
  const stalled = (count: number): NetworkClient[] => {
    const clients = Array.from({ length: count }, session);
    for (const { connection } of clients) connection.stall();
    return clients;
  };
  /** Lets them read, and checks that each gets these replies, and that no memory remains. */
  const serveAll = (clients: readonly NetworkClient[], notes = ['reply 1 0']): void => {
    for (const { connection } of clients) connection.unstall();
    server.settle();
    for (const client of clients) assert.deepEqual(client.takeNotes(), notes);
    assert.equal(metric('slow_reader_disconnect_count'), 0);
    assert.equal(metric('memory_budget_used_bytes'), 0);
  };
  return { server, writer, session, metric, stalled, serveAll };
}

test('a herd shares one reply, and waits for nothing', async () => {
  const { server, metric, stalled, serveAll } = await start(1);
  const herd = stalled(50);
  for (const client of herd) client.send(get(0));
  server.advance(10_000);
  assert.ok(metric('memory_budget_used_bytes') < MIB);
  assert.equal(metric('backpressured_connections'), 0);
  serveAll(herd);
});

test('a shared reply shows each change, and only to clients that may read it', async () => {
  const { writer, session } = await start(0);
  const value = (letter: string) => ({ data: letter.repeat(200_000) });
  const letterOf = (path: string) =>
    writer.request(read(OpCode.getData, path)).body.readString()?.[0];
  // Both have the same Stat.
  writer.request(multi(OpCode.multi, [create('/a', value('a')), create('/b', value('b'))]));
  assert.deepEqual(['/a', '/a', '/b'].map(letterOf), ['a', 'a', 'b']);
  writer.request(setData('/b', value('c').data));
  assert.equal(letterOf('/b'), 'c');
  const acl = [{ perms: 31, id: { scheme: 'digest', id: 'a:b' } }];
  writer.request(multi(OpCode.multi, [remove('/b'), create('/b', { ...value('d'), acl })]));
  assert.equal(session().request(read(OpCode.getData, '/b')).err, ErrorCode.NOAUTH);

  const child = (letter: string) => `/a/${letter.repeat(200_000)}`;
  const listed = (op: number) => {
    const { body } = writer.request(read(op, '/a'));
    return [body.readInt(), body.readString()?.[0], body.remaining];
  };
  writer.request(create(child('x')));
  assert.equal(letterOf('/a'), 'a');
  assert.deepEqual(listed(OpCode.getChildren), [1, 'x', 0]);
  assert.deepEqual(listed(OpCode.getChildren2), [1, 'x', 68]);
  writer.request(multi(OpCode.multi, [remove(child('x')), create(child('y'))]));
  assert.deepEqual(listed(OpCode.getChildren2), [1, 'y', 68]);
});

for (const [name, requests] of [
  ['getData', (i: number) => [get(i)]],
  ['multiRead', (i: number) => [multi(OpCode.multiRead, [get(i), get(i + 1)])]],
  ['getData behind a write', (i: number) => [setData('/', null), get(i)]],
] as const) {
  test(`different long replies to ${name} wait for the budget, and short ones pass`, async () => {
    const { server, writer, metric, stalled, serveAll } = await start();
    const herd = stalled(NODE_COUNT);
    server.isDiskHeld = true;
    for (const [i, client] of herd.entries()) client.sendTogether(requests(i));
    server.settle();
    server.isDiskHeld = false;
    server.advance(1000);
    const usedBytes = metric('memory_budget_used_bytes');
    assert.ok(usedBytes > BUDGET_BYTES / 2 && usedBytes < BUDGET_BYTES + 2 * MIB, `${usedBytes}`);
    assert.ok(metric('backpressured_connections') > 20);
    assert.equal(writer.request(read(OpCode.getChildren, '/')).err, 0);
    assert.equal(writer.request(setData('/', 'short')).err, 0);
    writer.ping();
    server.settle();
    assert.equal(writer.take().length, 1);
    serveAll(
      herd,
      requests(0).map((_, i) => `reply ${i + 1} 0`),
    );
  });
}

test('the lists of ClickHouse wait for the budget before they take steps', async () => {
  const { server, writer, metric, stalled, serveAll } = await start(0, 'clickhouse.enabled=true');
  for (let at = 0; at <= TurnBudget.LONG_LIST_CHILDREN; at += 5000) {
    const names = Array.from({ length: 5000 }, (_, i) => `/${at + i}`.padEnd(30, 'x'));
    writer.request(
      multi(
        OpCode.multi,
        names.map((name) => create(name)),
      ),
    );
  }
  const herd = stalled(12);
  for (const client of herd) client.send(read(OpCode.getChildren2, '/'));
  server.advance(1000);
  assert.ok(metric('memory_budget_used_bytes') < BUDGET_BYTES + 2 * MIB);
  assert.ok(metric('backpressured_connections') > 0);
  serveAll(herd);
});

test('a turn writes only so many long replies, even if all clients read', async () => {
  const { server, session, metric, serveAll } = await start(1);
  const herd = Array.from({ length: 30 }, session);
  for (const client of herd) {
    client.connection.receiveAtOnce(() => {});
    client.send(get(0));
  }
  let bytes = metric('response_bytes');
  while (server.turn()) {
    assert.ok(metric('response_bytes') - bytes < 2 * (TurnBudget.LONG_REPLY_BYTES + MIB));
    bytes = metric('response_bytes');
  }
  serveAll(herd);
});

test('clients that do not read lose the budget to one that does, however many wait', async () => {
  const { server, session, metric, stalled } = await start();
  const reader = session();
  const deaf = stalled(300);
  for (const [i, client] of deaf.entries()) client.send(get(i));
  server.settle();
  reader.send(get(7));
  server.advance(3000);
  assert.deepEqual(reader.takeNotes(), ['reply 1 0']);
  assert.ok(metric('slow_reader_disconnect_count') > 0);
  assert.ok(metric('memory_budget_used_bytes') < BUDGET_BYTES + 2 * MIB);
  for (const { connection } of deaf) connection.reset();
  server.settle();
  assert.equal(metric('memory_budget_used_bytes'), 0);
});

test('readers that a slow link starves keep their replies while others receive', async () => {
  const { server, stalled, serveAll } = await start();
  const herd = stalled(NODE_COUNT);
  for (const [i, client] of herd.entries()) client.send(get(i));
  for (const { connection } of herd.slice(0, 8)) {
    server.advance(1000);
    connection.unstall();
    connection.step();
    connection.stall();
  }
  serveAll(herd);
});

test('clients that pause keep their replies while nobody waits', async () => {
  const { server, stalled, serveAll } = await start(12);
  const paused = stalled(12);
  for (const [i, client] of paused.entries()) client.send(get(i));
  server.advance(20_000);
  serveAll(paused);
});

test('replies to clients that have closed their side count until they are sent', async () => {
  const { server, session, metric, stalled } = await start();
  for (const [i, client] of stalled(NODE_COUNT).entries()) {
    client.send(get(i));
    server.settle();
    if (metric('backpressured_connections') > 0) break;
    client.connection.finish();
    server.settle();
  }
  assert.ok(metric('memory_budget_used_bytes') > BUDGET_BYTES / 2);
  const reader = session();
  reader.send(get(0));
  server.advance(3000);
  assert.deepEqual(reader.takeNotes(), ['reply 1 0']);
});

test('a reply that is longer than all limits passes, and does not hold up others', async () => {
  const { server, writer, stalled, serveAll } = await start();
  const clients = stalled(1);
  const all = Array.from({ length: NODE_COUNT }, (_, i) => get(i));
  clients[0]!.send(multi(OpCode.multiRead, all));
  server.advance(10_000);
  assert.equal(writer.request(get(0)).err, 0);
  serveAll(clients);
});

test('events for silent watchers take about their own size', async () => {
  const { server, writer, session, metric, serveAll } = await start(0);
  const paths = ['/a', '/b', '/c'].map((path) => path.padEnd(61, 'x'));
  const watchers = paths.map((path) => {
    writer.request(create(path));
    const watcher = session();
    watcher.request(addWatch(path, 0));
    watcher.connection.stall();
    return watcher;
  });
  const count = 1500;
  const changes = paths.map((path) => setData(path, null));
  for (let i = 0; i < count; i++) writer.request(multi(OpCode.multi, changes));
  const eventBytes = watchers.length * count * 93;
  const usedBytes = metric('memory_budget_used_bytes');
  assert.ok(usedBytes > eventBytes && usedBytes < 1.5 * eventBytes, `${usedBytes}`);
  for (const watcher of watchers) {
    watcher.connection.unstall();
    server.settle();
    assert.equal(watcher.take().length, count);
  }
  serveAll([]);
});

test('two short events for each of many clients take little memory', async () => {
  const { server, writer, metric, stalled } = await start(0);
  const paths = ['/a', '/b', '/c'];
  for (const path of paths) writer.request(create(path));
  writer.request(addWatch('/b', 0));
  const herd = stalled(300);
  for (const client of herd) {
    client.connection.unstall();
    client.sendTogether([addWatch('/a', 0), addWatch('/c', 0)]);
  }
  server.settle();
  for (const { connection } of herd) connection.stall();
  writer.send(
    multi(
      OpCode.multi,
      paths.map((path) => setData(path, null)),
    ),
  );
  server.settle();
  assert.equal(metric('memory_budget_used_bytes'), herd.length * 1024);
});

test('a list that is expected to be very long disconnects nobody', async () => {
  const { server, writer, session, serveAll } = await start(0, 'clickhouse.enabled=true');
  writer.request(multi(OpCode.multi, [create('/p'), create('/p/child')]));
  const list = { kind: 'listRecursive', path: '/p', limit: -1 } as const;
  const clients = [session(), session(), session()];
  for (const client of clients.slice(1)) {
    client.send(encodeRequest({ kind: 'multiRead', ops: new Array(5000).fill(list) }));
  }
  server.turn();
  clients[0]!.send(read(OpCode.exists, '/'));
  serveAll(clients);
});

test('multiReads of what a pending write creates are not all answered at once', async () => {
  const { session, serveAll } = await start(0);
  const client = session();
  const reads = new Array(NODE_COUNT).fill(multi(OpCode.multiRead, [get(0)]));
  const xids = client.sendTogether([create('/n0', { data: 'x'.repeat(VALUE_BYTES) }), ...reads]);
  serveAll(
    [client],
    xids.map((xid) => `reply ${xid} 0`),
  );
});

test('a client that closes its session gets its replies while the budget is tight', async () => {
  const { server, writer, session, stalled } = await start(10);
  writer.request(create('/medium', { data: 'x'.repeat(20_000) }));
  for (const [i, client] of stalled(10).entries()) client.send(get(i));
  const client = session();
  const requests = [setData('/', null), read(OpCode.getData, '/medium')];
  client.sendTogether([...requests, { op: OpCode.closeSession }]);
  server.settle();
  assert.deepEqual([client.take().length, client.ended], [3, 'closed']);
});

test('a slow reader that has advanced has longer before it counts as stalled', async () => {
  const { server, writer, session } = await start(0);
  const path = '/'.padEnd(100_000, 'x');
  writer.request(create(path));
  const watcher = session();
  watcher.request(addWatch(path, 0));
  watcher.connection.stall();
  for (let i = 0; i < 60; i++) writer.request(setData(path, null));
  server.advance(1000);
  watcher.connection.unstall();
  watcher.connection.step();
  watcher.connection.stall();
  server.advance(9000);
  assert.equal(watcher.ended, undefined);
  server.advance(2000);
  assert.equal(watcher.ended, 'reset');
});

test('one silent watcher may keep a quarter of the budget, and no more', async () => {
  const { server, writer, session } = await start(0);
  const path = '/'.padEnd(100_000, 'x');
  writer.request(create(path));
  const watcher = session();
  watcher.request(addWatch(path, 0));
  watcher.connection.stall();
  for (const [count, ended] of [
    [40, undefined],
    [5, 'reset'],
  ] as const) {
    for (let i = 0; i < count; i++) writer.request(setData(path, null));
    server.advance(3000);
    assert.equal(watcher.ended, ended);
  }
});

test('a client that is not read keeps its session while it receives', async () => {
  const { server, metric } = await start(1);
  const client = server.session({ timeOutMs: 4000 });
  client.connection.stall();
  client.sendTogether(Array.from({ length: 8 }, () => get(0)));
  for (let i = 0; i < 12; i++) {
    server.advance(1000);
    client.connection.unstall();
    client.connection.step();
    client.connection.stall();
  }
  client.connection.unstall();
  server.settle();
  assert.equal(client.take().length, 8);
  assert.equal(metric('slow_reader_disconnect_count'), 0);
});
