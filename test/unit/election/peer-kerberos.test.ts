import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../election/membership/server-id.ts';
import type { Link, Network } from '../../../election/ports.ts';
import {
  type PeerAuthorizationRules,
  refusalOf,
} from '../../../election/sasl/peer-authorization.ts';
import { SaslNetwork } from '../../../election/sasl/sasl-network.ts';
import type { PeerPort, SaslPeers } from '../../../election/sasl/sasl-peers.ts';
import { encodeInitialMessage } from '../../../protocol/election-handshake.ts';
import {
  encodeAuthMessage,
  MAX_AUTH_TOKEN_BYTES,
  readAuthMessage,
} from '../../../protocol/quorum-auth.ts';
import { KerberosAcceptor } from '../../../security/kerberos/acceptor.ts';
import { LoginError } from '../../../security/kerberos/login-error.ts';
import { GssapiClient } from '../../../security/sasl/gssapi/gssapi-client.ts';
import { GssapiServer } from '../../../security/sasl/gssapi/gssapi-server.ts';
import type { SaslAttempt, SaslLogin } from '../../../security/sasl/mechanism.ts';
import { SaslError } from '../../../security/sasl-error.ts';
import { SimClock } from '../../sim/clock.ts';
import { SimPeerNetwork } from '../../sim/peer-network.ts';
import { keytabEntry, principalOf } from '../../support/kerberos-tickets.ts';
import { Random } from '../../support/random.ts';
import { damaged, ScriptedKdc } from '../../support/scripted-kdc.ts';

const SERVER = 'zkquorum/one';
const MEMBERS = new Map(['one', 'two', 'three'].map((host, at) => [toServerId(at + 1), [host]]));
const RULES: PeerAuthorizationRules = {
  serviceNames: ['zkquorum'],
  realms: ['OKAPI.TEST'],
  own: principalOf(SERVER),
  trusted: [],
};
const wallMs = (): number => 1_700_000_000_000;
const kdc = new ScriptedKdc(wallMs);
const PORTS = { wallMs, random: kdc.random };

function newServer(): GssapiServer {
  const keytab = { path: 'keytab', entries: () => [keytabEntry(SERVER)] };
  const keys = { principal: principalOf(SERVER), keytab, permittedEnctypes: [18] };
  return new GssapiServer({
    ...PORTS,
    acceptor: new KerberosAcceptor({ ...keys, clockSkewMs: 1000 }),
  });
}

function attemptOf(name: string): SaslAttempt {
  const ticket = kdc.issue(name, SERVER);
  return {
    client: new GssapiClient(ticket, PORTS),
    ticket,
    accepted: () => {},
    rejected: () => 'rejected',
  };
}

/** Returns the first message of a server with this id. */
function greeting(port: PeerPort, id: number): Buffer {
  if (port === 'election') {
    return encodeInitialMessage({ sid: { hi: 0, lo: id }, endpoints: [{ host: 'h', port: 1 }] });
  }
  const packet = Buffer.alloc(40);
  packet.writeInt32BE(20, 12);
  packet.writeInt32BE(id, 20);
  return packet;
}

type Visit = {
  readonly port: PeerPort;
  /** A principal, or the login. Null sends only `writes`. */
  readonly from: string | SaslLogin | null;
  readonly writes: readonly Buffer[];
  readonly rules?: Partial<PeerAuthorizationRules>;
  readonly isRequired?: boolean;
};

/** Lets a server connect to server 1. Returns what that has passed on and logged. */
async function visit({ port, from, writes, rules, isRequired = true }: Visit) {
  const clock = new SimClock();
  const simulated = new SimPeerNetwork({ clock, random: new Random(1) });
  const seen = { received: Buffer.alloc(0), reasons: [] as string[], closed: '' };
  const warn = (facts: object): void =>
    void seen.reasons.push((facts as { reason: string }).reason);
  const acceptor: SaslPeers['acceptor'] = {
    newExchange: newServer,
    refusalOf: (name, sid) =>
      refusalOf({ principal: principalOf(name), sid }, { ...RULES, ...rules }, MEMBERS),
  };
  const host = (name: string, login: SaslLogin | null): Network => {
    const ports = {
      network: simulated.startHost(name),
      clock,
      log: { debug: warn, info: warn, warn },
    };
    return new SaslNetwork({ isRequired, acceptor, login }, port, ports);
  };
  const settle = async (): Promise<void> => {
    for (let next = clock.nextTimerMs; next !== undefined; next = clock.nextTimerMs) {
      clock.pass(next - clock.monotonicMs());
      clock.fireTimers();
      await Promise.resolve();
    }
  };
  host('one', null).listen([{ host: null, port: 1 }], {
    onListening: () => {},
    onFailed: () => {},
    onLink: () => ({
      onData: (chunk) => {
        seen.received = Buffer.concat([seen.received, chunk]);
      },
      onClosed: () => {},
    }),
  });
  await settle();
  const login = typeof from === 'string' ? { begin: () => attemptOf(from) } : from;
  const link: Link = host('other', login).dial({ host: 'one', port: 1 }, 1000, {
    onOpen: () => {
      for (const bytes of writes) link.write(bytes);
    },
    onData: () => {},
    onClosed: (reason) => {
      seen.closed = reason;
    },
  });
  await settle();
  return seen;
}

