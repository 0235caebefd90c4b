import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HttpReply } from '../../../../../server/ops/http/http-message.ts';
import { consoleAddress } from '../../../../../server/ops/startup/console-address.ts';
import { request } from './http-request.ts';
import { configWith, simRouter } from './sim-router.ts';

const SCRIPT = '/ui/start-0123abcd.js';
const LINK = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', accept: 'text/html' };

function get(
  path: string,
  headers: Record<string, string> = {},
  lines: readonly string[] = [],
): Promise<HttpReply> {
  const asked = request('/', { path, headers: { host: 'localhost:2181', ...headers } });
  return simRouter({ lines }).answer(asked, 'client');
}

test('the page has a strict policy, and is validated by its ETag', async () => {
  const { status, headers, body } = await get('/ui/');
  assert.deepEqual(
    [status, String(body), headers['cache-control']],
    [200, 'index.html', 'no-cache'],
  );
  assert.match(headers['content-security-policy']!, /default-src 'self'.*frame-ancestors 'none'/);
  assert.doesNotMatch(headers['content-security-policy']!, /unsafe/);
  assert.equal((await get('/ui/', { 'if-none-match': `W/${headers['etag']}` })).status, 304);
  assert.equal((await get(SCRIPT, { 'if-none-match': headers['etag']! })).status, 200);
});

test('a file is compressed only for a client that accepts it', async () => {
  for (const [accepted, encoding] of [
    ['br, GZIP;q=0.5', 'gzip'],
    ['gzip, deflate', 'gzip'],
    ['gzip;q=0', undefined],
    ['', undefined],
  ] as const) {
    const { headers, body } = await get(SCRIPT, { 'accept-encoding': accepted });
    assert.equal(headers['content-encoding'], encoding, accepted);
    assert.equal(String(body).endsWith('.gz'), encoding !== undefined);
    assert.match(headers['cache-control']!, /immutable/);
  }
});

test('no other name is served', async () => {
  for (const name of ['../cli/main.js', '%2e%2e/x.js', '/index.html', 'start-0123abcd.js.gz']) {
    assert.equal((await get(`/ui/${name}`)).status, 404, name);
  }
});

test('/ui, and / for a browser, redirect relatively', async () => {
  assert.equal((await get('/ui')).headers['location'], 'ui/');
  assert.equal((await get('/', LINK)).headers['location'], 'ui/');
  assert.match(String((await get('/')).body), /^\/ui\/ /m);
});

test('a link from another site opens the page, and nothing else', async () => {
  assert.equal((await get('/ui/', LINK)).status, 200);
  assert.equal((await get(SCRIPT, { origin: 'https://proxy.example' })).status, 200);
  for (const [path, headers] of [
    ['/api/v1/me', LINK],
    ['/api/v1/me', { ...LINK, 'sec-fetch-site': 'same-site' }],
    ['/metrics', LINK],
    ['/ui/', { ...LINK, host: 'rebound.example' }],
  ] as const) {
    assert.equal((await get(path, headers)).status, 403, `${path} ${JSON.stringify(headers)}`);
  }
});

test('behind a proxy, only a request that repeats its origin is accepted', async () => {
  const origin = 'https://ops.example.org';
  for (const [headers, status] of [
    [{ origin, 'okapi-origin': origin }, 200],
    [{ origin }, 403],
    [{ origin: 'https://other.example.org', 'okapi-origin': origin }, 403],
    [{ origin: 'null', 'okapi-origin': 'null' }, 403],
    [{ origin, 'okapi-origin': origin, 'sec-fetch-site': 'same-site' }, 403],
    [{ origin, 'okapi-origin': origin, 'sec-fetch-site': 'cross-site' }, 403],
  ] as const) {
    assert.equal((await get('/api/v1/me', headers)).status, status, JSON.stringify(headers));
  }
});

test('http.console=false removes the pages, and an admin.commandURL of /ui keeps its path', async () => {
  const off = ['http.console=false'];
  for (const path of ['/ui', '/ui/', SCRIPT]) assert.equal((await get(path, {}, off)).status, 404);
  assert.equal((await get('/', { accept: 'text/html' }, off)).status, 200);
  assert.match(String((await get('/ui/srvr', {}, ['admin.commandURL=/ui'])).body), /server_stats/);
  assert.throws(() => configWith(['http.console=read-only']), /one of true, readOnly, false/);
});

test('the address of the console has the host on which the server listens', () => {
  const ports = { port: 2181, securePort: null };
  for (const [line, expected] of [
    ['', 'http://localhost:2181/ui/'],
    ['clientPortAddress=0.0.0.0', 'http://localhost:2181/ui/'],
    ['clientPortAddress=10.0.0.1', 'http://10.0.0.1:2181/ui/'],
    ['clientPortAddress=::1', 'http://[::1]:2181/ui/'],
    ['http.console=false', null],
    ['http.enabled=false', null],
  ] as const) {
    assert.equal(consoleAddress(configWith([line]), ports), expected, line);
  }
  const secure = { port: null, securePort: 2281 };
  assert.equal(consoleAddress(configWith([]), secure), 'https://localhost:2281/ui/');
});
