import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { sendHttp } from '../../../../lib/io/send-http.ts';

for (const [when, sent] of [
  ['before its reply', ''],
  ['within its reply', 'HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf'],
] as const) {
  test(`a request fails if the server falls silent ${when}`, async (t) => {
    const server = createServer((socket) =>
      socket
        .on('error', () => {})
        .resume()
        .write(sent),
    );
    t.after(() => server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const reply = sendHttp({ connect: () => connect(port, '127.0.0.1'), path: '/', silenceMs: 50 });
    await assert.rejects(reply.then(text), /no reply within 0.05 s/);
  });
}

test('a header that cannot be sent opens no connection', async () => {
  const headers = { authorization: '€' };
  const reply = sendHttp({ connect: () => assert.fail('connected'), path: '/', headers });
  await assert.rejects(reply, { code: 'ERR_INVALID_CHAR' });
});
