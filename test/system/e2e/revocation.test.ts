/** A running server applies a changed file with revocation lists on each kind of port. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { connect, type TLSSocket } from 'node:tls';
import { connect as connectClient } from '../../../client/index.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { freePort } from '../../support/free-port.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { type Holder, issue, keyStoreOf, listOf } from '../../support/pki.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const HOST = '127.0.0.1';

test('a revocation reaches the secure port, the AdminServer and commands', async (t) => {
  const temp = await makeTempDir('revocation');
  t.after(temp.remove);
  const write = async (name: string, content: string | Buffer): Promise<string> => {
    await writeFile(path.join(temp.path, name), content);
    return path.join(temp.path, name);
  };
  const root = issue({ name: 'root', isAuthority: true });
  const [own, good, bad] = ['server', 'good', 'bad'].map((name) => issue({ name, by: root }));
  const files = {
    'keyStore.location': await write('own', keyStoreOf(own!)),
    'trustStore.location': await write('ca', root.pem),
    'crl.location': await write('crl', listOf(root)),
  };
  const [securePort, adminPort] = [await freePort(), await freePort()];
  const server = await startOkapi({
    config: {
      secureClientPort: String(securePort),
      secureClientPortAddress: HOST,
      'admin.enableServer': 'true',
      'admin.serverPort': String(adminPort),
      'admin.needClientAuth': 'true',
      ...Object.fromEntries(
        Object.entries(files).flatMap(([key, file]) => [
          [`ssl.${key}`, file],
          [`ssl.quorum.${key}`, file],
        ]),
      ),
    },
  });
  t.after(() => server.stop());
  const tlsOf = (holder: Holder) => {
    const pem = keyStoreOf(holder);
    return { ca: root.pem, key: pem, cert: pem, servername: 'localhost' };
  };
  const isAnswered = async (holder: Holder, port: number): Promise<boolean> => {
    const socket: TLSSocket = connect({ host: HOST, port, ...tlsOf(holder) });
    socket
      .on('error', () => {})
      .resume()
      .write('GET /commands/ruok HTTP/1.0\r\n\r\n');
    let hasReply = false;
    socket.on('data', () => {
      hasReply = true;
    });
    await new Promise((resolve) => socket.on('close', resolve));
    return hasReply;
  };
  const client = await connectClient({ servers: `${HOST}:${securePort}`, tls: tlsOf(bad!) });
  t.after(() => client.close());
  assert.equal(await isAnswered(bad!, adminPort), true);

  const disconnected = new Promise((resolve) => client.onState(resolve));
  await write('crl', listOf(root, { revoked: [bad!] }));
  await disconnected;
  await until(
    async () => !(await isAnswered(bad!, adminPort)),
    () => 'the AdminServer accepts the revoked certificate',
  );
  assert.equal(await isAnswered(bad!, securePort), false);
  for (const port of [securePort, adminPort]) assert.equal(await isAnswered(good!, port), true);
  await until(() => /CERT_REVOKED: CN=bad/.test(server.log()), server.log);

  const listRoot = async (list: Buffer): Promise<string> => {
    const lines = [
      'client.secure=true',
      `ssl.keyStore.location=${await write('good', keyStoreOf(good!))}`,
      `ssl.trustStore.location=${files['trustStore.location']}`,
      `ssl.crl.location=${await write('list', list)}`,
    ];
    const options = ['--client-configuration', await write('client.cfg', lines.join('\n'))];
    return okapiOutput(['ls', '/', '--server', `localhost:${securePort}`, ...options]);
  };
  assert.match(await listRoot(listOf(root)), /zookeeper/);
  await assert.rejects(listRoot(listOf(root, { revoked: [own!] })), /CN=server .* is revoked/);
});

test("the clients' lists apply to an x509 identity before a reconfig opens their port", async (t) => {
  const temp = await makeTempDir('revocation');
  t.after(temp.remove);
  const root = issue({ name: 'root', isAuthority: true });
  const [own, good, bad] = ['server', 'good', 'bad'].map((name) => issue({ name, by: root }));
  const files = { own: keyStoreOf(own!), ca: root.pem, crl: listOf(root, { revoked: [bad!] }) };
  const at = (name: string): string => path.join(temp.path, name);
  for (const [name, content] of Object.entries(files)) await writeFile(at(name), content);
  const port = await freePort();
  const ensemble = await Ensemble.make(
    { 1: { kind: 'okapi' } },
    {
      config: {
        reconfigEnabled: 'true',
        standaloneEnabled: 'false',
        'admin.enableServer': 'true',
        'admin.serverPort': String(port),
        'admin.needClientAuth': 'true',
        'admin.snapshot.enabled': 'true',
        'admin.rateLimiterIntervalInMS': '0',
        'ssl.keyStore.location': at('own'),
        'ssl.trustStore.location': at('ca'),
        'ssl.crl.location': at('crl'),
        'ssl.quorum.keyStore.location': at('own'),
        'ssl.quorum.trustStore.location': at('ca'),
      },
    },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const statusOf = async (holder: Holder): Promise<string> => {
    const [key, servername] = [keyStoreOf(holder), 'localhost'];
    const socket = connect({ host: HOST, port, ca: root.pem, key, cert: key, servername });
    socket.write('GET /commands/snapshot HTTP/1.0\r\nAuthorization: x509\r\n\r\n');
    return String(Buffer.concat(await socket.toArray())).split(' ')[1]!;
  };
  // 403: the certificate is an identity, which the open ACL of / does not authorize.
  assert.deepEqual([await statusOf(good!), await statusOf(bad!)], ['403', '401']);
});
