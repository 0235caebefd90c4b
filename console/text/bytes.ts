import type { ApiData } from '../../subtree/api/api-types.ts';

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

/**
 * Decodes UTF-8, or UTF-16 after its BOM, which is kept. Any other value is not text, and each of
 * its bytes beyond ASCII becomes the lone surrogate U+DC00 plus that byte. No text has those, so no
 * byte is lost. The components for text show them as `\xff`.
 */
export function decodeText(bytes: Uint8Array): { text: string; encoding: Encoding } {
  const mark = (bytes[0] ?? 0) * 256 + (bytes[1] ?? 0);
  const encoding = mark === 0xfffe ? 'UTF-16LE' : mark === 0xfeff ? 'UTF-16BE' : 'UTF-8';
  try {
    const text = new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
    // Binary data can begin like a BOM, and the editor cannot hold U+FFFF.
    if (encoding === 'UTF-8' || !/[\0\uffff]/.test(text)) return { text, encoding };
  } catch {
    // The value has invalid bytes.
  }
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte < 0x80 ? byte : 0xdc00 + byte);
  return { text, encoding: 'UTF-8' };
}
