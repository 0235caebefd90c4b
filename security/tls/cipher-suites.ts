import { nearestName } from '../../lib/nearest-name.ts';
import type { TlsContext } from './tls-settings.ts';

/** A configured cipher suite cannot be used; `suite` is its name in the configuration. */
export class CipherSuiteError extends Error {
  override readonly name: string = 'CipherSuiteError';

  constructor(suite: string, reason: string, remedy: string) {
    super(`cannot use cipher suite ${suite}: ${reason}; ${remedy}`);
  }
}

/** The suites of Apache ZooKeeper 3.9.5. Some of 3.9.7 and of Node.js lack forward secrecy. */
export const DEFAULT_SUITES: readonly string[] = [
  ...[
    '128_GCM_SHA256',
    '256_GCM_SHA384',
    '128_CBC_SHA256',
    '128_CBC_SHA',
    '256_CBC_SHA384',
    '256_CBC_SHA',
  ].flatMap((cipher) => ['ECDSA', 'RSA'].map((key) => `TLS_ECDHE_${key}_WITH_AES_${cipher}`)),
  'TLS_AES_256_GCM_SHA384',
  'TLS_AES_128_GCM_SHA256',
  'TLS_CHACHA20_POLY1305_SHA256',
];

/**
 * Returns the settings for Node.js that permit only these cipher suites. As in Java, a version for
 * which there is no suite is not offered.
 *
 * OpenSSL's security level is fixed, because its default depends on the release of Node.js. Level 1
 * has Java's limits for keys. Only level 0 permits SHA-1; `whyPathInvalid` then has the limits.
 *
 * @throws {CipherSuiteError} if a name is unknown, or no suite fits the versions
 */
export function permitSuites(
  names: readonly string[],
  settings: Pick<TlsContext, 'minVersion' | 'maxVersion' | 'allowSha1'>,
): Pick<TlsContext, 'ciphers' | 'minVersion' | 'maxVersion'> {
  const suites = toCipherList(names).split(':');
  const isFor13 = (suite: string): boolean => suite.startsWith('TLS_');
  const has12 = settings.minVersion !== 'TLSv1.3' && !suites.every(isFor13);
  const has13 = settings.maxVersion === 'TLSv1.3' && suites.some(isFor13);
  if (!has12 && !has13) {
    const [reason, remedy] =
      settings.maxVersion === 'TLSv1.3'
        ? ['TLS 1.3 has other suites', 'add TLS_AES_128_GCM_SHA256, or permit TLS 1.2']
        : ['TLS 1.2 has other suites', `add ${DEFAULT_SUITES[1]}, or permit TLS 1.3`];
    throw new CipherSuiteError(names.join(','), reason, remedy);
  }
  // OpenSSL takes the level only in a list with a suite of TLS 1.2, even if that version is off.
  const filler = suites.every(isFor13) ? ['ECDHE-RSA-AES128-GCM-SHA256'] : [];
  return {
    ciphers: [...suites, ...filler, `@SECLEVEL=${settings.allowSha1 === true ? 0 : 1}`].join(':'),
    minVersion: has12 ? 'TLSv1.2' : 'TLSv1.3',
    maxVersion: has13 ? 'TLSv1.3' : 'TLSv1.2',
  };
}

/**
 * Converts names of cipher suites to a list for OpenSSL, in the same order.
 *
 * Suites that Java knows but that are obsolete or insecure are skipped, as in a JVM that disables
 * them.
 *
 * @param names Java's names or OpenSSL's, at least one
 * @throws {CipherSuiteError} if a name is unknown, or no suite remains
 */
