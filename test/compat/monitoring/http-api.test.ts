/** The routes of /api/v1/ on real servers, through the client of the command line. */

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { after, before, describe, type TestContext, test } from 'node:test';
import type { ApiClient } from '../../../cli/command/api-client.ts';
import { NO_TARGET } from '../../../cli/command/context.ts';
import { openTarget } from '../../../cli/connect/io/open-target.ts';
import { digestId, type OkapiClient } from '../../../client/index.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../../protocol/permission.ts';
import type { ApiError } from '../../../subtree/api/api-error.ts';
import { toHex } from '../../../subtree/api/api-json.ts';
import type { ApiErrorCode, ApiRow } from '../../../subtree/api/api-types.ts';
import { adminHeaders, remotePort } from '../../support/admin-token.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { makeCertificates, skipWithoutCertificates } from '../../support/certificates.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { freePort } from '../../support/free-port.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';

const ANN = { auth: 'digest:ann:secret' };
const ANN_ONLY: readonly ACL[] = [
  { perms: Permission.ALL, id: { scheme: 'digest', id: digestId('ann', 'secret') } },
];
const WORLD_READS: ACL = { perms: Permission.READ, id: { scheme: 'world', id: 'anyone' } };

type User = { readonly client: OkapiClient; readonly api: ApiClient };

/** Connects as a command with these options does. */
async function user(
  t: TestContext,
  port: number,
  options: Record<string, string> = {},
): Promise<User> {
  const args = {
    ...NO_TARGET,
    server: `127.0.0.1:${port}`,
    ...options,
    systemProperties: new Map(),
  };
  const target = await openTarget(args, {}, (session) => t.after(() => session.close()));
  const client = await target.connect();
  return { client, api: await target.openApi(client) };
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const item of items) list.push(item);
  return list;
}

function refused(answer: Promise<unknown>, code: ApiErrorCode): Promise<void> {
  return assert.rejects(answer, (error: ApiError) => {
    assert.equal(error.problem?.code, code, error.message);
    return true;
  });
}

/** Sends a request, by default with the token, and returns the status and the code of its error. */
async function ask(port: number, target: string, given?: Record<string, string>): Promise<string> {
  const headers = given ?? (await adminHeaders(port));
  const reply = await fetch(`http://127.0.0.1:${port}/api/v1/${target}`, { headers });
  const { code = '' } = (await reply.json()) as { code?: string };
  return `${reply.status} ${code}`.trim();
}

async function rowsOf(api: ApiClient, path: string): Promise<ApiRow[]> {
  const { rows } = await api.history({ path, recursive: true, limit: 1000 });
  return rows.filter((row) => row.kind === 'row');
}

const now = (client: OkapiClient): string => toHex(client.lastZxidSeen);

