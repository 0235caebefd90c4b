import { readFileSync, statSync } from 'node:fs';
import { MAX_TOKEN_FILE_BYTES, type TokenFacts, tokenIn } from '../../ops/http/token.ts';

const PROBLEMS: Readonly<Record<string, string>> = {
  ENOENT: 'it does not exist',
  EACCES: 'this user may not read it',
};

/** Reads the file of `http.tokenFile`. Does not throw. */
export function readTokenFile(path: string): TokenFacts {
  try {
    const facts = statSync(path);
    // Reading a pipe or a device could stop the server.
    if (!facts.isFile()) return { problem: 'it is not a regular file' };
    if (facts.size > MAX_TOKEN_FILE_BYTES) {
      return { problem: `it has more than ${MAX_TOKEN_FILE_BYTES} bytes` };
    }
    return tokenIn(readFileSync(path));
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    return { problem: PROBLEMS[code] ?? message };
  }
}
