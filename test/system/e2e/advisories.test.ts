/** The security advisories of Apache ZooKeeper, as in SECURITY.md, that need real processes. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { digestId } from '../../../client/digest-id.ts';
import { connect } from '../../../client/io/connect.ts';
import { parseConfig } from '../../../config/config.ts';
import { whyOtherServer } from '../../../security/tls/certificate-names.ts';
import { SYSTEM_NAMES } from '../../../security/tls/io/certificate-hosts.ts';
import { makeCertificates, skipWithoutCertificates } from '../../support/certificates.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { type OkapiOptions, startOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const WITH_OPENSSL = { skip: skipWithoutCertificates('pem') };
const MEMBERS = { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } } as const;

/** The commands of the AdminServer on the client port, for the super user. */
const WITH_COMMANDS = {
  'admin.enableServer': 'true',
  'admin.serverPort': '0',
  'DigestAuthenticationProvider.superDigest': digestId('super', 'secret'),
};

async function directoryFor(t: TestContext): Promise<string> {
  const directory = await makeTempDir('advisories');
  t.after(() => directory.remove());
  return directory.path;
}

async function start(t: TestContext, options: OkapiOptions) {
  const server = await startOkapi(options);
  t.after(() => server.stop());
  return { server, address: `127.0.0.1:${server.port}` };
}

test('CVE-2018-8012: a server without credentials cannot join members that require SASL', async (t) => {
  const jaas = `${await directoryFor(t)}/jaas.conf`;
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
  await writeFile(
    jaas,
    `QuorumServer { ${module} user_zk="secret"; };
     QuorumLearner { ${module} username="zk" password="secret"; };`,
  );
  const keys = ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'];
  const config = Object.fromEntries(keys.map((key) => [`quorum.auth.${key}`, 'true']));
  const properties = { 'java.security.auth.login.config': jaas };
  const ensemble = await Ensemble.make(MEMBERS, { properties });
  t.after(() => ensemble.remove());
  await Promise.all([1, 2].map((sid) => ensemble.start(sid, { config })));
  const outsider = await ensemble.start(3, { ready: 'answering' });
  for (const sid of [1, 2]) await ensemble.member(sid).untilLogged(/did not authenticate by SASL/);
  assert.equal(await outsider.figure('zk_server_state'), undefined);
});

test(
  'CVE-2026-24281: the name of an address counts only if that is allowed',
  WITH_OPENSSL,
  async (t) => {
    const options = { formats: 'pem', hosts: ['localhost'] } as const;
    const { server } = await makeCertificates(await directoryFor(t), options);
    const certificate = new X509Certificate(await readFile(server.certificate));
    const lines = [
      ...['dataDir=/data', 'secureClientPort=2281', 'initLimit=5', 'syncLimit=2', 'sslQuorum=true'],
      ...[1, 2, 3].map((sid) => `server.${sid}=zk${sid}:2888:3888`),
      ...['key', 'trust', 'quorum.key', 'quorum.trust'].map(
        (it) => `ssl.${it}Store.location=a.pem`,
      ),
    ];
    const configWith = (line: string) =>
      parseConfig([...lines, line].join('\n'), { file: 'zoo.cfg', systemProperties: new Map() })
        .config;
    const isAccepted = async (host: string, tls: { readonly looksUpNames: boolean }) =>
      (await whyOtherServer(certificate, { host, address: '127.0.0.1' }, tls, SYSTEM_NAMES)) ===
      null;

    const { clientTls, ensemble } = configWith(
      'fips-mode=false\nssl.quorum.allowReverseDnsLookup=false',
    );
    assert.equal(await isAccepted('127.0.0.1', clientTls!), false);
    assert.equal(await isAccepted('127.0.0.1', ensemble!.tls!), false);
    const allowing = configWith('ssl.allowReverseDnsLookup=true').clientTls!;
    assert.equal(await isAccepted('127.0.0.1', allowing), true);
    // A dialled name is never replaced by the name of its address.
    assert.equal(await isAccepted('zk1', allowing), false);
  },
);

