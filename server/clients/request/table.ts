import type { JuteWriter } from 'jute-ts';
import type { ErrorCode } from '../../../protocol/error-code.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import { checkNotExists, checkStat } from './keeper/read/keeper-checks.ts';
import { filteredList, listRecursive } from './keeper/read/keeper-lists.ts';
import { keeperMultiRead } from './keeper/read/keeper-multi-read.ts';
import { getDataOrFeatures, withKeeperTree } from './keeper/read/keeper-reads.ts';
import type { ListSteps } from './keeper/read/list-read.ts';
import { writeKeeperResults } from './keeper/write/keeper-results.ts';
import { getACL } from './read/get-acl.ts';
import { multiRead } from './read/multi-read.ts';
import { explainAccess, getLifetimes, httpTicket, lifetimeOfNext } from './read/okapi-reads.ts';
import type { ReadContext } from './read/read-context.ts';
import { getEphemerals, ping, sync, whoAmI } from './read/session-reads.ts';
import {
  exists,
  getAllChildrenNumber,
  getChildren,
  getChildren2,
  getData,
} from './read/simple-reads.ts';
import { addWatch, checkWatches, removeWatches, setWatches, setWatches2 } from './read/watches.ts';
import type { Request } from './request.ts';
import { writeRaisingResults } from './write/raising-results.ts';

/** An operation that is executed on the tree, in the order of the session's requests. */
export type ReadOperation = {
  readonly kind: 'read';
  /** Name of the operation in the output of `cons`. */
  readonly shortName: string;
  /**
   * Whether the reply has a body. An operation without a body may send watch events, which precede
   * the reply. A reply with an error has no body, except that of multiRead, which contains the
   * results before the error.
   */
  readonly body: 'none' | 'unless error' | 'always';
  /** Executes the read and writes the body. */
  readonly answer: (read: ReadContext) => ErrorCode;
};

/** An operation that results in a transaction, which the Preparer creates. */
export type WriteOperation = {
  readonly kind: 'write';
  readonly shortName: string;
  /** Writes the body of the reply after the transaction `txn` was applied. */
  readonly answer: (
    writer: JuteWriter,
    result: TxnResult,
    txn: EncodedTxn,
    request: Request,
  ) => void;
};

/** A read that can cover very many nodes. The ListRunner executes it. */
export type ListOperation = {
  readonly kind: 'list';
  readonly shortName: string;
  readonly steps: ListSteps;
  /** The same read in one step, which is faster unless the node has very many children. */
  readonly short: ReadOperation | null;
};

export type Operation = ReadOperation | ListOperation | WriteOperation;

function read(shortName: string, answer: ReadOperation['answer']): ReadOperation {
  return { kind: 'read', shortName, body: 'unless error', answer };
}

function readWithoutBody(shortName: string, answer: ReadOperation['answer']): ReadOperation {
  return { kind: 'read', shortName, body: 'none', answer };
}

function list(shortName: string, steps: ListSteps): ListOperation {
  return { kind: 'list', shortName, steps, short: null };
}

function childList(answer: ReadOperation['answer']): ListOperation {
  return { ...list('GETC', filteredList), short: read('GETC', withKeeperTree(answer)) };
}

function write(shortName: string, answer: WriteOperation['answer']): WriteOperation {
  return { kind: 'write', shortName, answer };
}

const path: WriteOperation['answer'] = (writer, _result, { op }) => op.writePath(writer);
const stat: WriteOperation['answer'] = (writer, result) => {
  if (result.stat !== null) writer.writeBytes(result.stat);
};
const pathAndStat: WriteOperation['answer'] = (writer, result, txn, request) => {
  path(writer, result, txn, request);
  stat(writer, result, txn, request);
};
const nothing: WriteOperation['answer'] = () => {};
const configAndStat: WriteOperation['answer'] = (writer, result, txn, request) => {
  writer.writeBuffer(txn.op.data);
  stat(writer, result, txn, request);
};
const results: WriteOperation['answer'] = (writer, { multi }) => {
  if (multi !== null) writer.writeBytes(multi);
};

/**
 * Operations that clients may request. For any other, the reply is UNIMPLEMENTED, and the
 * connection is closed.
 *
 * deviates: Apache's server also accepts createSession and deleteContainer from clients. The first
 * interferes with the handshake; the second deletes nodes without checking an ACL.
 */
