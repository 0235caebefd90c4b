import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ApiHandlers } from '../../../../../../server/ops/http/api/api-handler.ts';
import { LOGIN_MS, Logins } from '../../../../../../server/ops/http/api/logins.ts';
import type { HttpReply, HttpRequest } from '../../../../../../server/ops/http/http-message.ts';
import { SimClock } from '../../../../../sim/clock.ts';
import { SimLog } from '../../../../../sim/in-process-server.ts';
import { request } from '../http-request.ts';
import { simRouter, TOKEN } from '../sim-router.ts';

const ROUTES: ApiHandlers = {
  'POST changes': ({ body }) => ({ kind: 'json', value: { body } }),
  'GET search': () => ({
    kind: 'lines',
    lines: (async function* () {
      yield [{ n: 1 }, { n: 2 }];
      throw new Error('secret path');
    })(),
  }),
  'GET events': ({ signal }) => ({
    kind: 'events',
    lines: (async function* () {
      yield { kind: 'hello' };
      await once(signal, 'abort');
    })(),
  }),
};
const ANN = { authorization: 'digest ann:secret' };

/** Returns functions that send requests to one server. A request with a body is a POST. */
function server(...lines: readonly string[]) {
  const [clock, log] = [new SimClock(), new SimLog()];
  const router = simRouter({ lines: ['http.tokenFile=/t', ...lines], routes: ROUTES, clock, log });
  const send = (
    name: string,
    headers: HttpRequest['headers'] = {},
    options: Partial<HttpRequest> = {},
  ): Promise<HttpReply> =>
    router.answer(
      request(`/api/v1/${name}`, { headers: { 'okapi-request': '1', ...headers }, ...options }),
      'client',
    );
  const call = async (
    name: string,
    headers: HttpRequest['headers'] = {},
    body?: object | string,
  ) => {
    const bytes = Buffer.from(typeof body === 'string' ? body : JSON.stringify(body ?? {}));
    const reply = await send(
      name,
      { 'content-type': 'application/json', ...headers },
      body === undefined ? {} : { method: 'POST', body: chunks(bytes) },
    );
    return { status: reply.status, ...JSON.parse(String(reply.body)) };
  };
  const logIn = async (body: object, headers = {}): Promise<HttpRequest['headers']> => ({
    'okapi-ticket': (await call('login', headers, body)).ticket,
  });
  return { clock, log, send, call, logIn };
}

async function* chunks(...all: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* all;
}

test('a login gives its identities until the logout, and its secrets reach no log', async () => {
  const { call, logIn, log } = server();
  const first = await logIn({ user: 'ann', password: 'sécret' });
  const me = await call('me', { ...first, authorization: 'Bearer of-a-proxy' });
  assert.deepEqual([me.users, me.isLoggedIn, me.hasProof], [['digest:ann'], true, false]);
  const second = await logIn({ token: TOKEN }, first);
  assert.equal((await call('me', first)).status, 401);
  const both = await call('me', second);
  assert.deepEqual([both.users, both.hasProof], [['digest:ann'], true]);
  assert.equal((await call('logout', second, '')).status, 200);
  assert.equal((await call('me', second)).code, 'UNAUTHENTICATED');
  assert.equal(log.matching('logged in').length, 2);
  assert.doesNotMatch(JSON.stringify(log.lines), /cret|token-of|login\./);
});

test('a login expires, and its ticket does not prevent the next one', async () => {
  const { call, logIn, clock } = server();
  const ticket = await logIn({ user: 'ann' });
  clock.pass(LOGIN_MS - 1);
  assert.equal((await call('me', ticket)).status, 200);
  clock.pass(1);
  assert.equal((await call('me', ticket)).status, 401);
  assert.deepEqual((await call('login', ticket, { token: TOKEN })).me.users, []);
});

test('the ticket of a link is good for one login, and for nothing else', async () => {
  const { call, logIn, clock } = server();
  const link = await logIn({ token: TOKEN, link: true });
  assert.equal((await call('me', link)).status, 401);
  assert.equal((await call('changes', link, {})).status, 401);
  clock.pass(1000);
  const { ticket, expiresInMs } = await call('login', link, {});
  assert.equal(expiresInMs, LOGIN_MS);
  assert.equal((await call('changes', { 'okapi-ticket': ticket }, {})).status, 200);
  assert.equal((await call('login', link, {})).status, 401);
});

test('only credentials that are sent again last longer', async () => {
  const { call, logIn, clock } = server();
  for (const body of [{}, { user: 'ann' }]) {
    const first = await logIn({ token: TOKEN });
    clock.pass(LOGIN_MS - 1);
    const { ticket, expiresInMs, me } = await call('login', first, body);
    assert.deepEqual([expiresInMs, me.hasProof], [1, true]);
    clock.pass(1);
    assert.equal((await call('me', { 'okapi-ticket': ticket })).status, 401);
  }
  const first = await logIn({ token: TOKEN });
  clock.pass(1000);
  const again = await call('login', first, { token: TOKEN });
  assert.equal(again.expiresInMs, LOGIN_MS);
  const second = { 'okapi-ticket': again.ticket };
  assert.equal((await call('login', second, { link: true })).code, 'BAD_REQUEST');
  assert.equal((await call('login', second, { user: 'ann', link: true })).me.hasProof, false);
});

