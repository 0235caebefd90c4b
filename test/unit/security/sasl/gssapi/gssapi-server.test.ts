import assert from 'node:assert/strict';
import { test } from 'node:test';
import { der, Tag } from '../../../../../security/der.ts';
import {
  KerberosAcceptor,
  type KerberosAcceptorOptions,
} from '../../../../../security/kerberos/acceptor.ts';
import {
  ApOption,
  decodeApReply,
  decodeApReplyPart,
  decodeApRequest,
  encodeApRequest,
} from '../../../../../security/kerberos/ap-messages.ts';
import { decrypt, KeyUsage } from '../../../../../security/kerberos/encryption.ts';
import { ReplayCache } from '../../../../../security/kerberos/replay-cache.ts';
import { decodeTicket, TicketFlag } from '../../../../../security/kerberos/ticket.ts';
import { type RefusalCause, TicketError } from '../../../../../security/kerberos/ticket-error.ts';
import {
  decodeContextToken,
  encodeContextToken,
  MAX_GSS_TOKEN_BYTES,
} from '../../../../../security/sasl/gssapi/context-token.ts';
import { GssapiServer } from '../../../../../security/sasl/gssapi/gssapi-server.ts';
import { unwrap, wrap } from '../../../../../security/sasl/gssapi/wrap-token.ts';
import {
  choiceToken,
  encodeTicket,
  keytabEntry,
  type Login,
  type LoginOptions,
  makeLogin,
  principalOf,
} from '../../../../support/kerberos-tickets.ts';
import { mutateBytes } from '../../../../support/mutate-bytes.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';

const NOW_MS = 1_800_000_000_000;
const SKEW_MS = 300_000;
const SERVICE = 'zookeeper/zk1';
const TYPES = [17, 18, 19, 20];
const ENTRIES = [
  ...TYPES.map((type) => keytabEntry(SERVICE, { type })),
  keytabEntry(SERVICE, { kvno: 3 }),
  keytabEntry('HTTP/zk1', { kvno: 7 }),
];
const EMPTY = Buffer.alloc(0);
const random = new Random(1);

function acceptorOf(options: Partial<KerberosAcceptorOptions> = {}): KerberosAcceptor {
  return new KerberosAcceptor({
    principal: principalOf(SERVICE),
    keytab: { path: 'zk.keytab', entries: () => ENTRIES },
    permittedEnctypes: TYPES,
    clockSkewMs: SKEW_MS,
    ...options,
  });
}

function serverOf(acceptor = acceptorOf(), nowMs = NOW_MS): GssapiServer {
  return new GssapiServer({ acceptor, wallMs: () => nowMs, random: (n) => random.bytes(n) });
}

function loginOf(options: Partial<LoginOptions> = {}): Login {
  return makeLogin({ entry: keytabEntry(SERVICE), nowMs: NOW_MS, random, ...options });
}

/** Runs an exchange without mutual authentication, and returns the authenticated name. */
function logIn({ request, context }: Login, server = serverOf()): string | undefined {
  const offer = unwrap({ ...context, sender: 'acceptor' }, server.reply(request)!);
  assert.equal(offer.toString('hex'), '01010000');
  assert(server.identity === null);
  assert.equal(server.reply(choiceToken(context)), null);
  return (server as GssapiServer).identity?.name;
}

function refusal(cause: RefusalCause, message: RegExp): object {
  return { name: 'TicketError', refusal: cause, message };
}

test('a client logs in with each type, with and without a subkey', () => {
  for (const type of TYPES) {
    for (const authenticator of [{}, { subkey: null, sequenceNumber: null }]) {
      const login = loginOf({ entry: keytabEntry(SERVICE, { type }), authenticator });
      assert.equal(logIn(login), 'alice@OKAPI.TEST');
    }
  }
});

test('with mutual authentication, the recorded tokens are refused by another server', () => {
  const { request, sessionKey, context } = loginOf({ isMutual: true });
  const server = serverOf();
  const { cipher } = decodeApReply(decodeContextToken(server.reply(request)!).message);
  const reply = decodeApReplyPart(decrypt(sessionKey, KeyUsage.AP_REP, cipher)!);
  assert.equal(reply.timeMs, NOW_MS);
  const own = { ...context, key: reply.subkey!, isAcceptorSubkey: true };
  unwrap(
    { ...own, sender: 'acceptor', sequenceNumber: reply.sequenceNumber! },
    server.reply(EMPTY)!,
  );
  const choice = choiceToken(own, 'alice@OKAPI.TEST');
  assert.equal(server.reply(choice), null);
  assert.deepEqual(server.identity, { name: 'alice@OKAPI.TEST' });

  const other = serverOf();
  other.reply(request);
  other.reply(EMPTY);
  assert.throws(() => other.reply(choice), refusal('token', /another key/));
  assert.equal(other.identity, null);
});

