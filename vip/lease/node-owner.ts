import { type ACL, digestId, Permission } from '../../client/index.ts';

/** User name of the digest identity, which all machines with the same password share. */
export const DIGEST_USER = 'okapi-vip';

/** Returns the ACL entry of nodes that belong to the machines with a password. */
export function ownerOf(password: string): ACL {
  return { perms: Permission.ALL, id: { scheme: 'digest', id: digestId(DIGEST_USER, password) } };
}
