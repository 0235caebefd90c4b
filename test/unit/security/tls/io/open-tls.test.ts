import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer as createHttpServer, get } from 'node:http';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { socketsOf } from '../../../../../client/io/tls-sockets.ts';
import { TlsPeers } from '../../../../../election/io/tls-peers.ts';
import { deadlinesOf } from '../../../../../security/tls/deadlines.ts';
import { loadTls } from '../../../../../security/tls/io/load-tls.ts';
import { openTls } from '../../../../../security/tls/io/open-tls.ts';
import type { TlsContext } from '../../../../../security/tls/tls-settings.ts';
import { renameFile } from '../../../../../storage/io/file-system.ts';
import { EventQueue } from '../../../../support/event-queue.ts';
import { type Holder, issue, keyStoreOf, listOf } from '../../../../support/pki.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

const root = issue({ name: 'root', isAuthority: true });
const DEFAULTS = { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3', cipherSuites: null } as const;
const HOST = '127.0.0.1';

/** Opens the files of a member that checks revocation by a file, and reloads no stores. */
async function member(t: TestContext, keyStore: string) {
  const { path, remove } = await makeTempDir('open-tls');
  t.after(remove);
  const write = async (name: string, content: string | Buffer): Promise<string> => {
    await writeFile(`${path}/new`, content);
    await renameFile(`${path}/new`, `${path}/${name}`);
    return `${path}/${name}`;
  };
  const settings = {
    keyStore: { path: await write('own', keyStore), type: null, password: '' },
    trustStore: { path: await write('ca', root.pem), type: null, password: '' },
    revocation: { path: await write('crl', listOf(root)), fetches: false },
    ...DEFAULTS,
  };
  const [logs, changes] = [new EventQueue<string>(), new EventQueue<TlsContext>()];
  const onChange = (changed: TlsContext): void => {
    peers.update(changed);
    changes.push(changed);
  };
  const options = { settings, reloadsFiles: false, intervalMs: 5 };
  const { context, endWatch } = await openTls(options, { onChange, onProblem: logs.push });
  t.after(endWatch);
  const checks = { checksNames: false, checksAddresses: false, looksUpNames: false };
  const peers = new TlsPeers(
    {
      ...checks,
      context,
      clientAuth: 'need',
      acceptsPlainText: false,
      dialsTls: true,
      handshakeTimeoutMs: 60_000,
    },
    { debug: () => {}, info: () => {}, warn: (fields) => logs.push(JSON.stringify(fields)) },
  );
  const accepted = new EventQueue<Socket>();
  const port = await listen(
    t,
    createServer(peers.acceptor((socket) => accepted.push(socket.resume()))),
  );
  return { peers, port, accepted, logs, changes, context, write };
}

async function listen(t: TestContext, server: Server): Promise<number> {
  t.after(() => server.close());
  await once(server.listen(0, HOST), 'listening');
  return (server.address() as AddressInfo).port;
}

const closeOf = (socket: Socket): Promise<unknown> =>
  new Promise((resolve) => socket.on('error', () => {}).on('close', resolve));

for (const side of ['dials', 'accepts'] as const) {
  test(`a member that ${side} closes the connection when the file revokes the peer`, async (t) => {
    const theirs = issue({ name: 'them', by: root });
    const us = await member(t, keyStoreOf(issue({ name: 'us', by: root })));
    const them = await member(t, keyStoreOf(theirs));
    const [from, to] = side === 'dials' ? [us, them] : [them, us];
    const secured = new EventQueue<void>();
    const dial = (): Socket => from.peers.connect({ host: HOST, port: to.port }, secured.push);
    const closed = closeOf(dial());
    await Promise.all([secured.next(), to.accepted.next()]);
    await us.write('crl', 'half a list');
    assert.match(await us.logs.next(), /^cannot read .*crl \(crl.location\): it contains no /);
    await us.write('crl', listOf(root, { revoked: [theirs] }));
    await closed;
    assert.match(await us.logs.next(), /CERT_REVOKED: CN=them/);
    await closeOf(dial());
    assert.deepEqual((side === 'dials' ? secured : us.accepted).pending, []);
  });
}

test('another key of the store is chosen when the first one has expired', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  const keys = [1, 9].map((to) => keyStoreOf(issue({ name: `${to}`, by: root, days: [-1, to] })));
  const { context, changes } = await member(t, keys.join(''));
  assert.equal(deadlinesOf(context).certificates[0]?.subject, 'CN=1');
  t.mock.timers.setTime(Date.now() + 2 * 86_400_000);
  assert.equal(deadlinesOf(await changes.next()).certificates[0]?.subject, 'CN=9');
});

test('a store with a certificate signed by SHA-1 is rejected with the remedy', async (t) => {
  const old = keyStoreOf(issue({ name: 'old', by: root, digest: 'sha1' }));
  await assert.rejects(
    member(t, old),
    /CN=old is signed with SHA-1; sign it .* ssl.allowSha1=true/,
  );
});

test('security properties of Java are refused only if they restrict TLS', async (t) => {
  const { write } = await member(t, keyStoreOf(issue({ name: 'us', by: root })));
  const load = async (text: string): Promise<unknown> =>
    loadTls({
      ...DEFAULTS,
      keyStore: null,
      trustStore: null,
      securityFile: await write('java', text),
    });
  await load('networkaddress.cache.ttl=5\n# jdk.tls.disabledAlgorithms=SSLv3\nocsp.enable=false');
  await assert.rejects(load('a=b\r\njdk.tls.disabledAlgorithms=TLSv1.2'), /would have no effect/);
});

test('a client sends nothing to a server before it has the revocation list', async (t) => {
  const revoked: Holder[] = [];
  const lists = createHttpServer((_request, reply) => reply.end(listOf(root, { revoked })));
  const listUrl = `http://${HOST}:${await listen(t, lists)}/`;
  const holder = issue({ name: 'server', by: root, listUrl });
  const server = await member(t, keyStoreOf(holder));
  const own = keyStoreOf(issue({ name: 'client', by: root }));
  const tls = {
    ca: root.pem,
    key: own,
    cert: own,
    servername: 'localhost',
    revocation: { fetches: true },
  };
  const request = async (): Promise<readonly [received: string, error: string]> => {
    const createConnection = (): Socket => socketsOf(tls).open({ host: HOST, port: server.port });
    const failed = once(get({ createConnection }), 'error');
    const socket = await server.accepted.next();
    let received = '';
    socket.once('data', (chunk: Buffer) => {
      received = chunk.toString('latin1', 0, 3);
      socket.destroy();
    });
    await closeOf(socket);
    return [received, (await failed)[0].code];
  };
  assert.deepEqual(await request(), ['GET', 'ECONNRESET']);
  revoked.push(holder);
  assert.deepEqual(await request(), ['', 'CERT_REVOKED']);
});
