/** The commands on the `secureClientPort` of real servers, with the file of `zkCli.sh`. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import {
  type Certificates,
  makeCertificates,
  skipWithoutCertificates,
} from '../../support/certificates.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { freePort } from '../../support/free-port.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';

describe('okapi commands with TLS', { skip: skipWithoutCertificates('pem') }, () => {
  let temp: TempDir;
  let certificates: Certificates;
  let server: TestServer;
  let address: string;
  /** Client configuration with a key store. */
  let file: string;

  const write = async (name: string, settings: Readonly<Record<string, string>>) => {
    const target = path.join(temp.path, name);
    const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`);
    await writeFile(target, lines.join(''));
    return target;
  };
  const succeed = async (...args: readonly string[]): Promise<string> => {
    const result = await runOkapi([...args, '--client-configuration', file]);
    assert.equal(result.exitCode, 0, `${args.join(' ')}: ${result.stdout}${result.stderr}`);
    return result.stdout;
  };
  /** Settings of a server that accepts only clients with a certificate. */
  const secureSettings = async () => ({
    secureClientPort: `${await freePort()}`,
    secureClientPortAddress: '127.0.0.1',
    'ssl.keyStore.location': certificates.server.pem,
    'ssl.trustStore.location': certificates.ca.pem,
  });

  before(async () => {
    temp = await makeTempDir('secure-commands');
    certificates = await makeCertificates(path.join(temp.path, 'keys'), { formats: 'pem' });
    const config = await secureSettings();
    server = await startOkapi({ config });
    address = `localhost:${config.secureClientPort}`;
    file = await write('client.cfg', {
      'zookeeper.client.secure': 'true',
      'zookeeper.ssl.keyStore.location': certificates.client.pem,
      'zookeeper.ssl.trustStore.location': certificates.ca.pem,
    });
    // The health check of a container finds its server in this file.
    await write('zoo.cfg', { ...config, dataDir: temp.path });
  });
  after(async () => {
    await server?.stop();
    await temp?.remove();
  });

  it('runs commands of zkCli with its file, or with its flags for the JVM', async () => {
    const flags = [
      '-Xmx256m -Dzookeeper.client.secure=true',
      `-Dzookeeper.ssl.keyStore.location=${certificates.client.pem}`,
      `-Dzookeeper.ssl.trustStore.location=${certificates.ca.pem}`,
    ];
    for (const { stdout, stderr } of [
      await runOkapi(['shell', '-server', address, '-client-configuration', file, 'whoami']),
      await runOkapi(['shell', '-server', address, 'whoami'], {
        env: { CLIENT_JVMFLAGS: flags.join('\n ') },
      }),
    ]) {
      assert.match(stdout, /^x509: /m, stderr);
    }
  });

  it('reads and writes znodes, and asks the server by four-letter words and HTTP', async () => {
    assert.equal(await succeed('create', '/a', 'one', '--server', address), '/a\n');
    assert.equal(await succeed('get', '/a', '--server', address), 'one');
    assert.equal(await succeed('log-level', '--server', address), 'info\n');
    assert.equal(await succeed('status', address), 'Mode: standalone\n');
    assert.match(await succeed('status', `${address},${address}`), / standalone .* okapi /);
    const load = ['--case', 'get-1x1', '--seconds', '0.2', '--yes'];
    assert.match(await succeed('bench', address, ...load), /^get-1x1 +[\d,]+ /m);
  });

  it('finds the file in the environment, and the port in zoo.cfg', async () => {
    const env = { OKAPI_CLIENT_CONFIGURATION: file };
    const { stdout } = await runOkapi(['status', path.join(temp.path, 'zoo.cfg')], { env });
    assert.equal(stdout, 'Mode: standalone\n');
    const without = await runOkapi(['status', path.join(temp.path, 'zoo.cfg')]);
    assert.match(
      without.stderr,
      /only a secureClientPort, .*; add --client-configuration <file>$/m,
    );
  });

  it('checks the health of a container that has no other port', async () => {
    const env = { ZOO_CONF_DIR: temp.path, ZOO_DATA_DIR: temp.path };
    for (const question of ['--status', '--live']) {
      const { exitCode, stdout, stderr } = await runOkapi(['container-start', question], { env });
      assert.deepEqual([exitCode, stdout], [0, 'Mode: standalone\n'], stderr);
    }
  });

  it('writes the file into the service of okapi vip', async () => {
    const print = ['vip', 'install', '--print'];
    const option = / vip --client-configuration (\S+) \$KEEPALIVED_OPTIONS /;
    const given = await succeed(...print);
    const inherited = await runOkapi(print, { env: { OKAPI_CLIENT_CONFIGURATION: file } });
    assert.equal(option.exec(given)?.[1], file);
    assert.equal(inherited.stdout, given);
  });

  it('says what is wrong when the server or the client is not trusted', async () => {
    const secure = { 'client.secure': 'true' };
    const own = { 'ssl.keyStore.location': certificates.client.pem };
    const trust = { 'ssl.trustStore.location': certificates.ca.pem };
    const cases: readonly (readonly [Readonly<Record<string, string>>, RegExp])[] = [
      [{ ...secure, ...own }, /: its certificate is not trusted; add it, or that of its issuer/],
      [{ ...secure, ...trust }, /requires a certificate of the client/],
      [{ ...secure, ...trust, ...own, 'ssl.keyStore.location': '/none' }, /cannot read \/none/],
      [{}, /add --client-configuration <file>\.$/],
    ];
    for (const [settings, message] of cases) {
      const configuration = await write('other.cfg', settings);
      const result = await runOkapi(['status', address, '--client-configuration', configuration]);
      assert.match((result.stdout + result.stderr).trim(), message);
      assert.notEqual(result.exitCode, 0);
    }
  });

  it('finds the members of an ensemble whose server lines name other ports', async (t) => {
    const ensemble = await Ensemble.make({ 1: { kind: 'okapi' }, 2: { kind: 'okapi' } });
    t.after(() => ensemble.remove());
    const configs = [await secureSettings(), await secureSettings()];
    await Promise.all(configs.map((config, at) => ensemble.start(at + 1, { config })));
    const servers = configs.map(({ secureClientPort: port }) => `localhost:${port}`).join();
    const list = await succeed('member', 'list', '--server', servers);
    assert.match(list, /^ *1 .* (leader|follower) /m);
    assert.match(list, /^ *2 .* (leader|follower) /m);
    const moved = await succeed('status', servers);
    assert.match(moved, /^The ensemble tolerates no more failures; no member is missing\.$/m);
  });
});
