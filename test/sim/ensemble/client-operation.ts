import { JuteError, type JuteReader, type JuteWriter } from 'jute-ts';
import type { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { readStat, type Stat } from '../../../protocol/generated/data.ts';
import {
  readCreate2Response,
  readErrorResponse,
  readGetChildren2Response,
  readMultiHeader,
  writeCheckVersionRequest,
  writeCreateRequest,
  writeDeleteRequest,
  writeGetDataRequest,
  writeMultiHeader,
  writeReconfigRequest,
  writeSetDataRequest,
  writeSyncRequest,
} from '../../../protocol/generated/proto.ts';
import { INT64_MINUS_ONE } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import type { SentOperation } from '../../support/frames.ts';
import { takesZxid } from '../../support/keeper-model.ts';
import { encodeRequest, type KeeperRequest } from '../../support/keeper-requests.ts';
import { Violation } from '../checkers/violation.ts';

export type WriteOperation =
  | {
      readonly kind: 'create';
      readonly path: string;
      readonly data: string;
      readonly mode: CreateMode;
    }
  | {
      readonly kind: 'setData';
      readonly path: string;
      readonly data: string;
      readonly version: number;
    }
  | { readonly kind: 'delete'; readonly path: string; readonly version: number };

export type ReadOperation = {
  readonly kind: 'getData' | 'exists' | 'getChildren';
  readonly path: string;
  readonly watch: boolean;
};

/** A request of a simulated client. */
export type ClientOperation =
  | WriteOperation
  | ReadOperation
  | {
      readonly kind: 'multi';
      readonly ops: readonly (
        | WriteOperation
        | { readonly kind: 'check'; readonly path: string; readonly version: number }
      )[];
      /** Makes it a raisingMulti: each version, and then the counter of `path`, is at least so. */
      readonly raise?: { readonly path: string; readonly minimum: number };
    }
  | { readonly kind: 'sync'; readonly path: string }
  | {
      readonly kind: 'reconfig';
      readonly joining: string | null;
      readonly leaving: string | null;
    }
  | { readonly kind: 'close' }
  /** A request of ClickHouse Keeper, or an ordinary one that its model judges. */
  | {
      readonly kind: 'keeper';
      readonly request: KeeperRequest;
      /** Whether it exceeds `jute.maxbuffer`. */
      readonly isLong?: true;
    }
  /** Reads a znode below /keeper. */
  | { readonly kind: 'flags'; readonly path: string };

/** Content of a reply, without zxid and error code. */
export type OperationResult = {
  readonly stat: Stat | null;
  readonly data: string | null;
  readonly children: readonly string[] | null;
  /** Path of the created node; null for other operations. */
  readonly path: string | null;
};

export function isRead(operation: ClientOperation): operation is ReadOperation {
  const { kind } = operation;
  return kind === 'getData' || kind === 'exists' || kind === 'getChildren';
}

/** Returns whether an operation shows a state of the tree, without a transaction. */
export function showsState(operation: ClientOperation): boolean {
  return operation.kind === 'keeper' ? !takesZxid(operation.request) : isRead(operation);
}

/**
 * Returns whether a server has answered that it does not know a request of ClickHouse Keeper. For
 * Apache's server, a multi that contains one is malformed. A large multi has an error of its own.
 */
export function isRefused(operation: ClientOperation, err: number): boolean {
  if (operation.kind !== 'keeper') return false;
  if (operation.isLong && err === ErrorCode.BADARGUMENTS) return true;
  return err === ErrorCode.UNIMPLEMENTED || err === ErrorCode.MARSHALLINGERROR;
}

/** Returns the request of an operation of the kind `keeper` or `flags`; null for others. */
export function keeperRequestOf(operation: ClientOperation): KeeperRequest | null {
  if (operation.kind === 'flags') return { kind: 'getData', path: operation.path, watch: false };
  return operation.kind === 'keeper' ? operation.request : null;
}

export function encodeOperation(operation: ClientOperation): SentOperation {
  switch (operation.kind) {
    case 'keeper':
    case 'flags':
      return encodeRequest(keeperRequestOf(operation)!);
    case 'getData':
      return { op: OpCode.getData, write: (w) => writeGetDataRequest(w, operation) };
    case 'exists':
      return { op: OpCode.exists, write: (w) => writeGetDataRequest(w, operation) };
    case 'getChildren':
      return { op: OpCode.getChildren2, write: (w) => writeGetDataRequest(w, operation) };
    case 'sync':
      return { op: OpCode.sync, write: (w) => writeSyncRequest(w, operation) };
    case 'close':
      return { op: OpCode.closeSession };
    case 'reconfig': {
      const { joining: joiningServers, leaving: leavingServers } = operation;
      const change = { joiningServers, leavingServers, newMembers: null };
      const request = { ...change, curConfigId: INT64_MINUS_ONE };
      return { op: OpCode.reconfig, write: (w) => writeReconfigRequest(w, request) };
    }
    case 'multi':
      return {
        op: operation.raise === undefined ? OpCode.multi : OpCode.raisingMulti,
        write: (w) => writeMulti(w, operation),
      };
    default:
      return { op: opCodeOf(operation), write: (w) => writeBody(w, operation) };
  }
}

/** Decodes the body of a successful reply. */
function decodeResult(operation: ClientOperation, body: JuteReader): OperationResult {
  switch (operation.kind) {
    case 'create': {
      const { path, stat } = readCreate2Response(body);
      return { ...NOTHING, path, stat };
    }
    case 'setData':
    case 'exists':
      return { ...NOTHING, stat: readStat(body) };
    case 'reconfig':
    case 'getData': {
      const data = body.readBuffer()?.toString() ?? null;
      return { ...NOTHING, data, stat: readStat(body) };
    }
    case 'getChildren': {
      const { children, stat } = readGetChildren2Response(body);
      return { ...NOTHING, children: (children ?? []).map(String).sort(), stat };
    }
    case 'multi':
    case 'delete':
    case 'sync':
    case 'close':
    case 'keeper':
    case 'flags':
      return NOTHING;
  }
}

/**
 * Returns the first error in the reply to a multi. Its header contains no error even if the multi
 * has failed.
 */
function errorOfMulti(body: JuteReader): number {
  for (;;) {
    const { type, done, err } = readMultiHeader(body);
    if (done) return ErrorCode.OK;
    if (type === OpCode.error) {
      const code = readErrorResponse(body).err;
      if (code !== ErrorCode.OK) return code;
    } else if (type === OpCode.create2) {
      readCreate2Response(body);
    } else if (type === OpCode.setData) {
      readStat(body);
    }
    if (err !== ErrorCode.OK && type !== OpCode.error) return err;
  }
}

/** Returns a description for the narrative. */
export function describeOperation(operation: ClientOperation): string {
  switch (operation.kind) {
    case 'close':
      return 'close';
    case 'keeper': {
      const { request } = operation;
      const ops = 'ops' in request ? request.ops : [request];
      const text = ops.map(({ kind, path }) => `${kind} ${path}`).join(', ');
      return 'ops' in request ? `${request.kind}(${text})` : text;
    }
    case 'reconfig':
      return `reconfig +${operation.joining} -${operation.leaving}`;
    case 'multi':
      return `multi(${operation.ops.map(({ kind, path }) => `${kind} ${path}`).join(', ')})`;
    case 'setData':
    case 'delete':
      return `${operation.kind} ${operation.path} v${operation.version}`;
    case 'create':
      return `create ${operation.path} mode ${operation.mode}`;
    default:
      return `${operation.kind} ${operation.path}${'watch' in operation && operation.watch ? ' watch' : ''}`;
  }
}

const NOTHING: OperationResult = { stat: null, data: null, children: null, path: null };

/** Returns the error and the result of a reply, which must have the form that the request needs. */
export function decodeReply(
  operation: ClientOperation,
  err: number,
  body: JuteReader,
): { readonly error: number; readonly result: OperationResult | null } {
  try {
    const error = operation.kind === 'multi' && err === ErrorCode.OK ? errorOfMulti(body) : err;
    return { error, result: error === ErrorCode.OK ? decodeResult(operation, body) : null };
  } catch (cause) {
    if (!(cause instanceof JuteError)) throw cause;
    throw new Violation(
      'AnswersAreTheirOwn',
      `the reply to a ${operation.kind} has another form`,
      cause,
    );
  }
}

function opCodeOf({ kind }: WriteOperation | { readonly kind: 'check' }): OpCode {
  if (kind === 'create') return OpCode.create2;
  return kind === 'check' ? OpCode.check : OpCode[kind];
}

type Multi = Extract<ClientOperation, { kind: 'multi' }>;

function writeMulti(writer: JuteWriter, { ops, raise }: Multi): void {
  for (const op of ops) {
    writeMultiHeader(writer, { type: opCodeOf(op), done: false, err: -1 });
    writeBody(writer, op);
    if (raise !== undefined && 'data' in op) writer.writeInt(raise.minimum);
  }
  if (raise !== undefined) {
    writeMultiHeader(writer, { type: OpCode.raise, done: false, err: -1 });
    writer.writeString(raise.path);
    writer.writeInt(raise.minimum);
  }
  writeMultiHeader(writer, { type: -1, done: true, err: -1 });
}

function writeBody(writer: JuteWriter, op: Multi['ops'][number]): void {
  switch (op.kind) {
    case 'create': {
      const { path, data, mode: flags } = op;
      writeCreateRequest(writer, { path, data: Buffer.from(data), acl: OPEN_ACL_UNSAFE, flags });
      break;
    }
    case 'setData':
      writeSetDataRequest(writer, { ...op, data: Buffer.from(op.data) });
      break;
    case 'delete':
      writeDeleteRequest(writer, op);
      break;
    case 'check':
      writeCheckVersionRequest(writer, op);
      break;
  }
}
