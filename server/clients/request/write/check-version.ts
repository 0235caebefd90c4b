import { ErrorCode } from '../../../../protocol/error-code.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { WriteRequest } from '../../../../protocol/write-request.ts';
import {
  checkSession,
  findNode,
  type PrepareContext,
  type Prepared,
  permits,
  versionMatches,
  type WriteOrigin,
} from './prepare-context.ts';

/**
 * Prepares check, which is allowed only within a multi. The transaction contains the version after
 * the checked one.
 */
export function prepareCheckVersion(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;
  const node = findNode(context, request);
  if (typeof node === 'number') return node;
  if (!permits(context, node, Permission.READ, origin)) return ErrorCode.NOAUTH;
  if (!versionMatches(request.version, node.version)) return ErrorCode.BADVERSION;
  return context.txn.check(request, (node.version + 1) | 0);
}
