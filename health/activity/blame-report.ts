/** The client of a session. */
export type ClientReport = {
  /** Session id, as in `0x100001b5e2f0000`. */
  readonly session: string;
  /** Address, with the port if the client was connected to this server; null if it is unknown. */
  readonly address: string | null;
  /** Users as `scheme:user`; null if they are unknown. */
  readonly users: readonly string[] | null;
  /**
   * Where the client is connected, such as `connected to server 2`. A follower knows only which
   * server has created the session of another server's client.
   */
  readonly place: string;
};

export type LastWriteReport = {
  /** Operation, such as `setData`; null if only the Stat of the znode is known. */
  readonly operation: string | null;
  /** UTC, in ISO 8601. */
  readonly time: string;
  readonly zxid: string;
  /** Null if the client is not remembered, or the server itself has written the znode. */
  readonly client: ClientReport | null;
};

/** Who has to do with a path. */
export type BlameReport = {
  readonly path: string;
  readonly exists: boolean;
  /** Client whose session owns the ephemeral znode; null if there is none. */
  readonly holder: ClientReport | null;
  /** The last write, which may have deleted the znode; null if it is not known. */
  readonly lastWrite: LastWriteReport | null;
  /** Clients of this server that watch the path, up to 100. */
  readonly watchers: readonly ClientReport[];
  readonly watcherCount: number;
};

/** Estimated traffic in the last minute. */
export type TrafficReport = {
  readonly reads: number;
  readonly writes: number;
  /** Bytes of requests and replies. */
  readonly bytes: number;
};

/** The clients and paths of this server with the most requests, the busiest first. */
export type TopReport = {
  readonly seconds: number;
  readonly clients: readonly (ClientReport & TrafficReport)[];
  readonly paths: readonly ({ readonly path: string } & TrafficReport)[];
};

/** The requests that a server has counted in up to ten seconds. The last slice still grows. */
export type TrafficSlice = TrafficReport & {
  /** Monotonic time of the server in ms, which identifies the slice. */
  readonly startMs: number;
  /** The busiest sessions, in no order. */
  readonly clients: readonly ({ readonly session: string } & TrafficReport)[];
  readonly paths: readonly ({ readonly path: string } & TrafficReport)[];
};

/** The counters of the last minute. Two such reports give the rates between them. */
export type CountersReport = {
  /** Monotonic time of the server in ms. */
  readonly nowMs: number;
  /** Number of connections with a session. */
  readonly sessionCount: number;
  /** Oldest first. */
  readonly slices: readonly TrafficSlice[];
  /** The clients of the sessions in `slices`. */
  readonly clients: readonly ClientReport[];
};

/** A session whose client is connected to this server. */
export type SessionReport = {
  readonly session: string;
  readonly address: string;
  /** Users as `scheme:user`. */
  readonly users: readonly string[];
  readonly timeoutMs: number;
  /** Wall-clock time in ms at which the connection was accepted. */
  readonly connectedAtMs: number;
  /** Requests on this connection, with pings. */
  readonly requestCount: number;
  readonly ephemeralCount: number;
  readonly watchCount: number;
};

export type SessionsReport = { readonly sessions: readonly SessionReport[] };

/** What a session would lose by its end. Lists are sorted, and have 1,000 paths at most. */
export type SessionDetailReport = {
  readonly exists: boolean;
  /** Whether its client is connected to this server. Only then are its watches known. */
  readonly isConnected: boolean;
  readonly ephemerals: readonly string[];
  readonly ephemeralCount: number;
  readonly watches: readonly string[] | null;
  readonly watchCount: number | null;
};