test(
  'CVE-2026-24308: no secret of a configuration is printed or logged',
  WITH_OPENSSL,
  async (t) => {
    const directory = await directoryFor(t);
    const { server: key, ca } = await makeCertificates(directory, { formats: 'pem' });
    const stores = {
      'ssl.keyStore.location': key.pem,
      'ssl.keyStore.password': 'confidential-1',
      'ssl.trustStore.location': ca.pem,
      'ssl.trustStore.password': 'confidential-2',
    };
    const { server, address } = await start(t, {
      config: {
        ...stores,
        'client.portUnification': 'true',
        ...WITH_COMMANDS,
        'misspelled.password': 'confidential-3',
      },
    });
    const file = `${directory}/client.properties`;
    const settings = Object.entries({ ...stores, 'client.secure': 'true' });
    await writeFile(file, settings.map(([name, value]) => `zookeeper.${name}=${value}\n`).join(''));
    const client = await runOkapi(['ls', '/', '--server', address, '--client-configuration', file]);
    assert.equal(client.exitCode, 0, client.stderr);
    const texts = [client.stdout, client.stderr];
    for (const word of ['conf', 'envi']) texts.push(await fourLetterWord(server.port, word));
    for (const command of ['configuration', 'initial_configuration', 'system_properties']) {
      const headers = { authorization: 'digest super:secret' };
      const reply = await fetch(`http://${address}/commands/${command}`, { headers });
      assert.equal(reply.status, 200);
      texts.push(await reply.text());
    }
    assert.doesNotMatch([...texts, server.log()].join('\n'), /confidential/);
  },
);

test(
  'CVE-2026-59969: the names of peers are checked by default, and the doctor tells it',
  WITH_OPENSSL,
  async (t) => {
    const options = { formats: 'pem', hosts: ['zk9'] } as const;
    const { server, ca } = await makeCertificates(await directoryFor(t), options);
    const config = {
      sslQuorum: 'true',
      'ssl.quorum.keyStore.location': server.pem,
      'ssl.quorum.trustStore.location': ca.pem,
    };
    const ensemble = await Ensemble.make(MEMBERS, { config });
    t.after(() => ensemble.remove());
    for (const sid of [1, 2]) await ensemble.start(sid, { ready: 'answering' });
    await ensemble.member(2).untilLogged(/its certificate is for DNS:zk9/);
    assert.equal(await ensemble.member(2).figure('zk_server_state'), undefined);
    const { stdout } = await runOkapi(['doctor', ensemble.member(2).server.configFile]);
    assert.match(stdout, /will refuse .*: its certificate is for DNS:zk9/);
    assert.match(stdout, /would not connect to the member at .*: its certificate is for DNS:zk9/);
  },
);

test('CVE-2026-84501: an auth packet cannot add a line to the log', async (t) => {
  const provider = 'org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider';
  const config = { 'authProvider.1': provider, ensembleAuthName: 'ours' };
  const { server, address } = await start(t, { config });
  const forged = 'x\nforged line\r\nforged line';
  for (const [scheme, logged] of [
    ['ensemble', /expects another server/],
    [forged, /authentication failed/],
  ] as const) {
    const client = await connect(address);
    const refused = client.addAuth(scheme, forged).catch(() => {});
    await until(
      () => logged.test(server.log()),
      () => `the log lacks ${logged}`,
    );
    await Promise.all([client.close(), refused]);
  }
  assert.doesNotMatch(server.log(), /^forged/m);
});

test('CVE-2026-115448: a very deep tree is written to a snapshot, and loaded', async (t) => {
  const dataDir = await directoryFor(t);
  // With 150 kB of stack, a recursion fails before 2,000 levels.
  const options = { config: WITH_COMMANDS, dataDir, nodeOptions: ['--stack-size=150'] };
  const paths = Array.from({ length: 3000 }, (_, depth) => '/a'.repeat(depth + 1));
  const first = await start(t, options);
  const writer = await connect(first.address);
  await Promise.all(paths.map((path) => writer.create(path)));
  await writer.close();
  const headers = { authorization: 'digest super:secret' };
  const snapshot = await fetch(`http://${first.address}/commands/snapshot`, { headers });
  assert.equal(snapshot.status, 200);
  const body = Buffer.from(await snapshot.arrayBuffer());
  await first.server.stop();

  const second = await start(t, options);
  const restore = `http://${second.address}/commands/restore?clients_stopped=true`;
  assert.equal((await fetch(restore, { method: 'POST', headers, body })).status, 200);
  const reader = await connect(second.address);
  t.after(() => reader.close());
  assert.equal(await reader.getAllChildrenNumber('/a'), paths.length - 1);
});
