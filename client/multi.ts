import type { JuteReader, JuteWriter } from 'jute-ts';
import { CreateMode } from '../protocol/create-mode.ts';
import { ErrorCode } from '../protocol/error-code.ts';
import type { ACL } from '../protocol/generated/data.ts';
import * as proto from '../protocol/generated/proto.ts';
import { int64FromNumber } from '../protocol/int64.ts';
import { OpCode } from '../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE } from '../protocol/permission.ts';
import { raises } from '../protocol/raising.ts';
import type { Chroot } from './chroot.ts';
import { bytesOf, type Data } from './data.ts';
import { type NodeStat, toNodeStat } from './node-stat.ts';
import {
  createOpCode,
  decodeChildren,
  decodeNodeData,
  type NodeData,
  request,
} from './operations.ts';
import { encodeFrame, type Request } from './request.ts';
import { ZkError } from './zk-error.ts';

/**
 * An operation of a multi: all of them are executed, in this order and with one zxid, or none is.
 */
export type MultiOp =
  | {
      readonly kind: 'create';
      readonly path: string;
      readonly data?: Data;
      readonly acl?: readonly ACL[];
      readonly mode?: CreateMode;
      readonly ttlMs?: number;
      /** Whether to return the Stat of the new node. Container and TTL nodes always return it. */
      readonly withStat?: boolean;
      /** Version of the new node, whose Stat is then returned. Needs the feature `canRaise`. */
      readonly minVersion?: number | undefined;
    }
  | { readonly kind: 'delete'; readonly path: string; readonly version?: number }
  | {
      readonly kind: 'setData';
      readonly path: string;
      readonly data: Data;
      readonly version?: number;
      /** The new version is at least this one. Needs the feature `canRaise`. */
      readonly minVersion?: number | undefined;
    }
  /** The next sequential child gets at least this number. Needs the feature `canRaise`. */
  | { readonly kind: 'raise'; readonly path: string; readonly sequence: number }
  /** Only checks that the node exists, with this version unless it is −1. */
  | { readonly kind: 'check'; readonly path: string; readonly version?: number };

/** Result of an operation of a multi, at the same index. */
export type MultiResult =
  | { readonly kind: 'create'; readonly path: string; readonly stat: NodeStat | null }
  | { readonly kind: 'delete' }
  | { readonly kind: 'setData'; readonly stat: NodeStat }
  | { readonly kind: 'raise' }
  | { readonly kind: 'check' };

/**
 * A multi that failed: `code` and `path` are those of the operation at `index`, the first that
 * failed.
 */
export class MultiError extends ZkError {
  readonly index: number;
  /**
   * One code for each operation, as the server sent them: 0 before `index`, RUNTIMEINCONSISTENCY
   * after it.
   */
  readonly codes: readonly number[];

  constructor(facts: {
    readonly index: number;
    readonly codes: readonly number[];
    readonly path: string | null;
  }) {
    const code = facts.codes[facts.index] ?? ErrorCode.SYSTEMERROR;
    super({ code, path: facts.path, operation: `multi, step ${facts.index}:` });
    this.index = facts.index;
    this.codes = facts.codes;
  }
}

/** A read of a multiRead. */
export type MultiReadOp = { readonly kind: 'getData' | 'getChildren'; readonly path: string };

/** Result of a read of a multiRead; each succeeds or fails separately. */
export type MultiReadResult =
  | ({ readonly kind: 'getData' } & NodeData)
  | { readonly kind: 'getChildren'; readonly children: readonly string[] }
  | { readonly kind: 'error'; readonly error: ZkError };

/**
 * Encodes a multi. Its result is a value even if the multi failed: the reply's header then has the
 * code OK, and the body has the errors.
 *
 *   multi = { MultiHeader(type, false, -1), record of that type }*, MultiHeader(-1, true, -1)
 */
export function multi(
  ops: readonly MultiOp[],
  chroot: Chroot,
  defaultAcl: readonly ACL[] = OPEN_ACL_UNSAFE,
): Request<readonly MultiResult[] | MultiError> {
  const isRaising = ops.some(raises);
  const frame = encodeOps(
    isRaising ? OpCode.raisingMulti : OpCode.multi,
    ops.map((op) => (isRaising ? toRaisingWire : toWire)(op, chroot, defaultAcl)),
  );
  return request('multi', null, frame, (r) => decodeResults(r, ops, chroot));
}

export function multiRead(
  ops: readonly MultiReadOp[],
  chroot: Chroot,
): Request<readonly MultiReadResult[]> {
  const reads = ops.map((op) => readToWire(op, chroot));
  return request('multiRead', null, encodeOps(OpCode.multiRead, reads), (r) => decodeReads(r, ops));
}

type WireOp = {
  readonly type: number;
  readonly bytes: number;
  readonly write: (writer: JuteWriter) => void;
};

function wireOp<V>(
  type: number,
  record: V,
  size: (value: V) => number,
  write: (writer: JuteWriter, value: V) => void,
): WireOp {
  return { type, bytes: size(record), write: (writer) => write(writer, record) };
}

const MULTI_HEADER_BYTES = 9;
const END: proto.MultiHeader = { type: -1, done: true, err: -1 };

