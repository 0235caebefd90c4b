/**
 * The JSON of the routes about members and clients. This file has types only. A field is null if it
 * is unknown, or if the caller may not see it. Later releases can add fields.
 */
import type { ApiData, Hex } from '../../../../subtree/api/api-types.ts';
import type { ConsoleBodies } from '../../admin/actions.ts';

/** What a reply lacks, and what unlocks it: `addresses, users` and `log in with the token`. */
export type ApiHidden = { readonly what: string; readonly remedy: string };

/** A member whose part of a reply is missing. `problem` completes a sentence about the member. */
export type ApiAbsentMember = {
  readonly name: string;
  readonly id: number | null;
  readonly problem: string;
};

/** Says in which ways a reply is partial. */
export type ApiPartial = {
  readonly hidden: ApiHidden | null;
  readonly absent: readonly ApiAbsentMember[];
};

// -- GET ensemble ---------------------------------------------------------------------------------

export type ApiEnsemble = {
  /** Null if the host in the page's address is the best name. */
  readonly name: string | null;
  readonly isStandalone: boolean;
  readonly verdict: ApiVerdict;
  readonly leaderId: number | null;
  /** By ascending id. */
  readonly members: readonly ApiMember[];
  /**
   * Whether the caller has the admin credentials that drain, hand-over and ending a session need.
   */
  readonly hasProof: boolean;
  readonly hidden: ApiHidden | null;
  /** When the members were asked. */
  readonly wallMs: number;
};

export type ApiVerdict = {
  /**
   * `healthy`: all members serve. `degraded`: there is a quorum, but not all are known to, or one
   * is at a limit. `refusing`: there is a quorum, but it refuses new data or new clients.
   */
  readonly state: 'healthy' | 'degraded' | 'refusing' | 'noQuorum' | 'unknown';
  readonly toleratedFailureCount: number | null;
  /** A few words, as in `tolerates 1 more failure`, `no quorum` or `standalone`. */
  readonly summary: string;
  /** The sentence of `okapi status`. */
  readonly text: string;
};

export type ApiMember = {
  /** Address for clients, or `server.N` if that is unknown. Other replies use the same name. */
  readonly name: string;
  /** Null for a standalone server, and if a server does not tell. */
  readonly id: number | null;
  /** Whether this is the server that answers the caller. */
  readonly isSelf: boolean;
  /** Where an Okapi server answers HTTP, as in `https://zk2:2281`. */
  readonly origins?: readonly string[];
  readonly state: 'serves' | 'missing' | 'unknown';
  /** `leader`, `follower`, `observer`, `witness`, `standalone` or `read-only`. */
  readonly role: string | null;
  /** What the configuration makes it, also while it is missing. */
  readonly kind: 'voter' | 'witness' | 'observer' | 'standalone' | null;
  /** Completes a sentence about the member, as in `runs, but has no leader yet`. */
  readonly problem: string | null;
  /** What it waits for, if it runs and does not serve yet. */
  readonly waitsFor?: 'data' | 'leader';
  /** Why it does not serve, with the remedy. docs/troubleshooting.md lists the kinds. */
  readonly reason?: { readonly kind: string; readonly text: string };
  /** The repairs of its data in the last 24 hours, the oldest first; absent if there are none. */
  readonly repairs?: readonly { readonly atMs: number; readonly problem: string }[];
  /** Present if it runs, but its disk or its quorum makes no progress. */
  readonly isStalled?: true;
  /** As in `okapi 0.6.0`, or `3.9.5` for Apache ZooKeeper. */
  readonly version: string | null;
  /** Only Okapi's servers can be drained, and hand over. */
  readonly isOkapi: boolean;
  readonly isDrained: boolean;
  readonly zxid: Hex | null;
  /** Number of transactions behind the leader. */
  readonly lagTxns: number | null;
  readonly clientCount: number | null;
  readonly nodeCount: number | null;
  /** Average since the member took its role. */
  readonly latencyMs: number | null;
  readonly disk: ApiDisk | null;
  /** Whether the ensemble keeps serving if this member stops now; `reason` is a sentence. */
  readonly restart: { readonly isSafe: boolean; readonly reason: string };
};

export type ApiDisk = {
  /** Size of snapshots and logs. */
  readonly usedBytes: number | null;
  /** Of the file system of the log. */
  readonly freeBytes: number | null;
};

// -- GET series?since=WALL_MS ---------------------------------------------------------------------

/** Columns of equal length, with one entry for each second. Null is a gap. */
export type ApiSeries = {
  /** Ascending whole seconds after `since`, of the last 15 minutes at most. */
  readonly wallMs: readonly number[];
  readonly members: readonly ApiMemberSeries[];
};

export type ApiMemberSeries = {
  readonly name: string;
  readonly id: number | null;
  readonly requestsPerSecond: readonly (number | null)[];
  /** Average in that second; null without requests. */
  readonly latencyMs: readonly (number | null)[];
  readonly connections: readonly (number | null)[];
};

/** A line of `events?ensemble=true`, once a second. `series` has the seconds since the last. */
export type ApiEnsembleEvent = {
  readonly kind: 'ensemble';
  readonly ensemble: ApiEnsemble;
  readonly series: ApiSeries;
};

// -- GET top?limit --------------------------------------------------------------------------------

/** The busiest paths and clients of all members, the busiest first. */
export type ApiTop = ApiPartial & {
  readonly paths: readonly (ApiRates & { readonly path: string })[] | null;
  /** `share` is the highest share of requests, writes or bytes. Large ones can exceed the limit. */
  readonly subtrees:
    | readonly (ApiRates & { readonly path: string; readonly share: number })[]
    | null;
  readonly clients: readonly (ApiRates & ApiClient)[] | null;
  /** A client counts for each of its users, and without one for the empty name. */
  readonly users: readonly (ApiRates & { readonly user: string })[] | null;
  /** Without ports. */
  readonly addresses: readonly (ApiRates & { readonly address: string })[] | null;
};

