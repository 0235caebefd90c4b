import type { Int64, JuteReader } from 'jute-ts';
import type { AccessReport } from '../protocol/access-report.ts';
import { CreateMode, isTtl } from '../protocol/create-mode.ts';
import type { ACL, ClientInfo } from '../protocol/generated/data.ts';
import * as proto from '../protocol/generated/proto.ts';
import { int64FromNumber } from '../protocol/int64.ts';
import { type NodeLifetime, readLifetimes } from '../protocol/lifetimes.ts';
import { OpCode } from '../protocol/op-code.ts';
import type { WatcherType } from '../protocol/watch-event.ts';
import { type NodeStat, toNodeStat } from './node-stat.ts';
import {
  encodeBareFrame,
  encodeFrame,
  type Request,
  type WatchRegistration,
  type WatchRemoval,
} from './request.ts';

/** The records of requests. Operations whose records have the same form share a codec. */
const RECORD = {
  addWatch: { size: proto.sizeAddWatchRequest, write: proto.writeAddWatchRequest },
  auth: { size: proto.sizeAuthPacket, write: proto.writeAuthPacket },
  create: { size: proto.sizeCreateRequest, write: proto.writeCreateRequest },
  createTTL: { size: proto.sizeCreateTTLRequest, write: proto.writeCreateTTLRequest },
  delete: { size: proto.sizeDeleteRequest, write: proto.writeDeleteRequest },
  path: { size: proto.sizeGetACLRequest, write: proto.writeGetACLRequest },
  read: { size: proto.sizeGetDataRequest, write: proto.writeGetDataRequest },
  reconfig: { size: proto.sizeReconfigRequest, write: proto.writeReconfigRequest },
  setACL: { size: proto.sizeSetACLRequest, write: proto.writeSetACLRequest },
  setData: { size: proto.sizeSetDataRequest, write: proto.writeSetDataRequest },
  strings: { size: proto.sizeGetChildrenResponse, write: proto.writeGetChildrenResponse },
  watches: { size: proto.sizeCheckWatchesRequest, write: proto.writeCheckWatchesRequest },
};

/** Path of a request, as the caller gave it and as the server uses it. */
export type RequestPath = { readonly client: string; readonly server: string };

/** Data of a node, which the caller owns, and its Stat. */
export type NodeData = { readonly data: Buffer | null; readonly stat: NodeStat };

/** Content of a new node. */
export type CreateFacts = {
  readonly data: Uint8Array | null;
  readonly acl: readonly ACL[];
  readonly mode: CreateMode;
  /** Used by the TTL modes only. */
  readonly ttlMs: number;
};

/** The result is the server's path. */
export function create(path: RequestPath, facts: CreateFacts): Request<string> {
  const frame = encodeCreate(path, facts, createOpCode(facts.mode, false));
  // The replies to createContainer and createTTL are those of create2, which begins with the same
  // field.
  return request('create', path, frame, (r) => proto.readCreateResponse(r).path ?? '');
}

/** Path of a new node, as the server uses it, and its Stat. */
export type CreatedNode = { readonly path: string; readonly stat: NodeStat };

export function createWithStat(path: RequestPath, facts: CreateFacts): Request<CreatedNode> {
  const frame = encodeCreate(path, facts, createOpCode(facts.mode, true));
  return request('create', path, frame, (r) => {
    const response = proto.readCreate2Response(r);
    return { path: response.path ?? '', stat: toNodeStat(response.stat) };
  });
}

/** Returns the opcode that creates a node of this mode. */
export function createOpCode(mode: CreateMode, withStat: boolean): OpCode {
  if (mode === CreateMode.CONTAINER) return OpCode.createContainer;
  if (isTtl(mode)) return OpCode.createTTL;
  return withStat ? OpCode.create2 : OpCode.create;
}

function encodeCreate(path: RequestPath, facts: CreateFacts, type: OpCode): Buffer {
  const record = { path: path.server, data: facts.data, acl: facts.acl, flags: facts.mode };
  if (type !== OpCode.createTTL) return encodeFrame(type, record, RECORD.create);
  return encodeFrame(type, { ...record, ttl: int64FromNumber(facts.ttlMs) }, RECORD.createTTL);
}

export function deleteNode(path: RequestPath, version: number): Request<void> {
  const frame = encodeFrame(OpCode.delete, { path: path.server, version }, RECORD.delete);
  return request('delete', path, frame, nothing);
}

