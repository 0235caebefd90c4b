import type { JuteReader } from 'jute-ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { multiWrites, OPS_PER_STEP } from '../../../../protocol/multi-codec.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import type { RecentAcl } from '../../../../protocol/recent-acl.ts';
import type { WriteRequest } from '../../../../protocol/write-request.ts';
import type { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';
import { TurnBudget } from '../../../turn-budgets.ts';
import { prepareCheckVersion } from './check-version.ts';
import { prepareCreate } from './create.ts';
import { prepareDelete } from './delete.ts';
import {
  isRefused,
  type PrepareContext,
  type Prepared,
  requirePath,
  type WriteOrigin,
} from './prepare-context.ts';
import { prepareSetData } from './set-data.ts';

/**
 * Prepares multi, which executes all of its operations or none. Each operation is prepared against
 * the changes of those before it.
 *
 * If an operation fails, all changes are rolled back, and the operations after it are not prepared.
 * The failed multi is still logged under its own zxid, with the error in place of the operation.
 *
 * @throws JuteError, MultiRequestError or MalformedRequestError if the request is malformed
 */
export function* prepareMulti(
  context: PrepareContext,
  reader: JuteReader,
  acls: RecentAcl,
  origin: WriteOrigin,
): Generator<void, Prepared> {
  const { txn, pending } = context;
  const op = txn.beginList(OpCode.multi);
  let hasFailed = false;
  for (const request of multiWrites(reader, OpCode.multi, acls)) {
    requirePath(request);
    txn.beginOp();
    const prepared: Prepared = hasFailed
      ? ErrorCode.RUNTIMEINCONSISTENCY
      : prepareOp(context, request, origin);
    hasFailed = isRefused(prepared);
    txn.endOp(isRefused(prepared) ? txn.error(prepared) : prepared);
    if (txn.opCount % OPS_PER_STEP === 0) yield;
  }
  if (hasFailed) pending.rollBack();
  while (!pending.complete(TurnBudget.DIGESTS)) yield;
  return op;
}

/**
 * Prepares a multi whose operations can each become several operations of the transaction. The
 * caller completes the pending changes.
 *
 * @param prepare returns the last operation that it has written, in steps if there can be many
 * @throws as `prepareMulti`
 */
export function* prepareExpandingMulti(
  context: PrepareContext,
  requests: Iterable<WriteRequest>,
  prepare: (request: WriteRequest) => Prepared | Generator<void, Prepared>,
): Generator<void, EncodedOp> {
  const { txn } = context;
  const multi = txn.beginList(OpCode.multi);
  let yieldedCount = 0;
  let index = 0;
  for (const request of requests) {
    txn.beginOp();
    const result = prepare(request);
    const prepared =
      typeof result === 'object' && Symbol.iterator in result ? yield* result : result;
    if (isRefused(prepared))
      return yield* writeFailure(context, requests, { index, code: prepared });
    txn.endOp(prepared);
    index += 1;
    if (txn.opCount - yieldedCount < OPS_PER_STEP) continue;
    yieldedCount = txn.opCount;
    yield;
  }
  return multi;
}

/**
 * Replaces the transaction in preparation by a failed multi that has one operation for each of the
 * request.
 */
function* writeFailure(
  { txn, pending }: PrepareContext,
  requests: Iterable<WriteRequest>,
  failure: { readonly index: number; readonly code: ErrorCode },
): Generator<void, EncodedOp> {
  pending.rollBack();
  txn.restart();
  const multi = txn.beginList(OpCode.multi);
  for (const request of requests) {
    const index = txn.opCount;
    const code = index === failure.index ? failure.code : ErrorCode.RUNTIMEINCONSISTENCY;
    txn.beginOp();
    txn.endOp(index < failure.index ? txn.check(request, 0) : txn.error(code));
    if ((index + 1) % OPS_PER_STEP === 0) yield;
  }
  return multi;
}

/**
 * Returns the operations of any kind of multi. Each iteration reads them anew, and throws as
 * `prepareMulti` does.
 */
export function writesOf(
  reader: JuteReader,
  acls: RecentAcl,
  type: number,
): Iterable<WriteRequest> {
  const { offset } = reader;
  return { [Symbol.iterator]: () => writesFrom(reader, offset, acls, type) };
}

function* writesFrom(
  reader: JuteReader,
  offset: number,
  acls: RecentAcl,
  type: number,
): Generator<WriteRequest> {
  reader.offset = offset;
  for (const request of multiWrites(reader, type, acls)) {
    requirePath(request);
    yield request;
  }
}

/** Prepares one operation of a multi. */
export function prepareOp(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  switch (request.type) {
    case OpCode.delete:
      return prepareDelete(context, request, origin);
    case OpCode.setData:
      return prepareSetData(context, request, origin);
    case OpCode.check:
      return prepareCheckVersion(context, request, origin);
    default:
      return prepareCreate(context, request, origin);
  }
}
