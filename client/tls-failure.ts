/** An error of a TLS socket of Node.js. */
export type TlsError = Error & {
  readonly code?: string;
  /** Message of OpenSSL without the number of the thread and places in its source. */
  readonly reason?: string;
  /** Whether the message has the cause and the remedy of a distrust. */
  readonly isExplained?: boolean;
  /** Certificate of the server, if its name is wrong. */
  readonly cert?: { readonly subjectaltname?: string; readonly subject?: { readonly CN?: string } };
};

/**
 * Explains why a connection with TLS has failed: the reason, and what to do. Completes a sentence
 * that begins with the server.
 *
 * @param client the name that the certificate must contain, and whether the client has one, too
 */
export function explainTlsError(
  error: TlsError,
  { host, hasCertificate }: { readonly host: string; readonly hasCertificate: boolean },
): string {
  const { code = '' } = error;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID' && error.cert !== undefined) {
    const { subjectaltname, subject } = error.cert;
    const names = (subjectaltname ?? subject?.CN ?? 'no name').replaceAll('IP Address:', 'IP:');
    return `its certificate is for ${names}, not for ${host}; connect to a name that it contains`;
  }
  // Java reports a missing certificate as a bad one.
  const isMissing = !hasCertificate && REJECTED_CERTIFICATE.test(code);
  const explained = isMissing
    ? CERTIFICATE_REQUIRED
    : EXPLANATIONS.find(([pattern]) => pattern.test(code))?.[1];
  if (error.isExplained === true && !UNKNOWN_ISSUER.test(code)) {
    return `its certificate is not trusted: ${error.message} (${code})`;
  }
  const reason = (error.reason ?? error.message) || code;
  return explained === undefined ? reason : `${explained} (${code})`;
}

const CERTIFICATE_REQUIRED = 'it requires a certificate of the client; configure one with its key';
const UNKNOWN_ISSUER = /SELF_SIGNED_CERT|^UNABLE_TO_(GET_ISSUER|VERIFY)/;
const REJECTED_CERTIFICATE =
  /ALERT_(BAD_CERTIFICATE|UNKNOWN_CA|CERTIFICATE_\w+|UNSUPPORTED_CERTIFICATE|ACCESS_DENIED)$/;

/** Reasons and remedies by the codes of OpenSSL and Node.js. */
const EXPLANATIONS: readonly (readonly [pattern: RegExp, text: string])[] = [
  [
    UNKNOWN_ISSUER,
    'its certificate is not trusted; add it, or that of its issuer, to the trusted certificates',
  ],
  [/^CERT_HAS_EXPIRED$/, 'its certificate has expired; renew it'],
  [/^CERT_NOT_YET_VALID$/, 'its certificate is not valid yet; compare the clocks'],
  [REJECTED_CERTIFICATE, 'it rejects the certificate of the client; configure one that it trusts'],
  [
    /ALERT_HANDSHAKE_FAILURE$/,
    'it requires a certificate of the client, or has no common cipher suite; configure them',
  ],
  [/PROTOCOL_VERSION$|UNSUPPORTED_PROTOCOL$/, 'it uses other versions of TLS; permit one of them'],
  [
    /WRONG_VERSION_NUMBER$|PACKET_LENGTH_TOO_LONG$/,
    'it does not use TLS on this port; connect to its secureClientPort, or without TLS',
  ],
  [
    /^ECONNRESET$/,
    'closed by the server in the TLS handshake; it does not use TLS on this port, or rejects this client or its certificate',
  ],
];