test('an invalid login is refused, and keeps the earlier one', async () => {
  const { call, logIn, log } = server();
  const ticket = await logIn({ user: 'ann' });
  assert.equal((await call('login', ticket, { token: 'guess' })).status, 401);
  assert.equal(log.matching('credentials refused').length, 1);
  for (const body of [
    'null',
    '[]',
    '{',
    { password: 'a' },
    { user: 1 },
    { user: 'a:b' },
    { user: 'a\n' },
    { user: 'a', x: 1 },
  ]) {
    assert.equal((await call('login', ticket, body)).code, 'BAD_REQUEST', JSON.stringify(body));
  }
  assert.equal((await call('login', {}, { token: 'x'.repeat(17_000) })).code, 'TOO_LARGE');
  assert.equal((await call('login', {}, {})).code, 'BAD_REQUEST');
  assert.equal((await call('me', ticket)).status, 200);
  // Without credentials, a login replaces its ticket, once.
  assert.equal((await call('login', ticket, {})).status, 200);
  assert.equal((await call('login', ticket, {})).code, 'UNAUTHENTICATED');
  assert.equal((await call('me', ticket)).status, 401);
});

test('a flood of logins displaces neither another address nor an operator', () => {
  let count = 0;
  const logins = new Logins({ clock: new SimClock(), newSecret: () => String(count++) });
  const user = { user: 'Basic x', token: null };
  const kept = [logins.add(user, 'b'), logins.add({ user: null, token: 'Bearer t' }, 'a')];
  const flood = Array.from({ length: 1010 }, () => logins.add(user, 'a'));
  assert(kept.every((ticket) => logins.get(ticket) !== null));
  assert.equal(flood.filter((ticket) => logins.get(ticket) !== null).length, 998);
});

test('a change needs a login, JSON, a body within the limit, and the key', async () => {
  const { call, log } = server('jute.maxbuffer=10000');
  assert.deepEqual(await call('changes', ANN, { a: 1 }), { status: 200, body: { a: 1 } });
  assert.equal((await call('changes', {}, {})).code, 'LOGIN_REQUIRED');
  assert.equal(log.matching('request refused').length, 1);
  for (const type of [undefined, 'text/plain', 'text/plain; application/json']) {
    assert.equal((await call('changes', { ...ANN, 'content-type': type }, {})).status, 415);
  }
  assert.equal((await call('changes', ANN, { a: 'x'.repeat(60_000) })).status, 413);
  assert.equal((await call('changes', { ...ANN, 'content-length': '60000' }, {})).status, 413);
  assert.equal((await server('http.console=readOnly').call('changes', ANN, {})).code, 'READ_ONLY');
  const off = server('http.console=false');
  assert.equal((await off.call('changes', ANN, {})).code, 'DISABLED');
  assert.equal((await off.call('login', {}, { user: 'ann' })).code, 'DISABLED');
  assert.equal((await off.call('node?path=/', ANN)).status, 200);
});

test('bodies that do not end are limited in memory and in time', async () => {
  const { send, call, clock } = server('jute.maxbuffer=10000');
  const closed = new AbortController();
  const stalled = Array.from({ length: 8 }, () => {
    const body = (async function* () {
      yield Buffer.alloc(56_000);
      await once(closed.signal, 'abort');
    })();
    const signal = AbortSignal.any([closed.signal]);
    return send(
      'changes',
      { ...ANN, 'content-type': 'application/json' },
      { method: 'POST', body, signal },
    );
  });
  await nextTurn();
  const large = { a: 'x'.repeat(50_000) };
  assert.equal((await call('changes', ANN, large)).code, 'BUSY');
  assert.equal((await call('changes', ANN, {})).status, 200);
  clock.pass(60_000);
  while (clock.fireTimers());
  for (const reply of stalled) assert.equal((await reply).status, 504);
  closed.abort();
  assert.equal((await call('changes', ANN, large)).status, 200);
});

test('an unexpected error ends a stream with a line that hides its text', async () => {
  let text = '';
  const { body } = await server().send('search', ANN);
  for await (const chunk of body as AsyncIterable<Uint8Array>) text += chunk;
  assert.match(text, /^\{"n":1\}\n\{"n":2\}\n\{"kind":"error","code":"INTERNAL".*\n$/);
  assert.doesNotMatch(text, /secret/);
});

test('a stream of events gets empty lines, and ends with its login', async () => {
  const { send, call, logIn, clock } = server();
  const ticket = await logIn({ user: 'ann' });
  const lines = (await send('events', ticket)).body as AsyncGenerator<Uint8Array>;
  const afterPause = async (): Promise<string> => {
    const next = lines.next();
    await nextTurn();
    clock.pass(5000);
    while (clock.fireTimers());
    return String((await next).value);
  };
  assert.match(String((await lines.next()).value), /hello/);
  assert.equal(await afterPause(), '\n');
  await call('logout', ticket, {});
  assert.match(await afterPause(), /"kind":"error","code":"UNAUTHENTICATED"/);
});

test('streams of events are limited for each address, and a closed one makes room', async () => {
  const { send } = server();
  const first = new AbortController();
  await send('events', ANN, { signal: first.signal });
  for (let count = 1; count < 50; count += 1) assert.equal((await send('events', ANN)).status, 200);
  assert.equal((await send('events', ANN)).status, 429);
  assert.equal((await send('events', ANN, { remoteAddress: '10.0.0.2' })).status, 200);
  first.abort();
  assert.equal((await send('events', ANN)).status, 200);
});
