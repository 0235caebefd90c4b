import { asBuffer } from '../../lib/as-buffer.ts';
import { type DerElement, DerError, DerReader, Tag, toOid } from '../der.ts';

/**
 * Returns the subject of a certificate in the form of RFC 2253, exactly as Java's
 * `X500Principal.getName()` does. ACLs contain this text as the id of a client.
 *
 * The result is that of Java 21. Java 17 decodes every text as UTF-8, so that it gives another one
 * for a BMPString, and for letters with accents in a type other than UTF8String.
 *
 * @param certificate an X.509 certificate in DER
 * @throws {DerError} if it is none
 */
export function subjectOf(certificate: Uint8Array): string {
  const content = new DerReader(asBuffer(certificate)).enter(Tag.SEQUENCE).enter(Tag.SEQUENCE);
  content.nextIf(Tag.CONTEXT_0); // Version.
  content.next(Tag.INTEGER); // Serial number.
  content.next(Tag.SEQUENCE); // Algorithm of the signature.
  content.next(Tag.SEQUENCE); // Issuer.
  content.next(Tag.SEQUENCE); // Validity.
  const subject = content.enter(Tag.SEQUENCE).rest();
  return subject.reverse().map(formatRelativeName).join(',');
}

/** Keywords of RFC 2253 by attribute type. */
const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
]);

/** Types of text that Java decodes, and their encodings. */
const ENCODINGS: ReadonlyMap<number, 'latin1' | 'utf-8' | 'utf-16be'> = new Map([
  [0x0c, 'utf-8'], // UTF8String
  [0x13, 'latin1'], // PrintableString
  [0x14, 'latin1'], // TeletexString
  [0x16, 'latin1'], // IA5String
  [0x1b, 'latin1'], // GeneralString
  [0x1e, 'utf-16be'], // BMPString
]);

function formatRelativeName(set: DerElement): string {
  return new DerReader(set.content).rest().map(formatAttribute).join('+');
}

function formatAttribute(attribute: DerElement): string {
  const reader = new DerReader(attribute.content);
  const type = toOid(reader.next());
  const value = reader.next();
  const keyword = KEYWORDS.get(type);
  const encoding = ENCODINGS.get(value.tag);
  if (keyword === undefined || encoding === undefined) {
    return `${keyword ?? type}=#${value.bytes.toString('hex')}`;
  }
  return `${keyword}=${escapeValue(decode(value.content, encoding))}`;
}

function decode(bytes: Buffer, encoding: 'latin1' | 'utf-8' | 'utf-16be'): string {
  if (encoding === 'latin1') return bytes.toString('latin1');
  return new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes);
}

function escapeValue(text: string): string {
  // No expression for both ends, as it would take quadratic time for many spaces between letters.
  const start = text.search(/[^ \r]|$/);
  let end = text.length;
  while (end > start && ' \r'.includes(text[end - 1]!)) end--;
  const escapeAll = (spaces: string): string => spaces.replace(/[ \r]/g, '\\$&');
  const middle = text.slice(start, end).replace(/[,=+<>#;"\\]/g, '\\$&');
  return (
    escapeAll(text.slice(0, start)) + middle.replaceAll('\0', '\\00') + escapeAll(text.slice(end))
  );
}

/**
 * Returns whether Java's `new X500Principal(text)` accepts a distinguished name. It permits more
 * than RFC 2253: semicolons, spaces around each part, further keywords and quoted values.
 *
 * Deviates: a name of more than a million characters is not accepted, because regular expressions
 * cannot match a value of several million.
 */
export function isDistinguishedName(text: string): boolean {
  if (text === '') return true;
  if (text.length > MAX_CHARACTERS) return false;
  return split(text, /[,;]/g, isEscaped).every((relativeName) =>
    split(relativeName, /\+/g, (name, at) => at === 0 || name[at - 1] === '\\').every(isAttribute),
  );
}

const MAX_CHARACTERS = 1_000_000;

/**
 * Splits a name at separators that are neither escaped nor in quotes.
 *
 * As in Java, a separator counts as quoted after exactly one quote. So a value in quotes cannot
 * contain a comma if another one in quotes precedes it in the same relative name.
 */
function split(
  text: string,
  separator: RegExp,
  isPartOfValue: (text: string, at: number, from: number) => boolean,
): string[] {
  const parts: string[] = [];
  let partStart = 0;
  let from = 0;
  let quoteCount = 0;
  for (const { index } of text.matchAll(separator)) {
    // More than two make no difference.
    quoteCount += text.slice(from, index).split(/(?<!\\)"/, 3).length - 1;
    if (quoteCount !== 1 && !isPartOfValue(text, index, from)) {
      parts.push(text.slice(partStart, index));
      partStart = index + 1;
      quoteCount = 0;
    }
    from = index + 1;
  }
  return [...parts, text.slice(partStart)];
}

/**
 * Returns whether the separator at `at` is escaped. After two backslashes, Java counts all since
 * the previous separator.
 */
function isEscaped(text: string, at: number, from: number): boolean {
  if (text[at - 1] !== '\\') return false;
  if (text[at - 2] !== '\\') return true;
  return (text.slice(from, at).split('\\').length - 1) % 2 === 1;
}

/** Further keywords that Java reads, but does not write in this form. */
const INPUT_KEYWORDS: ReadonlySet<string> = new Set([
  ...KEYWORDS.values(),
  'S',
  'T',
  'IP',
  'DNQUALIFIER',
  'DNQ',
  'SURNAME',
  'GIVENNAME',
  'INITIALS',
  'GENERATION',
  'EMAIL',
  'EMAILADDRESS',
  'SERIALNUMBER',
]);

/** A word between spaces and control characters. */
const TRIMMED = /^[\0- ]*([^\0- ]+)[\0- ]*$/;

/** An unquoted value. What follows a separator that is not one for `split` is ignored. */
const PLAIN_VALUE = /^(\\[0-9a-f]{2}|\\[,=\n+<>#;\\" ]|[^,+<>;"\\])*([,+;]|$)/i;
const QUOTED_VALUE = /^"(\\[0-9a-f]{2}|\\[,=\n+<>#;\\"]|[^"\\])*"[ \n]*$/i;

function isAttribute(text: string): boolean {
  const equals = text.indexOf('=');
  if (equals === -1) return false;
  const type = TRIMMED.exec(text.slice(0, equals))?.[1]?.toUpperCase();
  if (type === undefined) return false;
  if (!INPUT_KEYWORDS.has(type) && !isOid(type.replace(/^OID\./, ''))) return false;
  const value = text.slice(equals + 1).replace(/^[ \n]+/, '');
  if (value.startsWith('#')) return isHexValue(value.slice(1));
  return (value.startsWith('"') ? QUOTED_VALUE : PLAIN_VALUE).test(value);
}

function isOid(text: string): boolean {
  if (!/^\d+(\.\d+)+$/.test(text)) return false;
  const [first = 0, second = 0] = text.split('.').map(Number);
  return first === 2 || (first < 2 && second < 40);
}

/** Returns whether `text` is a value in DER, written in hexadecimal digits. */
function isHexValue(text: string): boolean {
  if (!/^([0-9a-f]{2})+$/i.test(text)) return false;
  const reader = new DerReader(Buffer.from(text, 'hex'));
  try {
    reader.next();
    return reader.isAtEnd;
  } catch (error) {
    if (error instanceof DerError) return false;
    throw error;
  }
}
