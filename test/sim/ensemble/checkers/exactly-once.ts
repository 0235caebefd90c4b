import { ErrorCode } from '../../../../protocol/error-code.ts';
import { equalInt64, int64Key } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import { FENCE } from '../../../../server/clients/request/session-fence.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { Violation } from '../../checkers/violation.ts';
import { showsState } from '../client-operation.ts';
import type { Answer, SentRequest } from '../sim-client.ts';

/** The writes and the transactions of a session that follow its last answered write. */
type Ledger = { readonly sent: SentRequest['operation'][]; readonly committed: Zxid[] };

/**
 * Checks that no write causes two transactions, whatever its kind and its result are. A session
 * never has more transactions than writes, and no more before an answered write than were sent
 * before it. `SessionOrder` checks that each answered write has a transaction.
 */
export class ExactlyOnce {
  readonly #ledgers = new Map<string, Ledger>();
  /** Sessions that have been resumed on another connection. */
  readonly #fenced = new Set<string>();

  onSent({ operation, sessionId }: SentRequest): void {
    if (operation.kind === 'sync' || operation.kind === 'flags' || showsState(operation)) return;
    const key = int64Key(sessionId);
    const ledger = this.#ledgers.get(key) ?? { sent: [], committed: [] };
    this.#ledgers.set(key, ledger);
    ledger.sent.push(operation);
  }

  onCommitted(txn: Txn): void {
    const { clientId, cxid, zxid } = txn.header;
    const key = int64Key(clientId);
    const ledger = this.#ledgers.get(key);
    if (txn.type === FENCE.type && cxid === FENCE.xid) this.#fenced.add(key);
    // The leader's own transactions have no request id.
    if (ledger === undefined || cxid === 0 || isRefusedForSession(txn)) return;
    if (this.#fenced.has(key) && isRefusedByObserverMaster(txn)) return;
    ledger.committed.push(zxid);
    if (ledger.committed.length <= ledger.sent.length) return;
    throw new Violation('ExactlyOnce', `no write is left for ${zxidToString(zxid)}`);
  }

  onAnswer({ operation, sessionId }: SentRequest, { zxid }: Answer): void {
    const { sent = [], committed = [] } = this.#ledgers.get(int64Key(sessionId)) ?? {};
    const writesBefore = sent.indexOf(operation);
    const txnsBefore = committed.findIndex((it) => equalInt64(it, zxid));
    if (writesBefore < 0 || txnsBefore < 0) return;
    sent.splice(0, writesBefore + 1);
    committed.splice(0, txnsBefore + 1);
    if (txnsBefore <= writesBefore && committed.length <= sent.length) return;
    throw new Violation('FifoOrder', `a write has passed ${zxidToString(zxid)}, or was repeated`);
  }
}

/** Whether it is a fence, or the refusal of a write from a connection that the client has left. */
function isRefusedForSession(txn: Txn): boolean {
  const errors: number[] = [ErrorCode.SESSIONMOVED, ErrorCode.SESSIONEXPIRED];
  const ops = txn.type === OpCode.multi ? txn.body.ops : [txn];
  return ops.some((op) => op.type === OpCode.error && errors.includes(op.body.err));
}

/** An observer master replaces a write from a connection that the client has left by an error. */
function isRefusedByObserverMaster(txn: Txn): boolean {
  return txn.type === OpCode.error && txn.body.err === ErrorCode.BADARGUMENTS;
}
