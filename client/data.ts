/** Data to store in a node: bytes, a text, which is stored as UTF-8, or null for none. */
export type Data = Uint8Array | string | null;

/** Returns the bytes that are stored for `data`. */
export function bytesOf(data: Data): Uint8Array | null {
  return typeof data === 'string' ? Buffer.from(data, 'utf8') : data;
}
