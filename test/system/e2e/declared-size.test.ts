/** An ensemble that follows `declaredSize`, and the commands around it. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import type { OkapiClient } from '../../../client/index.ts';
import { connect } from '../../../client/index.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { DeclaredServers } from '../../support/declared-servers.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { needsPosix } from '../../support/platform.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import { SteadyWriter } from '../../support/steady-clients.ts';

const skip = needsPosix('SIGTERM');
const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const JAAS = `QuorumServer { ${MODULE} user_zk="pw"; };
QuorumLearner { ${MODULE} username="zk" password="pw"; };`;
const SASL = [
  'java.security.auth.login.config=%/../jaas.conf',
  ...['enable', 'learnerRequire', 'serverRequire'].map((it) => `quorum.auth.${it}Sasl=true`),
];

/** Runs a check with a client of each server. */
async function onEach(
  servers: DeclaredServers,
  check: (client: OkapiClient) => Promise<void>,
): Promise<void> {
  for (const id of [1, 2, 3]) {
    const client = await connect({ servers: servers.address(id) });
    await client.sync('/');
    await check(client).finally(() => client.close());
  }
}

/** Checks what `okapi status` says on the machine of a server and from elsewhere. */
async function assertStatus(
  servers: DeclaredServers,
  id: number,
  expected: { exitCode: number; ids: readonly number[]; size: number | null; text: RegExp },
): Promise<void> {
  const { text, ...facts } = expected;
  for (const args of [[servers.configFile(id)], [servers.address(id), '--all']]) {
    const { exitCode, stdout } = await runOkapi(['status', ...args, '--json']);
    const rows = stdout
      .trim()
      .split('\n')
      .map((it) => JSON.parse(it));
    const { declaredSize, summary } = rows.pop();
    const ids = rows.map((it) => it.id).sort();
    assert.deepEqual({ exitCode, ids, size: declaredSize }, facts, stdout);
    assert.match(summary, text);
  }
  assert.match((await runOkapi(['status', servers.configFile(id)])).stdout, text);
}

async function get(servers: DeclaredServers, path: string): Promise<string> {
  return (await fetch(`http://${servers.address(1)}${path}`)).text();
}

for (const [name, lines] of Object.entries({ without: [], with: SASL })) {
  test(`sizes 1, 3, 1 and 3 lose no write and no session, ${name} SASL`, { skip }, async (t) => {
    const servers = await DeclaredServers.make(t, lines);
    await writeFile(`${servers.directory}/jaas.conf`, JAAS);
    await servers.declare(1);
    servers.start(1);
    await servers.untilVoters(1);
    const client = await connect({ servers: servers.address(1), sessionTimeoutMs: 10_000 });
    t.after(() => client.close());
    const writer = await SteadyWriter.begin(client, '/orders', { pauseMs: 0 });
    const grow = async (): Promise<void> => {
      await writer.untilWritten(20);
      await servers.declare(3);
      servers.start(2, 3);
      await servers.untilVoters(1, 2, 3);
      await writer.untilWritten(20);
    };
    await grow();
    // The restart of server 1 removes nobody, and lets a server lead that will be surplus.
    await servers.end('SIGTERM', 1);
    servers.start(1);
    await servers.untilVoters(1, 2, 3);
    await writer.untilWritten(20);
    await servers.declare(1);
    await servers.end('SIGTERM', 2, 3);
    for (const id of [2, 3]) assert.equal(servers.child(id).exitText, 'exit code 0');
    await servers.untilVoters(1);
    await grow();
    await writer.stop();
    await onEach(servers, (reader) => writer.check(reader));
  });
}

test('the status counts the real members, and says what they wait for', { skip }, async (t) => {
  const servers = await DeclaredServers.make(t);
  const nobody = await runOkapi(['status', servers.configFile(1)]);
  assert.equal(nobody.exitCode, 4);
  assert.match(nobody.stdout, /no server reports its members\.\n$/);

  await servers.declare(2);
  servers.start(1);
  const second = /no reply from server 2/;
  await servers.untilWaits(1, second);
  await assertStatus(servers, 1, { exitCode: 4, ids: [1, 2], size: 2, text: second });
  assert.match((await runOkapi(['status', servers.address(1)])).stdout, second);

  await servers.declare(1);
  await servers.untilVoters(1);
  await assertStatus(servers, 1, { exitCode: 0, ids: [1], size: 1, text: /size is 1\.$/m });
  assert.match(await get(servers, '/metrics'), /^okapi_declared_size_pending 0(\.0)?$/m);
  const outside = await runOkapi(['status', servers.configFile(5)]);
  assert.equal(outside.exitCode, 3);
  assert.match(outside.stdout, /leader.*Server 5, .* is not a member; it joins by itself/s);

  await servers.declare(2);
  await servers.untilWaits(1, second);
  await assertStatus(servers, 1, { exitCode: 3, ids: [1], size: 2, text: second });
  assert.match(await get(servers, '/metrics'), /^okapi_declared_size_pending 1(\.0)?$/m);
  assert.equal(JSON.parse(await get(servers, '/api/v1/ensemble')).verdict.state, 'degraded');
  assert.match((await runOkapi(['doctor', servers.configFile(1)])).stdout, second);

  servers.start(2);
  await servers.untilVoters(1, 2);
  await servers.declare('many');
  for (const id of [1, 2]) await servers.untilWaits(id, /size is unknown/);
  await assertStatus(servers, 2, {
    exitCode: 3,
    ids: [1, 2],
    size: null,
    text: /size is unknown:/,
  });

  // A surplus server that has crashed still has its vote.
  await servers.end('SIGKILL', 2);
  await servers.declare(1);
  const raise = /raise the size to 2/;
  await servers.untilWaits(1, raise);
  await assertStatus(servers, 1, { exitCode: 4, ids: [1, 2], size: 1, text: raise });
});

