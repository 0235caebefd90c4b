import assert from 'node:assert/strict';
import { compactUtcTime, parseCompactUtcTime } from '../lib/utc-time.ts';

/** Tags of the types that occur in certificates, key stores and messages of Kerberos. */
export const Tag = {
  INTEGER: 0x02,
  BIT_STRING: 0x03,
  OCTET_STRING: 0x04,
  NULL: 0x05,
  OID: 0x06,
  GENERALIZED_TIME: 0x18,
  GENERAL_STRING: 0x1b,
  SEQUENCE: 0x30,
  SET: 0x31,
  /** `[0]` of a structure, whose content is a further element. */
  CONTEXT_0: 0xa0,
} as const;

/** Returns the tag `[number]` of a field whose content is a further element; 0 to 30. */
export function contextTag(number: number): number {
  return Tag.CONTEXT_0 | number;
}

/** Returns the tag `[APPLICATION number]`, whose content is a further element; 0 to 30. */
export function applicationTag(number: number): number {
  return 0x60 | number;
}

/** A value in DER, or in the parts of BER that programs use in PKCS12 files. */
export type DerElement = {
  /** Class, constructed bit and number. */
  readonly tag: number;
  readonly content: Buffer;
  /** Tag, length and content. */
  readonly bytes: Buffer;
};

/** Bytes are not in DER, or the structure is a different one. */
export class DerError extends Error {
  override readonly name: string = 'DerError';
}

const CONSTRUCTED = 0x20;
const INDEFINITE_LENGTH = 0x80;
/** Structures in certificates and key stores are less deep; limits the recursion. */
const MAX_DEPTH = 20;
/** An element of two bytes needs over 200 in memory. Longer lists are read one by one. */
const MAX_LISTED_ELEMENTS = 50_000;

/** Reads the elements of `bytes` one after the other. */
export class DerReader {
  readonly #bytes: Buffer;
  readonly #lengths: 'any' | 'definite';
  #offset = 0;

  /**
   * @param lengths `definite` refuses BER's indefinite lengths. Skipping an element then takes
   *   constant time, which matters for the bytes of a peer.
   */
  constructor(bytes: Buffer, lengths: 'any' | 'definite' = 'any') {
    this.#bytes = bytes;
    this.#lengths = lengths;
  }

  get isAtEnd(): boolean {
    return this.#offset === this.#bytes.length;
  }

