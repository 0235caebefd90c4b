import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { SocketCloser } from '../../../../../server/io/sockets/socket-closer.ts';

const NO_ERRORS = { error: (_fields: object, message: string) => assert.fail(message) };

test('a socket closer closes every socket when there are more than a turn can close', async (t) => {
  const accepted: Socket[] = [];
  const server = createServer((socket) => accepted.push(socket)).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const clients = Array.from({ length: 300 }, () => connect(port, '127.0.0.1').resume());
  await Promise.all(clients.map((client) => once(client, 'connect')));
  while (accepted.length < clients.length) await once(server, 'connection');
  const closer = new SocketCloser(NO_ERRORS);
  for (const socket of accepted) closer.close(socket);
  assert.ok(accepted.some((socket) => !socket.destroyed));
  await Promise.all(clients.map((client) => once(client, 'close')));
  assert.ok(accepted.every((socket) => socket.destroyed));
});

test('a socket closer ends at most 64 connections in a turn', async () => {
  const closer = new SocketCloser(NO_ERRORS);
  let count = 0;
  for (let i = 0; i < 1000; i++) closer.add(() => count++);
  for (let before = 0; count < 1000; before = count) {
    await new Promise(setImmediate);
    assert.ok(count > before && count <= before + 64, `from ${before} to ${count}`);
  }
});

/** Returns the server's side of a connection whose client does not close its own. */
async function accept(t: TestContext): Promise<Socket> {
  const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = connect({ port, host: '127.0.0.1', allowHalfOpen: true }).on('error', () => {});
  t.after(() => client.destroy());
  const [socket] = await once(server, 'connection');
  return socket.on('error', () => {});
}

const STEPS: Readonly<Record<string, (socket: Socket) => unknown>> = {
  'that is open': () => {},
  'whose end was just asked for': (socket) => void socket.end(),
  'that the system shuts down': (socket) =>
    new Promise((go) => socket.end() && process.nextTick(go)),
  'that was shut down': (socket) => once(socket.end(), 'finish'),
  'whose end waits for unsent bytes': (socket) => void socket.end(Buffer.alloc(32 << 20)),
};

for (const [state, step] of Object.entries(STEPS)) {
  test(`a reset frees the file of a socket ${state}`, { timeout: 60_000 }, async (t) => {
    const socket = await accept(t);
    await step(socket);
    new SocketCloser(NO_ERRORS).reset(socket);
    // Node.js emits this when the system has closed the file.
    await new Promise((resolve) => socket.on('close', resolve));
  });
}

test('a reset that fails is logged', async (t) => {
  const socket = await accept(t);
  t.after(() => socket.destroy());
  socket.resetAndDestroy = () =>
    (socket.emit('error', new Error('reset EINVAL')) && socket) as Socket;
  const logged: object[] = [];
  new SocketCloser({ error: (fields) => void logged.push(fields) }).reset(socket);
  assert.deepEqual(logged, [{ error: 'reset EINVAL' }]);
});
