/** Multis of ClickHouse above `jute.maxbuffer`, on a standalone server. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import type { Config } from '../../../../../../config/config-type.ts';
import { LogRateLimiter } from '../../../../../../lib/log-rate-limiter.ts';
import { ErrorCode } from '../../../../../../protocol/error-code.ts';
import { writeMultiEnd, writeMultiResultHeader } from '../../../../../../protocol/multi-codec.ts';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import type { MemoryLevel } from '../../../../../../server/clients/memory/memory-levels.ts';
import type { Request } from '../../../../../../server/clients/request/request.ts';
import { LargeMultis } from '../../../../../../server/clients/request/write/large-multis.ts';
import { InProcessServer } from '../../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../../sim/network-client.ts';
import { requestFrame } from '../../../../../support/frames.ts';
import { encodeRequest, FLAGS_PATH } from '../../../../../support/keeper-requests.ts';
import { create, multi } from '../../../../../support/vectors/requests.ts';
import {
  ask,
  fill,
  largeMulti,
  SMALL_BUFFER,
  startWithKey,
  WITH_KEY,
} from '../../../keeper-fixture.ts';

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
  assert.equal(server.peer.metrics.long_request_count.value, 1);
  assert(server.peer.metrics.longRequestBytes.read(0) > 0);
}

test('it is atomic, fires no alert, and outlasts a crash and the removal of the key', async () => {
  const server = await startWithKey(SMALL_BUFFER);
  const client = clickHouseOf(server);
  const { ops } = largeMulti('/a');
  const { results } = ask(client, { kind: 'multi', ops: [...ops, ops[1]!] });
  assert.equal(results?.at(-1)?.err, ErrorCode.NODEEXISTS);
  assert.equal(childCount(server, '/a'), undefined);
  assert.equal(ask(client, largeMulti('/a')).results?.length, ops.length);
  const { long_request_count, requestBytes } = server.peer.metrics;
  assert.deepEqual([long_request_count.value, requestBytes.read(0) < 1000], [0, true]);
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
  client.send(encodeRequest(largeMulti('/a')));
  server.advance(1000);
  assert.notEqual(client.ended, undefined);
  assert.equal(childCount(server, '/a'), undefined);
});

test('no znode becomes longer than jute.maxbuffer', async () => {
  const server = await startWithKey(SMALL_BUFFER);
  const { ops } = largeMulti('/a', { count: 1, bytes: SMALL_BUFFER.juteMaxBufferBytes });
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
  ask(client, largeMulti('/a'));
  assert.equal(ask(client, { kind: 'removeRecursive', path, limit: -1 }).err, ErrorCode.NOTEMPTY);
  assertAlert(server, 'recursive remove rejected');
});

test('a refused read fires the alert', async () => {
  const server = await startWithKey({ multiRead: { maxOps: 1, maxResponseBytes: null } });
  const get = { kind: 'getData', path: '/', watch: false } as const;
  ask(clickHouseOf(server), { kind: 'multiRead', ops: [get, get] });
  assertAlert(server, 'multiRead rejected');
});

/** Starts a server whose memory is `level`, which the test can change. */
async function startWithMemory(level: MemoryLevel, buffer: Partial<Config> = SMALL_BUFFER) {
  const memory = {
    totalBytes: 1 << 30,
    levels: async () => [{ ...level }],
    collectGarbage: mock.fn(),
  };
  const config = { ...WITH_KEY, ...buffer, memoryLowWaterBytes: 1 };
  const server = await InProcessServer.start({ config, memory });
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 10) {
      server.advance(10);
      await new Promise(setImmediate);
    }
  };
  await pass(10);
  const [client, reader] = [clickHouseOf(server), server.session()];
  const has = (path: string) => ask(reader, { kind: 'getData', path, watch: false }).err === 0;
  return { server, client, has, pass, collections: memory.collectGarbage.mock };
}

for (const [limitedBy, lowWaterBytes, availableBytes] of [
  ['cgroup', null, 500_000],
  ['heap', 1, 20_000],
] as const) {
  test(`it waits for the ${limitedBy} that an earlier one holds, but not forever`, async () => {
    const level = { limitedBy, lowWaterBytes, availableBytes: 1 << 29, limitBytes: 1 << 30 };
    const { server, client, has, pass } = await startWithMemory(level);
    ask(client, largeMulti('/a'));
    for (const [path, shortMs, succeeds] of [
      ['/b', 2000, true],
      ['/c', 5500, false],
      ['/d', 200, false],
    ] as const) {
      level.availableBytes = availableBytes;
      await pass(1000);
      client.send(encodeRequest(largeMulti(path)));
      await pass(shortMs);
      assert.equal(has(path), false);
      level.availableBytes = 1 << 29;
      await pass(2100);
      assert.equal(has(path), succeeds, path);
    }
    assert.equal(server.peer.metrics.long_request_count.value, 2);
  });
}

const CGROUP = { limitedBy: 'cgroup', lowWaterBytes: null, limitBytes: 1 << 30 };

test('two multis do not get the same memory', async () => {
  const { client, has, pass, collections } = await startWithMemory({
    ...CGROUP,
    availableBytes: 25e6,
  });
  for (const [count, path] of ['/a', '/b'].entries()) {
    client.send(encodeRequest(largeMulti(path, { count: 2200 })));
    await pass(300);
    assert.deepEqual([has(path), collections.callCount()], [true, count]);
  }
});

test('the memory is checked also below a large jute.maxbuffer', async () => {
  const level = { ...CGROUP, availableBytes: 10e6 };
  const { server, client, has, pass } = await startWithMemory(level, { juteMaxBufferBytes: 101e6 });
  client.send(encodeRequest(largeMulti('/a', { count: 2200 })));
  await pass(300);
  assert.equal(has('/a'), false);
  assertAlert(server, 'too little memory for it');
});

test('a forwarded multi that commits without the key needs nothing of the members', () => {
  const multis = new LargeMultis({
    maxBufferBytes: 20_000,
    maxTxnBytes: 40_000,
    members: { takeLargeMultis: false },
    memory: null,
    warnings: new LogRateLimiter({ intervalMs: 1 }),
    log: { warn: () => {} },
  });
  const verdicts = [30, 50].map((count) => {
    const buffer = requestFrame(encodeRequest(largeMulti('/a', { count })), 1);
    return multis.admit(
      { type: OpCode.multi, buffer, start: 12, end: buffer.length } as Request,
      0,
    );
  });
  assert.deepEqual(verdicts, [null, { refusal: ErrorCode.BADARGUMENTS }]);
});
