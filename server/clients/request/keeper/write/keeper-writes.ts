/**
 * Prepares the writes of ClickHouse Keeper. Their transactions are those of Apache ZooKeeper:
 *
 *   createIfNotExists            create
 *   tryRemove                    delete
 *   removeRecursive              a delete for each node, within a multi
 *   whatever changes nothing     check, within a multi
 */
import type { JuteReader } from 'jute-ts';
import { CreateMode, isCreateMode, isSequential } from '../../../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import type { Stat } from '../../../../../protocol/generated/data.ts';
import { INT64_ZERO } from '../../../../../protocol/int64.ts';
import { statMatches } from '../../../../../protocol/keeper.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { parentOf } from '../../../../../protocol/path-bytes.ts';
import { Permission } from '../../../../../protocol/permission.ts';
import type { RecentAcl } from '../../../../../protocol/recent-acl.ts';
import {
  expectedStatOf,
  readKeeperRequest,
  type WriteRequest,
} from '../../../../../protocol/write-request.ts';
import { TurnBudget } from '../../../../turn-budgets.ts';
import { prepareCheckVersion, writeNoChange } from '../../write/check-version.ts';
import { prepareCreate } from '../../write/create.ts';
import { prepareDelete } from '../../write/delete.ts';
import { prepareExpandingMulti, prepareOp, writesOf } from '../../write/multi.ts';
import type { NodeState } from '../../write/node-state.ts';
import {
  checkSession,
  findNode,
  isRefused,
  isReserved,
  isSessionNode,
  missing,
  type PrepareContext,
  type Prepared,
  permits,
  requirePath,
  versionMatches,
  type WriteOrigin,
} from '../../write/prepare-context.ts';
import { prepareRemoveRecursive } from './remove-recursive.ts';

/**
 * Prepares a keeperMulti, or an operation of Keeper that is not part of a multi.
 *
 * @throws as `prepareMulti`
 */
export function* prepareKeeperWrite(
  context: PrepareContext,
  type: number,
  body: { readonly reader: JuteReader; readonly acls: RecentAcl },
  origin: WriteOrigin,
): Generator<void, Prepared> {
  const { reader, acls } = body;
  const prepared =
    type === OpCode.keeperMulti
      ? yield* prepareExpandingMulti(context, writesOf(reader, acls, type), (request) =>
          request.type === OpCode.removeRecursive
            ? prepareRemoveRecursive(context, request, origin)
            : prepareSimple(context, request, origin),
        )
      : yield* prepareAlone(context, readKeeperRequest(reader, type, acls), origin);
  if (!isRefused(prepared)) while (!context.pending.complete(TurnBudget.DIGESTS)) yield;
  return prepared;
}

function* prepareAlone(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Generator<void, Prepared> {
  requirePath(request);
  const { txn } = context;
  const isRemoval = request.type === OpCode.removeRecursive;
  if (!isRemoval) {
    const prepared = prepareSimple(context, request, origin);
    // No server reads a check that is not part of a multi.
    if (isRefused(prepared) || prepared.type !== OpCode.check) return prepared;
    txn.restart();
  }
  const multi = txn.beginList(OpCode.multi);
  txn.beginOp();
  const last = isRemoval
    ? yield* prepareRemoveRecursive(context, request, origin)
    : writeNoChange(context, request);
  if (isRefused(last)) return last;
  txn.endOp(last);
  return multi;
}

/** Prepares an operation that becomes one operation of the transaction. */
function prepareSimple(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  switch (request.type) {
    case OpCode.checkNotExists:
      return prepareCheckNotExists(context, request, origin);
    case OpCode.checkStat:
      return prepareCheckStat(context, request, origin);
    case OpCode.createIfNotExists:
      return prepareCreateIfNotExists(context, request, origin);
    case OpCode.tryRemove:
      return prepareTryRemove(context, request, origin);
    default:
      return prepareOp(context, request, origin);
  }
}

/** Prepares checkNotExists within a multi. A node with another version passes, too. */
function prepareCheckNotExists(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;
  const node = findNode(context, request);
  if (node === ErrorCode.NONODE) return writeNoChange(context, request);
  if (typeof node === 'number') return node;
  if (!permits(context, node, Permission.READ, origin)) return ErrorCode.NOAUTH;
  if (versionMatches(request.version, node.version)) return ErrorCode.NODEEXISTS;
  return writeNoChange(context, request);
}

/** Prepares checkStat within a multi: a check that also compares fields of the Stat. */
function prepareCheckStat(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const check = prepareCheckVersion(context, request, origin);
  if (isRefused(check)) return check;
  const actual = statOf(context, context.pending.find(request)!);
  return statMatches(expectedStatOf(request), actual) ? check : ErrorCode.BADVERSION;
}

/** Returns the Stat that clients will see. */
function statOf(context: PrepareContext, node: NodeState): Stat {
  return {
    czxid: { hi: node.czxidHi, lo: node.czxidLo },
    mzxid: node.mzxid,
    ctime: { hi: node.ctimeHi, lo: node.ctimeLo },
    mtime: node.mtime,
    version: node.version,
    // The node counts only creates; clients also see the deletes.
    cversion: (2 * node.cversion - node.childCount) | 0,
    aversion: node.aversion,
    ephemeralOwner: isSessionNode(context, node) ? node.ephemeralOwner : INT64_ZERO,
    dataLength: node.dataBytes,
    numChildren: node.childCount,
    pzxid: node.pzxid,
  };
}

/**
 * Prepares createIfNotExists. An existing node stays as it is, but its parent must still grant
 * CREATE. A sequential node is rejected, after the checks of its parent.
 */
function prepareCreateIfNotExists(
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

/** Prepares tryRemove: a delete that leaves a node with children or another version alone. */
function prepareTryRemove(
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
