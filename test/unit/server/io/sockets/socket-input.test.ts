import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { test } from 'node:test';
import { RELEASED_BYTE } from '../../../../../lib/reused-buffers.ts';
import { InputQueue } from '../../../../../server/io/sockets/input-queue.ts';
import type { SocketCloser } from '../../../../../server/io/sockets/socket-closer.ts';
import { SocketInput } from '../../../../../server/io/sockets/socket-input.ts';
import { createSocketTurns } from '../../../../../server/io/sockets/socket-turns.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { Random } from '../../../../support/random.ts';
import { WITH_INTERNALS } from '../../../../support/untested-node.ts';

const NO_ERRORS = { error: (_fields: object, message: string) => assert.fail(message) };

/** Receives what a client sends with `writes`, while the socket is paused now and then. */
async function receive(
  writes: readonly Buffer[],
  prepare: (socket: Socket) => void,
  turns = createSocketTurns(NO_ERRORS),
): Promise<{ text: string; eventCount: number }> {
  const random = new Random(11);
  const received: Buffer[] = [];
  let eventCount = 0;
  const server = createServer((socket) => {
    prepare(socket);
    new SocketInput(socket, turns, (chunk) => {
      received.push(Buffer.from(chunk));
      if (!random.chance(60)) return;
      socket.pause();
      setImmediate(() => socket.resume());
    });
    socket.on('data', () => eventCount++);
    socket.on('end', () => server.close());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  for (const bytes of writes) {
    client.write(bytes);
    await new Promise(setImmediate);
  }
  client.end();
  await once(server, 'close');
  return { text: Buffer.concat(received).toString(), eventCount };
}

const WRITES: readonly Buffer[] = Array.from({ length: 300 }, (_, i) =>
  Buffer.alloc(i % 40 === 0 ? 100_000 : 20, String.fromCharCode(97 + (i % 26))),
);

test(
  'a socket passes its input in order, with and without a pause, mostly without events',
  WITH_INTERNALS,
  async () => {
    const { text, eventCount } = await receive(WRITES, () => {});
    assert.equal(text, WRITES.join(''));
    assert.ok(eventCount > 0, 'a paused socket keeps its input for an event');
    assert.ok(eventCount < WRITES.length / 2, `${eventCount} events`);
  },
);

test(
  'a socket reads into the buffer of its thread, which is overwritten after each read',
  WITH_INTERNALS,
  async () => {
    const turns = createSocketTurns(NO_ERRORS);
    turns.readBuffer.fill(0);
    await receive(WRITES, () => {}, turns);
    assert.equal(turns.readBuffer[0], RELEASED_BYTE);
    assert.ok(turns.readBuffer.every((byte) => byte === RELEASED_BYTE || byte === 0));
  },
);

test('a socket passes its input also if Node.js does not call push', async () => {
  // Such a version puts the bytes into the stream in another way.
  const { text } = await receive(WRITES, (socket) => {
    const push = socket.push.bind(socket);
    Object.defineProperty(socket, 'push', { get: () => push, set: () => {} });
  });
  assert.equal(text, WRITES.join(''));
});

test(
  'a socket passes its input in order when parts of it wait for several turns',
  WITH_INTERNALS,
  async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const random = new Random(seed);
      const add = (run: () => void) => setImmediate(() => (random.chance(30) ? run() : add(run)));
      const inputs = { admit: () => random.chance(50), add } as unknown as InputQueue;
      const { text } = await receive(WRITES, () => {}, { ...createSocketTurns(NO_ERRORS), inputs });
      assert.ok(text === WRITES.join(''), `seed ${seed}`);
    }
  },
);

test('a socket is not read when two of its chunks wait', WITH_INTERNALS, () => {
  const inputs = { admit: () => false, add: () => {} } as unknown as InputQueue;
  const socket = new Socket();
  new SocketInput(socket, { ...createSocketTurns(NO_ERRORS), inputs }, () =>
    assert.fail('too early'),
  );
  assert.deepEqual([socket.push(Buffer.from('a')), socket.push(Buffer.from('b'))], [true, false]);
});

test(
  'a socket passes input that waits for a burst before it closes with an error',
  WITH_INTERNALS,
  async () => {
    const clock = new SimClock();
    const inputs = new InputQueue(clock);
    inputs.onAccepted();
    clock.endTurn();
    const socket = new Socket();
    const events: string[] = [];
    new SocketInput(socket, { ...createSocketTurns(NO_ERRORS), inputs }, (chunk) =>
      events.push(String(chunk)),
    );
    socket.push(Buffer.from('last request'));
    events.push('reset');
    socket.destroy(new Error('reset'));
    await new Promise((resolve) => socket.on('close', () => resolve(events.push('close'))));
    assert.deepEqual(events, ['reset', 'last request', 'close']);
  },
);

test('a socket ends its input when the closer allows it', WITH_INTERNALS, async (t) => {
  const ends: (() => void)[] = [];
  const closer = { add: (run: () => void) => ends.push(run) } as unknown as SocketCloser;
  const server = createServer(
    (socket) => new SocketInput(socket, { ...createSocketTurns(NO_ERRORS), closer }, () => {}),
  );
  t.after(() => server.close());
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const connected = once(server, 'connection');
  connect((server.address() as AddressInfo).port, '127.0.0.1').end();
  const [socket] = (await connected) as [Socket];
  while (ends.length === 0) await new Promise(setImmediate);
  assert.equal(socket.readableEnded, false);
  const ended = once(socket, 'end');
  ends.shift()?.();
  await ended;
});

test(
  'a socket that its client has reset is closed when the closer allows it',
  WITH_INTERNALS,
  async (t) => {
    const resets: (() => void)[] = [];
    const closer = { add: (run: () => void) => resets.push(run) } as unknown as SocketCloser;
    const server = createServer(
      (socket) => new SocketInput(socket, { ...createSocketTurns(NO_ERRORS), closer }, () => {}),
    );
    t.after(() => server.close());
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const [[socket]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
    client.resetAndDestroy();
    while (resets.length === 0 && !socket.destroyed) await new Promise(setImmediate);
    assert.equal(socket.destroyed, false);
    const failed = once(socket, 'error');
    resets.shift()?.();
    assert.equal((await failed)[0].code, 'ECONNRESET');
    assert.equal(socket.destroyed, true);
  },
);
