/**
 * The requests of ClickHouse Keeper on the wire, with the ordinary ones that they are mixed with.
 * The numbers and layouts are written out here, so that they are not those of the server under
 * test.
 *
 *   const request = { kind: 'removeRecursive', path: '/a', limit: 100 } as const;
 *   const { err, body } = client.request(encodeRequest(request));
 *   const outcome = decodeOutcome(request, err, body);
 */
import assert from 'node:assert/strict';
import type { Int64, JuteReader, JuteWriter } from 'jute-ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { type ACL, readStat, type Stat, writeStat } from '../../protocol/generated/data.ts';
import { readMultiHeader, writeCreateRequest } from '../../protocol/generated/proto.ts';
import { INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { OPEN_ACL_UNSAFE } from '../../protocol/permission.ts';
import { frame, type HandshakeOptions, handshakeFrame } from './frames.ts';
import { multi, type Operation, setAcl, setData } from './vectors/requests.ts';

/** The number of each kind of request. */
export const OP_OF = {
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  setACL: 7,
  getChildren: 8,
  getChildren2: 12,
  check: 13,
  multi: 14,
  createContainer: 19,
  createTTL: 21,
  multiRead: 22,
  filteredList: 500,
  checkNotExists: 501,
  createIfNotExists: 502,
  removeRecursive: 503,
  checkStat: 504,
  tryRemove: 505,
  listWithStatAndData: 506,
  listRecursive: 507,
} as const;

/** The children that a list returns. The index is the byte on the wire. */
export const LIST_FILTERS = ['all', 'persistent', 'ephemeral'] as const;
export type ListFilter = (typeof LIST_FILTERS)[number];

export const FLAGS_PATH = '/keeper/feature_flags';
export const API_VERSION_PATH = '/keeper/api_version';

/** The Stat of a checkStat that every znode matches. */
export const ANY_STAT: Stat = {
  czxid: INT64_MINUS_ONE,
  mzxid: INT64_MINUS_ONE,
  ctime: INT64_MINUS_ONE,
  mtime: INT64_MINUS_ONE,
  version: -1,
  cversion: -1,
  aversion: -1,
  ephemeralOwner: INT64_MINUS_ONE,
  dataLength: -1,
  numChildren: -1,
  pzxid: INT64_MINUS_ONE,
};

/** The TTL of each createTTL. No test runs so long. */
const TTL_MS: Int64 = { hi: 0, lo: 86_400_000 };

/** A write or a check. `acl` defaults to the open one, and `flags` to a persistent znode. */
export type KeeperWrite = { readonly path: string } & (
  | {
      readonly kind: 'create' | 'createIfNotExists' | 'createContainer' | 'createTTL';
      readonly data: string;
      readonly acl?: readonly ACL[];
      readonly flags?: number;
    }
  | { readonly kind: 'delete' | 'tryRemove' | 'check' | 'checkNotExists'; readonly version: number }
  | { readonly kind: 'checkStat'; readonly version: number; readonly stat: Stat }
  | { readonly kind: 'removeRecursive'; readonly limit: number }
  | { readonly kind: 'setData'; readonly data: string; readonly version: number }
  | { readonly kind: 'setACL'; readonly acl: readonly ACL[]; readonly version: number }
);

export type KeeperRead = { readonly path: string } & (
  | {
      readonly kind: 'exists' | 'getData' | 'getChildren' | 'getChildren2';
      readonly watch: boolean;
    }
  | { readonly kind: 'filteredList'; readonly watch: boolean; readonly filter: ListFilter }
  | {
      readonly kind: 'listWithStatAndData';
      readonly watch: boolean;
      readonly filter: ListFilter;
      readonly withStat: boolean;
      readonly withData: boolean;
    }
  | { readonly kind: 'listRecursive'; readonly limit: number }
);

export type KeeperRequest =
  | KeeperWrite
  | KeeperRead
  | { readonly kind: 'multi'; readonly ops: readonly KeeperWrite[] }
  | { readonly kind: 'multiRead'; readonly ops: readonly KeeperRead[] };

/** A reply, or a result within one. It has only the fields that its request returns. */
export type Outcome = {
  readonly err: number;
  readonly path?: string;
  /** In Latin-1, so that each byte is one character. Tests write only ASCII. */
  readonly data?: string;
  readonly stat?: Stat;
  /** Names of children; whole paths for listRecursive. */
  readonly names?: readonly string[];
  /** Parallel to `names`, or empty. */
  readonly stats?: readonly Stat[];
  readonly values?: readonly string[];
  /** Of a multi or multiRead, whose own `err` is 0 even if an operation has failed. */
  readonly results?: readonly Outcome[];
};

export function encodeRequest(request: KeeperRequest): Operation {
  const op = OP_OF[request.kind];
  switch (request.kind) {
    case 'multi':
    case 'multiRead':
      return multi(op, request.ops.map(encodeRequest));
    case 'setData':
      return setData(request.path, request.data, request.version);
    case 'setACL':
      return setAcl(request.path, request.acl, request.version);
    default:
      return { op, write: (writer) => writeBody(writer, request) };
  }
}

/** Decodes a reply with the error code `err`. Throws if `body` has too few or too many bytes. */
export function decodeOutcome(request: KeeperRequest, err: number, body: JuteReader): Outcome {
  const outcome = err === ErrorCode.OK ? { err, ...readBody(request, body) } : { err };
  assert.equal(body.remaining, 0, `the reply to ${request.kind} has further bytes`);
  return outcome;
}

/**
 * Returns ClickHouse's ConnectRequest for an extension: 10 is compression, 11 xids of 64 bits, and
 * 12 tracing. The flags follow the version, and the length does not count them.
 */
export function extendedHandshakeFrame(
  version: number,
  flags: readonly boolean[],
  options: HandshakeOptions = {},
): Buffer {
  const plain = handshakeFrame(options);
  plain.writeInt32BE(version, 4);
  return Buffer.concat([plain.subarray(0, 8), Buffer.from(flags.map(Number)), plain.subarray(8)]);
}

/** Returns a request for a connection with xids of 64 bits. */
export function wideRequestFrame(
  { op, write }: Pick<Operation, 'op'> & Partial<Operation>,
  xid: Int64,
): Buffer {
  return frame((writer) => {
    writer.writeLong(xid);
    writer.writeInt(op);
    write?.(writer);
  });
}

/** The fields that a request has are in this order on the wire. */
function writeBody(writer: JuteWriter, request: KeeperWrite | KeeperRead): void {
  if ('data' in request && request.kind !== 'setData') {
    const { path, data, acl = OPEN_ACL_UNSAFE, flags = 0 } = request;
    writeCreateRequest(writer, { path, data: Buffer.from(data), acl, flags });
    if (request.kind === 'createTTL') writer.writeLong(TTL_MS);
    return;
  }
  writer.writeString(request.path);
  if ('version' in request) writer.writeInt(request.version);
  if ('stat' in request) writeStat(writer, request.stat);
  if ('limit' in request) writer.writeInt(request.limit | 0);
  if ('watch' in request) writer.writeBool(request.watch);
  if ('filter' in request) writer.writeByte(LIST_FILTERS.indexOf(request.filter));
  if ('withStat' in request) writer.writeBool(request.withStat);
  if ('withData' in request) writer.writeBool(request.withData);
}

function readBody(request: KeeperRequest, body: JuteReader): Omit<Outcome, 'err'> {
  const text = (): string => body.readString() ?? assert.fail('a path is null');
  const data = (): string => body.readBuffer()?.toString('latin1') ?? '';
  const stat = (): Stat => readStat(body);
  const vector = <T>(read: () => T): T[] => {
    const length = body.readInt();
    assert(length >= 0 && length <= body.remaining, `a vector has the length ${length}`);
    return Array.from({ length }, read);
  };
  switch (request.kind) {
    case 'create':
    case 'createIfNotExists':
      return { path: text() };
    case 'createContainer':
    case 'createTTL':
      return { path: text(), stat: stat() };
    case 'exists':
    case 'setData':
    case 'setACL':
      return { stat: stat() };
    case 'getData':
      return { data: data(), stat: stat() };
    case 'getChildren':
    case 'listRecursive':
      return { names: vector(text) };
    case 'getChildren2':
    case 'filteredList':
      return { names: vector(text), stat: stat() };
    case 'listWithStatAndData':
      return { names: vector(text), stat: stat(), stats: vector(stat), values: vector(data) };
    case 'multi':
    case 'multiRead': {
      const results = request.ops.map((op) => readResult(op, body));
      assert.deepEqual(readMultiHeader(body), { type: -1, done: true, err: -1 });
      return { results };
    }
    case 'delete':
    case 'tryRemove':
    case 'removeRecursive':
    case 'check':
    case 'checkNotExists':
    case 'checkStat':
      return {};
  }
}

/**
 *   result = MultiHeader(type of the request, false, 0), body
 *          | MultiHeader(type of the request, false, err)       Keeper's form, only for reads
 *          | MultiHeader(-1, false, err), err
 */
function readResult(request: KeeperRequest, body: JuteReader): Outcome {
  const header = readMultiHeader(body);
  if (header.type !== -1) {
    const isRead = 'watch' in request || request.kind === 'listRecursive';
    const err = isRead ? header.err : ErrorCode.OK;
    assert.deepEqual(header, { type: OP_OF[request.kind], done: false, err });
    return err === ErrorCode.OK ? { err, ...readBody(request, body) } : { err };
  }
  assert(!header.done, `there is no result for ${request.kind}`);
  assert.equal(body.readInt(), header.err, 'an error is repeated in the body');
  return { err: header.err };
}
