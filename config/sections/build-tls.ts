import {
  incomingTrustStore,
  type RevocationSettings,
  type StoreFile,
  type TlsSettings,
} from '../../security/tls/tls-settings.ts';
import { Findings, type SourceLocation } from '../config-error.ts';
import type { ClientTls, Config, PeerTls, TlsConfig } from '../config-type.ts';
import { DEFAULT_HANDSHAKE_MS, type TlsPrefix } from '../keys/keys-tls.ts';
import type { Settings } from '../settings.ts';
import { readAlgorithms } from './tls-algorithms.ts';

type Store = 'keyStore' | 'trustStore';
type StoreName = `${TlsPrefix}${Store | 'client.keyStore' | 'server.trustStore'}`;

/** Reads how the ports for clients use TLS; null if they do not. */
export function readClientTls(settings: Settings): ClientTls | null {
  const isOnClientPort = settings.value('client.portUnification');
  const cause = settings.get('secureClientPort') ?? settings.get('client.portUnification');
  if (cause === undefined || (cause.name !== 'secureClientPort' && !isOnClientPort)) return null;
  return readTlsOfClients(cause, settings);
}

/** Reads how a port in a server line would use TLS. Its errors count only once it is needed. */
export function readStandbyTls(
  file: string | null,
  settings: Settings,
): NonNullable<Config['standby']> {
  const findings = new Findings();
  const cause = { source: file, line: null, name: 'the TLS port in the server line' };
  const tls = readTlsOfClients(cause, settings.withTlsLine(findings));
  const problems = findings.take(() => true);
  return { tls: problems.length === 0 ? tls : null, problems };
}

function readTlsOfClients(
  cause: SourceLocation & { readonly name: string },
  settings: Settings,
): ClientTls {
  requireX509(settings);
  const tls = readTls('ssl.', cause, settings);
  const key = 'ssl.trustStore.location';
  // Without this key, Apache's server accepts no certificate, whatever the trust store of the JVM
  // confirms. That store often has the public authorities.
  const hasTrustStore = settings.value(key) !== null || tls.settings.serverTrustStore !== undefined;
  const isAnonymous = tls.clientAuth === 'want' && !hasTrustStore;
  if (isAnonymous) {
    const text = `ssl.clientAuth=want: no client is asked for a certificate, because ${key} is missing; add it, or set ssl.clientAuth=none`;
    settings.warn('AS_APACHE', 'ssl.clientAuth', text);
  } else if (tls.clientAuth !== 'none' && !hasTrustStore) {
    const text = `${key} is missing, so that no client could connect`;
    const remedy = `add ${key}=<file with the certificate that has signed those of clients>, or ssl.clientAuth=none`;
    settings.missing(key, cause, text, remedy);
  }
  return {
    ...tls,
    ...(isAnonymous && { clientAuth: 'none' }),
    reloadsFiles: settings.value('client.certReload'),
    handshakeTimeoutMs: settings.value('nio.sessionlessCnxnTimeout'),
    ...settings.fields('clientTls.'),
  };
}

/**
 * Reports an error if another scheme than x509 must decide about certificates: it could reject some
 * that the trust store confirms. Apache ZooKeeper does not start with an unknown scheme either.
 */
function requireX509(settings: Settings): void {
  const key = 'ssl.authProvider';
  const scheme = settings.value(key);
  if (scheme.toLowerCase() === 'x509') return;
  const text = `${key}=${scheme}: Okapi cannot load this scheme, and would accept all certificates that the trust store confirms; remove it`;
  settings.error('NOT_IN_THIS_RELEASE', key, text);
}

/** Reads how the members of an ensemble use TLS; null if they do not. */
export function readPeerTls(settings: Settings): PeerTls | null {
  const fields = settings.fields('ensemble.tls.');
  const { dialsTls, acceptsPlainText } = fields;
  const cause = settings.get(dialsTls ? 'sslQuorum' : 'portUnification');
  if (cause === undefined || (!dialsTls && !acceptsPlainText)) return null;
  const keyStore = 'ssl.quorum.keyStore.location';
  if (
    !dialsTls &&
    (settings.value(keyStore) ?? settings.value('javax.net.ssl.keyStore')) === null
  ) {
    const text = `${cause.name}=true accepts only plain text, because ${keyStore} is missing`;
    const remedy = `add ${keyStore}=<file with key and certificate>`;
    settings.findings.warn('DISABLED', cause, cause.name, `${text}; ${remedy}`);
    return null;
  }
  const tls = readTls('ssl.quorum.', cause, settings);
  const lacksIncoming = tls.clientAuth !== 'none' && incomingTrustStore(tls.settings) === null;
  if (lacksIncoming || (dialsTls && tls.settings.trustStore === null)) {
    // deviates: Apache ZooKeeper then trusts the public authorities that Java knows.
    const key = 'ssl.quorum.trustStore.location';
    const text = `${key} is missing, and ${cause.name} needs it to tell members from others`;
    const remedy = `add ${key}=<file with the certificate that has signed those of the members>`;
    settings.missing(key, cause, text, remedy);
  }
  return {
    ...tls,
    ...fields,
    checksNames: settings.value('ssl.quorum.hostnameVerification'),
    acceptsOwnIssuer: !settings.has('ssl.quorum.clientHostnameVerification'),
    reloadsFiles: settings.value('sslQuorumReloadCertFiles'),
    handshakeTimeoutMs: readHandshakeTimeout(settings),
  };
}

