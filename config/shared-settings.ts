import { createHash } from 'node:crypto';
import { isWildcard } from '../protocol/election-handshake.ts';
import type { Config, HttpAddress, HttpConfig, PeerTls, TlsConfig } from './config-type.ts';
import { HIDDEN } from './given-settings.ts';
import { DIGEST_ALGORITHMS } from './keys/keys-security.ts';

/** A setting that must be equal on all members of an ensemble. */
export type SharedSetting = {
  /** Key in zoo.cfg. */
  readonly key: string;
  /**
   * Whether a difference changes what happens to data, to sessions or to rights. Other differences
   * are only reported.
   */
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
export type SettingValues = Readonly<Record<string, string>>;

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

type Row = readonly [key: string, omitted: string | null, read: (config: Config) => unknown];

const CRITICAL: readonly Row[] = [
  // Sessions expire, and leaders are replaced, by the ticks of different servers.
  ['tickTime', null, (it) => it.tickTimeMs],
  ['syncLimit', null, (it) => it.ensemble?.syncLimitTicks],
  ['reconfigEnabled', 'false', (it) => it.reconfigEnabled],
  // The leader decides by these which writes succeed, and which znodes are deleted.
  ['extendedTypesEnabled', 'false', (it) => it.extendedTypesEnabled],
  ['emulate353TTLNodes', 'false', (it) => it.emulate353TtlNodes],
  ['znode.container.maxNeverUsedIntervalMs', '0', (it) => it.container.maxNeverUsedMs ?? 0],
  ['enforceQuota', 'false', (it) => it.enforceQuota],
  ['jute.maxbuffer', '1048575', (it) => it.juteMaxBufferBytes],
  ['localSessionsEnabled', 'false', (it) => it.localSessionsEnabled],
  ['localSessionsUpgradingEnabled', 'false', (it) => it.localSessionsUpgradingEnabled],
  // One member without it takes the feature flags from ClickHouse on all.
  ['clickhouse.enabled', 'false', (it) => it.keeper !== null],
  // A client has the same permissions on every member only if these are equal.
  ['skipACL', 'no', (it) => (it.skipAcl ? 'yes' : 'no')],
  ['DigestAuthenticationProvider.enabled', 'true', (it) => it.digestAuthEnabled],
  ['DigestAuthenticationProvider.digestAlg', 'SHA1', (it) => javaNameOf(it.digestAlg)],
  ['enforce.auth.enabled', 'false', (it) => it.enforceAuth.enabled],
  [
    'enforce.auth.schemes',
    '',
    (it) => (it.enforceAuth.enabled ? listOf(it.enforceAuth.schemes) : ''),
  ],
  ['letAnySaslUserDoX', '', (it) => it.sasl.anyUserId],
  ['kerberos.removeHostFromPrincipal', 'false', (it) => it.sasl.names.removesHost],
  ['kerberos.removeRealmFromPrincipal', 'false', (it) => it.sasl.names.removesRealm],
  ['ensembleAuthName', '', (it) => listOf(it.ensembleNames)],
];

const SECRET: readonly Row[] = [
  [SUPER_DIGEST, '', (it) => it.superDigest],
  ['X509AuthenticationProvider.superUser', '', (it) => it.superCertificate],
  ['superUser', '', (it) => listOf(it.sasl.superUsers)],
  ['SASLAuthenticationProvider.superPassword', '', (it) => it.sasl.superPassword],
];

const MINOR: readonly Row[] = [
  ['initLimit', null, (it) => it.ensemble?.initLimitTicks],
  ['minSessionTimeout', '-1', (it) => unless(it.minSessionTimeoutMs, 2 * it.tickTimeMs, '-1')],
  ['maxSessionTimeout', '-1', (it) => unless(it.maxSessionTimeoutMs, 20 * it.tickTimeMs, '-1')],
  ['standaloneEnabled', 'true', (it) => it.ensemble?.standaloneEnabled],
  ['witness', '', (it) => listOf(it.ensemble?.witnesses ?? [])],
  ['observerMasterPort', '0', (it) => it.ensemble?.observerMasterPort ?? 0],
  ['digest.enabled', 'true', (it) => it.digestEnabled],
  ['closeSessionTxn.enabled', 'true', (it) => it.closeSessionTxnEnabled],
  ['maxChildrenReplyBytes', '', (it) => it.maxChildrenReplyBytes],
  [
    'jute.maxbuffer.extrasize',
    '',
    (it) => unless(it.juteMaxBufferExtraBytes, Math.max(1024, it.juteMaxBufferBytes), ''),
  ],
];

const SCHEMES: Row = [
  'authProvider.N',
  '',
  (it) =>
    listOf(
      it.authProviders.flatMap(({ scheme }) =>
        scheme === 'sasl' || scheme === 'x509' ? scheme : [],
      ),
    ),
];

/** The rules can be longer than all that a member may tell about itself. */
const NAME_RULES: Row = [
  'security.auth_to_local',
  'DEFAULT',
  (it) => {
    const rules = it.sasl.names.rules.text.trim().replace(/\s*(?=RULE:|DEFAULT)/g, '');
    if (rules === 'DEFAULT') return rules;
    return `rules with the hash ${createHash('sha256').update(rules).digest('hex').slice(0, 8)}`;
  },
];

/*
 * The following rows decide what is open to whom. One that returns undefined does not apply to a
 * server, so that a feature that is switched off is one difference and not many.
 */
const OPEN_TO_CLIENTS: readonly Row[] = [
  ['4lw.commands.whitelist', '', (it) => (it.hasWordWhitelist ? listOf(it.fourLetterWords) : '')],
  ['apacheSessionPasswords', 'false', (it) => it.keepsApachePasswords],
  ['allowSaslFailedClients', 'false', (it) => it.sasl.keepsFailedClients],
  ['http.enabled', 'true', (it) => it.http !== null],
  ['http.history', 'true', (it) => it.http?.hasHistory],
  ['http.console', 'true', ({ http }) => (http ? CONSOLE_VALUES[http.console] : undefined)],
  ['http.anonymous', 'false', (it) => it.http?.isAnonymous],
  ['http.ipAcls', 'false', (it) => it.http?.hasIpAcls],
  ['history.retainHours', '24', (it) => it.http?.openHistoryHours],
  ['history.authors', 'true', (it) => it.recordsAuthors],
  ['IPAuthenticationProvider.usexforwardedfor', 'false', (it) => it.http?.trustsForwardedFor],
  [
    'admin.enableServer',
    'true',
    ({ http }) =>
      http ? http.adminRestriction?.setting !== 'admin.enableServer=false' : undefined,
  ],
  ['admin.snapshot.enabled', 'true', (it) => it.http?.snapshotEnabled],
  ['admin.restore.enabled', 'true', (it) => it.http?.restoreEnabled],
];

const CONSOLE_VALUES = { on: 'true', readOnly: 'readOnly', off: 'false' } as const;

/** Names, addresses, ports and paths can differ between machines, so only their effect counts. */
const PORTS_FOR_CLIENTS: readonly Row[] = [
  ['clientPort', 'open', (it) => (it.clientPort < 0 ? 'closed' : 'open')],
  ['ssl.clientAuth', 'need', (it) => it.clientTls?.clientAuth],
  ['ssl.clientHostnameVerification', 'false', (it) => it.clientTls?.checksAddresses],
  ...trustRows('ssl.', (it) => it.clientTls, 'false'),
  [
    'http.allowedHosts',
    'limited',
    ofHttp((it) => (it.allowedHosts.includes('*') ? '*' : 'limited')),
  ],
  ['http.tokenFile', '', ofHttp((it) => (it.tokenFile === null ? '' : HIDDEN))],
  ['admin.serverAddress', '', ofHttp((it) => reachOf(it.admin))],
  ['admin.forceHttps', 'false', ofHttp((it) => it.adminTls?.acceptsPlainText === false)],
  ['admin.needClientAuth', 'false', ofHttp((it) => it.adminTls?.clientAuth === 'need')],
  [
    EXPLICIT_BACKUPS,
    '',
    ({ http }) => {
      if (!http?.snapshotEnabled || http.adminRestriction === null) return undefined;
      return http.isSnapshotKeySet ? HIDDEN : '';
    },
  ],
  ['metricsProvider.httpHost', '', ofHttp((it) => reachOf(it.metrics))],
  ['readonlymode.enabled', 'false', (it) => it.readOnlyModeEnabled],
];

const PORTS_FOR_MEMBERS: readonly Row[] = [
  ['sslQuorum', 'false', (it) => it.ensemble?.tls?.dialsTls === true],
  ['portUnification', 'false', (it) => it.ensemble?.tls?.acceptsPlainText],
  ['ssl.quorum.clientAuth', 'need', (it) => it.ensemble?.tls?.clientAuth],
  ['ssl.quorum.hostnameVerification', 'true', (it) => it.ensemble?.tls?.checksNames],
  [
    'ssl.quorum.clientHostnameVerification',
    '',
    (it) => (withNames(it)?.acceptsOwnIssuer ? '' : withNames(it)?.checksAddresses),
  ],
  ['ssl.quorum.allowAnyMemberAddress', 'false', (it) => withNames(it)?.acceptsAnyMember],
  ['fips-mode', 'true', (it) => withNames(it)?.followsHttps],
  ...trustRows('ssl.quorum.', (it) => it.ensemble?.tls, 'true'),
  ['quorum.auth.serverRequireSasl', 'false', (it) => it.ensemble?.sasl?.isRequired === true],
];

/** Keys whose files are compared by what they revoke. Only a running server has their values. */
export const REVOCATION_KEYS = {
  client: 'ssl.crl.location',
  quorum: 'ssl.quorum.crl.location',
} as const;

/** The settings that the members of an ensemble compare, and that a new member receives. */
export const SHARED_SETTINGS: readonly SharedSetting[] = [
  ...CRITICAL.map((row) => settingOf(row, { isCritical: true, form: 'plain' })),
  ...SECRET.map((row) => settingOf(row, { isCritical: true, form: 'secret' })),
  ...[SCHEMES, NAME_RULES].map((row) => settingOf(row, { isCritical: true, form: 'summary' })),
  ...MINOR.map((row) => settingOf(row, { isCritical: false, form: 'plain' })),
  ...OPEN_TO_CLIENTS.map((row) => accessSettingOf(unlessWitness(row), 'plain')),
  ...PORTS_FOR_CLIENTS.map((row) => accessSettingOf(unlessWitness(row), 'summary')),
  ...PORTS_FOR_MEMBERS.map((row) => accessSettingOf(row, 'summary')),
  ...Object.values(REVOCATION_KEYS).map((key) =>
    accessSettingOf([key, '', () => undefined], 'summary'),
  ),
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

function settingOf(
  [key, omitted, read]: Row,
  facts: Pick<SharedSetting, 'isCritical' | 'form'>,
): SharedSetting {
  return { key, omitted, ...facts, read: (config) => String(read(config) ?? '') };
}

function accessSettingOf([key, omitted, read]: Row, form: SharedSetting['form']): SharedSetting {
  return { key, omitted, isCritical: false, form, read: (it) => read(it)?.toString() ?? null };
}

/** A witness has neither data nor clients. */
function unlessWitness([key, omitted, read]: Row): Row {
  const isWitness = ({ ensemble, serverId }: Config): boolean =>
    [...(ensemble?.witnesses ?? [])].some((id) => id === serverId);
  return [key, omitted, (it) => (isWitness(it) ? undefined : read(it))];
}

/** @param lookUpDefault default of `allowReverseDnsLookup` */
function trustRows(
  prefix: string,
  tlsOf: (config: Config) => TlsConfig | null | undefined,
  lookUpDefault: string,
): readonly Row[] {
  const of = (read: (tls: TlsConfig) => boolean) => (config: Config) => {
    const tls = tlsOf(config);
    return tls ? read(tls) : undefined;
  };
  return [
    [`${prefix}allowReverseDnsLookup`, lookUpDefault, of((it) => it.looksUpNames)],
    [`${prefix}allowSha1`, 'false', of((it) => it.settings.allowSha1 === true)],
    [`${prefix}crl`, 'false', of((it) => it.settings.revocation?.fetches === true)],
  ];
}

function withNames({ ensemble }: Config): PeerTls | undefined {
  return ensemble?.tls?.checksNames === true ? ensemble.tls : undefined;
}

function ofHttp(read: (http: HttpConfig) => unknown): Row[2] {
  return ({ http }) => (http === null ? undefined : read(http));
}

function reachOf(address: HttpAddress | null): string {
  if (address === null) return '';
  return address.host === null || isWildcard(address.host) ? 'every address' : 'one address';
}

function listOf(items: Iterable<string | number>): string {
  return [...new Set(items)].sort().join();
}

function unless(value: number, usual: number, instead: string): string {
  return value === usual ? instead : `${value}`;
}

/** Returns the first name in zoo.cfg of a hash that Node.js knows as `name`. */
function javaNameOf(name: string): string {
  return [...DIGEST_ALGORITHMS].find(([, node]) => node === name)?.[0] ?? name;
}
