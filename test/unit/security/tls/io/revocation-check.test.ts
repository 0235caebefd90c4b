import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { download } from '../../../../../lib/io/download.ts';
import { readCertificate } from '../../../../../security/tls/certificate.ts';
import { RevocationCheck } from '../../../../../security/tls/io/revocation-check.ts';
import { createNextUpdates, earliestNextUpdate } from '../../../../../security/tls/next-updates.ts';
import { RevocationList } from '../../../../../security/tls/revocation-list.ts';
import { EventQueue } from '../../../../support/event-queue.ts';
import { extensions, type Holder, issue, listOf } from '../../../../support/pki.ts';

const root = issue({ name: 'root', isAuthority: true });

async function serve(t: TestContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Returns the verdict about a connection, which stays open until the end of the test. */
async function connect(
  t: TestContext,
  check: RevocationCheck,
  holder: Holder,
  onRevoked: (name: string) => void = () => {},
): Promise<string> {
  const path = [];
  for (let next: Holder | null = holder; next; next = next.by) path.push(readCertificate(next.der));
  const socket = Object.assign(new EventEmitter(), { destroyed: false });
  t.after(() => socket.emit('close'));
  const distrust = await check.check({ socket, path, onRevoked: () => onRevoked(holder.name) });
  return distrust === null ? 'accepted' : `${distrust.code}: ${distrust.text}`;
}

test('a certificate needs a valid list of its issuer in the file', async (t) => {
  const client = issue({ name: 'client', by: root, listUrl: 'http://127.0.0.1:1/a' });
  const forger = issue({ name: 'root', isAuthority: true });
  const scope = (url: string): Buffer => listOf(root, { extensions: [extensions.listScope(url)] });
  const cases: readonly (readonly [readonly Buffer[], RegExp])[] = [
    [[listOf(root)], /^accepted/],
    [[listOf(root, { days: [-9, -1] }), listOf(root)], /^accepted/],
    [[listOf(forger, { revoked: [client] }), listOf(root)], /^accepted/],
    [[scope('http://127.0.0.1:1/a')], /^accepted/],
    [[listOf(root), listOf(root, { revoked: [client] })], /^CERT_REVOKED: CN=client \(serial 01/],
    [[], /^UNABLE_TO_GET_CRL: .* crl.location has no list of CN=root; add it/],
    [[listOf(root, { days: [-9, -1] })], /^UNABLE_TO_GET_CRL: .* has expired at /],
    [[listOf(forger)], /is not signed by CN=root/],
    [[scope('http://127.0.0.1:1/b')], /is for other certificates/],
    [[listOf(root, { digest: 'sha1' })], /is signed with SHA-1/],
  ];
  for (const [lists, expected] of cases) {
    const check = new RevocationCheck({ lists, fetches: false });
    assert.match(await connect(t, check, client), expected);
  }
});

test('an authority that may not sign lists confirms no certificate', async (t) => {
  const by = issue({ name: 'ca', isAuthority: true, extensions: [extensions.keyUsage(0x04)] });
  const check = new RevocationCheck({ lists: [listOf(by)], fetches: false });
  assert.match(await connect(t, check, issue({ name: 'client', by })), /cRLSign/);
});

test('a new file closes the connections that it revokes, and an expired one closes none', async (t) => {
  const [first, second] = ['first', 'second'].map((name) => issue({ name, by: root }));
  const check = new RevocationCheck({ lists: [listOf(root)], fetches: false });
  const closed: string[] = [];
  for (const each of [first!, second!]) await connect(t, check, each, (name) => closed.push(name));
  check.update({ lists: [listOf(root, { days: [-9, -1] })], fetches: false });
  assert.deepEqual(closed, []);
  check.update({ lists: [listOf(root, { revoked: [second!] })], fetches: false });
  assert.deepEqual(closed, ['second']);
});

test('a downloaded list is shared, outlasts bad downloads, and is refreshed', async (t) => {
  const requests = new EventQueue<void>();
  let body = listOf(root);
  const listUrl = await serve(t, (_request, reply) => {
    reply.end(body);
    requests.push();
  });
  const [first, second] = ['first', 'second'].map((name) => issue({ name, by: root, listUrl }));
  const rarely = new RevocationCheck({ lists: [], fetches: true });
  const verdicts = await Promise.all([first!, second!].map((each) => connect(t, rarely, each)));
  assert.deepEqual([...verdicts, await connect(t, rarely, first!)], Array(3).fill('accepted'));
  assert.equal(requests.pending.length, 1);

  const nextUpdates = createNextUpdates();
  const check = new RevocationCheck({ lists: [], fetches: true, nextUpdates }, 5);
  const closed = new EventQueue<string>();
  for (const each of [first!, second!]) await connect(t, check, each, closed.push);
  assert.equal(earliestNextUpdate(nextUpdates), new RevocationList(body).nextUpdateMs);
  body = listOf(root, { revoked: [second!] });
  assert.equal(await closed.next(), 'second');
  const replayed = listOf(root, { days: [-2, 7] });
  const forged = listOf(issue({ name: 'root' }), { days: [0, 7] });
  for (const bad of [replayed, forged, Buffer.from('<html>')]) {
    body = bad;
    // A download begins only after the previous one was examined.
    await requests.take(requests.pending.length + 2);
    assert.equal(await connect(t, check, first!), 'accepted');
    assert.match(await connect(t, check, second!), /^CERT_REVOKED/);
  }
});

test('a distribution point that fails is not awaited while another has a valid list', async (t) => {
  let failures = 0;
  const failing = await serve(t, (request) => {
    failures += 1;
    request.destroy();
  });
  const listUrl = [failing, await serve(t, (_request, reply) => reply.end(listOf(root)))];
  const client = issue({ name: 'client', by: root, listUrl });
  const check = new RevocationCheck({ lists: [], fetches: true });
  assert.equal(await connect(t, check, client), 'accepted');
  const laterMs = performance.now() + 5000;
  t.mock.method(performance, 'now', () => laterMs);
  assert.equal(await connect(t, check, client), 'accepted');
  assert.equal(failures, 1);
});

test('a revoked authority causes no download', async (t) => {
  const asked: unknown[] = [];
  const listUrl = await serve(t, ({ url }, reply) => reply.end(String(asked.push(url))));
  const middle = issue({ name: 'middle', by: root, isAuthority: true });
  const lists = [listOf(root, { revoked: [middle] })];
  const client = issue({ name: 'client', by: middle, listUrl });
  const verdict = await connect(t, new RevocationCheck({ lists, fetches: true }), client);
  assert.match(verdict, /^CERT_REVOKED: CN=middle/);
  assert.deepEqual(asked, []);
});

test('a download has limits for size, time and redirections', async (t) => {
  const origin = await serve(t, ({ url, headers }, reply) => {
    if (url === '/slow') reply.write('x');
    else if (url === '/large') reply.end('x'.repeat(11));
    else if (url === '/loop') reply.writeHead(302, { location: '/loop' }).end();
    else if (url === '/moved') reply.writeHead(301, { location: '/' }).end();
    else reply.writeHead(headers['if-none-match'] === 'v1' ? 304 : 200, { etag: 'v1' }).end('list');
  });
  const options = { maxBytes: 10, timeoutMs: 60_000, etag: undefined };
  const expected = { body: Buffer.from('list'), etag: 'v1' };
  assert.deepEqual(await download(`${origin}/moved`, options), expected);
  assert.equal(await download(origin, { ...options, etag: 'v1' }), null);
  await assert.rejects(download(`${origin}/large`, options), /more than 10 bytes/);
  await assert.rejects(download(`${origin}/loop`, options), /more than 3 redirections/);
  await assert.rejects(download(`${origin}/slow`, { ...options, timeoutMs: 20 }), /in 20 ms/);
});
