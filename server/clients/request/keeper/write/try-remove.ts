import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import type { WriteRequest } from '../../../../../protocol/write-request.ts';
import { prepareDelete } from '../../write/delete.ts';
import type { PrepareContext, Prepared, WriteOrigin } from '../../write/prepare-context.ts';
import { writeNoChange } from './no-change.ts';

/** Prepares tryRemove: a delete that leaves a node with children or another version alone. */
export function prepareTryRemove(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const deleted = prepareDelete(context, { ...request, type: OpCode.delete }, origin);
  const isLeft =
    deleted === ErrorCode.NONODE ||
    deleted === ErrorCode.BADVERSION ||
    deleted === ErrorCode.NOTEMPTY;
  return isLeft ? writeNoChange(context, request) : deleted;
}
