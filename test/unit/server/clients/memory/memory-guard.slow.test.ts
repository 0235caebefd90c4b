import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { LiveHeap } from '../../../../../server/clients/memory/live-heap.ts';
import {
  defaultLowWaterBytes,
  MemoryGuard,
} from '../../../../../server/clients/memory/memory-guard.ts';
import type {
  MemoryLevel,
  MemorySource,
} from '../../../../../server/clients/memory/memory-levels.ts';
import { ServerMetrics } from '../../../../../server/metrics/server-metrics.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { create, read, remove, setData } from '../../../../support/vectors/requests.ts';
import { ask, fill, WITH_KEY } from '../../keeper-fixture.ts';

const MIB = 1 << 20;
const DATA = 'x'.repeat(100_000);

/** A machine whose memory is used only by the tree and by what a test adds. */
class Memory implements MemorySource {
  readonly totalBytes = 1000 * MIB;
  readonly limitBytes: number;
  othersBytes = 0;
  readonly heap: LiveHeap = new LiveHeap();
  heapBytes = 0;
  garbageBytes = 0;
  collectedCount = 0;
  isUnreadable = false;
  #treeBytes: () => number = () => 0;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  /** Starts a server on this machine. */
  async start(memoryLowWaterBytes: number | null, more = {}): Promise<InProcessServer> {
    const server = await InProcessServer.start({
      memory: this,
      config: { memoryLowWaterBytes, ...more },
    });
    this.#treeBytes = () => server.peer.replica.database.tree.memory.arenaReservedBytes;
    return server;
  }

  collectGarbage(): void {
    this.collectedCount += 1;
    this.garbageBytes = 0;
  }

  async levels(): Promise<readonly MemoryLevel[]> {
    if (this.isUnreadable) throw new Error('EIO');
    const { limitBytes } = this;
    const availableBytes = Math.max(
      0,
      limitBytes - this.othersBytes - this.garbageBytes - this.#treeBytes(),
    );
    return [
      { limitedBy: 'machine', limitBytes: 2 ** 40, availableBytes: 2 ** 39, lowWaterBytes: null },
      { limitedBy: 'cgroup /g', limitBytes, availableBytes, lowWaterBytes: null },
      this.heap.level(100 * MIB, this.heapBytes),
    ];
  }
}

/** Advances the clock and completes the requests for the memory levels. */
async function pass(server: InProcessServer, ms: number): Promise<void> {
  for (let left = ms; left >= 0; left -= 1000) {
    server.advance(Math.min(left, 1000));
    await new Promise(setImmediate);
  }
}

const REFUSED = -1;

test('a server rejects only growth when memory is low', async () => {
  const memory = new Memory(32 * MIB);
  const server = await memory.start(8 * MIB);
  await pass(server, 1000);
  const client = server.session({ timeOutMs: 40_000 });
  let count = 0;
  // There is no reading in between: the tree itself reports its growth.
  for (; client.request(create(`/n${count}`, { data: DATA })).err === 0; count++) {}
  const { tree } = server.peer.replica.database;
  ok(count > 150, `${count} nodes`);
  ok(tree.memory.arenaReservedBytes <= 26 * MIB, `${tree.memory.arenaReservedBytes} bytes`);
  await pass(server, 0);
  const [line] = server.log.matching('memory is almost full');
  equal(line?.fields['limitedBy'], 'cgroup /g');

  equal(client.request(create('/n', { data: '' })).err, REFUSED);
  equal(client.request(setData('/n0', `${DATA}x`)).err, REFUSED);
  equal(client.request(setData('/n0', DATA)).err, 0);
  equal(client.request(setData('/n1', '')).err, 0);
  equal(client.request(read(OpCode.getData, '/n0')).err, 0);
  equal(client.request(create('/n0', { data: DATA })).err, -110, 'NODEEXISTS as ever');
  equal(client.request(remove('/n2')).err, 0);
  server.session().request(read(OpCode.getData, '/n0'));
  equal(server.peer.metrics.memory_low_refused_count.value, 3);

  for (let id = 3; id < 60; id++) client.request(remove(`/n${id}`));
  await pass(server, 1000);
  equal(server.log.matching('enough memory is available again').length, 1);
  equal(client.request(create('/again', { data: DATA })).err, 0);
  equal(server.log.matching('memory is almost full').length, 1);
});

test('a server rejects growth while other processes leave too little memory', async () => {
  const memory = new Memory(64 * MIB);
  const server = await memory.start(8 * MIB);
  const client = server.session({ timeOutMs: 40_000 });
  memory.othersBytes = 60 * MIB;
  await pass(server, 1000);
  equal(client.request(create('/a')).err, REFUSED);
  memory.isUnreadable = true;
  await pass(server, 5000);
  equal(client.request(create('/a')).err, REFUSED, 'what was known last still counts');
  equal(server.log.matching('cannot read how much memory').length, 1);
  memory.isUnreadable = false;
  memory.othersBytes = 0;
  await pass(server, 1000);
  equal(client.request(create('/a')).err, 0);
});

