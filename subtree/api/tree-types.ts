/**
 * The JSON of the routes on the present tree: `node` and `children` without `at`, and
 * `search`, `sizes`, `subtree`, `download`, `events`, `POST changes` and `POST import`. Types only.
 */
import type {
  ApiAclEntry,
  ApiChildren,
  ApiData,
  ApiDenied,
  ApiNode,
  ApiPoint,
  ApiProblem,
  ApiReach,
  ApiStat,
  ChildrenQuery,
  Hex,
} from './api-types.ts';

// -- reading --------------------------------------------------------------------------------------

/** Reply of `node?path&at`. Without `at`, `reach` and `at.wallMs` are null. */
export type ApiTreeNode = {
  readonly at: ApiPoint;
  readonly reach: ApiReach | null;
  readonly node: ApiNode;
};

export type TreeChildrenQuery = ChildrenQuery;

export type ApiChild = {
  readonly name: string;
  /** Has `numChildren` and `dataLength`. Null if the child may not be read, or has just gone. */
  readonly stat: ApiStat | null;
  /** Present if the child was deleted after the names were listed. */
  readonly isGone?: true;
};

/** Reply of `children`. Names are sorted by their UTF-16 code units, as `<` compares them. */
export type ApiTreeChildren = Omit<ApiChildren, 'reach' | 'children'> & {
  readonly reach: ApiReach | null;
  readonly children: readonly ApiChild[];
};

/** Query of `table`: the first children in an order, now or at the moment `at`. */
export type TableQuery = Pick<ChildrenQuery, 'path' | 'at' | 'filter'> & {
  /** Default: by the decoded name in any case, with numbers by their value. */
  readonly sort?: 'name' | 'size' | 'time' | 'children';
  readonly descending?: boolean;
  /** Number of rows; default 50, at most 1000. */
  readonly limit?: number;
};

export type ApiTableRow = Omit<ApiChild, 'isGone'> & {
  /** The beginning of the value as one line; `text` is null if it is binary. */
  readonly preview: { readonly text: string | null; readonly isGzip: boolean } | null;
};

export type ApiTable = {
  /** `preview` is null if the value is empty or above 64 KiB, or may not be read. */
  readonly rows: readonly ApiTableRow[];
  /** Number of children that match the filter, and were compared. */
  readonly total: number;
  /** 'time': further children were not compared. */
  readonly endedBy: 'end' | 'time';
};

/** Query of `search`. Texts are substrings in any case; a znode must match all that are given. */
export type SearchQuery = {
  readonly path: string;
  /** In the name, or in the whole path if the text has a slash. */
  readonly name?: string;
  /** In the data. */
  readonly text?: string;
  /** In the name or in the data. */
  readonly any?: string;
  /** Number of matches; default 200, at most 10,000. */
  readonly limit?: number;
};

export type ApiMatch = {
  readonly kind: 'match';
  readonly path: string;
  /** Null for a name whose znode may not be read. */
  readonly stat: ApiStat | null;
  /** The first match in the data, with a part of its line; null if only the name matches. */
  readonly excerpt: {
    readonly line: number;
    readonly before: string;
    readonly match: string;
    readonly after: string;
  } | null;
};

/** How far a walk has come. `denied` znodes may not be read, and their subtrees are left out. */
export type ApiProgress = {
  readonly kind: 'progress';
  readonly visited: number;
  readonly denied: number;
};

/** Why a walk has ended: it is complete, has found `limit` matches, or has used up its time. */
export type ApiWalkEnd = 'end' | 'limit' | 'time';

export type ApiSearchDone = Omit<ApiProgress, 'kind'> & {
  readonly kind: 'done';
  /** Values in gzip that were not searched, because they are damaged or too large. */
  readonly unopened: number;
  readonly endedBy: ApiWalkEnd;
};

/** Lines of `search`. `done` is followed by the `ApiLastLine`. */
export type ApiSearchLine = ApiMatch | ApiProgress | ApiSearchDone;

/** A subtree: its znodes with the top, and the bytes of their data. */
export type ApiSize = { readonly path: string; readonly count: number; readonly bytes: number };

/** Result of `sizes?path&limit`; each list has at most `limit` entries, by default 20. */
export type ApiSizes = Omit<ApiSearchDone, 'kind' | 'unopened'> & {
  readonly kind: 'sizes';
  readonly total: ApiSize;
  /** The ephemeral znodes among them. */
  readonly ephemeral: number;
  /** The subtrees of the children with the most bytes, and with the most znodes; largest first. */
  readonly byBytes: readonly ApiSize[];
  readonly byCount: readonly ApiSize[];
  /** Single znodes at any depth with the most data, and with the most children. */
  readonly largest: readonly { readonly path: string; readonly bytes: number }[];
  readonly widest: readonly { readonly path: string; readonly children: number }[];
};

/** Lines of `sizes`. `sizes` is followed by the `ApiLastLine`. */
export type ApiSizesLine = ApiProgress | ApiSizes;

/** First line of `subtree?path`: the transaction after which the znodes were as they follow. */
export type ApiStateStart = { readonly kind: 'start'; readonly zxid: Hex };

/** A further line of `subtree`, in the order of `export`. A missing subtree has none. */
export type ApiWalked = (ApiNode | ApiDenied) & { readonly depth: number };

// `download?path&at` replies with the file of `okapi export` as an attachment. Its last line is
// `{"end":true,"count":N,"denied":N}`, with `"masked":N` if so many ACLs lack their hashes. A file
// without that line is incomplete.

// -- events ---------------------------------------------------------------------------------------

