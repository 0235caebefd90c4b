/** Comparisons of ACLs, and what they certainly grant. */
import type { ACL, Id } from '../../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import type { TreeUser } from './tree-port.ts';

/** Returns whether two ACLs have the same entries, in any order. */
export function equalAcls(a: readonly ACL[], b: readonly ACL[]): boolean {
  return a.every((entry) => hasEntry(b, entry)) && b.every((entry) => hasEntry(a, entry));
}

/** Returns whether a digest id lacks its hash, as for a client without the permission ADMIN. */
export function isMaskedAcl(acl: readonly ACL[]): boolean {
  return acl.some(({ id }) => id.scheme === 'digest' && id.id?.endsWith(':x') === true);
}

/** Returns an ACL without the hashes of its digest ids. */
export function maskedAcl(acl: readonly ACL[]): readonly ACL[] {
  return acl.map(({ perms, id }) => ({
    perms,
    id: id.scheme === 'digest' ? { ...id, id: id.id?.replace(/:.*/, ':x') ?? null } : id,
  }));
}

/** Returns whether each client that may read by `a`, or may let itself read, may also by `b`. */
export function hasNoOtherReaders(a: readonly ACL[], b: readonly ACL[]): boolean {
  const reading = Permission.READ | Permission.ADMIN;
  return a.every((entry) => (entry.perms & reading) === 0 || (grantedTo(b, entry) & reading) !== 0);
}

/** Returns the permissions that `acl` certainly grants to the id of `entry`. */
export function grantedTo(acl: readonly ACL[], entry: ACL): number {
  return acl
    .filter((it) => it.id.scheme === 'world' || hasSameId(it, entry))
    .reduce((sum, { perms }) => sum | perms, 0);
}

/** Compares ACLs, and ignores the hashes if one of them lacks them. */
export function looksEqual(a: readonly ACL[], b: readonly ACL[]): boolean {
  return isMaskedAcl(a) || isMaskedAcl(b) ? equalAcls(maskedAcl(a), maskedAcl(b)) : equalAcls(a, b);
}

/** Returns whether every client has all these permissions. */
export function permitsAll(acl: readonly ACL[], perms: number): boolean {
  return perms === 0 || (grantedTo(acl, OPEN_ACL_UNSAFE[0]!) & perms) === perms;
}

export function hasEntry(acl: readonly ACL[], entry: ACL): boolean {
  return acl.some((it) => it.perms === entry.perms && hasSameId(it, entry));
}

/** Returns the user who has these identities. Rights of a network count as not certain. */
export function userOfIds(own: readonly Id[]): TreeUser {
  const ids = [{ scheme: 'world', id: 'anyone' }, ...own];
  const isSuper = ids.some(({ scheme }) => scheme === 'super');
  const address = ids.find(({ scheme }) => scheme === 'ip');
  const hasLogin = ids.some(({ scheme }) => scheme !== 'world' && scheme !== 'ip');
  return {
    isGranted: (acl, perms) => {
      const granted = acl
        .filter(({ id }) => ids.some((it) => it.scheme === id.scheme && it.id === id.id))
        .reduce((sum, entry) => sum | entry.perms, 0);
      return isSuper || (granted & perms) === perms;
    },
    // Other clients can have the same address, so it gets no permission to read.
    entry:
      hasLogin || address === undefined
        ? { perms: Permission.ALL, id: { scheme: 'auth', id: '' } }
        : { perms: Permission.ALL & ~Permission.READ, id: address },
  };
}

function hasSameId(a: ACL, b: ACL): boolean {
  return a.id.scheme === b.id.scheme && a.id.id === b.id.id;
}
