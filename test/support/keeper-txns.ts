/** The ordinary transactions that the requests of ClickHouse Keeper must become. */
import assert from 'node:assert/strict';
import { ErrorCode } from '../../protocol/error-code.ts';
import { OpCode, opCodeName } from '../../protocol/op-code.ts';
import type { MultiOp, Txn } from '../../storage/txn/txn-codec.ts';
import type { Change, Verdict } from './keeper-model.ts';
import type { KeeperRequest } from './keeper-requests.ts';

/**
 * Asserts that `txn` records what the model has done for `request`:
 *
 * - An operation that changes nothing is a check, and a removeRecursive is deletes, children first.
 *   Alone, both are a multi.
 * - A multi that fails has one operation for each that was asked, with the error at its place.
 */
export function assertTxnOf(request: KeeperRequest, { outcome, changes }: Verdict, txn: Txn): void {
  const isMulti = txn.type === OpCode.multi;
  const ops: readonly (MultiOp | Txn)[] = isMulti ? txn.body.ops : [txn];
  if (changes.length === 0) {
    const errors = ops.map((op) => (op.type === OpCode.error ? op.body.err : ErrorCode.OK));
    const expected = (outcome.results ?? [outcome]).map(({ err }) => err);
    assert.deepEqual({ isMulti, errors }, { isMulti: request.kind === 'multi', errors: expected });
    return;
  }
  const isList = request.kind === 'multi' || request.kind === 'removeRecursive';
  assert.equal(isMulti, isList || changes[0]!.length === 0, 'whether the transaction is a multi');
  const rest = ops.map(describe);
  for (const ofOne of changes) {
    const expected = ofOne.length === 0 ? ['check'] : ofOne.map(describe);
    const found = rest.splice(0, expected.length);
    assert.deepEqual([...found].sort(), expected.sort());
    const late = found.find((op, at) => found.slice(0, at).some((it) => op.startsWith(`${it}/`)));
    assert.equal(late, undefined, `${late} follows that of its ancestor`);
  }
  assert.deepEqual(rest, []);
}

function describe(op: MultiOp | Txn | Change): string {
  if ('kind' in op) return `${op.kind} ${op.path}`;
  const name = opCodeName(op.type).replace(/^create(2|TTL|Container)$/, 'create');
  const hasPath = name !== 'check' && op.body !== null && 'path' in op.body;
  return hasPath ? `${name} ${op.body.path}` : name;
}
