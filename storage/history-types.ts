/**
 * The values of the history: past states and changes of znodes, as snapshots and logs have them.
 * All are plain data. Buffers are copies that the receiver may keep, but must not change.
 */
import type { Int64 } from 'jute-ts';
import type { ACL, Stat } from '../protocol/generated/data.ts';
import type { Zxid } from '../protocol/zxid.ts';
import type { StepLog } from './step-types.ts';

/**
 * A view of the files as they were when it was opened (`openFileHistory`). Methods reject with
 * HistoryError, with the reason of the abort signal, or with the disk's errors.
 */
export interface StoredHistory {
  /** Returns how far the files reach, and what is missing in between. */
  reach(): Promise<Reach>;
  /** Returns the first logged transaction of each epoch but the oldest, oldest first. */
  epochStarts(): Point[];
  /**
   * Returns the point of a moment. For a time, this is the last transaction that is not later.
   * Rejects if the time is ambiguous, or the state at this point is unknown.
   */
  resolve(moment: Moment): Promise<Point>;
  /**
   * Returns the zxids that a moment can mean, ascending: one, unless a clock was wrong. −1 stands
   * for the time before the logs.
   */
  zxidsOf(moment: Moment): Promise<Zxid[]>;
  /**
   * Yields a subtree as it was after a transaction: depth first, parents first, siblings sorted.
   * Yields nothing if the znode did not exist. Memory is bounded.
   */
  nodesAt(query: NodesQuery): AsyncGenerator<HistoricalNode>;
  /** Yields changes, newest first (also within a transaction), with gaps in their places. */
  changes(query: ChangesQuery): AsyncGenerator<Change | Gap>;
  /** Returns the transactions that no gap divides from this one; null if it is not logged. */
  stepsAround(zxid: Zxid): StepLog | null;
  /** Returns the logs, newest first, as far as they decide who may read a subtree. */
  aclLog(query: Pick<NodesQuery, 'path' | 'depth'>): Iterable<AclPart>;
}

/** A part of a log. Among the parts and steps of one query, one call at a time. */
export type AclPart = {
  /** Is the same in all timelines that share a cache. */
  readonly key: object;
  readonly last: Zxid;
  /** Oldest first. */
  read(): Promise<AclStep[]>;
};

export type AclStep = { readonly zxid: Zxid } & (
  | {
      /** A znode of the subtree gets an ACL. */
      readonly kind: 'within';
      readonly op: 'create' | 'acl';
      readonly path: string;
      readonly acl: readonly ACL[];
      /** Whether this is a create below the top whose name ends with the counter of its parent. */
      readonly isSequential: boolean;
    }
  | {
      /** An operation on an ancestor of the subtree, or the create of its top. */
      readonly kind: 'above';
      readonly op: 'create' | 'acl' | 'delete';
      /** Returns the ACL before it; for a create, that of the parent. Ask newer steps first. */
      oldAcl(): Promise<readonly ACL[] | 'unknown'>;
    }
);

export type Moment =
  | { readonly kind: 'zxid'; readonly zxid: Zxid }
  | { readonly kind: 'time'; readonly wallMs: number };

/** The state after a transaction. */
export type Point = {
  readonly zxid: Zxid;
  /**
   * Time of the transaction by its leader's clock, in ms since 1970. If the logs lack it, the time
   * of the next one; null if that is missing too.
   */
  readonly wallMs: number | null;
};

export type Reach = {
  /** The oldest known state; null if there is none. Its zxid is 0 if nothing was ever purged. */
  readonly from: Point | null;
  /** The oldest logged transaction. Before `from`, changes are known but not all old values. */
  readonly changesFrom: Point | null;
  /** The newest transaction or snapshot; zxid 0 if there is none. */
  readonly to: Point;
  /** Oldest first. */
  readonly gaps: readonly Gap[];
  /** Why a caller sees less than the files have; absent if it sees all. */
  readonly limitedBy?: 'retention' | 'firstRun';
};

/** Transactions that the files lack, or may lack. */
export type Gap = {
  readonly kind: 'gap';
  /** The last transaction before the gap. */
  readonly after: Point;
  /** The first transaction after the gap, or the snapshot or committed zxid that ends it. */
  readonly before: Point;
  /**
   * 'snapshot': only a snapshot has their result, as when a member of Apache ZooKeeper has received
   * it from the leader. 'damaged': a log cannot be read. 'missing': no file has them.
   */
  readonly reason: 'snapshot' | 'damaged' | 'missing';
  /** Name of the snapshot or of the damaged log, without its directory. */
  readonly file: string | null;
};

export type NodesQuery = {
  readonly path: string;
  readonly zxid: Zxid;
  /** Levels below `path`: 0 for the znode alone, 1 with its children. Default: all. */
  readonly depth?: number;
  /** Continues after this path, which an earlier call has yielded. */
  readonly after?: string;
};