test('a restore gets no room for its tree from memory that cannot be read', async () => {
  const source = new Memory(200 * MIB);
  const { clock, log, peer } = await source.start(null);
  const tree = () => peer.replica.database.tree;
  const ports = { source, clock, log, metrics: new ServerMetrics(), tree, releaseCaches: () => 0 };
  const guard = new MemoryGuard({ lowWaterBytes: 8 * MIB }, { ...ports, service: () => null });
  equal(await guard.limitOfSecondTree(), null);
  source.isUnreadable = true;
  await rejects(guard.limitOfSecondTree(), /EIO/);
});

test('with low memory, ClickHouse can remove and read, but neither create nor get a very long list', async () => {
  const memory = new Memory(300 * MIB);
  const server = await memory.start(8 * MIB, { ...WITH_KEY, juteMaxBufferBytes: 32 * MIB });
  const client = server.session({ timeOutMs: 40_000 });
  fill(client, '/a', 300, DATA);
  memory.othersBytes = 300 * MIB;
  await pass(server, 1000);
  const list = {
    kind: 'listWithStatAndData',
    path: '/a',
    watch: false,
    filter: 'all',
    withStat: true,
  } as const;
  const requests = [
    { ...list, withData: true },
    { ...list, withData: false },
    { kind: 'createIfNotExists', path: '/b', data: '' },
    { kind: 'createIfNotExists', path: '/a', data: '' },
    { kind: 'removeRecursive', path: '/a', limit: -1 },
  ] as const;
  deepEqual(
    requests.map((it) => ask(client, it).err),
    [REFUSED, 0, REFUSED, 0, 0],
  );
  equal(server.log.matching('too little memory').length, 1);
});

test('a server collects garbage before it rejects growth', async () => {
  const memory = new Memory(64 * MIB);
  const server = await memory.start(8 * MIB);
  const client = server.session({ timeOutMs: 600_000 });
  memory.garbageBytes = 60 * MIB;
  await pass(server, 1000);
  equal(client.request(create('/a')).err, 0);
  memory.othersBytes = 60 * MIB;
  await pass(server, 5000);
  equal(client.request(create('/b')).err, REFUSED);
  equal(memory.collectedCount, 1, 'and not all the time');
});

test('a server rejects growth before the heap of Node.js is full, whatever low-water mark is configured', async () => {
  const memory = new Memory(2000 * MIB);
  // More than the size of the heap.
  const server = await memory.start(200 * MIB);
  const client = server.session({ timeOutMs: 600_000 });
  memory.heapBytes = 79 * MIB;
  await pass(server, 20_000);
  equal(client.request(create('/a')).err, 0);
  memory.heapBytes = 81 * MIB;
  await pass(server, 5000);
  equal(client.request(create('/b')).err, 0, 'it may be garbage');
  await pass(server, 10_000);
  equal(client.request(create('/c')).err, REFUSED);
  const [line] = server.log.matching('memory is almost full');
  equal(line?.fields['limitedBy'], 'heap of Node.js (--max-old-space-size)');
});

test('a server never rejects growth for low memory when the low-water mark is 0', async () => {
  const memory = new Memory(4 * MIB);
  const server = await memory.start(0);
  const client = server.session({ timeOutMs: 40_000 });
  for (let id = 0; id < 60; id++) equal(client.request(create(`/n${id}`, { data: DATA })).err, 0);
  await pass(server, 1000);
  equal(client.request(create('/a')).err, 0);
});

test('a server does not read its memory when it is stopped', async () => {
  const memory = new Memory(4 * MIB);
  const server = await memory.start(MIB);
  await server.stop();
  memory.othersBytes = 4 * MIB;
  await pass(server, 5000);
  deepEqual(server.log.matching('memory is almost full'), []);
});

test('the default low-water mark is less than half of a small container, and grows with the tree', () => {
  const mark = (limitMib: number, treeMib: number): number =>
    Math.round(defaultLowWaterBytes(limitMib * MIB, treeMib * MIB) / MIB);
  equal(mark(120, 0), 48);
  equal(mark(300, 150), 120);
  equal(mark(24_000, 10), 113);
  equal(mark(24_000, 10_000), 1112);
  equal(defaultLowWaterBytes(2048 * MIB, 0, 4) / MIB, 240);
});

