import { DEFAULT_SUITES } from '../../security/tls/cipher-suites.ts';
import type { TlsSettings, TlsVersion } from '../../security/tls/tls-settings.ts';
import type { Findings } from '../config-error.ts';
import { type TlsPrefix, UNSUPPORTED_JVM_LIMITS } from '../keys/keys-tls.ts';
import { namesIn } from '../keys/value-types.ts';
import type { Setting } from '../setting.ts';
import type { Settings } from '../settings.ts';

const VERSIONS: readonly TlsVersion[] = ['TLSv1.2', 'TLSv1.3'];
/** Names that Java accepts in a list of versions, and disables. */
const OBSOLETE_VERSIONS: readonly string[] = ['SSLv2Hello', 'SSLv3', 'TLSv1', 'TLSv1.1'];

/** Names of groups in OpenSSL by those in Java. */
const GROUPS: ReadonlyMap<string, string> = new Map([
  ['x25519', 'X25519'],
  ['x448', 'X448'],
  ['secp256r1', 'P-256'],
  ['secp384r1', 'P-384'],
  ['secp521r1', 'P-521'],
  ...[2048, 3072, 4096, 6144, 8192].map((bits) => [`ffdhe${bits}`, `ffdhe${bits}`] as const),
]);

/** Reads the versions, cipher suites, groups and digests that TLS may use. */
export function readAlgorithms(
  prefix: TlsPrefix,
  settings: Settings,
  findings: Findings,
): Pick<TlsSettings, 'minVersion' | 'maxVersion' | 'cipherSuites' | 'groups' | 'allowSha1'> {
  for (const name of UNSUPPORTED_JVM_LIMITS.filter((each) => settings.value(each) !== null)) {
    const text = `${name} can restrict TLS in Java, but has no effect here; remove it, and set ${prefix}enabledProtocols and ${prefix}ciphersuites as needed`;
    findings.error('NOT_IN_THIS_RELEASE', settings.get(name)!, name, text);
  }
  const versions = readVersions(prefix, settings, findings);
  const groupFlag = settings.get('jdk.tls.namedGroups');
  const groups = limit([...GROUPS.keys()], groupFlag, findings);
  return {
    minVersion: versions[0]!,
    maxVersion: versions.at(-1)!,
    cipherSuites: readSuites(prefix, settings, findings),
    ...(listOf(groupFlag).length > 0 && { groups: groups.map((name) => GROUPS.get(name)!) }),
    ...(settings.value(`${prefix}allowSha1`) && { allowSha1: true }),
  };
}

/** Returns null for the default suites. */
function readSuites(
  prefix: TlsPrefix,
  settings: Settings,
  findings: Findings,
): readonly string[] | null {
  const suites = listOf(settings.get(`${prefix}ciphersuites`));
  if (suites.length > 0) return suites;
  const flags = jvmLimits(prefix, 'cipherSuites', settings);
  if (flags.length === 0) return null;
  return flags.reduce((left, flag) => limit(left, flag, findings), DEFAULT_SUITES);
}

/** Returns the permitted versions of TLS, oldest first. */
function readVersions(
  prefix: TlsPrefix,
  settings: Settings,
  findings: Findings,
): readonly TlsVersion[] {
  const enabled = settings.get(`${prefix}enabledProtocols`);
  if (enabled !== undefined && listOf(enabled).length > 0) return versionsIn(enabled, findings);
  const protocol = settings.get(`${prefix}protocol`);
  let versions = VERSIONS;
  if (protocol !== undefined && !/^(TLS)?$/.test(protocol.text.trim())) {
    const named = versionsIn(protocol, findings);
    // Apache ZooKeeper also permits older versions for peers. deviates: for clients, 3.9.7 ignores
    // the key, while 3.9.5 permits only this version.
    versions = prefix === 'ssl.' ? named : VERSIONS.filter((version) => version <= named.at(-1)!);
  }
  const flags = jvmLimits(prefix, 'protocols', settings);
  return flags.reduce((left, flag) => limit(left, flag, findings), versions);
}

function versionsIn(setting: Setting, findings: Findings): readonly TlsVersion[] {
  const { name } = setting;
  const given = listOf(setting);
  const versions = VERSIONS.filter((version) => given.includes(version));
  const others = given.filter((each) => !(versions as readonly string[]).includes(each));
  const unknown = others.filter((each) => !OBSOLETE_VERSIONS.includes(each));
  if (unknown.length > 0 || versions.length === 0) {
    const text = `${name} names ${(unknown.length > 0 ? unknown : others).join(', ')}; choose from ${VERSIONS.join(', ')}`;
    findings.error('BAD_VALUE', setting, name, text);
    return VERSIONS;
  }
  if (others.length > 0) {
    const text = `${name} names ${others.join(', ')} without effect, as in current releases of Java; keep only ${versions.join(', ')}`;
    findings.warn('AS_APACHE', setting, name, text);
  }
  return versions;
}

/** Returns the flags of the JVM that limit a default. Between peers, a server is a client, too. */
function jvmLimits(
  prefix: TlsPrefix,
  what: 'protocols' | 'cipherSuites',
  settings: Settings,
): readonly Setting[] {
  const sides = prefix === 'ssl.' ? (['server'] as const) : (['server', 'client'] as const);
  return sides.flatMap((side) => settings.get(`jdk.tls.${side}.${what}`) ?? []);
}

/** Returns those of `names` that a flag lists; all if it lists nothing. Reports if none remains. */
function limit<Name extends string>(
  names: readonly Name[],
  flag: Setting | undefined,
  findings: Findings,
): readonly Name[] {
  // Java removes quotes around the value.
  const listed = listOf(flag).map((name) => name.replaceAll('"', '').toLowerCase());
  if (flag === undefined || listed.length === 0) return names;
  const left = names.filter((name) => listed.includes(name.toLowerCase()));
  if (left.length > 0) return left;
  const text = `${flag.name}=${flag.text} leaves nothing that TLS can use; add one of ${names.join(', ')}`;
  findings.error('BAD_VALUE', flag, flag.name, text);
  return names;
}

function listOf(setting: Setting | undefined): readonly string[] {
  return namesIn(setting?.text ?? '');
}
