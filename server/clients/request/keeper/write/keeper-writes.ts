/**
 * Prepares the writes of ClickHouse Keeper. Their transactions are those of Apache ZooKeeper:
 *
 *   createIfNotExists            create
 *   tryRemove                    delete
 *   removeRecursive              a delete for each node, within a multi
 *   whatever changes nothing     check, within a multi
 */
import type { JuteReader } from 'jute-ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import type { RecentAcl } from '../../../../../protocol/recent-acl.ts';
import { readKeeperRequest, type WriteRequest } from '../../../../../protocol/write-request.ts';
import { TurnBudget } from '../../../../turn-budgets.ts';
import { prepareExpandingMulti, prepareOp, writesOf } from '../../write/multi.ts';
import {
  isRefused,
  type PrepareContext,
  type Prepared,
  requirePath,
  type WriteOrigin,
} from '../../write/prepare-context.ts';
import { prepareCheckNotExists } from './check-not-exists.ts';
import { prepareCheckStat } from './check-stat.ts';
import { prepareCreateIfNotExists } from './create-if-not-exists.ts';
import { writeNoChange } from './no-change.ts';
import { prepareRemoveRecursive } from './remove-recursive.ts';
import { prepareTryRemove } from './try-remove.ts';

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
