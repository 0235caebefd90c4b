/** Values that applications store as gzip. One of 1 MB can expand to 1 GB. */
import { constants, gunzipSync } from 'node:zlib';

/** Limit for a command, whose time no client waits for. */
export const MAX_OPENED_BYTES: number = 16 << 20;
/** Deflate expands by about 1000 at most. */
const HEAD_BYTES = 512;

export function isGzip(data: Uint8Array): boolean {
  return data[0] === 0x1f && data[1] === 0x8b && data[2] === 8;
}

/** Returns the content of gzip; null if it is damaged, or longer than `maxBytes`. */
export function openGzip(data: Uint8Array, maxBytes: number = MAX_OPENED_BYTES): Buffer | null {
  try {
    return gunzipSync(data, { maxOutputLength: maxBytes });
  } catch {
    return null;
  }
}

/** Returns the beginning of the content of gzip; null if that is damaged. */
export function openGzipHead(data: Uint8Array): Buffer | null {
  try {
    return gunzipSync(data.subarray(0, HEAD_BYTES), { finishFlush: constants.Z_SYNC_FLUSH });
  } catch {
    return null;
  }
}
