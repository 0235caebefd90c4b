import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig, withMyid } from '../../../config/config.ts';
import { ConfigError } from '../../../config/config-error.ts';
import type { Config, PeerTls } from '../../../config/config-type.ts';

const STANDALONE = 'dataDir=/data\nclientPort=2181\n';
const STORES =
  'ssl.keyStore.location=/tls/server.p12\nssl.keyStore.password=secret\nssl.trustStore.location=/tls/ca.pem\n';
const ENSEMBLE = `${STANDALONE}initLimit=10\nsyncLimit=5\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n`;
const PEER_KEY = 'ssl.quorum.keyStore.location=/tls/peer.pem\n';
const PEER_STORES = `${PEER_KEY}ssl.quorum.trustStore.location=/tls/ca.pem\n`;

const parse = (
  text: string,
  flags: Readonly<Record<string, string>> = {},
): ReturnType<typeof parseConfig> =>
  parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map(Object.entries(flags)) });

test('parseConfig reads how clients use TLS', () => {
  const { config, warnings } = parse(`dataDir=/data
secureClientPort=2281
secureClientPortAddress=10.0.0.1
client.certReload=true
ssl.keyStore.location=/tls/server.p12
ssl.keyStore.password=secret
ssl.trustStore.location=/tls/trust.jks
ssl.trustStore.type=jks
ssl.trustStore.passwordPath=/tls/password
ssl.clientAuth=WANT
ssl.enabledProtocols=TLSv1.3, TLSv1.2
ssl.ciphersuites=TLS_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
netty.server.outstandingHandshake.limit=50
X509AuthenticationProvider.superUser=CN=root`);
  assert.deepEqual(warnings, []);
  // There is no port for plain text.
  assert.equal(config.clientPort, -1);
  assert.deepEqual(config.secureClient, { port: 2281, address: '10.0.0.1' });
  assert.equal(config.superCertificate, 'CN=root');
  assert.deepEqual(config.clientTls, {
    settings: {
      keyStore: { path: '/tls/server.p12', type: null, password: 'secret' },
      trustStore: {
        path: '/tls/trust.jks',
        type: 'JKS',
        password: '',
        passwordPath: '/tls/password',
      },
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.3',
      cipherSuites: ['TLS_AES_256_GCM_SHA384', 'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384'],
    },
    clientAuth: 'want',
    checksAddresses: false,
    looksUpNames: false,
    reloadsFiles: true,
    handshakeTimeoutMs: 10_000,
    isOnClientPort: false,
    maxHandshakes: 50,
  });
});

test('parseConfig reads the versions of TLS for clients', () => {
  const cases: readonly [lines: string, minVersion: string, maxVersion: string][] = [
    ['ssl.protocol=TLSv1.2', 'TLSv1.2', 'TLSv1.2'],
    ['ssl.protocol=TLSv1.3', 'TLSv1.3', 'TLSv1.3'],
    ['ssl.protocol=TLS', 'TLSv1.2', 'TLSv1.3'],
    ['ssl.enabledProtocols=SSLv2Hello,TLSv1.2', 'TLSv1.2', 'TLSv1.2'],
    ['ssl.enabledProtocols=TLSv1.3', 'TLSv1.3', 'TLSv1.3'],
    ['ssl.protocol=TLSv1.2\nssl.enabledProtocols=TLSv1.1,TLSv1.3', 'TLSv1.3', 'TLSv1.3'],
    ['', 'TLSv1.2', 'TLSv1.3'],
  ];
  for (const [lines, minVersion, maxVersion] of cases) {
    const { config } = parse(`${STANDALONE}client.portUnification=true\n${STORES}${lines}`);
    const { isOnClientPort, settings } = config.clientTls!;
    assert.equal(isOnClientPort, true);
    assert.deepEqual([settings.minVersion, settings.maxVersion], [minVersion, maxVersion], lines);
  }
});

