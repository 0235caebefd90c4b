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
import { aclText, dataJson, hexText } from '../../output/value-text.ts';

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
