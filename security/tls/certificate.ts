import { type KeyObject, X509Certificate } from 'node:crypto';
import { parseCompactUtcTime } from '../../lib/utc-time.ts';
import { type DerElement, DerError, DerReader, Tag, toCount, toOid } from '../der.ts';
import { subjectOf } from './distinguished-name.ts';
import { readSignatureAlgorithm, type SignatureAlgorithm } from './signature-algorithm.ts';

/** A certificate with the fields that Node.js does not show. */
export type Certificate = {
  readonly x509: X509Certificate;
  readonly key: KeyObject;
  /** The subject in one line, for messages. */
  readonly name: string;
  /** Certificates of version 1 cannot say whether their holder is an authority. */
  readonly isFirstVersion: boolean;
  /** The serial number in hexadecimal digits. */
  readonly serial: string;
  readonly signature: SignatureAlgorithm;
  /** Name of the issuer, as {@link toNameKey} returns it. */
  readonly issuer: string;
  readonly isSelfIssued: boolean;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly extensions: Extensions;
  /** First byte of the bits of {@link KeyUsage}; all are set without that extension. */
  readonly keyUsage: number;
  /** Largest number of authorities below this one. */
  readonly maxPathLength: number;
  /** URLs of the revocation lists that can name this certificate. */
  readonly distributionPoints: readonly string[];
};

/** Extensions by their object identifiers. */
export type Extensions = ReadonlyMap<
  string,
  { readonly isCritical: boolean; readonly value: Buffer }
>;

/** Bits of the extension keyUsage. */
export const KeyUsage = { digitalSignature: 0x80, keyEncipherment: 0x20, cRLSign: 0x02 } as const;

/** Object identifiers of extensions. */
export const Extension = {
  KEY_USAGE: '2.5.29.15',
  SUBJECT_ALT_NAME: '2.5.29.17',
  BASIC_CONSTRAINTS: '2.5.29.19',
  ISSUING_DISTRIBUTION_POINT: '2.5.29.28',
  NAME_CONSTRAINTS: '2.5.29.30',
  DISTRIBUTION_POINTS: '2.5.29.31',
  POLICIES: '2.5.29.32',
  POLICY_MAPPINGS: '2.5.29.33',
  POLICY_CONSTRAINTS: '2.5.29.36',
  EXTENDED_KEY_USAGE: '2.5.29.37',
  INHIBIT_ANY_POLICY: '2.5.29.54',
  NETSCAPE_TYPE: '2.16.840.1.113730.1.1',
} as const;

/** As Java's limit for a message of the handshake (jdk.tls.maxHandshakeMessageSize). */
export const MAX_CERTIFICATE_BYTES = 32_768;

/** Tags of X.509 beside those of {@link Tag}. */
export const X509Tag = {
  BOOLEAN: 0x01,
  UTC_TIME: 0x17,
  URI: 0x86,
  EXTENSIONS: 0xa3,
} as const;

/**
 * Reads a certificate in DER (RFC 5280, section 4.1).
 *
 * @throws DerError if it is invalid, or longer than {@link MAX_CERTIFICATE_BYTES}
 */
export function readCertificate(der: Buffer): Certificate {
  if (der.length > MAX_CERTIFICATE_BYTES) {
    throw new DerError(`it has more than ${MAX_CERTIFICATE_BYTES} bytes`);
  }
  const fields = new DerReader(der).enter(Tag.SEQUENCE).enter(Tag.SEQUENCE);
  const isFirstVersion = fields.nextIf(Tag.CONTEXT_0) === null;
  const serial = toSerial(fields.next(Tag.INTEGER));
  const signature = readSignatureAlgorithm(fields.next(Tag.SEQUENCE));
  const issuer = toNameKey(fields.next(Tag.SEQUENCE));
  const validity = fields.enter(Tag.SEQUENCE);
  const subject = toNameKey(fields.next(Tag.SEQUENCE));
  const extensions = readExtensions(fields.rest().find(({ tag }) => tag === X509Tag.EXTENSIONS));
  checkPurposes(extensions);
  // The subject becomes the id of a client, where an error could no longer refuse it.
  subjectOf(der);
  const { x509, key } = decode(der);
  return {
    x509,
    key,
    name: (x509.subject || '(no subject)').split('\n').reverse().join(','),
    isFirstVersion,
    serial,
    signature,
    issuer,
    isSelfIssued: issuer === subject,
    notBeforeMs: toTimeMs(validity.next()),
    notAfterMs: toTimeMs(validity.next()),
    extensions,
    keyUsage: readBits(extensions, Extension.KEY_USAGE),
    maxPathLength: readPathLength(extensions),
    distributionPoints: readDistributionPoints(extensions),
  };
}

/**
 * Reads the names that the checks of hosts need. Node.js can throw for malformed ones.
 *
 * @throws DerError
 */
export function checkNamesReadable({ x509 }: Certificate): void {
  try {
    void x509.subjectAltName;
    x509.toLegacyObject();
  } catch (cause) {
    throw new DerError('OpenSSL cannot read its names', { cause });
  }
}

