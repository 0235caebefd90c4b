import { createHash, timingSafeEqual } from 'node:crypto';
import type { ACL, Id } from '../../protocol/generated/data.ts';
import { Permission } from '../../protocol/permission.ts';
import type { AccessControl } from '../auth/access-control.ts';
import type { HttpRequest } from './http-message.ts';

/** What the check needs to know about the server. */
export type AuthorizationParts = {
  readonly access: AccessControl;
  /** Returns the ACL of the znode `/`. */
  readonly rootAcl: () => readonly ACL[];
  /** The token of `http.tokenFile`; null if there is none. */
  readonly token: string | null;
  /**
   * Whether the credentials must prove something. If everybody has all permissions on `/`, those of
   * any user are sufficient otherwise. Default false, as in Apache ZooKeeper.
   */
  readonly needsProof?: boolean;
};

const EACH_PERMISSION = [1, 2, 4, 8, 16].filter((bit) => (Permission.ALL & bit) !== 0);

/** Who sends a request. */
export type Requester = Pick<HttpRequest, 'remoteAddress' | 'certificate'>;

/** Result of a check: `null` if the request is authorized. */
export type Refusal = { readonly status: 401 | 403 | 503; readonly reason: string } | null;

const REMEDY =
  'send "Authorization: digest USER:PASSWORD" of a user with all permissions on /, or "Authorization: Bearer TOKEN" with the token of http.tokenFile';

/**
 * Checks the `Authorization` header of a request that changes something or reads all data. As in
 * Apache's AdminServer, a user of the schemes `digest` and `x509` needs all permissions on the root
 * znode.
 */
export function checkAuthorization(
  header: string | undefined,
  requester: Requester,
  parts: AuthorizationParts,
): Refusal {
  const { token } = parts;
  if (header === undefined) {
    return { status: 401, reason: `this request needs authorization: ${REMEDY}` };
  }
  const [, scheme = '', text = ''] = /^(\S+)\s*(.*)$/s.exec(header.trim()) ?? [];
  switch (scheme.toLowerCase()) {
    case 'bearer':
      if (token !== null && isSame(text, token)) return null;
      return { status: 401, reason: `the token is invalid: ${REMEDY}` };
    case 'basic':
      return checkUser('digest', Buffer.from(text, 'base64'), requester, parts);
    default:
      return checkUser(scheme, Buffer.from(text), requester, parts);
  }
}

const OPEN_TO_ALL =
  'everybody has all permissions on the znode /, so that any password would do; use the token of http.tokenFile, the super user, or admin.serverPort';

function checkUser(
  scheme: string,
  credentials: Buffer,
  { remoteAddress, certificate }: Requester,
  { access, rootAcl, needsProof = false }: AuthorizationParts,
): Refusal {
  const provider = access.provider(scheme);
  // The credentials of this scheme are those of the connection.
  const isGiven = scheme === 'x509' ? certificate !== null : credentials.length > 0;
  const ids =
    isGiven && provider?.authenticates === true
      ? (provider.authenticate(credentials, remoteAddress, certificate) ?? [])
      : [];
  if (ids.length === 0) {
    return { status: 401, reason: `the credentials are invalid: ${REMEDY}` };
  }
  // deviates: Apache's server is content with one of the permissions.
  const acl = rootAcl();
  const permits = (users: readonly Id[]): boolean =>
    EACH_PERMISSION.every((permission) => access.permits(acl, permission, users));
  if (!permits(ids)) return { status: 403, reason: 'the user lacks permissions on the znode /' };
  const isProven = ids.some((id) => id.scheme === 'super') || !permits([]);
  return isProven || !needsProof ? null : { status: 403, reason: OPEN_TO_ALL };
}

function isSame(a: string, b: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}
