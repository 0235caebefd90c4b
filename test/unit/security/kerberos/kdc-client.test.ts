import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DerError } from '../../../../security/der.ts';
import type { Credential } from '../../../../security/kerberos/credential.ts';
import { parseKdcAddress } from '../../../../security/kerberos/kdc-address.ts';
import { KdcClient } from '../../../../security/kerberos/kdc-client.ts';
import {
  decodeReply,
  decodeReplyPart,
  MAX_KDC_REPLY_BYTES,
  RequestType,
} from '../../../../security/kerberos/kdc-messages.ts';
import { EMPTY_KRB5_CONF } from '../../../../security/kerberos/krb5-conf.ts';
import { LoginError } from '../../../../security/kerberos/login-error.ts';
import { TicketSource } from '../../../../security/kerberos/ticket-source.ts';
import { keytabEntry, principalOf } from '../../../support/kerberos-tickets.ts';
import { Random } from '../../../support/random.ts';
import { damaged, ScriptedKdc, TICKET_LIFE_MS } from '../../../support/scripted-kdc.ts';

const START_MS = 1_700_000_000_000;
const KEYS = [keytabEntry('alice')];
const SERVICE = principalOf('zookeeper/a');

function world(change: (reply: Buffer, kdc: ScriptedKdc) => Buffer = (reply) => reply) {
  const time = { nowMs: START_MS, aheadMs: 0 };
  const kdc = new ScriptedKdc(() => time.nowMs);
  const wallMs = (): number => time.nowMs + time.aheadMs;
  const ask = async (_: string, request: Buffer) => change(kdc.reply(request), kdc);
  const client = new KdcClient(EMPTY_KRB5_CONF, { wallMs, random: kdc.random, ask });
  return { time, wallMs, kdc, client };
}

const namesOf = (...names: readonly string[]) =>
  async function* () {
    yield* names.map(principalOf);
  };

test('a client logs in, and gets tickets, also large ones and in another realm', async () => {
  const { kdc, client } = world();
  kdc.groupBytes = 64_000;
  const login = await client.logIn(KEYS);
  assert((await client.ticketFor(SERVICE, login)).ticket.length > 64_000);
  await client.ticketFor(principalOf('zookeeper/b@OTHER'), login);
  assert.deepEqual(kdc.requests.slice(2), [
    'zookeeper/a@OKAPI.TEST',
    'krbtgt/OTHER@OKAPI.TEST',
    'zookeeper/b@OTHER',
  ]);
});

test('a reply for another request, service or key is refused', async () => {
  for (const [changes, message] of [
    [{ nonce: 1 }, /belongs to another request/],
    [{ service: principalOf('zookeeper/evil') }, /is for zookeeper\/evil@OKAPI.TEST, not for/],
    [{ sessionKey: { type: 23, bytes: Buffer.alloc(16) } }, /RC4\) is not supported/],
  ] as const) {
    const { kdc, client } = world();
    const login = await client.logIn(KEYS);
    kdc.changes = changes;
    await assert.rejects(client.logIn(KEYS), message);
    await assert.rejects(client.ticketFor(SERVICE, login), message);
  }
  const newer = [keytabEntry('alice', { kvno: 3 }), ...KEYS];
  await assert.rejects(world().client.logIn(newer), { code: 'WRONG_KEY', message: /version 3/ });
  const other = [keytabEntry('alice', { type: 17 })];
  await assert.rejects(world().client.logIn(other), { code: 'ENCRYPTION_TYPE' });
});

test('a reply with a type that krb5.conf does not permit is refused', async () => {
  const { kdc, wallMs } = world();
  const clientOf = (type: number): KdcClient => {
    const types = { permittedEnctypes: [type], loginEnctypes: [type], serviceEnctypes: [type] };
    const ask = async (_: string, request: Buffer) => kdc.reply(request);
    return new KdcClient({ ...EMPTY_KRB5_CONF, ...types }, { wallMs, random: kdc.random, ask });
  };
  const client = clientOf(18);
  const login = await client.logIn(KEYS);
  // The list of types in a login is not protected, so that anybody on the way can shorten it.
  kdc.changes = { sessionKey: { type: 17, bytes: Buffer.alloc(16) } };
  const refusal = { code: 'ENCRYPTION_TYPE', message: /aes128-cts-hmac-sha1-96.*not permitted/ };
  await assert.rejects(client.logIn(KEYS), refusal);
  await assert.rejects(client.ticketFor(SERVICE, login), refusal);
});