test('parseConfig reads how peers use TLS', () => {
  const tlsOf = ({ ensemble }: Config): PeerTls | null => ensemble!.tls;
  const cases: readonly [lines: string, expected: Partial<PeerTls>][] = [
    ['sslQuorum=true', { dialsTls: true, acceptsPlainText: false }],
    ['sslQuorum=true\nportUnification=true', { dialsTls: true, acceptsPlainText: true }],
    ['portUnification=true', { dialsTls: false, acceptsPlainText: true }],
    ['sslQuorum=true', { checksNames: true, checksAddresses: true, followsHttps: true }],
    ['sslQuorum=true\nfips-mode=false', { checksAddresses: true, followsHttps: false }],
    [
      'sslQuorum=true\nssl.quorum.clientHostnameVerification=false',
      { checksNames: true, checksAddresses: false },
    ],
    ['sslQuorum=true\nssl.quorum.hostnameVerification=true', { acceptsAnyMember: false }],
    ['sslQuorum=true\nssl.quorum.allowAnyMemberAddress=true', { acceptsAnyMember: true }],
    ['sslQuorum=true\nssl.quorum.clientHostnameVerification=true', { checksAddresses: true }],
    ['sslQuorum=true\nsslQuorumReloadCertFiles=true', { reloadsFiles: true }],
  ];
  for (const [lines, expected] of cases) {
    const tls = tlsOf(parse(`${ENSEMBLE}${PEER_STORES}${lines}`).config);
    assert.deepEqual({ ...tls, ...expected }, tls, lines);
  }
  assert.equal(tlsOf(parse(`${ENSEMBLE}${PEER_STORES}`).config), null);
});

test('parseConfig says what is wrong with TLS', () => {
  const cases: readonly [text: string, message: string][] = [
    [
      `${STANDALONE}secureClientPort=2281\nssl.clientAuth=none`,
      'zoo.cfg:3: ssl.keyStore.location is missing, and secureClientPort needs it; add ssl.keyStore.location=<file with key and certificate>',
    ],
    [
      `${STANDALONE}secureClientPort=2281\nssl.keyStore.location=/tls/server.p12`,
      'zoo.cfg:3: ssl.trustStore.location is missing, so that no client could connect; add ssl.trustStore.location=<file with the certificate that has signed those of clients>, or ssl.clientAuth=none',
    ],
    [
      `${ENSEMBLE}${PEER_KEY}sslQuorum=true`,
      'zoo.cfg:9: ssl.quorum.trustStore.location is missing, and sslQuorum needs it to tell members from others; add ssl.quorum.trustStore.location=<file with the certificate that has signed those of the members>',
    ],
    [
      `${ENSEMBLE}${PEER_KEY}portUnification=true`,
      'zoo.cfg:9: ssl.quorum.trustStore.location is missing, and portUnification needs it to tell members from others; add ssl.quorum.trustStore.location=<file with the certificate that has signed those of the members>',
    ],
    [
      `${ENSEMBLE}${PEER_STORES}sslQuorum=true\nssl.quorum.context.supplier.class=a.B`,
      'zoo.cfg:11: ssl.quorum.context.supplier.class: Okapi cannot load a Java class, and would not apply its checks; remove it',
    ],
    [
      `${STANDALONE}admin.forceHttps=true`,
      'zoo.cfg:3: admin.forceHttps=true: the AdminServer cannot use TLS: ssl.quorum.keyStore.location is missing; add it',
    ],
    [
      `${STANDALONE}admin.needClientAuth=true\n${PEER_KEY}`,
      'zoo.cfg:3: admin.needClientAuth=true: the AdminServer cannot use TLS: ssl.quorum.trustStore.location is missing; add it',
    ],
    [
      `${STANDALONE}${STORES}secureClientPort=2281\nssl.enabledProtocols=TLSv1,TLSv1.1`,
      'zoo.cfg:7: ssl.enabledProtocols names TLSv1, TLSv1.1; choose from TLSv1.2, TLSv1.3',
    ],
    [
      `${ENSEMBLE}sslQuorum=true\nssl.quorum.trustStore.location=/tls/ca.pem`,
      'zoo.cfg:8: ssl.quorum.keyStore.location is missing, and sslQuorum needs it; add ssl.quorum.keyStore.location=<file with key and certificate>',
    ],
    [
      `${STANDALONE}${STORES}secureClientPort=2281\nssl.protocol=TLS1.2`,
      'zoo.cfg:7: ssl.protocol names TLS1.2; choose from TLSv1.2, TLSv1.3',
    ],
    [
      `${STANDALONE}${STORES}secureClientPort=2281\nssl.keyStore.type=BCFKS`,
      'zoo.cfg:7: ssl.keyStore.type=BCFKS is not supported; convert the file with keytool -importkeystore -deststoretype PKCS12',
    ],
    [
      `${STANDALONE}${STORES}secureClientPort=2281\nssl.ocsp=true`,
      'zoo.cfg:7: ssl.ocsp=true: Okapi does not ask OCSP responders, and would accept revoked certificates; remove it, and set ssl.crl=true or ssl.crl.location',
    ],
    [
      `${STANDALONE}${STORES}secureClientPort=2281\nssl.context.supplier.class=a.B`,
      'zoo.cfg:7: ssl.context.supplier.class: Okapi cannot load a Java class, and would not apply its checks; remove it',
    ],
    [
      `${STANDALONE}${STORES}secureClientPort=2281\nssl.authProvider=ldap`,
      'zoo.cfg:7: ssl.authProvider=ldap: Okapi cannot load this scheme, and would accept all certificates that the trust store confirms; remove it',
    ],
  ];
  for (const [text, message] of cases) {
    assert.throws(
      () => parse(text),
      (error) => error instanceof ConfigError && error.message === message,
      message,
    );
  }
});