test('commands use the real members, and not even the super user changes them', {
  skip,
}, async (t) => {
  const digest = createHash('sha1').update('super:pw').digest('base64');
  const servers = await DeclaredServers.make(t, [
    `DigestAuthenticationProvider.superDigest=super:${digest}`,
  ]);
  await servers.declare(3);
  const file = servers.configFile(1);
  try {
    for (const id of [1, 2, 3]) await okapiOutput(['start', servers.configFile(id)]);
    await servers.untilVoters(1, 2, 3);
    const client = await connect({ servers: servers.address(1) });
    await client.addAuth('digest', 'super:pw');
    assert.ok((await client.whoAmI()).some((it) => it.authScheme === 'super'));
    await assert.rejects(client.reconfig({ leaving: '3' }), { code: ErrorCode.RECONFIGDISABLED });
    await client.close();
    const asSuper = ['--server', servers.address(1), '--auth', 'digest:super:pw'];
    const line = /^server\.4=.*/m.exec(await readFile(file, 'utf8'))![0];
    for (const args of [
      ['add', line],
      ['remove', '3'],
      ['replace', '3', line],
    ]) {
      const { exitCode, stderr } = await runOkapi(['member', ...args, ...asSuper]);
      assert.equal(exitCode, 1);
      assert.match(stderr, /they follow declaredSize; change that size/);
    }
    const list = await okapiOutput(['member', 'list', ...asSuper]);
    assert.match(list, /1 more failure; no member is missing\. The declared size is 3\.$/m);
    await okapiOutput(['doctor', file]);
    await okapiOutput(['backup', file, `${servers.directory}/backup`]);
    const restart = `"${process.execPath}" "${OKAPI_MAIN}" restart "${servers.directory}/{id}.cfg"`;
    // This server has no data, so its zoo.cfg tells only the nine lines.
    const rolled = await okapiOutput([
      'restart',
      '--rolling',
      servers.configFile(9),
      '--with',
      restart,
    ]);
    assert.equal(rolled.match(/: serves after/g)?.length, 3);
  } finally {
    await Promise.all([1, 2, 3].map((id) => runOkapi(['stop', servers.configFile(id)])));
  }
});

for (const [name, lines] of Object.entries({
  'one volume': [],
  'two volumes': ['dataLogDir=%/log'],
})) {
  test(`a recovery leaves zoo.cfg alone, and emptied servers join, with ${name}`, async (t) => {
    const servers = await DeclaredServers.make(t, lines);
    await servers.declare(3);
    servers.start(1, 2, 3);
    await servers.untilVoters(1, 2, 3);
    await okapiOutput(['create', '/kept', '--server', servers.address(2)]);
    await servers.end('SIGKILL', 2);
    const file = servers.configFile(2);
    assert.match((await runOkapi(['recover', file, '--yes'])).stderr, /needs no recovery/);

    await servers.end('SIGKILL', 1, 3);
    for (const id of [1, 3]) await servers.emptyVolume(id);
    servers.start(1);
    await servers.untilWaits(1, /no reply/);
    const files = async () => [await readdir(servers.directory), await readFile(file, 'utf8')];
    const before = await files();
    const text = await okapiOutput(['recover', file, '--yes', '--clients-stopped']);
    assert.match(text, /servers 1, 3 could acknowledge.*they join by themselves/s);
    assert.doesNotMatch(text, /server [4-9]|reconfigEnabled/);
    assert.deepEqual(await files(), before);

    servers.start(2);
    await servers.untilWaits(2, /cannot change yet: no reply from server 3/);
    servers.start(3);
    await servers.untilVoters(1, 2, 3);
    await onEach(servers, async (reader) => assert.ok(await reader.exists('/kept')));
  });
}
