import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { Permission } from '../../protocol/permission.ts';
import { ApiError } from '../api/api-error.ts';
import type { ApiChangeDetails } from '../api/tree-types.ts';
import { isMaskedAcl } from '../tree/acls.ts';
import type { TreePort, Unread } from '../tree/tree-port.ts';
import { refusalError } from './write-refusal.ts';

const REASONS = {
  unreadable: 'you may not read that ACL',
  masked: 'its hashes are hidden from you, since you lack the permission ADMIN',
  unwritable: 'nobody could write the new znode',
} as const;

/**
 * Returns the ACL of a new znode for which the caller has stated none: that of its parent.
 * ZooKeeper has no inheritance, so any fixed default would publish what is stored below a protected
 * znode.
 *
 * @param path of the new znode; with missing parents, of the first of them
 * @param options `parentAcl` if it is known, as of a parent that is yet to be created; `index` is
 *   the position of the change, for errors
 * @throws ApiError ACL_REQUIRED; NO_NODE or NO_AUTH if no ACL would make the create succeed
 */
export async function inheritedAcl(
  tree: TreePort,
  path: string,
  options: {
    readonly parentAcl?: readonly ACL[] | 'denied' | undefined;
    readonly index?: number;
  } = {},
): Promise<readonly ACL[]> {
  const { index } = options;
  const parent = parentPath(path);
  const acl = options.parentAcl ?? (await readAcl(tree, parent));
  const op = { kind: 'create', path } as const;
  if (acl === 'missing') throw await refusalError(tree, op, ErrorCode.NONODE, index);
  const isWritable = acl !== 'denied' && acl.some(({ perms }) => perms & Permission.WRITE);
  if (isWritable && !isMaskedAcl(acl)) return acl;
  if (!(await tree.permits(parent, acl === 'denied' ? null : acl, Permission.CREATE)))
    throw await refusalError(tree, op, ErrorCode.NOAUTH, index);
  const reason = acl === 'denied' ? 'unreadable' : isWritable ? 'masked' : 'unwritable';
  throw new ApiError(
    'ACL_REQUIRED',
    `cannot create ${path} with the ACL of ${parent}: ${REASONS[reason]}`,
    'give it an ACL of its own',
    { ...(index !== undefined && { index }), path, parent, reason } satisfies ApiChangeDetails,
  );
}

/** As {@link inheritedAcl}, for a caller that creates the parents of `path` whenever they lack. */
export async function nearestAcl(tree: TreePort, path: string): Promise<readonly ACL[]> {
  await tree.sync();
  for (let top = path; ; top = parentPath(top)) {
    const parentAcl = await readAcl(tree, parentPath(top));
    if (parentAcl !== 'missing') return inheritedAcl(tree, top, { parentAcl });
    // The root of a chroot can be missing.
    if (parentPath(top) === ROOT_PATH) return inheritedAcl(tree, top);
  }
}

/** Reads the ACL of a znode, without its data. */
export async function readAcl(tree: TreePort, path: string): Promise<readonly ACL[] | Unread> {
  const head = (await tree.read([path], 'head'))[0]!;
  return typeof head === 'string' ? head : head.acl;
}