/** 'ephemeral' belongs to a session; the server deletes 'container' and 'ttl' when unused. */
export type Lifetime =
  | { readonly kind: 'persistent' | 'container' }
  | { readonly kind: 'ephemeral'; readonly session: Int64 }
  | { readonly kind: 'ttl'; readonly ttlMs: number };

export type HistoricalNode = {
  readonly path: string;
  readonly data: Buffer | null;
  /** With the hashes of digest ids. */
  readonly acl: readonly ACL[];
  /** As a client would have received it. */
  readonly stat: Stat;
  readonly lifetime: Lifetime;
};

export type ChangesQuery = {
  readonly path: string;
  readonly isRecursive: boolean;
  /** Only changes after the first zxid that this moment can mean. */
  readonly since?: Moment;
  /** Only changes up to the last zxid that this moment can mean. */
  readonly until?: Moment;
  /** Only changes with a lower zxid: the cursor. */
  readonly before?: Zxid;
  /** Whether the changes get `ancestorAcls`. */
  readonly hasAncestorAcls?: boolean;
  /** Whether to fail at the end if the rights of a caller cut off the beginning of the range. */
  readonly needsAll?: boolean;
};

/** A znode before or after a change. A field is 'unknown' if its origin is beyond a gap. */
export type NodeValue = {
  readonly data: Buffer | null | 'unknown';
  /** Version of the data. */
  readonly version: number | 'unknown';
  readonly acl: readonly ACL[] | 'unknown';
  readonly lifetime: Lifetime | 'unknown';
  /** Only before a delete: the number that the next sequential child would have got. */
  readonly sequence?: number | 'unknown';
  /** Only before a delete: the version of the ACL. */
  readonly aversion?: number | 'unknown';
};

export type ChangeOp = 'create' | 'set' | 'acl' | 'delete';
export type ChangeCause = 'client' | 'session end' | 'container' | 'ttl';

export type Change = {
  readonly kind: 'change';
  /** The changes of a multi, or of the end of a session, have the same zxid. */
  readonly zxid: Zxid;
  readonly wallMs: number;
  /** 0 for a change that the server has made. */
  readonly session: Int64;
  readonly op: ChangeOp;
  readonly cause: ChangeCause;
  readonly path: string;
  /** Null for a create. */
  readonly before: NodeValue | null;
  /** Null for a delete. */
  readonly after: NodeValue | null;
  /** ACL of the parent at that time, which decides who may see the name. The root has its own. */
  readonly parentAcl: readonly ACL[] | 'unknown';
  /** ACLs of that time from the parent up to the path of the query, if the query asks for them. */
  readonly ancestorAcls?: readonly (readonly ACL[] | 'unknown')[];
};

/** One command of a client, which can have many transactions with others in between. */
export type Action = {
  readonly kind: 'delete' | 'acl' | 'copy' | 'move';
  /** Is, or is above, each changed znode. */
  readonly path: string;
  readonly firstZxid: Zxid;
  readonly lastZxid: Zxid;
  /** The longest time between two of its transactions. */
  readonly longestPauseMs: number;
  /** How often a delete has begun again, to delete znodes that were created meanwhile. */
  readonly retryCount: number;
  /** The state before further transactions that may belong to it; null if there are none. */
  readonly whole: { readonly path: string; readonly to: Zxid } | null;
  has(zxid: Zxid): boolean;
};

export interface Actions {
  /** Returns the action that has a transaction: the same object for each of them, newest first. */
  of(zxid: Zxid): Promise<Action | null>;
}

/**
 * What a person calls one step, as far as it is within a query: an action, a transaction, or a run
 * of one session's creates or deletes in one subtree.
 */
export type Row = {
  readonly kind: 'row';
  readonly firstZxid: Zxid;
  readonly lastZxid: Zxid;
  readonly firstWallMs: number;
  readonly lastWallMs: number;
  readonly session: Int64;
  readonly cause: ChangeCause;
  /** The deepest path that is, or is above, each changed znode. */
  readonly path: string;
  readonly counts: Readonly<Record<ChangeOp, number>>;
  /** Whether each changed znode is known to be ephemeral. */
  readonly isEphemeral: boolean;
  /** The newest changes, newest first; `counts` shows whether there are more. */
  readonly changes: readonly Change[];
  /** The znode of the oldest change. */
  readonly firstPath: string;
  readonly action: Action | null;
  /** Continues after this row. */
  readonly next: RowCursor;
};

export type RowCursor = {
  readonly before: Zxid;
  /** A transaction of each action that was yielded and reaches below `before`. */
  readonly actions: readonly Zxid[];
  /** Runs that were yielded and reach below `before`. */
  readonly yielded: readonly { readonly session: Int64; readonly firstZxid: Zxid }[];
};
