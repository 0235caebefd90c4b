import { ErrorCode } from '../../../../protocol/error-code.ts';
import { Permission } from '../../../../protocol/permission.ts';
import { nextVersion } from '../../../../protocol/raising.ts';
import type { WriteRequest } from '../../../../protocol/write-request.ts';
import { isMalformedQuota } from '../../../../storage/tree/quota.ts';
import type { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';
import type { NodeState } from './node-state.ts';
import {
  checkSession,
  findNode,
  isReserved,
  type PrepareContext,
  type Prepared,
  permits,
  permitsQuota,
  versionMatches,
  type WriteOrigin,
} from './prepare-context.ts';
import { countUsage, exceedsQuota, refusesFirstChange, refusesGrowth } from './write-limits.ts';

export function prepareSetData(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;
  const node = findNode(context, request);
  if (typeof node === 'number') return node;
  if (!permits(context, node, Permission.WRITE, origin)) return ErrorCode.NOAUTH;
  if (!permitsQuota(context, request, Permission.WRITE, origin)) return ErrorCode.NOAUTH;
  if (isMalformedQuota(request) || isReserved(context, request)) return ErrorCode.BADARGUMENTS;
  const dataBytes = Math.max(request.dataBytes, 0);
  if (exceedsQuota(context, request, dataBytes - node.dataBytes, 0, origin)) {
    return ErrorCode.QUOTAEXCEEDED;
  }
  if (!versionMatches(request.version, node.version)) return ErrorCode.BADVERSION;
  if (refusesGrowth(context, dataBytes > node.dataBytes)) return ErrorCode.SYSTEMERROR;
  if (refusesFirstChange(context, node.version === 0)) return ErrorCode.SYSTEMERROR;
  return writeSetData(context, request, node, origin);
}

/** Writes a setData, and changes the node in the pending changes. */
export function writeSetData(
  context: PrepareContext,
  request: WriteRequest,
  node: NodeState,
  origin: WriteOrigin,
): EncodedOp {
  const version = nextVersion(node.version, request.minimum);
  const op = context.txn.setData(request, version);
  countUsage(context, request, Math.max(request.dataBytes, 0) - node.dataBytes, 0, origin);
  context.pending.change(node, origin.zxid);
  node.mzxid = origin.zxid;
  node.mtime = origin.time;
  node.version = version;
  node.setData(op);
  return op;
}
