import type { Id } from '../../../protocol/generated/data.ts';

/**
 * Marks the writes of a caller who has shown the admin token, for the history and the audit log. A
 * request without identities would count as the server's own. The scheme has no provider, so no
 * client can claim it, no ACL can name it, and it grants nothing.
 */
export const TOKEN_ID: Id = { scheme: 'token', id: '' };
