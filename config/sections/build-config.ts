import type { QuorumConfig } from '../../election/membership/quorum-config.ts';
import { listenHost } from '../../election/membership/server-line.ts';
import { nearestName } from '../../lib/nearest-name.ts';
import { validatePath } from '../../protocol/path.ts';
import { incomingTrustStore } from '../../security/tls/tls-settings.ts';
import { type ChosenMembers, chooseMembers, type MemberSources } from '../choose-members.ts';
import { Findings } from '../config-error.ts';
import type {
  AdminRestriction,
  AdminTls,
  AuditConfig,
  Config,
  ConnectionThrottleConfig,
  EnsembleConfig,
  HttpConfig,
  KeeperConfig,
} from '../config-type.ts';
import { FOUR_LETTER_WORDS, wordsAllowed } from '../four-letter-words.ts';
import type { GivenSetting } from '../given-settings.ts';
import type { KeyName } from '../keys/keys.ts';
import { UNKNOWN_PORT } from '../myid.ts';
import type { Members } from '../read-members.ts';
import { readWitnesses } from '../read-witnesses.ts';
import { readPeerSasl } from '../sasl/peer-sasl.ts';
import { withSecurePort } from '../secure-port.ts';
import type { Settings } from '../settings.ts';
import { readAccess } from './build-access.ts';
import { readClientTls, readPeerTls, readStandbyTls, readTlsSettings } from './build-tls.ts';

/** Sources of a Config. */
export type ConfigSources = MemberSources & {
  readonly settings: Settings;
  readonly given: readonly GivenSetting[];
};

const INT_MAX = 0x7fff_ffff;
/** Enough for a block of a KeeperMap, 65,409 rows, with values of 4 KB. */
const KEEPER_RESPONSE_BYTES = 256 << 20;

const AUTOPURGE_KEYS: readonly KeyName[] = [
  'autopurge.snapRetainCount',
  'autopurge.purgeInterval',
  'autopurge.retainSizeInKb',
];

/** Keys whose presence shows that somebody wants the port of the AdminServer. */
const ADMIN_KEYS = ['admin.enableServer', 'admin.serverPort', 'admin.serverAddress'] as const;
/** Keys that ask for TLS on it. */
const TLS_KEYS = ['admin.forceHttps', 'admin.portUnification', 'admin.needClientAuth'] as const;

const EVERY_IPV6_ADDRESS = /^\[?[0:]*:[0:]*\]?$/;

const CLOSED: AdminPort = { admin: null, adminTls: null };

/** `*`, a host name with or without a dot before it, or an IPv6 address. */
export const ALLOWED_HOST: RegExp = /^(\*|\.?[\w-]+(\.[\w-]+)*|[\da-f]*:[\da-f]*:[\da-f:.]*)$/i;

/** Apache ZooKeeper's own classes, whose lines Okapi writes. */
const OWN_CLASS = /^org\.apache\.zookeeper\.audit\.(Slf4j|Log4j)AuditLogger$/;

/** Builds a Config from the settings. If their `findings` then has errors, the result is invalid. */
export function buildConfig(sources: ConfigSources): Config {
  const { file, settings, given } = sources;
  const members = chooseMembers(sources, settings);
  const { servers, quorum } = members;
  const timeouts = readSessionTimeouts(settings);
  if (quorum === null) readWitnesses(null, settings);
  const hasTlsLines = servers.some(({ secureClient }) => secureClient !== undefined);
  const config: Config = {
    file,
    given,
    ...settings.fields(''),
    container: settings.fields('container.'),
    requestThrottle: settings.fields('requestThrottle.'),
    ...readDirectories(settings),
    ...readListener(file, settings, { ...members, hasTlsLines }),
    ...readLimits(settings),
    ...readAccess(settings, { isMember: quorum !== null, hasTlsLines }),
    ...timeouts,
    serverId: null,
    servers,
    peerType: settings.has('peerType') ? settings.value('peerType') : null,
    ensemble: quorum === null ? null : readEnsemble({ ...members, quorum }, settings),
    fourLetterWords: readFourLetterWords(settings),
    hasWordWhitelist: settings.has('4lw.commands.whitelist'),
    ...readKeeper(settings),
    audit: readAudit(settings),
    http: readHttp(settings),
  };
  // A standalone server needs no `myid` to find its line.
  return quorum === null ? withSecurePort(config, servers[0], settings.findings) : config;
}

