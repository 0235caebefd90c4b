import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { create } from '../../../../support/vectors/requests.ts';

test('shedConnections closes connections after the replies to their requests', async () => {
  const server = await InProcessServer.start();
  const { commands } = server.ops.http;
  const clients = [server.session(), server.session()];
  assert.equal(commands.shedConnections(0), 0);
  for (const [i, client] of clients.entries()) client.send(create(`/n${i}`));
  server.turn();
  assert.equal(commands.shedConnections(100), 2);
  assert.deepEqual(
    clients.map(({ ended }) => ended),
    [undefined, undefined],
  );
  server.settle();
  for (const client of clients) {
    assert.deepEqual(
      client.take().map((frame) => frame.kind === 'reply' && frame.err),
      [0],
    );
    assert.equal(client.ended, 'closed');
  }
  // Other clients are still accepted.
  assert.equal(server.session().request(create('/later')).err, 0);
});
