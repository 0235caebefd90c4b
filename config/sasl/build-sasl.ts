import type { SourceLocation } from '../config-error.ts';
import type { EnforceAuthConfig, KerberosNames, Krb5Source, SaslConfig } from '../config-type.ts';
import type { KeyName } from '../keys/keys.ts';
import type { Settings } from '../settings.ts';

/** Key that names the file with the users of SASL. */
export const JAAS_FILE = 'java.security.auth.login.config';
/** Key that names the krb5.conf. */
export const KRB5_FILE = 'java.security.krb5.conf';
/** Key with the rules for short names. */
export const NAME_RULES = 'security.auth_to_local';
/** Key that lets a server start although clients cannot authenticate. */
export const IGNORE_UNUSABLE = 'sasl.ignoreUnusableConfig';
/** Section of the JAAS file for clients, unless `sasl.serverconfig` names another. */
export const DEFAULT_SECTION = 'Server';

/**
 * Reads how clients authenticate by SASL. `withSaslUsers` adds the users or the keys.
 *
 * @param enforced what clients must present
 * @param isMember whether the server belongs to an ensemble
 */
export function readSasl(
  settings: Settings,
  { enforced, isMember }: { readonly enforced: EnforceAuthConfig; readonly isMember: boolean },
): SaslConfig {
  const setting = settings.get(JAAS_FILE);
  const path = settings.value(JAAS_FILE);
  const { schemes } = enforced;
  const isRequired =
    enforced.enabled && schemes.length > 0 && schemes.every((scheme) => scheme === 'sasl');
  if (isRequired && path === null) {
    const cause =
      settings.get('sessionRequireClientSASLAuth') ?? settings.get('enforce.auth.schemes')!;
    const text = `${cause.name}=${cause.text}: no client could authenticate, because ${JAAS_FILE} is missing`;
    const remedy = `add ${JAAS_FILE}=<file with the section Server>`;
    // deviates: a member does not start, so that its clients stay with the others. The clients of a
    // standalone server have no other one, and are told the reason.
    if (isMember) settings.missing(JAAS_FILE, cause, text, remedy);
    else
      settings.findings.warn(
        'DISABLED',
        cause,
        JAAS_FILE,
        `${text}; all requests are rejected; ${remedy}`,
      );
  }
  const superUsers = [
    settings.value('superUser'),
    ...settings.family('superUser.N').map(({ text }) => text),
  ];
  return {
    ...settings.fields('sasl.'),
    jaas:
      setting === undefined || path === null
        ? null
        : {
            source: setting.source,
            line: setting.line,
            path: pathOf(path),
            section: settings.value('sasl.serverconfig'),
            isRequired,
            mayBeUnusable: !isRequired && settings.value(IGNORE_UNUSABLE),
          },
    users: null,
    kerberos: null,
    krb5: readKrb5Source(settings),
    names: readKerberosNames(settings),
    superUsers: new Set(superUsers.filter((user): user is string => user !== null && user !== '')),
  };
}

function readKrb5Source(settings: Settings): Krb5Source {
  const path = settings.value(KRB5_FILE);
  // Java separates KDCs by colons; a number after a colon is a port.
  const kdcs = settings
    .value('java.security.krb5.kdc')
    ?.match(/(?:\[.*?\]|[^\s:,]+)(?::\d+(?![^\s:,]))?/g);
  return {
    file: path === null ? null : { ...placeOf(settings, KRB5_FILE), path },
    realm: settings.value('java.security.krb5.realm'),
    kdcs: [...(kdcs ?? [])],
    needsDefaultRealm: settings.value('requireKerberosConfig'),
  };
}

function readKerberosNames(settings: Settings): KerberosNames {
  // Apache ZooKeeper compares with "true", and the ids must be the same on all servers.
  const isOn = (key: KeyName): boolean => {
    const setting = settings.get(key);
    if (setting === undefined || !settings.value(key)) return false;
    if (setting.text === 'true') return true;
    const text = `${key}=${setting.text} counts as false, as in Apache ZooKeeper`;
    const remedy = 'write false to retain the ids of clients, or true to shorten them';
    settings.warn('AS_APACHE', key, `${text}; ${remedy}`);
    return false;
  };
  // An empty value means no rules, and not the default ones.
  const rules = settings.get(NAME_RULES)?.text ?? settings.value(NAME_RULES);
  return {
    rules: { ...placeOf(settings, NAME_RULES), text: rules },
    removesHost: isOn('kerberos.removeHostFromPrincipal'),
    removesRealm: isOn('kerberos.removeRealmFromPrincipal'),
  };
}

function placeOf(settings: Settings, key: KeyName): SourceLocation {
  const { source = null, line = null } = settings.get(key) ?? {};
  return { source, line };
}

/** Returns the path in a value for Java: `path`, `=path` (no other file counts), or a URL. */
function pathOf(value: string): string {
  return value.replace(/^=/, '').replace(/^file:(?:\/\/(?=\/))?/, '');
}
