import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import * as tls from 'node:tls';
import {
  type AcceptedTls,
  certificateOf,
  TlsAcceptor,
  type TlsAcceptorEvents,
} from '../../../../../security/tls/io/tls-acceptor.ts';
import type { TlsContext } from '../../../../../security/tls/tls-settings.ts';
import {
  AUTHORITY,
  type Certificates,
  type KeyFiles,
  makeCertificates,
  skipWithoutCertificates,
} from '../../../../support/certificates.ts';
import { EventQueue } from '../../../../support/event-queue.ts';
import { extensions, issue, keyStoreOf } from '../../../../support/pki.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

const skip = skipWithoutCertificates('pem');
const VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const;

const read = (path: string): string => readFileSync(path, 'utf8');

function contextOf({ ca }: Certificates, { pem }: KeyFiles): TlsContext {
  const own = read(pem);
  return { key: own, cert: own, ca: [read(ca.pem)], minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' };
}

async function directoryOf(t: TestContext): Promise<string> {
  const { path, remove } = await makeTempDir('tls');
  t.after(remove);
  return path;
}

/** Starts a server that reports what happens to each connection, and replies `hello`. */
async function startServer(
  t: TestContext,
  options: AcceptedTls,
  reject?: TlsAcceptorEvents['reject'],
): Promise<{ port: number; events: EventQueue<string>; acceptor: TlsAcceptor; server: Server }> {
  const events = new EventQueue<string>();
  const acceptor = new TlsAcceptor(options, {
    onSocket: (socket) => {
      socket.once('data', (chunk: Buffer) => {
        const hasCertificate = certificateOf(socket) !== null;
        events.push(`${hasCertificate ? 'known' : 'anonymous'}: ${chunk}`);
        socket.end('hello');
      });
      socket.on('end', () => socket.end());
    },
    onFailed: (_client, reason) => events.push(reason),
    onExceeded: () => events.push('exceeded'),
    ...(reject === undefined ? {} : { reject }),
  });
  // As the server does, which replies to four-letter words after the client has closed its side.
  const server = createServer({ allowHalfOpen: true }, (socket) => acceptor.accept(socket));
  server.listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  return { port: (server.address() as AddressInfo).port, events, acceptor, server };
}

/** Sends `text`, and returns what the server replies before the connection is closed. */
async function ask(socket: Socket, text: string): Promise<string> {
  socket.on('error', () => {});
  socket.write(text);
  let reply = '';
  socket.on('data', (chunk: Buffer) => {
    reply += chunk;
  });
  // A server that rejects the client may cause an error, too.
  await new Promise((resolve) => socket.on('close', resolve));
  return reply;
}

test('TlsAcceptor accepts the clients that clientAuth permits', { skip }, async (t) => {
  const directory = await directoryOf(t);
  const ours = await makeCertificates(`${directory}/ours`, { formats: 'pem' });
  const others = await makeCertificates(`${directory}/others`, { formats: 'pem' });
  const context = contextOf(ours, ours.server);
  const foreign = /certificate is not trusted: UNABLE_TO_VERIFY_LEAF_SIGNATURE/;
  const cases = [
    ['need', ours.client, /^known: hi$/],
    ['need', others.client, foreign],
    ['need', null, /^it has no certificate$/],
    ['want', ours.client, /^known: hi$/],
    ['want', others.client, foreign],
    ['want', null, /^anonymous: hi$/],
    ['none', null, /^anonymous: hi$/],
  ] as const;
  for (const acceptsPlainText of [false, true]) {
    for (const [clientAuth, client, expected] of cases) {
      const options = { context, clientAuth, acceptsPlainText, handshakeTimeoutMs: 10_000 };
      const { port, events } = await startServer(t, options);
      for (const maxVersion of VERSIONS) {
        const own = client === null ? {} : { cert: read(client.pem), key: read(client.pem) };
        const socket = tls.connect({
          port,
          host: '127.0.0.1',
          ca: read(ours.ca.pem),
          maxVersion,
          ...own,
        });
        const reply = await ask(socket, 'hi');
        assert.match(await events.next(), expected);
        assert.equal(reply, expected.source.includes('hi') ? 'hello' : '');
      }
    }
  }
});

test('TlsAcceptor refuses a certificate with the name of its authority', { skip }, async (t) => {
  const directory = await directoryOf(t);
  const ours = await makeCertificates(`${directory}/ours`, { formats: 'pem' });
  const others = await makeCertificates(`${directory}/others`, { formats: 'pem' });
  const { port, events } = await startServer(t, {
    context: contextOf(ours, ours.server),
    clientAuth: 'need',
    acceptsPlainText: false,
    handshakeTimeoutMs: 10_000,
  });
  const answerTo = async (by: Certificates, validDays: string): Promise<string> => {
    const { pem } = await by.issue('namesake', [], { subject: AUTHORITY, validDays });
    const ca = read(ours.ca.pem);
    const own = { cert: read(pem), key: read(pem) };
    await ask(tls.connect({ port, host: '127.0.0.1', ca, ...own }), 'hi');
    return await events.next();
  };
  assert.match(await answerTo(ours, '1'), /same subject as its authority.*; issue it with another/);
  assert.match(await answerTo(ours, '0'), /is not trusted: CERT_HAS_EXPIRED/);
  assert.match(await answerTo(others, '1'), /is not trusted: (DEPTH_ZERO_SELF|UNABLE_TO_VERIFY)/);
});

test('TlsAcceptor trusts each certificate of a trust store', { skip }, async (t) => {
  const certificates = await makeCertificates(await directoryOf(t), { formats: 'pem' });
  const { ca, server, client } = certificates;
  // The certificate of the client, and not of the authority that has signed it.
  const old = await certificates.issue('old', [], { validDays: '0' });
  const only = {
    ca: [read(client.certificate), read(old.certificate)],
    allowPartialTrustChain: true,
  };
  const { port, events } = await startServer(t, {
    context: { ...contextOf(certificates, server), ...only },
    clientAuth: 'need',
    acceptsPlainText: false,
    handshakeTimeoutMs: 10_000,
  });
  const connectAs = ({ pem }: KeyFiles): Socket =>
    tls.connect({ port, host: '127.0.0.1', ca: read(ca.pem), cert: read(pem), key: read(pem) });
  assert.equal(await ask(connectAs(client), 'hi'), 'hello');
  assert.equal(await events.next(), 'known: hi');
  assert.equal(await ask(connectAs(old), 'hi'), 'hello', 'an expired one');
  assert.equal(await events.next(), 'known: hi');
  assert.equal(await ask(connectAs(await certificates.issue('another')), 'hi'), '');
  assert.match(await events.next(), /not trusted/);
});

test('TlsAcceptor permits no renegotiation and resumes no session', { skip }, async (t) => {
  const certificates = await makeCertificates(await directoryOf(t), { formats: 'pem' });
  const { port, events } = await startServer(t, {
    context: contextOf(certificates, certificates.server),
    clientAuth: 'need',
    acceptsPlainText: false,
    handshakeTimeoutMs: 10_000,
  });
  const own = read(certificates.client.pem);
  const options = { port, host: '127.0.0.1', ca: read(certificates.ca.pem), cert: own, key: own };
  for (const maxVersion of VERSIONS) {
    const first = tls.connect({ ...options, maxVersion });
    const [[session]] = await Promise.all([once(first, 'session'), ask(first, 'hi')]);
    const second = tls.connect({ ...options, maxVersion, session });
    await once(second, 'secureConnect');
    assert.equal(second.isSessionReused(), false, maxVersion);
    await ask(second, 'hi');
    assert.deepEqual([await events.next(), await events.next()], ['known: hi', 'known: hi']);
  }
  const socket = tls.connect({ ...options, maxVersion: 'TLSv1.2' });
  t.after(() => socket.destroy());
  await once(socket, 'secureConnect');
  const outcome = await new Promise((resolve) => {
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code));
    socket.renegotiate({}, () => resolve('renegotiated'));
  });
  assert.equal(outcome, 'ERR_SSL_NO_RENEGOTIATION');
});

