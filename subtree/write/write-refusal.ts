import { ACL_REMEDY } from '../../lib/text/acl-remedy.ts';
import { ErrorCode, errorCodeName } from '../../protocol/error-code.ts';
import { parentPath, QUOTA_PATH, ROOT_PATH } from '../../protocol/path.ts';
import { ApiError } from '../api/api-error.ts';
import type { ApiErrorCode, ApiNode } from '../api/api-types.ts';
import type { ApiChangeDetails } from '../api/tree-types.ts';
import type { TreePort, WriteOp } from '../tree/tree-port.ts';
import { findExceededQuota, UNKNOWN_QUOTA } from './exceeded-quota.ts';

export type RefusedOp = {
  readonly kind: WriteOp['kind'] | 'setAcl';
  readonly path: string;
  readonly data?: Buffer | null;
  readonly ttlMs?: number;
};

/** Shorter data does not explain a MARSHALLINGERROR, which a failing server sends as well. */
const LONG_BYTES = 64 << 10;

/** The server has refused a write, which has changed nothing. `code` is an ErrorCode. */
export class RefusedWrite extends Error {
  override readonly name: string = 'RefusedWrite';
  readonly op: RefusedOp;
  readonly code: number;

  constructor(op: RefusedOp, code: number) {
    super(`the server has refused a write of ${op.path} with ${errorCodeName(code)}`);
    this.op = op;
    this.code = code;
  }
}

const SEE_LOG = 'see the log of the server';

const VERBS = {
  create: 'create',
  setData: 'change',
  delete: 'delete',
  check: 'delete',
  raise: 'raise the counter of',
  setAcl: 'set the ACL of',
} as const;

/** Returns the error for an operation that ZooKeeper has refused with an ErrorCode. */
export async function refusalError(
  tree: TreePort,
  op: RefusedOp,
  code: number,
  index?: number,
): Promise<ApiError> {
  const [apiCode, why, remedy] = await explainWrite(tree, op, code);
  const hasPresent = ['CONFLICT', 'NODE_EXISTS', 'NOT_EMPTY'].includes(apiCode);
  const details: ApiChangeDetails = {
    ...(index === undefined ? {} : { index }),
    path: op.path,
    error: errorCodeName(code),
    ...(hasPresent ? { present: await presentOf(tree, op.path) } : {}),
  };
  return new ApiError(apiCode, `cannot ${VERBS[op.kind]} ${op.path}: ${why}`, remedy, details);
}

/** Returns an error that also says how many znodes earlier transactions have changed. */
export function afterPart(error: unknown, applied: number): unknown {
  if (!(error instanceof ApiError) || applied === 0) return error;
  const { code, message, remedy, details } = error.problem;
  const text = `${message} (znodes that were changed before: ${applied})`;
  return new ApiError(code, text, remedy, { ...details, applied });
}

async function presentOf(tree: TreePort, path: string): Promise<ApiNode | null> {
  const node = await tree.node(path);
  return typeof node === 'string' ? null : node;
}

/** Returns the cause and the remedy if the length of its data explains the refusal of a write. */
export function lengthWords({ data }: RefusedOp, code: number): readonly [string, string] | null {
  if (code !== ErrorCode.MARSHALLINGERROR || (data?.length ?? 0) < LONG_BYTES) return null;
  const why = `the data has ${data!.length} bytes, and jute.maxbuffer limits a request, by default to 1 MiB`;
  return [why, 'shorten or split the data'];
}

