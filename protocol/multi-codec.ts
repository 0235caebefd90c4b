import type { JuteReader, JuteWriter } from 'jute-ts';
import { CreateMode, isCreateMode, isTtl } from './create-mode.ts';
import {
  type GetChildrenRequest,
  type GetDataRequest,
  readGetChildrenRequest,
  readGetDataRequest,
  readMultiHeader,
  writeMultiHeader,
} from './generated/proto.ts';
import { isKeeperOp } from './keeper.ts';
import { OpCode } from './op-code.ts';
import { RecentAcl } from './recent-acl.ts';
import {
  isCreate,
  readKeeperRequest,
  readRaisingRequest,
  readWriteRequest,
  type WriteRequest,
} from './write-request.ts';

/** A read operation of a multiRead. */
export type MultiReadOp =
  | { readonly type: typeof OpCode.getChildren; readonly request: GetChildrenRequest }
  | { readonly type: typeof OpCode.getData; readonly request: GetDataRequest };

/** Operations of a multi or multiRead, all of one kind. */
export type MultiRequest =
  | { readonly kind: 'write'; readonly ops: readonly WriteRequest[] }
  | { readonly kind: 'read'; readonly ops: readonly MultiReadOp[] }
  | { readonly kind: 'empty'; readonly ops: readonly [] };

/**
 * Number of operations that a server reads or prepares without a pause, which takes it one to three
 * ms.
 */
export const OPS_PER_STEP = 500;

/** Before each operation: int type, boolean done, int err. */
export const MULTI_HEADER_BYTES = 9;

/** The reads of ClickHouse's multiRead, with the length of each request after its path. */
export const READ_TAIL_BYTES: ReadonlyMap<number, number> = new Map([
  [OpCode.exists, 1],
  [OpCode.getData, 1],
  [OpCode.getChildren, 1],
  [OpCode.getChildren2, 1],
  [OpCode.filteredList, 2],
  [OpCode.listWithStatAndData, 4],
  [OpCode.listRecursive, 4],
]);

/** A multi that can be decoded but is invalid; the whole request is malformed. */
export class MultiRequestError extends Error {
  override readonly name = 'MultiRequestError';
}

/**
 * Decodes a multi, or a raisingMulti or keeperMulti if `requestType` says so.
 *
 *   multi = {MultiHeader(type, false, -1), record of that type}*, MultiHeader(-1, true, -1)
 *
 * As in Apache's server, the type of a create can change here: every create with the flags of a
 * container is a container, and op 21 without TTL flags is a plain create (Op.java,
 * CreateOptions.java).
 *
 * @throws JuteError or MultiRequestError
 */
export function readMultiRequest(
  reader: JuteReader,
  requestType: number = OpCode.multi,
): MultiRequest {
  const acls = new RecentAcl();
  const writes: WriteRequest[] = [];
  const reads: MultiReadOp[] = [];
  for (;;) {
    const { type, done } = readMultiHeader(reader);
    if (done) break;
    if (type === OpCode.getChildren) reads.push({ type, request: readGetChildrenRequest(reader) });
    else if (type === OpCode.getData) reads.push({ type, request: readGetDataRequest(reader) });
    else writes.push(readWrite(reader, type, acls, requestType));
    if (writes.length > 0 && reads.length > 0) {
      throw new MultiRequestError('a multi must not both read and write');
    }
  }
  if (writes.length > 0) return { kind: 'write', ops: writes };
  if (reads.length > 0) return { kind: 'read', ops: reads };
  return { kind: 'empty', ops: [] };
}

/**
 * Like `readMultiRequest` for a multi that must write, one operation at a time: the list of a long
 * one would fill the heap.
 */
export function* multiWrites(
  reader: JuteReader,
  requestType: number,
  acls: RecentAcl = new RecentAcl(),
): Generator<WriteRequest, undefined> {
  for (;;) {
    const { type, done } = readMultiHeader(reader);
    if (done) return;
    yield readWrite(reader, type, acls, requestType);
  }
}

function readWrite(
  reader: JuteReader,
  type: number,
  acls: RecentAcl,
  requestType: number,
): WriteRequest {
  const isRaising = requestType === OpCode.raisingMulti;
  const read = isRaising ? readRaisingRequest : readWriteRequest;
  switch (type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
      return toCreateOp(read(reader, type, acls));
    case OpCode.createTTL:
      return toCreateTtlOp(read(reader, type, acls));
    case OpCode.delete:
    case OpCode.setData:
    case OpCode.check:
      return read(reader, type, acls);
    default:
      if (type === OpCode.raise && isRaising) return read(reader, type, acls);
      if (isKeeperOp(type) && requestType === OpCode.keeperMulti)
        return readKeeperRequest(reader, type, acls);
      throw new MultiRequestError(`operation of type ${type} can't be part of a multi`);
  }
}

/**
 * Returns whether a multi contains an operation of ClickHouse Keeper.
 *
 * @throws JuteError
 */
export function hasKeeperOp(reader: JuteReader, acls: RecentAcl): boolean {
  for (;;) {
    const { type, done } = readMultiHeader(reader);
    if (done) return false;
    const isOrdinary =
      isCreate(type) || type === OpCode.delete || type === OpCode.setData || type === OpCode.check;
    if (!isOrdinary) return isKeeperOp(type);
    readWriteRequest(reader, type, acls);
  }
}

/** Checks a create without a TTL, and gives it the type under which it is executed. */
function toCreateOp(request: WriteRequest): WriteRequest {
  const { flags, acl } = request;
  if (!isCreateMode(flags)) throw new MultiRequestError(`${flags} is not a create mode`);
  if (acl === null) throw new MultiRequestError('a create in a multi needs an ACL');
  // These operations have no TTL, so a mode with TTL is invalid.
  if (isTtl(flags)) throw new MultiRequestError(`create mode ${flags} needs operation createTTL`);
  return flags === CreateMode.CONTAINER ? { ...request, type: OpCode.createContainer } : request;
}

function toCreateTtlOp(request: WriteRequest): WriteRequest {
  const { flags } = request;
  if (isCreateMode(flags) && isTtl(flags)) return request;
  const type = flags === CreateMode.CONTAINER ? OpCode.createContainer : OpCode.create;
  return { ...request, type };
}

/** Starts a result of a multi; the body of an error result repeats `err`. */
export function writeMultiResultHeader(writer: JuteWriter, type: number, err: number): void {
  writeMultiHeader(writer, { type, done: false, err });
}

/** Ends the request or the reply of a multi. */
export function writeMultiEnd(writer: JuteWriter): void {
  writeMultiHeader(writer, { type: -1, done: true, err: -1 });
}
