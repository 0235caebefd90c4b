/** Which certificates, versions and suites Okapi and Apache ZooKeeper accept from clients. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { type ConnectionOptions, connect, getCiphers } from 'node:tls';
import { freePort } from '../../support/free-port.ts';
import {
  extensions,
  type Holder,
  type IssueOptions,
  issue,
  keyStoreOf,
  type ListOptions,
  listOf,
  rsaKey,
} from '../../support/pki.ts';
import { SERVERS, type ServerKind } from '../../support/servers.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

/** Who accepts a client. `apache` is a difference that docs/reference/compatibility.md lists. */
type Outcome = 'both' | 'none' | 'apache';
type Case = readonly [when: string, holder: Holder, outcome: Outcome, chain?: string];

const rsa = rsaKey(2048);
const trusted: Holder[] = [];
let count = 0;

/** Makes an authority; one without `by` is in the trust store. */
function authority(options: Partial<IssueOptions> = {}): Holder {
  count += 1;
  const holder = issue({ name: `authority ${count}`, isAuthority: true, ...options });
  return options.by === undefined ? pin(holder) : holder;
}

function pin(holder: Holder): Holder {
  trusted.push(holder);
  return holder;
}

const root = authority({ key: rsa });
const expiredRoot = authority({ key: rsa, days: [-9, -1] });
const renewedRoot = authority({ days: [-9, -1] });
authority({ name: renewedRoot.name, key: renewedRoot.key });
const pinned = pin(issue({ name: 'pinned' }));
const stranger = issue({ name: 'stranger', isAuthority: true });
const leaf = (by: Holder, options: Partial<IssueOptions> = {}): Holder =>
  issue({ name: 'client', by, ...options });
const having = (...all: Buffer[]): Partial<IssueOptions> => ({ extensions: all });
const { keyUsage, purpose, permittedHost, policy, requireExplicitPolicy, unknownCritical } =
  extensions;
const demanding = authority({ by: root, ...having(policy(1), requireExplicitPolicy()) });
const shortKey = rsaKey(768);

function mistakesBelow(by: Holder): readonly Case[] {
  const below = (options: Partial<IssueOptions>): Holder => authority({ by, ...options });
  const orphan = leaf(below({}));
  return [
    ['no mistake', leaf(by), 'both'],
    ['an intermediate authority', leaf(below({})), 'both'],
    ['expired', leaf(by, { days: [-9, -1] }), 'none'],
    ['not yet valid', leaf(by, { days: [1, 9] }), 'none'],
    ['an expired intermediate', leaf(below({ days: [-9, -1] })), 'none'],
    ['for servers', leaf(by, having(purpose('server'))), 'none'],
    ['key usage keyEncipherment', leaf(by, having(keyUsage(0x20))), 'none'],
    ['key usage keyAgreement', leaf(by, having(keyUsage(0x08))), 'none'],
    ['an issuer that is no authority', leaf(below({ isAuthority: false })), 'none'],
    ['an issuer without keyCertSign', leaf(below(having(keyUsage(0x82)))), 'none'],
    ['too long a path', leaf(authority({ by: below({ pathLength: 0 }) })), 'none'],
    ['a name that is not permitted', leaf(below(having(permittedHost('example.org')))), 'none'],
    ['an unknown critical extension', leaf(by, having(unknownCritical())), 'none'],
    ['such an extension of the issuer', leaf(below(having(unknownCritical()))), 'none'],
    ['MD5', leaf(by, { digest: 'md5' }), 'none'],
    ['SHA-1', leaf(by, { digest: 'sha1' }), 'apache'],
    ['RSA with 768 bits', leaf(by, { key: shortKey }), 'none'],
    ['an issuer with 768 bits', leaf(below({ key: shortKey })), 'none'],
    ['a missing intermediate', orphan, 'none', orphan.pem],
  ].map(([when, ...rest]) => [`${when}, below ${by.name}`, ...rest] as unknown as Case);
}