describe('a standalone server', () => {
  let temp: TempDir;
  let server: TestServer;
  before(async () => {
    temp = await makeTempDir('api');
    await writeFile(`${temp.path}/token`, 'token-of-the-operator\n');
    const config = { 'http.tokenFile': `${temp.path}/token` };
    server = await startOkapi({ config });
  });
  after(async () => {
    await server.stop();
    await temp.remove();
  });

  test('has old values byte for byte, and a recursive delete as one row', async (t) => {
    const { client, api } = await user(t, server.port);
    const name = 'a b+c&d%é';
    await client.create('/app', null);
    await client.create(`/app/${name}`, '\ufeffone');
    await client.create('/app/binary', Buffer.from([0xff, 0]));
    await client.create('/app/empty', '');
    const at = now(client);
    const { stat } = await client.getData(`/app/${name}`);
    await client.setData(`/app/${name}`, 'two');
    for (const child of await client.getChildren('/app')) await client.delete(`/app/${child}`);
    await client.delete('/app');

    const lines = await all(api.export({ path: '/app', at }));
    assert.deepEqual(
      lines.map((line) => (line.kind === 'node' ? [line.path, line.data] : line.kind)),
      [
        'start',
        ['/app', null],
        [`/app/${name}`, { text: '\ufeffone' }],
        ['/app/binary', { base64: '/wA=' }],
        ['/app/empty', { text: '' }],
      ],
    );
    const { node } = await api.node({ path: `/app/${name}`, at });
    assert.deepEqual([node.stat.mzxid, node.stat.mtimeMs], [toHex(stat.mzxid), stat.mtimeMs]);
    await refused(api.node({ path: '/app' }), 'NO_NODE');

    const rows = await rowsOf(api, '/app');
    const counts = rows.map(({ counts }) => [counts.create, counts.set, counts.delete]);
    assert.deepEqual(counts, [
      [0, 0, 4],
      [0, 1, 0],
      [4, 0, 0],
    ]);
    const { session, firstZxid, lastZxid, changes } = rows[0]!;
    const query = { path: '/app', recursive: true };
    assert.deepEqual(await all(api.changes({ ...query, session, firstZxid, lastZxid })), changes);
    const first = await api.history({ ...query, limit: 1 });
    const rest = await api.history({ ...query, before: first.next! });
    assert.deepEqual([...first.rows, ...rest.rows], rows);
    assert.deepEqual([first.endedBy, rest.endedBy, rest.next], ['limit', 'end', null]);

    const page = await api.children({ path: '/app', at, limit: 2 });
    const last = await api.children({ path: '/app', at, after: page.next! });
    const names = [page, last].map(({ children }) => children.map((child) => child.name));
    assert.deepEqual(names, [[name, 'binary'], ['empty']]);
  });

  test('needs READ by the ACL of then and by that of today', async (t) => {
    const [ann, { api }] = [await user(t, server.port, ANN), await user(t, server.port)];
    await ann.client.create('/acl');
    await ann.client.create('/acl/opened', 'SECRET 1', { acl: ANN_ONLY });
    await ann.client.create('/acl/closed', 'SECRET 2');
    await ann.client.create('/acl/closed/SECRET', 'SECRET 3');
    const at = now(ann.client);
    await ann.client.setData('/acl/opened', 'public');
    await ann.client.setACL('/acl/opened', OPEN_ACL_UNSAFE);
    await ann.client.setACL('/acl/closed', ANN_ONLY);
    await ann.client.setData('/acl/closed', 'SECRET 4');
    await ann.client.delete('/acl/closed/SECRET');

    for (const path of ['/acl/opened', '/acl/closed', '/acl/closed/SECRET']) {
      await refused(api.node({ path, at }), 'NO_AUTH');
      await refused(api.children({ path, at }), 'NO_AUTH');
      await refused(all(api.export({ path, at })), 'NO_AUTH');
      assert.match(JSON.stringify((await ann.api.node({ path, at })).node.data), /SECRET/);
    }
    await refused(api.history({ path: '/acl/closed' }), 'NO_AUTH');
    await refused(api.history({ path: '/acl/closed/never/there' }), 'NO_AUTH');
    const lines = await all(api.export({ path: '/acl', at }));
    assert.deepEqual(
      lines.map(({ kind }) => kind),
      ['start', 'node', 'denied', 'denied'],
    );
    const { children } = await api.children({ path: '/acl', at });
    assert.deepEqual(
      children.map(({ stat }) => stat),
      [null, null],
    );
    const rows = await rowsOf(api, '/acl');
    const changes = await all(api.changes({ path: '/acl', recursive: true }));
    assert.doesNotMatch(JSON.stringify([lines, rows, changes]), /SECRET|ann:/);
    assert.deepEqual(
      rows.map(({ path, counts }) => `${path} ${Object.values(counts)}`),
      ['/acl/opened 0,0,1,0', '/acl/opened 0,1,0,0', '/acl 3,0,0,0'],
    );
  });

  test('hides the names below a deleted znode that could not be read', async (t) => {
    const [ann, { api }] = [await user(t, server.port, ANN), await user(t, server.port)];
    const paths = ['/gone', '/gone/vault', '/gone/vault/SECRET', '/gone/vault/SECRET/open'];
    for (const path of paths) {
      await ann.client.create(path, '', path === '/gone/vault' ? { acl: ANN_ONLY } : {});
    }
    for (const path of paths.toReversed()) await ann.client.delete(path);
    const [seen, whole] = [await rowsOf(api, '/gone'), await rowsOf(ann.api, '/gone')];
    assert.doesNotMatch(JSON.stringify(seen), /SECRET/);
    assert.deepEqual([seen[0]!.counts.delete, whole[0]!.counts.delete], [2, 4]);
    assert.equal(seen[0]!.changes[1]!.before, 'denied');
  });

  test('masks hashes without ADMIN, and says so', async (t) => {
    const [ann, anybody] = [await user(t, server.port, ANN), await user(t, server.port)];
    await ann.client.create('/masked', '', { acl: [...ANN_ONLY, WORLD_READS] });
    const query = { path: '/masked', at: now(ann.client) };
    const entry = { scheme: 'digest', perms: Permission.ALL };
    for (const change of [() => {}, () => ann.client.delete('/masked')]) {
      await change();
      const [masked, whole] = [await anybody.api.node(query), await ann.api.node(query)];
      assert.deepEqual(masked.node.acl[0], { ...entry, id: 'ann:x', isMasked: true });
      assert.deepEqual(whole.node.acl[0], { ...entry, id: digestId('ann', 'secret') });
      assert(!JSON.stringify(await rowsOf(anybody.api, '/')).includes(digestId('ann', 'secret')));
    }
  });

  test('a ticket belongs to one connection, and the token reads no data', async (t) => {
    const { port } = server;
    const { client } = await user(t, port, ANN);
    await client.create('/ticket', '', { acl: ANN_ONLY });
    const ticket = (await client.httpTicket())!;
    const read = (headers: Record<string, string>): Promise<string> =>
      ask(port, 'node?path=/ticket', headers);
    assert.equal(await read({ 'okapi-ticket': ticket }), '200');
    assert.equal(await read({ authorization: 'digest ann:secret' }), '200');
    assert.equal(await read({ authorization: 'Bearer token-of-the-operator' }), '403 NO_AUTH');
    assert.equal(await read({ 'okapi-ticket': `${ticket}x` }), '401 UNAUTHENTICATED');
    const foreign = { 'okapi-ticket': ticket, origin: 'https://example.org' };
    assert.equal(await read(foreign), '403 FOREIGN_REQUEST');
    await client.close();
    assert.equal(await read({ 'okapi-ticket': ticket }), '401 UNAUTHENTICATED');
  });

  test('authors need an administrator', async (t) => {
    const ann = await user(t, await remotePort(t, server.port), ANN);
    const operator = await user(t, server.port, { 'token-file': `${temp.path}/token` });
    await ann.client.create('/authored', null, { acl: ANN_ONLY });
    const { session, lastZxid: zxid } = (await rowsOf(ann.api, '/authored'))[0]!;
    await refused(ann.api.authors([{ session, zxid }]), 'NOT_ADMINISTRATOR');
    assert.match((await ann.api.me()).remedy ?? '', /okapi token/);
    const { authors } = await operator.api.authors([
      { session, zxid },
      { session: '0x5', zxid },
    ]);
    assert.deepEqual(
      authors.map((it) => it && [it.address, it.users]),
      [['127.0.0.1', [{ scheme: 'digest', name: 'ann', isClaim: true }]], null],
    );
    await ann.client.setACL('/', [...ANN_ONLY, WORLD_READS]);
    const me = await ann.api.me();
    await ann.client.setACL('/', OPEN_ACL_UNSAFE);
    assert.deepEqual([me.users, me.isAdministrator], [['digest:ann'], false]);
  });

  test('streams more than its buffers hold, and serves on after readers that leave', async (t) => {
    const { client, api } = await user(t, server.port);
    await client.create('/wide');
    const paths = Array.from({ length: 700 }, (_, i) => `/wide/${String(i).padStart(3, '0')}`);
    await Promise.all(paths.map((path) => client.create(path, 'x'.repeat(20_000))));
    // More than run at a time.
    for (let i = 0; i < 4; i++) for await (const _ of api.export({ path: '/wide' })) break;
    const lines = await all(api.export({ path: '/wide' }));
    assert.deepEqual(
      lines.slice(2).map((line) => line.kind === 'node' && line.path),
      paths,
    );
    assert.doesNotMatch(server.log(), /cannot read the history/);
  });

  test('names the cause of a bad request', async () => {
    const expected = {
      history: '400 BAD_REQUEST',
      'node?path=app': '400 BAD_REQUEST',
      'node?path=/&time=0x1': '400 BAD_REQUEST',
      'node?path=/&at=2999-01-01T00:00Z': '400 AFTER_REACH',
      'export?path=/&at=0x7fffffff00000001': '400 AFTER_REACH',
      'node?path=/&at=0xffffffffffffffff': '410 BEFORE_REACH',
      'export?path=/nothing': '404 NO_NODE',
      other: '404 NO_ROUTE',
    };
    for (const [target, reply] of Object.entries(expected)) {
      assert.equal(await ask(server.port, target), reply, target);
    }
  });
});

