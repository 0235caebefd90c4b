import { JuteReader } from 'jute-ts';
import { toLetters } from '../../../lib/text/permission-letters.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import {
  readCreateRequest,
  readCreateTTLRequest,
  readDeleteRequest,
  readSetACLRequest,
  readSetDataRequest,
} from '../../../protocol/generated/proto.ts';
import { isMalformed } from '../../../protocol/malformed-request-error.ts';
import { multiWrites } from '../../../protocol/multi-codec.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { pathText } from '../../../protocol/path-bytes.ts';
import { RecentAcl } from '../../../protocol/recent-acl.ts';
import { isCreate, readKeeperRequest, type WriteRequest } from '../../../protocol/write-request.ts';
import type { Request } from '../../clients/request/request.ts';
import type { AuditOperation } from './audit-event.ts';

/** The facts about a request that its transaction does not contain. */
export type AuditedRequest = {
  readonly operation: AuditOperation;
  readonly znode?: string | null;
  readonly znodeType?: string;
  readonly acl?: string;
  readonly raisesAversion?: boolean;
  /** Operations of a multi. */
  readonly ops?: readonly AuditedOp[];
};

export type AuditedOp = Pick<WriteRequest, 'type' | 'minimum' | 'pathBytes'> & {
  readonly znodeType: string | null;
};

/** The names of the audited operations in the audit log. */
export const OPERATIONS: ReadonlyMap<number, AuditOperation> = new Map([
  [OpCode.create, 'create'],
  [OpCode.create2, 'create'],
  [OpCode.createContainer, 'create'],
  [OpCode.createTTL, 'create'],
  [OpCode.delete, 'delete'],
  [OpCode.deleteContainer, 'delete'],
  [OpCode.setData, 'setData'],
  [OpCode.setACL, 'setAcl'],
  [OpCode.multi, 'multiOperation'],
  [OpCode.raisingMulti, 'multiOperation'],
  [OpCode.raisingSetACL, 'setAcl'],
  [OpCode.createIfNotExists, 'create'],
  [OpCode.tryRemove, 'delete'],
  [OpCode.removeRecursive, 'delete'],
  [OpCode.keeperMulti, 'multiOperation'],
  [OpCode.reconfig, 'reconfig'],
]);

/** Reads a request for the audit log; null if it is not audited. */
export function readAuditedRequest(request: Request): AuditedRequest | null {
  const operation = OPERATIONS.get(request.type);
  if (operation === undefined) return null;
  const reader = new JuteReader({ maxBufferBytes: 0x7fff_ffff });
  reader.reset(request.buffer, request.start, request.end);
  try {
    return { operation, ...readFacts(request.type, reader) };
  } catch (error) {
    if (!isMalformed(error)) throw error;
    return { operation };
  }
}

function readFacts(type: number, reader: JuteReader): Omit<AuditedRequest, 'operation'> {
  switch (type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createIfNotExists:
    case OpCode.createContainer: {
      const { path, flags } = readCreateRequest(reader);
      return { znode: path, znodeType: modeName(flags) };
    }
    case OpCode.createTTL: {
      const { path, flags } = readCreateTTLRequest(reader);
      return { znode: path, znodeType: modeName(flags) };
    }
    case OpCode.delete:
    case OpCode.tryRemove:
      return { znode: readDeleteRequest(reader).path };
    case OpCode.removeRecursive: {
      const asked = readKeeperRequest(reader, type, new RecentAcl());
      return { znode: pathText(asked), ops: [auditedOpOf(asked)] };
    }
    case OpCode.setData:
      return { znode: readSetDataRequest(reader).path };
    case OpCode.setACL:
    case OpCode.raisingSetACL: {
      const { path, acl } = readSetACLRequest(reader);
      return {
        znode: path,
        acl: aclText(acl ?? []),
        raisesAversion: type === OpCode.raisingSetACL,
      };
    }
    case OpCode.multi:
    case OpCode.keeperMulti:
    case OpCode.raisingMulti:
      return { ops: Array.from(multiWrites(reader, type), auditedOpOf) };
    default:
      return {};
  }
}

function auditedOpOf({ type, flags, minimum, pathBytes }: WriteRequest): AuditedOp {
  const creates = isCreate(type) || type === OpCode.createIfNotExists;
  return { type, minimum, pathBytes, znodeType: creates ? modeName(flags) : null };
}

const MODE_NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(CreateMode).map(([name, flags]) => [flags, name.toLowerCase()]),
);

function modeName(flags: number): string {
  return MODE_NAMES.get(flags) ?? 'unknown';
}

/**
 * Returns an ACL in Apache's format (ZKUtil.aclToString), which has nothing between the entries.
 *
 * deviates: the hashes of passwords are replaced by `x`, as in the reply to getACL.
 */
function aclText(acl: readonly ACL[]): string {
  return acl
    .map(({ perms, id: { scheme, id } }) => {
      const shown = scheme === 'digest' ? (id ?? '').replace(/:.*$/s, ':x') : id;
      return `${scheme}:${shown}:${toLetters(perms)}`;
    })
    .join('');
}