const CERTIFICATES: readonly Case[] = [
  ...mistakesBelow(root),
  ['an expired root', leaf(expiredRoot), 'apache'],
  ['a root that is not valid yet', leaf(authority({ days: [1, 9] })), 'apache'],
  ['an expired root beside its renewal', leaf(renewedRoot), 'both'],
  ['the first of two roots with one name', leaf(authority({ name: 'twins' })), 'both'],
  ['the second, without key identifiers', leaf(authority({ name: 'twins' })), 'apache'],
  ['the name of its authority', leaf(root, { name: root.name, key: rsaKey(1024) }), 'apache'],
  ['RSA with 1024 bits', leaf(root, { key: rsaKey(1024) }), 'both'],
  ['an unknown authority', leaf(stranger), 'none'],
  ['a forged authority', leaf(issue({ name: root.name, isAuthority: true })), 'none'],
  ['self-signed', issue({ name: 'self' }), 'none'],
  ['self-signed and trusted', pinned, 'both'],
  ['self-signed, trusted and expired', pin(issue({ name: 'old', days: [-9, -1] })), 'both'],
  ['issued by a trusted client', leaf(pin(issue({ name: 'no authority' }))), 'none'],
  ['a trusted intermediate', leaf(pin(authority({ by: stranger }))), 'both'],
  [
    'a permitted name',
    leaf(authority({ by: root, ...having(permittedHost('localhost')) })),
    'both',
  ],
  ['the required policy', leaf(demanding, having(policy(1))), 'both'],
  ['another policy than the required one', leaf(demanding, having(policy(2))), 'none'],
  ['no policy where one is required', leaf(demanding), 'none'],
  ['an issuer without that policy', leaf(authority({ by: demanding }), having(policy(1))), 'none'],
  ['a root that requires a policy', leaf(authority(having(requireExplicitPolicy()))), 'both'],
  ['for any purpose', leaf(root, having(purpose('any'))), 'apache'],
  ['an issuer for servers', leaf(authority({ by: root, ...having(purpose('server')) })), 'apache'],
  [
    'a root that permits no intermediate',
    leaf(authority({ by: authority({ pathLength: 0 }) })),
    'apache',
  ],
  [
    'a root that permits other names',
    leaf(authority(having(permittedHost('example.org')))),
    'apache',
  ],
];

const DEFAULT_SUITES = [
  '128-GCM-SHA256',
  '128-SHA',
  '128-SHA256',
  '256-GCM-SHA384',
  '256-SHA',
  '256-SHA384',
]
  .map((cipher) => `ECDHE-RSA-AES${cipher}`)
  .concat('TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256');
/** Without the three that lack forward secrecy, which Java 25 disables. */
const NETTY_SUITES = DEFAULT_SUITES.filter((suite) => !/\d-SHA\d|CHACHA/.test(suite));

for (const kind of SERVERS) {
  const { name, skip } = kind;
  const isApache = /apache/i.test(name);

  test(`${name}: mistakes in certificates, and the default suites`, { skip }, async (t) => {
    const port = await start(t, kind, {
      'ssl.enabledProtocols': 'SSLv2Hello,TLSv1.1,TLSv1.2,TLSv1.3',
    });
    await assertOutcomes(port, CERTIFICATES, isApache);
    assert.deepEqual(await suitesOf(port, leaf(root)), isApache ? NETTY_SUITES : DEFAULT_SUITES);
    const old = { minVersion: 'TLSv1', maxVersion: 'TLSv1.1' } as const;
    assert.equal(await isServed(port, leaf(root), old), false);
  });

  test(`${name}: revocation lists, a version and configured suites`, { skip }, async (t) => {
    const lists = new Map<string, Buffer>();
    const http = createServer(({ url = '' }, reply) => {
      reply.writeHead(lists.has(url) ? 200 : 404).end(lists.get(url));
    }).listen(0, '127.0.0.1');
    t.after(() => http.close());
    await once(http, 'listening');
    const origin = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
    /** Makes a certificate, and publishes a list for it. */
    const listed = (
      by: Holder,
      list: (holder: Holder) => ListOptions & { readonly signer?: Holder },
      options: Partial<IssueOptions> = {},
    ): Holder => {
      const path = `/${lists.size}.crl`;
      const holder = leaf(by, { listUrl: origin + path, ...options });
      const { signer = by, ...content } = list(holder);
      lists.set(path, listOf(signer, content));
      return holder;
    };
    const [good, revoking] = [() => ({}), (holder: Holder) => ({ revoked: [holder] })];
    const middle = { name: 'middle', isAuthority: true };
    const valid = listed(root, good);
    const cases: readonly Case[] = [
      ['not revoked', valid, 'both'],
      ['revoked', listed(root, revoking), 'none'],
      ['no distribution point', leaf(root), 'none'],
      ['no list there', leaf(root, { listUrl: `${origin}/none` }), 'none'],
      ['an expired list', listed(root, () => ({ days: [-9, -1] })), 'none'],
      ['a list within the skew', listed(root, () => ({ days: [-9, -0.002] })), 'both'],
      ['a future list', listed(root, () => ({ days: [1, 9] })), 'none'],
      ['a forged list', listed(root, () => ({ signer: issue({ name: root.name }) })), 'none'],
      [
        'a list for others',
        listed(root, () => having(extensions.listScope(`${origin}/x`))),
        'none',
      ],
      ['a delta list', listed(root, () => having(extensions.delta())), 'none'],
      ['a valid intermediate', listed(listed(root, good, middle), good), 'both'],
      ['a revoked intermediate', listed(listed(root, revoking, middle), good), 'none'],
      ['an intermediate without a list', listed(authority({ by: root }), good), 'none'],
      ['itself trusted', pinned, 'both'],
    ];
    const port = await start(t, kind, {
      'ssl.crl': 'true',
      'ssl.protocol': 'TLSv1.3',
      'ssl.ciphersuites': 'TLS_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
    });
    await assertOutcomes(port, cases, isApache, ['TLSv1.3']);
    // Apache's server ignores ssl.protocol.
    const older = isApache ? ['ECDHE-RSA-AES128-GCM-SHA256'] : [];
    assert.deepEqual(await suitesOf(port, valid), [...older, 'TLS_AES_256_GCM_SHA384']);
  });

  if (isApache) continue;

  test(`${name}: with ssl.allowSha1, only SHA-1 is accepted in addition`, { skip }, async (t) => {
    const port = await start(t, kind, { 'ssl.allowSha1': 'true' });
    const cases = CERTIFICATES.map(
      ([when, holder, outcome, ...chain]): Case => [
        when,
        holder,
        /^SHA-1/.test(when) ? 'both' : outcome,
        ...chain,
      ],
    );
    await assertOutcomes(port, cases, false);
    assert.deepEqual(await suitesOf(port, leaf(root)), DEFAULT_SUITES);
  });
}

