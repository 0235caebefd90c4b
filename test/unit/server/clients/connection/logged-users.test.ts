import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { auth, setData } from '../../../../support/vectors/requests.ts';

test('no line of the log has digest credentials without a colon, which are a password', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  for (const credentials of ['alice:secret', 'secret'])
    client.send(auth('digest', credentials), -4);
  server.settle();
  client.send(setData('/a', 'x'.repeat(2 << 20)));
  server.settle();
  const lines = JSON.stringify(server.log.matching(''));
  assert.match(lines, /"users":\["digest:alice","digest"\]/);
  assert.doesNotMatch(lines, /secret/);
});
