import type { SaslLogin } from '../mechanism.ts';
import { DigestMd5Client, type DigestMd5ClientOptions } from './digest-md5-client.ts';

/**
 * Returns a login with a password.
 *
 * @param options `rejection` is the message for a server's refusal
 * @param newNonce returns an unpredictable text, never the same twice
 */
export function digestMd5Login(
  options: Omit<DigestMd5ClientOptions, 'cnonce'> & { readonly rejection: string },
  newNonce: () => string,
): SaslLogin {
  return {
    begin: () => ({
      client: new DigestMd5Client({ ...options, cnonce: newNonce() }),
      ticket: null,
      accepted: () => {},
      rejected: () => options.rejection,
    }),
  };
}
