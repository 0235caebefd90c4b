/**
 * The fence of a session: a transaction that the leader of an ensemble commits when a client
 * resumes its session. A server that the client has left may have missed that, and still have its
 * requests. It finds the fence in the history of every later leader, and so does not submit them.
 *
 * A fence is the error of a request that no client sends. Every server, Apache's included, logs it
 * and applies it without effect.
 */
import { ErrorCode } from '../../../protocol/error-code.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { Xid } from '../../../protocol/watch-event.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';

/** The xid is reserved, so that an Apache server takes a fence for no request of its client. */
export const FENCE: { readonly type: number; readonly xid: number; readonly err: ErrorCode } = {
  type: OpCode.error,
  xid: Xid.NOTIFICATION,
  err: ErrorCode.SESSIONMOVED,
};

export function isFence({ type, header }: EncodedTxn, { err }: TxnResult): boolean {
  return type === FENCE.type && header.cxid === FENCE.xid && err === FENCE.err;
}
