import assert from 'node:assert/strict';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { KeeperModel } from '../../../support/keeper-model.ts';
import type { KeeperRequest, Outcome } from '../../../support/keeper-requests.ts';
import { assertTxnOf } from '../../../support/keeper-txns.ts';
import type { ReferenceTree } from './reference-tree.ts';

/**
 * Returns how the reply to a request of ClickHouse Keeper, or its transaction, differs from the
 * model; null if it does not.
 *
 * @param txn the transaction of a write; null for a read
 */
export function keeperProblem(
  before: KeeperModel,
  request: KeeperRequest,
  outcome: Outcome,
  txn: Txn | null,
): string | null {
  const zero = { clientId: INT64_ZERO, zxid: INT64_ZERO, time: INT64_ZERO };
  const { clientId: sessionId, zxid, time } = txn?.header ?? zero;
  const verdict = refusesGrowth(request, outcome)
    ? { outcome, changes: [] }
    : before.execute(request, { sessionId, digest: null, zxid, time }, outcome);
  try {
    assert.deepEqual(outcome, verdict.outcome);
    if (txn !== null) assertTxnOf(request, verdict, txn);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

/** While a disk is full, a write with data can fail. Its transaction must then say so. */
function refusesGrowth(request: KeeperRequest, outcome: Outcome): boolean {
  const ops = 'ops' in request ? request.ops : [request];
  const results = outcome.results ?? [outcome];
  return results.some(({ err }, at) => err === ErrorCode.SYSTEMERROR && 'data' in ops[at]!);
}

/** Returns the tree after the first `count` transactions. */
export function modelAt(tree: ReferenceTree, count: number): KeeperModel {
  return new KeeperModel((path) => {
    const node = tree.nodeAt(path, count);
    if (node === null) return null;
    const { data, children, owner: ephemeralOwner, ...fields } = node;
    const sizes = { dataLength: data.length, numChildren: children.length };
    const stat = { ...fields, ...sizes, ephemeralOwner, aversion: 0 };
    return { data, children, stat, acl: OPEN_ACL_UNSAFE };
  });
}
