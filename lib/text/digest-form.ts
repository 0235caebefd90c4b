/**
 * Matches a whole id of the scheme `digest` that a login can have: a user, and a hash in base64 of
 * 16, 20, 28, 32, 48 or 64 bytes. It is a text, because it is also the `pattern` of a field.
 */
export const DIGEST_ID_PATTERN: string = `[^:]*:(${[16, 20, 28, 32, 48, 64].map(base64Of).join('|')})`;

export const DIGEST_REMEDY: string =
  'log in as that user and use the scheme auth, or get the hash from: ' +
  "printf %s 'USER:PASSWORD' | openssl sha1 -binary | base64";

/** Returns whether no login can match an id, as when a password stands in the place of its hash. */
export function lacksHash(id: { readonly scheme: string; readonly id: string }): boolean {
  return id.scheme === 'digest' && !new RegExp(`^${DIGEST_ID_PATTERN}$`).test(id.id);
}

function base64Of(bytes: number): string {
  return `[A-Za-z0-9+\\/]{${Math.ceil((bytes * 4) / 3)}}${'='.repeat((bytes * 2) % 3)}`;
}
