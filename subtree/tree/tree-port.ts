/** The one port to a tree. A server has it in memory; a command has a session. */
import type { Int64 } from 'jute-ts';
import type { CreateMode } from '../../protocol/create-mode.ts';
import type { ACL, Stat } from '../../protocol/generated/data.ts';
import type { NodeLifetime } from '../../protocol/lifetimes.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { ApiNode } from '../api/api-types.ts';

/** Why a znode cannot be read: NONODE or NOAUTH. */
export type Unread = 'missing' | 'denied';

/**
 * The present tree as one caller may read and change it. Paths are valid. Methods reject with
 * ApiError, such as UNAVAILABLE; in a command, also with the errors of its session.
 */
export interface TreePort {
  /** Maximum size of a request in bytes: `jute.maxbuffer`. */
  readonly maxRequestBytes: number;
  /** Resolves when later reads see every write that is complete now. */
  sync(): Promise<void>;
  /** Returns the last transaction that reads have seen. */
  lastZxid(): Zxid;
  /** Reads data, Stat and ACL; an ACL is masked as getACL masks it. */
  node(path: string): Promise<ApiNode | Unread>;
  /**
   * Reads the first of some znodes: at least one, and as many as suit the port. Each takes an
   * exists or a getData, and with 'acl' also a getACL.
   */
  read(paths: readonly string[], parts: ReadParts): Promise<(TreeEntry | Unread)[]>;
  /**
   * Lists the children in any order.
   *
   * @param earlier the last result for this path, whose strings the port may use again
   */
  children(path: string, earlier?: ChildList): Promise<ChildList | Unread>;
  /**
   * Opens a subtree as it is after one transaction, with every write that is complete now.
   * Resolves with the reason if the port cannot do that.
   */
  openState(path: string, signal: AbortSignal): Promise<SubtreeState | string>;
  /** Whether writes can have `minVersion`, `minAversion` and `raise`; see `protocol/raising.ts`. */
  canRaise(): Promise<boolean>;
  user(): Promise<TreeUser>;
  /**
   * Returns whether an existing znode gives one permission other than READ to the caller.
   *
   * @param acl as it was read; null if it may not be read
   */
  permits(path: string, acl: readonly ACL[] | null, permission: number): Promise<boolean>;
  /** Runs `work` with a session of the caller, which is valid until `work` settles. */
  write<T>(work: (session: WriteSession) => Promise<T>): Promise<T>;
}

/** A subtree after the transaction `zxid`. It holds memory or a file until it is closed. */
export type SubtreeState = {
  readonly zxid: Zxid;
  /** Yields what `walkIfPresent` yields with the parts 'all'. It can be called for each pass. */
  readonly batches: () => AsyncGenerator<readonly Walked[]>;
  readonly close: () => Promise<void>;
};

/** The user who sends the requests. */
export type TreeUser = {
  /** Returns whether an ACL certainly grants all these permissions to the user. */
  isGranted(acl: readonly ACL[], perms: number): boolean;
  /** The entry for the user in an interim ACL. */
  readonly entry: ACL;
};

/** The names of the children, and the Stat of their parent at the same moment. */
export type ChildList = { readonly names: readonly string[]; readonly stat: Stat };

/** The reads of the port. A past tree has them too, and delivers a subtree as one stream. */
export type TreeReader = Pick<TreePort, 'read'> & {
  children(
    path: string,
  ): Promise<{ readonly names: readonly string[]; readonly stat?: Stat } | Unread>;
  subtree?(query: WalkQuery): AsyncGenerator<readonly Walked[]>;
};

/** `depth` limits the levels below `path`. */
export type WalkQuery = {
  readonly path: string;
  readonly parts: ReadParts;
  readonly depth?: number | undefined;
};

/** A step of a walk. `depth` is 0 for the first znode. */
export type Walked = {
  readonly path: string;
  readonly depth: number;
  readonly entry: TreeEntry | 'denied';
};

/**
 * 'data' includes the Stat, and 'acl' includes both. 'head' is the Stat and the ACL, which the
 * permission ADMIN shows without READ. 'all' is 'acl' and the lifetime.
 */
export type ReadParts = 'stat' | 'head' | 'data' | 'acl' | 'all';

export type TreeEntry = {
  readonly stat: Stat;
  /** A copy; null if the data is null, or was not asked for. */
  readonly data: Buffer | null;
  /** Masked as getACL masks it; empty if it was not asked for. */
  readonly acl: readonly ACL[];
  /** Absent if it was not asked for, or if the server does not tell it. */
  readonly lifetime?: NodeLifetime | undefined;
  /** Whether the Stat is ClickHouse Keeper's, which hides the counter. Only 'all' tells it. */
  readonly isOfKeeper?: boolean | undefined;
};

/** Methods reject with ApiError OUTCOME_UNKNOWN if the connection ends before the reply. */
export interface WriteSession {
  readonly id: Int64;
  multi(ops: readonly WriteOp[]): Promise<WriteOutcome>;
  setAcl(
    path: string,
    acl: readonly ACL[],
    aversion: number,
    minAversion?: number,
  ): Promise<WriteOutcome>;
}

/** A version of −1 matches every version. */
export type WriteOp =
  | {
      readonly kind: 'create';
      readonly path: string;
      readonly data: Buffer | null;
      readonly acl: readonly ACL[];
      readonly mode: CreateMode;
      readonly ttlMs?: number;
      /** Default false: Apache 3.8.0 and 3.8.1 cannot apply such a create inside a multi. */
      readonly withStat?: boolean;
      readonly minVersion?: number;
    }
  | {
      readonly kind: 'setData';
      readonly path: string;
      readonly data: Buffer | null;
      readonly version: number;
      readonly minVersion?: number;
    }
  | { readonly kind: 'raise'; readonly path: string; readonly sequence: number }
  | { readonly kind: 'delete' | 'check'; readonly path: string; readonly version: number };

export type WriteOutcome =
  | {
      readonly kind: 'done';
      /** The zxid in the header of the reply. */
      readonly zxid: Zxid;
      /** One for each operation: the path, as created, and the Stat of a setData or `withStat`. */
      readonly results: readonly { readonly path: string; readonly stat: Stat | null }[];
    }
  /** Nothing has changed. `code` is the ErrorCode of the operation at `index`. */
  | {
      readonly kind: 'refused';
      readonly code: number;
      readonly index: number;
      /** Whether the request as a whole exceeds a limit. */
      readonly isTooLong?: boolean;
    };
