/**
 * The JSON of the routes below `/api/v1/`; docs/reference/http.md has examples. This file imports
 * nothing. Later releases can add fields, codes and kinds of lines.
 */

/** A zxid or a session id, as in `0x100000002`. */
export type Hex = string;

/** A zxid as in `0x100000002`, or a time with its zone as in `2026-03-01T14:05:00Z`. */
export type ApiMoment = string;

/**
 * The routes that read the history. `HistoryReader` answers them from files, in a server or in a
 * command; the client of the command line asks a server. Methods reject with ApiError.
 */
export interface HistoryApi {
  history(query: HistoryQuery): Promise<ApiHistory>;
  activity(query: ActivityQuery): Promise<ApiActivity>;
  /** Yields all changes in a range, newest first, with gaps in their places. */
  changes(query: ChangesQuery): AsyncGenerator<ApiChange | ApiGap>;
  node(query: NodeQuery): Promise<ApiNodeAt>;
  children(query: ChildrenQuery): Promise<ApiChildren>;
  /** Yields the moment, then a subtree: depth first, parents first, siblings sorted. */
  export(query: ExportQuery): AsyncGenerator<ApiStart | ApiNode | ApiDenied>;
  /** Returns the author of each transaction, in their order; null where these files lack it. */
  authors(txns: readonly ApiTxn[]): Promise<ApiAuthors>;
}

// -- queries --------------------------------------------------------------------------------------

export type HistoryQuery = {
  readonly path: string;
  readonly recursive?: boolean;
  /** Only changes after this moment. */
  readonly since?: ApiMoment;
  /** Only changes up to this moment. */
  readonly until?: ApiMoment;
  /** Only the rows of this session. */
  readonly session?: Hex;
  /** Only rows that have a change of one of these kinds. */
  readonly kinds?: readonly ApiOp[];
  /** Whether rows are included that have only ephemeral znodes below `path`. Default true. */
  readonly ephemerals?: boolean;
  /** Whether repeated changes are one row with `repeats`. A page can then exceed `limit`. */
  readonly fold?: boolean;
  /** Forms the rows as if no change had followed this transaction. */
  readonly asOf?: Hex;
  /** The `next` of the previous page, or a zxid: only changes with a lower one. */
  readonly before?: string;
  /** Number of rows; default 50, at most 1000. */
  readonly limit?: number;
};

export type ActivityQuery = Omit<HistoryQuery, 'before' | 'limit' | 'fold' | 'asOf'>;

/**
 * The changes of a row are those of its query with its `session`, `firstZxid` and `lastZxid`. If
 * both ends belong to one action, the session's other changes between them are left out.
 */
export type ChangesQuery = {
  readonly path: string;
  readonly recursive?: boolean;
  readonly session?: Hex;
  /** Both ends are included. */
  readonly firstZxid?: Hex;
  readonly lastZxid?: Hex;
};

/** Without `at`, the moment is the last committed transaction. */
export type NodeQuery = { readonly path: string; readonly at?: ApiMoment };

/** At most one of `after`, `offset` and `from` says where the page begins. */
export type ChildrenQuery = NodeQuery & {
  /** Only names that contain this text, in any case. */
  readonly filter?: string;
  /** Position among the matching names, from 0. */
  readonly offset?: number;
  /** Begins at this name, or where it would be. */
  readonly from?: string;
  /** The `next` of the previous page: only names after it. */
  readonly after?: string;
  /** Number of children; default 1000, at most 10,000. */
  readonly limit?: number;
};

export type ExportQuery = NodeQuery & {
  /** Levels below `path`: 0 for the znode alone. Default: all. */
  readonly depth?: number;
};

// -- znodes ---------------------------------------------------------------------------------------

/** Text if the bytes are UTF-8. Null is not the same as empty. */
export type ApiData = { readonly text: string } | { readonly base64: string } | null;

export type ApiAclEntry = {
  readonly scheme: string | null;
  readonly id: string | null;
  /** Sum of READ 1, WRITE 2, CREATE 4, DELETE 8 and ADMIN 16. */
  readonly perms: number;
  /** Present if `x` stands for the hash in `id`. Such an entry cannot be written back. */
  readonly isMasked?: true;
};

export type ApiStat = {
  readonly czxid: Hex;
  readonly mzxid: Hex;
  readonly pzxid: Hex;
  readonly ctimeMs: number;
  readonly mtimeMs: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly ephemeralOwner: Hex;
  readonly dataLength: number;
  readonly numChildren: number;
};

export type ApiLifetime =
  | { readonly kind: 'persistent' | 'container' }
  | { readonly kind: 'ephemeral'; readonly session: Hex }
  | { readonly kind: 'ttl'; readonly ttlMs: number };

