import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { it } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { freePort } from '../../support/free-port.ts';
import { connectResponse } from './server-frames.ts';

/** Starts a server that closes its first connections during the handshake, as in an election. */
async function electingServer(rejectedCount: number) {
  let count = 0;
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', () => {
      count += 1;
      if (count <= rejectedCount) {
        socket.end();
        return;
      }
      socket.write(connectResponse());
      // The next request closes the session.
      socket.once('data', () => socket.end());
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return { server, address: `127.0.0.1:${port}`, count: () => count };
}

it('connect without retry waits for a server that accepts no sessions yet', async (t) => {
  const { server, address, count } = await electingServer(3);
  t.after(() => server.close());
  const servers = `127.0.0.1:${await freePort()},${address}`;
  const client = await connect({ servers, retry: false, reconnectMinMs: 1 });
  assert.equal(client.state, 'connected');
  assert.equal(count(), 4);
  await client.close();
});

it('connect says which server accepts no sessions when its time has passed', async (t) => {
  const { server, address } = await electingServer(Number.POSITIVE_INFINITY);
  t.after(() => server.close());
  await assert.rejects(
    connect({ servers: address, retry: false, connectTimeoutMs: 2000, reconnectMinMs: 1 }),
    (error) =>
      isZkError(error) &&
      error.cause ===
        `${address}: closed by the server before the session was open; it has no leader yet, is drained or at a connection limit, expects TLS, or rejects this client`,
  );
});

it('connect without retry fails when nothing listens on any address', async () => {
  const ports = [await freePort(), await freePort()];
  const servers = ports.map((port) => `127.0.0.1:${port}`).join();
  await assert.rejects(
    connect({ servers, retry: false, connectTimeoutMs: 60_000 }),
    (error) => isZkError(error) && /no server listens there$/.test(String(error.cause)),
  );
});