for (const port of ['election', 'quorum'] as const) {
  const as = (from: Visit['from'], id: number, more: Partial<Visit> = {}) =>
    visit({ port, from, writes: [greeting(port, id)], ...more });

  test(`a member, a probe and a trusted principal use the ${port} port`, async () => {
    const cases: readonly (readonly [string, number, Partial<PeerAuthorizationRules>?])[] = [
      ['zkquorum/two', 2],
      ['ZKQuorum/TWO', 2],
      ['zkquorum/TWO', 2],
      ['zkquorum/two', 99],
      [SERVER, 3],
      ['zkquorum/two@OTHER', 2, { realms: ['OKAPI.TEST', 'OTHER'] }],
      ['zookeeper', 3, { trusted: [principalOf('zookeeper')] }],
    ];
    for (const [from, id, rules = {}] of cases) {
      const { received, reasons } = await as(from, id, { rules });
      assert.deepEqual([received, reasons], [greeting(port, id), []], from);
    }
  });

  test(`CVE-2023-44981: a principal without a host cannot use the ${port} port`, async () => {
    for (const from of ['alice', 'zkquorum', 'zkquorum/two/x']) {
      for (const isRequired of [true, false]) {
        const { received, reasons } = await as(from, 2, {
          isRequired,
          rules: { own: principalOf(from) },
        });
        assert.equal(received.length, 0);
        assert.match(reasons[0]!, /is not of the form service\/host; .*trustedPrincipals/);
      }
    }
  });

  test(`another realm, service, host or id is refused on the ${port} port`, async () => {
    for (const [from, reason] of [
      ['zkquorum/two@OTHER', /not of the realm OKAPI.TEST; .*trustedRealms/],
      ['HTTP/two', /not of the service zkquorum/],
      ['zkquorum/four', /is in no server line/],
      ['zkquorum/three', /claims to be server 2, whose host is two/],
    ] as const) {
      const { received, reasons, closed } = await as(from, 2);
      assert.deepEqual([received.length, closed !== ''], [0, true]);
      assert.match(reasons[0]!, reason);
    }
  });

  test(`a ticket of 64 kB is accepted on the ${port} port`, async () => {
    kdc.groupBytes = 64_000;
    const attempt = attemptOf('zkquorum/two');
    kdc.groupBytes = 0;
    assert.deepEqual((await as({ begin: async () => attempt }, 2)).received, greeting(port, 2));
  });

  test(`a connection to the ${port} port ends if no ticket comes`, async () => {
    const away = new LoginError('KDC_UNREACHABLE', 'away');
    assert.match(
      (await as({ begin: () => Promise.reject(away) }, 2)).closed,
      /no Kerberos ticket: away/,
    );
    assert.match(
      (await as({ begin: () => new Promise(() => {}) }, 2)).closed,
      /no authentication within/,
    );
  });

  test(`damaged messages of the authentication never open the ${port} port`, async () => {
    const random = new Random(2);
    for (let i = 0; i < 100; i += 1) {
      const first = encodeAuthMessage({
        status: 0,
        token: attemptOf('zkquorum/two').client.start(),
      });
      const success = encodeAuthMessage({ status: 1, token: random.bytes(random.below(40)) });
      const parts = [first, success, success, greeting(port, 2)];
      if (port === 'election') parts.unshift(greeting(port, 2));
      const writes = parts.map((part) => (random.chance(40) ? damaged(part, random) : part));
      assert.equal((await visit({ port, from: null, writes })).received.length, 0);
    }
  });
}

test('the id of a learner is checked also if it arrives byte by byte', async () => {
  const { received } = await visit({
    port: 'quorum',
    from: 'zkquorum/three',
    writes: [...greeting('quorum', 2)].map((byte) => Buffer.of(byte)),
  });
  assert.equal(received.length, 0);
});

test('a message of the authentication has a limit', () => {
  const kindOf = (bytes: number) =>
    readAuthMessage(encodeAuthMessage({ status: 0, token: Buffer.alloc(bytes) })).kind;
  assert.deepEqual([MAX_AUTH_TOKEN_BYTES, MAX_AUTH_TOKEN_BYTES + 1].map(kindOf), [
    'message',
    'other',
  ]);
});

test('the client of GSSAPI finishes only with a server that has the key', () => {
  const random = new Random(3);
  for (let i = 0; i < 200; i += 1) {
    const { client } = attemptOf('alice');
    const server = newServer();
    let token = client.start();
    const step = random.below(2);
    if (step === 1) token = client.respond(server.reply(token)!);
    assert.throws(() => client.finish(null), /has not proved that it is zkquorum\/one/);
    const reply = server.reply(token)!;
    // The last bytes are encrypted, or a checksum.
    const cut = reply.length - 12;
    const wrong = Buffer.concat([damaged(reply.subarray(0, cut), random), random.bytes(12)]);
    assert.throws(() => client.respond(wrong), SaslError);
    assert.throws(() => client.respond(reply), SaslError);
  }
  const { client } = attemptOf('alice');
  const earlier = newServer().reply(client.start())!;
  client.start();
  assert.throws(() => client.respond(earlier), /has not proved/);
});