test('tickets at the limits are accepted', () => {
  const checked = { transited: Buffer.from('B'), flags: TicketFlag.TRANSITED_POLICY_CHECKED };
  for (const options of [
    { authenticator: { timeMs: NOW_MS - SKEW_MS } },
    { authenticator: { timeMs: NOW_MS + SKEW_MS } },
    { ticket: { startMs: NOW_MS + SKEW_MS } },
    { ticket: { endMs: NOW_MS - SKEW_MS } },
    { ticket: checked },
    { ticket: { authorizationData: der(Tag.SEQUENCE, Buffer.alloc(65_535)) } },
    { entry: keytabEntry(SERVICE, { kvno: 3 }) },
    // The newest key, under a number that the keytab lacks.
    { entry: { ...keytabEntry(SERVICE, { kvno: 3 }), kvno: 40 } },
  ]) {
    assert.equal(logIn(loginOf(options)), 'alice@OKAPI.TEST');
  }
});

const LATE_MS = SKEW_MS + 1000;
const RC4 = { type: 23, bytes: Buffer.alloc(16) };
const REFUSED: readonly (readonly [string, Partial<LoginOptions>, RefusalCause, RegExp])[] = [
  [
    'for another service of the keytab',
    { entry: keytabEntry('HTTP/zk1', { kvno: 7 }) },
    'principal',
    /is for HTTP\/zk1@OKAPI.TEST, but this server is zookeeper\/zk1@OKAPI.TEST, whose keys do not/,
  ],
  [
    'for another service, under the name of this one',
    { entry: keytabEntry(SERVICE, { kvno: 7 }) },
    'key version',
    /needs key version 7 .* has version 3, 2; export the present keys/,
  ],
  [
    'for a name with a line feed',
    { entry: keytabEntry('a\nb', { kvno: 7 }) },
    'principal',
    /for a\\u000ab@/,
  ],
  ['of a removed key', { entry: keytabEntry(SERVICE, { kvno: 1 }) }, 'key version', /log in again/],
  [
    'of another key with a known number',
    { entry: { ...keytabEntry(SERVICE, { kvno: 9 }), kvno: 2 } },
    'key version',
    /does not decrypt with key version 2/,
  ],
  ['in RC4', { claimedType: 23 }, 'encryption type', /RC4.*enable AES/],
  ['with a session key of RC4', { ticket: { sessionKey: RC4 } }, 'encryption type', /session key/],
  ['with a subkey of RC4', { authenticator: { subkey: RC4 } }, 'encryption type', /subkey/],
  [
    'with a short subkey',
    { authenticator: { subkey: { type: 18, bytes: EMPTY } } },
    'token',
    /has 0 bytes/,
  ],
  ['from a slow clock', { authenticator: { timeMs: NOW_MS - LATE_MS } }, 'clock', /301 s behind/],
  ['from a fast clock', { authenticator: { timeMs: NOW_MS + LATE_MS } }, 'clock', /301 s ahead/],
  ['that is not yet valid', { ticket: { startMs: NOW_MS + LATE_MS } }, 'clock', /not valid before/],
  ['that has ended', { ticket: { endMs: NOW_MS - LATE_MS } }, 'ticket', /has ended at 2027-/],
  ['that is flagged invalid', { ticket: { flags: TicketFlag.INVALID } }, 'ticket', /not validated/],
  ['through unchecked realms', { ticket: { transited: Buffer.from('B') } }, 'ticket', /capaths/],
  ['that is anonymous', { client: 'WELLKNOWN/ANONYMOUS' }, 'principal', /is anonymous/],
  [
    'whose authenticator names another client',
    { authenticator: { client: principalOf('alice@OTHER.TEST') } },
    'ticket',
    /names alice@OTHER.TEST/,
  ],
  [
    'whose session key the client lacks',
    { ticket: { sessionKey: { type: 18, bytes: Buffer.alloc(32) } } },
    'ticket',
    /does not decrypt with its session key/,
  ],
  ['that was not made for GSSAPI', { authenticator: { checksum: null } }, 'token', /checksum/],
  ['with a very long name', { client: 'a'.repeat(1024) }, 'token', /more than 1024 bytes/],
  [
    'above the limit of tokens',
    { ticket: { authorizationData: der(Tag.SEQUENCE, Buffer.alloc(MAX_GSS_TOKEN_BYTES)) } },
    'token',
    /more than 131072/,
  ],
];

