/**
 * Random clients on real sockets, whose bytes pass through a socket thread. `OKAPI_SOCKET_SEEDS`
 * extends the test.
 */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ThreadReaders } from '../../../../../server/io/threads/thread-readers.ts';
import { ThreadedListener } from '../../../../../server/io/threads/threaded-listener.ts';
import type { Transport, TransportHandler } from '../../../../../server/ports.ts';
import { Random } from '../../../../support/random.ts';
import { EchoClient } from './echo-client.ts';
import { EchoConnection, randomEchoPlan } from './echo-server.ts';

const SEED_COUNT = Number(process.env['OKAPI_SOCKET_SEEDS'] ?? 10);
const CLIENT_COUNT = 20;

const OPTIONS = { port: 0, host: '127.0.0.1', backlog: null, keepAlive: false, tls: null } as const;
const PARTS = {
  log: { debug() {}, info() {}, warn() {}, error() {} },
  // No tree is shared here.
  readers: new ThreadReaders(),
  onHandshakeFailed: () => {},
  onHandshakeExceeded: () => {},
};

test('ThreadedListener moves the bytes of clients unchanged, however they behave', async (t) => {
  let random = new Random(0);
  const connections = new Map<number, EchoConnection>();
  const accept = (transport: Transport): TransportHandler | undefined => {
    const connection = new EchoConnection(transport, randomEchoPlan(random));
    connections.set(transport.remotePort, connection);
    if (connection.plan.kind !== 'reject') return connection;
    transport.destroy();
    return undefined;
  };
  // With Node.js 20, there is only one thread.
  const listener = new ThreadedListener(2, OPTIONS, {
    ...PARTS,
    accept,
    onHttp: () => {},
  });
  t.after(() => listener.end());
  const port = await listener.listen();

  const check = async (client: EchoClient, where: string): Promise<void> => {
    const connection = connections.get(client.localPort);
    const { received, sent, ending, localPort } = client;
    if (connection === undefined) {
      // The server has rejected it, or the client has reset it before it was accepted.
      assert.ok(localPort === 0 || ending === 'reset', `${where}: not accepted`);
      assert.equal(received.length, 0, where);
      return;
    }
    const { kind } = connection.plan;
    assert.ok(received.equals(sent.subarray(0, received.length)), `${where}: other bytes`);
    if (kind === 'reject') {
      assert.equal(received.length, 0, where);
      return;
    }
    await connection.closed;
    await nextTurn();
    assert.equal(connection.closeCount, 1, where);
    assert.equal(connection.unsentBytes, 0, `${where}: a write was never reported as done`);
    if (ending === 'reset' || kind === 'destroy') return;
    assert.equal(received.length, connection.echoedBytes, `${where}: bytes are missing`);
    if (kind === 'echo') assert.equal(received.length, sent.length, where);
  };

  for (let seed = 1; seed <= SEED_COUNT; seed++) {
    random = new Random(seed);
    connections.clear();
    const clients = await Promise.all(
      Array.from({ length: CLIENT_COUNT }, () => EchoClient.connect(port, random.fork())),
    );
    await Promise.all(clients.map((client) => client.run()));
    for (const client of clients) await check(client, `seed ${seed}, ${client.ending}`);
  }
  listener.close();
});

test('ThreadedListener sends the replies of the turn in which the client closes its side', async (t) => {
  const accept = (transport: Transport): TransportHandler => ({
    onData: (chunk) => void setImmediate(() => transport.write(chunk, () => {})),
    onClose() {},
    onReads() {},
    onHandedOver() {},
  });
  const listener = new ThreadedListener(1, OPTIONS, { ...PARTS, accept, onHttp: null });
  t.after(() => listener.end());
  const socket = connect({ port: await listener.listen(), host: OPTIONS.host });
  socket.end('request');
  assert.equal(await text(socket), 'request');
});

test('ThreadedListener sends what was written before it ends', async () => {
  const bytes = Buffer.alloc(100_000, 'x');
  let onWritten = (): void => {};
  const written = new Promise<void>((resolve) => {
    onWritten = resolve;
  });
  const accept = (transport: Transport): undefined => {
    transport.write(bytes, () => {});
    transport.end();
    onWritten();
  };
  const listener = new ThreadedListener(1, OPTIONS, { ...PARTS, accept, onHttp: null });
  const socket = connect({ port: await listener.listen(), host: OPTIONS.host });
  const received = text(socket);
  await written;
  listener.close();
  await listener.end();
  assert.equal((await received).length, bytes.length);
});

test('ThreadedListener rejects with the code of the error if the port is in use', async (t) => {
  const parts = { ...PARTS, accept: () => undefined, onHttp: null };
  const first = new ThreadedListener(1, OPTIONS, parts);
  t.after(() => first.end());
  const second = new ThreadedListener(1, { ...OPTIONS, port: await first.listen() }, parts);
  await assert.rejects(second.listen(), { code: 'EADDRINUSE' });
});

test('nobody waits for a thread that could not listen', async (t) => {
  const parts = { ...PARTS, accept: () => undefined, onHttp: null };
  const first = new ThreadedListener(1, OPTIONS, parts);
  t.after(() => first.end());
  const second = new ThreadedListener(1, { ...OPTIONS, port: await first.listen() }, parts);
  const failed = assert.rejects(second.listen(), { code: 'EADDRINUSE' });
  await Promise.all([failed, second.whenRead()]);
  await second.whenRead();
  await second.end();
});
