import { deepEqual, equal, match } from 'node:assert/strict';
import { once } from 'node:events';
import { connect, isIP } from 'node:net';
import { after, describe, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import type { Resolve } from '../../../election/io/peer-names.ts';
import { TcpNetwork } from '../../../election/io/tcp-network.ts';
import { type PeerTlsOptions, TlsPeers } from '../../../election/io/tls-peers.ts';
import type { Listener, Network } from '../../../election/ports.ts';
import { loadTls } from '../../../security/tls/io/load-tls.ts';
import type { TlsContext } from '../../../security/tls/tls-settings.ts';
import {
  type KeyFiles,
  makeCertificates,
  type StoreFiles,
  skipWithoutCertificates,
} from '../../support/certificates.ts';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { describeNetwork } from './network-conformance.ts';

const HOST = '127.0.0.1';
const DEFAULTS = {
  clientAuth: 'need',
  acceptsPlainText: false,
  handshakeTimeoutMs: 5000,
  dialsTls: true,
  checksNames: true,
  checksAddresses: true,
  looksUpNames: false,
  memberHosts: [],
} as const;

describe('TLS between servers', { skip: skipWithoutCertificates('pem') }, async () => {
  const temp = await makeTempDir('tls-peers');
  after(() => temp.remove());
  const authority = await makeCertificates(`${temp.path}/ours`, { formats: 'pem' });
  const other = await makeCertificates(`${temp.path}/other`, { formats: 'pem' });
  const zk9 = await authority.issue('zk9', ['zk9.example.org']);
  const context = await contextOf(authority.server, authority.ca);
  const ofZk9 = await contextOf(zk9, authority.ca);
  const foreign = await contextOf(other.server, authority.ca);
  const foreignToBoth = await contextOf(other.server, other.ca);

  for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
    describeNetwork(version, () => {
      const { network } = makePeer({ context: { ...context, maxVersion: version } });
      return { dialler: network, acceptor: network, host: HOST, freePort, run: (it) => it };
    });
  }

  // Without TLS, such a port reports a connection when it has received the first byte, so this
  // suite cannot run.
  describeNetwork('TLS at a port that also accepts plain text', () => {
    const { network } = makePeer({ context, acceptsPlainText: true });
    return { dialler: network, acceptor: network, host: HOST, freePort, run: (it) => it };
  });

  test('a later member is accepted, although another name hangs', async (t) => {
    const asked: string[] = [];
    const far = makePeer({ context, looksUpNames: true, followsHttps: true }, async (host) => {
      asked.push(host);
      return host === 'up' ? [{ address: HOST, family: 4 }] : new Promise<never>(() => {});
    });
    const shared = await authority.issue('shared', ['down', 'up']);
    const near = makePeer({ context: await contextOf(shared, authority.ca) });
    const port = await listen(far.network, t);
    equal(await exchange(near.network, HOST, port), null);
    far.network.setMemberHosts(['down', 'up']);
    for (const _ of [1, 2]) equal(await exchange(near.network, HOST, port), 'hello');
    deepEqual(asked, ['down', 'up', 'down', 'up']);
  });

  const tls12 = { ...context, maxVersion: 'TLSv1.2' } as const;
  const accepted: readonly [string, Peer, Peer][] = [
    ['the certificates contain the address', { context }, { context }],
    [
      'its certificate names a member, whose address does not count',
      { context: ofZk9 },
      { context, memberHosts: ['fe80::1%eth0', 'zk9.example.org'], acceptsAnyMember: true },
    ],
    [
      'its certificate names a member whose host resolves to its address',
      // The resolver of the operating system reads this name as 127.0.0.1.
      { context: await contextOf(await authority.issue('short', ['127.1']), authority.ca) },
      { context, memberHosts: ['127.1'], looksUpNames: true },
    ],
    [
      'the names are not checked',
      { context: ofZk9, checksNames: false },
      { context: ofZk9, checksAddresses: false },
    ],
    [
      'it uses plain text, and the port accepts both',
      { context, dialsTls: false },
      { context, acceptsPlainText: true },
    ],
    [
      'the port does not ask for certificates',
      { context: { ...context, key: '', cert: '' } },
      { context, clientAuth: 'none' },
    ],
  ];
  for (const [condition, dialler, acceptor] of accepted) {
    test(`a server accepts another one when ${condition}`, async () => {
      const { reply, logs } = await meet(dialler, acceptor);
      deepEqual([reply, logs], ['hello', []]);
    });
  }

  const rejected: readonly [string, Peer, Peer, RegExp][] = [
    [
      'its certificate has an unknown issuer',
      { context: foreign },
      { context },
      /^acceptor: its certificate is not trusted: .*: add the issuer .* to ssl\.quorum\.trustStore/,
    ],
    [
      'neither trusts the other',
      { context: foreignToBoth },
      { context },
      /^dialler: its certificate is not trusted: SELF_SIGNED_\w+: .*: add the issuer .* to ssl\.quorum\.trustStore/,
    ],
    [
      'it has no certificate',
      { context: { ...context, key: '', cert: '' } },
      { context },
      /^acceptor: it has no certificate: set ssl\.quorum\.keyStore\.location on the other/,
    ],
    [
      'its certificate does not contain its address',
      { context: ofZk9 },
      { context },
      /^acceptor: its certificate is for DNS:zk9\.example\.org, not for 127\.0\.0\.1, from where it connects: .* add that address/,
    ],
    [
      'its certificate names a member with another address',
      { context: await contextOf(await authority.issue('far', ['127.0.0.9']), authority.ca) },
      { context, memberHosts: ['127.0.0.9'], looksUpNames: true },
      /^acceptor: its certificate is for IP Address:127\.0\.0\.9, not for 127\.0\.0\.1/,
    ],
    [
      'the certificate of the port does not contain its name',
      { context },
      { context: ofZk9 },
      /^dialler: its certificate is for DNS:zk9\.example\.org, not for 127\.0\.0\.1: add the host/,
    ],
    [
      'it uses plain text',
      { context, dialsTls: false },
      { context },
      /^acceptor: it does not use TLS: one server uses plain text; set portUnification=true/,
    ],
    [
      'they have no common version',
      { context: { ...context, minVersion: 'TLSv1.3' } },
      { context: tls12 },
      /^acceptor: unsupported protocol: allow the same versions and cipher suites/,
    ],
  ];
  for (const [condition, dialler, acceptor, line] of rejected) {
    test(`a server rejects another one and logs the remedy when ${condition}`, async () => {
      const { reply, logs } = await meet(dialler, acceptor);
      equal(reply, null);
      match(logs[0] ?? '', line);
    });
  }

  test('a failure with the same server is logged once', async (t) => {
    const acceptor = makePeer({ context });
    const port = await listen(acceptor.network, t);
    const { network } = makePeer({ context: foreign });
    for (let i = 0; i < 3; i++) equal(await exchange(network, HOST, port), null);
    equal(acceptor.logs.length, 1);
  });

  test('a dial tries each address of a name', async (t) => {
    const port = await listen(makePeer({ context }).network, t, HOST);
    for (const addresses of [['127.0.0.2', HOST], ['::1', '127.0.0.3', HOST], [HOST]]) {
      const resolve: Resolve = async () =>
        addresses.map((address) => ({ address, family: isIP(address) }));
      const { network } = makePeer({ context }, resolve);
      equal(await exchange(network, 'zk1', port), 'hello', addresses.join());
    }
  });

  test('new connections use other certificates after an update, also at an open port', async (t) => {
    const acceptor = makePeer({ context });
    const port = await listen(acceptor.network, t);
    const dialler = makePeer({ context: foreignToBoth });
    equal(await exchange(dialler.network, HOST, port), null);
    acceptor.peers.update(foreignToBoth);
    equal(await exchange(dialler.network, HOST, port), 'hello');
    dialler.peers.update(context);
    equal(await exchange(dialler.network, HOST, port), null);
  });

  test('a handshake that ends after the port is closed opens no connection', async () => {
    const links: string[] = [];
    const { network } = makePeer({ context });
    const port = await freePort();
    const listener = await new Promise<Listener>((resolve) => {
      const opened = network.listen([{ host: HOST, port }], {
        onListening: () => resolve(opened),
        onFailed: (reason) => links.push(reason),
        onLink: (_, remote) => {
          links.push(remote);
          return { onData: () => {}, onClosed: () => {} };
        },
      });
    });
    const early = connect(port, HOST);
    await once(early, 'connect');
    // A second connection shows that the server has accepted the first one.
    equal(await exchange(makePeer({ context: foreign }).network, HOST, port), null);
    listener.close();
    const socket = connectTls({ ...context, socket: early, host: HOST });
    socket.on('error', () => {});
    await once(socket, 'close');
    deepEqual(links, []);
  });
});