function readHandshakeTimeout(settings: Settings): number {
  const key = 'ssl.quorum.handshakeDetectionTimeoutMillis';
  const ms = settings.value(key);
  if (ms >= 1) return ms;
  const text = `${key}=${ms} stands for ${DEFAULT_HANDSHAKE_MS}, as in Apache ZooKeeper`;
  settings.warn('AS_APACHE', key, text);
  return DEFAULT_HANDSHAKE_MS;
}

/**
 * Reads the keys that exist for clients and for peers.
 *
 * @param cause the key that enables TLS
 */
function readTls(
  prefix: TlsPrefix,
  cause: SourceLocation & { readonly name: string },
  settings: Settings,
): Pick<TlsConfig, 'settings' | 'clientAuth' | 'checksAddresses' | 'looksUpNames'> {
  const files = readTlsSettings(prefix, settings, settings.findings);
  if (files.keyStore === null) {
    const key = `${prefix}keyStore.location` as const;
    const text = `${key} is missing, and ${cause.name} needs it`;
    settings.missing(key, cause, text, `add ${key}=<file with key and certificate>`);
  }
  const supplier = `${prefix}context.supplier.class` as const;
  if (settings.value(supplier) !== null) {
    const text = `${supplier}: Okapi cannot load a Java class, and would not apply its checks; remove it`;
    settings.error('NOT_IN_THIS_RELEASE', supplier, text);
  }
  return {
    settings: files,
    clientAuth: settings.value(`${prefix}clientAuth`),
    checksAddresses:
      settings.value(`${prefix}hostnameVerification`) &&
      settings.value(`${prefix}clientHostnameVerification`),
    looksUpNames: settings.value(`${prefix}allowReverseDnsLookup`),
  };
}

/** Reads the files, versions and ciphers of TLS, for a port that uses them. */
export function readTlsSettings(
  prefix: TlsPrefix,
  settings: Settings,
  findings: Findings,
): TlsSettings {
  const ocsp = `${prefix}ocsp` as const;
  if (settings.value(ocsp)) {
    const text = `${ocsp}=true: Okapi does not ask OCSP responders, and would accept revoked certificates; remove it, and set ${prefix}crl=true or ${prefix}crl.location`;
    findings.error('NOT_IN_THIS_RELEASE', settings.get(ocsp)!, ocsp, text);
  }
  const [keyStore = null, trustStore = null] = (['keyStore', 'trustStore'] as const).map(
    (store) =>
      readStore(`${prefix}${store}`, settings, findings) ?? readJvmStore(store, settings, findings),
  );
  const clientKeyStore = readStore(`${prefix}client.keyStore`, settings, findings);
  const serverTrustStore = readStore(`${prefix}server.trustStore`, settings, findings);
  const revocation = readRevocation(prefix, trustStore ?? serverTrustStore, settings);
  // With a second `=`, the file replaces that of the JDK.
  const securityFile = settings.value('java.security.properties')?.replace(/^=?(file:)?/, '');
  return {
    keyStore,
    trustStore,
    ...(clientKeyStore && { clientKeyStore }),
    ...(serverTrustStore && { serverTrustStore }),
    ...(securityFile && { securityFile }),
    ...readAlgorithms(prefix, settings, findings),
    ...(revocation && { revocation }),
  };
}

function readRevocation(
  prefix: TlsPrefix,
  trustStore: StoreFile | null,
  settings: Settings,
): RevocationSettings | null {
  const path = settings.value(`${prefix}crl.location`);
  // Java's own trust store follows the flag in any case. For the others, it is the key's default.
  const followsFlag = trustStore?.flag !== undefined || !settings.has(`${prefix}crl`);
  const fetches =
    settings.value(`${prefix}crl`) ||
    (trustStore !== null && followsFlag && settings.value('com.sun.net.ssl.checkRevocation'));
  if (path === null && !fetches) return null;
  if (trustStore === null) {
    const cause = settings.get(fetches ? `${prefix}crl` : `${prefix}crl.location`)!;
    const key = `${prefix}trustStore.location` as const;
    const text = `${key} is missing, and ${cause.name} needs it`;
    settings.missing(key, cause, text, `add ${key}=<file with the certificate of the authority>`);
  }
  return { path, fetches };
}

/** Reads the store that `-Djavax.net.ssl.keyStore` or `trustStore` names; null if there is none. */
function readJvmStore(store: Store, settings: Settings, findings: Findings): StoreFile | null {
  const flag = `javax.net.ssl.${store}` as const;
  const path = settings.value(flag);
  if (path === null) return null;
  const type = settings.value(`${flag}Type`);
  if (type !== null && !/^(JKS|PKCS12|PEM)$/i.test(type)) {
    const text = `${flag}Type=${type} is not supported; use a file in PKCS12, JKS or PEM`;
    findings.error('BAD_VALUE', settings.get(`${flag}Type`)!, `${flag}Type`, text);
  }
  return { path, type: null, password: settings.value(`${flag}Password`) ?? '', flag };
}

function readStore(name: StoreName, settings: Settings, findings: Findings): StoreFile | null {
  const path = settings.value(`${name}.location`);
  if (path === null) return null;
  const type = settings.value(`${name}.type`);
  const passwordPath = settings.value(`${name}.passwordPath`);
  if (type === 'BCFKS') {
    const remedy = 'convert the file with keytool -importkeystore -deststoretype PKCS12';
    const text = `${name}.type=BCFKS is not supported; ${remedy}`;
    findings.error('BAD_VALUE', settings.get(`${name}.type`)!, `${name}.type`, text);
  }
  return {
    path,
    type: type as StoreFile['type'],
    password: settings.value(`${name}.password`) ?? '',
    ...(passwordPath === null ? {} : { passwordPath }),
  };
}
