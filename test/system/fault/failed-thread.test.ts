/** A socket thread of a real server stands still, or ends without an error. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import path from 'node:path';
import { describe, test } from 'node:test';
import * as tls from 'node:tls';
import { makeCertificates, skipWithoutCertificates } from '../../support/certificates.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { OkapiRun } from './okapi-run.ts';

/** Lets the first socket thread that can remove the file `trigger` execute `fault`. */
function preloadOf(trigger: string, fault: string): string {
  return `
import { execFileSync } from 'node:child_process';
import { unlink } from 'node:fs';
import { workerData } from 'node:worker_threads';
if (workerData?.toMain !== undefined) {
  setInterval(() => unlink(${JSON.stringify(trigger)}, (error) => { if (!error) { ${fault} } }), 20);
}`;
}

const FAULTS = [
  ['is in an endless loop', 'for (;;);', /it has done nothing for 5 s/],
  // Node.js cannot terminate such a thread. The child ends with the server.
  [
    'is blocked in a call of the system',
    "execFileSync('sh', ['-c', 'while echo; do sleep 1; done'], { stdio: 'pipe' });",
    /it has done nothing for 5 s/,
  ],
  ['ends without an error', 'process.exit(0);', /it has ended with the exit code 0/],
] as const;

describe('a server ends, and says why, if a socket thread', { concurrency: true }, () => {
  for (const [name, fault, reason] of FAULTS) {
    test(name, async (t) => {
      const temp = await makeTempDir('failed-thread');
      const trigger = path.join(temp.path, 'trigger');
      const preload = encodeURIComponent(preloadOf(trigger, fault));
      const run = await OkapiRun.start(t, {
        dataDir: temp.path,
        port: await freePort(),
        config: { socketThreads: '2' },
        env: { NODE_OPTIONS: `--import="data:text/javascript,${preload}"` },
      });
      t.after(() => temp.remove());
      await run.whenServing();
      await writeFile(trigger, '');
      const { exitCode, output } = await run.whenEnded();
      assert.notEqual(exitCode, 0);
      assert.match(output, /a socket thread has failed/);
      assert.match(output, reason);
    });
  }
});

/** Makes each handshake of a socket thread take 0.4 s. */
const SLOW_HANDSHAKES = `
import tls from 'node:tls';
const { emit } = tls.Server.prototype;
tls.Server.prototype.emit = function (event, ...args) {
  if (event === 'connection') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);
  return emit.call(this, event, ...args);
};`;

test('a server continues if one turn of a socket thread has 8 s of handshakes', {
  skip: skipWithoutCertificates('pem'),
}, async (t) => {
  const temp = await makeTempDir('failed-thread');
  const { ca, server } = await makeCertificates(temp.path, { formats: 'pem' });
  const [port, securePort] = [await freePort(), await freePort()];
  const run = await OkapiRun.start(t, {
    dataDir: path.join(temp.path, 'data'),
    port,
    config: {
      socketThreads: '1',
      secureClientPort: String(securePort),
      'ssl.keyStore.location': server.pem,
      'ssl.trustStore.location': ca.pem,
      'ssl.clientAuth': 'none',
      'nio.sessionlessCnxnTimeout': '120000',
    },
    env: { NODE_OPTIONS: `--import="data:text/javascript,${encodeURIComponent(SLOW_HANDSHAKES)}"` },
  });
  t.after(() => temp.remove());
  await run.whenServing();
  const sockets = Array.from({ length: 21 }, () => connect(securePort, '127.0.0.1'));
  await Promise.all(sockets.map((socket) => once(socket, 'connect')));
  const accepted = /^zk_outstanding_tls_handshake\t21$/m;
  while (!accepted.test(await fourLetterWord(port, 'mntr')));
  // All but the first few of these arrive while the thread is busy, and so share its next turn.
  const clients = sockets.map((socket) => tls.connect({ socket, ca: readFileSync(ca.pem) }));
  await Promise.all(clients.map((client) => once(client, 'secureConnect')));
  for (const client of clients) client.destroy();
  const { exitCode, output } = await run.end('SIGTERM');
  assert.equal(exitCode, 0, output);
});
