import { PresentRight } from '../../../../history/reader/history-rights.ts';
import { compareInt64 } from '../../../../protocol/int64.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import type { AccessControl } from '../../../clients/auth/access-control.ts';
import { nearestAncestor, permitsCaller, type ZnodeCaller } from '../caller-access.ts';

/** Returns the bits of {@link PresentRight} for a valid path. */
export function presentRights(
  tree: Pick<DataTree, 'find' | 'acl' | 'statPersisted'>,
  access: AccessControl,
  caller: ZnodeCaller,
  path: string,
  since: Zxid,
): number {
  const node = tree.find(path);
  const acl = tree.acl(node >= 0 ? node : nearestAncestor(tree, path));
  if (!permitsCaller(access, acl, Permission.READ, caller)) return 0;
  const isAdmin = node < 0 || permitsCaller(access, acl, Permission.ADMIN, caller);
  const hasLasted = node >= 0 && compareInt64(tree.statPersisted(node).czxid, since) <= 0;
  return (
    PresentRight.READ | (isAdmin ? PresentRight.ADMIN : 0) | (hasLasted ? PresentRight.LASTED : 0)
  );
}