  /**
   * Reads the next element.
   *
   * @param tag the expected tag; undefined for any
   */
  next(tag?: number): DerElement {
    if (this.#lengths === 'definite' && this.#bytes[this.#offset + 1] === INDEFINITE_LENGTH) {
      throw new DerError('a value has no length');
    }
    const { element, end } = readElement(this.#bytes, this.#offset, 0);
    if (tag !== undefined && element.tag !== tag) {
      throw new DerError(`expected tag ${tag}, but found ${element.tag}`);
    }
    this.#offset = end;
    return element;
  }

  /** Reads the next element if it has this tag; otherwise returns null. */
  nextIf(tag: number): DerElement | null {
    return !this.isAtEnd && this.#bytes[this.#offset] === tag ? this.next() : null;
  }

  /** Reads the next element, which has this tag, and returns a reader of its content. */
  enter(tag: number): DerReader {
    return new DerReader(this.next(tag).content, this.#lengths);
  }

  /** Reads all remaining elements. */
  rest(): DerElement[] {
    const elements: DerElement[] = [];
    while (!this.isAtEnd) {
      if (elements.length === MAX_LISTED_ELEMENTS) throw new DerError('a list is too long');
      elements.push(this.next());
    }
    return elements;
  }
}

function readElement(
  bytes: Buffer,
  start: number,
  depth: number,
): { readonly element: DerElement; readonly end: number } {
  const tag = byteAt(bytes, start);
  if ((tag & 0x1f) === 0x1f) throw new DerError('a tag has a number above 30');
  const first = byteAt(bytes, start + 1);
  let contentStart = start + 2;
  if (first === INDEFINITE_LENGTH) {
    if ((tag & CONSTRUCTED) === 0) throw new DerError('a primitive value has no length');
    return readIndefinite(bytes, start, depth);
  }
  let length = first;
  if (first > INDEFINITE_LENGTH) {
    const lengthBytes = first - INDEFINITE_LENGTH;
    if (lengthBytes > 4) throw new DerError('a value is too long');
    contentStart += lengthBytes;
    if (contentStart > bytes.length) throw new DerError('the data ends within a value');
    length = bytes.readUIntBE(start + 2, lengthBytes);
  }
  const end = contentStart + length;
  if (end > bytes.length) throw new DerError('a value is longer than the data');
  const element = {
    tag,
    content: bytes.subarray(contentStart, end),
    bytes: bytes.subarray(start, end),
  };
  return { element, end };
}

/** Reads an element whose end is marked by two zero bytes. */
function readIndefinite(
  bytes: Buffer,
  start: number,
  depth: number,
): { readonly element: DerElement; readonly end: number } {
  if (depth === MAX_DEPTH) throw new DerError('the structure is too deep');
  let end = start + 2;
  while (byteAt(bytes, end) !== 0 || byteAt(bytes, end + 1) !== 0) {
    end = readElement(bytes, end, depth + 1).end;
  }
  const element = {
    tag: byteAt(bytes, start),
    content: bytes.subarray(start + 2, end),
    bytes: bytes.subarray(start, end + 2),
  };
  return { element, end: end + 2 };
}

function byteAt(bytes: Buffer, offset: number): number {
  const byte = bytes[offset];
  if (byte === undefined) throw new DerError('the data ends within a value');
  return byte;
}

/** As in Java. Longer identifiers would take much time to convert. */
const MAX_OID_BYTES = 4096;

/** Returns the dotted form of an object identifier. */
export function toOid(element: DerElement): string {
  const { tag, content } = element;
  if (tag !== Tag.OID || content.length === 0 || content.at(-1)! >= 0x80) {
    throw new DerError('an object identifier is expected');
  }
  if (content.length > MAX_OID_BYTES) throw new DerError('an object identifier is too long');
  const parts: bigint[] = [];
  let part = 0n;
  for (const byte of content) {
    part = (part << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    parts.push(part);
    part = 0n;
  }
  // The first two parts share a number.
  const [head = 0n, ...others] = parts;
  const root = head < 80n ? head / 40n : 2n;
  return [root, head - root * 40n, ...others].join('.');
}

/** Returns a non-negative integer. Above 2^53 it is approximate, and possibly Infinity. */
export function toCount(element: DerElement): number {
  const { tag, content } = element;
  if (tag !== Tag.INTEGER || content.length === 0 || content[0]! >= 0x80) {
    throw new DerError('a positive number is expected');
  }
  return content.reduce((value, byte) => value * 256 + byte, 0);
}

/**
 * Returns the bytes of an octet string, which BER can split into several.
 *
 * @param element an octet string, possibly with a tag of its structure
 */
export function toOctets(element: DerElement): Buffer {
  if ((element.tag & CONSTRUCTED) === 0) return element.content;
  const parts = new DerReader(element.content).rest();
  if (parts.some((part) => part.tag !== Tag.OCTET_STRING)) {
    throw new DerError('an octet string is expected');
  }
  return Buffer.concat(parts.map((part) => part.content));
}

/** Enough for Kerberos's Int32 and UInt32, the latter with its leading zero. */
const MAX_INTEGER_BYTES = 5;

/** Returns a signed integer of at most 40 bits. */
export function toInteger({ tag, content }: DerElement): number {
  if (tag !== Tag.INTEGER || content.length === 0 || content.length > MAX_INTEGER_BYTES) {
    throw new DerError('an integer of 32 bits is expected');
  }
  return content.readIntBE(0, content.length);
}

/** Returns the first 32 bits of a bit string, unsigned. Bit 0 is the most significant. */
export function toBits({ tag, content }: DerElement): number {
  if (tag !== Tag.BIT_STRING || content.length === 0) {
    throw new DerError('a bit string is expected');
  }
  const bits = Buffer.alloc(4);
  content.copy(bits, 0, 1);
  return bits.readUInt32BE();
}

/** Returns a GeneralizedTime of the form `YYYYMMDDhhmmssZ`, in ms since 1970. */
export function toTime({ tag, content }: DerElement): number {
  const isTime = tag === Tag.GENERALIZED_TIME && content.length === 15;
  const text = isTime ? content.toString('latin1') : '';
  const ms = parseCompactUtcTime(`${text.slice(0, 8)}T${text.slice(8)}`);
  if (ms === null) throw new DerError('a time is expected');
  return ms;
}

/** Encodes an element whose content is the concatenation of `contents`. */
export function der(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const length = contents.reduce((sum, content) => sum + content.length, 0);
  if (length < INDEFINITE_LENGTH) return Buffer.concat([Buffer.of(tag, length), ...contents]);
  const digits: number[] = [];
  for (let rest = length; rest > 0; rest >>>= 8) digits.unshift(rest & 0xff);
  return Buffer.concat([Buffer.of(tag, INDEFINITE_LENGTH + digits.length, ...digits), ...contents]);
}

/** Encodes a signed integer of at most 40 bits. */
export function derInteger(value: number): Buffer {
  assert(Number.isInteger(value) && Math.abs(value) < 2 ** 39, 'the integer has at most 40 bits');
  let length = 1;
  while (value < -(2 ** (8 * length - 1)) || value >= 2 ** (8 * length - 1)) length++;
  const content = Buffer.alloc(length);
  content.writeIntBE(value, 0, length);
  return der(Tag.INTEGER, content);
}

/** Encodes 32 bits as a bit string. Bit 0 is the most significant. */
export function derBits(bits: number): Buffer {
  const content = Buffer.alloc(5);
  content.writeUInt32BE(bits >>> 0, 1);
  return der(Tag.BIT_STRING, content);
}

/** Encodes a time as a GeneralizedTime, rounded down to a second. */
export function derTime(msSince1970: number): Buffer {
  return der(Tag.GENERALIZED_TIME, Buffer.from(compactUtcTime(msSince1970).replace('T', '')));
}
