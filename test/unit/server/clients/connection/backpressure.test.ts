/** Limits on the bytes of requests, on a whole server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../../../config/config.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import { requestFrame } from '../../../../support/frames.ts';
import { Random } from '../../../../support/random.ts';
import { create, read, setData } from '../../../../support/vectors/requests.ts';

const BUDGET_BYTES = 16 << 20;
const CONFIG = 'dataDir=/data\nclientPort=2181\ntickTime=2000\n4lw.commands.whitelist=*\n';
const CHUNK_BYTES = 64 << 10;

const write = (bytes: number) => requestFrame(setData('/big', 'x'.repeat(bytes)), 1);
const LONG = write(900_000);

async function start(config = {}) {
  const server = await InProcessServer.start({
    config: {
      ...parseConfig(CONFIG, { file: 'zoo.cfg', systemProperties: new Map() }).config,
      preAllocBytes: 0,
      ...config,
    },
    memory: { totalBytes: 16 * BUDGET_BYTES, levels: async () => [], collectGarbage: () => {} },
  });
  server.session().request(create('/big'));
  const sessions = (count: number) => Array.from({ length: count }, () => server.session());
  const metric = (name: string) => {
    const connection = server.connect();
    connection.send(Buffer.from('mntr'));
    server.settle();
    return Number(new RegExp(`^zk_${name}\t(\\d+)`, 'm').exec(connection.take().toString())?.[1]);
  };
  return {
    server,
    sessions,
    usedBytes: () => metric('request_budget_used_bytes'),
    waitingCount: () => metric('backpressured_connections'),
  };
}

function send({ connection }: NetworkClient, bytes: Buffer): void {
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    connection.send(bytes.subarray(at, at + CHUNK_BYTES));
  }
}

test('a burst waits unread for a slow disk, keeps its sessions, and lets others pass', async () => {
  const { server, sessions, usedBytes, waitingCount } = await start();
  const heavy = sessions(40);
  const light = server.session();
  server.isDiskHeld = true;
  for (const client of heavy) send(client, LONG);
  server.settle();
  assert.equal(light.request(read(OpCode.getData, '/')).err, 0);
  light.send(setData('/', 'x'.repeat(10)));
  server.advance(8000);
  assert.ok(usedBytes() <= BUDGET_BYTES + LONG.length);
  assert.equal(waitingCount(), 39);
  assert.ok(heavy.filter(({ connection }) => connection.unreadBytes > 800_000).length >= 20);
  server.isDiskHeld = false;
  server.settle();
  const zxidOf = (client: NetworkClient) => {
    const [reply] = client.take();
    assert.ok(reply?.kind === 'reply' && reply.err === 0);
    return reply.zxid.lo;
  };
  const lightZxid = zxidOf(light);
  assert.equal(heavy.map(zxidOf).filter((zxid) => zxid < lightZxid).length, 1);
  assert.deepEqual([usedBytes(), waitingCount()], [0, 0]);
});

test('requests that are longer than the budget pass one after the other', async () => {
  const { server, sessions, usedBytes } = await start({ juteMaxBufferBytes: 32 << 20 });
  const frame = write(20 << 20);
  const [first, second, other] = sessions(3) as [NetworkClient, NetworkClient, NetworkClient];
  send(first, frame.subarray(0, -1));
  send(second, frame);
  send(other, LONG);
  server.settle();
  assert.equal(usedBytes(), frame.length - 4);
  assert.deepEqual([second.takeNotes(), other.takeNotes()], [[], ['reply 1 0']]);
  send(first, frame.subarray(-1));
  server.settle();
  assert.deepEqual([first.takeNotes(), second.takeNotes()], [['reply 1 0'], ['reply 1 0']]);
});

for (const [how, bytesPerSecond, isClosed] of [
  ['stall', 0, true],
  ['trickle', 1, true],
  ['are slow', 100_000, false],
] as const) {
  test(`clients that ${how} within a request cannot hold the budget`, async () => {
    const { server, sessions } = await start();
    const slow = sessions(20);
    const honest = server.session();
    for (const client of slow) send(client, LONG.subarray(0, 100_000));
    server.settle();
    send(honest, LONG);
    for (let i = 0, at = 100_000; i < (isClosed ? 3 : 9); i++, at += bytesPerSecond) {
      for (const client of slow) send(client, LONG.subarray(at, at + bytesPerSecond));
      server.advance(1000);
    }
    assert.deepEqual(honest.takeNotes(), ['reply 1 0']);
    // The last two are read when nobody waits any more.
    const closedCount = slow.filter(({ ended }) => ended !== undefined).length;
    assert.equal(closedCount, isClosed ? 18 : 0);
    assert.equal(server.peer.metrics.stalled_request_count.value, closedCount);
    assert.equal(server.log.matching('stalled in a long request').length, isClosed ? 1 : 0);
  });
}

/** The bytes per second at which the link carries the request of a client, in a certain second. */
type Link = (client: number, second: number) => number;

