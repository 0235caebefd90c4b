/** The work for each list and text of a client is proportional to its length, up to its limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestId } from '../../../client/digest-id.ts';
import type { Config } from '../../../config/config-type.ts';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { SaslProvider } from '../../../server/clients/auth/sasl-provider.ts';
import { X509Provider } from '../../../server/clients/auth/x509-provider.ts';
import {
  changedMembers,
  replacedMembers,
} from '../../../server/clients/request/write/new-members.ts';
import { WatchMode, WatchTable } from '../../../server/clients/watch/watch-table.ts';
import { auditText } from '../../../server/ops/audit/audit-event.ts';
import { HttpRouter } from '../../../server/ops/http/http-router.ts';
import { AclCache } from '../../../storage/tree/acl.ts';
import { InProcessServer } from '../../sim/in-process-server.ts';
import type { NetworkClient } from '../../sim/network-client.ts';
import { assertLinear, type Workload } from '../../support/linear-work.ts';
import * as requests from '../../support/vectors/requests.ts';
import { request } from './ops/http/http-request.ts';
import { configWith, consolePorts, EMPTY_HISTORY } from './ops/http/sim-router.ts';

const { addWatch, auth, check, create, multi, read, setAcl, setData } = requests;

function times<T>(count: number, make: (i: number) => T): T[] {
  return Array.from({ length: Math.floor(count) }, (_, i) => make(i));
}

function entry(scheme: string, id: string, perms: number = 31): ACL {
  return { perms, id: { scheme, id } };
}

const ipAcl = (count: number): ACL[] =>
  times(count, (i) => entry('ip', `11.0.${i >> 8}.${i & 255}`));
const digestAcl = (count: number): ACL[] => times(count, (i) => entry('digest', `u:${i}`));
const WORLD = entry('world', 'anyone');
const RECURSIVE = 1;

function addUsers(client: NetworkClient, count: number): void {
  client.sendTogether(times(count, (i) => auth('digest', `user${i}:password`)));
  client.take();
}

/** Prepares a server, and returns the request to measure with the error that it must have. */
type Case = (
  size: number,
  client: NetworkClient,
  server: InProcessServer,
) => readonly [requests.Operation, err?: number];

function onServer(prepare: Case, config: Partial<Config> = {}): Workload {
  return async (size) => {
    const server = await InProcessServer.start({ config: { maxClientCnxns: 0, ...config } });
    const client = server.session();
    const [operation, err = ErrorCode.OK] = prepare(size, client, server);
    return () => {
      const reply = client.request(operation);
      assert.equal(reply.err, err);
      // The header of a multi that has failed has no error, but its first result has.
      const isMulti = operation.op === OpCode.multi || operation.op === OpCode.multiRead;
      if (isMulti) assert.notEqual(reply.body.readInt(), OpCode.error);
    };
  };
}

/** Executes a request that must succeed. */
function must(client: NetworkClient, operation: requests.Operation): void {
  assert.equal(client.request(operation).err, ErrorCode.OK);
}

