import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { ACL } from '../../../../protocol/generated/data.ts';
import { validatePath } from '../../../../protocol/path.ts';
import { pathText } from '../../../../protocol/path-bytes.ts';
import { Permission } from '../../../../protocol/permission.ts';
import { nextVersion } from '../../../../protocol/raising.ts';
import type { WriteRequest } from '../../../../protocol/write-request.ts';
import {
  checkSession,
  isReserved,
  type PrepareContext,
  type Prepared,
  permits,
  permitsQuota,
  versionMatches,
  type WriteOrigin,
} from './prepare-context.ts';
import { isValidJump, refusesFirstChange, refusesGrowth } from './write-limits.ts';

/**
 * Prepares setACL and raisingSetACL. `version` is compared with the node's aversion. Neither mtime
 * nor mzxid changes, and no watch is triggered.
 */
export function prepareSetACL(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;
  if (validatePath(pathText(request)) !== null) return ErrorCode.BADARGUMENTS;
  if (isReserved(context, request)) return ErrorCode.BADARGUMENTS;
  const acl = context.access.resolve(request.acl, origin.ids, context.txn.maxBytes);
  if (acl === ErrorCode.INVALIDACL) return acl;
  const node = context.pending.find(request);
  if (node === undefined) return ErrorCode.NONODE;
  if (!permits(context, node, Permission.ADMIN, origin)) return ErrorCode.NOAUTH;
  if (!permitsQuota(context, request, Permission.ADMIN, origin)) return ErrorCode.NOAUTH;
  if (!versionMatches(request.version, node.aversion)) return ErrorCode.BADVERSION;
  const aversion = nextVersion(node.aversion, request.minimum);
  if (aversion !== nextVersion(node.aversion, 0) && !isValidJump('aversion', request))
    return ErrorCode.BADARGUMENTS;
  if (refusesGrowth(context, aclBytes(acl) > aclBytes(node.acl))) return ErrorCode.SYSTEMERROR;
  const isFirst = node.version === 0 && node.aversion === 0;
  if (refusesFirstChange(context, isFirst)) return ErrorCode.SYSTEMERROR;
  const op = context.txn.setACL(request, acl, aversion);
  op.known = node;
  context.pending.change(node, origin.zxid);
  node.aversion = aversion;
  node.acl = acl;
  return op;
}

/** Returns the approximate size of an encoded ACL, in bytes. */
function aclBytes(acl: readonly ACL[]): number {
  let bytes = 0;
  for (const { id } of acl) bytes += 12 + (id.scheme?.length ?? 0) + (id.id?.length ?? 0);
  return bytes;
}
