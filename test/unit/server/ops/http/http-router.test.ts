import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HttpListenerKind } from '../../../../../server/ops/admin/access.ts';
import type { HttpReply, HttpRequest } from '../../../../../server/ops/http/http-message.ts';
import type { HttpRouter } from '../../../../../server/ops/http/http-router.ts';
import { type ReadinessFacts, readinessOf } from '../../../../../server/ops/http/readiness.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';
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

test('readyz stays 200 at a limit, and shows it only with verbose', async () => {
  const facts = { mode: 'leader', refusalCauses: ['followerMemory', 'maxCnxns'] } as const;
  assert.equal((await answer(request('/readyz'), { facts })).body, 'ok\n');
  const { status, body } = await answer(request('/readyz?verbose'), { facts });
  assert.equal(status, 200);
  assert.match(body as string, /^\[!\] clients: refuses new clients: .* maxCnxns; /m);
  assert.match(body as string, /^\[!\] memory: refuses writes that add data: .* follower/m);
});

test('readyz lists all conditions when the query has verbose', async () => {
  const { body } = await answer(request('/readyz?verbose'), { facts: { diskProblem: 'full' } });
  assert.match(
    body as string,
    /^\[\+\] quorum: ok\n\[\+\] clients: ok\n\[-\] disk: .*\n\[\+\] memory: ok\nnot ready\n$/,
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
  const foreign = request('/metrics', { headers: { origin: 'http://evil.example' } });
  assert.equal((await answer(foreign)).status, 403);
  assert.equal((await answer(request('/nothing'))).status, 404);
  const post = await answer(request('/readyz', { method: 'POST' }));
  assert.deepEqual([post.status, post.headers['allow']], [405, 'GET']);
});

test('probes get the status under any host name, wherever the commands are', async () => {
  const headers = { host: 'zookeeper.service.consul' };
  for (const url of ['/commands', '', '/api/v1']) {
    const router = simRouter({ lines: [`admin.commandURL=${url || '/'}`] });
    for (const path of ['/livez', '/readyz', '/metrics', `${url}/ruok`, `${url}/mntr`]) {
      assert.equal((await router.answer(request(path, { headers }), 'client')).status, 200, path);
    }
    for (const path of ['/top', '/api/v1/me', `${url}/dump`]) {
      const { body } = await router.answer(request(path, { headers }), 'client');
      assert.match(String(body), /http\.allowedHosts/, path);
    }
  }
});

test('a refused host name is logged once with the remedy, up to 100 names', async () => {
  const log = new SimLog();
  const router = routerOf({}, log);
  const ask = (host: string): Promise<HttpReply> =>
    router.answer(request('/ui/', { headers: { host } }), 'client');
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
