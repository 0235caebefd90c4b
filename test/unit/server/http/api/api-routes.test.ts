import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { digestId } from '../../../../../client/index.ts';
import { Permission } from '../../../../../protocol/permission.ts';
import { ApiError } from '../../../../../znodes/api/api-error.ts';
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

test('the ACL of / makes an administrator only with a quorum, and by the true address', async () => {
  const ids = [
    { scheme: 'digest', id: digestId('ann', 'pw') },
    { scheme: 'ip', id: '10.0.0.1' },
  ];
  const rootAcl = ids.map((id) => ({ perms: Permission.ALL, id }));
  const ann = { authorization: 'digest ann:pw' };
  assert.equal(await ask({ rootAcl }, AUTHORS, ann), '200');
  const lines = ['IPAuthenticationProvider.usexforwardedfor=true'];
  const api = { ...SIM_API, idsOfTicket: () => [ids[1]!] };
  const refusals = [
    await ask({ rootAcl, backend: { api: { ...SIM_API, isServing: () => false } } }, AUTHORS, ann),
    await ask({ rootAcl, lines }, AUTHORS, { authorization: 'ip', 'x-forwarded-for': '10.0.0.1' }),
    await ask({ rootAcl, backend: { api } }, AUTHORS, { 'okapi-ticket': 'of 10.0.0.1' }),
  ];
  assert.deepEqual(refusals, Array(3).fill('403 NOT_ADMINISTRATOR'));
});

test('an error after the first line is the last line', async () => {
  const past = {
    async *run() {
      yield Buffer.from('{}\n');
      throw new ApiError('TIMEOUT', 'late');
    },
  };
  const { body } = await simRouter({ past }).answer(request('/api/v1/export?path=/'), 'client');
  assert.equal(
    await text(body as AsyncIterable<Uint8Array>),
    '{}\n{"kind":"error","code":"TIMEOUT","message":"late","remedy":null}\n',
  );
});
