import { ErrorCode } from '../../../../protocol/error-code.ts';
import { OPS_PER_STEP } from '../../../../protocol/multi-codec.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { type PathBytes, parentOf } from '../../../../protocol/path-bytes.ts';
import { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';
import { type Removal, removeNode, writeDelete } from './delete.ts';
import type { PrepareContext, Prepared, WriteOrigin } from './prepare-context.ts';

/** Upper bound for the header, the length of the list and the digest of a transaction, in bytes. */
const FIXED_BYTES = 64;
const LENGTH_BYTES = 4;

/**
 * Prepares closeSession. One transaction ends the session and deletes all of its ephemeral nodes,
 * so that no crash or change of the leader can leave a session with a part of them.
 *
 * The transaction lists the nodes, with pending changes taken into account, so that a replay over a
 * fuzzy snapshot updates their parents (ZOOKEEPER-3145).
 *
 * deviates: the list is empty if it would make the transaction too long. Each server also deletes
 * the nodes that its tree has for the session (DataTree.killSession). Apache's leader proposes a
 * list of any length, which no server can read.
 */
export function* prepareCloseSession(
  context: PrepareContext,
  origin: WriteOrigin,
): Generator<void, Prepared> {
  const { session, sessionId } = origin;
  // The session may still be in use on another server. A request from a connection that the client
  // has left must not close it.
  if (session !== null && session.owner !== origin.owner) return ErrorCode.SESSIONMOVED;
  const { pending, txn, options } = context;
  let isListing = options.closeSessionTxnEnabled;
  const op = isListing ? txn.beginList(OpCode.closeSession) : new EncodedOp(OpCode.closeSession);
  let txnBytes = FIXED_BYTES;
  let count = 0;
  for (const path of pending.ephemerals(sessionId)) {
    txnBytes += LENGTH_BYTES + path.pathBytes;
    if (isListing && txnBytes > txn.maxBytes) {
      isListing = false;
      txn.restart();
      txn.beginList(OpCode.closeSession);
    }
    const removal = removalOf(context, path);
    if (removal === null) continue;
    if (isListing) txn.addDelete(writeDelete(context, OpCode.delete, removal, origin));
    else removeNode(context, removal, origin);
    if (++count % OPS_PER_STEP === 0) yield;
  }
  return op;
}

/** Returns the node at a path, and its parent; null if one of them does not exist. */
function removalOf({ pending }: PrepareContext, path: PathBytes): Removal | null {
  const parentPath = parentOf(path);
  const node = pending.find(path);
  if (parentPath === null || node === undefined) return null;
  const parent = pending.findParent(parentPath);
  return parent === undefined ? null : { path, parentPath, node, parent };
}
