import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { PathBytes } from '../../../../protocol/path-bytes.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { WriteRequest } from '../../../../protocol/write-request.ts';
import type { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';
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

/**
 * Writes an operation of ClickHouse Keeper that succeeds without a change: a check, which no server
 * evaluates when it applies it. Like every check it has the next version of its node, because a
 * reader of the log takes that for the version of a setData that follows.
 */
export function writeNoChange({ pending, txn }: PrepareContext, path: PathBytes): EncodedOp {
  return txn.check(path, ((pending.find(path)?.version ?? -1) + 1) | 0);
}