test('the errors of a KDC have distinct causes', async () => {
  for (const [number, code, message] of [
    [6, 'CLIENT_UNKNOWN', /does not know the principal alice@OKAPI.TEST/],
    [14, 'ENCRYPTION_TYPE', /enable AES/],
    [18, 'REFUSED', /locked/],
    [24, 'WRONG_KEY', /version 2/],
    [29, 'KDC_UNREACHABLE', /cannot serve/],
    [32, 'TICKET_ENDED', /has ended/],
    [37, 'CLOCK', /600 s ahead of the KDC's/],
    [99, 'REFUSED', /error 99/],
  ] as const) {
    const { time, client } = world((_, kdc) => kdc.error(number));
    time.aheadMs = 600_000;
    await assert.rejects(client.logIn(KEYS), { code, message });
  }
});

test('a damaged reply gives the requested ticket or a LoginError', async () => {
  const random = new Random(1);
  const { client } = world((reply) => (random.chance(40) ? damaged(reply, random) : reply));
  let failureCount = 0;
  for (let i = 0; i < 300; i += 1) {
    try {
      const ticket = await client.ticketFor(SERVICE, {
        ...(await client.logIn(KEYS)),
        ticket: GRANTING.ticket,
        sessionKey: GRANTING.sessionKey,
      });
      assert.deepEqual([ticket.service, ticket.endMs], [SERVICE, START_MS + TICKET_LIFE_MS]);
    } catch (error) {
      assert(error instanceof LoginError, `${error}`);
      failureCount += 1;
    }
  }
  assert(failureCount > 50 && failureCount < 300);
  for (let i = 0; i < 1000; i += 1) {
    const bytes = Buffer.concat([Buffer.of(0x7a, 40, 0x30, 38), random.bytes(38)]);
    assert.throws(() => decodeReplyPart(bytes), DerError);
  }
  const long = Buffer.alloc(MAX_KDC_REPLY_BYTES + 1);
  assert.throws(() => decodeReply(RequestType.AS, long), /more than 131072 bytes/);
});

/** The scripted KDC cannot read a damaged ticket. */
const GRANTING = new ScriptedKdc(() => START_MS).issue('alice', 'krbtgt/OKAPI.TEST');

test('one login serves all tickets, until 80 % of its life', async () => {
  const { time, wallMs, kdc, client } = world();
  const source = new TicketSource({
    kdc: client,
    wallMs,
    readCache: null,
    readKeys: async () => KEYS,
  });
  const loginCount = (): number => kdc.requests.filter((it) => it.startsWith('krbtgt')).length / 2;
  await Promise.all(['zk/a', 'zk/b'].map((name) => source.ticketFor(namesOf(name), null)));
  time.nowMs += 0.79 * TICKET_LIFE_MS;
  const { service } = await source.ticketFor(namesOf('unknown/a', 'zookeeper/a'), null);
  assert.deepEqual([service, loginCount()], [SERVICE, 1]);
  time.nowMs += 0.02 * TICKET_LIFE_MS;
  await assert.rejects(source.ticketFor(namesOf('unknown/a', 'unknown/b'), null), /unknown\/a@/);
  assert.equal(loginCount(), 2);
});

test('a ticket of a cache is used once without the KDC, and a keytab follows its end', async () => {
  const { time, wallMs, kdc, client } = world();
  const cached = kdc.issue('alice', SERVICE);
  const credentials = [GRANTING, cached, kdc.issue('bob', SERVICE)];
  const readCache = async () => ({ name: 'FILE:c', client: cached.client, credentials });
  const source = new TicketSource({ kdc: client, wallMs, readCache, readKeys: null });
  const names = namesOf('zookeeper/a');
  assert.equal(await source.ticketFor(names, null), cached);
  assert.notEqual(await source.ticketFor(names, cached), cached);
  assert.equal(kdc.requests.length, 1);
  time.nowMs += TICKET_LIFE_MS + 5000;
  await assert.rejects(source.ticketFor(names, null), {
    code: 'TICKET_ENDED',
    message: /FILE:c has ended 5 s ago; run kinit/,
  });
  const both = new TicketSource({ kdc: client, wallMs, readCache, readKeys: async () => KEYS });
  assert((await both.ticketFor(names, null)).endMs > time.nowMs);
});

test('the address of a KDC is read in the forms of krb5.conf', () => {
  const texts = ['a.b', 'a:750', 'tcp/a:1', '[::1]:2', '::1', 'https://a/KdcProxy', 'a:99999'];
  assert.deepEqual(
    texts.map(parseKdcAddress).map((it) => it && `${it.host} ${it.port}`),
    ['a.b 88', 'a 750', 'a 1', '::1 2', '::1 88', null, null],
  );
});

test('a login is not tried if krb5.conf allows no type of its keys', async () => {
  const { kdc, wallMs } = world();
  const ask = async () => assert.fail('the KDC is not asked');
  const conf = { ...EMPTY_KRB5_CONF, loginEnctypes: [17] };
  await assert.rejects(new KdcClient(conf, { wallMs, random: kdc.random, ask }).logIn(KEYS), {
    code: 'ENCRYPTION_TYPE',
    message: /allows no encryption type of the keys of alice@OKAPI.TEST \(aes256/,
  });
});

test('a login is replaced after the KDC has refused it, but not after an outage', async () => {
  for (const [number, code, loginCount] of [
    [99, 'REFUSED', 2],
    [32, 'TICKET_ENDED', 2],
    [29, 'KDC_UNREACHABLE', 1],
  ] as const) {
    let isFailing = false;
    const { wallMs, client } = world((reply, kdc) => (isFailing ? kdc.error(number) : reply));
    let readCount = 0;
    const readKeys = async () => {
      readCount += 1;
      return KEYS;
    };
    const source = new TicketSource({ kdc: client, wallMs, readCache: null, readKeys });
    const names = namesOf('zookeeper/a');
    await source.ticketFor(names, null);
    isFailing = true;
    await assert.rejects(source.ticketFor(names, null), { code });
    isFailing = false;
    await source.ticketFor(names, null);
    assert.equal(readCount, loginCount, code);
  }
});

test('a fresh cache comes before the keytab, and an unusable one does not', async () => {
  const { wallMs, client } = world();
  const readKeys = async () => [keytabEntry('alice')];
  const cached = { ...GRANTING, service: SERVICE };
  const ticketWith = (read: () => Promise<readonly Credential[]>): Promise<Credential> => {
    const readCache = async () => ({ name: 'c', client: cached.client, credentials: await read() });
    const source = new TicketSource({ kdc: client, wallMs, readCache, readKeys });
    return source.ticketFor(namesOf('zookeeper/a'), null);
  };
  assert.equal(await ticketWith(async () => [GRANTING, cached]), cached);
  const missing = new LoginError('CONFIGURATION', 'it does not exist');
  assert.deepEqual((await ticketWith(() => Promise.reject(missing))).service, SERVICE);
  await assert.rejects(
    ticketWith(() => Promise.reject(new TypeError('a bug'))),
    TypeError,
  );
});

test('the error says why a cache has no usable login', async () => {
  const { wallMs, client } = world();
  const rc4 = { ...GRANTING, sessionKey: { type: 23, bytes: Buffer.alloc(16) } };
  for (const [credentials, code, message] of [
    [[], 'CONFIGURATION', /FILE:c has no login; run kinit/],
    [[rc4], 'ENCRYPTION_TYPE', /RC4.+only AES is supported/],
  ] as const) {
    const readCache = async () => ({ name: 'FILE:c', client: GRANTING.client, credentials });
    const source = new TicketSource({ kdc: client, wallMs, readCache, readKeys: null });
    await assert.rejects(source.ticketFor(namesOf('zookeeper/a'), null), { code, message });
  }
});
