import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { test } from 'node:test';
import * as tls from 'node:tls';
import { SocketCloser } from '../../../../../server/io/sockets/socket-closer.ts';
import { TcpTransport } from '../../../../../server/io/sockets/tcp-transport.ts';
import { makeCertificates, skipWithoutCertificates } from '../../../../support/certificates.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

const NO_ERRORS = { error: (_fields: object, message: string) => assert.fail(message) };

/** Returns a frame that contains only `letter`. */
function frame(letter: string): Buffer {
  return Buffer.concat([Buffer.from([0, 0, 0, 1]), Buffer.from(letter)]);
}

test('TcpTransport sends the last frame of each write in a TLS record of its own', {
  skip: skipWithoutCertificates('pem'),
}, async (t) => {
  const directory = await makeTempDir('tcp-transport');
  t.after(directory.remove);
  const { ca, server: own } = await makeCertificates(directory.path, { formats: 'pem' });
  const [pem, trusted] = [own.pem, ca.pem].map((path) => readFileSync(path));
  const server = tls.createServer({ key: pem, cert: pem }, (socket) => {
    const transport = new TcpTransport(socket, new SocketCloser(NO_ERRORS));
    const written: string[] = [];
    for (const letters of ['abc', 'd', 'ef']) {
      transport.write(Buffer.concat([...letters].map(frame)), () => {
        written.push(letters);
        if (written.length === 3) transport.end();
      });
    }
  });
  t.after(() => server.close());
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = tls.connect({ port, host: '127.0.0.1', ca: trusted });
  // Node.js emits an event for each record.
  const records: string[] = [];
  client.on('data', (chunk: Buffer) => records.push(chunk.toString().replace(/[^a-z]/g, '')));
  await once(client, 'close');
  assert.deepEqual(records, ['ab', 'c', 'd', 'e', 'f']);
});

test('TcpTransport sends its last bytes at once, and its end when the closer allows it', async (t) => {
  const ends: (() => void)[] = [];
  const closer = new SocketCloser(NO_ERRORS);
  closer.add = (run) => void ends.push(run);
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [socket] = await once(server, 'connection');
  const transport = new TcpTransport(socket, closer);
  // Cancels the timer of `end`, which would otherwise fire during a later test of this process.
  socket.on('close', () => transport.onClose());
  transport.write(frame('a'), () => {});
  transport.end();
  assert.deepEqual(await once(client, 'data'), [frame('a')]);
  assert.equal(socket.writableEnded, false);
  ends.shift()?.();
  await once(client, 'end');
});