async function start(
  t: TestContext,
  kind: ServerKind,
  lines: Readonly<Record<string, string>>,
): Promise<number> {
  const temp = await makeTempDir('tls-comparison');
  t.after(temp.remove);
  const [keyStore, trustStore] = [`${temp.path}/own.pem`, `${temp.path}/trusted.pem`];
  await writeFile(keyStore, keyStoreOf(issue({ name: 'server', by: root, key: rsa })));
  await writeFile(trustStore, trusted.map(({ pem }) => pem).join(''));
  const port = await freePort();
  const server = await kind.start({
    config: {
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      secureClientPort: String(port),
      secureClientPortAddress: '127.0.0.1',
      maxClientCnxns: '0',
      'ssl.keyStore.location': keyStore,
      'ssl.trustStore.location': trustStore,
      ...lines,
    },
  });
  t.after(() => server.stop());
  // Apache's server opens this port after the other one. A trusted certificate needs no list.
  await until(
    () => isServed(port, pinned, {}),
    () => 'the port for TLS serves no client',
  );
  return port;
}

async function assertOutcomes(
  port: number,
  cases: readonly Case[],
  isApache: boolean,
  versions: readonly ('TLSv1.2' | 'TLSv1.3')[] = ['TLSv1.2', 'TLSv1.3'],
): Promise<void> {
  const wrong: string[] = [];
  for (const [when, holder, outcome, chain] of cases) {
    const expected = outcome === 'both' || (outcome === 'apache' && isApache);
    for (const maxVersion of versions) {
      const served = await isServed(port, holder, { maxVersion, ...(chain && { cert: chain }) });
      if (served !== expected)
        wrong.push(`${when}: ${served ? 'served' : 'rejected'} with ${maxVersion}`);
    }
  }
  assert.deepEqual(wrong, []);
}

/** Returns the suites with which a client is served, of all that Node.js knows. */
async function suitesOf(port: number, holder: Holder): Promise<readonly string[]> {
  const found: string[] = [];
  for (const suite of getCiphers().map((name) => name.toUpperCase())) {
    const options: ConnectionOptions = suite.startsWith('TLS_')
      ? { ciphers: suite, minVersion: 'TLSv1.3' }
      : { ciphers: `${suite}:@SECLEVEL=0`, maxVersion: 'TLSv1.2' };
    if (!/PSK|SRP/.test(suite) && (await isServed(port, holder, options))) found.push(suite);
  }
  return found.sort();
}

function isServed(port: number, holder: Holder, options: ConnectionOptions): Promise<boolean> {
  const own = keyStoreOf(holder);
  const socket = connect({
    host: '127.0.0.1',
    port,
    key: own,
    cert: own,
    rejectUnauthorized: false,
    // Lets this client show weak certificates.
    ciphers: 'DEFAULT:@SECLEVEL=0',
    ...options,
  });
  let reply = '';
  socket.on('error', () => {}).write('ruok');
  socket.on('data', (chunk: Buffer) => {
    reply += chunk;
  });
  return new Promise((resolve) => socket.on('close', () => resolve(reply === 'imok')));
}
