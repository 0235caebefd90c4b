import { type Int64, JuteReader } from 'jute-ts';
import { type ACL, readStat, type Stat } from './generated/data.ts';
import { INT64_ZERO } from './int64.ts';
import { OpCode } from './op-code.ts';
import type { PathBytes } from './path-bytes.ts';
import type { RecentAcl } from './recent-acl.ts';

/**
 * A request that writes or checks one node, or such an operation of a multi. Path and data stay
 * where they are:
 *
 *   create, create2, createContainer = path:ustring data:buffer acl:vector<ACL> flags:int
 *   createTTL                        = the same, ttl:long
 *   setData                          = path:ustring data:buffer version:int
 *   setACL                           = path:ustring acl:vector<ACL> version:int
 *   delete, check                    = path:ustring version:int
 *   deleteContainer, raise           = path:ustring
 */
export type WriteRequest = PathBytes & {
  readonly type: number;
  /** Whether the path is not null. A null path has no bytes. */
  readonly hasPath: boolean;
  /** Length of the data; −1 if it is null or the operation has none. */
  readonly dataBytes: number;
  readonly acl: readonly ACL[] | null;
  /** The create mode; 0 for other operations. */
  readonly flags: number;
  /** The expected version; −1 matches every one. */
  readonly version: number;
  readonly ttl: Int64;
  /** The lowest version, aversion or sequence afterwards; see `raising.ts`. Otherwise 0. */
  readonly minimum: number;
};

/** Returns whether an operation creates a node. */
export function isCreate(type: number): boolean {
  return (
    type === OpCode.create ||
    type === OpCode.create2 ||
    type === OpCode.createContainer ||
    type === OpCode.createTTL
  );
}

/**
 * Reads a request of one of the types of WriteRequest.
 *
 * @throws JuteError
 */
export function readWriteRequest(reader: JuteReader, type: number, acls: RecentAcl): WriteRequest {
  const creates = isCreate(type);
  reader.field = 'path';
  const pathAt = reader.offset + 4;
  const pathBytes = reader.skipBuffer();
  reader.field = 'data';
  const dataBytes = creates || type === OpCode.setData ? reader.skipBuffer() : -1;
  reader.field = 'acl';
  const acl = creates || type === OpCode.setACL ? acls.read(reader) : null;
  reader.field = creates ? 'flags' : 'version';
  const number = type === OpCode.deleteContainer || type === OpCode.raise ? -1 : reader.readInt();
  reader.field = 'ttl';
  const ttl = type === OpCode.createTTL ? reader.readLong() : INT64_ZERO;
  return {
    type,
    bytes: reader.buffer,
    view: reader.view,
    pathAt,
    pathBytes: Math.max(pathBytes, 0),
    hasPath: pathBytes >= 0,
    dataBytes,
    acl,
    flags: creates ? number : 0,
    version: creates ? -1 : number,
    ttl,
    minimum: 0,
  };
}

/**
 * Reads an operation of a raisingMulti, or the setACL of a raisingSetACL.
 *
 * @throws JuteError
 */
export function readRaisingRequest(
  reader: JuteReader,
  type: number,
  acls: RecentAcl,
): WriteRequest {
  const request = readWriteRequest(reader, type, acls);
  if (type === OpCode.delete || type === OpCode.check) return request;
  reader.field = 'minimum';
  // A copy would have another layout, which slows down the functions for ordinary requests.
  return Object.assign(request, { minimum: reader.readInt() });
}

/**
 * Reads an operation of ClickHouse Keeper; `keeper.ts` has the forms. The limit of a
 * removeRecursive is in `version`.
 *
 * @throws JuteError
 */
export function readKeeperRequest(reader: JuteReader, type: number, acls: RecentAcl): WriteRequest {
  const form = type === OpCode.createIfNotExists ? OpCode.create : OpCode.check;
  const request = readWriteRequest(reader, form, acls);
  if (type === OpCode.checkStat) readStat(reader);
  return Object.assign(request, { type });
}

/** Returns the Stat of a checkStat that `readKeeperRequest` has read. */
export function expectedStatOf({ bytes, pathAt, pathBytes }: WriteRequest): Stat {
  // The version is between the path and the Stat.
  return readStat(new JuteReader().reset(bytes, pathAt + pathBytes + 4));
}
