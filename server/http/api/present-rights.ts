import type { Id } from '../../../protocol/generated/data.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { Permission } from '../../../protocol/permission.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { ROOT_SLOT } from '../../../storage/tree/memory/znode-store.ts';
import { PresentRight } from '../../../znodes/history/history-rights.ts';
import type { AccessControl } from '../../auth/access-control.ts';

/** Returns the bits of {@link PresentRight} for a valid path. */
export function presentRights(
  tree: Pick<DataTree, 'find' | 'acl' | 'statPersisted'>,
  access: AccessControl,
  ids: readonly Id[],
  path: string,
  since: Zxid,
): number {
  const node = tree.find(path);
  const acl = tree.acl(node >= 0 ? node : nearestAncestor(tree, path));
  if (!access.permits(acl, Permission.READ, ids)) return 0;
  const isAdmin = node < 0 || access.permits(acl, Permission.ADMIN, ids);
  const hasLasted = node >= 0 && compareInt64(tree.statPersisted(node).czxid, since) <= 0;
  return (
    PresentRight.READ | (isAdmin ? PresentRight.ADMIN : 0) | (hasLasted ? PresentRight.LASTED : 0)
  );
}

/** Searches by bisection, because a path can have thousands of levels. */
function nearestAncestor(tree: Pick<DataTree, 'find'>, path: string): number {
  const ends: number[] = [];
  for (let at = path.indexOf('/', 1); at > 0; at = path.indexOf('/', at + 1)) ends.push(at);
  let nearest: number = ROOT_SLOT;
  for (let low = 0, high = ends.length; low < high; ) {
    const middle = (low + high) >>> 1;
    const node = tree.find(path.slice(0, ends[middle]));
    if (node < 0) high = middle;
    else [nearest, low] = [node, middle + 1];
  }
  return nearest;
}