function encodeOps(type: OpCode, ops: readonly WireOp[]): Buffer {
  return encodeFrame(type, ops, {
    size: () =>
      ops.reduce((bytes, op) => bytes + MULTI_HEADER_BYTES + op.bytes, MULTI_HEADER_BYTES),
    write: (writer) => {
      for (const op of ops) {
        proto.writeMultiHeader(writer, { type: op.type, done: false, err: -1 });
        op.write(writer);
      }
      proto.writeMultiHeader(writer, END);
    },
  });
}

function toRaisingWire(op: MultiOp, chroot: Chroot, defaultAcl: readonly ACL[]): WireOp {
  const plain = toWire(op, chroot, defaultAcl);
  if (op.kind === 'delete' || op.kind === 'check') return plain;
  return {
    type: plain.type,
    bytes: plain.bytes + 4,
    write: (w) => {
      plain.write(w);
      w.writeInt(op.kind === 'raise' ? op.sequence : (op.minVersion ?? 0) | 0);
    },
  };
}

function toWire(op: MultiOp, chroot: Chroot, defaultAcl: readonly ACL[]): WireOp {
  const path = chroot.toServer(op.path);
  switch (op.kind) {
    case 'create':
      return createToWire(op, path, op.acl ?? defaultAcl);
    case 'delete':
    case 'check': {
      // Both records are a path and a version.
      const record = { path, version: op.version ?? -1 };
      const type = op.kind === 'delete' ? OpCode.delete : OpCode.check;
      return wireOp(type, record, proto.sizeDeleteRequest, proto.writeDeleteRequest);
    }
    case 'setData': {
      const record = { path, data: bytesOf(op.data), version: op.version ?? -1 };
      return wireOp(OpCode.setData, record, proto.sizeSetDataRequest, proto.writeSetDataRequest);
    }
    case 'raise':
      return {
        type: OpCode.raise,
        bytes: 4 + Buffer.byteLength(path),
        write: (w) => w.writeString(path),
      };
  }
}

function createToWire(
  op: Extract<MultiOp, { kind: 'create' }>,
  path: string,
  acl: readonly ACL[],
): WireOp {
  const flags = op.mode ?? CreateMode.PERSISTENT;
  const type = createOpCode(flags, op.withStat === true);
  const record = { path, data: bytesOf(op.data ?? null), acl, flags };
  if (type === OpCode.createTTL) {
    const withTtl = { ...record, ttl: int64FromNumber(op.ttlMs ?? 0) };
    return wireOp(type, withTtl, proto.sizeCreateTTLRequest, proto.writeCreateTTLRequest);
  }
  return wireOp(type, record, proto.sizeCreateRequest, proto.writeCreateRequest);
}

function readToWire(op: MultiReadOp, chroot: Chroot): WireOp {
  const record = { path: chroot.toServer(op.path), watch: false };
  const type = op.kind === 'getData' ? OpCode.getData : OpCode.getChildren;
  return wireOp(type, record, proto.sizeGetDataRequest, proto.writeGetDataRequest);
}

/** Either every result has the kind of its operation, or every result is an error. */
function decodeResults(
  r: JuteReader,
  ops: readonly MultiOp[],
  chroot: Chroot,
): readonly MultiResult[] | MultiError {
  const results: MultiResult[] = [];
  const codes: number[] = [];
  for (let header = proto.readMultiHeader(r); !header.done; header = proto.readMultiHeader(r)) {
    switch (header.type) {
      case OpCode.create:
        results.push({
          kind: 'create',
          path: chroot.toClient(proto.readCreateResponse(r).path ?? ''),
          stat: null,
        });
        break;
      // ClickHouse Keeper repeats the type of the request; other servers say create2 for all three.
      case OpCode.createContainer:
      case OpCode.createTTL:
      case OpCode.create2: {
        const { path, stat } = proto.readCreate2Response(r);
        results.push({ kind: 'create', path: chroot.toClient(path ?? ''), stat: toNodeStat(stat) });
        break;
      }
      case OpCode.delete:
        results.push({ kind: 'delete' });
        break;
      case OpCode.setData:
        results.push({ kind: 'setData', stat: toNodeStat(proto.readSetDataResponse(r).stat) });
        break;
      case OpCode.raise:
        results.push({ kind: 'raise' });
        break;
      case OpCode.check:
        results.push({ kind: 'check' });
        break;
      default:
        // The body of an error repeats the code of the header.
        codes.push(proto.readErrorResponse(r).err);
        break;
    }
  }
  if (codes.length === 0) return results;
  const index = codes.findIndex((code) => code !== ErrorCode.OK);
  return new MultiError({ index, codes, path: ops[index]?.path ?? null });
}

/** A failed read has the type −1 and a body; on ClickHouse Keeper, its own type and no body. */
function decodeReads(r: JuteReader, ops: readonly MultiReadOp[]): readonly MultiReadResult[] {
  const results: MultiReadResult[] = [];
  for (let header = proto.readMultiHeader(r); !header.done; header = proto.readMultiHeader(r)) {
    switch (header.err === ErrorCode.OK ? header.type : OpCode.error) {
      case OpCode.getData:
        results.push({ kind: 'getData', ...decodeNodeData(r) });
        break;
      case OpCode.getChildren:
        results.push({ kind: 'getChildren', children: decodeChildren(r) });
        break;
      default: {
        const op = ops[results.length];
        const code = header.type === OpCode.error ? proto.readErrorResponse(r).err : header.err;
        const error = new ZkError({
          code,
          path: op?.path ?? null,
          operation: op?.kind ?? 'multiRead',
        });
        results.push({ kind: 'error', error });
        break;
      }
    }
  }
  return results;
}