function readDirectories(settings: Settings) {
  const dataDir = settings.value('dataDir') ?? '';
  if (dataDir === '') {
    const remedy = 'add dataDir=<directory for snapshots and myid>';
    settings.missing('dataDir', settings.placeOf('dataDir'), 'dataDir is missing', remedy);
  }
  if (!settings.value('forceSync')) {
    const text = 'forceSync=no: a power cut loses acknowledged writes; remove the line';
    settings.warn('UNSAFE', 'forceSync', text);
  }
  return { dataDir, dataLogDir: settings.value('dataLogDir') ?? dataDir };
}

function readSessionTimeouts(settings: Settings) {
  const tickTimeMs = settings.value('tickTime');
  const min = settings.value('minSessionTimeout');
  const max = settings.value('maxSessionTimeout');
  const minSessionTimeoutMs = min === -1 ? 2 * tickTimeMs : min;
  const maxSessionTimeoutMs = max === -1 ? 20 * tickTimeMs : max;
  if (minSessionTimeoutMs > maxSessionTimeoutMs) {
    const place = settings.placeOf(min === -1 ? 'maxSessionTimeout' : 'minSessionTimeout');
    const note = (value: number, ticks: number): string =>
      value === -1 ? ` (${ticks} ticks)` : '';
    const text = `minSessionTimeout=${minSessionTimeoutMs}${note(min, 2)} is above maxSessionTimeout=${maxSessionTimeoutMs}${note(max, 20)}; lower the one or raise the other`;
    settings.findings.error('CONFLICT', place, 'minSessionTimeout', text);
  }
  return { minSessionTimeoutMs, maxSessionTimeoutMs };
}

function readListener(
  file: string | null,
  settings: Settings,
  { servers, quorum, hasTlsLines }: Members & { readonly hasTlsLines: boolean },
) {
  const port = settings.value('clientPort');
  const securePort = settings.value('secureClientPort');
  const secureAddress = settings.value('secureClientPortAddress');
  const address = settings.value('clientPortAddress');
  const fromLine = servers.length === 1 ? servers[0]!.client : null;
  // With several lines, only `myid` selects the one of this server.
  const isInLines =
    hasTlsLines || (quorum !== null && servers.some(({ client }) => client !== null));
  const isMissing = fromLine === null && !isInLines && securePort === null;
  if (!settings.has('clientPort') && (isMissing || address !== null)) {
    const place = settings.placeOf('clientPortAddress');
    const because = address === null ? '' : ' although clientPortAddress is given';
    settings.missing('clientPort', place, `clientPort is missing${because}`, 'add clientPort=2181');
  }
  if (secureAddress !== null && !settings.has('secureClientPort')) {
    // Apache ZooKeeper does not start either.
    const text = 'secureClientPort is missing although secureClientPortAddress is given';
    settings.missing(
      'secureClientPort',
      settings.placeOf('secureClientPortAddress'),
      text,
      'add secureClientPort=2281',
    );
  }
  const clientTls = readClientTls(settings);
  const mayGetTlsPort = hasTlsLines || (quorum !== null && settings.value('reconfigEnabled'));
  return {
    clientPort: port ?? fromLine?.port ?? (isInLines || securePort !== null ? UNKNOWN_PORT : 0),
    clientPortAddress:
      address === null ? (port === null ? (fromLine?.host ?? null) : null) : listenHost(address),
    secureClient:
      securePort === null
        ? null
        : { port: securePort, address: secureAddress && listenHost(secureAddress) },
    clientTls,
    ...(clientTls === null && mayGetTlsPort && { standby: readStandbyTls(file, settings) }),
  };
}

/**
 * Reads the allowed commands. `srvr` is always allowed, because zkServer.sh needs it, and `isro` if
 * clients can look for a writable server.
 */
