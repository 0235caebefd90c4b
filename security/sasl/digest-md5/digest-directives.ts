import { SaslError } from '../../sasl-error.ts';

/** Directives of a message, by their names in lower case. */
export type Directives = ReadonlyMap<string, Buffer>;

const COMMA = 0x2c;
const EQUALS = 0x3d;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/**
 * Parses a message of DIGEST-MD5 (RFC 2831, section 7.1) as Java does:
 *
 * ```
 * message = *( "," / LWS ) directive *( ( "," / LWS ) directive )
 * directive = name *LWS "=" *LWS ( 1*value-character / DQUOTE *quoted-character DQUOTE )
 * ```
 *
 * @param known names of the directives to return, which must not be repeated
 * @throws SaslError
 */
export function parseDirectives(message: Buffer, known: readonly string[]): Directives {
  const found = new Map<string, Buffer>();
  let at = skipBlanks(message, 0);
  while (at < message.length) {
    if (message[at] === COMMA) {
      at = skipBlanks(message, at + 1);
      continue;
    }
    const nameEnd = endOfName(message, at);
    const name = message.toString('utf8', at, nameEnd).toLowerCase();
    const equals = skipBlanks(message, nameEnd);
    if (nameEnd === at || message[equals] !== EQUALS) {
      throw new SaslError(`the directive ${JSON.stringify(name)} has no value`);
    }
    const start = skipBlanks(message, equals + 1);
    if (start === message.length) throw new SaslError(`the directive ${name} has no value`);
    const { value, end } =
      message[start] === QUOTE ? quotedValue(message, start + 1) : plainValue(message, start);
    if (known.includes(name)) {
      if (found.has(name)) throw new SaslError(`the directive ${name} is repeated`);
      found.set(name, value);
    }
    at = skipBlanks(message, end);
  }
  return found;
}

function isBlank(byte: number | undefined): boolean {
  return byte === 0x20 || byte === 0x09 || byte === 0x0a || byte === 0x0d;
}

function skipBlanks(message: Buffer, from: number): number {
  let at = from;
  while (isBlank(message[at])) at += 1;
  return at;
}

function endOfName(message: Buffer, from: number): number {
  let at = from;
  while (at < message.length && !isBlank(message[at]) && message[at] !== EQUALS) {
    if (message[at] === COMMA) throw new SaslError('a directive has no value');
    at += 1;
  }
  return at;
}

function plainValue(message: Buffer, start: number): { value: Buffer; end: number } {
  let end = start;
  while (end < message.length && !isBlank(message[end]) && message[end] !== COMMA) end += 1;
  return { value: message.subarray(start, end), end };
}

/** Reads up to the closing quote. A backslash stands before a character that is meant literally. */
function quotedValue(message: Buffer, start: number): { value: Buffer; end: number } {
  const bytes: number[] = [];
  for (let at = start; at < message.length; at += 1) {
    if (message[at] === QUOTE) {
      const end = at + 1;
      if (end < message.length && !isBlank(message[end]) && message[end] !== COMMA) {
        throw new SaslError('there is text after a closing quote');
      }
      return { value: Buffer.from(bytes), end };
    }
    if (message[at] === BACKSLASH) at += 1;
    const byte = message[at];
    if (byte !== undefined) bytes.push(byte);
  }
  throw new SaslError('a closing quote is missing');
}

/** Returns a value in quotes. */
export function quoted(value: string): string {
  return `"${value.replace(/["\\]/g, '\\$&')}"`;
}
