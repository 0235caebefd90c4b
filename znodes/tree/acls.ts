/** Comparisons of ACLs, and the ACL that a znode has while an undo works on it. */
import type { ACL } from '../../protocol/generated/data.ts';
import { Permission } from '../../protocol/permission.ts';

/** Grants nothing. It marks an interim ACL, for a repeated undo and for people. */
const INTERIM_MARK: ACL = { perms: 0, id: { scheme: 'digest', id: 'okapi-undo:unfinished' } };

/** Returns whether two ACLs have the same entries, in any order. */
export function equalAcls(a: readonly ACL[], b: readonly ACL[]): boolean {
  const has = (acl: readonly ACL[], entry: ACL): boolean =>
    acl.some((it) => it.perms === entry.perms && hasSameId(it, entry));
  return a.every((entry) => has(b, entry)) && b.every((entry) => has(a, entry));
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

/** Returns whether an undo has set this ACL, and has not replaced it yet. */
export function isInterimAcl(acl: readonly ACL[]): boolean {
  return acl.some(({ perms, id }) => perms === 0 && id.id?.startsWith('okapi-undo:') === true);
}

/** Returns an ACL that grants what both `a` and `b` grant, and `own` to the user of the undo. */
export function interimAcl(a: readonly ACL[], b: readonly ACL[], own: ACL): readonly ACL[] {
  const common = (from: readonly ACL[], other: readonly ACL[]): ACL[] =>
    from.map((entry) => ({ id: entry.id, perms: entry.perms & granted(other, entry) }));
  const entries = a === b ? a : [...common(a, b), ...common(b, a)];
  return [...entries.filter(({ perms }) => perms !== 0), own, INTERIM_MARK];
}

/** Returns whether each client that may read by `a`, or may let itself read, may also by `b`. */
export function hasNoOtherReaders(a: readonly ACL[], b: readonly ACL[]): boolean {
  const reading = Permission.READ | Permission.ADMIN;
  return a.every((entry) => (entry.perms & reading) === 0 || (granted(b, entry) & reading) !== 0);
}

/** Returns the permissions that `acl` certainly grants to the id of `entry`. */
function granted(acl: readonly ACL[], entry: ACL): number {
  return acl
    .filter((it) => it.id.scheme === 'world' || hasSameId(it, entry))
    .reduce((sum, { perms }) => sum | perms, 0);
}

function hasSameId(a: ACL, b: ACL): boolean {
  return a.id.scheme === b.id.scheme && a.id.id === b.id.id;
}
