import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { KeptConnection } from '../../../../cli/connect/http/io/kept-connection.ts';
import { serverLinks } from '../../../../cli/connect/http/io/server-links.ts';
import { PLAIN_ACCESS } from '../../../../cli/connect/tls/io/server-access.ts';

const PATIENCE_MS = 60_000;

async function start(t: TestContext, answer: RequestListener) {
  const counts = { connections: 0, accesses: 0, tokens: 0 };
  const server = createServer(answer).on('connection', () => counts.connections++);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const link = new KeptConnection(
    { host: '127.0.0.1', port: (server.address() as AddressInfo).port },
    {
      login: { authorization: async () => `Bearer ${++counts.tokens}` },
      access: async () => {
        counts.accesses++;
        return PLAIN_ACCESS;
      },
    },
  );
  const post = async (path = '/'): Promise<string> =>
    String((await link.post(path, PATIENCE_MS)).body);
  return { server, link, post, counts };
}

test('requests share a connection, and each has the present token', async (t) => {
  const { post, counts } = await start(t, ({ headers }, reply) => reply.end(headers.authorization));
  assert.deepEqual(await Promise.all([post(), post()]), ['Bearer 1', 'Bearer 2']);
  assert.equal(await post(), 'Bearer 3');
  assert.deepEqual([counts.connections, counts.accesses], [1, 1]);
});

test('after a close or a refusal, a new connection has the present TLS settings', async (t) => {
  const { server, post, counts } = await start(t, ({ url }, reply) =>
    reply.writeHead(url === '/' ? 200 : 503).end('text'),
  );
  await post();
  server.closeAllConnections();
  assert.equal(await post(), 'text');
  await post('/refused');
  await post();
  assert.deepEqual([counts.connections, counts.accesses], [3, 3]);
});

test('silence, a partial reply and a server without HTTP are errors', async (t) => {
  const { link, post } = await start(t, ({ url, socket }) => {
    const partial = 'HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\npart';
    if (url === '/stalled') socket.write(partial);
    if (url === '/cut') socket.end(partial);
    if (url === '/apache') socket.destroy();
  });
  await assert.rejects(link.post('/frozen', 50), /no reply within 0.05 s/);
  await assert.rejects(link.post('/stalled', 50), /no reply within 0.05 s/);
  await assert.rejects(post('/cut'), /ended during the reply/);
  await assert.rejects(post('/apache'), /Apache ZooKeeper .* or it expects TLS/);
});

test('a name gives a link for each of its present addresses', async (t) => {
  let hosts = [1, 2];
  t.mock.method(
    dns,
    'lookup',
    (_name: string, _options: object, done: (...args: unknown[]) => void) =>
      done(
        null,
        hosts.map((it) => ({ address: `127.0.0.${it}`, family: 4 })),
      ),
  );
  const ports = { login: { authorization: async () => null }, access: async () => PLAIN_ACCESS };
  const links = serverLinks([{ host: 'zk', port: 1 }], ports);
  const before = await links();
  hosts = [2, 3];
  const after = await links();
  assert.deepEqual([...after.keys()], ['zk=127.0.0.2:1', 'zk=127.0.0.3:1']);
  assert.equal(after.get('zk=127.0.0.2:1'), before.get('zk=127.0.0.2:1'));
});
