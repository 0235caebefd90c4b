import type { Int64 } from 'jute-ts';
import type { ServerLine } from '../election/membership/server-line.ts';
import type { UnappliedConfig } from '../protocol/word-replies.ts';
import type { BufferStats } from './metrics/buffer-stats.ts';
import type { ServerMetrics } from './metrics/server-metrics.ts';
import type { ServerStats } from './metrics/server-stats.ts';
import type { ServerMode } from './server-mode.ts';

/**
 * Status of a server, as the four-letter words show it.
 *
 * Each word reads only the fields that it prints, so expensive fields (connections, watches, the
 * size of the data directories) can be getters.
 */
export type ServerStatus = NotServingStatus | ServingStatus;

/** Status while there is no leader, or while the database is being loaded. */
export type NotServingStatus = {
  readonly serving: false;
  /** What is being loaded, and the progress, for people; null if the data is loaded. */
  readonly loading: string | null;
  /** How far the history of a member reaches; null on a standalone server, and while it loads. */
  readonly position: HistoryPosition | null;
  readonly environment: Environment;
  /** Last mask of `stmk`, initially 306. Okapi traces nothing. */
  readonly traceMask: Int64;
};

/** What decides in an election: the epoch of the last leader, and the last logged transaction. */
export type HistoryPosition = { readonly epoch: number; readonly zxid: Int64 };

/** Status of a server that serves clients. */
export type ServingStatus = {
  readonly serving: true;
  readonly environment: Environment;
  readonly traceMask: Int64;
  /** Output of `version.ts`. */
  readonly version: string;
  readonly mode: ServerMode;
  /** Whether an operator has moved the clients to other servers. */
  readonly isDraining: boolean;
  /** See `StatusReporter`. */
  readonly refusalCauses: readonly string[];
  readonly unappliedConfig: UnappliedConfig | null;
  /** See `Service`. */
  readonly restoreWaitSeconds: number;
  /** Why the server makes no progress; null if it does. */
  readonly stall: string | null;
  /** Null for a standalone server, and without a quorum. */
  readonly member: MemberStatus | null;
  /** Null in the same cases. */
  readonly quorum: QuorumStatus | null;
  /** Time since this server took its current role. */
  readonly uptimeMs: number;
  /** The newest snapshot file; null if there is none. */
  readonly lastSnapshot: SnapshotStatus | null;
  readonly stats: ServerStats;
  readonly metrics: ServerMetrics;
  /** Client connections, including the one that asks. */
  readonly connections: readonly ConnectionStatus[];
  readonly outstandingRequestCount: number;
  readonly lastProcessedZxid: Int64;
  /** Counted as by Apache ZooKeeper: 5 in a new database. */
  readonly nodeCount: number;
  readonly conf: ConfStatus;
  readonly watches: WatchStatus;
  /** Sessions of the ensemble by time of expiry; null if another server expires them. */
  readonly sessionExpiry: readonly ExpiryBucket<Int64>[] | null;
  /** Local sessions of this server; null if there are none. */
  readonly localSessionExpiry: readonly ExpiryBucket<Int64>[] | null;
  /** Sessions of the ensemble, as the log contains them. */
  readonly globalSessions: Iterable<{ readonly id: Int64; readonly timeoutMs: number }>;
  /** Sessions with the paths of their ephemeral nodes. */
  readonly ephemerals: Iterable<{ readonly session: Int64; readonly paths: readonly string[] }>;
  /** Connections by the time at which they are closed if they stay silent. */
  readonly connectionExpiry: readonly ExpiryBucket<ConnectionStatus>[];
  /** Tree digests at zxids divisible by 128, oldest first. */
  readonly digests: Iterable<{ readonly zxid: Int64; readonly digest: Int64 }>;
};

/** Additional status of a member of an ensemble that has a leader. */
export type MemberStatus = {
  /** Role and phase, as in `leading - broadcast`. */
  readonly peerState: string;
  /** Server that sends transactions to an observer; null for other members. */
  readonly observerMasterId: number | null;
  /** Sizes of a leader's proposals; null for other members. */
  readonly proposals: BufferStats | null;
};

/** The ensemble of a member that has a leader. */
export type QuorumStatus = {
  readonly serverId: number;
  readonly leaderId: number;
  /** Address on which this server accepts clients; null for all interfaces. */
  readonly clientHost: string | null;
  /** Server lines of the configuration, by id. */
  readonly servers: readonly ServerLine[];
  /** Observers that receive transactions from this server. */
  readonly observers: readonly ObserverStatus[];
};

