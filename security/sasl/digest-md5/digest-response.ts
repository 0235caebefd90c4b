import { createHash } from 'node:crypto';

/** Values from which both sides of DIGEST-MD5 compute what proves the password. */
export type DigestFacts = {
  readonly user: string;
  readonly password: string;
  readonly realm: string;
  /** Random texts of the server and of the client. */
  readonly nonce: Buffer;
  readonly cnonce: Buffer;
  /** `protocol/server`. */
  readonly uri: string;
  /** Name under which the client wants to act; null if it gives none. */
  readonly authzid: Buffer | null;
};

/**
 * Returns the `response-value` of RFC 2831, section 2.1.2.1, for the quality of protection `auth`,
 * as 32 hexadecimal digits.
 *
 * @param side whose proof it is; that of the server is `rspauth`
 */
export function digestResponse(facts: DigestFacts, side: 'client' | 'server'): string {
  const { user, password, realm, nonce, cnonce, uri, authzid } = facts;
  const secret = md5(narrowed(user), ':', narrowed(realm), ':', narrowed(password)).digest();
  const session = md5(secret, ':', nonce, ':', cnonce, ...(authzid === null ? [] : [':', authzid]));
  const method = side === 'client' ? 'AUTHENTICATE' : '';
  return md5(
    ...[session.digest('hex'), ':', nonce, ':00000001:', cnonce, ':auth:'],
    md5(method, ':', uri).digest('hex'),
  ).digest('hex');
}

function md5(...parts: readonly (string | Buffer)[]): ReturnType<typeof createHash> {
  const hash = createHash('md5');
  for (const part of parts) hash.update(part);
  return hash;
}

/** Encodes in Latin-1 if possible, and otherwise in UTF-8, as section 2.1.2.1 demands. */
function narrowed(text: string): Buffer {
  return Buffer.from(text, /^[\0-\xff]*$/.test(text) ? 'latin1' : 'utf8');
}
