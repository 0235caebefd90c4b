import { createHash } from 'node:crypto';
import { asBuffer } from '../../lib/as-buffer.ts';
import { decodeText } from '../../lib/decode-text.ts';
import { isoUtcTime } from '../../lib/utc-time.ts';
import { type DerElement, DerError, DerReader, Tag } from '../der.ts';
import {
  type Certificate,
  Extension,
  KeyUsage,
  readExtensions,
  toNameKey,
  toSerial,
  toTimeMs,
  urlsOf,
  X509Tag,
} from './certificate.ts';
import {
  isSignedBy,
  readSignatureAlgorithm,
  type SignatureAlgorithm,
} from './signature-algorithm.ts';

/** Enough for about 200,000 certificates; reading so many takes a fraction of a second. */
export const MAX_LIST_BYTES: number = 8 << 20;
/** Difference between clocks that is tolerated, as in Java. */
const CLOCK_SKEW_MS: number = 15 * 60_000;

/** Tags in an IssuingDistributionPoint. */
const ONLY_END_ENTITIES = 0x81;
const ONLY_AUTHORITIES = 0x82;

/** A certificate revocation list (RFC 5280, section 5). */
export class RevocationList {
  readonly der: Buffer;
  /** Name of the issuer, to compare with {@link Certificate.issuer}. */
  readonly issuer: string;
  readonly algorithm: SignatureAlgorithm;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number;
  readonly #signed: { readonly data: Buffer; readonly signature: Buffer };
  readonly #serials = new Set<string>();
  readonly #scope: Scope;
  /** Fingerprint of the last authority for which the signature was correct. */
  #signer: string | null = null;

  /**
   * @throws DerError if the list is invalid, longer than {@link MAX_LIST_BYTES}, or of a kind that
   *   cannot tell alone that a certificate is not revoked
   */
  constructor(der: Buffer) {
    if (der.length > MAX_LIST_BYTES) throw new DerError(`it has more than ${MAX_LIST_BYTES} bytes`);
    this.der = der;
    const outer = new DerReader(der).enter(Tag.SEQUENCE);
    const { bytes: data, content } = outer.next(Tag.SEQUENCE);
    outer.next(Tag.SEQUENCE);
    this.#signed = { data, signature: outer.next(Tag.BIT_STRING).content.subarray(1) };
    const fields = new DerReader(content);
    fields.nextIf(Tag.INTEGER);
    this.algorithm = readSignatureAlgorithm(fields.next(Tag.SEQUENCE));
    this.issuer = toNameKey(fields.next(Tag.SEQUENCE));
    this.thisUpdateMs = toTimeMs(fields.next());
    const nextUpdate = fields.nextIf(X509Tag.UTC_TIME) ?? fields.nextIf(Tag.GENERALIZED_TIME);
    if (nextUpdate === null) throw new DerError('it has no time of the next update');
    this.nextUpdateMs = toTimeMs(nextUpdate);
    const entries = new DerReader(fields.nextIf(Tag.SEQUENCE)?.content ?? Buffer.alloc(0));
    while (!entries.isAtEnd) {
      this.#serials.add(toSerial(entries.enter(Tag.SEQUENCE).next(Tag.INTEGER)));
    }
    this.#scope = readScope(fields.nextIf(Tag.CONTEXT_0));
  }

  /** Serial numbers of the revoked certificates. */
  get serials(): ReadonlySet<string> {
    return this.#serials;
  }