/** Connection of an observer to the server that sends it transactions. */
export type ObserverStatus = {
  /** Address and port. */
  readonly remoteAddress: string;
  readonly serverId: number;
  /** Wall clock, ms since 1970. */
  readonly establishedAtMs: number;
  /** Packets that wait because the observer does not read them. */
  readonly queuedCount: number;
  readonly queuedBytes: number;
  /** Number of packets since the connection, or since the last reset. */
  readonly receivedCount: number;
  readonly sentCount: number;
  readonly requestCount: number;
  /** Last zxid sent, or in the queue. */
  readonly lastZxid: Int64;
};

export type SnapshotStatus = {
  readonly zxid: Int64;
  /** Wall clock, ms since 1970. */
  readonly writtenAtMs: number;
};

/** Names and values that `envi` lists, in order; `environmentOf` makes them. */
export type Environment = readonly (readonly [name: string, value: string])[];

/** One client connection. */
export type ConnectionStatus = {
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** Whether the client uses TLS. */
  readonly isSecure: boolean;
  /**
   * Events that the connection waits for, as Java counts them: 1 to read, 4 to write, 5 both, 0
   * neither.
   */
  readonly interestOps: number;
  /** Number of requests without a reply. */
  readonly outstandingRequestCount: number;
  readonly packetsReceived: number;
  readonly packetsSent: number;
  /** Null while the connection has no session. */
  readonly session: ConnectionSessionStatus | null;
};

/** Status of a connection's session. */
export type ConnectionSessionStatus = {
  readonly id: Int64;
  readonly timeoutMs: number;
  /** Short name of the last request with a reply; `NA` before the first. */
  readonly lastOperation: string;
  /** Wall clock, ms since 1970. */
  readonly establishedAtMs: number;
  /**
   * xid of the last request with a reply, except pings and similar requests; null before the first.
   */
  readonly lastCxid: number | null;
  /** −1 before the first reply. */
  readonly lastZxid: Int64;
  /** Monotonic clock; 0 before the first reply. */
  readonly lastResponseAtMs: number;
  /** Latency of the requests on this connection; 0 before the first. */
  readonly lastLatencyMs: number;
  readonly minLatencyMs: number;
  readonly avgLatencyMs: number;
  readonly maxLatencyMs: number;
};

/** Content of `conf` and `dirs`. */
export type ConfStatus = {
  /** Port of the socket; the configuration can have 0. */
  readonly clientPort: number;
  /** Null without a TLS port. */
  readonly secureClientPort: number | null;
  /** Absolute, without `version-2`. */
  readonly dataDir: string;
  readonly dataDirBytes: number;
  /** Absolute, without `version-2`. */
  readonly dataLogDir: string;
  readonly dataLogDirBytes: number;
  readonly tickTimeMs: number;
  readonly maxClientCnxns: number;
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  /** Null if the operating system decides. */
  readonly listenBacklog: number | null;
  /** 0 on a standalone server, whatever its `myid`. */
  readonly serverId: number;
  /** Null on a standalone server. */
  readonly ensemble: EnsembleConfStatus | null;
};

/** Part of `conf` about the ensemble. */
export type EnsembleConfStatus = {
  readonly initLimitTicks: number;
  readonly syncLimitTicks: number;
  readonly electionPort: number;
  readonly quorumPort: number;
  readonly isObserver: boolean;
  /** Quorum configuration; null without a quorum. */
  readonly membership: string | null;
};

/** Watches on the data of znodes. As in Apache ZooKeeper, watches on children are not included. */
export type WatchStatus = {
  /** Number of connections with such a watch. */
  readonly connectionCount: number;
  readonly pathCount: number;
  readonly totalCount: number;
  /** Why the two lists must not be read, with the remedy; absent if they may. */
  readonly listProblem?: string | undefined;
  readonly bySession: Iterable<{ readonly session: Int64; readonly paths: Iterable<string> }>;
  readonly byPath: Iterable<{ readonly path: string; readonly sessions: Iterable<Int64> }>;
};

/** Members that expire at the same time. */
export type ExpiryBucket<T> = {
  /** Time of the monotonic clock, in ms. */
  readonly monotonicMs: number;
  /** Wall clock, ms since 1970. */
  readonly expiresAtMs: number;
  readonly members: readonly T[];
};
