import type { ACL, Id } from '../../protocol/generated/data.ts';
import { Permission } from '../../protocol/permission.ts';

/**
 * An interim ACL is what a znode has while it is written: its final ACL, and one further entry that
 * lets the writer create the children and set the final ACL. That entry permits no reading.
 */
const WRITER_PERMS = Permission.ALL & ~Permission.READ;

/** The scheme `auth` stands for the identities with which the session has logged in. */
export const OWN_IDENTITIES: Id = { scheme: 'auth', id: '' };

/** Returns `acl` with the entry of the writer. */
export function interimAcl(acl: readonly ACL[], writer: Id): readonly ACL[] {
  return [...acl, { perms: WRITER_PERMS, id: writer }];
}

/** Returns whether an interrupted writer of `wanted` can have left the ACL `present`. */
export function isInterimAcl(present: readonly ACL[], wanted: readonly ACL[]): boolean {
  const further = present.filter((entry) => !hasEntry(wanted, entry));
  return (
    further.length > 0 &&
    further.every(({ perms, id }) => perms === WRITER_PERMS && id.scheme !== 'world') &&
    wanted.every((entry) => hasEntry(present, entry))
  );
}

/** Returns an ACL that protects both the old and the new data, while one replaces the other. */
export function aclForBoth(from: readonly ACL[], to: readonly ACL[]): readonly ACL[] {
  if (permitsAll(from, Permission.READ)) return to;
  return permitsAll(to, Permission.READ) ? from : to.filter((entry) => hasEntry(from, entry));
}

/** Returns whether every client has a permission. */
export function permitsAll(acl: readonly ACL[], permission: number): boolean {
  return acl.some(({ perms, id }) => id.scheme === 'world' && (perms & permission) !== 0);
}

function hasEntry(acl: readonly ACL[], { perms, id }: ACL): boolean {
  return acl.some((it) => it.perms === perms && it.id.scheme === id.scheme && it.id.id === id.id);
}