async function explainWrite(
  tree: TreePort,
  op: RefusedOp,
  code: number,
): Promise<[ApiErrorCode, why: string, remedy: string | null]> {
  const { kind, path } = op;
  const again = 'check its current state, and try again';
  switch (code) {
    case ErrorCode.BADVERSION:
      return ['CONFLICT', 'the znode has changed since it was read', again];
    case ErrorCode.NONODE:
      return kind === 'create'
        ? ['NO_NODE', `${parentPath(path)} does not exist`, 'create the parents, too']
        : ['CONFLICT', 'the znode no longer exists', 'its history shows who deleted it'];
    case ErrorCode.NODEEXISTS:
      return ['NODE_EXISTS', 'the znode exists', 'choose another name, or change its data'];
    case ErrorCode.NOTEMPTY:
      return ['NOT_EMPTY', 'the znode has children', 'delete them, too'];
    case ErrorCode.NOAUTH: {
      const needed = {
        create: 'CREATE',
        delete: 'DELETE',
        setData: 'WRITE',
        check: 'READ',
        setAcl: 'ADMIN',
        raise: 'ADMIN',
      };
      const owner = kind === 'create' || kind === 'delete' ? parentPath(path) : path;
      const isBelowQuotas = kind !== 'check' && path.startsWith(QUOTA_PATH) && owner !== QUOTA_PATH;
      const why = `the ACL of ${isBelowQuotas ? `${QUOTA_PATH} or of ` : ''}${owner} denies ${needed[kind]}`;
      return ['NO_AUTH', why, ACL_REMEDY];
    }
    case ErrorCode.INVALIDACL:
      return [
        'BAD_REQUEST',
        'the ACL is invalid',
        'check each scheme and id; auth needs the login of a user',
      ];
    case ErrorCode.NOCHILDRENFOREPHEMERALS:
      return ['REFUSED', 'its parent is ephemeral', 'choose another parent'];
    case ErrorCode.QUOTAEXCEEDED: {
      const words = await findExceededQuota(op, async (znode) => {
        const [entry] = await tree.read([znode], 'data');
        return typeof entry === 'object' ? entry.data : null;
      });
      return ['REFUSED', ...(words ?? UNKNOWN_QUOTA)];
    }
    case ErrorCode.UNIMPLEMENTED:
      return op.ttlMs === undefined
        ? ['REFUSED', 'the server or its leader lacks this operation', null]
        : ['REFUSED', 'the server has no znodes with a TTL', 'set extendedTypesEnabled=true'];
    case ErrorCode.BADARGUMENTS:
      return path === ROOT_PATH || /^\/(zoo)?keeper(\/|$)/.test(path)
        ? ['REFUSED', 'the znode belongs to the server, or its data is invalid', null]
        : ['REFUSED', 'an argument is invalid, or a limit would be exceeded', SEE_LOG];
    case ErrorCode.MARSHALLINGERROR:
      return [
        'REFUSED',
        ...(lengthWords(op, code) ?? (['the server has failed', SEE_LOG] as const)),
      ];
    case ErrorCode.SYSTEMERROR:
      if (kind === 'delete' || kind === 'check')
        return ['UNAVAILABLE', 'the server has failed', SEE_LOG];
      return [
        'UNAVAILABLE',
        'refused, usually because a server is low on disk space or memory',
        'okapi status --all shows whether one is',
      ];
    case ErrorCode.SESSIONMOVED:
      return ['UNAVAILABLE', 'the server replies SESSIONMOVED', 'try again'];
    case ErrorCode.THROTTLEDOP:
      return ['BUSY', 'the server is overloaded', 'try again'];
    case ErrorCode.NOTREADONLY:
      return ['UNAVAILABLE', 'the server has no quorum, and is read-only', 'ask another member'];
    case ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH:
      return ['UNAUTHENTICATED', 'the server requires authentication', 'log in'];
    default:
      return ['UNAVAILABLE', `the server replies ${errorCodeName(code)}`, SEE_LOG];
  }
}

/** Returns whether an ErrorCode means that the tree is not as the write has expected. */
export function isConflict(code: number): boolean {
  const { BADVERSION, NODEEXISTS, NONODE, NOTEMPTY } = ErrorCode;
  return code === BADVERSION || code === NODEEXISTS || code === NONODE || code === NOTEMPTY;
}
