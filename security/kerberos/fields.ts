import { isUtf8 } from 'node:buffer';
import {
  applicationTag,
  contextTag,
  type DerElement,
  DerError,
  DerReader,
  der,
  Tag,
} from '../der.ts';

/**
 * The fields of a SEQUENCE in which each has a tag `[n]`, as in all structures of Kerberos. Unknown
 * fields are ignored. Everything in this file throws a DerError for another structure.
 */
export class Fields {
  readonly #contents: (Buffer | undefined)[] = [];

  constructor(sequence: DerElement) {
    const reader = new DerReader(expectTag(sequence, Tag.SEQUENCE).content, 'definite');
    while (!reader.isAtEnd) {
      // The numbers ascend and are below 31, which limits this loop.
      const { tag, content } = reader.next();
      const number = tag - contextTag(0);
      if (number < this.#contents.length || number > 30) {
        throw new DerError('the fields of a structure are out of order');
      }
      this.#contents[number] = content;
    }
  }

  /**
   * Returns the fields of `[APPLICATION number] SEQUENCE`. Bytes after it are ignored, since a
   * plaintext may be padded.
   */
  static ofMessage(bytes: Buffer, number: number): Fields {
    return new Fields(new DerReader(bytes, 'definite').enter(applicationTag(number)).next());
  }

  /** Returns the value of a required field. */
  get(number: number): DerElement {
    const content = this.#contents[number];
    if (content === undefined) throw new DerError(`the field ${number} of a structure is missing`);
    return new DerReader(content, 'definite').next();
  }

  /** Returns the converted value of an optional field, or null. */
  optional<T>(number: number, convert: (element: DerElement) => T): T | null {
    return this.#contents[number] === undefined ? null : convert(this.get(number));
  }
}

/** Encodes a SEQUENCE in which `values[n]` has the tag `[n]`. Null leaves a field out. */
export function derFields(values: readonly (Buffer | null)[]): Buffer {
  const fields = values.flatMap((value, n) => (value === null ? [] : [der(contextTag(n), value)]));
  return der(Tag.SEQUENCE, ...fields);
}

/** Encodes `[APPLICATION number] SEQUENCE`, with fields as in {@link derFields}. */
export function derMessage(number: number, values: readonly (Buffer | null)[]): Buffer {
  return der(applicationTag(number), derFields(values));
}

/** Returns the elements of a SEQUENCE OF that has at most `maxCount`. */
export function toList(sequence: DerElement, maxCount: number): DerElement[] {
  const reader = new DerReader(expectTag(sequence, Tag.SEQUENCE).content, 'definite');
  const elements: DerElement[] = [];
  while (!reader.isAtEnd) {
    if (elements.length === maxCount) throw new DerError(`a list has more than ${maxCount} items`);
    elements.push(reader.next());
  }
  return elements;
}

/** Returns the content of an OCTET STRING, without a copy. */
export function toBytes(element: DerElement): Buffer {
  return expectTag(element, Tag.OCTET_STRING).content;
}

/** Encodes an OCTET STRING. */
export function derBytes(bytes: Buffer): Buffer {
  return der(Tag.OCTET_STRING, bytes);
}

/** Returns a KerberosString. Invalid UTF-8 is refused: two names would decode to the same text. */
export function toText(element: DerElement): string {
  const { content } = expectTag(element, Tag.GENERAL_STRING);
  if (!isUtf8(content)) throw new DerError('a name is not in UTF-8');
  return content.toString();
}

/** Encodes a KerberosString in UTF-8. */
export function derText(text: string): Buffer {
  return der(Tag.GENERAL_STRING, Buffer.from(text));
}

function expectTag(element: DerElement, tag: number): DerElement {
  if (element.tag !== tag) throw new DerError(`expected tag ${tag}, but found ${element.tag}`);
  return element;
}
