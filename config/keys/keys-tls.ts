import { notApplicable, own, used } from './key.ts';
import { boolean, choice, integer, text } from './value-types.ts';

/** Prefix of the keys for clients, and of those for peers. */
export type TlsPrefix = 'ssl.' | 'ssl.quorum.';

/** Default of `ssl.quorum.handshakeDetectionTimeoutMillis`. */
export const DEFAULT_HANDSHAKE_MS = 5000;

const UNSUPPORTED = 'true is a startup error if TLS is in use';
const STORE_TYPES = ['JKS', 'PEM', 'PKCS12', 'BCFKS'] as const;

function storeKeys<Store extends string>(store: Store, meaning: string) {
  return [
    used(`${store}.location`, text(), { meaning }),
    used(`${store}.password`, text(), { meaning: 'store password', secret: true }),
    used(`${store}.passwordPath`, text(), { meaning: 'file containing the store password' }),
    used(`${store}.type`, choice(null, STORE_TYPES), {
      meaning: 'store format; default: detected from the content; BCFKS is a startup error',
      protects: false,
    }),
  ];
}

/** Returns the keys that exist once for clients (`ssl.`) and once for peers (`ssl.quorum.`). */
function prefixedKeys<Prefix extends TlsPrefix, Key>(prefix: Prefix, handshakeKey: Key) {
  const forPeers = prefix === 'ssl.quorum.';
  const shared = forPeers ? 'minor' : 'access';
  const who = forPeers ? 'peers' : 'clients';
  return [
    ...storeKeys(`${prefix}keyStore`, 'this server’s private key and certificate'),
    ...storeKeys(`${prefix}trustStore`, `CA certificates for ${who}, or their own certificates`),
    ...storeKeys(`${prefix}client.keyStore`, 'separate key store for outgoing connections'),
    ...storeKeys(`${prefix}server.trustStore`, 'separate trust store for incoming connections'),
    used(`${prefix}protocol`, text(), {
      meaning: `${forPeers ? 'highest' : 'the only'} TLS version accepted, unless ${prefix}enabledProtocols is set`,
    }),
    used(`${prefix}enabledProtocols`, text(), {
      meaning: 'comma-separated TLS versions; default: TLSv1.2 and TLSv1.3',
    }),
    used(`${prefix}ciphersuites`, text(), { meaning: 'comma-separated cipher suites' }),
    used(`${prefix}clientAuth`, choice('need', ['need', 'want', 'none']), {
      meaning: `whether connecting ${who} must present a certificate (mTLS)`,
      shared,
      protects: false,
    }),
    used(`${prefix}hostnameVerification`, boolean(true), {
      meaning: forPeers
        ? 'verify that a peer’s certificate matches its host name'
        : 'whether ssl.clientHostnameVerification has an effect',
      ...(forPeers && { shared }),
    }),
    used(`${prefix}clientHostnameVerification`, boolean(forPeers), {
      meaning: `verify that the certificates of connecting ${who} match their source address`,
      shared,
    }),
    used(`${prefix}allowReverseDnsLookup`, boolean(forPeers), {
      meaning: `also accept a certificate for a DNS name of the source address${forPeers ? '; with fips-mode, only the host of a member' : ''}`,
      shared,
      protects: 'ifFalse',
    }),
    used(`${prefix}crl`, boolean(false), {
      meaning: 'reject revoked certificates, downloading CRLs from their distribution points',
      shared,
    }),
    own(`${prefix}crl.location`, text(), {
      meaning: 'CRL file in PEM or DER format; setting it enables revocation checks',
      shared,
    }),
    own(`${prefix}allowSha1`, boolean(false), {
      meaning: 'accept certificates and CRLs signed with SHA-1',
      shared,
      protects: false,
    }),
    used(`${prefix}ocsp`, boolean(false), { meaning: `OCSP is not supported; ${UNSUPPORTED}` }),
    handshakeKey,
    used(`${prefix}context.supplier.class`, text(), {
      meaning: 'Java class that supplies the TLS context; a startup error if TLS is in use',
    }),
  ];
}

