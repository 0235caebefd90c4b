import { notApplicable, own, used } from './key.ts';
import { boolean, list, named, text } from './value-types.ts';

const WITH_JAAS = ['java.security.auth.login.config'] as const;

/** Keys that many installations with Kerberos have, and that no release reads. */
const DEAD_KEYS = [
  'jaasLoginRenew',
  'requireClientAuthScheme',
  'quorum.auth.server.loginContext',
  'quorum.auth.learner.loginContext',
] as const;

/** Hashes of the digest scheme by Java's names (in any case), with the names of Node.js. */
export const DIGEST_ALGORITHMS: ReadonlyMap<string, string> = new Map([
  ['MD5', 'md5'],
  ['SHA1', 'sha1'],
  ['SHA-1', 'sha1'],
  ['SHA', 'sha1'],
  ['SHA-224', 'sha224'],
  ['SHA-256', 'sha256'],
  ['SHA-384', 'sha384'],
  ['SHA-512', 'sha512'],
  ['SHA-512/224', 'sha512-224'],
  ['SHA-512/256', 'sha512-256'],
  ['SHA3-224', 'sha3-224'],
  ['SHA3-256', 'sha3-256'],
  ['SHA3-384', 'sha3-384'],
  ['SHA3-512', 'sha3-512'],
]);

/** Keys of authentication and access control. */
export const SECURITY_KEYS = [
  used('authProvider.N', text(), {
    meaning: 'Java class of an authentication scheme',
    shared: 'critical',
    family: /^authProvider\./,
  }),
  used('DigestAuthenticationProvider.enabled', boolean(true), {
    meaning: 'enable the digest scheme',
    field: 'digestAuthEnabled',
    shared: 'critical',
    protects: 'ifFalse',
  }),
  used('DigestAuthenticationProvider.superDigest', text(), {
    meaning: 'user:hash of the super user, who bypasses all ACLs',
    field: 'superDigest',
    shared: 'secret',
    protects: false,
    secret: true,
  }),
  used(
    'DigestAuthenticationProvider.digestAlg',
    named('SHA1', Object.fromEntries(DIGEST_ALGORITHMS)),
    {
      meaning: 'hash algorithm for the digest scheme; must be the same on all servers and clients',
      field: 'digestAlg',
      shared: 'critical',
    },
  ),
  used('X509AuthenticationProvider.superUser', text(), {
    meaning: 'certificate subject of the super user, who bypasses all ACLs',
    field: 'superCertificate',
    shared: 'secret',
    protects: false,
  }),
  used('superUser', text(), {
    meaning: 'SASL super user, who bypasses all ACLs',
    shared: 'secret',
    protects: false,
  }),
  used('superUser.N', text(), {
    meaning: 'additional SASL super users',
    protects: false,
    family: /^superUser\./,
  }),
  used('SASLAuthenticationProvider.superPassword', text(), {
    meaning: 'password of the SASL user super',
    field: 'sasl.superPassword',
    shared: 'secret',
    protects: false,
    secret: true,
  }),
  used('letAnySaslUserDoX', text(), {
    meaning: 'ACL id that matches any SASL user',
    field: 'sasl.anyUserId',
    shared: 'critical',
    protects: false,
  }),
  used('allowSaslFailedClients', boolean(false), {
    meaning: 'keep a connection open after its SASL authentication fails',
    field: 'sasl.keepsFailedClients',
    shared: 'access',
    protects: false,
  }),
  used('sessionRequireClientSASLAuth', boolean(false), {
    meaning: 'reject requests from clients that have not authenticated with SASL',
  }),
  used('enforce.auth.enabled', boolean(false), {
    meaning: 'reject requests from unauthenticated clients',
    shared: 'critical',
  }),
  used('enforce.auth.schemes', list(), {
    meaning: 'comma-separated schemes that satisfy enforce.auth.enabled',
    shared: 'critical',
    onlyWith: ['enforce.auth.enabled'],
  }),
  notApplicable(
    'enableEagerACLCheck',
    'check ACLs before a write is forwarded; the leader always checks them',
  ),
  used('ensembleAuthName', list(), {
    meaning:
      'comma-separated names of this ensemble; a client that presents a different name is disconnected. Needs authProvider.N=org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider',
    field: 'ensembleNames',
    shared: 'critical',
  }),
  used('IPAuthenticationProvider.usexforwardedfor', boolean(false), {
    meaning: 'trust X-Forwarded-For for the ip scheme in AdminServer requests',
    field: 'http.trustsForwardedFor',
    shared: 'access',
    reloads: true,
  }),
  used('sasl.serverconfig', text('Server'), {
    meaning: 'JAAS section used to authenticate clients',
    onlyWith: ['authProvider.N'],
  }),
  used('java.security.auth.login.config', text(), {
    meaning: 'JAAS file that defines the SASL users or the keytab',
    onlyWith: ['authProvider.N', 'quorum.auth.enableSasl'],
    jvmOnly: true,
  }),
  own('sasl.ignoreUnusableConfig', boolean(false), {
    meaning: 'start without SASL for clients if the JAAS file or its keytab is not usable',
    protects: false,
  }),
  used('java.security.krb5.conf', text(), {
    meaning: 'path to krb5.conf; default: /etc/krb5.conf',
    jvmOnly: true,
    onlyWith: WITH_JAAS,
  }),
  used('java.security.krb5.realm', text(), {
    meaning: 'default realm; overrides krb5.conf',
    jvmOnly: true,
    onlyWith: WITH_JAAS,
  }),
  used('java.security.krb5.kdc', text(), {
    meaning: 'KDCs of the default realm, separated by colons',
    jvmOnly: true,
    onlyWith: WITH_JAAS,
  }),
  used('kerberos.removeHostFromPrincipal', boolean(false), {
    meaning: 'strip the host from the ids of Kerberos clients',
    shared: 'critical',
    onlyWith: WITH_JAAS,
  }),
  used('kerberos.removeRealmFromPrincipal', boolean(false), {
    meaning: 'strip the realm from the ids of Kerberos clients',
    shared: 'critical',
    onlyWith: WITH_JAAS,
  }),
  used('security.auth_to_local', text('DEFAULT'), {
    meaning: 'rules that map principals to short names',
    shared: 'critical',
    onlyWith: WITH_JAAS,
  }),
  used('requireKerberosConfig', boolean(false), {
    meaning: 'do not use Kerberos without a default realm',
    onlyWith: WITH_JAAS,
  }),
  notApplicable('kinit', 'program that Java runs to renew tickets'),
  notApplicable('kerberos.minReLoginTimeMs', 'minimum interval between Java’s Kerberos logins'),
  notApplicable('kerberos.shutdownTimeoutMs', 'shutdown timeout for the ticket renewal thread'),
  ...DEAD_KEYS.map((name) =>
    notApplicable(name, 'appears in old guides; Apache ZooKeeper also ignores it'),
  ),
  used('audit.enable', boolean(false), { meaning: 'enable the audit log' }),
  own('audit.excludeSetData', list(), {
    meaning: 'comma-separated subtrees in which a successful setData is not audited',
    protects: false,
    onlyWith: ['audit.enable'],
  }),
  used('audit.impl.class', text(), {
    meaning: 'Java class of the audit logger; only Apache ZooKeeper’s built-in class is accepted',
    onlyWith: ['audit.enable'],
  }),
];
