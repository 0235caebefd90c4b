import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InProcessServer } from '../../../../sim/in-process-server.ts';

const COUNT = 4500;
const TIMEOUT_MS = 1000;

test('thousands of silent clients are disconnected in several turns, unless they speak', async () => {
  const server = await InProcessServer.start({
    config: { maxClientCnxns: 0, sessionlessCnxnTimeoutMs: TIMEOUT_MS },
  });
  const clients = Array.from({ length: COUNT }, () => server.client());
  server.settle();
  const expiredCount = () => server.peer.metrics.sessionless_connections_expired.value;
  server.clock.pass(2 * TIMEOUT_MS);
  while (expiredCount() === 0) assert.ok(server.turn());
  assert.ok(expiredCount() < COUNT / 2, `${expiredCount()} in one turn`);

  const [leaving, speaking] = clients.slice(-2);
  leaving!.connection.reset();
  speaking!.sendHandshake();
  server.settle();
  assert.equal(expiredCount(), COUNT - 2);
  assert.deepEqual(
    clients.filter(({ ended }) => ended === undefined),
    [speaking],
  );
});
