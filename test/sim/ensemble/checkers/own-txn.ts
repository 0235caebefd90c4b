import { OpCode } from '../../../../protocol/op-code.ts';
import type { MultiOp, Txn } from '../../../../storage/txn/txn-codec.ts';
import type { ClientOperation, WriteOperation } from '../client-operation.ts';

type MultiRequestOp = Extract<ClientOperation, { kind: 'multi' }>['ops'][number];

/**
 * Returns whether a transaction can be the result of `operation` with the error code `err`. This
 * identifies the request, because the clients never write the same data twice.
 */
export function isTxnOf(operation: ClientOperation, err: number, txn: Txn): boolean {
  switch (operation.kind) {
    case 'close':
      return txn.type === OpCode.closeSession;
    case 'keeper':
      // Its model decides, with the tree before the transaction.
      return true;
    case 'multi': {
      if (txn.type !== OpCode.multi) return false;
      const { ops } = txn.body;
      if (operation.raise !== undefined)
        return isRaised(operation.ops, operation.raise.minimum, err, ops);
      const isSame = (op: MultiRequestOp, i: number): boolean => {
        const made = ops[i];
        return made !== undefined && (made.type === OpCode.error || isOpOf(op, made));
      };
      return ops.length === operation.ops.length && operation.ops.every(isSame);
    }
    case 'reconfig':
      return txn.type === (err === 0 ? OpCode.reconfig : OpCode.error);
    case 'create':
    case 'setData':
    case 'delete':
      if (txn.type === OpCode.error) return txn.body.err === err;
      return isOpOf(operation, txn);
    default:
      return false;
  }
}

/** In a raisingMulti, all data is written by a setData with at least the minimum as its version. */
function isRaised(
  asked: readonly MultiRequestOp[],
  minimum: number,
  err: number,
  made: readonly MultiOp[],
): boolean {
  if (err !== 0)
    return (
      made.length === asked.length + 1 &&
      made.some((op) => op.type === OpCode.error && op.body.err === err)
    );
  return asked.every((operation) =>
    made.some((op) =>
      'data' in operation
        ? op.type === OpCode.setData && hasData(operation, op.body) && op.body.version >= minimum
        : isOpOf(operation, op),
    ),
  );
}

function isOpOf(operation: WriteOperation | MultiRequestOp, op: MultiOp | Txn): boolean {
  switch (op.type) {
    case OpCode.create:
    case OpCode.create2:
      return operation.kind === 'create' && hasData(operation, op.body);
    case OpCode.setData:
      return operation.kind === 'setData' && hasData(operation, op.body);
    case OpCode.delete:
      return operation.kind === 'delete' && op.body.path === operation.path;
    case OpCode.check:
      return operation.kind === 'check' && op.body.path === operation.path;
    default:
      return false;
  }
}

/** Returns whether data and path match. The path of a sequential node has its number appended. */
function hasData(
  { path, data }: { readonly path: string; readonly data: string },
  body: { readonly path: string | null; readonly data: Uint8Array | null },
): boolean {
  return body.path?.startsWith(path) === true && Buffer.from(body.data ?? []).toString() === data;
}
