import { nearestName } from '../../lib/nearest-name.ts';
import { type AuthProviderConfig, type EnforceAuthConfig, SASL_LINE } from '../config-type.ts';
import { JAAS_FILE, readSasl } from '../sasl/build-sasl.ts';
import type { Settings } from '../settings.ts';

/** Schemes of Apache ZooKeeper's own classes, and whether this release supports them. */
const SCHEMES_BY_CLASS: ReadonlyMap<string, { scheme: string; here: boolean }> = new Map([
  ['DigestAuthenticationProvider', { scheme: 'digest', here: true }],
  ['IPAuthenticationProvider', { scheme: 'ip', here: true }],
  ['SASLAuthenticationProvider', { scheme: 'sasl', here: true }],
  ['X509AuthenticationProvider', { scheme: 'x509', here: true }],
  ['znode.groupacl.X509ZNodeGroupAclProvider', { scheme: 'x509', here: false }],
  ['EnsembleAuthenticationProvider', { scheme: 'ensemble', here: true }],
  ['KeyAuthenticationProvider', { scheme: 'key', here: false }],
]);
const CLASSES_HERE = [...SCHEMES_BY_CLASS].flatMap(([name, { here }]) => (here ? name : []));
const CLASS_PREFIX = 'org.apache.zookeeper.server.auth.';

/**
 * Reads the keys of authentication and access control.
 *
 * @param isMember whether the server belongs to an ensemble
 */
export function readAccess(
  settings: Settings,
  { isMember, hasTlsLines }: { readonly isMember: boolean; readonly hasTlsLines: boolean },
) {
  if (settings.value('skipACL')) {
    const text = 'skipACL=yes: every client can read and change everything; remove the line';
    settings.warn('UNSAFE', 'skipACL', text);
  }
  const authProviders = readAuthProviders(settings);
  const enforceAuth = readEnforceAuth(settings, [
    ...(settings.value('DigestAuthenticationProvider.enabled') ? ['digest'] : []),
    'ip',
    ...(authProviders.some(({ scheme }) => scheme === 'sasl') ? ['sasl'] : []),
    ...(hasTlsLines || settings.has('secureClientPort') || settings.value('client.portUnification')
      ? ['x509']
      : []),
  ]);
  warnOfIdleSettings(settings, enforceAuth);
  warnOfSuperPassword(settings);
  return {
    authProviders,
    enforceAuth,
    sasl: readSasl(settings, { enforced: enforceAuth, isMember }),
  };
}

/** Warns of settings that seem to protect the server, but need a further one for that. */
function warnOfIdleSettings(settings: Settings, { enabled, schemes }: EnforceAuthConfig): void {
  if (schemes.length > 0 && !enabled && !settings.has('enforce.auth.enabled')) {
    const text =
      'enforce.auth.schemes has no effect: clients need not authenticate; add enforce.auth.enabled=true';
    settings.warn('AS_APACHE', 'enforce.auth.schemes', text);
  }
  const providerOf = (className: string) =>
    settings.family('authProvider.N').find(({ text }) => text === className);
  const ofEnsemble = `${CLASS_PREFIX}EnsembleAuthenticationProvider`;
  if (settings.get('ensembleAuthName')?.text && providerOf(ofEnsemble) === undefined) {
    const text = `ensembleAuthName has no effect, and a client that presents any name is rejected; add authProvider.ensemble=${ofEnsemble}`;
    settings.warn('DISABLED', 'ensembleAuthName', text);
  }
  const provider = providerOf(`${CLASS_PREFIX}SASLAuthenticationProvider`);
  // `readSasl` reports a missing file if SASL is required.
  const isRequired = enabled && schemes.every((scheme) => scheme === 'sasl');
  if (provider !== undefined && !isRequired && settings.value(JAAS_FILE) === null) {
    const text = `${provider.name}: no client can authenticate by SASL, because ${JAAS_FILE} is missing; add ${JAAS_FILE}=<file with the section Server>`;
    settings.findings.warn('DISABLED', provider, provider.name, text);
  }
}

/** Warns if the superuser has a password in place of its hash. */
function warnOfSuperPassword(settings: Settings): void {
  const key = 'DigestAuthenticationProvider.superDigest';
  const setting = settings.get(key);
  // Base64 pads the hashes of all algorithms, except those of 384 bits.
  if (setting?.text && !/:(.*=|[A-Za-z0-9+/]{64})/.test(setting.text)) {
    const text = `${key} matches no password: it is not user:hash; write super: and the output of printf super:PASSWORD | openssl dgst -binary -sha1 | base64`;
    settings.warn('AS_APACHE', key, text);
  }
}

function readAuthProviders(settings: Settings): AuthProviderConfig[] {
  return settings.family('authProvider.N').map((setting) => {
    const { name, text: className } = setting;
    const known = className.startsWith(CLASS_PREFIX)
      ? SCHEMES_BY_CLASS.get(className.slice(CLASS_PREFIX.length))
      : undefined;
    if (known?.here !== true && className !== '') {
      // deviates: Apache ZooKeeper starts without a class that it cannot load.
      const what = known === undefined ? 'an unknown class' : `the ${known.scheme} scheme`;
      const meant = nearestName(className.split('.').at(-1)!, CLASSES_HERE);
      const remedy =
        known === undefined && meant !== undefined
          ? `write ${name}=${CLASS_PREFIX}${meant}, or remove the line`
          : 'remove the line if no client or ACL needs it';
      const text = `${name}=${className} would protect nothing: it is ${what}, which is not in this release; ${remedy}`;
      settings.findings.error('NOT_IN_THIS_RELEASE', setting, name, text);
    }
    return { name: name.slice('authProvider.'.length), className, scheme: known?.scheme ?? null };
  });
}

/** Reports an error if no client could pass the check. Apache ZooKeeper does not start either. */
function readEnforceAuth(settings: Settings, available: readonly string[]): EnforceAuthConfig {
  const required = settings.get('sessionRequireClientSASLAuth');
  if (required !== undefined && settings.value('sessionRequireClientSASLAuth')) {
    if (!available.includes('sasl')) {
      const text = `sessionRequireClientSASLAuth=true needs the scheme sasl; add ${SASL_LINE}`;
      settings.findings.error('MISSING_KEY', required, 'authProvider.N', text);
    }
    return { enabled: true, schemes: ['sasl'] };
  }
  const enabled = settings.value('enforce.auth.enabled');
  const schemes = settings.value('enforce.auth.schemes');
  const place = settings.get('enforce.auth.schemes') ?? settings.get('enforce.auth.enabled');
  if (!enabled || place === undefined) return { enabled, schemes };
  if (schemes.length === 0) {
    const text =
      'enforce.auth.schemes is missing; add enforce.auth.schemes=digest, or disable enforce.auth.enabled';
    settings.findings.error('MISSING_KEY', place, 'enforce.auth.schemes', text);
  }
  for (const scheme of schemes) {
    if (available.includes(scheme)) continue;
    const remedy = scheme === 'sasl' ? `add ${SASL_LINE}` : `choose from ${available.join(', ')}`;
    const text = `enforce.auth.schemes names ${scheme}, which is not available; ${remedy}`;
    settings.findings.error('CONFLICT', place, 'enforce.auth.schemes', text);
  }
  return { enabled, schemes };
}
