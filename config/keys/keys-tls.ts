import { boolean, type ConfigKey, choice, integer, notApplicable, own, text, used } from './key.ts';

/** Default of `ssl.quorum.handshakeDetectionTimeoutMillis`. */
export const DEFAULT_HANDSHAKE_MS = 5000;

const UNSUPPORTED = 'with TLS, true prevents the start';
const STORE_TYPES = ['JKS', 'PEM', 'PKCS12', 'BCFKS'];

/** Returns the keys that exist once for clients (`ssl.`) and once for peers (`ssl.quorum.`). */
function storeKeys(prefix: string, forPeers: boolean): readonly ConfigKey[] {
  const who = forPeers ? 'peers' : 'clients';
  return [
    used(`${prefix}keyStore.location`, text(), 'file with the key and certificate of this server'),
    used(`${prefix}keyStore.password`, text(), 'its password', { secret: true }),
    used(`${prefix}keyStore.passwordPath`, text(), 'file with its password'),
    used(
      `${prefix}keyStore.type`,
      choice(null, STORE_TYPES),
      'its format; default: recognized by the content; BCFKS prevents the start',
      { protects: false },
    ),
    used(
      `${prefix}trustStore.location`,
      text(),
      `file with certificates that ${who} can have, or that of their issuer`,
    ),
    used(`${prefix}trustStore.password`, text(), 'its password', { secret: true }),
    used(`${prefix}trustStore.passwordPath`, text(), 'file with its password'),
    used(
      `${prefix}trustStore.type`,
      choice(null, STORE_TYPES),
      'its format; default: recognized by the content; BCFKS prevents the start',
      { protects: false },
    ),
    used(
      `${prefix}protocol`,
      text(),
      `${forPeers ? 'newest' : 'the only'} version of TLS, unless ${prefix}enabledProtocols is set`,
    ),
    used(
      `${prefix}enabledProtocols`,
      text(),
      'versions of TLS, separated by commas; default: TLSv1.2 and TLSv1.3',
    ),
    used(`${prefix}ciphersuites`, text(), 'cipher suites, separated by commas'),
    used(
      `${prefix}clientAuth`,
      choice('need', ['need', 'want', 'none']),
      `whether ${who} that connect must show a certificate`,
      { protects: false },
    ),
    used(
      `${prefix}hostnameVerification`,
      boolean(true),
      forPeers
        ? 'whether certificates must contain the names of peers'
        : 'whether ssl.clientHostnameVerification has an effect',
    ),
    used(
      `${prefix}clientHostnameVerification`,
      boolean(forPeers),
      `whether certificates of ${who} that connect must contain their address`,
    ),
    used(
      `${prefix}allowReverseDnsLookup`,
      boolean(forPeers),
      `whether a name of that address is sufficient${forPeers ? '; with fips-mode, only the host of a member' : ''}`,
      { protects: 'ifFalse' },
    ),
    used(
      `${prefix}crl`,
      boolean(false),
      'reject revoked certificates; download the lists from their distribution points',
    ),
    own(
      `${prefix}crl.location`,
      text(),
      'file with revocation lists, in PEM or DER; switches the check on',
    ),
    own(
      `${prefix}allowSha1`,
      boolean(false),
      'accept certificates and revocation lists that are signed with SHA-1',
      { protects: false },
    ),
    used(`${prefix}ocsp`, boolean(false), `OCSP is not supported; ${UNSUPPORTED}`),
    forPeers
      ? used(
          `${prefix}handshakeDetectionTimeoutMillis`,
          integer(DEFAULT_HANDSHAKE_MS),
          'ms in which a peer that connects must complete the TLS handshake',
          { protects: false },
        )
      : notApplicable(`${prefix}handshakeDetectionTimeoutMillis`, 'ms to tell TLS from plain text'),
    used(
      `${prefix}context.supplier.class`,
      text(),
      'Java class of TLS settings; with TLS, it prevents the start',
    ),
  ];
}

/** Returns the flags with which the JVM names a store. */
function jvmStoreKeys(store: 'keyStore' | 'trustStore'): readonly ConfigKey[] {
  const name = `javax.net.ssl.${store}`;
  const forClients = store === 'keyStore' ? 'ssl.keyStore.location and ' : '';
  const meaning = `default of ${forClients}ssl.quorum.${store}.location`;
  return [
    used(name, text(), meaning, { jvmOnly: true }),
    used(`${name}Password`, text(), 'its password', { jvmOnly: true, secret: true }),
    used(`${name}Type`, text(), 'its format: JKS, PKCS12 or PEM', { jvmOnly: true }),
  ];
}

/** Flags of the JVM whose restrictions of TLS cannot be applied. */
export const UNSUPPORTED_JVM_LIMITS: readonly string[] = [
  'jdk.tls.disabledAlgorithms',
  'jdk.certpath.disabledAlgorithms',
  'jdk.tls.server.SignatureSchemes',
  'jdk.tls.client.SignatureSchemes',
];

/** Flags of the JVM that restrict TLS. */
const JVM_LIMIT_KEYS: readonly ConfigKey[] = [
  ...['server', 'client'].flatMap((side) => {
    const ports = side === 'server' ? 'all ports' : 'the ports for peers';
    return [
      used(`jdk.tls.${side}.protocols`, text(), `limits the default versions of ${ports}`, {
        jvmOnly: true,
      }),
      used(`jdk.tls.${side}.cipherSuites`, text(), `limits the default suites of ${ports}`, {
        jvmOnly: true,
      }),
    ];
  }),
  used('jdk.tls.namedGroups', text(), 'groups of the key exchange, separated by commas', {
    jvmOnly: true,
  }),
  ...UNSUPPORTED_JVM_LIMITS.map((name) =>
    used(name, text(), 'limits algorithms in Java; with TLS, it prevents the start', {
      jvmOnly: true,
    }),
  ),
  used(
    'java.security.properties',
    text(),
    'with TLS, a file that restricts it prevents the start',
    { jvmOnly: true },
  ),
  used(
    'com.sun.net.ssl.checkRevocation',
    boolean(false),
    'as ssl.crl, where javax.net.ssl.trustStore names the trust store',
    { jvmOnly: true },
  ),
];

/** Keys of TLS, besides the ports. */
export const TLS_KEYS: readonly ConfigKey[] = [
  used('client.portUnification', boolean(false), 'whether clientPort accepts TLS, too'),
  used('client.certReload', boolean(false), 'read the files of ssl.* again when they change'),
  used('ssl.authProvider', text('x509'), 'scheme that checks certificates; with TLS only x509'),
  ...storeKeys('ssl.', false),
  used('sslQuorum', boolean(false), 'use TLS between the servers'),
  used('portUnification', boolean(false), 'whether the ports for peers accept TLS and plain text'),
  used(
    'sslQuorumReloadCertFiles',
    boolean(false),
    'read the files of ssl.quorum.* again when they change',
  ),
  ...storeKeys('ssl.quorum.', true),
  own(
    'ssl.quorum.allowAnyMemberAddress',
    boolean(false),
    'accept a certificate with the host of a member from any address, as behind NAT',
    { protects: false },
  ),
  used(
    'fips-mode',
    boolean(true),
    'false: certificates of peers can also contain the address of a host, or the name of a reverse look-up',
    { protects: false },
  ),
  ...jvmStoreKeys('keyStore'),
  ...jvmStoreKeys('trustStore'),
  ...JVM_LIMIT_KEYS,
  notApplicable('ssl.sslProvider', 'Java library of TLS'),
];
