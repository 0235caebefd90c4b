import { ErrorCode } from '../../../../protocol/error-code.ts';
import { int64ToNumber } from '../../../../protocol/int64.ts';
import { isPlainPath, isSpecialPath, ZOOKEEPER_PATH } from '../../../../protocol/path.ts';
import {
  encodePath,
  type PathBytes,
  parentOf,
  pathText,
  startsWith,
} from '../../../../protocol/path-bytes.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { WriteRequest } from '../../../../protocol/write-request.ts';
import { isLostAcl } from '../../../../storage/tree/lost-acls.ts';
import type { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';
import { listedBytes, type NodeState } from './node-state.ts';
import {
  checkSession,
  missing,
  type PrepareContext,
  type Prepared,
  permits,
  permitsQuota,
  requirePath,
  versionMatches,
  type WriteOrigin,
} from './prepare-context.ts';
import { isUnused } from './unused-node.ts';
import { countUsage } from './write-limits.ts';

const ZOOKEEPER_BYTES: PathBytes = encodePath(ZOOKEEPER_PATH);

/**
 * Prepares delete. The client needs the DELETE permission on the parent; the node's own ACL is not
 * checked. Only a super user deletes a node that has lost its ACL, because an Apache member that
 * lacks the ACL, too, fails on that transaction.
 */
export function prepareDelete(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;
  requirePath(request);
  const parentPath = deletableFrom(request);
  if (parentPath === null) return ErrorCode.BADARGUMENTS;
  const parent = context.pending.findParent(parentPath);
  if (parent === undefined) return missing(context, request);
  if (!permits(context, parent, Permission.DELETE, origin)) return ErrorCode.NOAUTH;
  if (!permitsQuota(context, request, Permission.DELETE, origin)) return ErrorCode.NOAUTH;
  const node = context.pending.find(request);
  if (node === undefined) return missing(context, request);
  if (isLostAcl(node.acl) && !permits(context, node, Permission.ADMIN, origin)) {
    return ErrorCode.NOAUTH;
  }
  if (!versionMatches(request.version, node.version)) return ErrorCode.BADVERSION;
  if (node.childCount > 0) return ErrorCode.NOTEMPTY;
  return writeDelete(context, request.type, { path: request, parentPath, node, parent }, origin);
}

/**
 * Prepares deleteContainer, with which the server deletes unused nodes. No permission is checked.
 *
 * The node is checked again: since it was found, it may have got children, or been changed or
 * replaced by another node.
 *
 * deviates: Apache's server checks only the children, and deletes a TTL node that was changed in
 * time.
 */
export function prepareDeleteContainer(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  requirePath(request);
  const parentPath = deletableFrom(request);
  if (parentPath === null) return ErrorCode.BADARGUMENTS;
  const node = context.pending.find(request);
  if (node === undefined) return ErrorCode.NONODE;
  if (node.childCount > 0) return ErrorCode.NOTEMPTY;
  if (!isUnused(node, int64ToNumber(origin.time), context.options)) return ErrorCode.BADVERSION;
  const parent = context.pending.findParent(parentPath);
  if (parent === undefined) return ErrorCode.NONODE;
  return writeDelete(context, request.type, { path: request, parentPath, node, parent }, origin);
}

/** Returns the parent's path, or null if a node with this path must not be deleted. */
export function deletableFrom(path: PathBytes): PathBytes | null {
  if (isPlainPath(path) && !startsWith(path, ZOOKEEPER_BYTES)) return parentOf(path);
  const text = pathText(path);
  return text.includes('\0') || isSpecialPath(text) ? null : parentOf(path);
}

/** A node without children that is deleted. */
export type Removal = {
  readonly path: PathBytes;
  readonly parentPath: PathBytes;
  readonly node: NodeState;
  readonly parent: NodeState;
};

/** Deletes a node from the pending changes. */
export function removeNode(context: PrepareContext, removal: Removal, origin: WriteOrigin): void {
  const { pending } = context;
  const { zxid } = origin;
  const { path, parentPath, node, parent } = removal;
  pending.change(parent, zxid);
  parent.pzxid = zxid;
  parent.childCount -= 1;
  parent.childrenBytes -= listedBytes(path, parentPath);
  countUsage(context, path, -node.dataBytes, -1, origin);
  pending.remove(node, zxid);
}

/** Writes a delete of this type, and deletes the node from the pending changes. */
export function writeDelete(
  context: PrepareContext,
  type: number,
  removal: Removal,
  origin: WriteOrigin,
): EncodedOp {
  const op = context.txn.delete(type, removal.path);
  op.known = removal.node;
  op.knownParent = removal.parent;
  removeNode(context, removal, origin);
  return op;
}
