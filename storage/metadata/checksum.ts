import { crc32 } from 'node:zlib';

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