test('TlsAcceptor accepts plain text only if it may', { skip }, async (t) => {
  const certificates = await makeCertificates(await directoryOf(t), { formats: 'pem' });
  const context = contextOf(certificates, certificates.server);
  const options = { context, clientAuth: 'need', handshakeTimeoutMs: 10_000 } as const;
  const strict = await startServer(t, { ...options, acceptsPlainText: false });
  assert.equal(await ask(connect(strict.port, '127.0.0.1'), 'ruok'), '');
  assert.equal(await strict.events.next(), 'it does not use TLS');
  const both = await startServer(t, { ...options, acceptsPlainText: true });
  assert.equal(await ask(connect(both.port, '127.0.0.1'), 'ruok'), 'hello');
  assert.equal(await both.events.next(), 'anonymous: ruok');
});

test('TlsAcceptor uses new certificates, names of its own and a limit', { skip }, async (t) => {
  const directory = await directoryOf(t);
  const before = await makeCertificates(`${directory}/before`, { formats: 'pem' });
  const after = await makeCertificates(`${directory}/after`, { formats: 'pem' });
  const handshakeCount = new SharedArrayBuffer(4);
  const options: AcceptedTls = {
    context: contextOf(before, before.server),
    clientAuth: 'need',
    acceptsPlainText: false,
    handshakeTimeoutMs: 10_000,
    maxHandshakes: 1,
    handshakeCount,
  };
  const names: string[] = [];
  const { port, events, acceptor } = await startServer(t, options, async () => names[0] ?? null);
  const askWith = ({ ca, client }: Certificates): Promise<string> => {
    const own = { cert: read(client.pem), key: read(client.pem) };
    return ask(tls.connect({ port, host: '127.0.0.1', ca: read(ca.pem), ...own }), 'hi');
  };
  assert.equal(await askWith(before), 'hello');
  assert.equal(await events.next(), 'known: hi');
  acceptor.update(contextOf(after, after.server));
  assert.equal(await askWith(after), 'hello');
  assert.equal(await events.next(), 'known: hi');
  names.push('not a name of ours');
  assert.equal(await askWith(after), '');
  assert.equal(await events.next(), 'not a name of ours');
  // Another port has a handshake already.
  Atomics.add(new Int32Array(handshakeCount), 0, 1);
  assert.equal(await askWith(after), '');
  assert.equal(await events.next(), 'exceeded');
  assert.equal(Atomics.load(new Int32Array(handshakeCount), 0), 1);
});

