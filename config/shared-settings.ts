import assert from 'node:assert';
import { createHash } from 'node:crypto';
import { isWildcard } from '../protocol/election-handshake.ts';
import type { Config, HttpAddress, HttpConfig, PeerTls, TlsConfig } from './config-type.ts';
import { HIDDEN } from './given-settings.ts';
import { KEYS, type KeyName, type KnownKey } from './keys/keys.ts';
import type { TlsPrefix } from './keys/keys-tls.ts';
import { sortedList } from './keys/value-types.ts';
import { isWitness } from './read-witnesses.ts';

/** A setting that must be equal on all members of an ensemble. */
export type SharedSetting = {
  /** Key in zoo.cfg. */
  readonly key: SharedName;
  /** See the column `shared` of a key. */
  readonly isCritical: boolean;
  /**
   * `plain`: the value can be written to a zoo.cfg. `secret`: only whether it is set leaves the
   * server. `summary`: it stands for several lines, or for a file.
   */
  readonly form: 'plain' | 'secret' | 'summary';
  /** Value that needs no line in zoo.cfg; null if the line is always written. */
  readonly omitted: string | null;
  /** Returns the effective value; empty if the key is not set, null if it does not apply. */
  readonly read: (config: Config) => string | null;
};

/** Values of shared settings by key. Servers of other releases can know more or fewer keys. */
export type SettingValues = Readonly<Partial<Record<SharedName, string>>>;

/** A key with two values. Secrets are `HIDDEN`, or empty if they are not set. */
export type SettingDifference = {
  readonly key: string;
  readonly value: string;
  /** Value on the server with which it is compared. */
  readonly expected: string;
};

export const SUPER_DIGEST = 'DigestAuthenticationProvider.superDigest';

/**
 * Only an explicit key allows backups where the AdminServer is restricted; its default does not.
 */
const EXPLICIT_BACKUPS = 'admin.snapshot.enabled=true';

/** The names under which members exchange their settings. */
export type SharedName = KeyName | typeof EXPLICIT_BACKUPS;

/**
 * Returns the effective value of a key. Undefined means that the key does not apply to this server,
 * so that a feature that is switched off is one difference and not many.
 */
type Reader = (config: Config) => string | number | boolean | undefined;
type Readers = Readonly<Partial<Record<KeyName, Reader>>>;

/** Values of the shared keys that have no `field`, and those that a standalone server tells. */
const DERIVED: Readers = {
  initLimit: (it) => it.ensemble?.initLimitTicks ?? '',
  syncLimit: (it) => it.ensemble?.syncLimitTicks ?? '',
  standaloneEnabled: (it) => it.ensemble?.standaloneEnabled ?? '',
  witness: (it) => sortedList(it.ensemble?.witnesses ?? []),
  observerMasterPort: (it) => it.ensemble?.observerMasterPort ?? 0,
  minSessionTimeout: (it) => unless(it.minSessionTimeoutMs, 2 * it.tickTimeMs, '-1'),
  maxSessionTimeout: (it) => unless(it.maxSessionTimeoutMs, 20 * it.tickTimeMs, '-1'),
  'jute.maxbuffer.extrasize': (it) =>
    unless(it.juteMaxBufferExtraBytes, Math.max(1024, it.juteMaxBufferBytes), ''),
  extendedTypesEnabled: (it) => it.extendedTypesEnabled,
  'clickhouse.enabled': (it) => it.keeper !== null,
  'enforce.auth.enabled': (it) => it.enforceAuth.enabled,
  'enforce.auth.schemes': ({ enforceAuth: it }) => (it.enabled ? sortedList(it.schemes) : ''),
  superUser: (it) => sortedList(it.sasl.superUsers),
  'kerberos.removeHostFromPrincipal': (it) => it.sasl.names.removesHost,
  'kerberos.removeRealmFromPrincipal': (it) => it.sasl.names.removesRealm,
  '4lw.commands.whitelist': (it) => (it.hasWordWhitelist ? sortedList(it.fourLetterWords) : ''),
  'http.enabled': (it) => it.http !== null,
  'admin.enableServer': ofHttp((it) => it.adminRestriction?.setting !== 'admin.enableServer=false'),
};

/**
 * Values that a new member cannot copy to its zoo.cfg. Names, addresses, ports and paths can differ
 * between machines, so only their effect counts.
 */
const SUMMARIES: Readers = {
  'authProvider.N': ({ authProviders }) =>
    ['sasl', 'x509'].filter((name) => authProviders.some((it) => it.scheme === name)).join(),
  // The rules can be longer than all that a member may tell about itself.
  'security.auth_to_local': (it) => {
    const rules = it.sasl.names.rules.text.trim().replace(/\s*(?=RULE:|DEFAULT)/g, '');
    if (rules === 'DEFAULT') return rules;
    return `rules with the hash ${createHash('sha256').update(rules).digest('hex').slice(0, 8)}`;
  },
  clientPort: (it) => (it.clientPort < 0 ? 'closed' : 'open'),
  'readonlymode.enabled': (it) => it.readOnlyModeEnabled,
  'http.allowedHosts': ofHttp((it) => (it.allowedHosts.includes('*') ? '*' : 'limited')),
  'http.tokenFile': ofHttp((it) => (it.tokenFile === null ? '' : HIDDEN)),
  'admin.serverAddress': ofHttp((it) => reachOf(it.admin)),
  'admin.forceHttps': ofHttp((it) => it.adminTls?.acceptsPlainText === false),
  'admin.needClientAuth': ofHttp((it) => it.adminTls?.clientAuth === 'need'),
  'metricsProvider.httpHost': ofHttp((it) => reachOf(it.metrics)),
  ...tlsSummaries('ssl.', (it) => it.clientTls),
  'ssl.clientHostnameVerification': (it) => it.clientTls?.checksAddresses,
  sslQuorum: (it) => it.ensemble?.tls?.dialsTls === true,
  portUnification: (it) => it.ensemble?.tls?.acceptsPlainText,
  ...tlsSummaries('ssl.quorum.', (it) => it.ensemble?.tls),
  'ssl.quorum.hostnameVerification': (it) => it.ensemble?.tls?.checksNames,
  'ssl.quorum.clientHostnameVerification': (it) =>
    withNames(it)?.acceptsOwnIssuer ? '' : withNames(it)?.checksAddresses,
  'ssl.quorum.allowAnyMemberAddress': (it) => withNames(it)?.acceptsAnyMember,
  'fips-mode': (it) => withNames(it)?.followsHttps,
  'quorum.auth.serverRequireSasl': (it) => it.ensemble?.sasl?.isRequired === true,
};