/** OpenSSL converts no longer object identifier to text. */
const MAX_PURPOSE_BYTES = 586;

/** Node.js 20 and 22.12 crash on a purpose without text, in `keyUsage` and `toLegacyObject`. */
function checkPurposes(extensions: Extensions): void {
  const value = extensions.get(Extension.EXTENDED_KEY_USAGE)?.value;
  if (value === undefined || value.length <= MAX_PURPOSE_BYTES) return;
  const purposes = new DerReader(value).enter(Tag.SEQUENCE).rest();
  if (purposes.some(({ content }) => content.length > MAX_PURPOSE_BYTES)) {
    throw new DerError('an extended key usage is too long');
  }
}

function decode(der: Buffer): Pick<Certificate, 'x509' | 'key'> {
  try {
    const x509 = new X509Certificate(der);
    const key = x509.publicKey;
    // This throws for the point at infinity, on which `asymmetricKeyDetails` aborts the process.
    if (key.asymmetricKeyType === 'ec') key.export({ type: 'spki', format: 'der' });
    return { x509, key };
  } catch (cause) {
    throw new DerError('OpenSSL cannot read it', { cause });
  }
}

/** Reads the tagged element around the extensions of a certificate or list, if there is one. */
export function readExtensions(element: DerElement | null | undefined): Extensions {
  if (element && element.content.length > MAX_CERTIFICATE_BYTES) {
    throw new DerError('the extensions are too long');
  }
  const all = element ? new DerReader(element.content).enter(Tag.SEQUENCE).rest() : [];
  const extensions: Extensions = new Map(
    all.map(({ content }) => {
      const reader = new DerReader(content);
      const oid = toOid(reader.next());
      const isCritical = Boolean(reader.nextIf(X509Tag.BOOLEAN)?.content[0]);
      return [oid, { isCritical, value: reader.next(Tag.OCTET_STRING).content }];
    }),
  );
  if (extensions.size < all.length) throw new DerError('an extension occurs twice');
  return extensions;
}

/** Returns the first eight bits of an extension that is a bit string; all if it is absent. */
export function readBits(extensions: Extensions, oid: string): number {
  const value = extensions.get(oid)?.value;
  if (value === undefined) return 0xff;
  return new DerReader(value).next(Tag.BIT_STRING).content[1] ?? 0;
}

/** Returns the elements of an extension that is a sequence; none if it is absent. */
export function readSequence(extensions: Extensions, oid: string): readonly DerElement[] {
  const value = extensions.get(oid)?.value;
  return value === undefined ? [] : new DerReader(value).enter(Tag.SEQUENCE).rest();
}

function readPathLength(extensions: Extensions): number {
  const fields = readSequence(extensions, Extension.BASIC_CONSTRAINTS);
  const length = fields.find(({ tag }) => tag === Tag.INTEGER);
  return length === undefined ? Number.POSITIVE_INFINITY : toCount(length);
}

function readDistributionPoints(extensions: Extensions): readonly string[] {
  return readSequence(extensions, Extension.DISTRIBUTION_POINTS).flatMap(({ content }) => {
    const point = new DerReader(content);
    const name = point.nextIf(Tag.CONTEXT_0);
    // Further fields limit the list to some reasons, or name another issuer of it.
    return name !== null && point.isAtEnd ? urlsOf(name) : [];
  });
}

/** Returns the URLs in the element around a DistributionPointName. */
export function urlsOf({ content }: DerElement): readonly string[] {
  const fullName = new DerReader(content).nextIf(Tag.CONTEXT_0);
  const names = fullName === null ? [] : new DerReader(fullName.content).rest();
  return names.filter(({ tag }) => tag === X509Tag.URI).map((it) => it.content.toString('latin1'));
}

/** Returns a serial number in hexadecimal digits, without zeros that pad it. */
export function toSerial({ content }: DerElement): string {
  return content.toString('hex').replace(/^(00)+(?=.)/, '');
}

/** Returns a text that is equal for names that differ in case, spaces or types of strings only. */
export function toNameKey({ content }: DerElement): string {
  if (content.length > MAX_CERTIFICATE_BYTES) throw new DerError('a name is too long');
  const parts = new DerReader(content).rest().map((part) =>
    new DerReader(part.content).rest().map((attribute) => {
      const reader = new DerReader(attribute.content);
      const type = reader.next(Tag.OID).content.toString('hex');
      const value = reader.next().content.toString('latin1');
      return [type, value.trim().replace(/ +/g, ' ').toLowerCase()];
    }),
  );
  return JSON.stringify(parts);
}

/** Returns a UTCTime or GeneralizedTime in ms since 1970. */
export function toTimeMs({ tag, content }: DerElement): number {
  const text = content.toString('latin1');
  const century = tag !== X509Tag.UTC_TIME ? '' : text < '50' ? '20' : '19';
  const [, day, time] = /^(\d{8})(\d{6})(?:\.\d+)?Z$/.exec(century + text) ?? [];
  const ms = parseCompactUtcTime(`${day}T${time}Z`);
  if (ms === null) throw new DerError('a time is invalid');
  return ms;
}
