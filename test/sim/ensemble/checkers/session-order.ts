import type { Int64 } from 'jute-ts';
import { ErrorCode, errorCodeName } from '../../../../protocol/error-code.ts';
import { compareInt64, equalInt64, INT64_ZERO, int64Key } from '../../../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import { Violation } from '../../checkers/violation.ts';
import { describeOperation, isRead, isRefused, showsState } from '../client-operation.ts';
import type { Answer, SentRequest } from '../sim-client.ts';
import { keeperProblem, modelAt } from './keeper-answers.ts';
import { isTxnOf } from './own-txn.ts';
import type { Proposals } from './proposals.ts';
import type { ReferenceNode, ReferenceTree } from './reference-tree.ts';

/**
 * Checks the replies to clients:
 *
 * - The zxid in the reply to a write is that of its committed transaction. It follows all writes
 *   that were acknowledged to any client before the write was sent (linearizable writes).
 * - Each transaction is the result of one request, and of no other.
 * - A read returns the state at its zxid.
 * - The state that a session sees never goes back, and includes its own writes.
 * - After a sync, a session sees all writes acknowledged before it.
 * - A request of ClickHouse Keeper has the reply and the transaction that its model has.
 */
export class SessionOrder {
  readonly #proposals: Proposals;
  readonly #tree: ReferenceTree;
  /** The last zxid that each session has seen. */
  readonly #seen = new Map<string, Zxid>();
  #lastAcknowledged: Zxid = INT64_ZERO;
  /** The last acknowledged zxid at the time when a request was sent. */
  readonly #before = new WeakMap<SentRequest['operation'], Zxid>();
  /** Zxids of transactions that a reply has reported. */
  readonly #answered = new Set<string>();
  acknowledgedCount = 0;
  readCount = 0;

  constructor(proposals: Proposals, tree: ReferenceTree) {
    this.#proposals = proposals;
    this.#tree = tree;
  }

  onSent({ operation }: SentRequest): void {
    this.#before.set(operation, this.#lastAcknowledged);
  }

  onAnswer(request: SentRequest, answer: Answer): void {
    const { operation, sessionId } = request;
    const { zxid, err } = answer;
    // The request was rejected before it became a transaction, so the reply does not describe the
    // tree.
    if (err === ErrorCode.SESSIONEXPIRED || err === ErrorCode.SESSIONMOVED) return;
    if (isRefused(operation, err)) return;
    const what = `${describeOperation(operation)} (${errorCodeName(err)}, ${zxidToString(zxid)})`;
    const key = int64Key(sessionId);
    const seen = this.#seen.get(key) ?? INT64_ZERO;
    if (compareInt64(zxid, seen) < 0) {
      throw new Violation('SessionMonotonic', `${what} after ${zxidToString(seen)}`);
    }
    this.#seen.set(key, zxid);
    const count = this.#proposals.countAt(zxid);
    if (zxid.lo !== 0 && this.#proposals.committedAt(zxid) === null) {
      throw new Violation('NothingUncommittedIsSeen', what);
    }
    if (operation.kind === 'multi' && operation.raise !== undefined && err === ErrorCode.OK) {
      const { path, minimum } = operation.raise;
      const node = this.#tree.nodeAt(path, count);
      if (node === null || node.cversion + node.children.length < 2 * minimum) {
        throw new Violation(
          'NumbersGoUp',
          `${what} leaves the counter of ${path} below ${minimum}`,
        );
      }
    }
    const before = this.#before.get(operation) ?? INT64_ZERO;
    if (isRead(operation)) {
      this.readCount += 1;
      const problem = readProblem(operation, answer, this.#tree.nodeAt(operation.path, count));
      if (problem !== null) throw new Violation('ReadsAreStates', `${what}: ${problem}`);
    } else if (operation.kind === 'sync') {
      if (compareInt64(zxid, before) < 0) {
        throw new Violation('SyncIsUpToDate', `${what}, and ${zxidToString(before)} was known`);
      }
    } else if (operation.kind !== 'flags' && !showsState(operation)) {
      this.#onWrite(request, answer, before, what);
    }
    if (operation.kind === 'keeper') {
      const txn = showsState(operation) ? null : this.#proposals.committedAt(zxid)!.txn;
      const model = modelAt(this.#tree, txn === null ? count : count - 1);
      const problem = keeperProblem(model, operation.request, answer.outcome!, txn);
      if (problem !== null) throw new Violation('KeeperAnswers', `${what}: ${problem}`);
    }
  }

  #onWrite(request: SentRequest, { zxid, err }: Answer, before: Zxid, what: string): void {
    const proposal = this.#proposals.committedAt(zxid);
    if (proposal === null || !equalInt64(proposal.txn.header.clientId, request.sessionId)) {
      throw new Violation('AcknowledgedIsCommitted', `${what} is not the txn of its zxid`);
    }
    const key = int64Key(zxid);
    const isOwn =
      proposal.proposedAtMs >= request.sentAtMs &&
      !this.#answered.has(key) &&
      isTxnOf(request.operation, err, proposal.txn);
    if (!isOwn) throw new Violation('AnswersAreTheirOwn', `${what} is the txn of another request`);
    this.#answered.add(key);
    if (compareInt64(zxid, before) <= 0) {
      throw new Violation(
        'LinearizableWrites',
        `${what}, and ${zxidToString(before)} was acknowledged before it was sent`,
      );
    }
    this.acknowledgedCount += 1;
    if (compareInt64(zxid, this.#lastAcknowledged) > 0) this.#lastAcknowledged = zxid;
  }

  /** Returns the last zxid that a session has seen. */
  seenBy(sessionId: Int64): Zxid {
    return this.#seen.get(int64Key(sessionId)) ?? INT64_ZERO;
  }
}

function readProblem(
  { kind }: Extract<SentRequest['operation'], { watch: boolean }>,
  { err, result }: Answer,
  node: ReferenceNode | null,
): string | null {
  if (node === null) return err === ErrorCode.NONODE ? null : 'there was no such node';
  if (err !== ErrorCode.OK || result === null) return 'the node was there';
  const { stat, data, children } = result;
  if (kind === 'getData' && data !== node.data) return `data is ${data}, and was ${node.data}`;
  if (kind === 'getChildren' && `${children}` !== `${node.children}`) {
    return `children are ${children}, and were ${node.children}`;
  }
  if (stat === null) return 'there is no Stat';
  const isSame =
    equalInt64(stat.czxid, node.czxid) &&
    equalInt64(stat.mzxid, node.mzxid) &&
    equalInt64(stat.pzxid, node.pzxid) &&
    equalInt64(stat.ephemeralOwner, node.owner) &&
    stat.version === node.version &&
    stat.cversion === node.cversion &&
    stat.numChildren === node.children.length;
  return isSame ? null : `Stat is ${JSON.stringify(stat)}, and was ${JSON.stringify(node)}`;
}