export function toCipherList(names: readonly string[]): string {
  const ciphers = names.flatMap((name) => toOpenSslName(name) ?? []);
  if (ciphers.length > 0) return [...new Set(ciphers)].join(':');
  throw new CipherSuiteError(
    names.join(','),
    'it is obsolete or insecure',
    'add a suite such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  );
}

/** Returns null for an obsolete suite. */
function toOpenSslName(name: string): string | null {
  // The JVM of IBM has the older prefix in all names.
  const known = OPENSSL_NAMES.get(name.replace(/^SSL_/, 'TLS_'));
  if (known !== undefined) return known;
  const openSslNames = [...OPENSSL_NAMES.values()];
  if (openSslNames.includes(name)) return name;
  if (OBSOLETE.test(name)) return null;
  const nearest = nearestName(name, [...OPENSSL_NAMES.keys(), ...openSslNames]);
  const remedy = nearest === undefined ? 'correct or remove it' : `did you mean ${nearest}?`;
  throw new CipherSuiteError(name, 'the name is unknown', remedy);
}

/**
 * Suites of Java without encryption or authentication, with broken ciphers, or with keys that are
 * no longer in use. The last name is a signal and no suite.
 */
const OBSOLETE =
  /^(SSL|TLS)_(.+_(anon|DSS|EXPORT)_.*|ECDH_.+|.+_WITH_(NULL|RC4|DES|3DES)_.+|EMPTY_RENEGOTIATION_INFO_SCSV)$/;

/** Names in OpenSSL by names in Java. */
const OPENSSL_NAMES: ReadonlyMap<string, string> = new Map([
  // TLS 1.3
  ['TLS_AES_128_GCM_SHA256', 'TLS_AES_128_GCM_SHA256'],
  ['TLS_AES_256_GCM_SHA384', 'TLS_AES_256_GCM_SHA384'],
  ['TLS_CHACHA20_POLY1305_SHA256', 'TLS_CHACHA20_POLY1305_SHA256'],
  // TLS 1.2 and before
  ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'ECDHE-ECDSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384', 'ECDHE-ECDSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256', 'ECDHE-ECDSA-AES128-SHA256'],
  ['TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384', 'ECDHE-ECDSA-AES256-SHA384'],
  ['TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA', 'ECDHE-ECDSA-AES128-SHA'],
  ['TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA', 'ECDHE-ECDSA-AES256-SHA'],
  ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'ECDHE-RSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384', 'ECDHE-RSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-RSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256', 'ECDHE-RSA-AES128-SHA256'],
  ['TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384', 'ECDHE-RSA-AES256-SHA384'],
  ['TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA', 'ECDHE-RSA-AES128-SHA'],
  ['TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA', 'ECDHE-RSA-AES256-SHA'],
  ['TLS_DHE_RSA_WITH_AES_128_GCM_SHA256', 'DHE-RSA-AES128-GCM-SHA256'],
  ['TLS_DHE_RSA_WITH_AES_256_GCM_SHA384', 'DHE-RSA-AES256-GCM-SHA384'],
  ['TLS_DHE_RSA_WITH_CHACHA20_POLY1305_SHA256', 'DHE-RSA-CHACHA20-POLY1305'],
  ['TLS_DHE_RSA_WITH_AES_128_CBC_SHA256', 'DHE-RSA-AES128-SHA256'],
  ['TLS_DHE_RSA_WITH_AES_256_CBC_SHA256', 'DHE-RSA-AES256-SHA256'],
  ['TLS_DHE_RSA_WITH_AES_128_CBC_SHA', 'DHE-RSA-AES128-SHA'],
  ['TLS_DHE_RSA_WITH_AES_256_CBC_SHA', 'DHE-RSA-AES256-SHA'],
  ['TLS_RSA_WITH_AES_128_GCM_SHA256', 'AES128-GCM-SHA256'],
  ['TLS_RSA_WITH_AES_256_GCM_SHA384', 'AES256-GCM-SHA384'],
  ['TLS_RSA_WITH_AES_128_CBC_SHA256', 'AES128-SHA256'],
  ['TLS_RSA_WITH_AES_256_CBC_SHA256', 'AES256-SHA256'],
  ['TLS_RSA_WITH_AES_128_CBC_SHA', 'AES128-SHA'],
  ['TLS_RSA_WITH_AES_256_CBC_SHA', 'AES256-SHA'],
]);