type Peer = Partial<PeerTlsOptions> & { readonly context: TlsContext };

/** Returns a network, and the lines that it logs at the level of warnings. */
function makePeer(
  options: Peer,
  resolve?: Resolve,
): { readonly network: TcpNetwork; readonly peers: TlsPeers; readonly logs: readonly string[] } {
  const logs: string[] = [];
  const warn = (facts: object, message: string): void => {
    const { reason } = facts as { readonly reason: string };
    logs.push(message.replace('no TLS connection with a peer', reason));
  };
  const peers = new TlsPeers(
    { ...DEFAULTS, ...options },
    { debug: () => {}, info: () => {}, warn },
  );
  const network = new TcpNetwork({ tls: peers, ...(resolve === undefined ? {} : { resolve }) });
  return { network, peers, logs };
}

/** Lets one server connect to another. Returns what both have logged. */
async function meet(
  dialler: Peer,
  acceptor: Peer,
): Promise<{ readonly reply: string | null; readonly logs: readonly string[] }> {
  const [near, far] = [makePeer(dialler), makePeer(acceptor)];
  const after: (() => void)[] = [];
  const port = await listen(far.network, { after: (close) => after.push(close) });
  const reply = await exchange(near.network, HOST, port);
  for (const close of after) close();
  const logs = [
    ...far.logs.map((line) => `acceptor: ${line}`),
    ...near.logs.map((line) => `dialler: ${line}`),
  ];
  return { reply, logs };
}

/** Opens a port that returns what it receives. */
async function listen(
  network: Network,
  t: { after(close: () => void): void },
  host: string | null = null,
): Promise<number> {
  const port = await freePort();
  await new Promise<void>((resolve, reject) => {
    const listener = network.listen([{ host, port }], {
      onListening: () => resolve(),
      onFailed: (reason) => reject(new Error(reason)),
      onLink: (link) => ({ onData: (chunk) => link.write(chunk), onClosed: () => {} }),
    });
    t.after(() => listener.close());
  });
  return port;
}

/** Sends a text, and resolves with the reply; null if the connection was closed instead. */
function exchange(network: Network, host: string, port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const link = network.dial({ host, port }, 5000, {
      onOpen: () => link.write(Buffer.from('hello')),
      onData: (chunk) => {
        link.end();
        resolve(chunk.toString());
      },
      onClosed: () => resolve(null),
    });
  });
}

/** Reads PEM files. */
function contextOf(own: KeyFiles, trusted: StoreFiles): Promise<TlsContext> {
  const store = (path: string) => ({ path, type: 'PEM', password: '' }) as const;

  return loadTls({
    keyStore: store(own.pem),
    trustStore: store(trusted.pem),
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    cipherSuites: null,
  });
}
