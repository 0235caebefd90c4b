import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HttpListenerKind } from '../../../../server/http/access-table.ts';
import type { HttpReply, HttpRequest } from '../../../../server/http/http-message.ts';
import type { HttpRouter } from '../../../../server/http/http-router.ts';
import { type ReadinessFacts, readinessOf } from '../../../../server/http/readiness.ts';
import { SimLog } from '../../../sim/in-process-server.ts';
import { request } from './http-request.ts';
import { simRouter } from './sim-router.ts';

const READY: ReadinessFacts = {
  isStopping: false,
  isDraining: false,
  mode: 'follower',
  acceptsClients: true,
  diskProblem: null,
  commitProblem: null,
  delayMs: 0,
};

type Given = { readonly words?: readonly string[]; readonly facts?: Partial<ReadinessFacts> };

function answer(
  asked: HttpRequest,
  given: Given = {},
  listener: HttpListenerKind = 'client',
): Promise<HttpReply> {
  return routerOf(given).answer(asked, listener);
}

function routerOf({ words = ['mntr'], facts = {} }: Given, log: SimLog = new SimLog()): HttpRouter {
  const backend = { readiness: () => readinessOf({ ...READY, ...facts }) };
  return simRouter({ lines: [`4lw.commands.whitelist=srvr,${words}`], backend, log });
}

test('readyz replies with 200 when the server serves clients', async () => {
  const { status, body } = await answer(request('/readyz'));
  assert.deepEqual([status, body], [200, 'ok\n']);
});

test('readyz replies with 503 and the reason when a condition does not hold', async () => {
  const cases: readonly [Partial<ReadinessFacts>, reason: RegExp][] = [
    [{ mode: null, acceptsClients: false }, /quorum: no leader yet/],
    [{ mode: 'read-only' }, /no quorum: this server serves read-only clients/],
    [{ mode: 'leader', acceptsClients: false }, /leaderServes=no/],
    [{ mode: 'witness', acceptsClients: false }, /this server is a witness/],
    [{ isStopping: true, acceptsClients: false }, /the server is stopping/],
    [{ diskProblem: 'it is full' }, /disk: it is full/],
    [{ commitProblem: 'writes wait' }, /quorum: writes wait/],
  ];
  for (const [facts, reason] of cases) {
    const { status, body } = await answer(request('/readyz'), { facts });
    assert.equal(status, 503);
    assert.match(body as string, reason);
    assert.equal((await answer(request('/livez'), { facts })).status, 200);
  }
});

test('readyz lists all conditions when the query has verbose', async () => {
  const { body } = await answer(request('/readyz?verbose'), { facts: { diskProblem: 'full' } });
  assert.match(
    body as string,
    /^\[\+\] quorum: ok\n\[\+\] clients: ok\n\[-\] disk: .*\nnot ready\n$/,
  );
});

test('metrics follow the whitelist on the client port only', async () => {
  assert.equal((await answer(request('/metrics'))).body, 'uptime 1\n');
  const refused = await answer(request('/metrics'), { words: ['srvr'] });
  assert.equal(refused.status, 403);
  assert.match(refused.body as string, /add mntr to 4lw.commands.whitelist/);
  assert.equal((await answer(request('/metrics'), { words: [] }, 'metrics')).status, 200);
});

test('requests of foreign pages, for unknown paths or with other methods are rejected', async () => {
  const foreign = request('/metrics', { headers: { host: 'evil.example' } });
  assert.equal((await answer(foreign)).status, 403);
  assert.equal((await answer(request('/nothing'))).status, 404);
  const post = await answer(request('/readyz', { method: 'POST' }));
  assert.deepEqual([post.status, post.headers['allow']], [405, 'GET']);
});

const PLATFORM_NAMES = ['zookeeper.kafka:7000', 'zk-0.zk-headless', 'zookeeper.service.consul'];
const PROMETHEUS = { 'user-agent': 'Prometheus/3.1.0', 'accept-encoding': 'gzip' };

test('programs that are no browsers may use any host name for monitoring', async () => {
  const cases: readonly [HttpListenerKind, path: string, headers: object, status: number][] = [
    ['metrics', '/metrics', PROMETHEUS, 200],
    ['metrics', '/metrics', {}, 200],
    ['admin', '/commands/ruok', { 'user-agent': 'curl/8.5.0' }, 200],
    ['admin', '/commands/ruok', {}, 200],
    ['client', '/metrics', PROMETHEUS, 200],
    ['client', '/livez', { 'user-agent': 'kube-probe/1.31' }, 200],
    ['client', '/readyz', {}, 200],
    ['client', '/commands/mntr', { 'user-agent': 'curl/8.5.0' }, 403],
  ];
  for (const host of PLATFORM_NAMES) {
    for (const [listener, path, headers, status] of cases) {
      const reply = await answer(request(path, { headers: { ...headers, host } }), {}, listener);
      assert.equal(reply.status, status, `${host} ${listener} ${path}`);
    }
  }
});

test('a browser may use an unknown host name on no port, whatever its page sets', async () => {
  const host = 'evil.example';
  for (const headers of [
    { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64)' },
    { ...PROMETHEUS, 'accept-language': 'en-US' },
    { ...PROMETHEUS, 'accept-language': '' },
    { ...PROMETHEUS, origin: `http://${host}` },
    { ...PROMETHEUS, referer: `http://${host}/` },
    { ...PROMETHEUS, 'sec-fetch-site': 'same-origin' },
  ]) {
    for (const listener of ['client', 'admin', 'metrics'] as const) {
      for (const path of ['/metrics', '/readyz', '/commands/mntr']) {
        const reply = await answer(request(path, { headers: { ...headers, host } }), {}, listener);
        assert.equal(reply.status, 403, `${JSON.stringify(headers)} ${listener} ${path}`);
      }
    }
  }
});

test('a refused host name is logged once with the remedy, up to 100 names', async () => {
  const log = new SimLog();
  const router = routerOf({}, log);
  const ask = (host: string): Promise<HttpReply> =>
    router.answer(request('/', { headers: { host } }), 'client');
  await ask('zk.example:2181');
  await ask('ZK.example');
  assert.equal(log.lines.length, 1);
  assert.match(JSON.stringify(log.lines), /http\.allowedHosts/);
  for (let i = 0; i < 200; i++) await ask(`zk${i}.example`);
  assert.equal(log.lines.length, 100);
});

test('an unexpected error is logged, and its text is not in the reply', async () => {
  const log = new SimLog();
  const readiness = (): never => {
    throw new Error('a detail');
  };
  const { status, body } = await simRouter({ backend: { readiness }, log }).answer(
    request('/readyz'),
    'client',
  );
  assert.deepEqual([status, body], [500, 'internal error; see the log of the server\n']);
  assert.match(JSON.stringify(log.matching('cannot answer an HTTP request')), /a detail/);
});

test('vitals refuse more seconds than the server keeps', async () => {
  for (const seconds of ['901', '-1', 'all']) {
    const { status, body } = await answer(request(`/vitals?seconds=${seconds}`));
    assert.deepEqual([status, body], [400, 'seconds must be a whole number up to 900\n']);
  }
});
