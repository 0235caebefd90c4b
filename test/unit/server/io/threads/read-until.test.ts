/** The end of the leases, as a socket thread observes it without the help of the main thread. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { ThreadReaders } from '../../../../../server/io/threads/thread-readers.ts';
import type { Transport, TransportHandler } from '../../../../../server/ports.ts';
import { Database } from '../../../../../storage/database.ts';
import { handshakeFrame, requestFrame } from '../../../../support/frames.ts';
import { read } from '../../../../support/vectors/requests.ts';
import { HOST, startThreads } from './start-threads.ts';

/** What the main thread replies to everything. A reply of the socket thread is longer. */
const BY_MAIN = Buffer.from([0, 0, 0, 16, ...Buffer.alloc(16, 1)]);

test('a socket thread leaves reads to the main thread from the end of the leases on', async (t) => {
  const readers = new ThreadReaders();
  const accept = (transport: Transport): TransportHandler => ({
    onData: () => transport.write(BY_MAIN, () => {}),
    onClose() {},
    onReads() {},
    mayRead: () => true,
    onHandedOver() {},
  });
  const { threads, port } = await startThreads(t, 1, { readers, accept });
  const socket = connect({ port, host: HOST });
  t.after(() => socket.destroy());
  const rules = { digestEnabled: true, extendedTypesEnabled: true, emulate353TtlNodes: false };
  readers.start(new Database(rules), () => {});
  const answererOf = async (frame: Buffer): Promise<string> => {
    socket.write(frame);
    const [reply] = await once(socket, 'data');
    return BY_MAIN.equals(reply) ? 'main' : 'thread';
  };
  const exists = requestFrame(read(OpCode.exists, '/'), 1);
  await answererOf(handshakeFrame({}));

  readers.readUntil(performance.now() + 3_600_000);
  // The thread receives the tree in a message of its own.
  while ((await answererOf(exists)) === 'main');

  const untilMs = performance.now() + 20;
  readers.readUntil(untilMs);
  await threads.whenRead();
  while (performance.now() <= untilMs) await delay(5);
  assert.equal(await answererOf(exists), 'main');
});