test('first changes of nodes, which make them larger, use only a part of the low-water mark', async () => {
  const memory = new Memory(16 * MIB);
  const server = await memory.start(4 * MIB);
  await pass(server, 1000);
  const client = server.session({ timeOutMs: 40_000 });
  const small = 'x'.repeat(980);
  let count = 0;
  while (client.request(create(`/n${count}`, { data: small })).err === 0) count++;
  await pass(server, 1000);
  // Every other node stays, so that no slab becomes free.
  let at = 0;
  while (at < count && client.request(setData(`/n${at}`, small)).err === 0) at += 2;
  ok(at > 1000 && at < count, `${at} of ${count}`);
  ok(server.peer.replica.database.tree.memory.arenaReservedBytes <= 16 * MIB);
  equal(client.request(setData('/n0', small)).err, 0);
  equal(client.request(remove(`/n${at}`)).err, 0);
});

test('deleted large nodes make room although the allocator keeps their memory', async () => {
  const memory = new Memory(32 * MIB);
  const server = await memory.start(8 * MIB);
  await pass(server, 1000);
  const client = server.session({ timeOutMs: 40_000 });
  const data = DATA + DATA;
  let count = 0;
  while (client.request(create(`/n${count}`, { data })).err === 0) count++;
  await pass(server, 1000);
  for (let id = 0; id < 50; id++) client.request(remove(`/n${id}`));
  memory.othersBytes = 50 * data.length + 2 * MIB;
  await pass(server, 1000);
  equal(client.request(create('/again', { data })).err, 0);
});

test('a guard refuses growth before the tree has used all of its buffers', async () => {
  const memory = new Memory(2 ** 38);
  const server = await memory.start(null);
  const { tree } = server.peer.replica.database;
  const client = server.session({ timeOutMs: 40_000 });
  const usual = tree.memory;
  for (const [arenaSlabCount, err] of [
    [50_000, 0],
    [60_000, REFUSED],
  ]) {
    Object.defineProperty(tree, 'memory', {
      value: { ...usual, arenaSlabCount },
      configurable: true,
    });
    await pass(server, 1000);
    equal(client.request(create(`/n${arenaSlabCount}`)).err, err);
  }
});

/** Creates znodes of one size, and deletes all but one in 20. */
function churn(client: ReturnType<InProcessServer['session']>, mib: number, bytes: number): void {
  const paths = Array.from({ length: (mib * MIB) / bytes }, (_, i) => `/${bytes}-${i}`);
  const data = 'x'.repeat(bytes);
  for (const path of paths) equal(client.request(create(path, { data })).err, 0, path);
  for (const [i, path] of paths.entries()) if (i % 20 > 0) client.request(remove(path));
}

test('a server compacts its tree, also without a low-water mark', async () => {
  const server = await new Memory(1000 * MIB).start(0);
  const { tree } = server.peer.replica.database;
  churn(server.session({ timeOutMs: 40_000 }), 20, 20_000);
  ok(tree.reservedBytes > 20 * MIB);
  await pass(server, 2000);
  ok(tree.reservedBytes < 6 * MIB, `${tree.reservedBytes} bytes`);
});

test('no write is rejected for gaps that compaction has yet to free', async () => {
  const server = await new Memory(48 * MIB).start(24 * MIB);
  await pass(server, 1000);
  const client = server.session({ timeOutMs: 40_000 });
  for (const bytes of [10_000, 13_000, 17_000]) {
    // No time passes between these two, which together exceed the mark.
    churn(client, 13, bytes);
    churn(client, 13, 2.5 * bytes);
    await pass(server, 3000);
  }
});

test('memory that compaction has freed counts as available until threads have collected it', async () => {
  const memory = new Memory(48 * MIB);
  const server = await memory.start(24 * MIB);
  const client = server.session({ timeOutMs: 40_000 });
  churn(client, 16, 10_000);
  await pass(server, 1500);
  memory.othersBytes = 28 * MIB;
  await pass(server, 2000);
  equal(client.request(create('/a')).err, 0);
  await pass(server, 6000);
  equal(client.request(create('/b')).err, REFUSED);
});

test('a compaction that gets no memory is repeated later', async (t) => {
  const server = await new Memory(1000 * MIB).start(0);
  const { tree } = server.peer.replica.database;
  const client = server.session({ timeOutMs: 40_000 });
  churn(client, 20, 20_000);
  const failing = t.mock.method(
    globalThis,
    'SharedArrayBuffer',
    class {
      constructor() {
        throw new RangeError('Array buffer allocation failed');
      }
    },
  );
  await pass(server, 2000);
  equal(failing.mock.callCount(), 1);
  failing.mock.restore();
  churn(client, 10, 30_000);
  await pass(server, 33_000);
  ok(tree.reservedBytes < 7 * MIB, `${tree.reservedBytes} bytes`);
  equal(String(tree.data(tree.find('/20000-1000'))), 'x'.repeat(20_000));
});
