/** The JSON of the routes `rows`, `undo/plan` and `undo`. This file has types only. */
import type {
  ApiAclEntry,
  ApiAuthor,
  ApiData,
  ApiGap,
  ApiMoment,
  ApiPoint,
  ApiReach,
  ApiRow,
  ApiWhole,
  Hex,
} from './api-types.ts';

// -- GET rows -------------------------------------------------------------------------------------

// The query is a `HistoryQuery` with a `limit` of at most 200. `live=true` marks one that a page
// repeats by itself. `author` is a user or an address, and needs an administrator.

/** The query of `changes` and of `undo/plan` that has all changes of a row. */
export type ApiScope = { readonly path: string; readonly recursive: boolean };

/** A row as `okapi history` shows it: with the whole action around the changes of the query. */
export type ApiAuthoredRow = ApiRow & {
  readonly scope: ApiScope;
  /** Null if no member knows the client, or if the caller may not see authors. */
  readonly author: ApiAuthor | null;
};

export type ApiRows = {
  /** Newest first, with gaps in their places. A page can be empty although `next` is not null. */
  readonly rows: readonly (ApiAuthoredRow | ApiGap)[];
  readonly next: string | null;
  readonly reach: ApiReach;
  /** Number of rows that `ephemerals=false` has left out of this page. */
  readonly folded: number;
  /** How the caller can get the right to see authors, in one line; null if it has the right. */
  readonly authorsRemedy: string | null;
  /** Members that may know a missing author, and did not answer. */
  readonly unasked: readonly string[];
  /** Members that may have older rows or values, and could not be asked for them. */
  readonly unread: readonly string[];
  /** Number of rows that `author` has left out of this page because their client is unknown. */
  readonly anonymous: number;
  /** Time for which the page should send no further query with `live=true`; 0 without it. */
  readonly pauseMs: number;
};

// -- POST undo/plan -------------------------------------------------------------------------------

/** The znodes of a subtree that existed at a moment, and are missing now. */
export type ApiMissingSince = {
  readonly path: string;
  readonly missingSince: ApiMoment;
  /** Adds the znodes that were created after the moment, up to this transaction. */
  readonly until?: Hex;
  /** Sessions whose deletes, and subtrees whose znodes, are left out. */
  readonly except?: readonly string[];
  /** Znodes that clients have created again, empty, get their old state. */
  readonly fill?: boolean;
};

/** What to revert: a row by its `scope` and `lastZxid`, or changes in a subtree since a moment. */
export type UndoTarget = (
  | { readonly path: string; readonly recursive?: boolean; readonly row: Hex }
  | ApiWhole
  | ApiMissingSince
) & {
  /** Deleted values also replace those that clients have written in their places. */
  readonly overwrite?: boolean;
};

/** A value before and after the undo. 'omitted': too long for a plan, or not readable. */
export type ApiUndoData = { readonly from: ApiData | 'omitted'; readonly to: ApiData | 'omitted' };

export type ApiUndoAction =
  | { readonly kind: 'delete'; readonly path: string }
  | {
      readonly kind: 'create';
      readonly path: string;
      readonly dataLength: number;
      readonly acl: readonly ApiAclEntry[];
    }
  | {
      readonly kind: 'change';
      readonly path: string;
      /** Null if the data stays. */
      readonly data: ApiUndoData | null;
      /** Null if the ACL stays. */
      readonly acl: {
        readonly from: readonly ApiAclEntry[];
        readonly to: readonly ApiAclEntry[];
      } | null;
    };

/** The znodes that stay as they are for one reason. */
export type ApiUndoFinding = {
  /** As in `changedLater`; `okapi undo --json` has the same names. */
  readonly reason: string;
  /** The reason in words, as in `it was changed later`. */
  readonly text: string;
  readonly count: number;
  /** The first paths. */
  readonly paths: readonly string[];
};

/** The znodes that one session has deleted; or the deleted ephemeral znodes that it owned. */
export type ApiSessionShare = {
  /** `0x0` for the server; null if the deletes are later than the files of `--from`. */
  readonly session: Hex | null;
  /** Null if the client is unknown, or if the caller may not see authors. */
  readonly author: ApiAuthor | null;
  readonly count: number;
  /** The deepest path that is, or is above, each of them; and one of them. */
  readonly path: string;
  readonly example: string;
  /** The first and the last of the deletes. */
  readonly first: ApiPoint;
  readonly last: ApiPoint;
};