/** Values of `omitted` that are not the default of their key. */
const OMITTED: Readonly<Partial<Record<KeyName, string | null>>> = {
  tickTime: null,
  initLimit: null,
  syncLimit: null,
  clientPort: 'open',
  'http.allowedHosts': 'limited',
  'admin.serverAddress': '',
  'metricsProvider.httpHost': '',
  'ssl.quorum.clientHostnameVerification': '',
};

/** Keys whose files are compared by what they revoke. Only a running server has their values. */
export const REVOCATION_KEYS = {
  client: 'ssl.crl.location',
  quorum: 'ssl.quorum.crl.location',
} as const satisfies Record<string, KeyName>;

/** The settings that the members of an ensemble compare, and that a new member receives. */
export const SHARED_SETTINGS: readonly SharedSetting[] = [
  ...['critical', 'secret', 'minor', 'access'].flatMap((kind) =>
    KEYS.filter(({ shared }) => shared === kind).map(settingOf),
  ),
  {
    key: EXPLICIT_BACKUPS,
    isCritical: false,
    form: 'summary',
    omitted: '',
    read: (config) => {
      const { http } = config;
      if (isWitness(config) || !http?.snapshotEnabled || !http.adminRestriction) return null;
      return http.isSnapshotKeySet ? HIDDEN : '';
    },
  },
];

/** Returns the shared settings of a server. A secret that is set is `HIDDEN`. */
export function sharedSettingsOf(config: Config): SettingValues {
  return Object.fromEntries(
    SHARED_SETTINGS.flatMap(({ key, form, read }) => {
      const value = read(config);
      const shown = form === 'secret' && value !== '' ? HIDDEN : value;
      return shown === null ? [] : [[key, shown]];
    }),
  );
}

/** Returns the keys that both servers know, and for which they have different values. */
export function compareSettings(
  values: SettingValues,
  expectedValues: SettingValues,
): readonly SettingDifference[] {
  return SHARED_SETTINGS.flatMap(({ key }) => {
    const [value, expected] = [values[key], expectedValues[key]];
    if (value === undefined || expected === undefined || value === expected) return [];
    return [{ key, value, expected }];
  });
}

/** Returns whether a server that differs in this key must not become a member. */
export function isCriticalSetting(key: string): boolean {
  return SHARED_SETTINGS.some((it) => it.key === key && it.isCritical);
}

function settingOf(row: KnownKey): SharedSetting {
  const { name: key, shared, type } = row;
  const { [key]: omitted = row.write(row.read(type.default)) } = OMITTED;
  const read = SUMMARIES[key] ?? DERIVED[key] ?? fieldReader(row);
  return {
    key,
    isCritical: shared === 'critical' || shared === 'secret',
    form: shared === 'secret' ? 'secret' : key in SUMMARIES ? 'summary' : 'plain',
    omitted,
    read: (it) => (shared === 'access' && isWitness(it) ? null : (read(it)?.toString() ?? null)),
  };
}

function fieldReader({ name, field, write }: KnownKey): Reader {
  assert(field !== undefined, `${name} is shared, so it needs a field or a line in DERIVED`);
  const path = field.split('.');
  return (config) => {
    const value = path.reduce<unknown>((part, step) => Object(part)[step], config);
    return value === undefined ? undefined : write(value);
  };
}

/** Returns the summaries of the keys that exist for clients and for peers. */
function tlsSummaries(
  prefix: TlsPrefix,
  tlsOf: (it: Config) => TlsConfig | null | undefined,
): Readers {
  const of =
    (read: (tls: TlsConfig) => string | boolean): Reader =>
    (config) => {
      const tls = tlsOf(config);
      return tls ? read(tls) : undefined;
    };
  const readers: readonly (readonly [KeyName, Reader])[] = [
    [`${prefix}clientAuth`, of((it) => it.clientAuth)],
    [`${prefix}allowReverseDnsLookup`, of((it) => it.looksUpNames)],
    [`${prefix}allowSha1`, of((it) => it.settings.allowSha1 === true)],
    [`${prefix}crl`, of((it) => it.settings.revocation?.fetches === true)],
    // See `REVOCATION_KEYS`.
    [`${prefix}crl.location`, () => undefined],
  ];
  return Object.fromEntries(readers);
}

function withNames({ ensemble }: Config): PeerTls | undefined {
  return ensemble?.tls?.checksNames === true ? ensemble.tls : undefined;
}

function ofHttp(read: (http: HttpConfig) => string | boolean): Reader {
  return ({ http }) => (http === null ? undefined : read(http));
}

function reachOf(address: HttpAddress | null): string {
  if (address === null) return '';
  return address.host === null || isWildcard(address.host) ? 'every address' : 'one address';
}

function unless(value: number, usual: number, instead: string): string {
  return value === usual ? instead : `${value}`;
}
