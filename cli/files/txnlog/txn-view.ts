import { JuteError, JuteReader } from 'jute-ts';
import { errorCodeName } from '../../../protocol/error-code.ts';
import type { TxnDigest, TxnHeader } from '../../../protocol/generated/txn.ts';
import { int64ToNumber } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import {
  decodeTxn,
  type Txn,
  type TxnOp,
  UnsupportedTxnError,
} from '../../../storage/txn/txn-codec.ts';
import {
  aclText,
  dataJson,
  dataText,
  hexText,
  isOpenAcl,
  pathText,
  sizeText,
} from '../../output/value-text.ts';

/** Content of a log entry, as far as this version can decode it. */
export type DecodedEntry =
  | { readonly kind: 'txn'; readonly txn: Txn; readonly digest: TxnDigest | null }
  /**
   * The checksum is correct, but the body cannot be decoded. A later version, or a faulty one,
   * wrote it.
   */
  | { readonly kind: 'unreadable'; readonly problem: string };

/** Decodes the bytes of an entry. The result is a view of them. */
export function decodeEntry(bytes: Buffer): DecodedEntry {
  try {
    const reader = new JuteReader({ maxBufferBytes: 0x7fff_ffff }).reset(bytes);
    return { kind: 'txn', ...decodeTxn(reader) };
  } catch (error) {
    if (!(error instanceof JuteError || error instanceof UnsupportedTxnError)) throw error;
    return { kind: 'unreadable', problem: error.message };
  }
}

const TYPE_NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(OpCode).map(([name, code]) => [code, name]),
);

/** Returns the name of a type: `create`, `multi`, ...; `type 99` for an unknown one. */
export function typeName(type: number): string {
  return TYPE_NAMES.get(type) ?? `type ${type}`;
}

/** Whether `name` is the name of a type. */
export function isTypeName(name: string): boolean {
  return Object.hasOwn(OpCode, name);
}

/** Returns all paths of an operation, including those of its parts. */
export function pathsOf(op: TxnOp): readonly (string | null)[] {
  switch (op.type) {
    case OpCode.multi:
      return op.body.ops.flatMap((part) => pathsOf(part));
    case OpCode.closeSession:
      return op.body?.paths2Delete ?? [];
    case OpCode.createSession:
    case OpCode.error:
      return [];
    default:
      return [op.body.path];
  }
}

/** Returns the body of a txn as JSON. */
export function opJson(op: TxnOp, withData: boolean): Record<string, unknown> {
  switch (op.type) {
    case OpCode.create:
    case OpCode.create2: {
      const { path, acl, ephemeral, parentCVersion } = op.body;
      const data = dataFields(op.body.data, withData);
      return { path, ...data, acl: aclText(acl), ephemeral, parentCVersion };
    }
    case OpCode.createContainer: {
      const { path, acl, parentCVersion } = op.body;
      return { path, ...dataFields(op.body.data, withData), acl: aclText(acl), parentCVersion };
    }
    case OpCode.createTTL: {
      const { path, acl, parentCVersion, ttl } = op.body;
      const data = dataFields(op.body.data, withData);
      return { path, ...data, acl: aclText(acl), ttlMs: int64ToNumber(ttl), parentCVersion };
    }
    case OpCode.setData:
    case OpCode.reconfig: {
      const { path, version } = op.body;
      return { path, ...dataFields(op.body.data, withData), version };
    }
    case OpCode.setACL: {
      const { path, acl, version } = op.body;
      return { path, acl: aclText(acl), version };
    }
    case OpCode.delete:
    case OpCode.deleteContainer:
      return { path: op.body.path };
    case OpCode.check:
      return { path: op.body.path, version: op.body.version };
    case OpCode.error:
      return { error: errorCodeName(op.body.err), code: op.body.err };
    case OpCode.createSession:
      return { timeoutMs: op.body.timeOut };
    case OpCode.closeSession:
      return { deletes: op.body?.paths2Delete ?? null };
    case OpCode.multi:
      return {
        ops: op.body.ops.map((part) => ({ type: typeName(part.type), ...opJson(part, withData) })),
      };
  }
}

