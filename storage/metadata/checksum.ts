import { crc32 } from 'node:zlib';
import { optional, type Stored } from './stored.ts';

/** Returns the CRC-32 of a text, as eight hexadecimal digits. */
export function checksumOf(text: string): string {
  return crc32(text).toString(16).padStart(8, '0');
}

/**
 * Returns the fields of a JSON file with a last one, `checksum`. It covers the values and not their
 * layout. Later formats must keep it, so that a reader can tell them from a flipped bit in
 * `format`.
 */
export function withChecksum(fields: object): object {
  return { ...fields, checksum: checksumOf(JSON.stringify(fields)) };
}

/** Whether the parsed content of a JSON file is damaged. Earlier releases write no checksum. */
export function hasWrongChecksum({ checksum, ...fields }: Record<string, unknown>): boolean {
  return checksum !== undefined && checksum !== checksumOf(JSON.stringify(fields));
}

/**
 * Decodes a JSON file with `format` and `checksum`. A file of a later format has an error, and a
 * damaged one has none.
 *
 * @param toValue returns null if a field is invalid
 */
export function decodeChecked<Value>(
  bytes: Buffer,
  path: string,
  known: { readonly format: number; readonly needsChecksum?: true },
  toValue: (fields: Record<string, unknown>) => Value | null,
): Stored<Value> {
  let fields: Record<string, unknown>;
  try {
    fields = JSON.parse(bytes.toString()) ?? {};
  } catch {
    return { kind: 'invalid', error: null };
  }
  const { format, checksum } = fields;
  const lacksChecksum = known.needsChecksum === true && checksum === undefined;
  if (lacksChecksum || hasWrongChecksum(fields)) return { kind: 'invalid', error: null };
  if (typeof format === 'number' && format > known.format) {
    const text = `cannot read ${path}: it has format ${format}; start the later release of Okapi that has written it`;
    return { kind: 'invalid', error: new Error(text) };
  }
  return optional(format === known.format ? toValue(fields) : null);
}
