import { isUtf8 } from 'node:buffer';

/** A line that is not blank. The first line of a file has the number 1. */
export type Line = { readonly number: number; readonly text: string };

/** JSON needs up to six characters for a byte of data, of which a znode has 1 MiB. */
const MAX_LINE_LENGTH = 8 << 20;

type Encoding = 'utf8' | 'utf16le' | 'utf16be';

/** A file is no valid export. The message has place, cause and remedy. */
export class ExportError extends Error {
  override readonly name: string = 'ExportError';
  /** The place, and what is wrong there. */
  readonly reason: string;
  readonly remedy: string;

  constructor(reason: string, remedy: string) {
    super(`${reason}; ${remedy}`);
    this.reason = reason;
    this.remedy = remedy;
  }
}

/** Returns the error about a line of a file. */
export function lineError(
  name: string,
  number: number,
  reason: string,
  remedy: string,
): ExportError {
  return new ExportError(`${name}:${number}: ${reason}`, remedy);
}

/**
 * Yields the lines of a text in UTF-8 or UTF-16, with or without a byte order mark, and with any
 * line ends. Holds one line at a time. Unlike `decodeText` it takes no invalid UTF-8 for
 * Windows-1252: a damaged byte would become wrong data.
 *
 * @param name of the file, for messages
 * @throws ExportError
 */
export async function* readLines(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  name: string,
): AsyncGenerator<Line> {
  let encoding: Encoding | null = null;
  let undecoded: Buffer = Buffer.alloc(0);
  /** The beginning of the next line; for UTF-8 with one character for each byte. */
  let partial = '';
  let isAfterReturn = false;
  let number = 0;
  const lineOf = (raw: string): Line => {
    number++;
    if (encoding !== 'utf8' || !/[\x80-\xff]/.test(raw)) return { number, text: raw.trim() };
    const bytes = Buffer.from(raw, 'latin1');
    // The byte order mark is white space to `trim`.
    if (isUtf8(bytes)) return { number, text: bytes.toString().trim() };
    throw lineError(
      name,
      number,
      'the line is not valid UTF-8',
      'save the file as UTF-8, or export it again',
    );
  };
  for await (const chunk of chunks) {
    undecoded = Buffer.concat([undecoded, chunk]);
    if (undecoded.length < 2) continue;
    encoding ??= encodingOf(undecoded, name);
    const whole = undecoded.subarray(0, undecoded.length & (encoding === 'utf8' ? -1 : -2));
    undecoded = undecoded.subarray(whole.length);
    if (encoding === 'utf16be') whole.swap16();
    const text = whole.toString(encoding === 'utf8' ? 'latin1' : 'utf16le');
    const parts = (isAfterReturn ? text.replace(/^\n/, '') : text).split(/\r\n?|\n/);
    isAfterReturn = text.endsWith('\r');
    parts[0] = partial + parts[0];
    partial = parts.pop()!;
    for (const part of parts) {
      const line = lineOf(part);
      if (line.text !== '') yield line;
    }
    if (partial.length > MAX_LINE_LENGTH) {
      throw lineError(
        name,
        number + 1,
        'the line exceeds 8 MiB, which no znode needs',
        'name a file written by okapi export',
      );
    }
  }
  // `copy` of Windows ends a file with Ctrl-Z.
  const last = lineOf(partial + undecoded.toString('latin1'));
  if (last.text !== '' && last.text !== '\x1a') yield last;
}

/** A file begins with a byte order mark or with an ASCII character. */
function encodingOf([first, second]: Buffer, name: string): Encoding {
  if (first === 0x1f && second === 0x8b) {
    throw new ExportError(`${name}: the file is compressed`, 'run gunzip -c FILE | okapi import -');
  }
  if ((first === 0xff && second === 0xfe) || second === 0) return 'utf16le';
  return (first === 0xfe && second === 0xff) || first === 0 ? 'utf16be' : 'utf8';
}