/** Returns the fields that each entry has, as JSON. */
export function headerJson(header: TxnHeader, time: string): Record<string, unknown> {
  return {
    time,
    zxid: hexText(header.zxid),
    session: hexText(header.clientId),
    cxid: header.cxid,
    type: typeName(header.type),
  };
}

function dataFields(data: Uint8Array | null, withData: boolean): Record<string, unknown> {
  const bytes = data === null ? null : data.length;
  return withData ? { dataBytes: bytes, ...dataJson(data) } : { dataBytes: bytes };
}

/** Usual widths of the values, so that the columns of different lines are aligned. */
const ZXID_WIDTH = 12;
const SESSION_WIDTH = 18;
const CXID_WIDTH = 11;
const TYPE_WIDTH = 15;

/** Returns the first part of a line, which all txns have. */
export function headerText(header: TxnHeader, time: string): string {
  return [
    time,
    hexText(header.zxid).padEnd(ZXID_WIDTH),
    hexText(header.clientId).padEnd(SESSION_WIDTH),
    `cxid ${header.cxid}`.padEnd(CXID_WIDTH),
    typeName(header.type).padEnd(TYPE_WIDTH),
  ].join('  ');
}

/**
 * Returns the operation of a txn as one line; a multi has another, indented line for each of its
 * operations.
 */
export function opText(op: TxnOp, withData: boolean): string {
  if (op.type !== OpCode.multi) return partsOf(op, withData).join('  ');
  const lines = op.body.ops.map((part, index) => {
    const number = String(index + 1).padStart(4);
    const type = typeName(part.type).padEnd(TYPE_WIDTH);
    return `  ${number}. ${type}  ${partsOf(part, withData).join('  ')}`.trimEnd();
  });
  const count = op.body.ops.length;
  return [`${count} ${count === 1 ? 'operation' : 'operations'}`, ...lines].join('\n');
}

function partsOf(op: TxnOp, withData: boolean): string[] {
  switch (op.type) {
    case OpCode.create:
    case OpCode.create2: {
      const mode = op.body.ephemeral ? ['ephemeral'] : [];
      return [...created(op.body, withData), ...mode];
    }
    case OpCode.createContainer:
      return created(op.body, withData);
    case OpCode.createTTL:
      return [...created(op.body, withData), `ttl ${int64ToNumber(op.body.ttl)} ms`];
    case OpCode.setData:
    case OpCode.reconfig: {
      const { path, data, version } = op.body;
      return [pathText(path), ...dataParts(data, withData), `version ${version}`];
    }
    case OpCode.setACL:
      return [pathText(op.body.path), `acl ${aclText(op.body.acl)}`, `version ${op.body.version}`];
    case OpCode.delete:
    case OpCode.deleteContainer:
      return [pathText(op.body.path)];
    case OpCode.check:
      return [pathText(op.body.path), `version ${op.body.version}`];
    case OpCode.error:
      return [`${errorCodeName(op.body.err)} (${op.body.err})`];
    case OpCode.multi:
      return [opText(op, withData)];
    case OpCode.createSession:
      return [`timeout ${op.body.timeOut} ms`];
    case OpCode.closeSession: {
      const paths = op.body?.paths2Delete ?? [];
      return paths.length === 0 ? [] : [`deletes ${paths.map(pathText).join(' ')}`];
    }
  }
}

function created(
  body: {
    readonly path: string | null;
    readonly data: Uint8Array | null;
    readonly acl: Parameters<typeof aclText>[0];
  },
  withData: boolean,
): string[] {
  const acl = isOpenAcl(body.acl) ? [] : [`acl ${aclText(body.acl)}`];
  return [pathText(body.path), ...dataParts(body.data, withData), ...acl];
}

function dataParts(data: Uint8Array | null, withData: boolean): string[] {
  const size = sizeText(data === null ? null : data.length);
  return withData && data !== null ? [size, dataText(data)] : [size];
}