export type ApiBySession = {
  readonly count: number;
  /** The first 100 paths, and the 100 sessions with the most znodes. */
  readonly paths: readonly string[];
  readonly sessions: readonly ApiSessionShare[];
  readonly sessionCount: number;
};

/** Why more can be missing than is reported, in words; empty if the comparison is complete. */
export type ApiUnchecked = { readonly unchecked: readonly string[] };

/** The missing znodes of the subtree `path` that were deleted after the transaction `from`. */
export type ApiMissing = ApiUnchecked & {
  readonly path: string;
  readonly from: Hex;
  /** The state before the recent deletes, and the last one before the reverted deletes ended. */
  readonly at: ApiPoint;
  readonly until: Hex;
  /** Those that existed at some time from `at` to `until`. */
  readonly lost: ApiBySession;
  /** Ephemeral znodes that their sessions have not given up. Their clients must restart. */
  readonly ephemeral: ApiBySession;
  /** Those that `except` leaves out. */
  readonly excepted: ApiBySession;
  /** The rest: deleted before `at`, or created after `until`. */
  readonly other: ApiBySession;
  /** Znodes whose value is missing: they exist again, but empty, and were never set. */
  readonly emptied: ApiBySession;
  /** Present if this target would restore znodes of `lost`, too. */
  readonly whole?: ApiMissingSince;
};

export type ApiUndoCounts = Readonly<Record<ApiUndoAction['kind'], number>>;

export type ApiUndoPlan = {
  /** The target with zxids in place of times, so that it means the same later. */
  readonly target: UndoTarget;
  /** The state that returns: that before the row, or that of the moment. */
  readonly at: ApiPoint;
  /** The deepest path that is, or is above, each znode that is written. */
  readonly path: string;
  readonly counts: ApiUndoCounts;
  /** The first actions of each kind, parents first. */
  readonly actions: readonly ApiUndoAction[];
  /** Znodes that would be expected to return. `undo` needs `partial` to leave them out. */
  readonly conflicts: readonly ApiUndoFinding[];
  /** Znodes that cannot return by their nature, such as ephemerals. */
  readonly limits: readonly ApiUndoFinding[];
  /** What happens to the znodes on which clients have worked since. */
  readonly live: readonly ApiUndoFinding[];
  /** Znodes whose counters would go back. `undo` needs `counters: false` to go on. */
  readonly behind: readonly ApiUndoFinding[];
  /** Number of znodes of which only counters are raised. */
  readonly raised: number;
  /** Present if the row may be a part of what its session did: the target that has all of that. */
  readonly whole?: ApiWhole;
  /** What will be missing afterwards; absent unless deletes are reverted. */
  readonly missing?: ApiMissing | ApiUnchecked;
  /** With `missingSince`: who has deleted the znodes that are restored. */
  readonly deleters?: ApiBySession;
  /** Sentences about what else differs from the past afterwards. */
  readonly notes: readonly string[];
  /** Number of requests; 0 if there is nothing to do. */
  readonly steps: number;
  /** Whether the steps take effect at once or not at all. */
  readonly isAtomic: boolean;
  /** Identifies the target, and the state of the znodes that it overwrites or deletes. */
  readonly fingerprint: string;
};

// -- POST undo ------------------------------------------------------------------------------------

/** The server plans again, and replies with 409 unless the plan has this fingerprint. */
export type UndoRequest = UndoTarget & {
  readonly fingerprint: string;
  /** Whether the znodes of `conflicts` are left out. Default false: a conflict gives 409. */
  readonly partial?: boolean;
  /** False goes on although the plan has znodes in `behind`. Default: 409 COUNTERS. */
  readonly counters?: boolean;
};

/** A line of the reply, before the usual last one. After an `error`, a new plan has the rest. */
export type ApiUndoLine =
  | { readonly kind: 'progress'; readonly done: number; readonly steps: number }
  | {
      readonly kind: 'done';
      readonly counts: ApiUndoCounts;
      readonly leftOut: number;
      /** What still differs from the past, as in `2 znodes left out`. */
      readonly differences: readonly string[];
      /** As in the plan, but read from the tree after the writes. */
      readonly missing?: ApiMissing | ApiUnchecked;
    };
