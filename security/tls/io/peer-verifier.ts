import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { contextTag, DerReader, Tag } from '../../der.ts';
import {
  type Certificate,
  checkNamesReadable,
  Extension,
  readCertificate,
} from '../certificate.ts';
import { hasIssued, readTrusted } from '../certificate-chain.ts';
import {
  type CertificateUse,
  type Distrust,
  whyOtherUse,
  whyOutOfTime,
  whyPathInvalid,
} from '../certificate-rules.ts';
import type { TlsContext } from '../tls-settings.ts';
import { RevocationCheck } from './revocation-check.ts';

/** What decides whether a peer is trusted. */
export type Trust = Pick<TlsContext, 'ca' | 'asClient' | 'allowSha1' | 'revocation'>;

export type Verdict =
  /** The peer has shown no certificate. */
  | { readonly kind: 'anonymous' }
  | { readonly kind: 'untrusted'; readonly distrust: Distrust }
  /** `path` has the certificate of the peer, then the signer of each up to a trusted one. */
  | { readonly kind: 'trusted'; readonly path: readonly Certificate[] };

/** Extensions that only OpenSSL's verdict accounts for. */
const CONSTRAINTS = [Extension.NAME_CONSTRAINTS, Extension.POLICY_CONSTRAINTS];
/** Certificates of a peer that are examined: as Java's jdk.tls.maxCertificateChainLength. */
const MAX_CHAIN_LENGTH = 10;
const REJECTED_CHAIN = 'OpenSSL rejects the chain; see the reason with openssl verify';
/**
 * Whether `getPeerCertificate` survives the certificates of a stranger. In Node.js 20 and 22.12,
 * one with a very long extended key usage ends the process by SIGSEGV.
 */
export const READS_ANY_CERTIFICATE: boolean = Number.parseInt(process.versions.node, 10) >= 24;

/**
 * Decides about the certificate of a peer after a handshake with `rejectUnauthorized: false`, which
 * alone lets a server learn the reason for a rejection.
 *
 * OpenSSL's refusal is final, and Java's rules can only add to it. The one exception is a
 * certificate that is itself in the trust store, byte for byte: Java accepts it without further
 * checks. Apache's guide "Quorum TLS" makes such certificates with keytool's default of 90 days, so
 * ensembles run on expired ones. Test: "it has expired, and is itself trusted" in
 * test/compat/security/peer-certificates.test.ts.
 */
export class PeerVerifier {
  #trust: Trust = {};
  /** By what the peer is. */
  #trusted: Record<CertificateUse['side'], readonly Certificate[]> = { client: [], server: [] };
  #revocation: RevocationCheck | null = null;

  /** @throws DerError if a revocation list is invalid */
  constructor(trust: Trust) {
    this.update(trust);
  }

  /** Whether {@link whyRevoked} has anything to check. */
  get checksRevocation(): boolean {
    return this.#revocation !== null;
  }

