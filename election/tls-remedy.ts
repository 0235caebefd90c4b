/**
 * What an operator can do about a failed TLS connection between servers, by its reason. Null:
 * nothing has to be done. The first match counts.
 */
const REMEDIES: readonly { readonly reason: RegExp; readonly remedy: string | null }[] = [
  // For example, a program that only checks whether the port is open.
  { reason: /has closed the connection/, remedy: null },
  { reason: /CERT_REVOKED/, remedy: 'give the other server a new certificate, or remove it' },
  {
    reason: /UNABLE_TO_GET_CRL/,
    remedy: 'provide a valid revocation list, for example in ssl.quorum.crl.location',
  },
  {
    reason: /CA_MD_TOO_WEAK|KEY_TOO_SMALL|INVALID_(CA|PURPOSE)|PATH_LENGTH|CRITICAL|CERT_REJECTED/,
    remedy: 'correct the certificate of the other server as the reason says',
  },
  {
    reason: /from where it connects/,
    remedy:
      'if it is a server of this ensemble, add that address to its certificate; for a member behind NAT, set ssl.quorum.allowAnyMemberAddress=true; if the authority signs only for members, ssl.quorum.clientHostnameVerification=false is sufficient',
  },
  {
    reason: /certificate is for/,
    remedy:
      'add the host to the certificate, or write the server line as the certificate has it; ssl.quorum.hostnameVerification=false accepts every certificate of the authority',
  },
  { reason: /no certificate/, remedy: 'set ssl.quorum.keyStore.location on the other server' },
  {
    reason: /alert .*(certificate|unknown ca)/,
    remedy:
      'add the issuer of the certificate of this server to the trust store of the other one; Apache ZooKeeper also needs the address of this server in the certificate',
  },
  {
    reason: /expired|not.yet.valid/i,
    remedy: 'renew the certificate that the reason names, or correct the clocks',
  },
  {
    reason: /not trusted|self.signed|unable to (get|verify)/i,
    remedy:
      'add the issuer of the certificate to ssl.quorum.trustStore.location; incoming connections use ssl.quorum.server.trustStore.location if that is set',
  },
  {
    reason: /does not use TLS|wrong version number|unexpected message/,
    remedy:
      'one server uses plain text; set portUnification=true on all until all have sslQuorum=true',
  },
  {
    reason: /protocol|cipher|handshake failure/,
    remedy: 'allow the same versions and cipher suites on all servers (ssl.quorum.*)',
  },
];
/** For a failure that need not be a refusal, such as a timeout. */
export const OTHER_REMEDY =
  'see the log of the other server, and compare sslQuorum and ssl.quorum.*';

/** Returns what to do about a failure; null if it needs no attention. */
export function remedyFor(reason: string): string | null {
  const found = REMEDIES.find((each) => each.reason.test(reason));
  return found === undefined ? OTHER_REMEDY : found.remedy;
}