export function exists(path: RequestPath, watch: WatchRegistration | null): Request<NodeStat> {
  return request('exists', path, encodeRead(OpCode.exists, path, watch), decodeStat, watch);
}

export function getData(path: RequestPath, watch: WatchRegistration | null): Request<NodeData> {
  return request('getData', path, encodeRead(OpCode.getData, path, watch), decodeNodeData, watch);
}

export function setData(
  path: RequestPath,
  facts: { readonly data: Uint8Array | null; readonly version: number },
): Request<NodeStat> {
  const frame = encodeFrame(OpCode.setData, { path: path.server, ...facts }, RECORD.setData);
  return request('setData', path, frame, decodeStat);
}

/** ACL and Stat of a node. */
export type NodeAcl = { readonly acl: readonly ACL[]; readonly stat: NodeStat };

export function getACL(path: RequestPath): Request<NodeAcl> {
  return request('getACL', path, encodePath(OpCode.getACL, path), (r) => {
    const response = proto.readGetACLResponse(r);
    return { acl: response.acl ?? [], stat: toNodeStat(response.stat) };
  });
}

export function setACL(
  path: RequestPath,
  facts: { readonly acl: readonly ACL[]; readonly version: number },
): Request<NodeStat> {
  const frame = encodeFrame(OpCode.setACL, { path: path.server, ...facts }, RECORD.setACL);
  return request('setACL', path, frame, decodeStat);
}

export function raisingSetACL(
  path: RequestPath,
  facts: { readonly acl: readonly ACL[]; readonly version: number; readonly minAversion: number },
): Request<NodeStat> {
  const record = { path: path.server, ...facts };
  const frame = encodeFrame(OpCode.raisingSetACL, record, {
    size: () => proto.sizeSetACLRequest(record) + 4,
    write: (writer) => {
      proto.writeSetACLRequest(writer, record);
      writer.writeInt(facts.minAversion | 0);
    },
  });
  return request('setACL', path, frame, decodeStat);
}

/** Takes the server's paths. */
export function getLifetimes(paths: readonly string[]): Request<(NodeLifetime | null)[]> {
  const frame = encodeFrame(OpCode.getLifetimes, { children: paths }, RECORD.strings);
  return request('getLifetimes', null, frame, readLifetimes);
}

/** Divides paths into those of one getLifetimes each. */
export function* lifetimeBatches(paths: readonly string[]): Generator<string[]> {
  let [start, bytes] = [0, 0];
  for (const [at, path] of paths.entries()) {
    bytes += 4 + Buffer.byteLength(path);
    if (bytes < LIFETIME_BATCH_BYTES && at < paths.length - 1) continue;
    yield paths.slice(start, at + 1);
    [start, bytes] = [at + 1, 0];
  }
}

/** Far below `jute.maxbuffer`, and too little for more than MAX_LIFETIME_PATHS paths. */
const LIFETIME_BATCH_BYTES = 32 << 10;

export function getChildren(
  path: RequestPath,
  watch: WatchRegistration | null,
): Request<readonly string[]> {
  const frame = encodeRead(OpCode.getChildren, path, watch);
  return request('getChildren', path, frame, decodeChildren, watch);
}

/** Names of the children of a node, in no order, and its Stat. */
export type NodeChildren = { readonly children: readonly string[]; readonly stat: NodeStat };

export function getChildrenWithStat(
  path: RequestPath,
  watch: WatchRegistration | null,
): Request<NodeChildren> {
  const decode = (r: JuteReader): NodeChildren => {
    const response = proto.readGetChildren2Response(r);
    return { children: strings(response.children), stat: toNodeStat(response.stat) };
  };
  return request('getChildren', path, encodeRead(OpCode.getChildren2, path, watch), decode, watch);
}

export function sync(path: RequestPath): Request<void> {
  return request('sync', path, encodePath(OpCode.sync, path), nothing);
}

/** The results are the server's paths. */
export function getEphemerals(prefix: RequestPath): Request<readonly string[]> {
  return request('getEphemerals', prefix, encodePath(OpCode.getEphemerals, prefix), (r) =>
    strings(proto.readGetEphemeralsResponse(r).ephemerals),
  );
}

export function getAllChildrenNumber(path: RequestPath): Request<number> {
  const decode = (r: JuteReader): number => proto.readGetAllChildrenNumberResponse(r).totalNumber;
  const frame = encodePath(OpCode.getAllChildrenNumber, path);
  return request('getAllChildrenNumber', path, frame, decode);
}