test('TlsAcceptor closes a connection without a handshake in time', { skip }, async (t) => {
  const certificates = await makeCertificates(await directoryOf(t), { formats: 'pem' });
  const handshakeCount = new SharedArrayBuffer(4);
  const { port, events } = await startServer(t, {
    context: contextOf(certificates, certificates.server),
    clientAuth: 'none',
    acceptsPlainText: true,
    handshakeTimeoutMs: 20,
    handshakeCount,
  });
  const silent = connect(port, '127.0.0.1');
  assert.equal(await events.next(), 'it has sent nothing');
  silent.destroy();
  const slow = connect(port, '127.0.0.1');
  // The header of a handshake record.
  slow.write(Buffer.from([0x16, 3, 1, 0, 100]));
  assert.equal(await events.next(), 'TLS handshake timeout');
  slow.destroy();
  assert.equal(Atomics.load(new Int32Array(handshakeCount), 0), 0);
});

/** Returns what a client of TLS sends first. */
async function firstMessage(maxVersion: (typeof VERSIONS)[number]): Promise<Buffer> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = tls.connect({ port, host: '127.0.0.1', maxVersion });
  client.on('error', () => {});
  const [socket] = (await once(server, 'connection')) as [Socket];
  const [message] = (await once(socket, 'data')) as [Buffer];
  socket.destroy();
  server.close();
  return message;
}

test('TlsAcceptor closes the connections of clients that leave early', { skip }, async (t) => {
  const certificates = await makeCertificates(await directoryOf(t), { formats: 'pem' });
  const { ca, server: own, client } = certificates;
  const handshakeCount = new SharedArrayBuffer(4);
  const { port, server } = await startServer(t, {
    context: contextOf(certificates, own),
    clientAuth: 'need',
    acceptsPlainText: true,
    // Longer than the test.
    handshakeTimeoutMs: 3_600_000,
    handshakeCount,
  });
  const closed: Promise<unknown>[] = [];
  server.on('connection', (socket: Socket) => {
    closed.push(new Promise((resolve) => socket.on('close', resolve)));
  });
  const leave = (['end', 'destroy', 'resetAndDestroy'] as const).flatMap((how) =>
    VERSIONS.map((maxVersion) => ({ how, maxVersion })),
  );
  for (const { how, maxVersion } of leave) {
    const message = await firstMessage(maxVersion);
    for (const count of [0, 1, 5, 100, message.length]) {
      const socket = connect(port, '127.0.0.1');
      socket.on('error', () => {});
      await once(socket, 'connect');
      if (count > 0) socket.write(message.subarray(0, count));
      // The server is in the middle of the handshake.
      if (count === message.length) await once(socket, 'data');
      socket[how]();
    }
    const raw = connect(port, '127.0.0.1');
    const [cert, key] = [read(client.pem), read(client.pem)];
    const secured = tls.connect({ socket: raw, ca: read(ca.pem), cert, key, maxVersion });
    secured.on('error', () => {});
    await once(secured, 'secureConnect');
    if (how === 'end') secured.end();
    else raw[how]();
  }
  assert.equal(closed.length, leave.length * 6);
  await Promise.all(closed);
  assert.equal(Atomics.load(new Int32Array(handshakeCount), 0), 0);
});

test('TlsAcceptor survives certificates with very long object identifiers', async (t) => {
  const root = issue({ name: 'root', isAuthority: true });
  const own = keyStoreOf(issue({ name: 'server', by: root }));
  const { port, events } = await startServer(t, {
    context: { key: own, cert: own, ca: [root.pem], minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' },
    clientAuth: 'need',
    acceptsPlainText: false,
    handshakeTimeoutMs: 10_000,
  });
  const long = [extensions.longPurpose(587)];
  const foreign = issue({ name: 'foreign', isAuthority: true });
  const middle = issue({ name: 'middle', by: foreign, isAuthority: true, extensions: long });
  for (const [options, expected] of [
    [{ extensions: long }, /an extended key usage is too long/],
    [{ by: middle }, /is not trusted/],
    [{ by: root, extensions: [extensions.longPurpose(586)] }, /lacks the extended key usage/],
    [{ by: root, nameType: '2a'.repeat(5000) }, /a certificate is malformed/],
  ] as const) {
    const pem = keyStoreOf(issue({ name: 'client', ...options }));
    for (const maxVersion of VERSIONS) {
      const client = { ca: root.pem, cert: pem, key: pem, servername: 'localhost', maxVersion };
      await ask(tls.connect({ port, host: '127.0.0.1', ...client }), 'hi');
      assert.match(await events.next(), expected);
    }
  }
});