export type ApiNode = {
  readonly kind: 'node';
  readonly path: string;
  readonly data: ApiData;
  readonly acl: readonly ApiAclEntry[];
  readonly stat: ApiStat;
  readonly lifetime: ApiLifetime;
};

/** A znode that the caller may not read. Its subtree is left out. */
export type ApiDenied = { readonly kind: 'denied'; readonly path: string };

// -- moments --------------------------------------------------------------------------------------

/** The state after a transaction. `wallMs` is in ms since 1970; null if the files lack it. */
export type ApiPoint = { readonly zxid: Hex; readonly wallMs: number | null };

/** The states that an ambiguous time can mean. */
export type ApiTimeChoices = {
  /** At most 6, oldest first, each with the transaction that follows it. */
  readonly choices: readonly (ApiPoint & { readonly next: ApiPoint | null })[];
  /** Includes those that are not listed. */
  readonly count: number;
};

/** Transactions between two points that the files lack. Another member may have them. */
export type ApiGap = {
  readonly kind: 'gap';
  readonly after: ApiPoint;
  readonly before: ApiPoint;
  readonly reason: 'snapshot' | 'damaged' | 'missing';
  readonly file: string | null;
};

/** How far the files reach. */
export type ApiReach = {
  /** The oldest known state; its zxid is `0x0` if nothing was ever purged. */
  readonly from: ApiPoint | null;
  /** The oldest logged transaction. Before `from`, not all old values are known. */
  readonly changesFrom: ApiPoint | null;
  /** The last committed transaction. */
  readonly to: ApiPoint;
  /** Oldest first. */
  readonly gaps: readonly ApiGap[];
  /**
   * Present if the files have more, which only administrators see: what is older than
   * `history.retainHours`, or than the first run of Okapi on this member's data.
   */
  readonly limitedBy?: 'retention' | 'firstRun';
  /**
   * With rows: whether ACLs can hide changes from this caller. It does not tell whether they do.
   * False for the super user, and for files.
   */
  readonly aclsApply?: boolean;
  /** With rows: present if the caller sees only the changes of znodes whose ACLs named it. */
  readonly isNamedOnly?: true;
};

// -- changes --------------------------------------------------------------------------------------

/** A znode before or after a change. 'unknown': the files do not reach back to the field. */
export type ApiValue = {
  /** 'omitted': the row would be too large. `changes` never omits data. */
  readonly data: ApiData | 'unknown' | 'omitted';
  readonly version: number | 'unknown';
  readonly acl: readonly ApiAclEntry[] | 'unknown';
  readonly lifetime: ApiLifetime | 'unknown';
  /** Only before a delete: the number that the next sequential child would have got. */
  readonly sequence?: number | 'unknown';
  /** Only before a delete: the version of the ACL. */
  readonly aversion?: number | 'unknown';
};

export type ApiOp = 'create' | 'set' | 'acl' | 'delete';
export type ApiCause = 'client' | 'session end' | 'container' | 'ttl';

export type ApiChange = {
  readonly kind: 'change';
  readonly zxid: Hex;
  readonly wallMs: number;
  /** `0x0` for a change that the server has made. */
  readonly session: Hex;
  readonly op: ApiOp;
  readonly cause: ApiCause;
  readonly path: string;
  /** Null for a create. 'denied' if the caller may not read the value. */
  readonly before: ApiValue | 'denied' | null;
  /** Null for a delete. */
  readonly after: ApiValue | 'denied' | null;
};

/** All changes in a subtree after `to`; with `deletedBy`, only the deletes of that session. */
export type ApiWhole = {
  readonly path: string;
  readonly to: ApiMoment;
  readonly deletedBy?: Hex;
  /** With `deletedBy`: the last transaction that counts. */
  readonly until?: Hex;
};

/** One command of a client: a recursive delete or setACL, a copy in several multis, or a move. */
export type ApiAction = {
  readonly kind: 'delete' | 'acl' | 'copy' | 'move';
  /** Is, or is above, each changed znode. */
  readonly path: string;
  readonly firstZxid: Hex;
  readonly lastZxid: Hex;
  /** The longest pause in it, at which it may be two commands; 0 if none exceeds 2 s. */
  readonly pauseMs: number;
  /** How often a delete has begun again, to delete znodes that were created meanwhile. */
  readonly retryCount: number;
};

/**
 * An action, a transaction, or a run of one session's creates or deletes, as far as it is visible
 * and within the query.
 */