export const OPERATIONS: ReadonlyMap<number, Operation> = new Map<number, Operation>([
  [OpCode.create, write('CREA', path)],
  [OpCode.create2, write('CREA', pathAndStat)],
  [OpCode.createContainer, write('CREA', pathAndStat)],
  [OpCode.createTTL, write('CREA', pathAndStat)],
  [OpCode.delete, write('DELE', nothing)],
  [OpCode.setData, write('SETD', stat)],
  [OpCode.setACL, write('SETA', stat)],
  [OpCode.multi, write('MULT', results)],
  [OpCode.reconfig, write('RECO', configAndStat)],
  [OpCode.closeSession, write('CLOS', nothing)],
  [OpCode.exists, read('EXIS', exists)],
  [OpCode.getData, read('GETD', getData)],
  [OpCode.getACL, read('GETA', getACL)],
  [OpCode.getChildren, read('GETC', getChildren)],
  [OpCode.getChildren2, read('GETC', getChildren2)],
  [OpCode.getAllChildrenNumber, read('GETACN', getAllChildrenNumber)],
  [OpCode.getEphemerals, read('GETE', getEphemerals)],
  [OpCode.multiRead, { ...read('MLTR', multiRead), body: 'always' }],
  [OpCode.sync, read('SYNC', sync)],
  [OpCode.ping, readWithoutBody('PING', ping)],
  [OpCode.setWatches, readWithoutBody('SETW', setWatches)],
  [OpCode.setWatches2, readWithoutBody('STW2', setWatches2)],
  [OpCode.addWatch, read('ADDW', addWatch)],
  [OpCode.checkWatches, readWithoutBody('CHKW', checkWatches)],
  [OpCode.removeWatches, readWithoutBody('REMW', removeWatches)],
  [OpCode.whoAmI, read('HOMI', whoAmI)],
  [OpCode.explainAccess, read('EXPL', explainAccess)],
  [OpCode.httpTicket, read('TICK', httpTicket)],
  [OpCode.raisingMulti, write('MULT', writeRaisingResults)],
  [OpCode.raisingSetACL, write('SETA', stat)],
  [OpCode.getLifetimes, read('GETL', (it) => getLifetimes(it, withKeeperTree(lifetimeOfNext)))],
]);

/** The path of a createIfNotExists. If the node exists, the transaction is a multi with a check. */
const pathIfAny: WriteOperation['answer'] = (writer, _result, { op, ops }) =>
  (ops[0] ?? op).writePath(writer);

/** Operations of a server with `clickhouse.enabled`: all of the above, and those of Keeper. */
export const KEEPER_OPERATIONS: ReadonlyMap<number, Operation> = new Map<number, Operation>([
  ...OPERATIONS,
  [OpCode.exists, read('EXIS', withKeeperTree(exists))],
  [OpCode.getData, read('GETD', getDataOrFeatures)],
  [OpCode.getACL, read('GETA', withKeeperTree(getACL))],
  [OpCode.getChildren, childList(getChildren)],
  [OpCode.getChildren2, childList(getChildren2)],
  [OpCode.getAllChildrenNumber, read('GETACN', withKeeperTree(getAllChildrenNumber))],
  [OpCode.multiRead, list('MLTR', keeperMultiRead)],
  [OpCode.filteredList, list('GETC', filteredList)],
  [OpCode.listWithStatAndData, list('GETC', filteredList)],
  [OpCode.listRecursive, list('GETC', listRecursive)],
  [OpCode.checkNotExists, read('CHEC', withKeeperTree(checkNotExists))],
  [OpCode.checkStat, read('CHEC', withKeeperTree(checkStat))],
  [OpCode.createIfNotExists, write('CREA', pathIfAny)],
  [OpCode.tryRemove, write('DELE', nothing)],
  [OpCode.removeRecursive, write('DELE', nothing)],
  [OpCode.keeperMulti, write('MULT', writeKeeperResults)],
]);

/** The operations of one server. It finds them faster than a Map does. */
export class OperationTable {
  readonly #operations: ReadonlyMap<number, Operation>;
  /** The same by type. Only closeSession has a negative one. */
  readonly #byType: readonly (Operation | undefined)[];

  constructor(operations: ReadonlyMap<number, Operation>) {
    this.#operations = operations;
    const length = Math.max(...operations.keys()) + 1;
    this.#byType = Array.from({ length }, (_, type) => operations.get(type));
  }

  get(type: number): Operation | undefined {
    const byType = this.#byType;
    return type >= 0 && type < byType.length ? byType[type] : this.#operations.get(type);
  }
}
