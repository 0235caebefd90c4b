import type { Int64 } from 'jute-ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { type PathBytes, parentOf } from '../../protocol/path-bytes.ts';
import { EncodedOp } from '../../storage/encoded-txn.ts';
import { type Removal, removeNode, writeDelete } from './delete.ts';
import type { PrepareContext, Prepared, WriteOrigin } from './prepare-context.ts';

/**
 * Type of the request with which a server that leads deletes ephemeral nodes before a closeSession.
 * Clients cannot send it.
 */
export const DELETE_EPHEMERALS = -0x8000_0000;

/**
 * Prepares a multi that deletes as many of the session's ephemeral nodes as `ephemeralLimits`
 * allows.
 */
export function prepareDeleteEphemerals(
  context: PrepareContext,
  session: Int64,
  origin: WriteOrigin,
): Prepared {
  const { pending, txn, options } = context;
  const multi = txn.beginList(OpCode.multi);
  for (const removal of removalsOf(context, pending.ephemerals(session, options.ephemeralLimits))) {
    txn.beginOp();
    txn.endOp(writeDelete(context, OpCode.delete, removal, origin));
  }
  return multi;
}

/**
 * Prepares closeSession. The transaction lists the ephemeral nodes to delete, with pending changes
 * taken into account, so that every server deletes the same nodes (ZOOKEEPER-3145).
 */
export function prepareCloseSession(
  context: PrepareContext,
  session: Int64,
  origin: WriteOrigin,
): Prepared {
  // The session may still be in use on another server. A request from a connection that the client
  // has left must not close it.
  if (origin.session !== null && origin.session.owner !== origin.owner) {
    return ErrorCode.SESSIONMOVED;
  }
  const { pending, txn, options } = context;
  const removals = removalsOf(context, pending.ephemerals(session));
  if (!options.closeSessionTxnEnabled) {
    for (const removal of removals) removeNode(context, removal, origin);
    return new EncodedOp(OpCode.closeSession);
  }
  const closeSession = txn.beginList(OpCode.closeSession);
  for (const removal of removals)
    txn.addDelete(writeDelete(context, OpCode.delete, removal, origin));
  return closeSession;
}

/** Returns the nodes at these paths, and their parents. */
function removalsOf(
  { pending }: PrepareContext,
  { paths }: { readonly paths: readonly PathBytes[] },
): Removal[] {
  const removals: Removal[] = [];
  for (const path of paths) {
    const parentPath = parentOf(path);
    const node = pending.find(path);
    if (parentPath === null || node === undefined) continue;
    const parent = pending.findParent(parentPath);
    if (parent !== undefined) removals.push({ path, parentPath, node, parent });
  }
  return removals;
}