export type ApiRow = {
  readonly kind: 'row';
  readonly firstZxid: Hex;
  readonly lastZxid: Hex;
  readonly firstWallMs: number;
  readonly lastWallMs: number;
  readonly session: Hex;
  readonly cause: ApiCause;
  /** The deepest path that is, or is above, each changed znode. */
  readonly path: string;
  readonly counts: Readonly<Record<ApiOp, number>>;
  /** Whether each changed znode is known to be ephemeral. */
  readonly isEphemeral: boolean;
  /** The newest changes, newest first; `counts` shows whether there are more. */
  readonly changes: readonly ApiChange[];
  /** Present if the row is, or may be, a part: the undo that takes back the whole. */
  readonly whole?: ApiWhole;
  /** It can reach beyond the query. */
  readonly action: ApiAction | null;
  /** Of a move whose two ends are in the row. `into` is the highest znode that it has written. */
  readonly move?: { readonly from: string; readonly into: string };
  /** The cursor that continues after this row. */
  readonly next: string;
  /** With `fold`: this row is the newest of `count` in which its session has set these znodes. */
  readonly repeats?: {
    readonly count: number;
    readonly firstZxid: Hex;
    readonly firstWallMs: number;
  };
};

// -- replies --------------------------------------------------------------------------------------

/** A page can end before its limit, because it has become large. */
export type ApiPage = {
  /** Cursor of the next page; null if the list is complete. */
  readonly next: string | null;
  readonly endedBy: 'end' | 'limit' | 'size';
};

export type ApiHistory = ApiPage & {
  /** Newest first, with gaps in their places. Only a last or a filtered page can be empty. */
  readonly rows: readonly (ApiRow | ApiGap)[];
  /** Number of rows that `ephemerals=false` has left out; absent without that parameter. */
  readonly folded?: number;
  /** Present if `since` or `until` is ambiguous. The period then covers all that they can mean. */
  readonly isWidened?: true;
  readonly reach: ApiReach;
};

/** The changes that a caller may see, counted by time. */
export type ApiActivity = {
  /** Oldest first; only intervals with changes. `deletes` is a part of `changes`. */
  readonly intervals: readonly {
    readonly startMs: number;
    readonly changes: number;
    readonly deletes: number;
  }[];
  readonly intervalMs: number;
  /** Older changes were not counted, because there are too many; null if all were counted. */
  readonly countedFromMs: number | null;
  /** The first transaction of each epoch but the oldest: a leader was elected before it. */
  readonly elections: readonly ApiPoint[];
  readonly reach: ApiReach;
};

export type ApiNodeAt = { readonly at: ApiPoint; readonly reach: ApiReach; readonly node: ApiNode };

export type ApiChildren = ApiPage & {
  /** Pass its zxid as `at` for further pages. */
  readonly at: ApiPoint;
  readonly reach: ApiReach;
  /** Sorted. `stat` is null if the caller may not read the child. */
  readonly children: readonly { readonly name: string; readonly stat: ApiStat | null }[];
  /** Position of the first of `children` among the names that match the filter. */
  readonly offset: number;
  /** Number of those names, and of all children. */
  readonly total: number;
  readonly childCount: number;
};

/** First line of `export`. */
export type ApiStart = { readonly kind: 'start'; readonly at: ApiPoint; readonly reach: ApiReach };

/** Last line of `export` and `changes` over HTTP. A reply without it is incomplete. */
export type ApiLastLine = { readonly kind: 'end' } | ({ readonly kind: 'error' } & ApiProblem);

/** In a query, `authors?of=0xSESSION@0xZXID,…` names up to 200 transactions. */
export type ApiTxn = { readonly session: Hex; readonly zxid: Hex };

/** The client that has made a transaction. */
export type ApiAuthor = {
  /** Address and port can be null if another member has forwarded the write. */
  readonly address: string | null;
  readonly port: number | null;
  /** `isClaim`: the client has chosen the name, and nothing has confirmed it (`digest`). */
  readonly users: readonly {
    readonly scheme: string;
    readonly name: string;
    readonly isClaim: boolean;
  }[];
};

export type ApiAuthors = { readonly authors: readonly (ApiAuthor | null)[] };

/** Reply of `me`. */
export type ApiMe = {
  /** Null for a standalone server. */
  readonly serverId: number | null;
  readonly address: string;
  /** As in `digest:bob`, without hashes. */
  readonly users: readonly string[];
  /** The caller's own ids of the scheme `digest`, with the hashes that ACLs must match. */
  readonly digestIds: readonly string[];
  /** Whether ACL entries of the scheme `ip` give the caller nothing. */
  readonly ignoresAddress?: boolean;
  /** Whether the caller may ask for authors, and for all the past that the files have. */
  readonly isAdministrator: boolean;
  /** How to become an administrator, in one line; null for an administrator. */
  readonly remedy: string | null;
  /** Whether the request had credentials in a header, which changes need. */
  readonly isLoggedIn: boolean;
  /** Whether the caller has shown the token, or is the super user. */
  readonly hasProof: boolean;
  /** Which znodes the caller gets. If it is absent, 'acls'. */
  readonly znodeAccess?: ApiAccess;
  /** The same for old values. */
  readonly historyAccess?: ApiAccess;
  readonly console: ApiConsole;
};