test('parseConfig accepts what Apache ZooKeeper accepts without TLS', () => {
  const cases: readonly [lines: string, warnings: readonly string[]][] = [
    ['ssl.crl=true\nssl.quorum.ocsp=true\nssl.keyStore.type=BCFKS\nssl.protocol=TLS1.2', []],
    ['ssl.authProvider=ldap', []],
    [
      'portUnification=true',
      [
        'zoo.cfg:8: portUnification=true accepts only plain text, because ssl.quorum.keyStore.location is missing; add ssl.quorum.keyStore.location=<file with key and certificate>',
      ],
    ],
  ];
  for (const [lines, expected] of cases) {
    const { config, warnings } = parse(`${ENSEMBLE}${lines}`);
    assert.equal(config.ensemble?.tls, null);
    assert.deepEqual(
      warnings.map(({ message }) => message),
      expected,
    );
  }
});

test('a handshake takes as long as by default when its limit is 0, as in Apache ZooKeeper', () => {
  const lines = 'sslQuorum=true\nssl.quorum.handshakeDetectionTimeoutMillis=0';
  const { config, warnings } = parse(`${ENSEMBLE}${PEER_STORES}${lines}`);
  assert.equal(config.ensemble?.tls?.handshakeTimeoutMs, 5000);
  assert.equal(warnings.length, 1);
});

test('ssl.clientAuth=want without a trust store asks for no certificate', () => {
  const lines = 'secureClientPort=2281\nssl.keyStore.location=/a\nssl.clientAuth=want';
  // The trust store of the JVM often has the public authorities.
  for (const flags of [{}, { 'javax.net.ssl.trustStore': '/cacerts' }]) {
    const { config, warnings } = parse(STANDALONE + lines, flags);
    assert.equal(config.clientTls?.clientAuth, 'none');
    assert.match(warnings[0]!.message, /no client is asked for a certificate/);
  }
});

test('the trust store of the JVM admits no clients', () => {
  const lines = `${STANDALONE}secureClientPort=2281\nssl.keyStore.location=/a`;
  const flags = { 'javax.net.ssl.trustStore': '/cacerts' };
  assert.throws(() => parse(lines, flags), /ssl\.trustStore\.location is missing/);
});

test('enforce.auth.schemes can name x509 if clientPort accepts TLS', () => {
  const lines = `${STANDALONE}${STORES}enforce.auth.enabled=true\nenforce.auth.schemes=x509\n`;
  const { config } = parse(`${lines}client.portUnification=true`);
  assert.deepEqual(config.enforceAuth, { enabled: true, schemes: ['x509'] });
  assert.throws(() => parse(lines), /names x509, which is not available/);
});

