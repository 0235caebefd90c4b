import { CreateMode, isCreateMode, isSequential } from '../../../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { parentOf } from '../../../../../protocol/path-bytes.ts';
import { Permission } from '../../../../../protocol/permission.ts';
import type { WriteRequest } from '../../../../../protocol/write-request.ts';
import { prepareCreate } from '../../write/create.ts';
import {
  checkSession,
  findNode,
  isReserved,
  isSessionNode,
  missing,
  type PrepareContext,
  type Prepared,
  permits,
  type WriteOrigin,
} from '../../write/prepare-context.ts';
import { writeNoChange } from './no-change.ts';

/**
 * Prepares createIfNotExists. An existing node stays as it is, but its parent must still grant
 * CREATE. A sequential node is rejected, after the checks of its parent.
 */
export function prepareCreateIfNotExists(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const mode = request.flags;
  if (!isCreateMode(mode)) return ErrorCode.BADARGUMENTS;
  if (!isSequential(mode) && typeof findNode(context, request) === 'number') {
    const type = mode === CreateMode.CONTAINER ? OpCode.createContainer : OpCode.create;
    return prepareCreate(context, { ...request, type }, origin);
  }
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;
  const parentPath = parentOf(request);
  if (parentPath === null) return ErrorCode.BADARGUMENTS;
  const parent = context.pending.findParent(parentPath);
  if (parent === undefined) return missing(context, request);
  if (!permits(context, parent, Permission.CREATE, origin)) return ErrorCode.NOAUTH;
  if (isSessionNode(context, parent)) return ErrorCode.NOCHILDRENFOREPHEMERALS;
  if (isSequential(mode) || isReserved(context, request)) return ErrorCode.BADARGUMENTS;
  return writeNoChange(context, request);
}