const REQUESTS: Readonly<Record<string, readonly [size: number, Case, Partial<Config>?]>> = {
  'an ACL of addresses': [38_000, (n) => [create('/a', { acl: ipAcl(n) })]],
  'an ACL of digests': [38_000, (n) => [setAcl('/', digestAcl(n))]],
  'an ACL with one long address': [
    1e6,
    (n) => [setAcl('/', [entry('ip', ':'.repeat(n))]), ErrorCode.INVALIDACL],
  ],
  'an ACL of auth entries, times the identities': [
    50_000,
    (n, client) => {
      addUsers(client, n / 50);
      return [create('/a', { acl: times(n, (i) => entry('auth', '', i)) }), ErrorCode.BADARGUMENTS];
    },
  ],
  'a multi of creates with different ACLs': [
    12_000,
    (n) => [
      multi(
        OpCode.multi,
        times(n, (i) => create(`/${i}`, { acl: [entry('digest', `u:${i}`)] })),
      ),
    ],
  ],
  'a multi that checks a long ACL, with many identities': [
    30_000,
    (n, client) => {
      addUsers(client, n / 30);
      must(client, create('/a', { acl: [...digestAcl(n / 2), ...ipAcl(n / 2), WORLD] }));
      return [
        multi(
          OpCode.multi,
          times(n, () => check('/a', -1)),
        ),
      ];
    },
  ],
  'a multiRead that compares a long identity': [
    50_000,
    (n, client) => {
      const user = 'u'.repeat(18 * n);
      must(client, auth('digest', `${user}:password`));
      must(client, create('/a', { acl: [entry('digest', digestId(user, 'password'))] }));
      return [
        multi(
          OpCode.multiRead,
          times(n, () => read(OpCode.getData, '/a')),
        ),
      ];
    },
    { multiRead: { maxOps: null, maxResponseBytes: null } },
  ],
  'a change of a node with a long ACL and many watchers': [
    30_000,
    (n, client, server) => {
      must(client, create('/a', { acl: [...ipAcl(n), WORLD] }));
      for (let i = 0; i < n / 100; i++) must(server.session(), addWatch('/a', RECURSIVE));
      return [setData('/a', 'new')];
    },
  ],
  setWatches2: [
    20_000,
    (n) => {
      const paths = times(n, (i) => `/${i}`);
      const watches = {
        dataWatches: paths,
        existWatches: paths,
        persistentWatches: paths,
        persistentRecursiveWatches: paths,
      };
      return [requests.setWatches2(INT64_ZERO, watches)];
    },
  ],
  'a path of many names': [500_000, (n) => [create('/a'.repeat(n)), ErrorCode.NONODE]],
  'a path of dots': [300_000, (n) => [setData('/.ü'.repeat(n / 2), ''), ErrorCode.NONODE]],
  'changes of a deep node below a recursive watch': [
    3000,
    (n, client) => {
      for (let depth = 1; depth <= n; depth++) client.send(create('/a'.repeat(depth)));
      client.take();
      must(client, addWatch('/a', RECURSIVE));
      return [
        multi(
          OpCode.multi,
          times(100, () => setData('/a'.repeat(n), '')),
        ),
      ];
    },
  ],
  'a user of colons': [1e6, (n) => [auth('digest', ':'.repeat(n))]],
};

for (const [name, [size, prepare, config]] of Object.entries(REQUESTS)) {
  test(`the work is linear for ${name}`, () => assertLinear(size, onServer(prepare, config)));
}

test('the work is linear for ACLs that have the same hash in Java', () =>
  assertLinear(15_000, (count) => {
    const name = (i: number): string => times(14, (bit) => ((i >> bit) & 1 ? 'Aa' : 'BB')).join('');
    const acls = times(count, (i) => [entry('digest', name(i))]);
    const cache = new AclCache();
    return () => acls.map((acl) => cache.acquire(acl));
  }));

test('the work is linear for watches on many long paths of equal length', () =>
  assertLinear(1500, (count) => () => {
    const table = new WatchTable<object>();
    const watcher = {};
    const paths = times(count, (i) => `/${'a'.repeat(17_000)}${1e6 + i}`);
    for (const path of paths) table.add(path, watcher, WatchMode.PERSISTENT_RECURSIVE);
    assert.deepEqual([...table.watchersWithPaths()], [[watcher, paths]]);
    assert.deepEqual(table.trigger(`${paths[7]}/child`), new Set([watcher]));
    table.removeWatcher(watcher);
    assert.equal(table.trigger(`${paths[7]}/child`), undefined);
    assert.equal(table.pathCount, 0);
  }));

/** Returns a text of about `length` characters that makes regular expressions backtrack. */
function hardText(length: number, prefix: string, unit: string): string {
  return `${prefix}${unit.repeat(length / unit.length)}x!`;
}

/** Registers a test of `process` with a `hardText` for each prefix and unit. */
function testTexts(
  name: string,
  { length, prefixes, units }: { length: number; prefixes: string[]; units: string[] },
  process: (text: string) => unknown,
): void {
  test(`the work is linear for ${name}`, async () => {
    for (const prefix of prefixes) {
      for (const unit of units) {
        const workload: Workload = (size) => () => process(hardText(size, prefix, unit));
        await assertLinear(length, workload).catch((error: Error) =>
          assert.fail(`${JSON.stringify([prefix, unit])}: ${error.message}`),
        );
      }
    }
  });
}

const UNITS = [' ', ':', '[', '\\', 'a\\\n', '/', '0.', '@', '"', ',', '=', '+'];

