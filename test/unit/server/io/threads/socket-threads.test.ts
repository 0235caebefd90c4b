/**
 * Random clients on real sockets, whose bytes pass through a socket thread. `OKAPI_SOCKET_SEEDS`
 * extends the test.
 */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Transport, TransportHandler } from '../../../../../server/ports.ts';
import { Random } from '../../../../support/random.ts';
import { EchoClient } from './echo-client.ts';
import { EchoConnection, randomEchoPlan } from './echo-server.ts';
import { HOST, PLAIN, startThreads } from './start-threads.ts';

const SEED_COUNT = Number(process.env['OKAPI_SOCKET_SEEDS'] ?? 10);
const CLIENT_COUNT = 20;

test('SocketThreads moves the bytes of clients unchanged, however they behave', async (t) => {
  let random = new Random(0);
  const connections = new Map<number, EchoConnection>();
  const accept = (transport: Transport): TransportHandler | undefined => {
    const connection = new EchoConnection(transport, randomEchoPlan(random));
    connections.set(transport.remotePort, connection);
    if (connection.plan.kind !== 'reject') return connection;
    transport.destroy();
    return undefined;
  };
  const { port } = await startThreads(t, 2, { accept, onHttp: () => {} });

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
});

test('SocketThreads sends the replies of the turn in which the client closes its side', async (t) => {
  const accept = (transport: Transport): TransportHandler => ({
    onData: (chunk) =>
      void setImmediate((copy) => transport.write(copy, () => {}), Buffer.from(chunk)),
    onClose() {},
    onReads() {},
    onHandedOver() {},
  });
  const { port } = await startThreads(t, 1, { accept });
  const socket = connect({ port, host: HOST });
  socket.end('request');
  assert.equal(await text(socket), 'request');
});

test('SocketThreads sends what was written before it ends', async (t) => {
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
  const { threads, port, close } = await startThreads(t, 1, { accept });
  const socket = connect({ port, host: HOST });
  const received = text(socket);
  await written;
  close();
  await threads.end();
  assert.equal((await received).length, bytes.length);
});

for (const count of [1, 2]) {
  test(`${count} socket threads do not open a port that is in use, and open it once it is closed`, async (t) => {
    const [first, second] = await Promise.all([startThreads(t, count), startThreads(t, count)]);
    const { port } = first;
    const acceptor = second.threads.createAcceptor(PLAIN);
    await assert.rejects(acceptor.open(HOST, port), {
      code: 'EADDRINUSE',
      syscall: 'listen',
      port,
    });
    await second.threads.whenRead();
    // A reconfig does this when it changes only the address.
    second.close();
    assert.equal((await acceptor.open(HOST, second.port)).port, second.port);
  });
}

test('of two sets of socket threads that open a port at the same time, exactly one gets it', async (t) => {
  const sets = await Promise.all([startThreads(t, 2), startThreads(t, 2)]);
  const acceptors = sets.map(({ threads }) => threads.createAcceptor(PLAIN));
  const { port } = sets[0];
  let open: { close(): void } = sets[0];
  for (let round = 0; round < 5; round++) {
    open.close();
    await Promise.all(sets.map(({ threads }) => threads.whenRead()));
    const results = await Promise.allSettled(acceptors.map((it) => it.open(HOST, port)));
    const opened = results.flatMap((it) => (it.status === 'fulfilled' ? [it.value] : []));
    assert.equal(opened.length, 1);
    open = opened[0]!;
  }
});
