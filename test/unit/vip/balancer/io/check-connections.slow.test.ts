import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { test } from 'node:test';
import { createServer as createTlsServer } from 'node:tls';
import { nodePorts } from '../../../../../client/io/node-ports.ts';
import { CheckConnections } from '../../../../../vip/balancer/io/check-connections.ts';
import { Pacer } from '../../../../../vip/balancer/pacer.ts';
import type { ConnectionCheck } from '../../../../../vip/config/model.ts';
import { loadText } from '../../../../support/config-files.ts';
import { MailServer } from '../../../../support/mail-server.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

/**
 * Makes one attempt of a check that a configuration has, and returns what it finds.
 *
 * @param limit `connect_timeout`, in seconds. A server that replies needs it only on a busy machine
 */
async function probe(port: number, text: string, limit = 2): Promise<string> {
  const { config, diagnostics } = await loadText(`virtual_server 10.0.0.1 80 {
    protocol TCP
    connect_timeout ${limit}
    delay_loop ${limit + 1}
    real_server 127.0.0.1 ${port} {\n ${text}\n }
  }`);
  assert.deepEqual(
    diagnostics.filter(({ severity }) => severity === 'warning'),
    [],
  );
  const [check] = config.virtualServers[0]!.realServers[0]!.checks;
  const { isGood, detail } = await new CheckConnections().probe(
    check as ConnectionCheck,
    new Pacer(nodePorts().clock),
  );
  return isGood ? 'good' : detail;
}

async function withServer<T>(server: Server, use: (port: number) => Promise<T>): Promise<T> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const sockets = new Set<Socket>();
  server.on('connection', (socket) => sockets.add(socket.on('error', () => {})));
  try {
    return await use((server.address() as { readonly port: number }).port);
  } finally {
    for (const socket of sockets) socket.destroy();
    server.close();
  }
}

/** Replies by path; a missing path gets no reply. */
const PAGES: Readonly<Record<string, string>> = {
  '/': 'HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nhi',
  '/moved': 'HTTP/1.0 302 Found\r\n\r\n',
  '/gone': 'HTTP/1.1 204 No Content\r\n\r\n',
  '/endless': 'HTTP/1.1 200 OK\r\n\r\nmore',
  '/other': 'SSH-2.0-OpenSSH\r\n\r\n',
};

function servePages(socket: Socket, requests: string[]): void {
  socket.on('error', () => {});
  socket.once('data', (chunk) => {
    requests.push(chunk.toString());
    const path = chunk.toString().split(' ')[1]!;
    const page = PAGES[path];
    if (page === undefined) return;
    socket.write(page);
    if (path === '/endless') {
      const timer = setInterval(() => socket.write('more'), 50);
      socket.on('close', () => clearInterval(timer));
    } else if (path !== '/') socket.end();
  });
}

test('HTTP_GET compares status codes and digests', async () => {
  const digest = createHash('md5').update('hi').digest('hex');
  const requests: string[] = [];
  const get = (lines: string, more = ''): string =>
    `HTTP_GET {\n url {\n ${lines.replaceAll(';', '\n')}\n }\n ${more}\n }`;
  await withServer(
    createServer((socket) => servePages(socket, requests)),
    async (port) => {
      const cases: readonly (readonly [text: string, expected: string, limit?: number])[] = [
        [get('path /'), 'good'],
        [get(`path /;digest ${digest}`), 'good'],
        [get(`path /;digest ${digest.replace(/^./, 'x')}`), `/: digest ${digest}`],
        [get('path /;regex "^H."; regex_options caseless'), 'good'],
        [get('path /;regex "^H."'), '/: the body lacks ^H.'],
        [get('path /;regex h; regex_no_match'), '/: the body has h'],
        [get('path /moved'), '/moved: status code 302'],
        [get('path /moved;status_code 200 300-302'), 'good'],
        [get('path /gone'), 'good'],
        [get('path /other'), '/other: no HTTP reply'],
        [get('path /silent'), 'no reply in 0.2 s', 0.2],
        [get('path /endless'), 'the reply has no end', 1],
        [get('path /', 'url {\n path /moved\n }'), '/moved: status code 302'],
        [get('path /', 'connect_ip 127.0.0.1\n bindto 127.0.0.2\n virtualhost www'), 'good'],
      ];
      for (const [text, expected, limit] of cases) {
        assert.equal(await probe(port, text, limit), expected, text);
      }
      assert.match(
        requests[0]!,
        /^GET \/ HTTP\/1\.0\r\n.*KeepAliveClient.*\r\nHost: 127\.0\.0\.1:/s,
      );
      assert.match(requests.at(-1)!, /\r\nHost: www\r\n/);
    },
  );
});

test('TCP_CHECK and SMTP_CHECK tell why a server is down', async () => {
  const mails = await MailServer.start({
    reply: (line) => (line === 'HELO bad' ? '554 go away' : undefined),
  });
  const { port } = mails;
  try {
    assert.equal(await probe(port, 'TCP_CHECK {\n }'), 'good');
    assert.equal(await probe(port, 'SMTP_CHECK {\n }'), 'good');
    const refusal = 'reply to HELO: 554 go away';
    assert.equal(await probe(port, 'SMTP_CHECK {\n helo_name bad\n }'), refusal);
    // The same port again, which the kernel keeps after an ordinary end.
    const bound = `TCP_CHECK {\n bind_port ${await freePort()}\n }`;
    assert.equal(await probe(port, bound), 'good');
    assert.equal(await probe(port, bound), 'good');
  } finally {
    // Otherwise a failure would keep the process of the tests alive.
    await mails.stop();
  }
  assert.equal(await probe(port, 'TCP_CHECK {\n }'), 'connection refused');
  assert.match(await probe(port, 'SMTP_CHECK {\n }'), /refused/);
});

function freePort(): Promise<number> {
  return withServer(createServer(), async (port) => port);
}

test('SSL_GET accepts the certificates of internal servers, and sends a name if told to', async (t) => {
  const dir = await makeTempDir('ssl-get');
  t.after(() => dir.remove());
  const [key, cert] = [`${dir.path}/key`, `${dir.path}/cert`];
  const kind = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1';
  const line = `req -x509 ${kind} -nodes -days 2 -subj /CN=mock -keyout ${key} -out ${cert}`;
  if (spawnSync('openssl', line.split(' ')).error !== undefined) {
    t.skip('openssl is not installed');
    return;
  }
  const names: unknown[] = [];
  const tls = { key: await readFile(key), cert: await readFile(cert) };
  const server = createTlsServer(tls, (socket) => {
    names.push(socket.servername);
    servePages(socket, []);
  });
  await withServer(server, async (port) => {
    assert.equal(await probe(port, 'SSL_GET {\n url {\n path /\n }\n }'), 'good');
    const named = 'virtualhost www.example.org\n enable_sni';
    assert.equal(await probe(port, `SSL_GET {\n url {\n path /\n }\n ${named}\n }`), 'good');
    assert.deepEqual(names, [false, 'www.example.org']);
    assert.notEqual(await probe(port, 'HTTP_GET {\n url {\n path /\n }\n }'), 'good');
  });
  await withServer(
    createServer((socket) => servePages(socket, [])),
    async (port) => {
      assert.notEqual(await probe(port, 'SSL_GET {\n url {\n path /\n }\n }'), 'good');
    },
  );
});