/** Returns the flags with which the JVM names a store. */
function jvmStoreKeys(store: 'keyStore' | 'trustStore') {
  const name = `javax.net.ssl.${store}` as const;
  const forClients = store === 'keyStore' ? 'ssl.keyStore.location and ' : '';
  const meaning = `default for ${forClients}ssl.quorum.${store}.location`;
  return [
    used(name, text(), { meaning, jvmOnly: true }),
    used(`${name}Password`, text(), { meaning: 'store password', jvmOnly: true, secret: true }),
    used(`${name}Type`, text(), { meaning: 'store format: JKS, PKCS12 or PEM', jvmOnly: true }),
  ];
}

/** Flags of the JVM whose restrictions of TLS cannot be applied. */
export const UNSUPPORTED_JVM_LIMITS = [
  'jdk.tls.disabledAlgorithms',
  'jdk.certpath.disabledAlgorithms',
  'jdk.tls.server.SignatureSchemes',
  'jdk.tls.client.SignatureSchemes',
] as const;

/** Flags of the JVM that restrict TLS. */
const JVM_LIMIT_KEYS = [
  ...(['server', 'client'] as const).flatMap((side) => {
    const ports = side === 'server' ? 'all ports' : 'the quorum and election ports';
    return [
      used(`jdk.tls.${side}.protocols`, text(), {
        meaning: `restricts the default TLS versions on ${ports}`,
        jvmOnly: true,
      }),
      used(`jdk.tls.${side}.cipherSuites`, text(), {
        meaning: `restricts the default cipher suites on ${ports}`,
        jvmOnly: true,
      }),
    ];
  }),
  used('jdk.tls.namedGroups', text(), {
    meaning: 'comma-separated key exchange groups',
    jvmOnly: true,
  }),
  ...UNSUPPORTED_JVM_LIMITS.map((name) =>
    used(name, text(), {
      meaning: 'Java algorithm restrictions; a startup error if TLS is in use',
      jvmOnly: true,
    }),
  ),
  used('java.security.properties', text(), {
    meaning: 'Java security properties file; a startup error if it restricts TLS and TLS is in use',
    jvmOnly: true,
  }),
  used('com.sun.net.ssl.checkRevocation', boolean(false), {
    meaning: 'default for ssl.crl and ssl.quorum.crl',
    jvmOnly: true,
  }),
];

/** Keys of TLS, besides the ports. */
export const TLS_KEYS = [
  used('client.portUnification', boolean(false), {
    meaning: 'accept both TLS and plaintext on clientPort',
    field: 'clientTls.isOnClientPort',
  }),
  used('client.certReload', boolean(false), {
    meaning: 'reload the ssl.* files when they change, for certificate rotation',
  }),
  used('ssl.authProvider', text('x509'), {
    meaning: 'authentication scheme that verifies certificates; must be x509 if TLS is in use',
  }),
  ...prefixedKeys(
    'ssl.',
    notApplicable(
      'ssl.handshakeDetectionTimeoutMillis',
      'timeout for distinguishing TLS from plaintext',
    ),
  ),
  used('sslQuorum', boolean(false), {
    meaning: 'use TLS between the servers',
    field: 'ensemble.tls.dialsTls',
    shared: 'minor',
  }),
  used('portUnification', boolean(false), {
    meaning: 'accept both TLS and plaintext on the quorum and election ports',
    field: 'ensemble.tls.acceptsPlainText',
    shared: 'minor',
  }),
  used('sslQuorumReloadCertFiles', boolean(false), {
    meaning: 'reload the ssl.quorum.* files when they change, for certificate rotation',
  }),
  ...prefixedKeys(
    'ssl.quorum.',
    used('ssl.quorum.handshakeDetectionTimeoutMillis', integer(DEFAULT_HANDSHAKE_MS), {
      meaning: 'TLS handshake timeout in ms for connecting peers',
      protects: false,
    }),
  ),
  own('ssl.quorum.allowAnyMemberAddress', boolean(false), {
    meaning:
      'accept a certificate for a member’s host from any source address, for example behind NAT',
    field: 'ensemble.tls.acceptsAnyMember',
    shared: 'minor',
    protects: false,
  }),
  used('fips-mode', boolean(true), {
    meaning:
      'false: also match a peer’s certificate against the IP address of its host, or its reverse DNS name',
    field: 'ensemble.tls.followsHttps',
    shared: 'minor',
    protects: false,
  }),
  ...jvmStoreKeys('keyStore'),
  ...jvmStoreKeys('trustStore'),
  ...JVM_LIMIT_KEYS,
  notApplicable('ssl.sslProvider', 'Java TLS provider'),
];
