import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { digestId } from '../../../../../../client/index.ts';
import { Permission } from '../../../../../../protocol/permission.ts';
import type { ApiHandlers } from '../../../../../../server/ops/http/api/api-handler.ts';
import type { HttpRequest } from '../../../../../../server/ops/http/http-message.ts';
import { ApiError } from '../../../../../../subtree/api/api-error.ts';
import { request } from '../http-request.ts';
import { SIM_API, type SimRouterOptions, simRouter, TOKEN } from '../sim-router.ts';

const HISTORY = '/api/v1/history?path=/';
const AUTHORS = '/api/v1/authors?of=0x1@0x1';

async function ask(options: SimRouterOptions, target: string, headers = {}): Promise<string> {
  const { status, body } = await simRouter(options).answer(request(target, { headers }), 'client');
  return status === 200 ? '200' : `${status} ${JSON.parse(String(body)).code}`;
}

test('a server that is loading, or has http.history=false, says so', async () => {
  assert.equal(
    await ask({ backend: { api: null, authorization: null } }, HISTORY),
    '503 UNAVAILABLE',
  );
  const options = { lines: ['http.history=false', 'http.tokenFile=/token'] };
  for (const target of [HISTORY, AUTHORS]) {
    assert.equal(await ask(options, target, { authorization: `Bearer ${TOKEN}` }), '403 DISABLED');
  }
});

test('a foreign page gets nothing', async () => {
  for (const headers of [
    { 'sec-fetch-site': 'cross-site' },
    { origin: 'null' },
    { host: 'example.org' },
  ]) {
    assert.equal(await ask({}, HISTORY, headers), '403 FOREIGN_REQUEST');
  }
});

test('the ACL of /, which any client may have set, makes no administrator', async () => {
  const rootAcl = [{ perms: Permission.ALL, id: { scheme: 'digest', id: digestId('ann', 'pw') } }];
  const ann = { authorization: 'digest ann:pw' };
  assert.equal(await ask({ rootAcl }, AUTHORS, ann), '403 NOT_ADMINISTRATOR');
});

test('an address is an identity only by http.ipAcls, or by the ticket of a client there', async () => {
  const idsOf = async (headers: object, ...lines: string[]): Promise<string> => {
    const api = { ...SIM_API, idsOfTicket: (id: string) => [{ scheme: 'ip', id }] };
    const routes: ApiHandlers = {
      'GET table': ({ caller }) => ({ kind: 'json', value: caller.ids.map(({ id }) => id) }),
    };
    const sent = request('/api/v1/table', { headers: { 'okapi-request': '1', ...headers } });
    const { body } = await simRouter({ lines, routes, backend: { api } }).answer(sent, 'client');
    const reply = JSON.parse(String(body));
    return reply.code ?? reply.join();
  };
  const forwarded = { authorization: 'ip', 'x-forwarded-for': '10.0.0.1' };
  const trusts = 'IPAuthenticationProvider.usexforwardedfor=true';
  assert.equal(await idsOf({}), 'LOGIN_REQUIRED');
  assert.equal(await idsOf(forwarded, trusts), 'LOGIN_REQUIRED');
  assert.equal(await idsOf({ 'okapi-ticket': '10.0.0.1' }), '');
  assert.equal(await idsOf({ 'okapi-ticket': '127.0.0.1' }), '127.0.0.1');
  assert.equal(await idsOf(forwarded, trusts, 'http.ipAcls=true'), '127.0.0.1');
});

test('me tells which ACL entries count for znodes and for old values', async () => {
  const accessOf = async (headers: HttpRequest['headers'], ...lines: string[]): Promise<string> => {
    const api = { ...SIM_API, idsOfTicket: (scheme: string) => [{ scheme, id: '127.0.0.1' }] };
    const router = simRouter({ lines, backend: { api } });
    const { body } = await router.answer(request('/api/v1/me', { headers }), 'client');
    const { znodeAccess, historyAccess } = JSON.parse(String(body));
    return `${znodeAccess} ${historyAccess}`;
  };
  assert.equal(await accessOf({}), 'none none');
  assert.equal(await accessOf({}, 'http.ipAcls=true'), 'named none');
  assert.equal(await accessOf({ authorization: 'digest made:up' }), 'named named');
  assert.equal(await accessOf({ 'okapi-ticket': 'ip' }), 'acls none');
  assert.equal(await accessOf({ 'okapi-ticket': 'sasl' }), 'acls named');
  assert.equal(await accessOf({ authorization: `Bearer ${TOKEN}` }), 'acls acls');
  assert.equal(await accessOf({}, 'http.anonymous=true'), 'acls acls');
});

test('a connection without a login reads the present from the logs, but not the past', async () => {
  const options = { backend: { api: { ...SIM_API, idsOfTicket: () => [] } } };
  const headers = { 'okapi-ticket': 'any' };
  assert.equal(await ask(options, '/api/v1/node?path=/&at=now', headers), '200');
  for (const target of [HISTORY, '/api/v1/node?path=/&at=0x1', '/api/v1/changes?path=/']) {
    assert.equal(await ask(options, target, headers), '403 NOT_ADMINISTRATOR');
  }
});

test('the probe of okapi rm, a URL alone, learns whether there is a history', async () => {
  assert.equal(await ask({}, '/api/v1/history'), '401 LOGIN_REQUIRED');
  assert.equal(await ask({ lines: ['http.history=false'] }, '/api/v1/history'), '403 DISABLED');
});

test('an error after the first line is the last line', async () => {
  const history = {
    async *run() {
      yield Buffer.from('{}\n');
      throw new ApiError('TIMEOUT', 'late');
    },
  };
  const { body } = await simRouter({ history }).answer(
    request('/api/v1/export?path=/', { headers: { authorization: `Bearer ${TOKEN}` } }),
    'client',
  );
  assert.equal(
    await text(body as AsyncIterable<Uint8Array>),
    '{}\n{"kind":"error","code":"TIMEOUT","message":"late","remedy":null}\n',
  );
});
