import type { Id } from '../../../protocol/generated/data.ts';

/**
 * Marks the writes of a caller who has shown the admin token, for the history and the audit log. A
 * request without identities would count as the server's own. The scheme has no provider, so no
 * client can claim it, no ACL can name it, and it grants nothing.
 */
export const TOKEN_ID: Id = { scheme: 'token', id: '' };

/** No hash of a password has an underscore, so no client can claim such an identity. */
const STAND_IN = /^okapi-http:_/;

/**
 * Returns the identity of an HTTP caller who has none, for its entry in an interim ACL. An `ip`
 * identity would bring the rights of that address, which can be that of a proxy. Apache's leaders
 * accept this one, too.
 */
export function standInId(address: string): Id {
  return { scheme: 'digest', id: `okapi-http:_${address.replaceAll(':', '_')}` };
}

/** Returns whether an identity is one of {@link standInId}, which is no user. */
export function isStandIn({ scheme, id }: Id): boolean {
  return scheme === 'digest' && STAND_IN.test(id ?? '');
}
