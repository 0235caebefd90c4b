import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { MemberLink } from '../../../../../server/io/http/member-link.ts';

test('what needs TLS is not sent in plain text', async (t) => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  t.after(() => void server.close());
  await once(server, 'listening');
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const link = new MemberLink(null);
  const asked = { method: 'GET', path: '/top', authorization: 'Bearer x', needsTls: true } as const;
  assert.match(
    JSON.stringify(await link.send({ plain: address, secure: null }, asked)),
    /this login has come over TLS.*"isUnsent":true/,
  );
  assert.match(
    JSON.stringify(await link.askWord({ plain: null, secure: address }, 'srvr')),
    /"failed".*it has only a port for TLS/,
  );
});
