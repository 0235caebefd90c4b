import { X509Certificate } from 'node:crypto';
import { DerError } from '../der.ts';
import { type Certificate, readCertificate } from './certificate.ts';

/**
 * Returns `own`, followed by the certificate of its issuer, and so on, as far as they are among
 * `certificates`.
 */
export function chainOf(
  own: X509Certificate,
  certificates: readonly X509Certificate[],
): X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next: X509Certificate | undefined = own;
  while (next !== undefined) {
    chain.push(next);
    next = issuerOf(next, certificates);
    // Authorities can certify each other.
    if (next !== undefined && chain.includes(next)) break;
  }
  return chain;
}

/** Returns the certificates whose issuers among `certificates` lead into a circle. */
export function inCircles(certificates: readonly X509Certificate[]): readonly X509Certificate[] {
  const signed = certificates.filter((each) => !each.checkIssued(each));
  const left = signed.filter((each) => signed.some((issuer) => each.checkIssued(issuer)));
  return left.length === certificates.length ? left : inCircles(left);
}

/** Returns undefined for a certificate that its holder has issued. */
function issuerOf(
  certificate: X509Certificate,
  candidates: readonly X509Certificate[],
): X509Certificate | undefined {
  if (certificate.checkIssued(certificate)) return undefined;
  const issuers = candidates.filter(
    (candidate) => certificate.checkIssued(candidate) && certificate.verify(candidate.publicKey),
  );
  const endOf = ({ raw }: X509Certificate): number => readCertificate(raw).notAfterMs;
  // A store can have the renewed certificate of an authority beside the old one.
  return issuers.sort((a, b) => endOf(b) - endOf(a))[0];
}

/** A trusted certificate that is malformed confirms nobody, and must not affect the others. */
export function readTrusted(pem: string): Certificate[] {
  try {
    return [readCertificate(new X509Certificate(pem).raw)];
  } catch (error) {
    if (error instanceof DerError) return [];
    throw error;
  }
}

/** Returns whether an authority has signed a certificate. */
export function hasIssued(authority: Certificate, { x509 }: Certificate): boolean {
  return x509.checkIssued(authority.x509) && x509.verify(authority.key);
}