/** State of a znode that `events?path=…&path=…` names. */
export type ApiWatched = {
  readonly path: string;
  /** `mzxid` changes with the data, `pzxid` with the children, `aversion` with the ACL. */
  readonly stat: ApiStat | 'missing' | 'denied';
};

/**
 * Lines of `events`, at most four `tree` a second and at least one line every five seconds. The
 * first `tree`, and the first after `unavailable`, has all paths; later ones have what has changed.
 * The stream ends with an `ApiLastLine`: `end` if the server stops, else `error`.
 */
export type ApiTreeEvent =
  | {
      readonly kind: 'tree';
      /** The last transaction that the server has applied. */
      readonly zxid: Hex;
      readonly nodes: readonly ApiWatched[];
    }
  /** The tree cannot be read at present, as without a quorum. The stream goes on. */
  | ({ readonly kind: 'unavailable' } & ApiProblem);

// -- changing -------------------------------------------------------------------------------------

/** The state that the caller has seen. `czxid` tells a znode from a later one of the same path. */
export type ApiSeen = { readonly path: string; readonly version: number; readonly czxid?: Hex };

export type ApiEdit =
  | {
      readonly op: 'create';
      readonly path: string;
      /** Default: empty. */
      readonly data?: ApiData;
      /** Default: that of the parent, or 409 ACL_REQUIRED. `auth` stands for the caller's users. */
      readonly acl?: readonly ApiAclEntry[];
      /** Default: persistent. An ephemeral znode would end with the request. */
      readonly mode?: 'persistent' | 'container' | 'ttl';
      readonly ttlMs?: number;
      readonly sequential?: boolean;
      /** Creates missing parents, with empty data and the same ACL. */
      readonly parents?: boolean;
    }
  | (ApiSeen & { readonly op: 'set'; readonly data: ApiData })
  | (ApiSeen & {
      readonly op: 'delete';
      readonly recursive?: boolean;
      /** Number of znodes with the top that the caller has agreed to; more are a conflict. */
      readonly count?: number;
    })
  /** Must be alone, since a multi cannot have it. `version` is the `aversion`. */
  | (ApiSeen & {
      readonly op: 'acl';
      readonly acl: readonly ApiAclEntry[];
      /** Also for all descendants, each in a transaction. Below `/`, it spares `/zookeeper`. */
      readonly recursive?: boolean;
    });

/** Reply of `POST changes`. */
export type ApiChanged = {
  /** One for each change. `path` has the number of a sequential znode; a delete has no `stat`. */
  readonly results: readonly {
    readonly path: string;
    readonly stat: ApiStat | null;
    /** Number of znodes that were created, changed or deleted. */
    readonly count: number;
  }[];
  /** More than 1 for the ACL of a subtree, and for deletes that exceed one multi. */
  readonly transactions: number;
  /** The row of the history. */
  readonly session: Hex;
  readonly firstZxid: Hex;
  readonly lastZxid: Hex;
};

/** `details` of an error of `POST changes` and `POST import`. */
export type ApiChangeDetails = {
  /** Position of the change that has failed, and the znode at which it has. */
  readonly index?: number;
  readonly path?: string;
  /** With ACL_REQUIRED: the parent, and why its ACL cannot be taken. */
  readonly parent?: string;
  readonly reason?: 'unreadable' | 'masked' | 'unwritable';
  /** ZooKeeper's name of the error, as in `BADVERSION`. */
  readonly error?: string;
  /** With 409: the znode as it is now; null if it is gone, or may not be read. */
  readonly present?: ApiNode | null;
  /** Number of znodes that earlier transactions of the request have changed. */
  readonly applied?: number;
};

/** Body of `POST import`. */
export type ImportBody = {
  /** The file of `okapi export` or `download`, with at most 250,000 znodes and 64 MiB. */
  readonly file: NonNullable<ApiData>;
  /** Where its top goes. Default: where it was. */
  readonly path?: string;
  /** For znodes that exist with other data or another ACL. Default: 409 before any change. */
  readonly existing?: 'refuse' | 'keep' | 'overwrite';
  /** False ignores the ACLs of the file: new znodes take their parent's. Default: true. */
  readonly acls?: boolean;
  /** The ACL for all znodes, instead of their own. */
  readonly acl?: readonly ApiAclEntry[];
  /** False goes on although some counters cannot be kept. Default: 409 COUNTERS. */
  readonly counters?: boolean;
  /** Only counts what would be done; existing znodes are then no error. */
  readonly dryRun?: boolean;
};

export type ApiImported = {
  /** The top in the file, and in this tree. */
  readonly source: string;
  readonly path: string;
  readonly created: number;
  /** Znodes that were there already, and those of them whose data or ACL was replaced. */
  readonly existing: number;
  readonly overwritten: number;
  /** Ephemeral znodes of the file, which are left out. */
  readonly ephemeral: number;
  /** Existing znodes of which only counters were raised. */
  readonly raised: number;
  /** Sentences about what differs from the original. */
  readonly notes: readonly string[];
  /** Dangers to the application, which a dry run tells in time. Absent if there are none. */
  readonly warnings?: readonly string[];
};

/** Body of `POST copy`. The destination must not exist. */
export type CopyBody = Pick<ImportBody, 'acl' | 'counters' | 'dryRun'> & {
  readonly from: string;
  readonly to: string;
  /** Deletes the source, which must have no ephemeral znodes. */
  readonly move?: boolean;
  /** Whether the descendants are copied. Default true, which a move needs. */
  readonly recursive?: boolean;
  /** Creates the missing parents of `to`, with the ACL of the nearest ancestor. */
  readonly parents?: boolean;
};

export type ApiCopied = Pick<CopyBody, 'from' | 'to'> &
  Pick<ApiImported, 'created' | 'ephemeral' | 'notes' | 'warnings'>;
