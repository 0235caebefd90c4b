/** The unchanged Go client github.com/go-zookeeper/zk, in plain text and with TLS. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { before, describe, test } from 'node:test';
import { makeCertificates, skipWithoutCertificates } from '../../support/certificates.ts';
import { runChecks, runProgram, skipUnless } from '../../support/program.ts';
import { TARGETS } from '../../support/targets.ts';
import { makeFolder } from '../../support/temp-dir.ts';

const GO_FOLDER = path.resolve(import.meta.dirname, '../../../../test/compat/go');
const SKIP_GO = skipUnless(
  spawnSync('go', ['version'], { stdio: 'ignore' }).status === 0,
  'go is not installed',
);

describe('go-zookeeper', { skip: SKIP_GO }, () => {
  let folder: string;
  let program: string;
  before(async () => {
    folder = makeFolder('go');
    program = path.join(folder, 'checks');
    const built = await runProgram({
      command: 'go',
      // Go compiles its standard library too, which is quicker without optimizations.
      args: ['build', '-buildvcs=false', '-gcflags=all=-N -l', '-o', program, '.'],
      cwd: GO_FOLDER,
      timeoutMs: 180_000,
    });
    assert.equal(built.exitCode, 0, built.stderr);
  });

  for (const target of TARGETS) {
    test(`against ${target.name}`, { skip: target.skip }, async (t) => {
      const server = await target.start(t);
      await runChecks(t, {
        command: program,
        args: [`127.0.0.1:${server.port}`],
        timeoutMs: 120_000,
      });
    });

    test(`with TLS against ${target.name}`, {
      skip: target.skip || skipWithoutCertificates('pem'),
    }, async (t) => {
      const files = path.join(folder, target.name);
      const { ca, server: own } = await makeCertificates(files, { formats: 'pem' });
      const server = await target.start(t, {
        config: {
          serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
          'client.portUnification': 'true',
          'ssl.keyStore.location': own.pem,
          // With a certificate, clients would be authenticated, which one check does not expect.
          'ssl.clientAuth': 'none',
        },
      });
      await runChecks(t, {
        command: program,
        args: [`127.0.0.1:${server.port}`, ca.pem],
        timeoutMs: 120_000,
      });
    });
  }
});
