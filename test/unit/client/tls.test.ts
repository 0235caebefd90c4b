/** The client with TLS, against servers of this process that only open sessions. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { after, before, describe, it, type TestContext } from 'node:test';
import { connect, openClient, type TlsOptions, TlsOptionsError } from '../../../client/index.ts';
import { socketsOf } from '../../../client/io/tls-sockets.ts';
import {
  type Certificates,
  makeCertificates,
  skipWithoutCertificates,
} from '../../support/certificates.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { startTlsProxy } from '../../support/tls-proxy.ts';
import { connectResponse } from './server-frames.ts';

describe('a client with TLS', { skip: skipWithoutCertificates('pem') }, () => {
  let temp: TempDir;
  let certificates: Certificates;
  let ca: string;

  before(async () => {
    temp = await makeTempDir('client-tls');
    certificates = await makeCertificates(temp.path, { formats: 'pem' });
    ca = await readFile(certificates.ca.pem, 'utf8');
  });
  after(() => temp.remove());

  /** Starts a server that opens sessions over TLS. */
  async function secureServer(
    t: TestContext,
    options: Parameters<typeof startTlsProxy>[2] = {},
  ): Promise<string> {
    const proxy = await startTlsProxy(openSession, certificates, options);
    t.after(() => proxy.stop());
    return proxy.address;
  }

  async function ownKeys(): Promise<Pick<TlsOptions, 'cert' | 'key'>> {
    const { key, certificate } = certificates.client;
    return { key: await readFile(key), cert: await readFile(certificate) };
  }

  it('opens a session when the certificate is trusted and contains the host', async (t) => {
    const servers = await secureServer(t);
    for (const tls of [{ ca }, { ca: [Buffer.from(ca)], minVersion: 'TLSv1.3' as const }]) {
      const client = await connect({ servers, tls, retry: false });
      assert.equal(client.state, 'connected');
      await client.close();
    }
  });

  it('shows its certificate when the server requires one', async (t) => {
    const servers = await secureServer(t, { requestCert: true });
    const client = await connect({ servers, tls: { ca, ...(await ownKeys()) }, retry: false });
    await client.close();
  });

  it('accepts another name when the options permit that', async (t) => {
    const keys = await certificates.issue('zk1', ['zk1.example']);
    const servers = await secureServer(t, { keys });
    const seen: string[] = [];
    const cases: readonly TlsOptions[] = [
      { ca, servername: 'zk1.example' },
      { rejectUnauthorized: false },
      {
        ca,
        checkServerIdentity: (host, { subjectaltname }) => {
          seen.push(`${host} ${subjectaltname}`);
          return undefined;
        },
      },
    ];
    for (const tls of cases) await (await connect({ servers, tls, retry: false })).close();
    assert.deepEqual(seen, ['localhost DNS:zk1.example']);
  });

  it('trusts a server as a Java client does when the options say so', async (t) => {
    const old = await makeCertificates(`${temp.path}/old`, { formats: 'pem', authorityDays: '0' });
    const expired = await certificates.issue('expired', undefined, { validDays: '0' });
    const servers = await secureServer(t, { keys: expired });
    const options = { ca: await readFile(expired.certificate), allowPartialTrustChain: true };
    await assertFails({ servers, tls: options }, /certificate has expired/);
    const tls = { ...options, trustsAsJava: true };
    await (await connect({ servers, tls, retry: false })).close();
    const servername = 'zk1.example';
    await assertFails({ servers, tls: { ...tls, servername } }, /is for .*, not for zk1.example/);
    await assertFails({ servers, tls: { ...tls, ca } }, /certificate has expired|not trusted/);
    await assertFails(
      {
        servers: await secureServer(t, { keys: old.server }),
        tls: { ...tls, ca: await readFile(old.ca.pem) },
      },
      /the trusted authority .* has expired at .*; renew it/,
    );
  });

  it('sends nothing to a server that it does not trust', async (t) => {
    const received: string[] = [];
    const proxy = await startTlsProxy(
      (socket) => socket.on('data', (chunk) => received.push(`${chunk}`)).on('error', () => {}),
      certificates,
    );
    t.after(() => proxy.stop());
    const other = await makeCertificates(`${temp.path}/another`, { formats: 'pem' });
    const otherCa = await readFile(other.ca.pem);
    for (const trusted of [otherCa, ca]) {
      for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
        const sockets = socketsOf({ ca: trusted, trustsAsJava: true, maxVersion });
        const socket = sockets.open({ host: 'localhost', port: proxy.port });
        socket.on('error', () => {});
        socket.end(`${trusted === ca} ${maxVersion}`);
        await new Promise((resolve) => socket.resume().on('close', resolve));
      }
    }
    assert.deepEqual(received, ['true TLSv1.2', 'true TLSv1.3']);
  });

  const failures: readonly {
    readonly when: string;
    readonly server?: Parameters<typeof startTlsProxy>[2];
    readonly hosts?: readonly string[];
    readonly tls: (own: Pick<TlsOptions, 'cert' | 'key'>) => TlsOptions | boolean;
    readonly reason: RegExp;
  }[] = [
    {
      when: 'nobody trusts the certificate',
      tls: () => true,
      reason: /: its certificate is not trusted; add it, or that of its issuer, to the trusted/,
    },
    {
      when: 'the certificate is for another host',
      hosts: ['zk1.example', '10.0.0.1'],
      tls: () => ({ ca }),
      reason:
        /: its certificate is for DNS:zk1.example, IP:10.0.0.1, not for localhost; connect to a/,
    },
    {
      when: 'the server requires a certificate, and TLS is 1.3',
      server: { requestCert: true },
      tls: () => ({ ca }),
      reason: /: it requires a certificate of the client; configure one with its key/,
    },
    {
      when: 'the server requires a certificate, and TLS is 1.2',
      server: { requestCert: true, maxVersion: 'TLSv1.2' },
      tls: () => ({ ca }),
      reason: /: it requires a certificate of the client, or has no common cipher suite; configure/,
    },
    {
      when: 'there is no common version',
      server: { minVersion: 'TLSv1.3' },
      tls: () => ({ ca, maxVersion: 'TLSv1.2' }),
      reason: /: it uses other versions of TLS; permit one of them/,
    },
  ];
  for (const { when, server, hosts, tls, reason } of failures) {
    it(`explains the failure when ${when}`, async (t) => {
      const keys = await certificates.issue('other', hosts);
      const servers = await secureServer(t, { ...server, keys });
      await assertFails({ servers, tls: tls(await ownKeys()) }, reason);
    });
  }

  it('explains the failure when one side uses plain text', async (t) => {
    const plain = createServer(openSession).listen(0, '127.0.0.1');
    await once(plain, 'listening');
    t.after(() => plain.close());
    const { port } = plain.address() as AddressInfo;
    await assertFails(
      { servers: `localhost:${port}`, tls: { ca } },
      /it does not use TLS on this port; connect to its secureClientPort, or without TLS/,
    );
    await assertFails({ servers: await secureServer(t) }, /expects TLS/);
  });

  it('rejects options that are no certificates', async () => {
    const servers = 'localhost:1';
    const cases: readonly (readonly [TlsOptions, RegExp])[] = [
      [{ ca: certificates.ca.pem }, /^tls.ca is not in PEM; pass the content of the files, not/],
      [{ cert: certificates.client.pem, key: ca }, /: no start line; pass the content of the/],
    ];
    for (const [tls, message] of cases) {
      await assert.rejects(
        connect({ servers, tls }),
        (error) => error instanceof TlsOptionsError && message.test(error.message),
      );
    }
  });
});

function openSession(socket: Socket): void {
  socket.on('error', () => {});
  socket.once('data', () => {
    socket.write(connectResponse());
    // The next request closes the session.
    socket.once('data', () => socket.end());
  });
}

async function assertFails(
  options: { readonly servers: string; readonly tls?: TlsOptions | boolean },
  reason: RegExp,
): Promise<void> {
  const client = openClient(options);
  try {
    const failure = await new Promise<string>((resolve) => {
      client.onConnectFailure(resolve);
      client.onState((state) => state === 'connected' && resolve('the session was opened'));
    });
    assert.match(failure, reason);
  } finally {
    await client.close();
  }
}
