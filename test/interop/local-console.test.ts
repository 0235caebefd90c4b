/** `okapi console`, against Okapi and Apache ZooKeeper. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { CreateMode, connect, digestId, type OkapiClient } from '../../client/index.ts';
import type { ApiBlame, ApiEnsemble, ApiSessions } from '../../server/http/api/ensemble-types.ts';
import { toHex } from '../../znodes/api/api-json.ts';
import type { ApiMe } from '../../znodes/api/api-types.ts';
import type * as Tree from '../../znodes/api/tree-types.ts';
import type { ApiRows, ApiUndoPlan } from '../../znodes/api/undo-types.ts';
import { startServers, TOKEN } from '../console/servers.ts';
import { makeCertificates, skipWithoutCertificates } from '../support/certificates.ts';
import { freePort } from '../support/free-port.ts';
import { LocalConsole } from '../support/local-console.ts';
import { startOkapi } from '../support/okapi-server.ts';
import { SERVERS } from '../support/servers.ts';
import { TcpProxy } from '../support/tcp-proxy.ts';
import { makeFolder } from '../support/temp-dir.ts';
import type { TestServer } from '../support/test-server.ts';
import { until } from '../support/until.ts';

const BOB = ['--auth', 'digest:bob:pw'];
const only = (user: string, perms = 31) => ({
  perms,
  id: { scheme: 'digest', id: digestId(user, 'pw') },
});
const WORLD_READS = { perms: 1, id: { scheme: 'world', id: 'anyone' } };

/** Opens a stream of events, and returns a function that reads up to the next match. */
async function listen(t: TestContext, run: LocalConsole, query: string) {
  const reader = (await run.send(`events?${query}`))
    .body!.pipeThrough(new TextDecoderStream())
    .getReader();
  t.after(() => reader.cancel().catch(() => null));
  return async (pattern: RegExp): Promise<void> => {
    for (let seen = ''; !pattern.test(seen); ) {
      const { value, done } = await reader.read();
      assert(!done, `no ${pattern} in ${seen}`);
      seen += value;
    }
  };
}

/** Waits until the verdict, followed by the members, matches. */
async function untilEnsemble(run: LocalConsole, pattern: RegExp): Promise<ApiEnsemble> {
  let last!: ApiEnsemble;
  await until(
    async () => {
      last = await run.json<ApiEnsemble>('ensemble');
      return pattern.test(last.verdict.summary + JSON.stringify(last.members));
    },
    () => JSON.stringify(last),
  );
  return last;
}