export function whoAmI(): Request<readonly ClientInfo[]> {
  const frame = encodeBareFrame(OpCode.whoAmI);
  return request('whoAmI', null, frame, (r) => proto.readWhoAmIResponse(r).clientInfo ?? []);
}

export function explainAccess(path: RequestPath): Request<AccessReport> {
  const frame = encodePath(OpCode.explainAccess, path);
  return request('explainAccess', path, frame, (r) => JSON.parse(r.readString() ?? ''));
}

export function httpTicket(): Request<string | null> {
  return request('httpTicket', null, encodeBareFrame(OpCode.httpTicket), (r) => r.readString());
}

export function addWatch(
  path: RequestPath,
  facts: { readonly mode: number; readonly watch: WatchRegistration },
): Request<void> {
  const record = { path: path.server, mode: facts.mode };
  const frame = encodeFrame(OpCode.addWatch, record, RECORD.addWatch);
  return request('addWatch', path, frame, nothing, facts.watch);
}

export function checkWatches(path: RequestPath, type: WatcherType): Request<void> {
  const frame = encodeFrame(OpCode.checkWatches, { path: path.server, type }, RECORD.watches);
  return request('checkWatches', path, frame, nothing);
}

/**
 * @param stillUsed whether other listeners use the same watch: the server then keeps it, and is
 *   only asked whether it exists
 */
export function removeWatches(
  path: RequestPath,
  facts: { readonly removal: WatchRemoval; readonly stillUsed: boolean },
): Request<void> {
  const opCode = facts.stillUsed ? OpCode.checkWatches : OpCode.removeWatches;
  const frame = encodeFrame(
    opCode,
    { path: path.server, type: facts.removal.type },
    RECORD.watches,
  );
  return { ...request('removeWatches', path, frame, nothing), removal: facts.removal };
}

/** A change of the members: `joining` and `leaving`, or `newMembers`; null for unused fields. */
export type ReconfigFacts = {
  readonly joining: string | null;
  readonly leaving: string | null;
  readonly newMembers: string | null;
  /** Version of the configuration that the change is based on; −1 for the current one. */
  readonly fromConfig: Int64;
};

export function reconfig(facts: ReconfigFacts): Request<NodeData> {
  const record = {
    joiningServers: facts.joining,
    leavingServers: facts.leaving,
    newMembers: facts.newMembers,
    curConfigId: facts.fromConfig,
  };
  const frame = encodeFrame(OpCode.reconfig, record, RECORD.reconfig);
  return request('reconfig', null, frame, decodeNodeData);
}

export function auth(scheme: string, credentials: Uint8Array): Request<void> {
  const frame = encodeFrame(OpCode.auth, { type: 0, scheme, auth: credentials }, RECORD.auth);
  return request('addAuth', null, frame, nothing);
}

/**
 * Copies the data out of the received chunk, because a view would keep the whole chunk in memory.
 */
export function decodeNodeData(r: JuteReader): NodeData {
  const { data, stat } = proto.readGetDataResponse(r);
  return { data: data === null ? null : Buffer.from(data), stat: toNodeStat(stat) };
}

export function decodeChildren(r: JuteReader): readonly string[] {
  return strings(proto.readGetChildrenResponse(r).children);
}

/** Decodes the replies to exists, setData and setACL, which have the same form. */
function decodeStat(r: JuteReader): NodeStat {
  return toNodeStat(proto.readExistsResponse(r).stat);
}

/** Adds the fields that most requests do not use. */
export function request<T>(
  operation: string,
  path: RequestPath | null,
  frame: Buffer,
  decode: (reader: JuteReader) => T,
  watch: WatchRegistration | null = null,
): Request<T> {
  return { operation, path: path?.client ?? null, frame, decode, watch, removal: null };
}

/** Encodes a request whose record is only a path. */
function encodePath(type: OpCode, path: RequestPath): Buffer {
  return encodeFrame(type, { path: path.server }, RECORD.path);
}

/** Encodes exists, getData, getChildren and getChildren2, whose requests have the same form. */
function encodeRead(type: OpCode, path: RequestPath, watch: WatchRegistration | null): Buffer {
  return encodeFrame(type, { path: path.server, watch: watch !== null }, RECORD.read);
}

/** Treats a missing vector as an empty one; null names do not occur. */
function strings(vector: readonly (string | null)[] | null): readonly string[] {
  return (vector ?? []).map((item) => item ?? '');
}

function nothing(): void {}
