import type { Int64 } from 'jute-ts';
import type { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import type { QuorumVerifier } from '../../../../election/membership/quorum-verifier.ts';
import type { Log } from '../../../../lib/log.ts';
import type { LogRateLimiter } from '../../../../lib/log-rate-limiter.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { Id } from '../../../../protocol/generated/data.ts';
import { isKeeperPath } from '../../../../protocol/keeper.ts';
import { MalformedRequestError } from '../../../../protocol/malformed-request-error.ts';
import { QUOTA_PATH, validatePath } from '../../../../protocol/path.ts';
import {
  encodePath,
  type PathBytes,
  pathText,
  startsWith,
} from '../../../../protocol/path-bytes.ts';
import type { Permission } from '../../../../protocol/permission.ts';
import type { WriteRequest } from '../../../../protocol/write-request.ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import type { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';
import { EphemeralType, ephemeralType } from '../../../../storage/txn/ephemeral-type.ts';
import type { TxnWriter } from '../../../../storage/txn/txn-writer.ts';
import type { AccessControl } from '../../auth/access-control.ts';
import type { Session, SessionOwner } from '../request.ts';
import type { LargeMultis } from './large-multis.ts';
import type { NewMembersOptions } from './new-members.ts';
import type { NodeState } from './node-state.ts';
import type { PendingChanges } from './pending-changes.ts';
import type { SequenceNumbers } from './sequence-numbers.ts';

const QUOTA_BYTES: PathBytes = encodePath(QUOTA_PATH);

export type PrepareOptions = {
  readonly extendedTypesEnabled: boolean;
  readonly emulate353TtlNodes: boolean;
  readonly enforceQuota: boolean;
  readonly closeSessionTxnEnabled: boolean;
  readonly reconfigEnabled: boolean;
  /** As in UnusedNodeRules. */
  readonly maxNeverUsedMs: number | null;
  /**
   * Longest reply to getChildren2, in bytes: a create that would exceed it is rejected. Null if
   * there is no limit.
   */
  readonly maxChildrenReplyBytes: number | null;
};

/** The ensemble of a leader, which reconfig changes. */
export interface ChangeableEnsemble {
  readonly committed: QuorumConfig;
  /** Whether a change is proposed and not committed. */
  readonly isChanging: boolean;
  /** Whether a quorum by this rule is connected and has the leader's history. */
  hasQuorumOf(verifier: QuorumVerifier): boolean;
  readonly options: NewMembersOptions & {
    /** Whether a new ensemble needs two voters. */
    readonly standaloneEnabled: boolean;
  };
}

/** Tells whether there is enough disk space or memory for more data. */
export interface GrowthLimit {
  /** Whether there is too little of it, so that nothing may be added. */
  readonly isLow: boolean;
  /** Whether there is not even enough for the first change of a node. Default false. */
  readonly isExhausted?: boolean;
  /** Called when a write was rejected for this reason. */
  onRefused(): void;
}

/** Everything that the preparation of a write can use. */
export type PrepareContext = {
  readonly options: PrepareOptions;
  readonly tree: DataTree;
  readonly pending: PendingChanges;
  /** Encodes the transaction in preparation. */
  readonly txn: TxnWriter;
  readonly sequences: SequenceNumbers;
  readonly access: AccessControl;
  readonly log: Log;
  readonly growthLimit: GrowthLimit;
  /** Null on a standalone server. */
  readonly ensemble: ChangeableEnsemble | null;
  /** Null unless this server has the requests of ClickHouse Keeper. */
  readonly keeper: {
    /** Whether every member is known to accept znodes with a time to live. */
    readonly acceptsTtl: boolean;
  } | null;
  /** Null without `clickhouse.enabled`. */
  readonly largeMultis: LargeMultis | null;
  /** Called when a write was rejected for its size. */
  readonly onTooLong: (bytes: number) => void;
  /** Lets each warning pass once a minute, because clients retry failed requests. */
  readonly warnings: LogRateLimiter;
  /** Called when a hard quota has rejected a write below `path`. */
  readonly onQuotaExceeded: (path: string) => void;
};

/** Origin of the write being prepared: a request, or one operation of a multi. */
export type WriteOrigin = {
  /** Null for the server's own requests. */
  readonly session: Session | null;
  readonly sessionId: Int64;
  readonly ids: readonly Id[];
  /** As in RequestOrigin. */
  readonly owner: SessionOwner | null;
  readonly zxid: Int64;
  /** Wall-clock time in ms, as in the transaction's header. */
  readonly time: Int64;
};

/**
 * Result of preparing a write: the operation that it has written to `txn`, or the error code if
 * the write is rejected.
 */
export type Prepared = EncodedOp | ErrorCode;

export function isRefused(prepared: Prepared): prepared is ErrorCode {
  return typeof prepared === 'number';
}

/** Whether the node is a session's ephemeral node. */
export function isSessionNode(context: PrepareContext, { ephemeralOwner }: NodeState): boolean {
  const type = ephemeralType(ephemeralOwner.hi, ephemeralOwner.lo, context.options);
  return type === EphemeralType.NORMAL;
}

/**
 * Checks that a request has a path. As in Apache's server, null makes the request malformed.
 *
 * @throws MalformedRequestError
 */
export function requirePath({ hasPath }: WriteRequest): void {
  if (!hasPath) throw new MalformedRequestError('path must not be null');
}

/**
 * Returns an error if the session is closing, or if it has moved away from the server that sent the
 * write.
 */
export function checkSession({ session, owner }: WriteOrigin): ErrorCode {
  if (session === null) return ErrorCode.OK;
  if (session.closing) return ErrorCode.SESSIONEXPIRED;
  return session.owner === owner ? ErrorCode.OK : ErrorCode.SESSIONMOVED;
}

/**
 * Returns the node at the path of a request, or the error if there is none. The path of a node is
 * valid, so that only other paths need a check.
 */
export function findNode(context: PrepareContext, path: PathBytes): NodeState | ErrorCode {
  // The empty path would find the root.
  const node = path.pathBytes === 0 ? undefined : context.pending.find(path);
  if (node !== undefined) return node;
  return validatePath(pathText(path)) === null ? missing(context, path) : ErrorCode.BADARGUMENTS;
}

/**
 * Whether a path belongs to `/keeper`, which the server does not store. What was stored there
 * before can only be deleted.
 */
export function isReserved({ keeper }: PrepareContext, path: PathBytes): boolean {
  return keeper !== null && isKeeperPath(path.bytes, path.pathAt, path.pathBytes);
}

/** Returns the error of a write whose node, or its parent, is not stored. */
export function missing(context: PrepareContext, path: PathBytes): ErrorCode {
  return isReserved(context, path) ? ErrorCode.BADARGUMENTS : ErrorCode.NONODE;
}

export function permits(
  context: PrepareContext,
  state: NodeState,
  permission: (typeof Permission)[keyof typeof Permission],
  origin: WriteOrigin,
): boolean {
  return context.access.permits(state.acl, permission, origin.ids);
}

/**
 * Whether `/zookeeper/quota` gives this permission, if `path` can belong to a quota. The tree also
 * takes `/zookeeper/quotaapp` for the folder of the quota on `/app`, as Apache's does.
 *
 * deviates: Apache's server checks only the ACLs of a quota's own znodes. zkCli creates them open,
 * so that the clients whom a quota limits can raise it.
 */
export function permitsQuota(
  context: PrepareContext,
  path: PathBytes,
  permission: (typeof Permission)[keyof typeof Permission],
  origin: WriteOrigin,
): boolean {
  if (!startsWith(path, QUOTA_BYTES)) return true;
  const top = context.pending.find(QUOTA_BYTES);
  return top === undefined || permits(context, top, permission, origin);
}

/** −1 matches every version. */
export function versionMatches(expected: number, actual: number): boolean {
  return expected === -1 || expected === actual;
}
