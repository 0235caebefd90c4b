import path from 'node:path';
import { ConnectStringError, parseConnectString } from '../../../client/connect-string.ts';
import { type ConfigWarning, Findings } from '../../../config/config-error.ts';
import type { Property } from '../../../config/properties.ts';
import { parseFile } from '../../../config/properties-file.ts';
import { whyTrustUnknown } from '../../../config/protection.ts';
import { readTlsSettings } from '../../../config/sections/build-tls.ts';
import { Settings } from '../../../config/settings.ts';
import { pathFrom } from '../../../lib/file-path.ts';
import { nearestName } from '../../../lib/nearest-name.ts';
import type { TlsSettings } from '../../../security/tls/tls-settings.ts';
import { KERBEROS_KEYS, type LoginDefaults } from '../login-defaults.ts';

/** What a file for `-client-configuration` of Apache's zkCli.sh says about connections. */
export type ClientConfiguration = {
  /** Null if connections do not use TLS. */
  readonly tls: TlsSettings | null;
  /** Whether the certificate of a server must contain the name that the command connects to. */
  readonly checksNames: boolean;
  readonly defaults: LoginDefaults;
  readonly warnings: readonly ConfigWarning[];
};

const PREFIX = 'zookeeper.';
const SECURE = 'client.secure';
const CHECK_NAMES = 'ssl.hostnameVerification';

/** Keys that are read as in zoo.cfg. */
const TLS_KEYS: readonly string[] = [
  ...['keyStore', 'client.keyStore', 'trustStore'].flatMap((store) =>
    ['location', 'password', 'passwordPath', 'type'].map((what) => `ssl.${store}.${what}`),
  ),
  'ssl.protocol',
  'ssl.enabledProtocols',
  'ssl.ciphersuites',
  'ssl.crl',
  'ssl.crl.location',
  'ssl.ocsp',
  'ssl.allowSha1',
  CHECK_NAMES,
];

/** Keys for servers and credentials. zkCli.sh reads only those that begin with `sasl.` here. */
const LOGIN_KEYS = {
  servers: 'okapi.servers',
  authFile: 'okapi.authFile',
  tokenFile: 'okapi.tokenFile',
  jaasFile: 'java.security.auth.login.config',
  jaasSection: 'sasl.clientconfig',
  saslClient: 'sasl.client',
} as const;

/** Keys of Apache's client that concern Java, or the server's side of TLS. */
const OTHER_KEYS: readonly string[] = [
  'clientCnxnSocket',
  'disableAutoWatchReset',
  'fips-mode',
  'hostProvider.dnsSrvRefreshIntervalSeconds',
  'jute.maxbuffer',
  'kinit',
  'request.timeout',
  'sasl.client.allowReverseDnsLookup',
  'shuffleDnsResponse',
  'ssl.allowReverseDnsLookup',
  'ssl.authProvider',
  'ssl.clientAuth',
  'ssl.clientHostnameVerification',
  'ssl.context.supplier.class',
  'ssl.handshakeDetectionTimeoutMillis',
  'ssl.sslProvider',
];

const KNOWN_KEYS: readonly string[] = [
  SECURE,
  ...TLS_KEYS,
  ...Object.values(LOGIN_KEYS),
  ...Object.values(KERBEROS_KEYS).map(withoutPrefix),
  ...OTHER_KEYS,
];

/**
 * Reads a client configuration of Apache ZooKeeper. The keys can begin with `zookeeper.`.
 *
 * @param file its name, for messages
 * @throws ConfigError
 */
