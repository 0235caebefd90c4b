import { PresentRight } from '../../../../history/reader/history-rights.ts';
import { isBelow } from '../../../../lib/text/znode-path.ts';
import { compareInt64 } from '../../../../protocol/int64.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import type { AccessControl } from '../../../clients/auth/access-control.ts';
import { nearestAncestor, permitsCaller, type ZnodeCaller } from '../caller-access.ts';

/** Returns the bits of {@link PresentRight} for each valid path. */
export function presentRights(
  tree: Pick<DataTree, 'find' | 'acl' | 'statPersisted'>,
  access: AccessControl,
  caller: ZnodeCaller,
  paths: readonly string[],
  since: Zxid,
): Uint8Array {
  /** All paths below a missing znode have its bits. */
  let missing: { readonly path: string; readonly bits: number } | null = null;
  return Uint8Array.from(paths, (path) => {
    if (missing !== null && isBelow(path, missing.path)) return missing.bits;
    const node = tree.find(path);
    const acl = tree.acl(node >= 0 ? node : nearestAncestor(tree, path));
    const isAdmin = node < 0 || permitsCaller(access, acl, Permission.ADMIN, caller);
    const hasLasted = node >= 0 && compareInt64(tree.statPersisted(node).czxid, since) <= 0;
    const bits = permitsCaller(access, acl, Permission.READ, caller)
      ? PresentRight.READ |
        (isAdmin ? PresentRight.ADMIN : 0) |
        (hasLasted ? PresentRight.LASTED : 0)
      : 0;
    if (node < 0) missing = { path, bits };
    return bits;
  });
}
