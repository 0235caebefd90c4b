/** Lists of ClickHouse that take several turns. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import { EventType } from '../../../../../../protocol/watch-event.ts';
import { TurnBudget } from '../../../../../../server/turn-budgets.ts';
import { noteOf, type Received } from '../../../../../sim/network-client.ts';
import {
  decodeOutcome,
  encodeRequest,
  FLAGS_PATH,
  type KeeperRequest,
} from '../../../../../support/keeper-requests.ts';
import { create, multi, read, remove, setData } from '../../../../../support/vectors/requests.ts';
import { ask, fill, startWithKey } from '../../../keeper-fixture.ts';

const COUNT = 12_000;
const DETAILS = {
  kind: 'listWithStatAndData',
  path: '/p',
  watch: true,
  filter: 'all',
  withStat: true,
  withData: true,
} as const;

async function start(config = {}) {
  const server = await startWithKey(config);
  const [reader, other] = [server.session(), server.session()];
  return { server, reader, other, names: fill(other, '/p', COUNT, 'old') };
}

function outcomeOf(request: KeeperRequest, frame: Received | undefined) {
  assert(frame?.kind === 'reply');
  return decodeOutcome(request, frame.err, frame.body);
}

const gets = Array.from(
  { length: COUNT },
  (_, i) => ({ kind: 'getData', path: `/p/n${i}`, watch: i === COUNT - 1 }) as const,
);
const last = `/p/n${COUNT - 1}`;

for (const [request, event] of [
  [DETAILS, `event ${EventType.NodeChildrenChanged} /p`],
  [
    { kind: 'filteredList', path: '/p', watch: true, filter: 'persistent' },
    `event ${EventType.NodeChildrenChanged} /p`,
  ],
  [{ kind: 'listRecursive', path: '/p', limit: -1 }, null],
  [
    { kind: 'multiRead', ops: [...gets, { kind: 'exists', path: '/p/new', watch: false }] },
    `event ${EventType.NodeDeleted} ${last}`,
  ],
] satisfies [KeeperRequest, string | null][]) {
  test(`a long ${request.kind} shows one moment, while others write; its watch reports them after the reply`, async () => {
    const { server, reader, other } = await start();
    const expected = ask(server.session(), request);
    const [xid, next] = reader.sendTogether([
      encodeRequest(request),
      read(OpCode.exists, '/p/new'),
    ]);
    other.send(
      multi(OpCode.multi, [remove(last), create('/p/new'), setData(`/p/n${COUNT - 2}`, 'new')]),
    );
    while (other.take().length === 0) assert(server.turn());
    assert.deepEqual(reader.take(), [], 'the write is answered first');
    server.settle();
    const frames = reader.take();
    assert.deepEqual(frames.map(noteOf), [
      `reply ${xid} 0`,
      ...(event === null ? [] : [event]),
      `reply ${next} 0`,
    ]);
    assert.deepEqual(outcomeOf(request, frames[0]), expected);
  });
}

test('getChildren2, by which ClickHouse lists all children, takes steps too', async () => {
  const server = await startWithKey({ multiRead: { maxOps: null, maxResponseBytes: 1000 } });
  const [reader, other] = [server.session(), server.session()];
  const names = fill(other, '/p', TurnBudget.LONG_LIST_CHILDREN + 1);
  const request = { kind: 'getChildren2', path: '/p', watch: true } as const;
  reader.send(encodeRequest(request));
  other.send(remove(`/p/${names.at(-1)}`));
  while (other.take().length === 0) assert(server.turn());
  assert.deepEqual(reader.take(), [], 'the write is answered first');
  server.settle();
  const [reply, event] = reader.take();
  assert.deepEqual(outcomeOf(request, reply).names, names);
  assert.equal(event?.kind, 'event');
});

test('long lists between the writes of their own session each show the writes before them', async () => {
  const { server, reader } = await start();
  const list = { ...DETAILS, watch: false };
  const xids = reader.sendTogether(
    ['a', 'b', 'c'].flatMap((data) => [
      setData(last, data),
      encodeRequest(list),
      encodeRequest(list),
    ]),
  );
  server.settle();
  const frames = reader.take();
  assert.deepEqual(
    frames.map(noteOf),
    xids.map((xid) => `reply ${xid} 0`),
  );
  const values = frames.filter((_, i) => i % 3 > 0).map((it) => outcomeOf(list, it).values?.at(-1));
  assert.deepEqual(values, ['a', 'a', 'b', 'b', 'c', 'c']);
});

test('a list that fails at its last child takes nothing from the other results of a multiRead', async () => {
  const { reader, other, names } = await start();
  other.request(create('/p/secret', { acl: [{ perms: 31, id: { scheme: 'digest', id: 'a:b' } }] }));
  const all = { kind: 'filteredList', path: '/p', watch: false, filter: 'all' } as const;
  const { results = [] } = ask(reader, { kind: 'multiRead', ops: [all, DETAILS, all] });
  const listed = [...names, 'secret'];
  assert.deepEqual(
    results.map((it) => it.names ?? it.err),
    [listed, ErrorCode.NOAUTH, listed],
  );
});

test('multiRead.maxResponseBytes rejects a list with a warning, unless it equals getChildren2', async () => {
  const { server, reader, names } = await start({
    multiRead: { maxOps: null, maxResponseBytes: 100_000 },
  });
  const all = { kind: 'filteredList', path: '/p', watch: false, filter: 'all' } as const;
  for (const request of [
    DETAILS,
    { kind: 'listRecursive', path: '/', limit: -1 },
    { kind: 'multiRead', ops: [all] },
  ] as const) {
    assert.deepEqual(ask(reader, request), { err: ErrorCode.BADARGUMENTS });
  }
  assert.deepEqual(
    server.log.matching('multiRead.maxResponseBytes').map(({ fields }) => fields['path']),
    ['/p'],
  );
  assert.deepEqual(ask(reader, all).names, names);
});

test('a client that does not read a long list delays nobody, and its session ends in time', async () => {
  const { server, other } = await start();
  const reader = server.session({ timeOutMs: 10_000 });
  reader.request(create('/lock', { flags: 1 }));
  reader.connection.stall();
  reader.send(encodeRequest(DETAILS));
  server.settle();
  assert.equal(ask(other, DETAILS).names?.length, COUNT);
  server.advance(13_000);
  assert.equal(server.session().request(read(OpCode.exists, '/lock')).err, ErrorCode.NONODE);
  // The server has ended the transport, which limits the time for the unsent bytes.
  reader.connection.unstall();
  server.settle();
  assert.equal(reader.connection.isOver, true);
});

test('a client that is disconnected for not reading a long list gets no new timeout', async () => {
  const { server } = await start();
  const reader = server.session({ timeOutMs: 10_000 });
  reader.request(create('/lock', { flags: 1 }));
  reader.connection.stall();
  // The second list is not written while the first is unsent.
  const list = encodeRequest({ kind: 'listRecursive', path: '/p', limit: -1 });
  reader.sendTogether([list, list]);
  server.advance(8000);
  const { replies } = [...server.peer.clients.connections].at(-1)!;
  assert.ok(replies.output.hasStreamedReply);
  replies.disconnectSlowReader();
  server.advance(5000);
  assert.equal(server.session().request(read(OpCode.exists, '/lock')).err, ErrorCode.NONODE);
});

test('a close waits for the long lists before it', async () => {
  const { server, reader } = await start();
  const list = encodeRequest(DETAILS);
  const xids = reader.sendTogether([create('/a'), list, list, { op: OpCode.closeSession }]);
  server.settle();
  assert.deepEqual(
    reader.takeNotes(),
    xids.map((xid) => `reply ${xid} 0`),
  );
  assert.notEqual(reader.ended, undefined);
});

test('a closeSession of any length ends its session', async () => {
  const { server, reader, other } = await start({
    juteMaxBufferBytes: 50_000,
    juteMaxBufferExtraBytes: 1024,
  });
  ask(reader, { kind: 'getData', path: FLAGS_PATH, watch: false });
  reader.request(create('/lock', { flags: 1 }));
  reader.send({
    op: OpCode.closeSession,
    write: (writer) => writer.writeBytes(Buffer.alloc(60_000)),
  });
  server.settle();
  assert.equal(other.request(read(OpCode.exists, '/lock')).err, ErrorCode.NONODE);
});

test('above jute.maxbuffer, ClickHouse can read; a write fails, and the connection stays', async () => {
  const { server, reader, other } = await start({ juteMaxBufferBytes: 50_000 });
  const long = { kind: 'multiRead', ops: gets } as const;
  ask(reader, { kind: 'getData', path: FLAGS_PATH, watch: false });
  assert.equal(ask(reader, long).results?.length, COUNT);
  assert.equal(reader.request(setData('/p', 'x'.repeat(50_000))).err, ErrorCode.BADARGUMENTS);
  assert.equal(server.log.matching('longer than jute.maxbuffer')[0]?.fields['path'], '/p');
  assert.equal(ask(reader, { kind: 'getData', path: '/p', watch: false }).data, '');

  other.send(encodeRequest(long));
  server.advance(1000);
  assert.notEqual(other.ended, undefined, 'other clients have the limit of Apache ZooKeeper');
});

test('a failed read has the form of Keeper for its clients, and that of Apache for others', async () => {
  const server = await startWithKey();
  const client = server.session();
  const resultOf = (op: number): number[] => {
    const { body } = client.request(multi(OpCode.multiRead, [read(op, '/none')]));
    return [body.readInt(), body.remaining];
  };
  // After the type: done and err, perhaps err again, and the last header.
  assert.deepEqual(resultOf(OpCode.getData), [OpCode.error, 5 + 4 + 9]);
  assert.deepEqual(resultOf(OpCode.exists), [OpCode.exists, 5 + 9]);
  client.request(read(OpCode.getData, FLAGS_PATH));
  assert.deepEqual(resultOf(OpCode.getData), [OpCode.getData, 5 + 9]);
});
