import { boolean, type ConfigKey, choice, notApplicable, own, text, used } from './key.ts';

const WITH_JAAS: readonly string[] = ['java.security.auth.login.config'];

/** Keys that many installations with Kerberos have, and that no release reads. */
const DEAD_KEYS: readonly string[] = [
  'jaasLoginRenew',
  'requireClientAuthScheme',
  'quorum.auth.server.loginContext',
  'quorum.auth.learner.loginContext',
];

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
export const SECURITY_KEYS: readonly ConfigKey[] = [
  used('authProvider.N', text(), 'Java class of an authentication scheme', {
    family: /^authProvider\./,
  }),
  used('DigestAuthenticationProvider.enabled', boolean(true), 'enable the digest scheme', {
    protects: 'ifFalse',
  }),
  used(
    'DigestAuthenticationProvider.superDigest',
    text(),
    'user:hash of the super user, who bypasses all ACLs',
    {
      protects: false,
      secret: true,
    },
  ),
  used(
    'DigestAuthenticationProvider.digestAlg',
    choice('SHA1', [...DIGEST_ALGORITHMS.keys()]),
    'hash algorithm for the digest scheme; must be the same on all servers and clients',
  ),
  used(
    'X509AuthenticationProvider.superUser',
    text(),
    'certificate subject of the super user, who bypasses all ACLs',
    { protects: false },
  ),
  used('superUser', text(), 'SASL super user, who bypasses all ACLs', { protects: false }),
  used('superUser.N', text(), 'additional SASL super users', {
    protects: false,
    family: /^superUser\./,
  }),
  used('SASLAuthenticationProvider.superPassword', text(), 'password of the SASL user super', {
    protects: false,
    secret: true,
  }),
  used('letAnySaslUserDoX', text(), 'ACL id that matches any SASL user', {
    protects: false,
  }),
  used(
    'allowSaslFailedClients',
    boolean(false),
    'keep a connection open after its SASL authentication fails',
    {
      protects: false,
    },
  ),
  used(
    'sessionRequireClientSASLAuth',
    boolean(false),
    'reject requests from clients that have not authenticated with SASL',
  ),
  used('enforce.auth.enabled', boolean(false), 'reject requests from unauthenticated clients'),
  used(
    'enforce.auth.schemes',
    text(),
    'authentication schemes that satisfy enforce.auth.enabled, separated by commas',
    { onlyWith: ['enforce.auth.enabled'] },
  ),
  notApplicable(
    'enableEagerACLCheck',
    'check ACLs before a write is forwarded; the leader always checks them',
  ),
  used(
    'ensembleAuthName',
    text(),
    'names of this ensemble, separated by commas; a client that presents a different name is disconnected. Needs authProvider.N=org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider',
  ),
  used(
    'IPAuthenticationProvider.usexforwardedfor',
    boolean(false),
    'trust X-Forwarded-For for the ip scheme in AdminServer requests',
  ),
  used('sasl.serverconfig', text('Server'), 'JAAS section used to authenticate clients', {
    onlyWith: ['authProvider.N'],
  }),
  used(
    'java.security.auth.login.config',
    text(),
    'JAAS file that defines the SASL users or the keytab',
    {
      onlyWith: ['authProvider.N', 'quorum.auth.enableSasl'],
      jvmOnly: true,
    },
  ),
  own(
    'sasl.ignoreUnusableConfig',
    boolean(false),
    'start without SASL for clients if the JAAS file or its keytab is not usable',
    { protects: false },
  ),
  used('java.security.krb5.conf', text(), 'path to krb5.conf; default: /etc/krb5.conf', {
    jvmOnly: true,
    onlyWith: WITH_JAAS,
  }),
  used('java.security.krb5.realm', text(), 'default realm; overrides krb5.conf', {
    jvmOnly: true,
    onlyWith: WITH_JAAS,
  }),
  used('java.security.krb5.kdc', text(), 'KDCs of the default realm, separated by colons', {
    jvmOnly: true,
    onlyWith: WITH_JAAS,
  }),
  used(
    'kerberos.removeHostFromPrincipal',
    boolean(false),
    'strip the host from the ids of Kerberos clients',
    {
      onlyWith: WITH_JAAS,
    },
  ),
  used(
    'kerberos.removeRealmFromPrincipal',
    boolean(false),
    'strip the realm from the ids of Kerberos clients',
    { onlyWith: WITH_JAAS },
  ),
  used('security.auth_to_local', text('DEFAULT'), 'rules that map principals to short names', {
    onlyWith: WITH_JAAS,
  }),
  used('requireKerberosConfig', boolean(false), 'do not use Kerberos without a default realm', {
    onlyWith: WITH_JAAS,
  }),
  notApplicable('kinit', 'program that Java runs to renew tickets'),
  notApplicable('kerberos.minReLoginTimeMs', 'minimum interval between Java’s Kerberos logins'),
  notApplicable('kerberos.shutdownTimeoutMs', 'shutdown timeout for the ticket renewal thread'),
  ...DEAD_KEYS.map((name) =>
    notApplicable(name, 'appears in old guides; Apache ZooKeeper also ignores it'),
  ),
  used('audit.enable', boolean(false), 'enable the audit log'),
  own(
    'audit.excludeSetData',
    text(),
    'subtrees in which a successful setData is not audited, as paths separated by commas',
    { protects: false, onlyWith: ['audit.enable'] },
  ),
  used(
    'audit.impl.class',
    text(),
    'Java class of the audit logger; only Apache ZooKeeper’s built-in class is accepted',
    {
      onlyWith: ['audit.enable'],
    },
  ),
];