/** The rates are those since the previous request, and can be null in a first reply. */
export type ApiRates = {
  readonly requestsPerSecond: number | null;
  readonly writesPerSecond: number | null;
  readonly bytesPerSecond: number | null;
  readonly requestsInLastMinute: number | null;
};

export type ApiClient = {
  readonly session: Hex;
  /** With the port, if that is known. */
  readonly address: string | null;
  /** As `scheme:user`. A name of `digest` is only the client's claim. */
  readonly users: readonly string[] | null;
  /** Name of the member to which the client is connected. */
  readonly server: string | null;
  readonly serverId: number | null;
};

// -- GET advice -----------------------------------------------------------------------------------

/** The findings of `okapi doctor` that apply to a running server, errors first. */
export type ApiAdvice = {
  readonly findings: readonly ApiFinding[];
  readonly hidden: ApiHidden | null;
};

export type ApiFinding = {
  readonly severity: 'error' | 'warning' | 'note';
  /** Subject in one or two words. */
  readonly topic: string;
  /** Name of the member; null if the finding concerns the ensemble. */
  readonly server: string | null;
  readonly what: string;
  readonly remedy: string | null;
};

// -- GET sessions?filter&server&sort&after&limit, GET session?id ----------------------------------

/** `rate` is the default. Numbers descend, `connected` has the newest first, texts ascend. */
export type ApiSessionSort =
  'rate' | 'ephemerals' | 'watches' | 'connected' | 'address' | 'session';

/** `filter` is a part of a session id, address or user, in any case; `server` a member's name. */
export type ApiSessions = ApiPartial & {
  /** `limit` sessions at most: 100 by default, up to 1,000. */
  readonly sessions: readonly ApiSession[];
  /** Pass it as `after`; null at the end. It is a position, so pages of a live list can overlap. */
  readonly next: string | null;
  /** Number of sessions that match. */
  readonly matchCount: number;
  /** Number of clients of each serving member, which needs no admin credentials. */
  readonly members: readonly {
    readonly name: string;
    readonly id: number | null;
    readonly clientCount: number | null;
  }[];
};

export type ApiSession = ApiClient & {
  readonly timeoutMs: number;
  readonly connectedAtMs: number;
  /** On this connection, with pings. */
  readonly requestCount: number;
  /** Since the previous listing; in a first one, the average since the client connected. */
  readonly requestsPerSecond: number;
  readonly ephemeralCount: number | null;
  readonly watchCount: number | null;
};

/** One session, and what it would lose by its end. 404 `NO_SESSION` if it is known to be gone. */
export type ApiSessionDetail = ApiPartial & {
  readonly session: Hex;
  /** Null if its client is not connected, or is hidden. */
  readonly connection: ApiSession | null;
  /** Sorted; 1,000 at most. */
  readonly ephemerals: readonly string[] | null;
  readonly ephemeralCount: number | null;
  /** Watched paths, sorted; 1,000 at most. */
  readonly watches: readonly string[] | null;
  readonly watchCount: number | null;
  /** The subtrees with the most watches first. The counts are estimates above 1,000 watches. */
  readonly watchesBelow: readonly { readonly path: string; readonly count: number }[] | null;
};

// -- GET blame?path&recursive ---------------------------------------------------------------------

/** Who holds a znode or a lock, who waits, who watches it, and who has written it last. */
export type ApiBlame = ApiPartial & {
  readonly path: string;
  readonly exists: boolean;
  /** Holders first, then those that wait, in order; then other ephemeral children. */
  readonly owners: readonly ApiOwner[];
  /** Whether the znodes are those of a known recipe. */
  readonly isLock: boolean;
  /** Whether an ACL or a limit keeps the holder from being found. */
  readonly isHolderUnknown: boolean;
  /** Lock-delays of holders that have vanished. `untilMs` is null until a contender starts one. */
  readonly delays: readonly {
    readonly lock: string;
    readonly delayMs: number;
    readonly untilMs: number | null;
  }[];
  /** Number of znodes that were not examined. */
  readonly skippedCount: number;
  readonly lastWrite: {
    readonly operation: string | null;
    readonly wallMs: number;
    readonly zxid: Hex;
    readonly client: ApiClient | null;
  } | null;
  /** 100 of each member at most. */
  readonly watchers: readonly ApiClient[] | null;
  readonly watcherCount: number | null;
};

export type ApiOwner = {
  /** `owns` is for an ephemeral child that is in no queue. An ephemeral path itself `holds`. */
  readonly state: 'holds' | 'waits' | 'owns';
  /** `read` shares the lock with other readers, and `lease` is one of a semaphore's. */
  readonly mode: 'exclusive' | 'read' | 'lease';
  readonly path: string;
  /** The lock in whose queue it is; null if it is in none. */
  readonly lock: string | null;
  /** Creation of the znode; null if it may not be read. */
  readonly sinceMs: number | null;
  readonly fencingToken: number | null;
  /** The first KiB. */
  readonly data: ApiData;
  readonly dataLength: number | null;
  /**
   * Null if the znode is persistent, or may not be read. Without admin credentials, only the
   * session.
   */
  readonly client: (ApiClient & { readonly isConnected: boolean | null }) | null;
};

// -- POST to the route of an operator action ------------------------------------------------------

/** The bodies by the routes. */
export type ApiActions = ConsoleBodies;

/** Reply of an action: a sentence about its result. A refusal by a member is 409 `REFUSED`. */
export type ApiDone = { readonly message: string };