  /** Returns whether an authority may sign lists, and has signed this one. */
  isSignedBy({ x509, key, keyUsage }: Certificate): boolean {
    if (this.#signer === x509.fingerprint256) return true;
    if ((keyUsage & KeyUsage.cRLSign) === 0) return false;
    if (!isSignedBy(key, this.algorithm, this.#signed)) return false;
    this.#signer = x509.fingerprint256;
    return true;
  }

  /** Returns whether the list would name a certificate if it was revoked. */
  covers({ issuer, x509, distributionPoints }: Certificate): boolean {
    const { urls, only } = this.#scope;
    return (
      issuer === this.issuer &&
      only !== (x509.ca ? ONLY_END_ENTITIES : ONLY_AUTHORITIES) &&
      (urls === null || urls.some((url) => distributionPoints.includes(url)))
    );
  }

  /** Returns whether the list names a certificate. */
  revokes({ issuer, serial }: Certificate): boolean {
    return issuer === this.issuer && this.#serials.has(serial);
  }

  /** Returns why the list is not valid at a time, with the remedy; null if it is valid. */
  whyOutOfTime(nowMs: number): string | null {
    if (nowMs < this.thisUpdateMs - CLOCK_SKEW_MS) {
      return `is valid from ${isoUtcTime(this.thisUpdateMs)}; compare the clocks`;
    }
    if (nowMs <= this.nextUpdateMs + CLOCK_SKEW_MS) return null;
    return `has expired at ${isoUtcTime(this.nextUpdateMs)}; issue a new one`;
  }
}

/** Certificates of its issuer to which a list is limited; null: no such limit. */
type Scope = { readonly urls: readonly string[] | null; readonly only: number | null };

function readScope(element: DerElement | null): Scope {
  const extensions = readExtensions(element);
  for (const [oid, { isCritical }] of extensions) {
    if (!isCritical || oid === Extension.ISSUING_DISTRIBUTION_POINT) continue;
    throw new DerError(`it is a delta list, or its critical extension ${oid} is unknown`);
  }
  const value = extensions.get(Extension.ISSUING_DISTRIBUTION_POINT)?.value;
  if (value === undefined) return { urls: null, only: null };
  const point = new DerReader(value).enter(Tag.SEQUENCE);
  const name = point.nextIf(Tag.CONTEXT_0);
  const only = point.nextIf(ONLY_END_ENTITIES) ?? point.nextIf(ONLY_AUTHORITIES);
  if (!point.isAtEnd) throw new DerError('it is indirect, or only for some reasons of revocation');
  return { urls: name === null ? null : urlsOf(name), only: only?.tag ?? null };
}

/**
 * Returns each list of a file in DER. The file has one or more, in PEM or in DER.
 *
 * @throws DerError if there is none, or the last one is incomplete
 */
export function splitLists(bytes: Buffer): Buffer[] {
  if (bytes[0] === Tag.SEQUENCE && !bytes.includes('-----BEGIN ')) {
    return new DerReader(bytes).rest().map((element) => element.bytes);
  }
  const blocks = decodeText(bytes).split('-----BEGIN X509 CRL-----').slice(1);
  if (blocks.length === 0) throw new DerError('it contains no revocation list in PEM or DER');
  return blocks.map((block) => {
    const end = block.indexOf('-----END X509 CRL-----');
    if (end === -1) throw new DerError('a block in PEM has no end');
    return Buffer.from(block.slice(0, end), 'base64');
  });
}

/**
 * Returns a short text that is equal for lists of the same issuers that revoke the same
 * certificates, whatever their order, dates and signatures are.
 *
 * @throws DerError if a list is invalid
 */
export function summarizeLists(lists: readonly Uint8Array[]): string {
  const revoked = new Map<string, ReadonlySet<string>>();
  for (const { issuer, serials } of lists.map((der) => new RevocationList(asBuffer(der)))) {
    const others = revoked.get(issuer);
    revoked.set(issuer, others === undefined ? serials : new Set([...others, ...serials]));
  }
  const lines = [...revoked].map(([issuer, serials]) => issuer + [...serials].sort().join());
  const hash = createHash('sha256').update(lines.sort().join('\n')).digest('hex').slice(0, 8);
  const count = [...revoked.values()].reduce((sum, { size }) => sum + size, 0);
  return `a file that revokes ${count} certificate${count === 1 ? '' : 's'} (hash ${hash})`;
}
