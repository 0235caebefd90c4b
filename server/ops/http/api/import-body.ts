import { ApiError } from '../../../../subtree/api/api-error.ts';
import { ImportFile } from '../../../../subtree/transfer/import-file.ts';

/** The text before the file. A quote within a string is escaped, so no value can match. */
const FILE_START = /"file"\s*:\s*\{\s*"(text|base64)"\s*:\s*"/;
/** The start is found in any body that has no more white space than this within it. */
const START_LENGTH = 1024;
/** Whole characters of a JSON string. The escape of a high surrogate needs the one that follows. */
const CHARACTERS = /^(?:[^"\\]+|\\[^u]|\\ud[89ab].{8}|\\u(?!d[89ab]).{4})*/is;
/** The longest escape, which is that of a surrogate pair. */
const ESCAPE_LENGTH = 12;

/**
 * Takes the file out of the body of `POST import` while it arrives. `JSON.parse` cannot be
 * interrupted, and would need several times the memory of the file.
 */
export class ImportBodyReader {
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  /** Undefined until its string begins. */
  #file: ImportFile | undefined;
  /** Null outside of that string. */
  #encoding: 'text' | 'base64' | null = null;
  /** Text that the next chunk continues. */
  #pending = '';
  /** The last one to three digits of base64. */
  #digits = '';

  get file(): ImportFile | undefined {
    return this.#file;
  }

  /**
   * Returns the JSON around the file, whose string is left empty.
   *
   * @param chunk null at the end of the body
   * @throws ApiError
   */
  push(chunk: Uint8Array | null): Buffer {
    try {
      const text = this.#decoder.decode(chunk ?? new Uint8Array(), { stream: chunk !== null });
      this.#pending += text;
      return Buffer.from(this.#takeHead(chunk === null) + this.#takeFile());
    } catch (error) {
      // The message of the parser quotes the body, which can have a password.
      throw error instanceof ApiError ? error : invalidJson();
    }
  }

  #takeHead(isEnd: boolean): string {
    if (this.#file !== undefined) return '';
    const start = FILE_START.exec(this.#pending);
    if (start === null) {
      if (isEnd) return this.#take(this.#pending.length);
      const length = Math.max(0, this.#pending.length - START_LENGTH);
      const splitsPair = (this.#pending.codePointAt(length - 1) ?? 0) > 0xffff;
      return this.#take(length - Number(splitsPair));
    }
    this.#file = new ImportFile();
    this.#encoding = start[1] as 'text' | 'base64';
    return this.#take(start.index + start[0].length);
  }

  /** Returns what follows the file. */
  #takeFile(): string {
    if (this.#file === undefined) return '';
    if (this.#encoding !== null) {
      const text: string = JSON.parse(`"${this.#take(CHARACTERS.exec(this.#pending)![0].length)}"`);
      const isLast = this.#pending.startsWith('"');
      if (/\p{Surrogate}/u.test(text)) throw invalidJson();
      if (!isLast && this.#pending.length >= ESCAPE_LENGTH) throw invalidJson();
      this.#file.add(this.#encoding === 'text' ? Buffer.from(text) : this.#decode(text, isLast));
      if (!isLast) return '';
      this.#encoding = null;
    }
    return this.#take(this.#pending.length);
  }

  #decode(text: string, isLast: boolean): Buffer {
    const digits = this.#digits + text;
    const whole = isLast ? digits : digits.slice(0, digits.length & ~3);
    this.#digits = digits.slice(whole.length);
    const bytes = Buffer.from(whole, 'base64');
    // Node.js skips invalid characters.
    if (bytes.toString('base64') === whole) return bytes;
    const remedy = 'write base64 with padding, and without line ends';
    throw new ApiError('BAD_REQUEST', 'the file is not valid base64', remedy);
  }

  #take(length: number): string {
    const text = this.#pending.slice(0, length);
    this.#pending = this.#pending.slice(length);
    return text;
  }
}

export function invalidJson(): ApiError {
  return new ApiError('BAD_REQUEST', 'the body is not valid JSON in UTF-8');
}
