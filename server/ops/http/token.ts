import { decodeText, isUndecodable, NOT_UTF8 } from '../../../lib/decode-text.ts';

/** The token in a file, or why the file has none. */
export type TokenFacts = { readonly token: string } | { readonly problem: string };

/** Largest file of a token. The token must fit into the head of a request, with other headers. */
export const MAX_TOKEN_FILE_BYTES = 8192;

/** How to make a token, for messages. */
export const TOKEN_FORM = 'as openssl rand -hex 32 prints it';

/** Returns the token in the content of a token file: its one line, without blanks around it. */
export function tokenIn(bytes: Uint8Array): TokenFacts {
  const token = decodeText(bytes).trim();
  if (token === '') return { problem: 'it is empty' };
  if (isUndecodable(token)) return { problem: `it ${NOT_UTF8}` };
  if (/[\r\n]/.test(token)) return { problem: 'it has more than one line' };
  if (/[^\t\x20-\x7e\xa0-\xff]/.test(token)) {
    return { problem: 'it has characters that an HTTP header cannot carry' };
  }
  return { token };
}
