import { readFile } from 'node:fs/promises';
import { decodeText } from '../../lib/decode-text.ts';
import { nullIfMissing } from '../../lib/error-code.ts';

/** Reads a small text file that people edit. Null if the file does not exist. */
export async function readTextFile(path: string): Promise<string | null> {
  return readFile(path).then(decodeText, nullIfMissing);
}