function readFourLetterWords(settings: Settings): ReadonlySet<string> {
  const key = '4lw.commands.whitelist';
  if (!settings.has(key)) return new Set(wordsAllowed('by default'));
  const words = new Set(['srvr']);
  if (settings.value('readonlymode.enabled')) words.add('isro');
  for (const word of settings.value(key)) {
    if (word === '*') return new Set(FOUR_LETTER_WORDS);
    words.add(word);
    if ((FOUR_LETTER_WORDS as readonly string[]).includes(word)) continue;
    if (word === 'ftfl' && settings.value('clickhouse.enabled')) continue;
    const meant = nearestName(word, FOUR_LETTER_WORDS);
    const otherwise = /\s/.test(word) ? 'separate words by commas' : 'it has no effect';
    const hint = meant === undefined ? otherwise : `did you mean ${meant}?`;
    settings.warn('UNKNOWN_KEY', key, `${word} is not a four-letter word; ${hint}`);
  }
  return words;
}

/** Reads where the audit log is written; null if there is none. */
function readAudit(settings: Settings): AuditConfig | null {
  if (!settings.value('audit.enable')) return null;
  const logger = settings.value('audit.impl.class');
  if (logger !== null && !OWN_CLASS.test(logger)) {
    const text = `audit.impl.class=${logger}: Okapi cannot load this class, which would receive no audit events; remove it, and read the events from the server's log or from log.dir`;
    settings.error('NOT_IN_THIS_RELEASE', 'audit.impl.class', text);
  }
  const directory = settings.value('log.dir');
  const excludedSetData = readExcluded(settings);
  return excludedSetData.length === 0 ? { directory } : { directory, excludedSetData };
}

function readExcluded(settings: Settings): readonly string[] {
  const key = 'audit.excludeSetData';
  const paths = settings.value(key).map((it) => it.replace(/(?<=.)\/$/, ''));
  const invalid = paths.find((path) => validatePath(path) !== null);
  if (invalid !== undefined) {
    const text = `${key}: ${invalid} is not the path of a znode; write paths such as /okapi-vip, separated by commas`;
    settings.error('BAD_VALUE', key, text);
  }
  return paths;
}

/** Reads the keys that apply to the members of an ensemble. */
function readEnsemble(
  members: ChosenMembers & { readonly quorum: QuorumConfig },
  settings: Settings,
): EnsembleConfig {
  const { quorum, proposed, stored, overridden, damagedMembers, declared = null } = members;
  const initLimitTicks = readLimit('initLimit', 10, settings);
  const queueLimit = 'learnerQueueLimitInKb';
  const wins = settings.has('observer.syncEnabled');
  return {
    ...settings.fields('ensemble.'),
    quorum,
    proposed,
    hasServerLinesInFile: settings.value('dynamicConfigFile') === null,
    stored,
    overridden,
    ...(damagedMembers !== undefined && { damagedMembers }),
    ...(members.replacedVoters && { replacedVoters: members.replacedVoters }),
    declared,
    witnesses: readWitnesses(quorum, settings),
    initLimitTicks,
    syncLimitTicks: readLimit('syncLimit', 5, settings),
    connectLimitTicks: settings.value('connectToLearnerMasterLimit') ?? initLimitTicks,
    tls: readPeerTls(settings),
    sasl: readPeerSasl(settings),
    learnerQueueLimitBytes: settings.has(queueLimit) ? settings.value(queueLimit) : null,
    observerLogs: settings.value(wins ? 'observer.syncEnabled' : 'syncEnabled'),
  };
}

/** Reads a limit that has no default in Apache ZooKeeper either. */
function readLimit(key: 'initLimit' | 'syncLimit', example: number, settings: Settings): number {
  const value = settings.value(key);
  if (!settings.has(key)) {
    const text = `${key} is missing, and a member of an ensemble needs it`;
    settings.missing(key, settings.placeOf(key), text, `add ${key}=${example}`);
  } else if (value === 0) {
    const text = `${key}=0 is not accepted for a member of an ensemble; write ${key}=${example}`;
    settings.error('BAD_VALUE', key, text);
  }
  return value ?? example;
}

