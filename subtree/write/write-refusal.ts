import { ACL_REMEDY } from '../../lib/text/acl-remedy.ts';
import { ErrorCode, errorCodeName } from '../../protocol/error-code.ts';
import { parentPath, QUOTA_PATH } from '../../protocol/path.ts';
import { ApiError } from '../api/api-error.ts';
import type { ApiErrorCode, ApiNode } from '../api/api-types.ts';
import type { ApiChangeDetails } from '../api/tree-types.ts';
import type { TreePort, WriteOp } from '../tree/tree-port.ts';

export type RefusedOp = { readonly kind: WriteOp['kind'] | 'setAcl'; readonly path: string };

/** The server has refused a write, which has changed nothing. `code` is an ErrorCode. */
export class RefusedWrite extends Error {
  override readonly name: string = 'RefusedWrite';
  readonly op: RefusedOp;
  readonly code: number;

  constructor({ kind, path }: RefusedOp, code: number) {
    super(`the server has refused a write of ${path} with ${errorCodeName(code)}`);
    this.op = { kind, path };
    this.code = code;
  }
}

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
  const [apiCode, why, remedy] = explain(op, code);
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

function explain({ kind, path }: RefusedOp, code: number): [ApiErrorCode, string, string | null] {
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
    case ErrorCode.QUOTAEXCEEDED:
      return [
        'REFUSED',
        'a quota would be exceeded',
        'delete znodes, or raise it with okapi quota',
      ];
    case ErrorCode.UNIMPLEMENTED:
      return [
        'REFUSED',
        'the server lacks this kind of znode',
        'a TTL needs extendedTypesEnabled=true',
      ];
    case ErrorCode.BADARGUMENTS:
    case ErrorCode.MARSHALLINGERROR:
      return [
        'REFUSED',
        'the znode belongs to the server, or a limit would be exceeded',
        'see the server log',
      ];
    case ErrorCode.SYSTEMERROR:
      return [
        'UNAVAILABLE',
        'a server is low on disk space or memory',
        'okapi status --all names it; free some, or delete znodes',
      ];
    case ErrorCode.THROTTLEDOP:
      return ['BUSY', 'the server is overloaded', 'try again'];
    case ErrorCode.NOTREADONLY:
      return ['UNAVAILABLE', 'the server has no quorum, and is read-only', 'ask another member'];
    case ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH:
      return ['UNAUTHENTICATED', 'the server requires authentication', 'log in'];
    default:
      return ['UNAVAILABLE', `the server replies ${errorCodeName(code)}`, 'try again'];
  }
}

/** Returns whether an ErrorCode means that the tree is not as the write has expected. */
export function isConflict(code: number): boolean {
  const { BADVERSION, NODEEXISTS, NONODE, NOTEMPTY } = ErrorCode;
  return code === BADVERSION || code === NODEEXISTS || code === NONODE || code === NOTEMPTY;
}
