/** Converts between the bytes of a value and text for an editor, without loss. */

import type { ApiData } from '../../subtree/api/api-types.ts';
import { decodeText, type Encoding } from '../text/bytes.ts';

/** 'crlf': every line of the value ends with CR LF, and `text` has LF in their place. */
export type EditableText = {
  readonly text: string;
  readonly lineEnd: 'lf' | 'crlf';
  readonly encoding: Encoding;
};

const ESCAPE_BASE = 0xdc00;
const ESCAPED_BYTE = /([\udc80-\udcff]+)/u;

/** Returns the text to edit. If line ends are mixed, each CR stays a character of the text. */
export function toEditable(bytes: Uint8Array): EditableText {
  const { text: decoded, encoding } = decodeText(bytes);
  // CodeMirror reads U+FFFF as a line break, so the bytes of this noncharacter are escaped, too.
  const text = decoded.replaceAll('\uffff', '\udcef\udcbf\udcbf');
  return text.includes('\n') && !/(^|[^\r])\n/.test(text)
    ? { text: text.replaceAll('\r\n', '\n'), lineEnd: 'crlf', encoding }
    : { text, lineEnd: 'lf', encoding };
}

/** The inverse of {@link toEditable}. */
export function fromEditable({ text, lineEnd, encoding }: EditableText): Uint8Array<ArrayBuffer> {
  const whole = lineEnd === 'crlf' ? text.replaceAll('\n', '\r\n') : text;
  if (encoding !== 'UTF-8') return toUtf16(whole, encoding === 'UTF-16LE');
  const parts = whole.split(ESCAPED_BYTE);
  const encoder = new TextEncoder();
  return joinBytes(
    parts.map((part, index) =>
      index % 2 === 0
        ? encoder.encode(part)
        : Uint8Array.from(part, (it) => it.charCodeAt(0) - ESCAPE_BASE),
    ),
  );
}

/** Returns UTF-16 with one BOM at its start, even if an edit has moved or deleted the old one. */
function toUtf16(text: string, isLittleEndian: boolean): Uint8Array<ArrayBuffer> {
  const marked = `\ufeff${text.replace('\ufeff', '')}`;
  const view = new DataView(new ArrayBuffer(2 * marked.length));
  for (let at = 0; at < marked.length; at++) {
    view.setUint16(2 * at, marked.charCodeAt(at), isLittleEndian);
  }
  return new Uint8Array(view.buffer);
}

/** Returns bytes as data for the API. Base64 is exact, and its size is predictable. */
export function toApiData(bytes: Uint8Array): NonNullable<ApiData> {
  let binary = '';
  for (let start = 0; start < bytes.length; start += 8192) {
    binary += String.fromCharCode(...bytes.subarray(start, start + 8192));
  }
  return { base64: btoa(binary) };
}

export function joinBytes(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(parts.reduce((sum, it) => sum + it.length, 0));
  let offset = 0;
  for (const part of parts) {
    bytes.set(part, offset);
    offset += part.length;
  }
  return bytes;
}

export function isGzip(bytes: Uint8Array): boolean {
  return bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8;
}

/** Whether over a fifth of the beginning of decoded text is invalid bytes or control characters. */
export function looksBinary(text: string): boolean {
  const sample = text.slice(0, 4096);
  const odd = sample.match(/(?![\t\r\n])[\p{Cc}\p{Cs}]/gu)?.length ?? 0;
  return odd * 5 > sample.length;
}