export function parseClientConfiguration(text: string, file: string): ClientConfiguration {
  const findings = new Findings();
  // Otherwise the lines of a private key, or a token, would be printed as unknown keys.
  if (text.includes('\0') || /^-----BEGIN /m.test(text) || /^[\w+/-]{16,}={0,2}\s*$/.test(text)) {
    const message =
      'this is a key, a certificate, a token or a binary file; name a file such as client.cfg';
    findings.error('SYNTAX', { source: file, line: null }, '', message);
    findings.throwIfAny();
  }
  const all = parseFile(text, file, findings);
  const known = all.flatMap((property) => {
    const key = withoutPrefix(property.key);
    if (KNOWN_KEYS.includes(key)) return { ...property, key };
    warnUnknown(property, file, findings);
    return [];
  });
  const properties = known.filter(({ key }) => TLS_KEYS.includes(key));
  const settings = new Settings({ file, properties, systemProperties: new Map() }, findings);
  const tls = readTlsSettings('ssl.', settings, findings);
  const checksNames = settings.value(CHECK_NAMES);
  const secure = known.findLast(({ key }) => key === SECURE);
  if (secure === undefined && properties.length > 0) {
    const remedy = `add ${PREFIX}${SECURE}=true`;
    const message = `${PREFIX}${SECURE} is missing, so that connections do not use TLS; ${remedy}`;
    findings.warn('AS_APACHE', { source: file, line: null }, SECURE, message);
  }
  const usesTls = secure !== undefined && isTrue(secure, file, findings);
  for (const { key, value, line } of usesTls ? all : []) {
    const why = whyTrustUnknown(key, value);
    if (why !== null) findings.error('NOT_IN_THIS_RELEASE', { source: file, line }, key, why);
  }
  const defaults = readDefaults(known, file, findings);
  findings.throwIfAny();
  return { tls: usesTls ? tls : null, checksNames, defaults, warnings: findings.warnings };
}

/** Relative paths of these keys begin at the folder of the file, so that it can be moved. */
function readDefaults(known: readonly Property[], file: string, findings: Findings): LoginDefaults {
  const find = (name: string): Property | undefined => known.findLast(({ key }) => key === name);
  const text = (name: string): string | null => find(name)?.value.trim() || null;
  const pathOf = (name: string): string | null => {
    const value = text(name);
    if (value === null || /^(=|file:)/.test(value)) return value;
    return pathFrom(path.dirname(file), value);
  };
  const servers = text(LOGIN_KEYS.servers);
  try {
    if (servers !== null) parseConnectString(servers);
  } catch (error) {
    if (!(error instanceof ConnectStringError)) throw error;
    const { key, line } = find(LOGIN_KEYS.servers)!;
    findings.error('BAD_VALUE', { source: file, line }, key, `${key}: ${error.message}`);
  }
  return {
    servers,
    authFile: pathOf(LOGIN_KEYS.authFile),
    tokenFile: pathOf(LOGIN_KEYS.tokenFile),
    jaasFile: pathOf(LOGIN_KEYS.jaasFile),
    jaasSection: text(LOGIN_KEYS.jaasSection),
    saslClient: text(LOGIN_KEYS.saslClient),
    kerberos: new Map(
      Object.values(KERBEROS_KEYS).flatMap((key) => {
        const value = (key === KERBEROS_KEYS.krb5Conf ? pathOf : text)(withoutPrefix(key));
        return value === null ? [] : [[key, value]];
      }),
    ),
  };
}

function withoutPrefix(key: string): string {
  return key.replace(/^zookeeper\./, '');
}

function isTrue({ key, value, line }: Property, file: string, findings: Findings): boolean {
  const word = value.toLowerCase();
  if (word !== 'true' && word !== 'false') {
    const message = `${key}=${value} is not accepted; write true or false`;
    findings.error('BAD_VALUE', { source: file, line }, key, message);
  }
  return word === 'true';
}

function warnUnknown({ key, line }: Property, file: string, findings: Findings): void {
  const prefix = key.startsWith(PREFIX) ? PREFIX : '';
  const meant = nearestName(key.slice(prefix.length), KNOWN_KEYS);
  const hint = meant === undefined ? 'it has no effect' : `did you mean ${prefix}${meant}?`;
  const message = `${key} is not a known key; ${hint}`;
  findings.warn('UNKNOWN_KEY', { source: file, line }, key, message);
}
