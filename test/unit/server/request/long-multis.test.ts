/** Multis of ClickHouse above `jute.maxbuffer`, on a standalone server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { writeMultiEnd, writeMultiResultHeader } from '../../../../protocol/multi-codec.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import type { MemoryLevel } from '../../../../server/memory/memory-levels.ts';
import { InProcessServer } from '../../../sim/in-process-server.ts';
import { type NetworkClient, requestFrame } from '../../../sim/network-client.ts';
import { encodeRequest, FLAGS_PATH } from '../../../support/keeper-requests.ts';
import { create, multi } from '../../../vectors/requests.ts';
import { ask, fill, longMulti, SMALL_BUFFER, startWithKey, WITH_KEY } from '../keeper-fixture.ts';

function clickHouseOf(server: InProcessServer): NetworkClient {
  const client = server.session();
  ask(client, { kind: 'getData', path: FLAGS_PATH, watch: false });
  return client;
}

function childCount(server: InProcessServer, path: string): number | undefined {
  return ask(server.session(), { kind: 'getChildren', path, watch: false }).names?.length;
}

function assertAlert(server: InProcessServer, warning: string): void {
  assert.equal(server.log.matching(warning).length, 1);
  assert.equal(server.peer.metrics.longRequestCount.value, 1);
  assert(server.peer.metrics.okapi.longRequestBytes.read(0) > 0);
}

test('it is atomic, fires no alert, and outlasts a crash and the removal of the key', async () => {
  const server = await startWithKey(SMALL_BUFFER);
  const client = clickHouseOf(server);
  const { ops } = longMulti('/a');
  const { results } = ask(client, { kind: 'multi', ops: [...ops, ops[1]!] });
  assert.equal(results?.at(-1)?.err, ErrorCode.NODEEXISTS);
  assert.equal(childCount(server, '/a'), undefined);
  assert.equal(ask(client, longMulti('/a')).results?.length, ops.length);
  const { longRequestCount, okapi } = server.peer.metrics;
  assert.deepEqual([longRequestCount.value, okapi.requestBytes.read(0) < 1000], [0, true]);
  assert.equal(childCount(await server.crashAndRestart({ keeper: null }), '/a'), ops.length - 1);
});

test('it can be as long as max_request_size says, although its transaction is longer', async () => {
  const server = await startWithKey();
  const client = clickHouseOf(server);
  const { data } = ask(client, { kind: 'getData', path: '/keeper/max_request_size', watch: false });
  const node = (bytes: number) => create('/n', { data: 'x'.repeat(bytes), flags: 2 });
  const overhead = requestFrame(multi(OpCode.multi, new Array(68).fill(node(0))), 1).length - 4;
  const ops = [...new Array(67).fill(node(1e6)), node(Number(data) - 67e6 - overhead)];
  assert.equal(client.request(multi(OpCode.multi, ops)).err, ErrorCode.OK);
  assert.equal(childCount(server, '/'), 69);
});

test('a client that has not read the flags has the limit of Apache ZooKeeper', async () => {
  const server = await startWithKey(SMALL_BUFFER);
  const client = server.session();
  client.send(encodeRequest(longMulti('/a')));
  server.advance(1000);
  assert.notEqual(client.ended, undefined);
  assert.equal(childCount(server, '/a'), undefined);
});

test('no znode becomes longer than jute.maxbuffer', async () => {
  const server = await startWithKey(SMALL_BUFFER);
  const { ops } = longMulti('/a', { count: 1, bytes: SMALL_BUFFER.juteMaxBufferBytes });
  assert.equal(ask(clickHouseOf(server), { kind: 'multi', ops }).err, ErrorCode.BADARGUMENTS);
  assertAlert(server, 'one operation of it');
});

test('a multi with too many operations for one turn is refused', async () => {
  const server = await startWithKey();
  const { err } = clickHouseOf(server).request({
    op: OpCode.multi,
    write: (writer) => {
      for (let count = 0; count <= 2 ** 20; count++) {
        writeMultiResultHeader(writer, OpCode.check, ErrorCode.OK);
        writer.writeString('/');
        writer.writeInt(-1);
      }
      writeMultiEnd(writer);
    },
  });
  assert.equal(err, ErrorCode.BADARGUMENTS);
  assertAlert(server, 'more than 1,048,576 operations');
});

test('the next write has the ordinary limit again, and its refusal fires the alert', async () => {
  const server = await startWithKey(SMALL_BUFFER);
  const client = clickHouseOf(server);
  const path = `/${'p'.repeat(30)}`;
  fill(client, path, 1200);
  ask(client, longMulti('/a'));
  assert.equal(ask(client, { kind: 'removeRecursive', path, limit: -1 }).err, ErrorCode.NOTEMPTY);
  assertAlert(server, 'recursive remove rejected');
});

test('a refused read fires the alert', async () => {
  const server = await startWithKey({ multiRead: { maxOps: 1, maxResponseBytes: null } });
  const get = { kind: 'getData', path: '/', watch: false } as const;
  ask(clickHouseOf(server), { kind: 'multiRead', ops: [get, get] });
  assertAlert(server, 'multiRead rejected');
});

for (const [limitedBy, lowWaterBytes, availableBytes] of [
  ['cgroup', null, 500_000],
  ['heap', 1, 20_000],
] as const) {
  test(`it is refused while it does not fit into the ${limitedBy}`, async () => {
    let level: MemoryLevel = { limitedBy, lowWaterBytes, availableBytes, limitBytes: 1 << 30 };
    const memory = {
      totalBytes: 1 << 30,
      levels: async () => [level],
      collectGarbage: () => {
        level = { ...level, availableBytes: 1 << 29 };
      },
    };
    const config = { ...WITH_KEY, ...SMALL_BUFFER, memoryLowWaterBytes: 1 };
    const server = await InProcessServer.start({ config, memory });
    await new Promise(setImmediate);
    const client = clickHouseOf(server);
    assert.equal(ask(client, longMulti('/a')).err, ErrorCode.SYSTEMERROR);
    assertAlert(server, 'too little memory for it');
    server.advance(1000);
    await new Promise(setImmediate);
    assert.equal(ask(client, longMulti('/a')).results?.at(-1)?.err, ErrorCode.OK);
  });
}
