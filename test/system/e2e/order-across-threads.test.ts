/** A program does not notice that its connections belong to different socket threads. */

import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { connect as openSession } from '../../../client/index.ts';
import { RequestEncoder } from '../../bench/at-size/tree.ts';
import { adminToken } from '../../support/admin-token.ts';
import { freePort } from '../../support/free-port.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { WireSession } from '../../support/wire-client.ts';

const skip = skipWithoutOkapi();
const READ = new RequestEncoder().getData(1, '/zookeeper');

function get(path: string): string {
  return `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
}

/** Sends a request, closes this side as `nc -N` does, and resolves with the reply. */
function ask(port: number, request: string): Promise<string> {
  return text(connect(port, '127.0.0.1').end(request));
}

test('statistics include each read that was answered before', { skip }, async (t) => {
  const adminPort = await freePort();
  const admin = { 'admin.enableServer': 'true', 'admin.serverPort': String(adminPort) };
  const server = await startOkapi({ config: admin });
  const token = await adminToken(server.port);
  const asAdmin = get('/commands/cons').replace('\r\n', `\r\nAuthorization: Bearer ${token}\r\n`);
  t.after(() => server.stop());
  const client = await WireSession.open({ port: server.port });
  t.after(() => client.disconnect());
  const ways = [
    ['cons', server.port, 'cons', /recved=(\d+)/g],
    ['HTTP on the client port', server.port, asAdmin, /"packets_received" : (\d+)/g],
    ['the AdminServer', adminPort, get('/commands/cons'), /"packets_received" : (\d+)/g],
  ] as const;
  // The handshake counts, too.
  let sentCount = 1;
  for (const [way, port, request, pattern] of ways) {
    for (let round = 0; round < 20; round++) {
      await client.request(READ);
      sentCount += 1;
      const reply = await ask(port, request);
      const counts = [...reply.matchAll(pattern)].map(([, count]) => Number(count));
      assert.equal(Math.max(...counts), sentCount, `${way}: ${reply}`);
    }
  }
});

test('a scraper that closes its side after the request gets the metrics', async (t) => {
  const metricsPort = await freePort();
  const server = await startOkapi({ config: { 'metricsProvider.httpPort': String(metricsPort) } });
  t.after(() => server.stop());
  for (let round = 0; round < 20; round++) {
    for (const port of [server.port, metricsPort]) {
      assert.match(await ask(port, get('/metrics')), /^okapi_role/m);
    }
  }
});

test('statistics keep the order of reads and other requests, and the last reads of a client', {
  skip,
}, async (t) => {
  const server = await startOkapi({ config: { forceSync: 'no' } });
  t.after(() => server.stop());
  const readCount = async (): Promise<number> =>
    Number(
      /^zk_cnt_zookeeper_read_per_namespace\t(\d+)/m.exec(await ask(server.port, 'mntr'))?.[1],
    );
  const client = await openSession(`127.0.0.1:${server.port}`);
  t.after(() => client.close());
  for (let i = 0; i < 5; i++) await client.getData('/zookeeper');
  await client.create('/written');
  assert.match(await ask(server.port, 'cons'), /lop=CREA/);
  for (let i = 0; i < 5; i++) await client.getData('/zookeeper');
  await client.close();
  assert.equal(await readCount(), 10);

  const leaving = await WireSession.open({ port: server.port });
  for (let i = 0; i < 5; i++) await leaving.request(READ);
  leaving.disconnect();
  assert.equal(await readCount(), 15);
});

test('a client at maxClientCnxns can connect as soon as it has closed a connection', {
  skip,
}, async (t) => {
  const server = await startOkapi({ config: { maxClientCnxns: '1', forceSync: 'no' } });
  t.after(() => server.stop());
  for (let round = 0; round < 200; round++) {
    const client = await WireSession.open({ port: server.port });
    await client.request(READ);
    client.disconnect();
  }
  assert.doesNotMatch(server.log(), /connection rejected/);
});