test('parseConfig reads where revocation lists come from', () => {
  const read = (lines: string): unknown =>
    parse(`${ENSEMBLE}${PEER_STORES}sslQuorum=true\n${lines}`).config.ensemble?.tls?.settings
      .revocation;
  assert.equal(read('ssl.crl=true'), undefined);
  assert.deepEqual(read('ssl.quorum.crl=true'), { path: null, fetches: true });
  assert.deepEqual(read('ssl.quorum.crl.location=/crl'), { path: '/crl', fetches: false });
});

test('flags of the JVM name the stores, and limit versions, suites and groups', () => {
  const flags = {
    'javax.net.ssl.keyStore': '/own.p12',
    'javax.net.ssl.keyStorePassword': 'secret',
    'javax.net.ssl.trustStore': '/ca.jks',
    'javax.net.ssl.trustStoreType': 'jks',
    'com.sun.net.ssl.checkRevocation': 'true',
    'jdk.tls.client.protocols': 'TLSv1.3',
    'jdk.tls.server.cipherSuites': 'TLS_AES_256_GCM_SHA384,TLS_RSA_WITH_AES_128_CBC_SHA',
    'jdk.tls.namedGroups': 'secp384r1, sect283k1',
  };
  const read = (lines: string, given: Record<string, string> = flags) =>
    parse(`${ENSEMBLE}sslQuorum=true\n${lines}`, given).config.ensemble!.tls!.settings;
  assert.deepEqual(read(''), {
    keyStore: { path: '/own.p12', type: null, password: 'secret', flag: 'javax.net.ssl.keyStore' },
    trustStore: { path: '/ca.jks', type: null, password: '', flag: 'javax.net.ssl.trustStore' },
    minVersion: 'TLSv1.3',
    maxVersion: 'TLSv1.3',
    cipherSuites: ['TLS_AES_256_GCM_SHA384'],
    groups: ['P-384'],
    revocation: { path: null, fetches: true },
  });
  assert.equal(read(PEER_STORES).trustStore?.path, '/tls/ca.pem');
  const token = { ...flags, 'javax.net.ssl.keyStoreType': 'PKCS11' };
  assert.throws(() => read('', token), /keyStoreType=PKCS11 is not supported/);
  const limits = { 'jdk.tls.disabledAlgorithms': 'TLSv1.2' };
  assert.equal(read(PEER_STORES, { 'java.security.properties': '=/a' }).securityFile, '/a');
  assert.throws(() => read(PEER_STORES, limits), /can restrict TLS in Java/);
  assert.doesNotThrow(() => parse(STANDALONE, limits));
  const none = { 'jdk.tls.namedGroups': 'sect283k1' };
  assert.throws(() => read(PEER_STORES, none), /leaves nothing that TLS can use/);
});

test('the JVM flag for revocation is the default of ssl.crl', () => {
  const flags = { 'com.sun.net.ssl.checkRevocation': 'true' };
  const read = (lines: string) =>
    parse(`${STANDALONE}secureClientPort=2281\n${lines}`, flags).config.clientTls!.settings;
  assert.deepEqual(read(STORES).revocation, { path: null, fetches: true });
  assert.equal(read(`${STORES}ssl.crl=false`).revocation, undefined);
  assert.equal(read('ssl.keyStore.location=/a\nssl.clientAuth=none').revocation, undefined);
});

test('the trust store for incoming connections suffices for clients, but not to dial members', () => {
  const clients = `${STANDALONE}secureClientPort=2281\nssl.keyStore.location=/own\nssl.server.trustStore.location=/in\n`;
  for (const clientAuth of ['need', 'want']) {
    const { config, warnings } = parse(`${clients}ssl.clientAuth=${clientAuth}\nssl.crl=true`);
    assert.deepEqual(warnings, []);
    assert.equal(config.clientTls?.clientAuth, clientAuth);
  }
  assert.throws(
    () => parse(`${ENSEMBLE}sslQuorum=true\n${PEER_KEY}ssl.quorum.server.trustStore.location=/in`),
    /ssl\.quorum\.trustStore\.location is missing/,
  );
});

