/** Comparisons of ACLs, and what they certainly grant. */
import { TextMap, TextSet } from '../../lib/text-map.ts';
import type { ACL, Id } from '../../protocol/generated/data.ts';
import { Permission } from '../../protocol/permission.ts';
import type { TreeUser } from './tree-port.ts';

/** Returns whether two ACLs have the same entries, in any order. */
export function equalAcls(a: readonly ACL[], b: readonly ACL[]): boolean {
  return (
    isIdenticalAcl(a, b) || (entriesBeyond(a, b).length === 0 && entriesBeyond(b, a).length === 0)
  );
}

/** Returns whether two ACLs have the same entries in the same order. */
export function isIdenticalAcl(a: readonly ACL[], b: readonly ACL[]): boolean {
  return (
    a.length === b.length && a.every((it, at) => it.perms === b[at]!.perms && hasSameId(it, b[at]!))
  );
}

/** Returns the entries of `a` that `b` lacks. */
export function entriesBeyond(a: readonly ACL[], b: readonly ACL[]): ACL[] {
  const textOf = (entry: ACL): string => `${entry.perms} ${idText(entry)}`;
  const ofB = new TextSet(b.map(textOf));
  return a.filter((entry) => !ofB.has(textOf(entry)));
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
  const granted = grantsOf(b);
  return a.every((entry) => (entry.perms & reading) === 0 || (granted(entry) & reading) !== 0);
}

/** Returns a function for the permissions that `acl` certainly grants to the id of an entry. */
export function grantsOf(acl: readonly ACL[]): (entry: ACL) => number {
  const [toAll, byId] = [grantedToAll(acl), new TextMap<number>()];
  for (const entry of acl) byId.set(idText(entry), entry.perms | (byId.get(idText(entry)) ?? 0));
  return (entry) => toAll | (byId.get(idText(entry)) ?? 0);
}

/** Returns the permissions that every client has. */
export function grantedToAll(acl: readonly ACL[]): number {
  return acl.reduce((sum, { id, perms }) => (id.scheme === 'world' ? sum | perms : sum), 0);
}

/** Compares ACLs, and ignores the hashes if one of them lacks them. */
export function looksEqual(a: readonly ACL[], b: readonly ACL[]): boolean {
  return isMaskedAcl(a) || isMaskedAcl(b) ? equalAcls(maskedAcl(a), maskedAcl(b)) : equalAcls(a, b);
}

/** Returns whether every client has all these permissions. */
export function permitsAll(acl: readonly ACL[], perms: number): boolean {
  return perms === 0 || (grantedToAll(acl) & perms) === perms;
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

function idText({ id }: ACL): string {
  return JSON.stringify([id.scheme, id.id]);
}

function hasSameId(a: ACL, b: ACL): boolean {
  return a.id.scheme === b.id.scheme && a.id.id === b.id.id;
}