for (const [what, options, cause, message] of REFUSED) {
  test(`a ticket ${what} is refused, and ends the exchange`, () => {
    const server = serverOf();
    assert.throws(() => server.reply(loginOf(options).request), refusal(cause, message));
    assert.throws(() => server.reply(loginOf().request), /already over/);
    assert.equal(server.identity, null);
  });
}

test('a type is refused if krb5.conf does not permit it, or the keytab lacks it', () => {
  const { request } = loginOf({ entry: keytabEntry(SERVICE, { type: 17 }) });
  const keytab = { path: 'zk.keytab', entries: () => [keytabEntry(SERVICE)] };
  for (const [options, message] of [
    [{ permittedEnctypes: [18] }, /aes128-cts-hmac-sha1-96, which is not permitted/],
    [{ keytab }, /with aes128-cts-hmac-sha1-96, but the keys in zk.keytab are aes256-cts/],
  ] as const) {
    const server = serverOf(acceptorOf(options));
    assert.throws(() => server.reply(request), refusal('encryption type', message));
  }
});

test('without a principal, tickets for all services of the keytab are accepted', () => {
  const acceptor = acceptorOf({ principal: null });
  const login = loginOf({ entry: keytabEntry('HTTP/zk1', { kvno: 7 }) });
  assert.equal(logIn(login, serverOf(acceptor)), 'alice@OKAPI.TEST');
  const { request } = loginOf({ entry: keytabEntry('host/zk1', { kvno: 8 }) });
  assert.throws(() => serverOf(acceptor).reply(request), refusal('principal', /only keys of/));
});

test('a ticket with the key of the service is accepted under any name and version, but once', () => {
  const names = [SERVICE, 'zookeeper/zk', 'ZooKeeper/ZK1', 'zookeeper/zk1@okapi.test', 'ZK1$'];
  const { id, message } = decodeContextToken(loginOf().request);
  const request = decodeApRequest(message);
  const tokens = names.flatMap((name) =>
    [2, 3, 0, null].map((kvno) => {
      const encrypted = { ...decodeTicket(request.ticket).encrypted, kvno };
      const ticket = encodeTicket({ service: principalOf(name), encrypted });
      return encodeContextToken({ id, message: encodeApRequest({ ...request, ticket }) });
    }),
  );
  for (const principal of [principalOf(SERVICE), principalOf('ZOOKEEPER/zk1@Okapi.Test'), null]) {
    const used = acceptorOf({ principal });
    serverOf(used).reply(tokens[0]!);
    for (const token of tokens) {
      serverOf(acceptorOf({ principal })).reply(token);
      assert.throws(() => serverOf(used).reply(token), refusal('replay', /used before/));
    }
  }
});

test('of many keys, those of the ticket’s version and of version 0 are tried first', () => {
  const entries = [0, 1, 2, 3, 4, 5, 6].map((kvno) => keytabEntry(SERVICE, { kvno }));
  const acceptor = acceptorOf({ keytab: { path: 'zk.keytab', entries: () => entries } });
  const withKey = (index: number) =>
    logIn(loginOf({ entry: { ...entries[index]!, kvno: 1 } }), serverOf(acceptor));
  for (const index of [0, 1, 6]) assert.equal(withKey(index), 'alice@OKAPI.TEST');
  assert.throws(() => withKey(2), refusal('key version', /does not decrypt/));
});

test('a replay is refused for as long as its time is valid, also in another encoding', () => {
  const acceptor = acceptorOf();
  const login = loginOf({ authenticator: { timeMs: NOW_MS + SKEW_MS } });
  logIn(login, serverOf(acceptor));
  const { id, message } = decodeContextToken(login.request);
  const changed = encodeApRequest({ ...decodeApRequest(message), options: 1 });
  for (const token of [login.request, encodeContextToken({ id, message: changed })]) {
    const replayAt = (ms: number) => () => serverOf(acceptor, NOW_MS + ms).reply(token);
    assert.throws(replayAt(0), refusal('replay', /used before/));
    assert.throws(replayAt(2 * SKEW_MS), refusal('replay', /used before/));
    assert.throws(replayAt(2 * SKEW_MS + 1), refusal('clock', /behind/));
  }
});