  /** Uses other certificates for new connections, and other revocation lists for all. */
  update(trust: Trust): void {
    if (trust === this.#trust) return;
    this.#trust = trust;
    const client = (trust.ca ?? []).flatMap(readTrusted);
    this.#trusted = { client, server: trust.asClient?.ca?.flatMap(readTrusted) ?? client };
    if (trust.revocation === undefined) return;
    const options = { ...trust.revocation, allowSha1: trust.allowSha1 };
    if (this.#revocation === null) this.#revocation = new RevocationCheck(options);
    else this.#revocation.update(options);
  }

  /** @param side what the peer is */
  verify(socket: TLSSocket, side: CertificateUse['side']): Verdict {
    try {
      const raw = shownCertificate(socket);
      if (raw === undefined) return { kind: 'anonymous' };
      const own = readCertificate(raw);
      const path = this.#pathOf(own, socket, side);
      const distrust =
        path === null ? whyNoPath(own, socket, side) : this.#judge(path, socket, side);
      if (distrust === null) checkNamesReadable(own);
      return distrust === null ? { kind: 'trusted', path: path! } : { kind: 'untrusted', distrust };
    } catch (error) {
      // Node.js throws errors of its own for some certificates, which anybody can send.
      const text = `a certificate is malformed: ${(error as Error).message}; issue a new one`;
      return { kind: 'untrusted', distrust: { code: 'CERT_REJECTED', text } };
    }
  }

  /**
   * Resolves with why a trusted path is revoked, or may be; null if it is not. Then `onRevoked` is
   * called if it is revoked before the socket closes.
   */
  async whyRevoked(
    socket: TLSSocket,
    path: readonly Certificate[],
    onRevoked: (distrust: Distrust) => void,
  ): Promise<Distrust | null> {
    return (await this.#revocation?.check({ socket, path, onRevoked })) ?? null;
  }

  #judge(
    path: readonly Certificate[],
    socket: TLSSocket,
    side: CertificateUse['side'],
  ): Distrust | null {
    const decrypts = side === 'server' && socket.getCipher().standardName.startsWith('TLS_RSA_');
    const { allowSha1 } = this.#trust;
    const fault = whyPathInvalid(path, { side, decrypts, allowSha1, nowMs: Date.now() });
    if (fault !== null || socket.authorized || path.length === 1) return fault;
    return explainOpenSsl(String(socket.authorizationError), path, side);
  }

  /** Returns null if the signatures do not lead to a trusted certificate. */
  #pathOf(
    own: Certificate,
    socket: TLSSocket,
    side: CertificateUse['side'],
  ): readonly Certificate[] | null {
    const trusted = this.#trusted[side];
    if (trusted.some(({ x509 }) => x509.raw.equals(own.x509.raw))) return [own];
    const path = [own];
    let shown: DetailedPeerCertificate | undefined;
    while (path.length <= MAX_CHAIN_LENGTH) {
      const last = path.at(-1)!;
      const authority = trusted.find((each) => hasIssued(each, last));
      if (authority !== undefined) return [...path, authority];
      if (!canReadChain(socket)) return null;
      shown ??= socket.getPeerCertificate(true);
      const next: DetailedPeerCertificate | undefined = shown.issuerCertificate;
      if (next === undefined || next === shown) return null;
      const issuer = readCertificate(next.raw);
      if (!hasIssued(issuer, last)) return null;
      path.push(issuer);
      shown = next;
    }
    return null;
  }
}

/** Returns the reason for the rejection of a peer, for the log. */
export function notTrusted({ code, text }: Distrust): string {
  return `its certificate is not trusted: ${code}: ${text}`;
}

/** Returns the certificate of the peer in DER, if it has shown one. */
function shownCertificate(socket: TLSSocket): Buffer | undefined {
  const session = READS_ANY_CERTIFICATE ? undefined : socket.getSession();
  // Node.js 22.24, which does not crash, wraps the session of a client in a format of its own.
  // `getPeerX509Certificate` would remove the chain from the connection, and leak its memory.
  if (session?.[0] !== Tag.SEQUENCE) return socket.getPeerCertificate()?.raw;
  // The field `peer` of OpenSSL's SSL_SESSION_ASN1.
  const fields = new DerReader(session).enter(Tag.SEQUENCE).rest();
  return fields.find(({ tag }) => tag === contextTag(3))?.content;
}

function canReadChain(socket: TLSSocket): boolean {
  return READS_ANY_CERTIFICATE || socket.authorized;
}

function whyNoPath(own: Certificate, socket: TLSSocket, side: CertificateUse['side']): Distrust {
  const code = socket.authorized ? 'CERT_UNTRUSTED' : String(socket.authorizationError);
  if (!canReadChain(socket) && !own.isSelfIssued && !/UNABLE_TO|SELF_SIGNED|SIGNATURE/.test(code)) {
    const fault = whyOutOfTime(own, Date.now()) ?? whyOtherUse(own, { side });
    return fault ?? { code, text: REJECTED_CHAIN };
  }
  const text =
    'no chain leads to a trusted authority; add its authority to the trust store, or the intermediate certificates to its key store';
  return { code, text, isForeign: true };
}

/** Explains a fault that only OpenSSL has found. Node.js has no codes for many of them. */
function explainOpenSsl(code: string, path: readonly Certificate[], side: string): Distrust {
  const { name, isSelfIssued } = path[0]!;
  if (isSelfIssued && code === 'DEPTH_ZERO_SELF_SIGNED_CERT') {
    const text = `${name} has the same subject as its authority, so OpenSSL takes it for self-signed; issue it with another subject, or add the certificate itself to the trust store`;
    return { code: 'CERT_REJECTED', text };
  }
  const outOfTime = whyOutOfTime(path.at(-1)!, Date.now());
  if (outOfTime?.code === code) return { code, text: `the trusted authority ${outOfTime.text}` };
  return { code, text: explainLimit(code, path, side) };
}

function explainLimit(code: string, path: readonly Certificate[], side: string): string {
  if (code === 'INVALID_PURPOSE') {
    return `OpenSSL requires ${side}Auth in each extended key usage, also of authorities; add it`;
  }
  if (code === 'PATH_LENGTH_EXCEEDED') {
    return 'the trusted authority permits fewer authorities below it; trust the issuer directly';
  }
  const limiting = path.find(({ extensions }) => CONSTRAINTS.some((oid) => extensions.has(oid)));
  return limiting === undefined
    ? REJECTED_CHAIN
    : `it violates the constraints of ${limiting.name}, or they cannot be checked; see the reason with openssl verify`;
}
