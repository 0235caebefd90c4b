import { isUtf8 } from 'node:buffer';
import { asBuffer } from './as-buffer.ts';

/** Text of a file that people edit, with any editor and on any system. */
export type DecodedText = {
  /** Text without the byte order mark. */
  readonly text: string;
  /**
   * Text as a program reads it that decodes every file as Latin-1, as Java does with properties
   * files: one character for each byte after the mark. Null if the file is in UTF-16, which such a
   * program cannot read.
   */
  readonly asLatin1: string | null;
};

/**
 * Decodes a text file. The encoding follows from the byte order mark, or from the zeros that UTF-16
 * has between ASCII characters; otherwise it is UTF-8. A line that is invalid in UTF-8 is decoded
 * as Windows-1252, which includes Latin-1.
 */
export function decodeText(bytes: Uint8Array): DecodedText {
  const buffer = asBuffer(bytes);
  const hasMark = (...mark: readonly number[]): boolean =>
    buffer.subarray(0, mark.length).equals(Buffer.from(mark));
  if (hasMark(0xff, 0xfe)) return wide(buffer.subarray(2));
  if (hasMark(0xfe, 0xff)) return wide(swapped(buffer.subarray(2)));
  if (hasMark(0xef, 0xbb, 0xbf)) return narrow(buffer.subarray(3));
  switch (sideOfZeros(buffer.subarray(0, SAMPLE_BYTES))) {
    case 'odd':
      return wide(buffer);
    case 'even':
      return wide(swapped(buffer));
    case null:
      return narrow(buffer);
  }
}

/** Number of bytes that are examined for UTF-16. */
const SAMPLE_BYTES = 4096;

/**
 * Returns the offsets of the zeros in a UTF-16 text, whose keys and most values are ASCII. Null if
 * the text is not in UTF-16.
 */
function sideOfZeros(bytes: Buffer): 'even' | 'odd' | null {
  const counts = [0, 0];
  for (const [offset, byte] of bytes.entries()) if (byte === 0) counts[offset % 2]!++;
  const [even = 0, odd = 0] = counts;
  const quarter = bytes.length / 4;
  if (odd > quarter && even === 0) return 'odd';
  return even > quarter && odd === 0 ? 'even' : null;
}

function wide(littleEndian: Buffer): DecodedText {
  return { text: littleEndian.toString('utf16le'), asLatin1: null };
}

function swapped(bytes: Buffer): Buffer {
  return Buffer.from(bytes.subarray(0, bytes.length - (bytes.length % 2))).swap16();
}

function narrow(bytes: Buffer): DecodedText {
  const asLatin1 = bytes.toString('latin1');
  if (isUtf8(bytes)) return { text: bytes.toString('utf8'), asLatin1 };
  // Without the anchor, a long line of ASCII would take quadratic time.
  const text = asLatin1.replace(/^[^\r\n\x80-\xff]*[\x80-\xff][^\r\n]*/gm, (line) => {
    const lineBytes = Buffer.from(line, 'latin1');
    return isUtf8(lineBytes) ? lineBytes.toString('utf8') : fromWindows1252(line);
  });
  return { text, asLatin1 };
}

/**
 * The characters 0x80 to 0x9f, where Windows-1252 differs from Latin-1; five bytes have no
 * character.
 */
const WINDOWS_1252 = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ';

function fromWindows1252(latin1: string): string {
  return latin1.replace(
    /[\x80-\x9f]/g,
    (character) => WINDOWS_1252[character.charCodeAt(0) - 0x80]!,
  );
}
