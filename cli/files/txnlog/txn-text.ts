import { errorCodeName } from '../../../protocol/error-code.ts';
import type { TxnHeader } from '../../../protocol/generated/txn.ts';
import { int64ToNumber } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { TxnOp } from '../../../storage/txn/txn-codec.ts';
import {
  aclText,
  dataText,
  hexText,
  isOpenAcl,
  pathText,
  sizeText,
} from '../../output/value-text.ts';
import { typeName } from './txn-view.ts';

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
