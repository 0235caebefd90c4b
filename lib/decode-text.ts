/**
 * Decodes a text file that people edit, like "decode" of the WHATWG Encoding Standard: as UTF-8, or
 * as UTF-16 if its byte order mark says so. Invalid bytes become U+FFFD. They are harmless in a
 * comment, so each parser refuses them in its values with {@link isUndecodable}.
 */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

/** Returns the encoding of a file that begins with these bytes. */
export function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
}

/**
 * Whether a part of a decoded file had invalid bytes, or has the zeros of UTF-16 without a byte
 * order mark.
 */
export function isUndecodable(text: string): boolean {
  return /[\0\ufffd]/.test(text);
}

/** Cause and remedy for {@link isUndecodable}, to follow the name of the value. */
export const NOT_UTF8 = 'is not valid UTF-8; save the file as UTF-8';
