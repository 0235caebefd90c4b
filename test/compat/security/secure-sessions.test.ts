/**
 * Sessions of unchanged Java clients and kazoo that use TLS, with Apache ZooKeeper, and with
 * Okapi with and without socket threads.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import {
  type Certificates,
  makeCertificates,
  skipWithoutCertificates,
} from '../../support/certificates.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { runChecks, runProgram, skipUnless } from '../../support/program.ts';
import { SERVERS } from '../../support/servers.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { skipWithoutJavaSide } from '../java-side.ts';
import { issueTo, javaProgram, javaSettings, startSecure } from './secure-servers.ts';

const PYTHON_FOLDER = path.resolve(import.meta.dirname, '../../../../test/compat/python');
const PYTHON = path.join(PYTHON_FOLDER, 'target/venv/bin/python');
const skipKazoo = skipUnless(existsSync(PYTHON), `${PYTHON} does not exist; see kazoo.test.ts`);
/** Number of clients of secure.py while the server restarts. */
const CLIENT_COUNT = 20;
/** Time for secure.py. On a busy machine, the checks before the restart alone take a minute. */
const KAZOO_MS = 240_000;

describe('sessions with TLS', { concurrency: 2, skip: skipWithoutCertificates() }, () => {
  let certificates: Certificates;
  let directory: TempDir;
  before(async () => {
    directory = await makeTempDir('secure-sessions');
    certificates = await makeCertificates(directory.path);
  });
  after(() => directory.remove());

  for (const kind of SERVERS) {
    test(`of Java clients with ${kind.name}`, {
      skip: kind.skip || skipWithoutJavaSide(),
    }, async (t) => {
      const { ca, client } = certificates;
      const [other, admin] = await Promise.all(
        ['other', 'admin'].map((name) =>
          issueTo(ca, `${name} of ${kind.name}`, `/O=Okapi/CN=${name}`),
        ),
      );
      const { secure, plain } = await startSecure(t, kind, {
        certificates,
        config: {
          'X509AuthenticationProvider.superUser': 'CN=admin,O=Okapi',
          // See LONG_SESSION_MS. Okapi must reply within the usual time.
          maxSessionTimeout: kind.name === 'Apache ZooKeeper' ? '150000' : '30000',
        },
      });
      const args = [secure, plain, other!.pem, admin!.pem];
      await runChecks(t, javaProgram('SecureSessionsMain', args, javaSettings(ca, client)));
    });

    test(`of kazoo with ${kind.name}, which restarts`, {
      skip: kind.skip || skipKazoo,
    }, async (t) => {
      const { ca, client } = certificates;
      const data = await makeTempDir('secure-data');
      t.after(data.remove);
      const first = await startSecure(t, kind, { certificates, dataDir: data.path });
      const hasEphemerals = async (): Promise<boolean> => {
        const metrics = await fourLetterWord(first.server.port, 'mntr');
        return metrics.includes(`zk_ephemerals_count\t${CLIENT_COUNT}\n`);
      };
      const files = [client.key, client.certificate, ca.pem];
      // On a busy machine, not all of 200 clients connect to Apache's server within a minute.
      const manyClients = kind.name === 'Apache ZooKeeper' ? '20' : '200';
      const checks = runChecks(t, {
        command: PYTHON,
        args: [path.join(PYTHON_FOLDER, 'secure.py'), first.secure, ...files],
        // kazoo reads the certificates of the system for each connection, which takes long.
        env: { SSL_CERT_FILE: ca.pem, SSL_CERT_DIR: data.path, MANY_CLIENTS: manyClients },
        timeoutMs: KAZOO_MS,
      });
      const restart = async (): Promise<void> => {
        await until(hasEphemerals, () => 'not all clients have a node', KAZOO_MS);
        await first.server.kill('SIGTERM');
        await startSecure(t, kind, { certificates, dataDir: data.path, at: first });
      };
      await Promise.all([checks, restart()]);
    });

    test(`in kazoo's own test with ${kind.name}`, { skip: kind.skip || skipKazoo }, async (t) => {
      const { ca, client } = certificates;
      const { secure, plain } = await startSecure(t, kind, { certificates });
      const { exitCode, stdout } = await runProgram({
        command: PYTHON,
        args: [
          ...['-m', 'pytest', '-q', '--tb=short', '--timeout=60', '-p', 'external_server'],
          ...['-p', 'no:cacheprovider', '-W', 'ignore', '-k', 'TestSSLClient'],
          ...['--pyargs', 'kazoo.tests.test_client'],
        ],
        env: {
          KAZOO_TEST_SERVER: plain,
          KAZOO_TEST_TLS: [secure, client.key, client.certificate, ca.pem].join(),
          PYTHONPATH: PYTHON_FOLDER,
          PYTHONDONTWRITEBYTECODE: '1',
        },
        timeoutMs: 90_000,
      });
      assert.equal(exitCode, 0, stdout);
      assert.match(stdout, /1 passed/);
    });
  }
});