/** Starts requests in the given order, and sends their rest as the link permits. */
async function upload(frames: readonly Buffer[], link: Link, config = {}) {
  const { server } = await start({ maxClientCnxns: 0, ...config });
  const clients = frames.map(() => server.session({ timeOutMs: 40_000 }));
  const sentBytes = frames.map(() => 0);
  const sendMore = (i: number, bytes: number): void => {
    send(clients[i]!, frames[i]!.subarray(sentBytes[i], sentBytes[i]! + bytes));
    sentBytes[i]! += bytes;
  };
  for (const i of clients.keys()) {
    sendMore(i, 20_000);
    server.settle();
  }
  let step = 0;
  const runUntil = (second: number): void => {
    for (; step < 4 * second; step++) {
      for (const i of clients.keys()) sendMore(i, link(i, step / 4) / 4);
      server.advance(250);
    }
  };
  const closed = () => [...clients.keys()].filter((i) => clients[i]!.ended !== undefined);
  return { clients, runUntil, closed };
}

const FAST = 4_000_000;
const copies = (count: number, frame: Buffer): Buffer[] => new Array(count).fill(frame);

// The budget admits 18 requests of 900 kB, or 168 of 100 kB.
for (const [how, frames, link] of [
  ['is slow for all', copies(24, LONG), (_, s) => (s < 30 ? 12_000 : FAST)],
  ['starves all but one for 8 s', copies(24, LONG), (i, s) => (s >= 8 ? FAST : i ? 0 : 80_000)],
  [
    'starves a third for 25 s',
    copies(24, LONG),
    (i, s) => (s >= 25 ? FAST : i % 3 < 2 ? 24_000 : 0),
  ],
  ['starves each in turn', copies(24, LONG), (i, s) => ((s + i) % 8 < 1 ? 200_000 : 0)],
  [
    'is full with the 500 clients that wait',
    copies(668, write(100_000)),
    (_, s) => (s < 5 ? 0 : FAST),
  ],
] satisfies [string, Buffer[], Link][]) {
  test(`no writer is disconnected behind a link that ${how}`, async () => {
    const { clients, runUntil, closed } = await upload(frames, link);
    runUntil(45);
    assert.deepEqual(closed(), []);
    for (const client of clients) assert.deepEqual(client.takeNotes(), ['reply 1 0']);
  });
}

for (const [how, bytesPerSecond, seconds] of [
  ['stall', 0, 11],
  ['trickle', 4000, 15],
] as const) {
  test(`clients that ${how} cannot hold the budget while another keeps the link busy`, async () => {
    // The first one keeps pace, and needs 50 s.
    const frames = [write(4_000_000), ...copies(40, LONG), LONG];
    const link: Link = (i) => (i === 0 ? 80_000 : i <= 40 ? bytesPerSecond : FAST);
    const { clients, runUntil, closed } = await upload(frames, link, {
      juteMaxBufferBytes: 32 << 20,
    });
    runUntil(seconds);
    assert.deepEqual(clients.at(-1)!.takeNotes(), ['reply 1 0']);
    assert.ok(closed().length > 10 && !closed().includes(0), `${closed()}`);
  });
}

