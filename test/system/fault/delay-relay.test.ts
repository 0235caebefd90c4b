/** The relay that benchmarks and application tests put between zones. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { skipWithoutRelay, startRelay } from '../../bench/throughput/delayed-links.ts';
import { enterLoopbackOnly } from '../../compat/apps/loopback-only.ts';
import { freePort } from '../../support/free-port.ts';
import { FAR_HOST } from '../../support/loopback-links.ts';
import { makeFolder } from '../../support/temp-dir.ts';

const skip = skipWithoutRelay() || enterLoopbackOnly();
const ROUND_TRIP_MS = 2;
/** More than the buffers of all sockets on its way. */
const LONG_BYTES = 96 << 20;

test('a full connection loses nothing in the relay, and stops no other', { skip }, async (t) => {
  const [port, closedPort] = [await freePort(), await freePort()];
  const directory = makeFolder('relay');
  await startRelay([port, closedPort], { roundTripMs: ROUND_TRIP_MS, directory });
  const echo = createServer({ allowHalfOpen: true }, (it) => it.pipe(it)).listen(port, '127.0.0.1');
  t.after(() => echo.close());
  await once(echo, 'listening');
  const send = (data: Buffer, host = '127.0.0.1') => connect(port, host).end(data);

  const long = randomBytes(LONG_BYTES);
  const unread = send(long);
  // Each also takes two descriptors of the relay, which has 1,024.
  for (let count = 0; count < 600; count++) {
    const startMs = performance.now();
    assert.equal(String(await buffer(send(Buffer.from('short'), FAR_HOST))), 'short');
    assert(performance.now() - startMs >= ROUND_TRIP_MS);
  }
  assert(unread.writableLength > 0, 'the sender must get backpressure');
  assert((await buffer(unread)).equals(long));
  assert.equal((await buffer(connect(closedPort, '127.0.0.1'))).length, 0);
});
