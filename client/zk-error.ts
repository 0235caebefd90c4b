import { ErrorCode, errorCodeName } from '../protocol/error-code.ts';
import { INT32 } from './argument-checks.ts';

/**
 * Error of a request. `code` is one of `ErrorCode`: a reply of the server, or one of those that
 * only the client creates: CONNECTIONLOSS (sent, then the connection was lost: the request may have
 * been executed), SESSIONEXPIRED (the session is over), AUTHFAILED, REQUESTTIMEOUT,
 * THROTTLEDOP (not sent, too many requests are pending).
 */
export class ZkError extends Error {
  /** Name of the code, such as `NONODE`. */
  override readonly name: string;
  readonly code: number;
  /** Operation that has failed, such as `getData`. */
  readonly operation: string;
  /** Path of the request as the caller gave it; null for a request without one. */
  readonly path: string | null;
  /**
   * Whether the outcome is unknown: the request was sent and got no reply, or it is a write that
   * was sent again, and this error may be the effect of an earlier attempt.
   */
  readonly mayHaveBeenExecuted: boolean;

  constructor(facts: {
    readonly code: number;
    readonly path: string | null;
    /** Operation that failed, such as `getData`. */
    readonly operation: string;
    /** Replaces the usual explanation of the code. */
    readonly reason?: string;
    /** By default true for CONNECTIONLOSS and REQUESTTIMEOUT. */
    readonly mayHaveBeenExecuted?: boolean;
  }) {
    const about = facts.path === null ? facts.operation : `${facts.operation} ${facts.path}`;
    const isLost =
      facts.code === ErrorCode.CONNECTIONLOSS || facts.code === ErrorCode.REQUESTTIMEOUT;
    const mayHaveBeenExecuted = facts.mayHaveBeenExecuted ?? isLost;
    let reason = explain(facts.code, facts.operation);
    if (mayHaveBeenExecuted) reason += '; the operation may have been executed';
    else if (isLost) reason += '; the operation was not executed';
    super(`${about}: ${facts.reason ?? reason}`);
    this.mayHaveBeenExecuted = mayHaveBeenExecuted;
    this.name = errorCodeName(facts.code);
    this.code = facts.code;
    this.operation = facts.operation;
    this.path = facts.path;
  }
}

/** Returns whether `error` is a ZkError, and has this code if one is given. */
export function isZkError(error: unknown, code?: number): error is ZkError {
  if (code !== undefined) INT32(code, 'isZkError: code');
  return error instanceof ZkError && (code === undefined || error.code === code);
}

/** Returns what a reader needs beyond the name, which the stack trace starts with. */
function explain(code: number, operation: string): string {
  if (code === ErrorCode.BADARGUMENTS && operation === 'multiRead') {
    return "it exceeds the server's multiRead.maxOps or multiRead.maxResponseBytes; read fewer nodes at a time";
  }
  // Only a write that can enlarge the tree is refused for lack of room.
  if (code === ErrorCode.SYSTEMERROR && !/^(create|set|multi(?!Read))/.test(operation))
    return 'the server has failed (SYSTEMERROR); its log has the cause';
  return EXPLANATIONS.get(code) ?? errorCodeName(code);
}

const EXPLANATIONS: ReadonlyMap<number, string> = new Map([
  [
    ErrorCode.SYSTEMERROR,
    'refused, usually because a server is low on disk space or memory (SYSTEMERROR)',
  ],
  [
    ErrorCode.MARSHALLINGERROR,
    'the server has failed to process the request (MARSHALLINGERROR); its log has the cause',
  ],
  [ErrorCode.CONNECTIONLOSS, 'the connection was lost before the reply'],
  [ErrorCode.SESSIONEXPIRED, 'the session has expired, or the client is closed'],
  [ErrorCode.AUTHFAILED, 'the server rejected the authentication'],
  [ErrorCode.REQUESTTIMEOUT, 'no reply in time'],
  [ErrorCode.THROTTLEDOP, 'the server is overloaded; the operation was not executed'],
  [ErrorCode.NONODE, 'the node does not exist'],
  [ErrorCode.NODEEXISTS, 'the node already exists'],
  [ErrorCode.BADVERSION, 'the node has another version'],
  [ErrorCode.NOTEMPTY, 'the node has children'],
  [ErrorCode.NOAUTH, 'not permitted by the ACL'],
  [
    ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH,
    'the server requires authentication (SESSIONCLOSEDREQUIRESASLAUTH)',
  ],
  [ErrorCode.NOTREADONLY, 'the server has no quorum, and serves only reads (NOTREADONLY)'],
  [ErrorCode.INVALIDACL, 'the ACL is not valid'],
  [ErrorCode.NOCHILDRENFOREPHEMERALS, 'an ephemeral node cannot have children'],
  [ErrorCode.BADARGUMENTS, 'the arguments are not valid'],
  [ErrorCode.QUOTAEXCEEDED, 'the quota is exceeded'],
]);
