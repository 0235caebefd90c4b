import {
  BOOLEAN,
  INTEGER,
  listOf,
  NUMBER,
  nullable,
  objectOf,
  type Shaped,
  TEXT,
} from '../../lib/json-shape.ts';

/** The client of a session. */
export type ClientReport = Shaped<typeof CLIENT>;
const CLIENT = objectOf({
  /** Session id, as in `0x100001b5e2f0000`. */
  session: TEXT,
  /** Address, with the port if the client was connected to this server; null if it is unknown. */
  address: nullable(TEXT),
  /** Users as `scheme:user`; null if they are unknown. */
  users: nullable(listOf(TEXT)),
  /**
   * Where the client is connected, such as `connected to server 2`. A follower knows only which
   * server has created the session of another server's client.
   */
  place: TEXT,
});

export type LastWriteReport = Shaped<typeof LAST_WRITE>;
const LAST_WRITE = objectOf({
  /** Operation, such as `setData`; null if only the Stat of the znode is known. */
  operation: nullable(TEXT),
  /** UTC, in ISO 8601. */
  time: TEXT,
  zxid: TEXT,
  /** Null if the client is not remembered, or the server itself has written the znode. */
  client: nullable(CLIENT),
});

/** Who has to do with a path. */
export type BlameReport = Shaped<typeof BLAME>;
export const BLAME = objectOf({
  path: TEXT,
  exists: BOOLEAN,
  /** Client whose session owns the ephemeral znode; null if there is none. */
  holder: nullable(CLIENT),
  /** The last write, which may have deleted the znode; null if it is not known. */
  lastWrite: nullable(LAST_WRITE),
  /** Clients of this server that watch the path, up to 100. */
  watchers: listOf(CLIENT),
  watcherCount: INTEGER,
});

/** Estimated traffic in the last minute. `bytes` are those of requests and replies. */
export type TrafficReport = Readonly<Record<keyof typeof TRAFFIC, number>>;
const TRAFFIC = { reads: NUMBER, writes: NUMBER, bytes: NUMBER };

export type PathTraffic = Shaped<typeof PATH_TRAFFIC>;
const PATH_TRAFFIC = objectOf({ path: TEXT, ...TRAFFIC });

/** The clients and paths of this server with the most requests, the busiest first. */
export type TopReport = {
  readonly seconds: number;
  readonly clients: readonly (ClientReport & TrafficReport)[];
  readonly paths: TrafficSlice['paths'];
};

/** The requests that a server has counted in up to ten seconds. The last slice still grows. */
export type TrafficSlice = Shaped<typeof SLICE>;
const SLICE = objectOf(
  {
    /** Monotonic time of the server in ms, which identifies the slice. */
    startMs: NUMBER,
    ...TRAFFIC,
    /** The busiest sessions, in no order. */
    clients: listOf(objectOf({ session: TEXT, ...TRAFFIC })),
    paths: listOf(PATH_TRAFFIC),
  },
  // Release 0.5.0 lacks these. Clients without a user have the empty one.
  {
    users: listOf(objectOf({ user: TEXT, ...TRAFFIC })),
    addresses: listOf(objectOf({ address: TEXT, ...TRAFFIC })),
  },
);

/** The counters of the last minute. Two such reports give the rates between them. */
export type CountersReport = Shaped<typeof COUNTERS>;
export const COUNTERS = objectOf(
  {
    /** Monotonic time of the server in ms. */
    nowMs: NUMBER,
    /** Number of connections with a session. */
    sessionCount: INTEGER,
    /** Oldest first. */
    slices: listOf(SLICE),
    /** The clients of the sessions in `slices`. */
    clients: listOf(CLIENT),
  },
  // Release 0.5.0 lacks it. The lists are results of `fold`; `recent` begins at the request's `since`.
  { subtrees: objectOf({ recent: listOf(PATH_TRAFFIC), lastMinute: listOf(PATH_TRAFFIC) }) },
);

/** A session whose client is connected to this server. */
export type SessionReport = Shaped<typeof SESSION>;
const SESSION = objectOf({
  session: TEXT,
  address: TEXT,
  /** Users as `scheme:user`. */
  users: listOf(TEXT),
  timeoutMs: INTEGER,
  /** Wall-clock time in ms at which the connection was accepted. */
  connectedAtMs: INTEGER,
  /** Requests on this connection, with pings. */
  requestCount: INTEGER,
  ephemeralCount: INTEGER,
  watchCount: INTEGER,
});

export type SessionsReport = Shaped<typeof SESSIONS>;
export const SESSIONS = objectOf({ sessions: listOf(SESSION) });

/** What a session would lose by its end. Lists are sorted, and have 1,000 paths at most. */
export type SessionDetailReport = Shaped<typeof SESSION_DETAIL>;
export const SESSION_DETAIL = objectOf({
  exists: BOOLEAN,
  /** Whether its client is connected to this server. Only then are its watches known. */
  isConnected: BOOLEAN,
  ephemerals: listOf(TEXT),
  ephemeralCount: INTEGER,
  watches: nullable(listOf(TEXT)),
  watchCount: nullable(INTEGER),
});
