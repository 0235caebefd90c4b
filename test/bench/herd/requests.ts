/** Requests of the load shapes. Many clients can share one, because it has no header yet. */
import type { JuteWriter } from 'jute-ts';
import {
  writeAddWatchRequest,
  writeCreateRequest,
  writeGetDataRequest,
  writeMultiHeader,
  writeSetDataRequest,
  writeSyncRequest,
} from '../../../protocol/generated/proto.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { AddWatchMode } from '../../../protocol/watch-event.ts';
import { OPEN_ACL, RequestEncoder } from '../at-size/tree.ts';

export type Request = { readonly type: number; readonly body: Buffer };

export const EPHEMERAL = 1;
export const EPHEMERAL_SEQUENTIAL = 3;
/** length, xid, type */
export const REQUEST_HEADER_BYTES = 12;
export const NO_DATA: Buffer = Buffer.alloc(0);
export const PING: Request = { type: OpCode.ping, body: NO_DATA };
export const CLOSE_SESSION: Request = { type: OpCode.closeSession, body: NO_DATA };

const ENCODER = new RequestEncoder();

export function create(path: string, data: Buffer = NO_DATA, flags = 0): Request {
  return encode(OpCode.create, (to) =>
    writeCreateRequest(to, { path, data, acl: OPEN_ACL, flags }),
  );
}

export function setData(path: string, data: Buffer): Request {
  return encode(OpCode.setData, (to) => writeSetDataRequest(to, { path, data, version: -1 }));
}

/** The requests of these three operations have the same fields. */
export function read(
  operation: 'exists' | 'getData' | 'getChildren',
  path: string,
  { watch = false }: { readonly watch?: boolean } = {},
): Request {
  return encode(OpCode[operation], (to) => writeGetDataRequest(to, { path, watch }));
}

export function sync(): Request {
  return encode(OpCode.sync, (to) => writeSyncRequest(to, { path: '/' }));
}

export function watchRecursively(path: string): Request {
  const mode = AddWatchMode.PERSISTENT_RECURSIVE;
  return encode(OpCode.addWatch, (to) => writeAddWatchRequest(to, { path, mode }));
}

export function multi(steps: readonly Request[]): Request {
  const headerOf = (type: number): Buffer =>
    encode(type, (to) => writeMultiHeader(to, { type, done: type === -1, err: -1 })).body;
  const parts = steps.flatMap(({ type, body }) => [headerOf(type), body]);
  return { type: OpCode.multi, body: Buffer.concat([...parts, headerOf(-1)]) };
}

/** Encodes the part of a SetWatches behind its zxid: dataWatches, existWatches, childWatches. */
export function dataWatchLists(paths: readonly string[]): Buffer {
  return encode(OpCode.setWatches, (to) => {
    to.writeInt(paths.length);
    for (const path of paths) to.writeString(path);
    to.writeInt(0);
    to.writeInt(0);
  }).body;
}

function encode(type: number, writeBody: (to: JuteWriter) => void): Request {
  return { type, body: ENCODER.frame(0, type, writeBody).subarray(REQUEST_HEADER_BYTES) };
}
