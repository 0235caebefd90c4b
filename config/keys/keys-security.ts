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
  used('DigestAuthenticationProvider.superDigest', text(), 'user:hash that passes every ACL', {
    protects: false,
    secret: true,
  }),
  used(
    'DigestAuthenticationProvider.digestAlg',
    choice('SHA1', [...DIGEST_ALGORITHMS.keys()]),
    'hash of the digest scheme; must be the same on all servers and clients',
  ),
  used(
    'X509AuthenticationProvider.superUser',
    text(),
    'subject of the certificate that passes every ACL',
    { protects: false },
  ),
  used('superUser', text(), 'SASL user that passes every ACL', { protects: false }),
  used('superUser.N', text(), 'further such users', { protects: false, family: /^superUser\./ }),
  used('SASLAuthenticationProvider.superPassword', text(), 'password of the SASL user super', {
    protects: false,
    secret: true,
  }),
  used('letAnySaslUserDoX', text(), 'id in ACLs that stands for every SASL user', {
    protects: false,
  }),
  used('allowSaslFailedClients', boolean(false), 'keep connections whose authentication failed', {
    protects: false,
  }),
  used(
    'sessionRequireClientSASLAuth',
    boolean(false),
    'reject requests of clients that have not authenticated by SASL',
  ),
  used(
    'enforce.auth.enabled',
    boolean(false),
    'reject requests of clients that have not authenticated',
  ),
  used(
    'enforce.auth.schemes',
    text(),
    'schemes with which clients can authenticate, separated by commas',
    { onlyWith: ['enforce.auth.enabled'] },
  ),
  notApplicable(
    'enableEagerACLCheck',
    'check ACLs before a write is forwarded; the leader always checks them',
  ),
  used(
    'ensembleAuthName',
    text(),
    'names of this ensemble, with commas: clients that present another one are disconnected',
  ),
  used(
    'IPAuthenticationProvider.usexforwardedfor',
    boolean(false),
    'the scheme ip of HTTP requests trusts X-Forwarded-For',
  ),
  used('sasl.serverconfig', text('Server'), 'section of the JAAS file for clients', {
    onlyWith: ['authProvider.N'],
  }),
  used('java.security.auth.login.config', text(), 'JAAS file of SASL: users, or a keytab', {
    onlyWith: ['authProvider.N', 'quorum.auth.enableSasl'],
    jvmOnly: true,
  }),
  own(
    'sasl.ignoreUnusableConfig',
    boolean(false),
    'start without SASL for clients if the JAAS file or its keytab is not usable',
    { protects: false },
  ),
  used('java.security.krb5.conf', text(), 'krb5.conf, if it is not /etc/krb5.conf', {
    jvmOnly: true,
    onlyWith: WITH_JAAS,
  }),
  used('java.security.krb5.realm', text(), 'default realm, in place of that of krb5.conf', {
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
    'ids of Kerberos clients lack the host',
    {
      onlyWith: WITH_JAAS,
    },
  ),
  used(
    'kerberos.removeRealmFromPrincipal',
    boolean(false),
    'ids of Kerberos clients lack the realm',
    { onlyWith: WITH_JAAS },
  ),
  used('security.auth_to_local', text('DEFAULT'), 'rules for the short names of principals', {
    onlyWith: WITH_JAAS,
  }),
  used('requireKerberosConfig', boolean(false), 'do not use Kerberos without a default realm', {
    onlyWith: WITH_JAAS,
  }),
  notApplicable('kinit', 'program that renews the tickets of Java'),
  notApplicable('kerberos.minReLoginTimeMs', 'ms between two logins of Java at the KDC'),
  notApplicable('kerberos.shutdownTimeoutMs', 'ms to wait for the thread that renews tickets'),
  ...DEAD_KEYS.map((name) => notApplicable(name, 'in old guides; Apache ZooKeeper ignores it')),
  used('audit.enable', boolean(false), 'log who changed what'),
  own(
    'audit.excludeSetData',
    text(),
    'paths, separated by commas, at and below which a successful setData is not audited',
    { protects: false, onlyWith: ['audit.enable'] },
  ),
  used('audit.impl.class', text(), 'Java class of the audit log; only Apache ZooKeeper’s own', {
    onlyWith: ['audit.enable'],
  }),
];
