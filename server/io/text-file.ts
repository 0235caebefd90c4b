import { readFile } from 'node:fs/promises';
import { decodeText } from '../../lib/decode-text.ts';

/** Reads a small text file that people edit. Null if the file does not exist. */
export async function readTextFile(path: string): Promise<string | null> {
  try {
    return decodeText(await readFile(path));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}