for (const kind of SERVERS.slice(0, 2)) {
  describe(`okapi console with ${kind.name}`, { skip: kind.skip }, () => {
    let server: TestServer;
    let client: OkapiClient;
    let address: string;
    before(async () => {
      server = await kind.start({});
      address = `127.0.0.1:${server.port}`;
      client = await connect({ servers: address });
      await client.addAuth('digest', 'eve:pw');
      await client.create('/root');
    });
    after(async () => {
      await client?.close();
      await server?.stop();
    });

    test('reads, searches, changes and follows znodes below a chroot, as its user', async (t) => {
      await client.create('/root/config', 'host=10.0.0.5', { acl: [only('bob')] });
      await client.create('/root/binary', Buffer.from([0, 255]), {
        acl: [only('eve'), WORLD_READS],
      });
      await client.create('/root/closed', '10.0.0.5', { acl: [only('eve')] });
      await client.create('/root/lock', null, { mode: CreateMode.EPHEMERAL });
      const run = await new LocalConsole(t, ['-s', `${address}/root`, ...BOB]).logIn();
      // A slow server's part of the reply comes later.
      await until(
        async () => (await run.json<ApiMe>('me')).users.length > 0,
        () => 'expected: the page learns its user',
      );
      const me = await run.json<ApiMe>('me');
      assert.deepEqual([me.users, me.console.hasHistory], [['digest:bob'], kind.name === 'Okapi']);

      const { children } = await run.json<Tree.ApiTreeChildren>('children?path=/');
      assert.deepEqual(
        children.map(({ name, stat }) => `${name} ${stat?.dataLength}`),
        ['binary 2', 'closed undefined', 'config 13', 'lock 0'],
      );
      const nodeAt = async (path: string) =>
        (await run.json<Tree.ApiTreeNode>(`node?path=${path}`)).node;
      const binary = await nodeAt('/binary');
      assert.deepEqual([binary.data, binary.acl[0]!.isMasked], [{ base64: 'AP8=' }, true]);
      assert.match(await run.outcome('node?path=/closed'), /^403 .*NO_AUTH.*with --auth/);
      assert.match(await run.outcome('node?path=/../zookeeper'), /^400 /);
      const found = await run.lines<Tree.ApiSearchLine>('search?path=/&text=10.0.0.5');
      assert.deepEqual(
        found.flatMap((line) => (line.kind === 'match' ? [line.path] : [])),
        ['/config'],
      );
      assert.match(await run.outcome('download?path=/config'), /host=10.*"end":true,"count":1/s);

      const next = await listen(t, run, 'path=/config&path=/later');
      await next(/"\/later","stat":"missing"/);
      await client.create('/root/later');
      await next(/"\/later","stat":\{/);
      const set = { op: 'set', path: '/config', version: 0, data: { text: 'new' } };
      const changed = await run.json<Tree.ApiChanged>('changes', { changes: [set] });
      assert.equal(changed.lastZxid, (await nodeAt('/config')).stat.mzxid);
      await next(/"\/config","stat":\{[^}]*"version":1/);
      assert.match(await run.outcome('changes', { changes: [set] }), /^409 .*"text":"new"/);
      const forbidden = { changes: [{ ...set, path: '/binary' }] };
      assert.match(await run.outcome('changes', forbidden), /^403 .*NO_AUTH/);
      await run.json('changes', { changes: [{ op: 'create', path: '/a/b/c', parents: true }] });
      assert.deepEqual(await client.getChildren('/root/a/b'), ['c']);
      const remove = { op: 'delete', path: '/a', version: 0, recursive: true };
      await run.json('changes', { changes: [remove] });
      assert.equal(await client.exists('/root/a'), null);

      const session = toHex(client.session!.id);
      const { members } = await untilEnsemble(run, /^standalone/);
      assert.equal(members[0]!.isOkapi, kind.name === 'Okapi');
      const { owners } = await run.json<ApiBlame>('blame?path=/lock');
      assert.deepEqual([owners[0]!.path, owners[0]!.client?.session], ['/lock', session]);
      const { sessions } = await run.json<ApiSessions>('sessions');
      assert(sessions.some((it) => it.session === session));
      if (kind.name !== 'Okapi') {
        assert.match(await run.outcome('rows?path=/'), /^501 .*Apache ZooKeeper.*--from/);
      }
      assert.equal(await run.stop(), 0);
    });

    test('shows a deleted subtree as it was, and puts it back', async (t) => {
      const from = kind.name === 'Okapi' ? [] : ['--from', server.dataDir];
      const run = await new LocalConsole(t, ['-s', `${address}/root`, ...from]).logIn();
      for (const path of ['/root/app', '/root/app/a']) await client.create(path, 'old');
      const at = toHex(client.lastZxidSeen);
      await client.transaction().delete('/root/app/a').delete('/root/app').commit();
      const { node } = await run.json<Tree.ApiTreeNode>(`node?path=/app/a&at=${at}`);
      assert.deepEqual([node.path, node.data], ['/app/a', { text: 'old' }]);
      const [row] = (await run.json<ApiRows>('rows?path=/app')).rows;
      assert(row?.kind === 'row');
      const target = { ...row.scope, row: row.lastZxid };
      const { fingerprint } = await run.json<ApiUndoPlan>('undo/plan', target);
      assert.match(await run.outcome('undo', { ...target, fingerprint }), /"done".*"end"/s);
      assert.equal(String((await client.getData('/root/app/a')).data), 'old');
    });
  });
}

test('only the holder of a link gets anything, and --read-only changes nothing', async (t) => {
  const server = await startOkapi();
  t.after(() => server.stop());
  const browser = join(makeFolder('browser'), 'browser');
  writeFileSync(browser, '#!/bin/sh\necho "$@" >"$0.new" && mv "$0.new" "$0.args"\n', {
    mode: 0o700,
  });
  const servers = ['-s', `127.0.0.1:${server.port}`];
  const run = new LocalConsole(t, [...servers, '--read-only'], { BROWSER: browser });
  const link = await run.link();
  const { origin, port, hash } = new URL(link);
  run.origin = origin;
  for (const route of ['me', 'node?path=/', 'events?path=/', 'ensemble', 'rows?path=/']) {
    assert.match(await run.outcome(route), /^401 .*press Enter/, route);
  }
  assert.match(await run.outcome('login', { code: 'guess' }), /^401 /);
  assert.match(await run.outcome('login', { user: 'bob', password: 'pw' }), /^400 /);
  await run.logIn();
  assert.match(await run.outcome('login', { code: hash.slice(6) }), /^401 .*used before/);

  const ask = (headers: Record<string, string>): Promise<string> =>
    new Promise((resolve, reject) => {
      const options = { headers: { 'okapi-ticket': run.ticket, ...headers } };
      get(`${origin}/api/v1/node?path=/`, options, async (reply) =>
        resolve(`${reply.statusCode} ${await text(reply)}`),
      ).on('error', reject);
    });
  assert.match(await ask({ host: 'localhost:9000' }), /^200 /);
  for (const headers of [
    { host: `rebound.example:${port}` },
    { host: `127.0.0.1.rebound.example:${port}` },
    { origin: 'http://127.0.0.1:1' },
    { 'sec-fetch-site': 'same-site' },
    { 'sec-fetch-site': 'cross-site' },
  ]) {
    assert.match(await ask(headers), /^403 .*FOREIGN_REQUEST/, JSON.stringify(headers));
  }
  for (const route of ['changes', 'import', 'copy', 'undo', 'drain', 'handover', 'end-session']) {
    assert.match(await run.outcome(route, {}), /^403 .*--read-only/, route);
  }

  // The arguments of the browser, which every user can read, name a private file.
  await until(
    () => existsSync(`${browser}.args`),
    () => run.text,
  );
  const file = fileURLToPath(readFileSync(`${browser}.args`, 'utf8').trim());
  assert.equal((statSync(file).mode | statSync(dirname(file)).mode) & 0o077, 0);
  await run.logIn(/url=([^"]+)/.exec(readFileSync(file, 'utf8'))![1]);
  await run.printed(/Ctrl-C.*\n/);
  const from = run.text.length;
  run.child.stdin.end('\n');
  await run.logIn(await run.link(from));

  const failures: readonly [args: readonly string[], code: number, message: RegExp][] = [
    [[...servers, '--port', port], 1, /another process listens there/],
    [[...servers, '--port', '65536'], 2, /at most 65535/],
    [[...servers, '--from', `${browser}.missing`], 1, /does not exist/],
    [[...servers, '--token-file', `${browser}.missing`], 2, /cannot read/],
    [['-s', `127.0.0.1:${await freePort()}`], 1, /cannot connect/],
  ];
  for (const [args, code, message] of failures) {
    const failed = new LocalConsole(t, args);
    await failed.printed(/okapi console: |http:/);
    assert.doesNotMatch(failed.text, /http:/);
    assert.equal(await failed.ended, code, failed.text);
    assert.match(failed.text, message);
  }
  await listen(t, run, 'path=/');
  assert.equal(await run.stop(), 0);
  assert(!existsSync(dirname(file)));
});

test('it logs in by SASL over TLS, where the server requires both', {
  skip: skipWithoutCertificates('pem'),
}, async (t) => {
  const folder = makeFolder('secure');
  const { ca, server: own, client: key } = await makeCertificates(folder, { formats: 'pem' });
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule';
  writeFileSync(`${folder}/jaas`, `Server { ${module} required user_bob="pw"; };`);
  const port = await freePort();
  const server = await startOkapi({
    config: {
      secureClientPort: String(port),
      'ssl.keyStore.location': own.pem,
      'ssl.trustStore.location': ca.pem,
      'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      sessionRequireClientSASLAuth: 'true',
    },
    properties: { 'java.security.auth.login.config': `${folder}/jaas` },
  });
  t.after(() => server.stop());
  const settings = [
    'client.secure=true',
    `ssl.keyStore.location=${key.pem}`,
    `ssl.trustStore.location=${ca.pem}`,
  ];
  writeFileSync(`${folder}/client`, settings.map((line) => `zookeeper.${line}\n`).join(''));
  const args = ['-s', `127.0.0.1:${port}`, '--client-configuration', `${folder}/client`];
  const run = await new LocalConsole(t, [...args, '--auth', 'sasl:bob:pw']).logIn();
  const acl = [{ scheme: 'sasl', id: 'bob', perms: 31 }];
  await run.json('changes', { changes: [{ op: 'create', path: '/bob', acl }] });
  assert.equal((await run.json<ApiRows>('rows?path=/bob')).rows.length, 1);
  await untilEnsemble(run, /^standalone/);
  const refused = new LocalConsole(t, [...args, '--auth', 'sasl:bob:wrong']);
  assert.match(await refused.printed(/okapi console: |http:/), /^okapi/);
  assert.equal(await refused.ended, 1);
});

test('it opens a new session with its login after the old one has expired', async (t) => {
  const server = await startOkapi({ config: { maxSessionTimeout: '4000', tickTime: '200' } });
  const proxy = await TcpProxy.start(server);
  t.after(() => Promise.all([proxy.stop(), server.stop()]));
  const run = await new LocalConsole(t, ['-s', proxy.address, ...BOB]).logIn();
  const acl = [{ scheme: 'auth', id: '', perms: 31 }];
  await run.json('changes', { changes: [{ op: 'create', path: '/own', acl }] });
  const next = await listen(t, run, 'path=/own');
  await proxy.stop();
  await next(/"unavailable".*cannot connect/);
  assert.match(await run.outcome('me'), /^200 /);
  await proxy.accept();
  await next(/"\/own","stat":\{/);
  await run.json('rows?path=/own');
});

test('it starts without a quorum, and sees all members through one forwarded port', async (t) => {
  const servers = await startServers();
  t.after(() => servers.stop());
  const { ensemble } = servers;
  await Promise.all([2, 3].map((sid) => ensemble.member(sid).end('SIGKILL')));
  await until(
    async () => (await ensemble.member(1).figure('zk_server_state')) === undefined,
    () => 'expected: server 1 has lost its quorum',
  );
  const proxy = await TcpProxy.start({ port: ensemble.member(1).ports.client });
  t.after(() => proxy.stop());
  const run = await new LocalConsole(t, ['-s', proxy.address], { OKAPI_TOKEN: TOKEN }).logIn();
  await untilEnsemble(run, /^no quorum/);
  assert.match(await run.outcome('node?path=/'), /^503 .*no connection/);
  await ensemble.startAll([2, 3]);
  // Only a server's own console has `isSelf`: the command has not asked the others itself.
  const { members } = await untilEnsemble(run, /tolerates 1.*"isSelf":true/);
  await run.printed(/^connected$/m);
  await run.json('node?path=/');
  await run.json('drain', { server: members[2]!.name, seconds: 1 });
  await until(
    async () => (await run.json<ApiEnsemble>('ensemble')).members[2]!.isDrained,
    () => 'expected: server 3 is drained',
  );
});
