import { decodeLines, type Line } from '../../lib/decode-text.ts';

/** JSON needs up to six characters for a byte of data, of which a znode has 1 MiB. */
const MAX_LINE_LENGTH = 8 << 20;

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
 * Yields the lines that are not blank. Holds one line at a time.
 *
 * @param name of the file, for messages
 * @throws ExportError
 */
export async function* readLines(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  name: string,
  maxLength: number = MAX_LINE_LENGTH,
): AsyncGenerator<Line> {
  for await (const { number, text, isValid } of decodeLines(chunks, maxLength)) {
    // The second byte of gzip's magic number is invalid in UTF-8.
    if (number === 1 && text.startsWith('\x1f\ufffd')) {
      const remedy = 'run gunzip -c FILE | okapi import -';
      throw new ExportError(`${name}: the file is compressed`, remedy);
    }
    if (text.length > maxLength) {
      const reason = `the line exceeds ${maxLength >> 20} MiB, which no znode of up to 1 MiB needs`;
      throw lineError(name, number, reason, 'name a file written by okapi export');
    }
    if (!isValid) {
      const remedy = 'save the file as UTF-8, or export it again';
      throw lineError(name, number, 'the line is not valid UTF-8', remedy);
    }
    // `copy` of Windows ends a file with Ctrl-Z.
    if (text.trim() !== '' && text !== '\x1a') yield { number, text: text.trim(), isValid };
  }
}