test('a flood of logins refuses its own principal first, and enables no replay', () => {
  const replays = new ReplayCache({ sharedCount: 4, clientShare: 2, maxCount: 7 });
  const acceptor = acceptorOf({ replays });
  const attempt = (options: Partial<LoginOptions>) => () =>
    logIn(loginOf(options), serverOf(acceptor, options.nowMs));
  const first = loginOf();
  logIn(first, serverOf(acceptor));
  // Refused tickets take no room.
  for (let n = 0; n < 10; n++) assert.throws(attempt({ ticket: { endMs: 0 } }), /has ended/);
  for (let n = 0; n < 3; n++) attempt({ client: 'mallory' })();
  assert.throws(attempt({ client: 'mallory' }), refusal('replay', /no room/));
  for (const client of ['alice', 'bob', 'carol']) attempt({ client })();
  assert.throws(attempt({ client: 'dave' }), /no room/);
  assert.throws(() => logIn(first, serverOf(acceptor)), /used before/);
  for (let n = 0; n < 4; n++) attempt({ client: 'mallory', nowMs: NOW_MS + LATE_MS })();
});

test('a flood of one principal leaves room for another that many clients share', () => {
  const replays = new ReplayCache({ sharedCount: 1000, clientShare: 1, maxCount: 2000 });
  const countOf = (client: string): number => {
    for (let count = 0; ; count++) {
      const seen = { cipher: Buffer.from(`${client} ${count}`), client, endMs: 1 };
      if (replays.add(seen, 0) === 'full') return count;
    }
  };
  assert.deepEqual(['mallory', 'hbase'].map(countOf), [1000, 48]);
});

test('a wrong last token is refused', () => {
  const { request, context } = loginOf();
  for (const [token, message] of [
    [EMPTY, /has 0 bytes/],
    [choiceToken({ ...context, sender: 'acceptor' }), /another direction/],
    [choiceToken({ ...context, sequenceNumber: context.sequenceNumber + 1 }), /sequence number/],
    [choiceToken(loginOf().context), /another key/],
    [wrap(context, Buffer.of(4, 0, 0, 0)), /security layer/],
    [wrap(context, Buffer.of(1, 0, 0, 0, 0xff)), /UTF-8/],
  ] as const) {
    const server = serverOf();
    server.reply(request);
    assert.throws(() => server.reply(token), refusal('token', message));
    assert.equal(server.identity, null);
  }
});

test('a client with a password is named as such', () => {
  assert.throws(() => serverOf().reply(EMPTY), refusal('token', /DIGEST-MD5/));
});

test('authorize names the client, which cannot ask for another name', () => {
  const run = (authzid: string): string | undefined => {
    const server = new GssapiServer({
      acceptor: acceptorOf(),
      wallMs: () => NOW_MS,
      random: (count) => random.bytes(count),
      authorize: ({ components }) => components[0]!,
    });
    const { request, context } = loginOf();
    server.reply(request);
    server.reply(choiceToken(context, authzid));
    return server.identity?.name;
  };
  assert.equal(run(''), 'alice');
  for (const other of ['bob@OKAPI.TEST', 'alice']) {
    assert.throws(() => run(other), refusal('principal', /asks to act as/));
  }
});

test('an altered token is refused with a TicketError, unless both ciphertexts are intact', () => {
  const ciphertexts = (token: Buffer): readonly Buffer[] => {
    const { ticket, authenticator } = decodeApRequest(decodeContextToken(token).message);
    return [ticket.subarray(-100), authenticator.cipher];
  };
  for (let seed = 0; seed < seedCount(20, 100); seed++) {
    const own = new Random(seed);
    const entry = keytabEntry(SERVICE, { type: own.pick(TYPES) });
    const { request } = loginOf({ entry, random: own, isMutual: own.chance(50) });
    for (let round = 0; round < 100; round++) {
      const token = mutateBytes(request, own);
      try {
        serverOf().reply(token);
      } catch (error) {
        assert(error instanceof TicketError, `seed ${seed}: ${error}`);
        assert.doesNotMatch(error.message, /\p{Cc}/u, `seed ${seed}`);
        continue;
      }
      for (const part of ciphertexts(request)) assert(token.includes(part), `seed ${seed}`);
    }
  }
});

test('a request for user-to-user authentication is refused', () => {
  const request = decodeApRequest(decodeContextToken(loginOf().request).message);
  assert.throws(
    () => acceptorOf().accept({ ...request, options: ApOption.USE_SESSION_KEY }, NOW_MS),
    refusal('ticket', /user-to-user/),
  );
});
