import { incomingTrustStore } from '../../security/tls/tls-settings.ts';
import { Findings } from '../config-error.ts';
import type { AdminRestriction, AdminTls, HttpConfig } from '../config-type.ts';
import type { KeyName } from '../keys/keys.ts';
import type { Settings } from '../settings.ts';
import { readTlsSettings } from './build-tls.ts';

/** Keys whose presence shows that somebody wants the port of the AdminServer. */
const ADMIN_KEYS = ['admin.enableServer', 'admin.serverPort', 'admin.serverAddress'] as const;
/** Keys that ask for TLS on it. */
const TLS_KEYS = ['admin.forceHttps', 'admin.portUnification', 'admin.needClientAuth'] as const;

const EVERY_IPV6_ADDRESS = /^\[?[0:]*:[0:]*\]?$/;

type AdminPort = Pick<HttpConfig, 'admin' | 'adminTls'>;

const CLOSED: AdminPort = { admin: null, adminTls: null };

/**
 * Reads where the AdminServer listens, and how it uses TLS.
 *
 * deviates: Apache ZooKeeper opens port 8080 by default. Many other programs use that port, so the
 * configuration must ask for it. The client ports have its commands, too, unless a setting
 * restricts them.
 */
export function readAdmin(settings: Settings): AdminPort {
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
export function readAdminRestriction(settings: Settings): AdminRestriction | null {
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
