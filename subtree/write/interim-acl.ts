/**
 * An interim ACL is what a znode has while it is written, if its final ACL would forbid that. It
 * has one entry for the writer, and grants to others only what the old and the final ACL both do.
 */

import type { ACL } from '../../protocol/generated/data.ts';
import { Permission } from '../../protocol/permission.ts';
import { entriesBeyond, grantsOf } from '../tree/acls.ts';

/**
 * 'marked' has an entry that says so, since an undo also works on znodes whose final ACL it cannot
 * compare. 'plain' has none, and the writer's entry permits no reading.
 */
export type InterimForm = 'marked' | 'plain';

const MARK: ACL = { perms: 0, id: { scheme: 'digest', id: 'okapi-undo:unfinished' } };
const PLAIN_PERMS = Permission.ALL & ~Permission.READ;

/** @param from the same as `to` for a new znode */
export function interimAcl(
  { from, to }: { readonly from: readonly ACL[]; readonly to: readonly ACL[] },
  own: ACL,
  form: InterimForm,
): readonly ACL[] {
  const common = (one: readonly ACL[], other: readonly ACL[]): ACL[] => {
    const granted = grantsOf(other);
    return one
      .map((entry) => ({ id: entry.id, perms: entry.perms & granted(entry) }))
      .filter(({ perms }) => perms !== 0);
  };
  const entries = from === to ? to : [...common(to, from), ...common(from, to)];
  return [...entries, ...(form === 'marked' ? [own, MARK] : [{ perms: PLAIN_PERMS, id: own.id }])];
}

/** Returns whether an ACL is an interim one of the form 'marked'. */
export function isMarkedInterim(acl: readonly ACL[]): boolean {
  return acl.some(({ perms, id }) => perms === 0 && id.id?.startsWith('okapi-undo:') === true);
}

/** Returns whether `present` can be the interim ACL of the form 'plain' of a new znode. */
export function isPlainInterim(present: readonly ACL[], wanted: readonly ACL[]): boolean {
  const further = entriesBeyond(present, wanted);
  return (
    further.length > 0 &&
    further.every(({ perms, id }) => perms === PLAIN_PERMS && id.scheme !== 'world') &&
    entriesBeyond(wanted, present).length === 0
  );
}