/**
 * Which ACL entries count for a caller: all, as for a ZooKeeper client; only those that name one of
 * its identities, and not `world:anyone`; or none, because it has no identity.
 */
export type ApiAccess = 'acls' | 'named' | 'none';

export type ApiConsoleMode = 'on' | 'readOnly' | 'off';

/** What this console offers to any caller. */
export type ApiConsole = {
  /** 'command': `okapi console`. */
  readonly servedBy: 'server' | 'command';
  readonly mode: ApiConsoleMode;
  readonly hasHistory: boolean;
  /** What `login` accepts; empty if there is no login. */
  readonly logins: readonly ('digest' | 'token')[];
  /** Whether there is a super user with a password. */
  readonly hasSuperUser: boolean;
  /** `jute.maxbuffer`: the limit of a value, and of changes that are made together. */
  readonly maxRequestBytes: number;
  /** What to call the ensemble; null if the host in the page's address is the best name. */
  readonly name: string | null;
};

/** Body of `POST login`. The user or the token of an earlier login remains, unless it is given. */
export type ApiLoginRequest = {
  readonly user?: string;
  readonly password?: string;
  /** The content of `http.tokenFile`. */
  readonly token?: string;
  /** True gives a ticket that is good for one `POST login`, and for nothing else. */
  readonly link?: boolean;
};

/** Reply of `POST login`. `POST logout` ends the ticket, and replies with `{}`. */
export type ApiLogin = {
  /** For the header `Okapi-Ticket`, on this server only. After its end, requests get 401. */
  readonly ticket: string;
  readonly expiresInMs: number;
  readonly me: ApiMe;
};

/**
 * Headers of a page's requests. `okapi-origin` is `location.origin`: it shows that a request is the
 * page's own, also behind a proxy that rewrites `Host`. Each POST needs the content type.
 */
export type ApiPageHeaders = {
  readonly 'okapi-origin': string;
  readonly 'okapi-ticket'?: string;
  readonly 'content-type'?: 'application/json';
};

/** The codes of errors, each with its HTTP status. */
export const STATUS_OF = {
  BAD_REQUEST: 400,
  /** The moment is in the future. */
  AFTER_REACH: 400,
  /** The credentials are invalid, or the server requires others. */
  UNAUTHENTICATED: 401,
  /** A change without a login. */
  LOGIN_REQUIRED: 401,
  /** `http.console=readOnly`. */
  READ_ONLY: 403,
  /** The old or the current ACL denies reading. */
  NO_AUTH: 403,
  NOT_ADMINISTRATOR: 403,
  /** The request may come from a foreign page. */
  FOREIGN_REQUEST: 403,
  /** `http.history=false`, or `http.console=false`. */
  DISABLED: 403,
  NO_SESSION: 404,
  /** The znode did not exist at that moment. */
  NO_NODE: 404,
  NO_ROUTE: 404,
  BAD_METHOD: 405,
  /** The znode, or what a plan was made for, has changed. */
  CONFLICT: 409,
  NODE_EXISTS: 409,
  NOT_EMPTY: 409,
  /** The server has refused a change or an action for another reason, such as a quota. */
  REFUSED: 409,
  /** Counters would go back. `details` has `count` and the first `paths`. */
  COUNTERS: 409,
  /** A new znode has no stated ACL, and cannot take that of its parent. */
  ACL_REQUIRED: 409,
  /** No other member is known to accept the clients of a member that is to be drained. */
  LAST_MEMBER: 409,
  /** A clock was wrong, so the time can mean several states. `details` is `ApiTimeChoices`. */
  AMBIGUOUS_TIME: 409,
  /** The state is older than the files, or in a gap. Another member may have it. */
  BEFORE_REACH: 410,
  IN_GAP: 410,
  TOO_LARGE: 413,
  NOT_JSON: 415,
  /** Too many queries are waiting. */
  BUSY: 429,
  INTERNAL: 500,
  /** These servers, or this way to open the console, lack the route. */
  NOT_SUPPORTED: 501,
  /** A change was sent, and its reply is lost. */
  OUTCOME_UNKNOWN: 502,
  /** The server has no log, no quorum, or too little memory; or it is loading. */
  UNAVAILABLE: 503,
  TIMEOUT: 504,
} as const;

export type ApiErrorCode = keyof typeof STATUS_OF;

/** Body of every reply whose status is not 200. `message` can contain the path of the query. */
export type ApiProblem = {
  readonly code: ApiErrorCode;
  readonly message: string;
  /** What to do; null if there is nothing to advise. */
  readonly remedy: string | null;
  /** Facts that the route describes, such as the present value after a conflict. */
  readonly details?: object;
};
