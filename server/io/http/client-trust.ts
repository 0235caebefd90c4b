import { X509Certificate } from 'node:crypto';
import { EventEmitter } from 'node:events';
import type { AdminTls } from '../../../config/config-type.ts';
import { readCertificate } from '../../../security/tls/certificate.ts';
import { loadRevocation, loadTls } from '../../../security/tls/io/load-tls.ts';
import { RevocationCheck } from '../../../security/tls/io/revocation-check.ts';
import type { RevocationSettings, StoreFile } from '../../../security/tls/tls-settings.ts';

/**
 * Returns whether a certificate that the port of the AdminServer has verified with the trust store
 * of the members is also that of a client. Only then is its subject an identity of the scheme
 * `x509`, as in Apache's `X509AuthenticationProvider`. Reads both trust stores, and the revocation
 * lists of clients. With such lists, the issuer itself must be in the trust store of clients.
 *
 * @param certificate in DER
 * @throws KeyStoreError
 */
export async function isTrustedAsClient(
  certificate: Uint8Array,
  tls: AdminTls,
  clientRevocation?: RevocationSettings,
): Promise<boolean> {
  const { settings, clientTrustStore } = tls;
  if (clientTrustStore === null) return true;
  const read = async (trustStore: StoreFile | null): Promise<readonly X509Certificate[]> => {
    const { ca = [] } = await loadTls({ ...settings, keyStore: null, trustStore });
    return ca.map((pem) => new X509Certificate(pem));
  };
  const [ofMembers, ofClients] = await Promise.all([
    read(settings.trustStore),
    read(clientTrustStore),
  ]);
  const isListed = ({ raw }: X509Certificate): boolean =>
    ofClients.some((it) => it.raw.equals(raw));
  const own = new X509Certificate(certificate);
  const isIssuer = (it: X509Certificate): boolean =>
    it.ca && own.checkIssued(it) && own.verify(it.publicKey);
  const issuer = ofClients.find(isIssuer);
  const path = isListed(own) ? [own] : issuer && [own, issuer];
  if (clientRevocation === undefined) {
    // The handshake has verified the chain up to one of `ofMembers`.
    return path !== undefined || (ofMembers.length > 0 && ofMembers.every(isListed));
  }
  if (path === undefined) return false;
  const lists = await loadRevocation(clientRevocation);
  const distrust = await new RevocationCheck({ ...lists, allowSha1: settings.allowSha1 }).check({
    // There is no connection to watch, as each request is checked.
    socket: Object.assign(new EventEmitter(), { destroyed: true }),
    path: path.map(({ raw }) => readCertificate(raw)),
    onRevoked: () => {},
  });
  return distrust === null;
}
