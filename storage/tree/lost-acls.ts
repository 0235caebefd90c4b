import type { Log } from '../../lib/log.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { DataTree } from './data-tree.ts';
import { pathOf } from './node-record.ts';

const SCHEME = 'unresolved';

/**
 * Stands for an ACL that a snapshot lacks. Apache's server writes its table of ACLs before the
 * znodes, so the log after a snapshot can supply one, but it can also lose one for good
 * (ZOOKEEPER-3306, ZOOKEEPER-4689, ZOOKEEPER-4846).
 *
 * It grants no permission to anybody (an empty list would grant all), and has a scheme that no
 * client can use. It is stored like any other ACL, so Apache's server denies access, too.
 */
export const UNRESOLVED_ACL: readonly ACL[] = [{ perms: 0, id: { scheme: SCHEME, id: '' } }];

export const LOST_ACL_REMEDY =
  'as a super user, set their ACL (okapi acl --set), or delete them once no member runs Apache ZooKeeper';

/** The znodes with `UNRESOLVED_ACL`: their number, and the first of their paths. */
export type LostAcls = { readonly count: number; readonly paths: readonly string[] };

const MAX_PATHS = 100;

/** Also recognizes a copy of `UNRESOLVED_ACL` from a file or another server. */
export function isLostAcl(acl: readonly ACL[]): boolean {
  return acl[0]?.id.scheme === SCHEME;
}

export function hasLostAcls(tree: DataTree): boolean {
  return keyOfLost(tree) !== undefined;
}

/** Returns null if there are none. Only otherwise does it visit every znode. */
export function findLostAcls(tree: DataTree): LostAcls | null {
  const key = keyOfLost(tree);
  if (key === undefined) return null;
  const paths: string[] = [];
  let count = 0;
  tree.forEachNode((node) => {
    if (node.aclKey === key && count++ < MAX_PATHS) paths.push(pathOf(node) || '/');
  });
  return { count, paths };
}

export function logLostAcls(tree: DataTree, log: Log): void {
  const lost = findLostAcls(tree);
  if (lost === null) return;
  log.error(
    { count: lost.count, paths: [...lost.paths] },
    `znodes have lost their ACL, so access to them is denied; ${LOST_ACL_REMEDY}`,
  );
}

function keyOfLost(tree: DataTree): number | undefined {
  return tree.aclTable().find(({ acl }) => isLostAcl(acl))?.key;
}