test('a server that requires SASL admits the ticket of a login, and nothing else', async (t) => {
  const temp = await makeTempDir('api');
  t.after(() => temp.remove());
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule';
  await writeFile(`${temp.path}/jaas`, `Server { ${module} required user_bob="pw"; };`);
  const server = await startOkapi({
    config: {
      'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      sessionRequireClientSASLAuth: 'true',
    },
    properties: { 'java.security.auth.login.config': `${temp.path}/jaas` },
  });
  t.after(() => server.stop());
  const { client, api } = await user(t, server.port, { auth: 'sasl:bob:pw' });
  const acl = [{ perms: Permission.ALL, id: { scheme: 'sasl', id: 'bob' } }];
  await client.create('/bob', 'his', { acl });
  assert.deepEqual((await api.node({ path: '/bob' })).node.data, { text: 'his' });
  for (const headers of [{}, { authorization: 'digest bob:pw' }]) {
    assert.equal(await ask(server.port, 'history?path=/', headers), '401 UNAUTHENTICATED');
  }
});

test('a command learns that the server has no HTTP', async (t) => {
  const server = await startOkapi({ config: { 'http.enabled': 'false' } });
  t.after(() => server.stop());
  await assert.rejects(user(t, server.port), /it has http\.enabled=false; .* --from/);
});

