import { boolean, type ConfigKey, choice, integer, notApplicable, own, text, used } from './key.ts';

/** Default of `ssl.quorum.handshakeDetectionTimeoutMillis`. */
export const DEFAULT_HANDSHAKE_MS = 5000;

const UNSUPPORTED = 'true is a startup error if TLS is in use';
const STORE_TYPES = ['JKS', 'PEM', 'PKCS12', 'BCFKS'];

function storeKeys(store: string, meaning: string): readonly ConfigKey[] {
  return [
    used(`${store}.location`, text(), meaning),
    used(`${store}.password`, text(), 'store password', { secret: true }),
    used(`${store}.passwordPath`, text(), 'file containing the store password'),
    used(
      `${store}.type`,
      choice(null, STORE_TYPES),
      'store format; default: detected from the content; BCFKS is a startup error',
      { protects: false },
    ),
  ];
}

/** Returns the keys that exist once for clients (`ssl.`) and once for peers (`ssl.quorum.`). */
function prefixedKeys(prefix: string, forPeers: boolean): readonly ConfigKey[] {
  const who = forPeers ? 'peers' : 'clients';
  return [
    ...storeKeys(
      `${prefix}keyStore`,
      'key store containing this server’s private key and certificate',
    ),
    ...storeKeys(
      `${prefix}trustStore`,
      `trust store containing the CA certificates for ${who}, or their own certificates`,
    ),
    ...storeKeys(`${prefix}client.keyStore`, 'separate key store for outgoing connections'),
    ...storeKeys(`${prefix}server.trustStore`, 'separate trust store for incoming connections'),
    used(
      `${prefix}protocol`,
      text(),
      `${forPeers ? 'highest' : 'the only'} TLS version accepted, unless ${prefix}enabledProtocols is set`,
    ),
    used(
      `${prefix}enabledProtocols`,
      text(),
      'TLS versions, separated by commas; default: TLSv1.2 and TLSv1.3',
    ),
    used(`${prefix}ciphersuites`, text(), 'cipher suites, separated by commas'),
    used(
      `${prefix}clientAuth`,
      choice('need', ['need', 'want', 'none']),
      `whether connecting ${who} must present a certificate (mTLS)`,
      { protects: false },
    ),
    used(
      `${prefix}hostnameVerification`,
      boolean(true),
      forPeers
        ? 'verify that a peer’s certificate matches its host name'
        : 'whether ssl.clientHostnameVerification has an effect',
    ),
    used(
      `${prefix}clientHostnameVerification`,
      boolean(forPeers),
      `verify that the certificates of connecting ${who} match their source address`,
    ),
    used(
      `${prefix}allowReverseDnsLookup`,
      boolean(forPeers),
      `also accept a certificate for a DNS name of the source address${forPeers ? '; with fips-mode, only the host of a member' : ''}`,
      { protects: 'ifFalse' },
    ),
    used(
      `${prefix}crl`,
      boolean(false),
      'reject revoked certificates, downloading CRLs from their distribution points',
    ),
    own(
      `${prefix}crl.location`,
      text(),
      'CRL file in PEM or DER format; setting it enables revocation checks',
    ),
    own(`${prefix}allowSha1`, boolean(false), 'accept certificates and CRLs signed with SHA-1', {
      protects: false,
    }),
    used(`${prefix}ocsp`, boolean(false), `OCSP is not supported; ${UNSUPPORTED}`),
    forPeers
      ? used(
          `${prefix}handshakeDetectionTimeoutMillis`,
          integer(DEFAULT_HANDSHAKE_MS),
          'TLS handshake timeout in ms for connecting peers',
          { protects: false },
        )
      : notApplicable(
          `${prefix}handshakeDetectionTimeoutMillis`,
          'timeout for distinguishing TLS from plaintext',
        ),
    used(
      `${prefix}context.supplier.class`,
      text(),
      'Java class that supplies the TLS context; a startup error if TLS is in use',
    ),
  ];
}

/** Returns the flags with which the JVM names a store. */
function jvmStoreKeys(store: 'keyStore' | 'trustStore'): readonly ConfigKey[] {
  const name = `javax.net.ssl.${store}`;
  const forClients = store === 'keyStore' ? 'ssl.keyStore.location and ' : '';
  const meaning = `default for ${forClients}ssl.quorum.${store}.location`;
  return [
    used(name, text(), meaning, { jvmOnly: true }),
    used(`${name}Password`, text(), 'store password', { jvmOnly: true, secret: true }),
    used(`${name}Type`, text(), 'store format: JKS, PKCS12 or PEM', { jvmOnly: true }),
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
    const ports = side === 'server' ? 'all ports' : 'the quorum and election ports';
    return [
      used(`jdk.tls.${side}.protocols`, text(), `restricts the default TLS versions on ${ports}`, {
        jvmOnly: true,
      }),
      used(
        `jdk.tls.${side}.cipherSuites`,
        text(),
        `restricts the default cipher suites on ${ports}`,
        {
          jvmOnly: true,
        },
      ),
    ];
  }),
  used('jdk.tls.namedGroups', text(), 'key exchange groups, separated by commas', {
    jvmOnly: true,
  }),
  ...UNSUPPORTED_JVM_LIMITS.map((name) =>
    used(name, text(), 'Java algorithm restrictions; a startup error if TLS is in use', {
      jvmOnly: true,
    }),
  ),
  used(
    'java.security.properties',
    text(),
    'Java security properties file; a startup error if it restricts TLS and TLS is in use',
    { jvmOnly: true },
  ),
  used(
    'com.sun.net.ssl.checkRevocation',
    boolean(false),
    'default for ssl.crl and ssl.quorum.crl',
    { jvmOnly: true },
  ),
];

/** Keys of TLS, besides the ports. */
export const TLS_KEYS: readonly ConfigKey[] = [
  used('client.portUnification', boolean(false), 'accept both TLS and plaintext on clientPort'),
  used(
    'client.certReload',
    boolean(false),
    'reload the ssl.* files when they change, for certificate rotation',
  ),
  used(
    'ssl.authProvider',
    text('x509'),
    'authentication scheme that verifies certificates; must be x509 if TLS is in use',
  ),
  ...prefixedKeys('ssl.', false),
  used('sslQuorum', boolean(false), 'use TLS between the servers'),
  used(
    'portUnification',
    boolean(false),
    'accept both TLS and plaintext on the quorum and election ports',
  ),
  used(
    'sslQuorumReloadCertFiles',
    boolean(false),
    'reload the ssl.quorum.* files when they change, for certificate rotation',
  ),
  ...prefixedKeys('ssl.quorum.', true),
  own(
    'ssl.quorum.allowAnyMemberAddress',
    boolean(false),
    'accept a certificate for a member’s host from any source address, for example behind NAT',
    { protects: false },
  ),
  used(
    'fips-mode',
    boolean(true),
    'false: also match a peer’s certificate against the IP address of its host, or its reverse DNS name',
    { protects: false },
  ),
  ...jvmStoreKeys('keyStore'),
  ...jvmStoreKeys('trustStore'),
  ...JVM_LIMIT_KEYS,
  notApplicable('ssl.sslProvider', 'Java TLS provider'),
];
