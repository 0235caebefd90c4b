import type { Int64 } from 'jute-ts';
import {
  type CreateMode,
  isCreateMode,
  isEphemeral,
  isSequential,
  isTtl,
} from '../../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { isPlainPath, validatePath } from '../../../../protocol/path.ts';
import { parentOf, pathText } from '../../../../protocol/path-bytes.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { WriteRequest } from '../../../../protocol/write-request.ts';
import { isMalformedQuota } from '../../../../storage/tree/quota.ts';
import { CONTAINER_OWNER, isValidTtl, ttlOwner } from '../../../../storage/txn/ephemeral-type.ts';
import { listedBytes } from './node-state.ts';
import {
  checkSession,
  isReserved,
  isSessionNode,
  missing,
  type PrepareContext,
  type Prepared,
  permits,
  permitsQuota,
  requirePath,
  type WriteOrigin,
} from './prepare-context.ts';
import { MAX_CVERSION } from './sequence-numbers.ts';
import { countUsage, exceedsQuota, refusesGrowth, withTooManyChildren } from './write-limits.ts';

/**
 * Prepares create, create2, createContainer and createTTL.
 *
 * The order of the checks is part of the protocol: it determines which of several errors a client
 * receives (PrepRequestProcessor.pRequest2TxnCreate).
 */
export function prepareCreate(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const mode = request.flags;
  if (!isCreateMode(mode)) return ErrorCode.BADARGUMENTS;
  const modeError = checkMode(context, mode, request);
  if (modeError !== ErrorCode.OK) return modeError;
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;

  requirePath(request);
  const parentPath = parentOf(request);
  const isPlain = isPlainPath(request);
  if (parentPath === null || (!isPlain && pathText(request).includes('\0'))) {
    return ErrorCode.BADARGUMENTS;
  }
  const acl = context.access.resolve(request.acl, origin.ids, context.txn.maxBytes);
  if (acl === ErrorCode.INVALIDACL) return acl;

  const { pending } = context;
  const parent = pending.findParent(parentPath);
  if (parent === undefined) return missing(context, request);
  if (!permits(context, parent, Permission.CREATE, origin)) return ErrorCode.NOAUTH;
  if (!permitsQuota(context, request, Permission.CREATE, origin)) return ErrorCode.NOAUTH;
  const sequence = isSequential(mode) ? context.sequences.next(parentPath, parent.cversion) : null;
  // With any number, a path is as valid as with this one.
  if (!isPlain && validatePath(pathText(request) + (sequence === null ? '' : '0')) !== null) {
    return ErrorCode.BADARGUMENTS;
  }

  // If the counter is at its maximum, a tree changes neither cversion nor pzxid.
  const isCounted = parent.cversion < MAX_CVERSION;
  const parentCVersion = isCounted ? parent.cversion + 1 : MAX_CVERSION;
  // Only the transaction has the whole path of a sequential node.
  const creation = { sequence, acl, isEphemeral: isEphemeral(mode), parentCVersion };
  const op = context.txn.create(request, creation);
  if (isReserved(context, op)) return ErrorCode.BADARGUMENTS;
  op.hash = context.tree.hash(op);
  if (pending.find(op, op.hash) !== undefined) return ErrorCode.NODEEXISTS;
  if (isSessionNode(context, parent)) return ErrorCode.NOCHILDRENFOREPHEMERALS;
  if (isMalformedQuota(op)) return ErrorCode.BADARGUMENTS;
  if (exceedsQuota(context, op, op.dataLength, 1, origin)) return ErrorCode.QUOTAEXCEEDED;
  const childrenBytes = parent.childrenBytes + listedBytes(op, parentPath);
  if (withTooManyChildren(context, parentPath, childrenBytes, origin)) {
    return ErrorCode.BADARGUMENTS;
  }
  if (refusesGrowth(context, true)) return ErrorCode.SYSTEMERROR;

  pending.change(parent, origin.zxid);
  if (isCounted) parent.pzxid = origin.zxid;
  parent.cversion = parentCVersion;
  parent.childCount += 1;
  parent.childrenBytes = childrenBytes;
  op.knownParent = parent;
  op.owner = ownerOf(request, mode, origin);
  pending.create(op, origin.zxid, origin.time);
  countUsage(context, op, op.dataLength, 1, origin);
  return op;
}

function checkMode(context: PrepareContext, mode: CreateMode, op: WriteRequest): ErrorCode {
  const acceptsTtl = context.options.extendedTypesEnabled && context.keeper?.acceptsTtl !== false;
  if (isTtl(mode) && !acceptsTtl) return ErrorCode.UNIMPLEMENTED;
  // The operation and the mode must either both have a TTL or both have none.
  // deviates: Apache's server accepts createTTL with a negative TTL for a mode without a TTL, and
  // terminates when it applies the transaction.
  if (isTtl(mode) !== (op.type === OpCode.createTTL)) return ErrorCode.BADARGUMENTS;
  return op.type === OpCode.createTTL && !isValidTtl(op.ttl)
    ? ErrorCode.BADARGUMENTS
    : ErrorCode.OK;
}

/**
 * Returns the `ephemeralOwner` that the transaction gives the node. Operation create with the flags
 * of a container creates a persistent node; createContainer creates a container whatever the flags
 * are.
 *
 * deviates: Apache's server derives the owner from the flags, so that its digest of the pending
 * tree is wrong in these cases.
 */
function ownerOf(op: WriteRequest, mode: CreateMode, origin: WriteOrigin): Int64 {
  switch (op.type) {
    case OpCode.createContainer:
      return CONTAINER_OWNER;
    case OpCode.createTTL:
      return ttlOwner(op.ttl);
    default:
      return isEphemeral(mode) ? origin.sessionId : INT64_ZERO;
  }
}