test('a certificate counts over TLS', { skip: skipWithoutCertificates('pem') }, async (t) => {
  const temp = await makeTempDir('api');
  t.after(() => temp.remove());
  const { ca, server: own, client: key } = await makeCertificates(temp.path, { formats: 'pem' });
  const port = await freePort();
  const stores = { 'ssl.keyStore.location': own.pem, 'ssl.trustStore.location': ca.pem };
  const server = await startOkapi({ config: { secureClientPort: String(port), ...stores } });
  t.after(() => server.stop());
  const file = `${temp.path}/client.properties`;
  const lines = [
    'client.secure=true',
    `ssl.keyStore.location=${key.pem}`,
    `ssl.trustStore.location=${ca.pem}`,
  ];
  await writeFile(file, lines.map((line) => `zookeeper.${line}\n`).join(''));
  const { client, api } = await user(t, port, { 'client-configuration': file });
  const acl = [{ perms: Permission.ALL, id: { scheme: 'auth', id: '' } }];
  await client.create('/tls', 'its', { acl });
  assert.deepEqual((await api.node({ path: '/tls' })).node.data, { text: 'its' });
  assert.equal(await ask(server.port, 'node?path=/tls'), '403 NO_AUTH');
});

test('a follower has each completed write; a witness and a lone member refuse', async (t) => {
  const plans = { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } } as const;
  const ensemble = await Ensemble.make(plans, { config: { witness: '3' } });
  t.after(() => ensemble.remove());
  const witness = await ensemble.start(3, { ready: 'answering' });
  await ensemble.startAll([1, 2]);
  await until(
    async () => (await witness.figure('zk_server_state')) === 'witness',
    () => witness.server.log(),
  );
  const leader = await ensemble.leader();
  const follower = ensemble.member(3 - leader.sid);
  const { client } = await user(t, leader.ports.client);
  const { api } = await user(t, follower.ports.client);
  await client.create('/late');
  for (let round = 0; round < 20; round++) {
    await client.setData('/late', String(round));
    assert.deepEqual((await api.node({ path: '/late' })).node.data, { text: String(round) });
    const { node, reach } = await api.node({ path: '/late', at: now(client) });
    assert.deepEqual([node.data, reach.gaps], [{ text: String(round) }, []]);
  }
  assert.equal(await ask(witness.ports.client, 'history?path=/'), '503 UNAVAILABLE');
  await client.close();
  await Promise.all([leader.end('SIGKILL'), witness.end('SIGKILL')]);
  assert.equal(await ask(follower.ports.client, 'history?path=/'), '503 UNAVAILABLE');
});

test('a follower of Apache ZooKeeper has the past', { skip: skipWithoutApache() }, async (t) => {
  const ensemble = await Ensemble.make({ 1: { kind: 'okapi' }, 2: { kind: 'apache' } });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  assert.equal((await ensemble.leader()).sid, 2);
  const { client, api } = await user(t, ensemble.member(1).ports.client);
  await client.create('/mixed', 'one');
  assert.deepEqual((await api.node({ path: '/mixed' })).node.data, { text: 'one' });
  await assert.rejects(user(t, ensemble.member(2).ports.client), /it is Apache ZooKeeper.* --from/);
});
