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

/** Returns the number, from 1, of the first line that is undecodable; null if there is none. */
export function undecodableLine(text: string): number | null {
  return text.split(/\r\n?|\n/).findIndex(isUndecodable) + 1 || null;
}

/** A line without its end. The first line of a file has the number 1. */
export type Line = { readonly number: number; readonly text: string; readonly isValid: boolean };

/**
 * Yields the lines of a stream as they arrive, decoded like {@link decodeText}. They end with LF,
 * CRLF or CR; `readline` would also split at U+2028, which is data. A line that exceeds `maxLength`
 * is yielded before its end has arrived, so that the caller can refuse it.
 */
export async function* decodeLines(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  maxLength: number = Number.POSITIVE_INFINITY,
): AsyncGenerator<Line> {
  let decoders: Record<'lenient' | 'strict', InstanceType<typeof TextDecoder>> | undefined;
  let head = Buffer.alloc(0);
  let isDamaged = false;
  // The lenient decoder shows the place of an invalid byte. The strict one tells it from a U+FFFD
  // that is data.
  const decode = (bytes: Uint8Array, stream: boolean): string => {
    decoders ??= {
      lenient: new TextDecoder(encodingOf(bytes)),
      strict: new TextDecoder(encodingOf(bytes), { fatal: true }),
    };
    try {
      decoders.strict.decode(bytes, { stream });
    } catch {
      isDamaged = true;
    }
    return decoders.lenient.decode(bytes, { stream });
  };
  let number = 0;
  const lineOf = (text: string): Line => {
    const isValid = isDamaged ? !isUndecodable(text) : !text.includes('\0');
    return { number: ++number, text, isValid };
  };
  let partial = '';
  let isAfterReturn = false;
  for await (const chunk of chunks) {
    head = Buffer.concat([head, chunk]);
    // A byte order mark has two bytes.
    if (decoders === undefined && head.length < 2) continue;
    const text = decode(head, true);
    head = Buffer.alloc(0);
    if (text === '') continue;
    const lines = (isAfterReturn ? text.replace(/^\n/, '') : text).split(/\r\n?|\n/);
    isAfterReturn = text.endsWith('\r');
    lines[0] = partial + lines[0];
    partial = lines.at(-1)!.length > maxLength ? '' : lines.pop()!;
    for (const line of lines) yield lineOf(line);
  }
  yield lineOf(partial + decode(head, false).replace(/[\r\n]/, ''));
}