testTexts(
  'the ids of x509 and sasl',
  {
    length: 100_000,
    prefixes: ['', 'CN=', 'CN="', 'CN=#'],
    units: [...UNITS, 'CN=a,', '\\,', '00'],
  },
  (id) => [new X509Provider(null).isValid(id), new SaslProvider(null).isValid(`${id}@@`)],
);

const MEMBERS = QuorumConfig.parse('server.1=a:1:2;3\nserver.2=b:1:2;3');
const RECONFIG = { multiAddressEnabled: true, standaloneEnabled: false };

testTexts(
  'the texts of reconfig and of votes',
  { length: 100_000, prefixes: ['a', 'server.3=a'], units: [...UNITS, ':1:2|a'] },
  (text) => {
    changedMembers(MEMBERS, { joining: text, leaving: null }, RECONFIG);
    changedMembers(MEMBERS, { joining: null, leaving: text }, RECONFIG);
    replacedMembers(text, RECONFIG);
    assert.throws(() => QuorumConfig.parse(text));
  },
);

test('the work is linear for a reconfig with many servers', () =>
  assertLinear(10_000, (count) => {
    const joining = times(count, (i) => `server.${i + 3}=h${i}:1:2;h${i}:3`).join(',');
    return () => {
      for (const members of [
        changedMembers(MEMBERS, { joining, leaving: null }, RECONFIG),
        replacedMembers(joining, RECONFIG),
      ]) {
        assert.ok(typeof members === 'object');
        QuorumConfig.parse(new QuorumConfig({ version: INT64_ZERO, ...members }).text);
      }
    };
  }));

const httpServer = await InProcessServer.start();
const router = new HttpRouter({
  config: configWith(['http.tokenFile=/token']),
  hostNames: { own: [], allowed: ['.example.org'] },
  token: () => 'token',
  backend: () => httpServer.ops.http,
  history: EMPTY_HISTORY,
  ...consolePorts(),
  log: httpServer.log,
  logLevel: { level: 'info', setLevel: () => {} },
});

// Longer than Node.js permits, so that quadratic work stands out from the noise.
testTexts(
  'the headers, paths and queries of HTTP',
  { length: 50_000, prefixes: ['', 'digest a', 'http://'], units: UNITS },
  async (text) => {
    const query = new URLSearchParams({ path: `/${text}`, limit: text, traceMask: text });
    const asked = [
      ...['host', 'origin', 'user-agent', 'authorization'].map((name) =>
        request('/top', { headers: { [name]: text } }),
      ),
      ...['/blame', '/top', '/commands/stmk', `/commands/${text}`].map((path) =>
        request('/', { path, query, headers: { authorization: 'Bearer token' } }),
      ),
    ];
    for (const each of asked) assert.notEqual((await router.answer(each, 'admin')).status, 500);
  },
);

test('a client with the largest number of identities can repeat one of them', async () => {
  const client = (await InProcessServer.start()).session();
  // The address is an identity, too.
  addUsers(client, 1023);
  must(client, auth('digest', 'user0:password'));
  assert.equal(client.request(auth('digest', 'another:password')).err, ErrorCode.AUTHFAILED);
});

test('the audit log of a multi has the long names of its client once', async () => {
  const server = await InProcessServer.start({ config: { audit: { directory: null } } });
  const client = server.session();
  const user = 'u'.repeat(500_000);
  must(client, auth('digest', `${user}:password`));
  must(client, multi(OpCode.multi, [check('/', -1), ...times(100, (i) => create(`/${i}`))]));
  const lines = server.audited.filter(({ operation }) => operation === 'create').map(auditText);
  assert.equal(lines.length, 100);
  assert.ok(lines[0]?.includes(user));
  assert.ok(lines.join('').length < 2 * user.length);
});

test('CVE-2026-100302: a multiRead has at most 1000 reads and 64 MiB of data', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  must(client, create('/a', { data: 'x'.repeat(1e6) }));
  const reads = (count: number, path: string) =>
    multi(
      OpCode.multiRead,
      times(count, () => read(OpCode.getData, path)),
    );
  must(client, reads(1000, '/'));
  assert.equal(client.request(reads(1001, '/')).err, ErrorCode.BADARGUMENTS);
  client.send(reads(1000, '/a'));
  server.settle();
  const reply = client.connection.take();
  assert.equal(Math.floor(reply.length / 1e6), 67);
  // The error follows length, xid and zxid.
  assert.equal(reply.readInt32BE(16), ErrorCode.BADARGUMENTS);
});
