/** Which ACL entries count for a caller over HTTP. */
import type { ACL, Id } from '../../../protocol/generated/data.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { ROOT_SLOT } from '../../../storage/tree/memory/znode-store.ts';
import type { ApiAccess } from '../../../subtree/api/api-types.ts';
import type { AccessControl } from '../../clients/auth/access-control.ts';
import type { Caller } from './api/api-handler.ts';

/** How a server whose data is loaded knows its users, and their permissions on `/`. */
export type Users = {
  readonly access: AccessControl;
  /** Returns the ACL of the znode `/`. */
  readonly rootAcl: () => readonly ACL[];
};

/** The parts of a caller that decide about the present znodes. */
export type ZnodeCaller = Pick<Caller, 'ids' | 'znodeAccess'>;

export type Proofs = {
  readonly ids: readonly Id[];
  /** Whether the caller is an administrator, or the server has `http.anonymous=true`. */
  readonly isTrusted: boolean;
  /** Whether the request has the ticket of a ZooKeeper connection. */
  readonly hasConnection: boolean;
};

/**
 * `world:anyone` means whoever can open a session, and reads what is there now. So it grants
 * nothing to a caller that reaches HTTP alone, and no old value to anybody. A login does not change
 * that, because every digest password gives some identity.
 */
export function accessOf({
  ids,
  isTrusted,
  hasConnection,
}: Proofs): Pick<Caller, 'znodeAccess' | 'historyAccess'> {
  if (isTrusted) return { znodeAccess: 'acls', historyAccess: 'acls' };
  const byName = (some: readonly Id[]): ApiAccess => (some.length > 0 ? 'named' : 'none');
  return {
    znodeAccess: hasConnection ? 'acls' : byName(ids),
    historyAccess: byName(secretIds(ids)),
  };
}

/** Returns the identities that count for old values. An address is no secret. */
export function secretIds(ids: readonly Id[]): readonly Id[] {
  return ids.filter(({ scheme }) => scheme !== 'ip');
}

/** Returns whether the ACL of a present znode gives one of some permissions to a caller. */
export function permitsCaller(
  access: AccessControl,
  acl: readonly ACL[],
  permissions: number,
  { ids, znodeAccess }: ZnodeCaller,
): boolean {
  if (znodeAccess === 'acls') return access.permits(acl, permissions, ids);
  return access.permitsByName(acl, permissions, ids);
}

/** Returns the nearest existing ancestor. Bisects, because a path can have thousands of levels. */
export function nearestAncestor(tree: Pick<DataTree, 'find'>, path: string): number {
  const ends: number[] = [];
  for (let at = path.indexOf('/', 1); at > 0; at = path.indexOf('/', at + 1)) ends.push(at);
  let nearest: number = ROOT_SLOT;
  for (let low = 0, high = ends.length; low < high;) {
    const middle = (low + high) >>> 1;
    const node = tree.find(path.slice(0, ends[middle]));
    if (node < 0) high = middle;
    else [nearest, low] = [node, middle + 1];
  }
  return nearest;
}
