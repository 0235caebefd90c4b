/** `okapi console` as a process: with a browser, with TLS, and with three members. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { ApiEnsemble } from '../../../server/ops/http/api/ensemble-types.ts';
import type { ApiRows } from '../../../subtree/api/undo-types.ts';
import { makeCertificates, skipWithoutCertificates } from '../../support/certificates.ts';
import { freePort } from '../../support/free-port.ts';
import { LocalConsole } from '../../support/local-console.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { listen, untilEnsemble } from '../../unit/cli/data/console/console-cases.ts';
import { startServers, TOKEN } from '../console/servers.ts';

test('the browser gets its link in a private file, and Enter prints a new link', async (t) => {
  const server = await startOkapi();
  t.after(() => server.stop());
  const browser = join(makeFolder('browser'), 'browser');
  writeFileSync(browser, '#!/bin/sh\necho "$@" >"$0.new" && mv "$0.new" "$0.args"\n', {
    mode: 0o700,
  });
  const servers = ['-s', `127.0.0.1:${server.port}`];
  const run = new LocalConsole(t, [...servers, '--read-only'], { BROWSER: browser });
  await run.logIn();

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