test('the AdminServer has the shared stores of members, and the incoming one for x509 logins', () => {
  const separate =
    'ssl.server.trustStore.location=/clients\nssl.quorum.server.trustStore.location=/members';
  const { config } = parse(
    `${STANDALONE}admin.needClientAuth=true\n${STORES}${PEER_STORES}${separate}`,
  );
  const { settings, clientTrustStore } = config.http!.adminTls!;
  assert.equal(settings.serverTrustStore, undefined);
  assert.equal(clientTrustStore?.path, '/clients');
});

for (const key of [
  'ssl.client.trustStore.location',
  'ssl.server.keyStore.location',
  'ssl.truststore.location',
  'ssl.server.hostnameVerification',
  'ssl.endpoint.identification.algorithm',
  'ssl.quorum.revocationEnabled',
  'ssl.tcnative.ocsp.stapling',
  'ssl.crlDistributionPoints',
]) {
  test(`the unknown key ${key} prevents the start of a server with TLS`, () => {
    const secure = `${STANDALONE}secureClientPort=2281\n${STORES}`;
    const namesKey = (error: unknown) =>
      error instanceof ConfigError && error.message.includes(key);
    assert.throws(() => parse(`${secure}${key}=true`), namesKey);
    assert.throws(() => parse(secure, { [`zookeeper.${key}`]: 'true' }), namesKey);
    const jvmFlags = [
      { name: `zookeeper.${key}`, value: 'x', source: 'java.env', isCertain: true },
    ];
    const options = { file: 'zoo.cfg', systemProperties: new Map(), jvmFlags };
    assert.throws(() => parseConfig(secure, options), namesKey);
    assert.equal(parse(`${STANDALONE}${key}=true`).warnings[0]?.code, 'UNKNOWN_KEY');
  });
}

const LINES = 'server.1=a:1:2;2181;2281\nserver.2=b:1:2;;[::1]:2282\nserver.3=c:1:2;2183\n';
const MEMBER = 'dataDir=/data\ninitLimit=10\nsyncLimit=5\n';

for (const isDynamic of [false, true]) {
  test(`a member takes its TLS port from its line${isDynamic ? ' in a dynamic file' : ''}`, () => {
    const read = (id: number, more: string) => {
      const text = `${MEMBER}${isDynamic ? 'dynamicConfigFile=/lines\n' : LINES}${more}`;
      const options = { file: 'zoo.cfg', systemProperties: new Map(), dynamicText: LINES };
      const config = withMyid(parseConfig(text, options).config, `${id}`);
      return [config.clientPort, config.secureClient, config.clientTls?.clientAuth];
    };
    assert.deepEqual(read(1, STORES), [2181, { port: 2281, address: null }, 'need']);
    assert.deepEqual(read(2, STORES), [-1, { port: 2282, address: '::1' }, 'need']);
    assert.deepEqual(read(3, ''), [2183, null, undefined]);
    assert.equal(read(2, `${STORES}enforce.auth.enabled=true\nenforce.auth.schemes=x509`)[0], -1);
    assert.throws(
      () => read(1, ''),
      /keyStore.location is missing, and the TLS port in the server/,
    );
    assert.throws(() => read(1, `${STORES}ssl.crl=yes`), /ssl\.crl=yes is not accepted/);
    assert.throws(() => read(1, `${STORES}ssl.next.trustStore=/a`), /ssl\.next\.trustStore/);
    assert.throws(() => read(1, `${STORES}secureClientPort=1`), /server\.1 says 2281/);
    const narrow = `${STORES}secureClientPort=2281\nsecureClientPortAddress=a`;
    assert.throws(() => read(1, narrow), /server\.1 says all addresses/);
  });
}

test('a standalone server takes its TLS port from its only line, with or without myid', () => {
  const { config } = parse(`dataDir=/data\nserver.1=a:1:2;;2281\n${STORES}`);
  for (const it of [config, withMyid(config, '1')]) {
    assert.deepEqual(
      [it.clientPort, it.secureClient?.port, it.clientTls?.clientAuth],
      [-1, 2281, 'need'],
    );
  }
});
