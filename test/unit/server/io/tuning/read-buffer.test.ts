/** What `readInto` relies on in Node.js. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { readInto } from '../../../../../server/io/tuning/read-buffer.ts';
import { WITH_INTERNALS } from '../../../../support/untested-node.ts';

async function open(t: TestContext): Promise<{ client: Socket; socket: Socket }> {
  const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [[socket]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  t.after(() => {
    for (const end of [client, socket]) end.destroy();
    server.close();
  });
  return { client, socket };
}

test(
  'accepted sockets read into one buffer, and report their end as before',
  WITH_INTERNALS,
  async (t) => {
    const shared = Buffer.alloc(16);
    for (const text of ['first', 'second']) {
      const { client, socket } = await open(t);
      const reads: unknown[] = [];
      readInto(socket, shared, function (length, buffer) {
        reads.push([this === socket, buffer === shared, shared.toString('latin1', 0, length)]);
        return true;
      });
      client.end(text);
      await once(socket.resume(), 'end');
      assert.deepEqual(reads, [[true, true, text]]);
    }
  },
);

test(
  'a socket whose stream is full does not read on when it is resumed and paused',
  WITH_INTERNALS,
  async (t) => {
    const { client, socket } = await open(t);
    const buffer = Buffer.alloc(socket.readableHighWaterMark);
    socket.pause();
    readInto(socket, buffer, (length) => socket.push(Buffer.from(buffer.subarray(0, length))));
    client.on('error', () => {}).write(Buffer.alloc(100 * buffer.length));
    while (socket.readableLength < buffer.length) await nextTurn();
    for (let turn = 0; turn < 50; turn++) {
      socket.resume().pause();
      await nextTurn();
    }
    assert.ok(socket.readableLength < 2 * buffer.length, `${socket.readableLength} bytes`);
  },
);
