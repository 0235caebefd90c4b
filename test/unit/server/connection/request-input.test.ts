import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../sim/in-process-server.ts';
import { create, read, setData } from '../../../vectors/requests.ts';

for (const { count, dataBytes, share } of [
  { count: 900, dataBytes: 1, share: 100 },
  { count: 20, dataBytes: 10_000, share: 4 },
]) {
  test(`another client follows ${share} of ${count} requests with ${dataBytes} bytes`, async () => {
    const server = await InProcessServer.start();
    const [greedy, other] = [server.session(), server.session()];
    const before = other.request(create('/a')).zxid.lo;
    const xids = greedy.sendTogether(Array(count).fill(setData('/a', 'x'.repeat(dataBytes))));
    assert.equal(other.request(create('/b')).zxid.lo - before, share + 1);
    assert.deepEqual(
      greedy.takeNotes(),
      xids.map((xid) => `reply ${xid} 0`),
    );
    assert.equal(greedy.connection.isPaused, false);
  });
}

test('the server executes all received writes when the client leaves before their share', async () => {
  const server = await InProcessServer.start();
  const [leaving, other] = [server.session(), server.session()];
  leaving.sendTogether(Array.from({ length: 900 }, (_, i) => create(`/n${i}`)));
  server.turn();
  assert.equal(leaving.connection.isPaused, true);
  leaving.connection.reset();
  server.settle();
  assert.equal(other.request(read(OpCode.exists, '/n899')).err, 0);
});

test('a client receives the replies to all received reads when it is moved', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  client.sendTogether(Array(900).fill(read(OpCode.exists, '/')));
  server.turn();
  assert.equal(server.peer.http.commands.shedConnections(100), 1);
  server.settle();
  assert.equal(client.take().length, 900);
  assert.equal(client.ended, 'closed');
});
