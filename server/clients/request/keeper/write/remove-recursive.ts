import assert from 'node:assert';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { int64ToNumber } from '../../../../../protocol/int64.ts';
import { OPS_PER_STEP } from '../../../../../protocol/multi-codec.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { type PathBytes, parentOf, pathText } from '../../../../../protocol/path-bytes.ts';
import { Permission } from '../../../../../protocol/permission.ts';
import type { WriteRequest } from '../../../../../protocol/write-request.ts';
import type { EncodedOp } from '../../../../../storage/txn/encoded-txn.ts';
import { TurnBudget } from '../../../../turn-budgets.ts';
import { writeNoChange } from '../../write/check-version.ts';
import { deletableFrom, writeDelete } from '../../write/delete.ts';
import {
  checkSession,
  isReserved,
  type PrepareContext,
  type Prepared,
  permits,
  permitsQuota,
  type WriteOrigin,
} from '../../write/prepare-context.ts';

/** Largest number of operations in a transaction with a removal. Each server applies it at once. */
export const MAX_REMOVED_NODES = 50_000;

/** Bytes of a delete in a multi, without its path: type, length, and the length of the path. */
const DELETE_BYTES = 12;

/**
 * Prepares removeRecursive as deletes within a multi: children before their parents, and the node
 * of the request last. Returns that last operation. The client needs DELETE on the parent and on
 * each node.
 *
 * A subtree with more nodes than the request permits is NOTEMPTY, and so is one that does not fit
 * into the transaction.
 */
export function* prepareRemoveRecursive(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Generator<void, Prepared> {
  const { pending, txn } = context;
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;
  const parentPath = deletableFrom(request);
  if (parentPath === null) return ErrorCode.BADARGUMENTS;
  const parent = pending.findParent(parentPath);
  if (parent !== undefined && !permits(context, parent, Permission.DELETE, origin))
    return ErrorCode.NOAUTH;
  const top = parent === undefined ? undefined : pending.find(request);
  if (top === undefined) {
    return isReserved(context, request) ? ErrorCode.BADARGUMENTS : writeNoChange(context, request);
  }
  if (!permits(context, top, Permission.DELETE, origin)) return ErrorCode.NOAUTH;
  if (!permitsQuota(context, request, Permission.DELETE, origin)) return ErrorCode.NOAUTH;

  // Keeper removes a node without children whatever the limit is.
  const limit = Math.max(request.version >>> 0, 1);
  const maxCount = Math.min(limit, MAX_REMOVED_NODES - txn.opCount);
  const subtree = pending.subtree(request, maxCount);
  if (subtree.visitedCount > TurnBudget.SHORT_REMOVAL) yield;
  if (subtree.count > limit) return ErrorCode.NOTEMPTY;
  const txnBytes = subtree.pathBytes + subtree.count * DELETE_BYTES;
  if (subtree.count > maxCount || !txn.hasSpace(txnBytes)) {
    context.onTooLong(txnBytes);
    return refuseTooLarge(context, request, origin);
  }
  let last: EncodedOp | null = null;
  for (const path of subtree.paths) {
    if (last !== null) {
      txn.endOp(last);
      txn.beginOp();
    }
    const deleted = removeLeaf(context, path, origin);
    if (deleted === null) return ErrorCode.NOAUTH;
    last = deleted;
    if (txn.opCount % OPS_PER_STEP === OPS_PER_STEP - 1) yield;
  }
  return last!;
}

/** Deletes a node whose children are deleted. Returns null if the client must not. */
function removeLeaf(
  context: PrepareContext,
  path: PathBytes,
  origin: WriteOrigin,
): EncodedOp | null {
  const node = context.pending.find(path);
  assert(node?.childCount === 0, 'a subtree has all nodes, and children before their parents');
  if (!permits(context, node, Permission.DELETE, origin)) return null;
  const parentPath = parentOf(path)!;
  const parent = context.pending.findParent(parentPath)!;
  return writeDelete(context, OpCode.delete, { path, parentPath, node, parent }, origin);
}

function refuseTooLarge(
  { log, warnings, txn }: PrepareContext,
  path: PathBytes,
  { time, session }: WriteOrigin,
): ErrorCode {
  if (warnings.passes('removal', int64ToNumber(time))) {
    log.warn(
      {
        session: session?.hex,
        path: pathText(path),
        limitNodes: MAX_REMOVED_NODES,
        limitBytes: txn.maxBytes,
      },
      'recursive remove rejected: the subtree does not fit into one transaction; remove it in parts',
    );
  }
  return ErrorCode.NOTEMPTY;
}