test('one client that stalls cannot keep the overdraft from a longer request', async () => {
  const frames = [...copies(18, LONG), write(10_000_000)];
  const link: Link = (i) => (i < 17 ? 20_000 : i === 17 ? 0 : 10 * FAST);
  const { clients, runUntil, closed } = await upload(frames, link, {
    juteMaxBufferBytes: 32 << 20,
  });
  runUntil(11);
  assert.deepEqual([closed(), clients[18]!.takeNotes()], [[17], ['reply 1 0']]);
});

test('only so many short writes pass a full window that it can empty', async () => {
  const { server, sessions, waitingCount } = await start();
  const [heavy, ...light] = sessions(31);
  server.isDiskHeld = true;
  send(heavy!, LONG);
  server.settle();
  for (const client of light) send(client, write(4000));
  server.settle();
  assert.equal(waitingCount(), 13);
  assert.equal(server.peer.metrics.backpressure_wait_count.value, 13);
});

test('a mere length takes nothing from the budget', async () => {
  const { server, sessions, usedBytes } = await start();
  for (const client of sessions(40)) send(client, LONG.subarray(0, 100));
  server.settle();
  assert.equal(usedBytes(), 0);
});

test('a session outlasts a request that takes longer to arrive than its timeout', async () => {
  const { server } = await start();
  const client = server.session({ timeOutMs: 4000 });
  for (let at = 0; at < LONG.length; at += 30_000) {
    send(client, LONG.subarray(at, at + 30_000));
    server.advance(1000);
  }
  assert.deepEqual(client.takeNotes(), ['reply 1 0']);
});

for (const heldMs of [3000, 5000, 7000, 9000, 19_000]) {
  test(`a client has its whole timeout after it was not read for ${heldMs} ms`, async () => {
    const { server, sessions } = await start();
    const heavy = sessions(20);
    const [slow, silent] = [
      server.session({ timeOutMs: 4000 }),
      server.session({ timeOutMs: 4000 }),
    ];
    server.isDiskHeld = true;
    for (const client of heavy) send(client, LONG);
    server.settle();
    for (const client of [slow, silent]) send(client, LONG.subarray(0, CHUNK_BYTES));
    server.advance(heldMs);
    server.isDiskHeld = false;
    server.settle();
    server.advance(3900);
    assert.equal(slow.ended, undefined);
    send(slow, LONG.subarray(CHUNK_BYTES));
    server.advance(3000);
    assert.deepEqual(slow.takeNotes(), ['reply 1 0']);
    assert.notEqual(silent.ended, undefined);
  });
}

for (const when of ['before', 'by that write']) {
  test(`reads behind a write are not all answered at once if their data was set ${when}`, async () => {
    const { server } = await start();
    const client = server.session();
    const long = setData('/big', 'x'.repeat(300_000));
    if (when === 'before') client.request(long);
    client.connection.stall();
    server.isDiskHeld = true;
    client.send(when === 'before' ? create('/other') : long);
    for (let i = 0; i < 50; i++) client.send(read(OpCode.getData, '/big'));
    server.settle();
    server.isDiskHeld = false;
    server.settle();
    assert.ok(server.peer.metrics.response_bytes.value < 3 << 20);
    client.connection.unstall();
    server.settle();
    assert.equal(client.take().length, 51);
  });
}

test('all bytes return to the budget, wherever clients leave', async () => {
  for (let seed = 1; seed <= 5; seed++) {
    const random = new Random(seed);
    const { server, sessions, usedBytes, waitingCount } = await start();
    const all = sessions(50);
    for (const client of all) {
      for (const bytes of [900_000, random.pick([10, 20_000, 200_000])]) send(client, write(bytes));
      client.send(read(OpCode.exists, '/big'), 1);
    }
    for (const client of all.filter((_, i) => i % 2 === 0)) {
      server.isDiskHeld = random.fraction() < 0.7;
      for (let turns = random.between(0, 4); turns > 0; turns--) server.turn();
      client.connection.reset();
    }
    server.isDiskHeld = false;
    server.settle();
    for (const client of all.filter((_, i) => i % 2 === 1)) {
      assert.deepEqual(client.takeNotes(), Array(3).fill('reply 1 0'), `seed ${seed}`);
    }
    assert.deepEqual([usedBytes(), waitingCount()], [0, 0]);
  }
});
