/** Multis with thousands of operations, which are prepared in steps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import {
  create,
  multi,
  type Operation,
  onPath,
  read,
  setData,
} from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

const COUNT = 3000;
const CLOSE = { op: OpCode.closeSession };
const EXISTS = read(OpCode.exists, '/');

function creates(count = COUNT, options = {}): Operation[] {
  return Array.from({ length: count }, (_, i) => create(`/p/node-${i}`, options));
}

function largeMulti(last: readonly Operation[] = []): Operation {
  return multi(OpCode.multi, [...creates(), ...last]);
}

type Fixture = {
  readonly server: InProcessServer;
  readonly writer: NetworkClient;
  readonly other: NetworkClient;
};

async function start(): Promise<Fixture> {
  const server = await InProcessServer.start();
  const [writer, other] = [server.session(), server.session()];
  other.request(create('/p'));
  return { server, writer, other };
}

function childCount(client: NetworkClient): number {
  return client.request(onPath(OpCode.getAllChildrenNumber, '/p')).body.readInt();
}

function takeErrors(client: NetworkClient): number[] {
  return client
    .take()
    .map((frame) => (frame.kind === 'reply' ? frame.err : assert.fail(frame.kind)));
}

test('reads are answered while a large multi is prepared, and writes after it', async () => {
  const { server, writer, other } = await start();
  writer.send(largeMulti());
  server.turn();
  let readCount = 0;
  other.send(EXISTS);
  while (writer.take().length === 0) {
    if (takeErrors(other).length > 0) {
      readCount += 1;
      other.send(EXISTS);
    }
    assert(server.turn(), 'the multi gets a reply');
  }
  // Each step reads and prepares 500 operations; a read takes two turns.
  assert(readCount >= COUNT / 500 / 2, `${readCount} reads`);
  server.settle();
  other.take();

  writer.send(
    multi(
      OpCode.multi,
      Array.from({ length: COUNT }, () => setData('/p', 'x')),
    ),
  );
  server.turn();
  other.send(setData('/p', 'y', COUNT));
  other.send(create('/after'));
  server.settle();
  assert.deepEqual(takeErrors(other), [ErrorCode.OK, ErrorCode.OK]);
  assert.equal(childCount(other), COUNT);
});

test('a client sees all of a large multi or nothing, and its watch event first', async () => {
  const { server, writer, other } = await start();
  other.request(read(OpCode.exists, '/p/node-0', true));
  writer.send(largeMulti());
  const seen: (number | string)[] = [];
  while (seen.at(-1) !== COUNT) {
    assert(seen.length < COUNT, 'the multi is applied');
    other.send(onPath(OpCode.getAllChildrenNumber, '/p'));
    server.turn();
    for (const frame of other.take()) {
      seen.push(frame.kind === 'reply' ? frame.body.readInt() : frame.kind);
    }
  }
  assert.deepEqual([...new Set(seen)], [0, 'event', COUNT]);
  assert(seen.lastIndexOf(0) < seen.indexOf('event'));
});

test('a large multi with an error changes nothing, and later writes do not see it', async () => {
  const { server, writer, other } = await start();
  writer.send(largeMulti([create('/none/child')]));
  server.turn();
  other.send(create('/p/node-0'));
  server.settle();
  assert.deepEqual(takeErrors(other), [ErrorCode.OK]);
  assert.equal(childCount(other), 1);
  // Recovery compares the digests in the log with the tree.
  const again = await server.crashAndRestart();
  assert.equal(childCount(again.session()), 1);
  assert.equal(again.log.lines.filter(({ level }) => level !== 'info').length, 0);
});

test('a session that ends during its large multi is closed after it', async () => {
  const { server, writer, other } = await start();
  writer.sendTogether([multi(OpCode.multi, creates(COUNT, { flags: 1 })), CLOSE]);
  server.turn();
  server.turn();
  writer.connection.reset();
  server.settle();
  assert.equal(childCount(other), 0);
  assert.equal(server.peer.replica.database.tree.ephemeralCount, 0);
});

for (const [name, isNumbered] of [
  ['that numbers its requests', true],
  ['that expects its requests back in order', false],
] as const) {
  test(`a large multi over a learner ${name} keeps the order of its requests`, async () => {
    const script = await EnsembleScript.start();
    const sid = script.inMode('follower');
    const requestIds = script.ensemble.member(sid).peer?.shared.requestIds;
    let lastXid = 0;
    // Apache's servers forward the xids of their clients.
    if (!isNumbered && requestIds !== undefined) requestIds.next = () => ++lastXid;
    const [writer, other] = [await script.session(sid), await script.session(sid)];
    assert.equal(await writer.errorOf(create('/p')), ErrorCode.OK);
    writer.received.length = 0;
    writer.send(largeMulti());
    other.send(create('/a'));
    other.send(onPath(OpCode.sync, '/'));
    other.send(create('/b'));
    writer.send(CLOSE);
    await script.until(() => writer.received.length === 2 && other.received.length === 3);
    const errors = [...writer.received, ...other.received].map((frame) =>
      frame.kind === 'reply' ? frame.err : null,
    );
    assert.deepEqual(errors, [0, 0, 0, 0, 0]);
    await script.run(100);
    for (const { peer } of script.ensemble.members) {
      assert.equal(peer?.replica.database.tree.find('/p/node-2999') !== -1, true);
      assert.equal(peer?.metrics.digest_mismatches_count.value, 0);
    }
  });
}

test('a leader commits large multis that are acknowledged together one in each turn', async (t) => {
  const multiCount = 6;
  const script = await EnsembleScript.start();
  const leader = script.ensemble.member(script.inMode('leader'));
  const { tree } = leader.peer!.replica.database;
  const writer = await script.session(leader.sid);
  assert.equal(await writer.errorOf(create('/p')), ErrorCode.OK);
  const versions = new Set<number>();
  const { endTurn } = SimClock.prototype;
  t.mock.method(SimClock.prototype, 'endTurn', function (this: SimClock) {
    versions.add(tree.statPersisted(tree.find('/p')).version / COUNT);
    return endTurn.call(this);
  });
  // The multis arrive while the disks are busy with this write, so that they share the next sync.
  for (const member of script.ensemble.members) member.diskMs = [500, 500];
  writer.send(create('/first'));
  const changes = Array.from({ length: COUNT }, () => setData('/p', 'x'));
  for (let i = 0; i < multiCount; i++) writer.send(multi(OpCode.multi, changes));
  await script.until(() => writer.received.length === 1 + multiCount);
  assert.deepEqual([...versions], [0, 1, 2, 3, 4, 5, 6]);
});