/** Reads the keys of HTTP; null if it is disabled. */
function readHttp(settings: Settings): HttpConfig | null {
  checkAllowedHosts(settings);
  if (!settings.value('http.enabled')) return null;
  const provider = settings.value('metricsProvider.className');
  const hasPrometheusProvider = provider.endsWith('.PrometheusMetricsProvider');
  const [host, port] = ['metricsProvider.httpHost', 'metricsProvider.httpPort'] as const;
  const hasMetrics = hasPrometheusProvider || settings.has(host) || settings.has(port);
  return {
    ...settings.fields('http.'),
    ...readAdmin(settings),
    isAdminKeySet: settings.has('admin.enableServer'),
    adminRestriction: readAdminRestriction(settings),
    hasPrometheusProvider,
    metrics: hasMetrics ? { host: settings.value(host), port: settings.value(port) } : null,
    isSnapshotKeySet: settings.has('admin.snapshot.enabled'),
  };
}

/** An entry of `http.allowedHosts` that no `Host` header can match is an error. */
function checkAllowedHosts(settings: Settings): void {
  const key = 'http.allowedHosts';
  const invalid = settings.value(key).find((name) => !ALLOWED_HOST.test(name));
  if (invalid === undefined) return;
  const remedy =
    'write names without port or quotes, separated by commas; .example.org for all names below it, * for all';
  const message = `${key}=${settings.get(key)!.text} is not accepted: ${invalid} is no host name; ${remedy}`;
  settings.error('BAD_VALUE', key, message);
}

type AdminPort = Pick<HttpConfig, 'admin' | 'adminTls'>;

/**
 * Reads where the AdminServer listens, and how it uses TLS.
 *
 * deviates: Apache ZooKeeper opens port 8080 by default. Many other programs use that port, so the
 * configuration must ask for it. The client ports have its commands, too, unless a setting
 * restricts them.
 */
function readAdmin(settings: Settings): AdminPort {
  const tlsKey = TLS_KEYS.find((name) => settings.value(name));
  const isWanted = tlsKey !== undefined || ADMIN_KEYS.some((name) => settings.has(name));
  if (!isWanted || !settings.value('admin.enableServer')) return CLOSED;
  const host = settings.value('admin.serverAddress');
  const admin = { host, port: settings.value('admin.serverPort') };
  if (tlsKey === undefined) return { admin, adminTls: null };
  const adminTls = readAdminTls(tlsKey, settings);
  return adminTls === null ? CLOSED : { admin, adminTls };
}

/** Reads which setting, if any, disables the AdminServer or limits who reaches it. */
function readAdminRestriction(settings: Settings): AdminRestriction | null {
  const strict = (setting: string): AdminRestriction => ({ setting, isMetByTls: false });
  if (!settings.value('admin.enableServer')) return strict('admin.enableServer=false');
  const host = settings.value('admin.serverAddress');
  if (host !== null && !EVERY_IPV6_ADDRESS.test(host)) return strict(`admin.serverAddress=${host}`);
  // The client ports have another trust store than the AdminServer.
  if (settings.value('admin.needClientAuth')) return strict('admin.needClientAuth=true');
  if (!settings.value('admin.forceHttps')) return null;
  return { setting: 'admin.forceHttps=true', isMetByTls: true };
}

/**
 * Returns null, with an error, if a setting is missing or invalid.
 *
 * deviates: Apache's server starts then, without the AdminServer.
 */
