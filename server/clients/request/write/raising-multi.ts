import type { JuteReader } from 'jute-ts';
import { viewOf } from '../../../../lib/view-of.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { int64ToHex } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { encodePath, parentOf, pathText } from '../../../../protocol/path-bytes.ts';
import { Permission } from '../../../../protocol/permission.ts';
import { COUNTER_CHILD, nextVersion } from '../../../../protocol/raising.ts';
import type { RecentAcl } from '../../../../protocol/recent-acl.ts';
import { isCreate, type WriteRequest } from '../../../../protocol/write-request.ts';
import type { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';
import { TurnBudget } from '../../../turn-budgets.ts';
import { prepareCreate } from './create.ts';
import { writeDelete } from './delete.ts';
import { prepareExpandingMulti, prepareOp, writesOf } from './multi.ts';
import { listedBytes, type NodeState } from './node-state.ts';
import {
  checkSession,
  findNode,
  isRefused,
  isReserved,
  isSessionNode,
  type PrepareContext,
  type Prepared,
  permits,
  type WriteOrigin,
} from './prepare-context.ts';
import { prepareSetData, writeSetData } from './set-data.ts';
import { countUsage, exceedsQuota, isValidJump, refusesFirstChange } from './write-limits.ts';

/** For each parent, the last create of a child in this multi. */
type LastCreates = Map<EncodedOp['knownParent'], EncodedOp>;

/**
 * Prepares raisingMulti. Its transaction is an ordinary multi, because every server applies the
 * `version` and the `parentCVersion` that a transaction has (DataTree.processTxn):
 *
 *   create with a minimum   create without data, setData
 *   setData that jumps      check, setData
 *   raise that jumps        check, if the multi has created a child, whose create gets the number;
 *                           otherwise create and delete of COUNTER_CHILD
 *   any other raise         check
 *
 * After a failure, the transaction has one operation for each of the request.
 *
 * @throws as `prepareMulti`
 */
export function* prepareRaisingMulti(
  context: PrepareContext,
  reader: JuteReader,
  acls: RecentAcl,
  origin: WriteOrigin,
): Generator<void, Prepared> {
  const requests = writesOf(reader, acls, OpCode.raisingMulti);
  const creates: LastCreates = new Map();
  const multi = yield* prepareExpandingMulti(context, requests, (request) => {
    const op = prepareRaisingOp(context, request, origin, creates);
    if (!isRefused(op) && isCreate(op.type)) creates.set(op.knownParent, op);
    return op;
  });
  while (!context.pending.complete(TurnBudget.DIGESTS)) yield;
  return multi;
}

/** Returns the last operation that it has written. */
function prepareRaisingOp(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
  creates: LastCreates,
): Prepared {
  const { type, minimum } = request;
  if (minimum === 0 && type !== OpCode.raise) return prepareOp(context, request, origin);
  if (type !== OpCode.raise && type !== OpCode.setData)
    return createWithVersion(context, request, origin, creates);
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;
  const node = findNode(context, request);
  if (typeof node === 'number') return node;
  return type === OpCode.raise
    ? raiseSequence(context, request, node, origin, creates.get(node))
    : setWithVersion(context, request, node, origin);
}

function createWithVersion(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
  creates: LastCreates,
): Prepared {
  if (!isValidJump('version', request)) return ErrorCode.BADARGUMENTS;
  // The setData supplies the Stat, and 3.8.1 cannot apply a create2 here (ZOOKEEPER-4026).
  const type = request.type === OpCode.create2 ? OpCode.create : request.type;
  const created = prepareCreate(context, derive(request, type, pathText(request)), origin);
  if (isRefused(created)) return created;
  if (exceedsQuota(context, created, Math.max(request.dataBytes, 0), 0, origin))
    return ErrorCode.QUOTAEXCEEDED;
  addFirst(context, created);
  creates.set(created.knownParent, created);
  // Only the create has the whole path of a sequential node.
  const set = derive(request, OpCode.setData, pathText(created));
  return writeSetData(context, set, context.pending.find(created)!, origin);
}

function setWithVersion(
  context: PrepareContext,
  request: WriteRequest,
  node: NodeState,
  origin: WriteOrigin,
): Prepared {
  const next = nextVersion(node.version, 0);
  if (nextVersion(node.version, request.minimum) !== next) {
    if (!mayRaise(context, node, origin)) return ErrorCode.NOAUTH;
    if (!isValidJump('version', request)) return ErrorCode.BADARGUMENTS;
    // By this, a reader of the log tells a jump from missing transactions.
    addFirst(context, context.txn.check(request, next));
  }
  return prepareSetData(context, request, origin);
}

function raiseSequence(
  context: PrepareContext,
  request: WriteRequest,
  node: NodeState,
  origin: WriteOrigin,
  lastCreate: EncodedOp | undefined,
): Prepared {
  const { minimum } = request;
  if (minimum < 0 || isReserved(context, request)) return ErrorCode.BADARGUMENTS;
  const isAllowed = mayRaise(context, node, origin);
  if (minimum === 0 || minimum <= node.cversion) {
    // The reply tells something about the Stat.
    if (!isAllowed && !permits(context, node, Permission.READ, origin)) return ErrorCode.NOAUTH;
    return context.txn.check(request, nextVersion(node.version, 0));
  }
  if (!isAllowed) return ErrorCode.NOAUTH;
  // A counter that an early Apache ZooKeeper let overflow has given every positive number.
  if (node.cversion < 0 || !isValidJump('sequence', request)) return ErrorCode.BADARGUMENTS;
  if (isSessionNode(context, node)) return ErrorCode.NOCHILDRENFOREPHEMERALS;
  if (refusesFirstChange(context, node.version === 0 && node.cversion === 0))
    return ErrorCode.SYSTEMERROR;
  if (lastCreate !== undefined) {
    // Recursive watches would see a helper child, which Pulsar takes for a new topic.
    context.txn.setParentCVersion(lastCreate, minimum);
    node.cversion = minimum;
    return context.txn.check(request, nextVersion(node.version, 0));
  }
  const usual = `${request.pathBytes === 1 ? '' : pathText(request)}/${COUNTER_CHILD}`;
  const path = [usual, `${usual}-${int64ToHex(origin.zxid)}`].find(
    (each) => context.pending.find(encodePath(each)) === undefined,
  );
  if (path === undefined) return ErrorCode.NODEEXISTS;
  return writeCounterChild(context, derive(request, OpCode.create, path), node, origin);
}

/**
 * Quotas and limits do not apply, because the child does not stay. It has the ACL of its parent, so
 * that its watch events show that path to nobody else.
 */
function writeCounterChild(
  context: PrepareContext,
  child: WriteRequest,
  parent: NodeState,
  origin: WriteOrigin,
): EncodedOp {
  const { txn, pending, tree } = context;
  const parentPath = parentOf(child)!;
  const parentCVersion = child.minimum;
  const op = txn.create(child, {
    sequence: null,
    acl: parent.acl,
    isEphemeral: false,
    parentCVersion,
  });
  op.hash = tree.hash(op);
  op.knownParent = parent;
  pending.change(parent, origin.zxid);
  parent.cversion = parentCVersion;
  parent.childCount += 1;
  parent.childrenBytes += listedBytes(op, parentPath);
  pending.create(op, origin.zxid, origin.time);
  countUsage(context, op, 0, 1, origin);
  addFirst(context, op);
  const removal = { path: child, parentPath, node: pending.find(op)!, parent };
  return writeDelete(context, OpCode.delete, removal, origin);
}

/** A jump cannot be undone, so it needs ADMIN, unless this multi has created the node. */
function mayRaise(context: PrepareContext, node: NodeState, origin: WriteOrigin): boolean {
  const isNew = node.czxidHi === origin.zxid.hi && node.czxidLo === origin.zxid.lo;
  return isNew || permits(context, node, Permission.ADMIN, origin);
}

/** Ends the first of two operations, and starts the second. */
function addFirst({ txn }: PrepareContext, op: EncodedOp): void {
  txn.endOp(op);
  txn.beginOp();
}

/** Returns a request with another type and path. Only a setData keeps the data. */
function derive(request: WriteRequest, type: number, path: string): WriteRequest {
  const { acl, flags, version, ttl, minimum } = request;
  const pathBytes = Buffer.byteLength(path);
  const dataBytes = type === OpCode.setData ? request.dataBytes : -1;
  const bytes = Buffer.allocUnsafe(8 + pathBytes + Math.max(dataBytes, 0));
  bytes.writeInt32BE(pathBytes);
  bytes.write(path, 4);
  bytes.writeInt32BE(dataBytes, 4 + pathBytes);
  if (dataBytes > 0)
    request.bytes.copy(bytes, 8 + pathBytes, request.pathAt + request.pathBytes + 4);
  return {
    type,
    bytes,
    view: viewOf(bytes),
    pathAt: 4,
    pathBytes,
    hasPath: true,
    dataBytes,
    acl,
    flags,
    version,
    ttl,
    minimum,
  };
}
