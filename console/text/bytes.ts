import type { ApiData } from '../../znodes/api/api-types.ts';

/** Returns the bytes of a value; none for null. */
export function toBytes(data: ApiData): Uint8Array<ArrayBuffer> {
  if (data === null) return new Uint8Array();
  if ('text' in data) return new TextEncoder().encode(data.text);
  return Uint8Array.from(atob(data.base64), (character) => character.charCodeAt(0));
}

export type Encoding = 'UTF-8' | 'UTF-16LE' | 'UTF-16BE';

/** Returns a value as text; see {@link decodeText}. */
export function toText(data: ApiData): string {
  return data !== null && 'text' in data ? data.text : decodeText(toBytes(data)).text;
}

/** Decodes valid UTF-16 that has a BOM, and all else by {@link decodeBytes}. A BOM is kept. */
export function decodeText(bytes: Uint8Array): { text: string; encoding: Encoding } {
  const mark = (bytes[0] ?? 0) * 256 + (bytes[1] ?? 0);
  if (mark === 0xfffe || mark === 0xfeff) {
    const encoding = mark === 0xfffe ? 'UTF-16LE' : 'UTF-16BE';
    const text = new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes);
    // U+FFFD replaces what is invalid. The others suggest binary data.
    if (!/[\0\ufffd\uffff]/.test(text)) return { text, encoding };
  }
  return { text: decodeBytes(bytes), encoding: 'UTF-8' };
}

/**
 * Decodes UTF-8 without loss: an invalid byte becomes the lone surrogate U+DC00 plus that byte, as
 * with Python's `surrogateescape`. The components for text show it as `\xff`. A BOM is kept.
 */
export function decodeBytes(bytes: Uint8Array): string {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  let text = '';
  let start = 0;
  for (let at = 0; at < bytes.length; ) {
    const length = sequenceLength(bytes, at);
    if (length > 0) {
      at += length;
      continue;
    }
    if (at > start) text += decoder.decode(bytes.subarray(start, at));
    text += String.fromCharCode(0xdc00 + bytes[at]!);
    at += 1;
    start = at;
  }
  return text + decoder.decode(bytes.subarray(start));
}

/** Returns the length of the UTF-8 sequence at an index; 0 if it is invalid (RFC 3629, 4). */
function sequenceLength(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  if (first < 0x80) return 1;
  if (first < 0xc2 || first > 0xf4) return 0;
  const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  const second = bytes[at + 1] ?? 0;
  if (second < (first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80)) return 0;
  if (second > (first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf)) return 0;
  for (let index = 2; index < length; index += 1) {
    if (((bytes[at + index] ?? 0) & 0xc0) !== 0x80) return 0;
  }
  return length;
}
