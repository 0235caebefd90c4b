/** HTTPS on the port of the AdminServer, with the keys of Apache ZooKeeper. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { copyFile, writeFile } from 'node:fs/promises';
import { type RequestOptions, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { after, before, describe, it, type TestContext } from 'node:test';
import {
  type Certificates,
  makeCertificates,
  skipWithoutCertificates,
} from '../../support/certificates.ts';
import { freePort } from '../../support/free-port.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { USUAL_THREADS } from '../../support/socket-threads.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

type Reply = { readonly status: number | undefined; readonly body: string };

const skip = skipWithoutOkapi() || skipWithoutCertificates('pem');

describe('the port of the AdminServer with TLS', { skip }, () => {
  let temp: TempDir;
  let certificates: Certificates;

  before(async () => {
    temp = await makeTempDir('https');
    certificates = await makeCertificates(temp.path, { formats: 'pem' });
  });
  after(() => temp?.remove());

  const start = async (t: TestContext, config: Readonly<Record<string, string>>) => {
    const port = await freePort();
    const server = await startOkapi({
      config: {
        'admin.enableServer': 'true',
        'admin.serverPort': String(port),
        'admin.serverAddress': '127.0.0.1',
        'ssl.quorum.keyStore.location': certificates.server.pem,
        'ssl.quorum.trustStore.location': certificates.ca.pem,
        ...config,
      },
    });
    t.after(() => server.stop());
    return { port, server };
  };
  const ask = (port: number, path: string, options: RequestOptions = {}): Promise<Reply> =>
    new Promise((resolve, reject) => {
      const ca = readFileSync(certificates.ca.pem);
      const sent = request({ host: '127.0.0.1', port, path, ca, agent: false, ...options });
      sent.on('error', reject);
      sent.on('response', (response) => {
        text(response).then((body) => resolve({ status: response.statusCode, body }), reject);
      });
      sent.end();
    });
  const certificate = (): RequestOptions => {
    const pem = readFileSync(certificates.client.pem);
    return { cert: pem, key: pem };
  };

  it('requires HTTPS and a certificate, which can authorize a request', async (t) => {
    const { port, server } = await start(t, {
      'admin.forceHttps': 'true',
      'admin.needClientAuth': 'true',
      'authProvider.x509': 'org.apache.zookeeper.server.auth.X509AuthenticationProvider',
      'X509AuthenticationProvider.superUser': 'CN=client,O=Okapi',
    });
    assert.equal((await ask(port, '/commands/ruok', certificate())).status, 200);
    await assert.rejects(ask(port, '/commands/ruok'));
    await assert.rejects(fetch(`http://127.0.0.1:${port}/commands/ruok`));
    for (const reason of ['it has no certificate', 'it does not use TLS']) {
      await until(
        () => server.log().includes(reason),
        () => `"${reason}" is not in the log:\n${server.log()}`,
      );
    }
    const snapshot = '/commands/snapshot?streaming=false';
    assert.equal((await ask(port, snapshot, certificate())).status, 401);
    const headers = { authorization: 'x509' };
    assert.equal((await ask(port, snapshot, { ...certificate(), headers })).status, 200);
  });

  it('accepts both with admin.portUnification, and counts connections without TLS', async (t) => {
    const { port } = await start(t, { 'admin.portUnification': 'true' });
    assert.match((await ask(port, '/metrics')).body, /^insecure_admin_count(\{.*\})? 0(\.0)?$/m);
    const plain = await fetch(`http://127.0.0.1:${port}/metrics`);
    assert.match(await plain.text(), /^insecure_admin_count(\{.*\})? 1(\.0)?$/m);
  });

  it('accepts a certificate as an identity only if the trust store of clients has its issuer', async (t) => {
    const folder = await makeTempDir('https-other');
    t.after(() => folder.remove());
    const other = await makeCertificates(folder.path, { formats: 'pem' });
    const both = `${folder.path}/both.pem`;
    await writeFile(both, [certificates, other].map(({ ca }) => readFileSync(ca.pem)).join(''));
    const clientsStore = `${folder.path}/clients.pem`;
    await copyFile(other.ca.pem, clientsStore);
    const { port } = await start(t, {
      'admin.needClientAuth': 'true',
      'authProvider.x509': 'org.apache.zookeeper.server.auth.X509AuthenticationProvider',
      'X509AuthenticationProvider.superUser': 'CN=client,O=Okapi',
      'ssl.quorum.trustStore.location': both,
      'ssl.trustStore.location': clientsStore,
    });
    const status = async ({ client }: Certificates): Promise<number | undefined> => {
      const pem = readFileSync(client.pem);
      return (await ask(port, '/top', { cert: pem, key: pem, headers: { authorization: 'x509' } }))
        .status;
    };
    assert.deepEqual([await status(certificates), await status(other)], [401, 200]);
    await copyFile(both, clientsStore);
    assert.equal(await status(certificates), 200);
    await writeFile(clientsStore, '');
    assert.equal(await status(other), 401);
  });

  it('authorizes by certificate on the secureClientPort, also with socket threads', async (t) => {
    for (const socketThreads of ['0', String(USUAL_THREADS)]) {
      const secureClientPort = await freePort();
      const { server } = await start(t, {
        socketThreads,
        'admin.serverAddress': '0.0.0.0',
        'admin.forceHttps': 'true',
        'client.portUnification': 'true',
        secureClientPort: String(secureClientPort),
        'ssl.keyStore.location': certificates.server.pem,
        'ssl.trustStore.location': certificates.ca.pem,
        'X509AuthenticationProvider.superUser': 'CN=client,O=Okapi',
      });
      const options = { ...certificate(), headers: { authorization: 'x509' } };
      const { status } = await ask(secureClientPort, '/commands/snapshot', options);
      assert.equal(status, 200);
      // admin.forceHttps governs the commands on the client port, too.
      assert.equal((await ask(server.port, '/commands/ruok', certificate())).status, 200);
      const plain = await fetch(`http://127.0.0.1:${server.port}/commands/ruok`);
      assert.match(await plain.text(), /the server has admin.forceHttps=true/);
    }
  });

  it('prevents the start if the files cannot be used', async (t) => {
    const config = { 'admin.forceHttps': 'true', 'ssl.quorum.keyStore.location': '/none.pem' };
    await assert.rejects(start(t, config), /cannot read \/none\.pem/);
  });
});