function readAdminTls(cause: KeyName, settings: Settings): AdminTls | null {
  const own = new Findings();
  // As in Apache's JettyAdminServer, the separate stores apply only between members.
  const {
    clientKeyStore: _,
    serverTrustStore: __,
    ...files
  } = readTlsSettings('ssl.quorum.', settings, own);
  // deviates: Apache's server ignores this key without one of the other two.
  const needsCertificate = settings.value('admin.needClientAuth');
  const missing = [
    ...(files.keyStore === null ? ['ssl.quorum.keyStore.location'] : []),
    ...(files.trustStore === null && needsCertificate ? ['ssl.quorum.trustStore.location'] : []),
  ];
  const reasons = [
    ...own.take(() => true).map(({ message }) => message),
    ...missing.map((name) => `${name} is missing; add it`),
  ];
  if (reasons.length > 0) {
    const text = `${cause}=true: the AdminServer cannot use TLS: ${reasons.join(', and ')}`;
    settings.error('MISSING_KEY', cause, text);
    return null;
  }
  return {
    settings: files,
    // Problems of these keys are reported where the client ports use them.
    clientTrustStore: incomingTrustStore(readTlsSettings('ssl.', settings, new Findings())),
    clientAuth: needsCertificate ? 'need' : 'none',
    acceptsPlainText:
      settings.value('admin.portUnification') && !settings.value('admin.forceHttps'),
    reloadsFiles: settings.value('sslQuorumReloadCertFiles'),
  };
}

/** Reads the limits whose values or defaults depend on other keys. */
function readLimits(settings: Settings) {
  const maxBuffer = settings.value('jute.maxbuffer');
  const extra = settings.value('jute.maxbuffer.extrasize') ?? Math.max(1024, maxBuffer);
  // An operator who has configured purging has sized the disk for it, so the default is off then.
  const hasHistory =
    settings.has('history.retainHours') || !AUTOPURGE_KEYS.some((name) => settings.has(name));
  return {
    // Java adds both values, up to its largest int (BinaryInputArchive).
    juteMaxBufferExtraBytes: Math.min(extra, INT_MAX - maxBuffer),
    maxWriteQueuePollMs:
      settings.value('maxWriteQueuePollTime') ?? Math.floor(settings.value('flushDelay') / 3),
    historyHours: (hasHistory && settings.value('history.retainHours')) || null,
    connectionThrottle: readConnectionThrottle(settings),
  };
}

/**
 * Reads the connection throttle. With weights, tokens are multiplied by the weight of global
 * sessions, and no weight is below that of local ones.
 */
function readConnectionThrottle(settings: Settings): ConnectionThrottleConfig {
  const fields = settings.fields('connectionThrottle.');
  const local = settings.value('connection_throttle_local_session_weight');
  const global = Math.max(local, settings.value('connection_throttle_global_session_weight'));
  const renew = Math.max(local, settings.value('connection_throttle_renew_session_weight'));
  const perToken = fields.weightEnabled ? global : 1;
  const tokens = settings.value('connection_throttle_tokens');
  return {
    ...fields,
    tokens: tokens === null ? null : tokens * perToken,
    fillCount: settings.value('connection_throttle_fill_count') * perToken,
    globalSessionWeight: global,
    renewSessionWeight: renew,
  };
}

/** Reads what the server offers to ClickHouse, and the keys whose defaults ClickHouse changes. */
function readKeeper(settings: Settings) {
  const isEnabled = settings.value('clickhouse.enabled');
  const isImplied = (name: KeyName): boolean => isEnabled && !settings.has(name);
  const zone = 'clickhouse.availabilityZone';
  if (!isEnabled && settings.value(zone) !== null) {
    const text = `${zone} has no effect: without clickhouse.enabled=true there is no /keeper; set that key, or remove this one`;
    settings.warn('DISABLED', zone, text);
  }
  const keeper: KeeperConfig = {
    availabilityZone: settings.value(zone),
    impliesTtl: isImplied('extendedTypesEnabled'),
  };
  return {
    keeper: isEnabled ? keeper : null,
    extendedTypesEnabled: settings.value('extendedTypesEnabled') || keeper.impliesTtl,
    multiRead: {
      // ClickHouse reads all rows of a block with one multiRead.
      maxOps: isImplied('multiRead.maxOps') ? null : settings.value('multiRead.maxOps'),
      maxResponseBytes: isImplied('multiRead.maxResponseBytes')
        ? KEEPER_RESPONSE_BYTES
        : settings.value('multiRead.maxResponseBytes'),
    },
  };
}
