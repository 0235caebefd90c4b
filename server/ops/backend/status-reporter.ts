import { isAbsolute } from 'node:path';
import type { Int64 } from 'jute-ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { ALL_CAUSES, CAUSES, type RefusalCause, refusedFor } from '../../../health/refusals.ts';
import { pathFrom } from '../../../lib/file-path.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import type { UnappliedConfig } from '../../../protocol/word-replies.ts';
import { isOutOfFiles } from '../../../storage/disk/disk-full.ts';
import { ClientConnection } from '../../clients/connection/client-connection.ts';
import type { Service } from '../../clients/connection/service.ts';
import type { SessionExpiry } from '../../clients/session/session-tracker.ts';
import type { Watcher, WatchManager } from '../../clients/watch/watch-manager.ts';
import type { WatchTable } from '../../clients/watch/watch-table.ts';
import type { Gauges } from '../../metrics/server-metrics.ts';
import type { PeerSystem } from '../../ports.ts';
import type { QuorumPeer, QuorumPeerPorts } from '../../quorum-peer.ts';
import { LeadingRole } from '../../replica/role/leader/leading-role.ts';
import type {
  ConfStatus,
  ConnectionStatus,
  EnsembleConfStatus,
  Environment,
  ExpiryBucket,
  ServerStatus,
  SnapshotStatus,
  WatchStatus,
} from '../../server-status.ts';
import { type QuotaUsage, quotaUsageOf } from '../admin/quota-usage.ts';

/** Facts that only the process can provide. */
export interface SystemFacts extends PeerSystem {
  /** Returns the number of clients whose TLS handshake is not complete. */
  tlsHandshakeCount(): number;
  openFileDescriptorCount(): number;
  /** Returns the size of the files in a `version-2` directory. Blocks the thread. */
  directoryBytes(dir: string): number;
  /** Returns the newest snapshot file in a `version-2` directory, if any. Blocks the thread. */
  newestSnapshot(dir: string): SnapshotStatus | null;
}

export type StatusPorts = Pick<QuorumPeerPorts, 'clock' | 'disk'> & {
  readonly system: SystemFacts;
  readonly environment: () => Environment;
};

/** Consoles ask each second, and the server is blocked while it measures each file. */
const USED_BYTES_MS = 10_000;

/** Default of Apache's ZooTrace: everything except expensive traces. */
export const DEFAULT_TRACE_MASK: Int64 = { hi: 0, lo: 306 };

/** Collects the status of a server, for four-letter words and gauges. */
export class StatusReporter {
  /** Null if the server runs what its configuration files say. */
  unappliedConfig: UnappliedConfig | null = null;
  /** The mask that `gtmk` shows. It has no other effect. */
  traceMask: Int64 = DEFAULT_TRACE_MASK;
  readonly #peer: QuorumPeer;
  readonly #version: string;
  readonly #ports: StatusPorts;
  readonly #directories: DirectoryFacts;

  constructor(peer: QuorumPeer, version: string, ports: StatusPorts) {
    this.#peer = peer;
    this.#version = version;
    this.#ports = ports;
    this.#directories = new DirectoryFacts(ports);
    peer.metrics.show(this.#gauges());
  }

  /** Returns the status for four-letter words. */
  status(): ServerStatus {
    return this.#statusOf(this.#peer.clients.answering);
  }

  /** Returns the status of the current role, also that of a leader that accepts no clients. */
  statusOfRole(): ServerStatus {
    return this.#statusOf(this.#peer.clients.current);
  }

  /** The causes for which this server refuses work, or would do so as the leader. */
  get refusalCauses(): readonly RefusalCause[] {
    const { clients, replica, memory, member, mode } = this.#peer;
    const shortage =
      member?.role instanceof LeadingRole ? member.role.followersRoom.shortage : null;
    const holds: Record<RefusalCause, boolean> = {
      disk: replica.diskSpace.isLow,
      memory: memory?.isLow === true,
      followerDisk: shortage === 'disk',
      followerMemory: shortage === 'memory',
      readOnly: mode === 'read-only',
      drained: clients.moves.isDraining,
      leaderServes: mode === 'leader' && clients.state === 'without clients',
      ...this.#peer.reachedLimits,
    };
    return ALL_CAUSES.filter((cause) => holds[cause]);
  }

  /** Returns the last measured size of the snapshots and logs; null if it is unknown. */
  usedBytes(): number | null {
    const dirs = new Set([this.#dataDir, this.#absolute(this.#peer.config.dataLogDir)]);
    return this.#directories.usedBytes([...dirs].map((dir) => `${dir}/version-2`));
  }

  #statusOf(service: Service | null): ServerStatus {
    const { clients, member, stats, metrics } = this.#peer;
    const environment = this.#ports.environment();
    const { traceMask } = this;
    if (service === null) {
      const position = member?.position ?? null;
      return { serving: false, loading: null, position, environment, traceMask };
    }
    const self = this;
    const { mode, pipeline, database, sessions } = service;
    return {
      serving: true,
      environment,
      traceMask,
      version: this.#version,
      mode,
      stall: this.#peer.progress.problem,
      isDraining: clients.moves.isDraining,
      get refusalCauses() {
        return self.refusalCauses;
      },
      restoreWaitSeconds: service.restoreWaitSeconds,
      unappliedConfig: this.unappliedConfig,
      member: mode === 'read-only' ? null : (member?.status ?? null),
      get quorum() {
        return mode === 'read-only' ? null : (member?.quorumStatus ?? null);
      },
      uptimeMs: this.#ports.clock.monotonicMs() - service.startedMs,
      get lastSnapshot() {
        return self.#directories.newestSnapshot(`${self.#dataDir}/version-2`);
      },
      stats,
      metrics,
      get connections() {
        return [...clients.connections].map(connectionStatus);
      },
      outstandingRequestCount: pipeline.requestCount,
      lastProcessedZxid: database.lastProcessedZxid,
      nodeCount: database.tree.nodeCount,
      get conf() {
        return self.#conf();
      },
      watches: watchStatus(service.watches, this.#peer.memory),
      get sessionExpiry() {
        return self.#expiryOf(sessions.globalPlaces);
      },
      get localSessionExpiry() {
        return self.#expiryOf(sessions.localSessions?.places ?? null);
      },
      get globalSessions() {
        return database.sessions.values();
      },
      get ephemerals() {
        return database.tree.ephemeralOwners();
      },
      get connectionExpiry() {
        return self.#buckets(clients.idleBuckets, connectionStatus);
      },
      digests: database.digestLog,
    };
  }

  #expiryOf(places: readonly SessionExpiry[] | null): readonly ExpiryBucket<Int64>[] | null {
    return places && this.#buckets(places, ({ id }) => id);
  }

  #buckets<T, Shown>(
    buckets: readonly (readonly [monotonicMs: number, members: Iterable<T>])[],
    show: (member: T) => Shown,
  ): ExpiryBucket<Shown>[] {
    const { clock } = this.#ports;
    return buckets.map(([monotonicMs, members]) => ({
      monotonicMs,
      expiresAtMs: Math.round(clock.wallMs() + monotonicMs - clock.monotonicMs()),
      members: [...members].map(show),
    }));
  }

  get #dataDir(): string {
    return this.#absolute(this.#peer.config.dataDir);
  }

  #absolute(dir: string): string {
    return isAbsolute(dir) ? dir : pathFrom(this.#ports.system.workingDirectory(), dir);
  }

  #conf(): ConfStatus {
    const { config } = this.#peer;
    const { system } = this.#ports;
    const dataDir = this.#dataDir;
    const dataLogDir = this.#absolute(config.dataLogDir);
    return {
      clientPort: system.clientPort(),
      secureClientPort: system.secureClientPort(),
      dataDir,
      dataDirBytes: this.#directories.bytesOf(`${dataDir}/version-2`),
      dataLogDir,
      dataLogDirBytes: this.#directories.bytesOf(`${dataLogDir}/version-2`),
      tickTimeMs: config.tickTimeMs,
      maxClientCnxns: config.maxClientCnxns,
      minSessionTimeoutMs: config.minSessionTimeoutMs,
      maxSessionTimeoutMs: config.maxSessionTimeoutMs,
      listenBacklog: config.listenBacklog,
      serverId: config.ensemble === null ? 0 : (config.serverId ?? 0),
      ensemble: this.#ensemble(),
    };
  }

  #ensemble(): EnsembleConfStatus | null {
    const { config, clients, member } = this.#peer;
    const { ensemble, serverId } = config;
    if (ensemble === null || serverId === null || member === null) return null;
    const members = member.membership.committed;
    const own = members.servers.get(toServerId(serverId));
    const address = own?.addresses[0];
    return {
      initLimitTicks: ensemble.initLimitTicks,
      syncLimitTicks: ensemble.syncLimitTicks,
      electionPort: address?.electionPort ?? 0,
      quorumPort: address?.port ?? 0,
      isObserver: own?.role === 'observer',
      membership: clients.answering?.mode === 'read-only' ? null : members.text,
    };
  }

  #gauges(): Gauges {
    const { clients, replica, progress, shared, stats } = this.#peer;
    const { clock, system } = this.#ports;
    const diskSpace = replica.diskSpace.monitor;
    const tree = () => replica.database.tree;
    const quotas = (kind: keyof QuotaUsage) => () =>
      [...quotaUsageOf(tree())[kind]].map(([key, value]) => [{ key }, value] as const);
    return {
      avg_latency: () => stats.latencyMs.average,
      max_latency: () => Math.floor(stats.latencyMs.max),
      min_latency: () => Math.floor(stats.latencyMs.min),
      packets_received: () => stats.packetsReceived,
      packets_sent: () => stats.packetsSent,
      num_alive_connections: () => clients.connections.size,
      outstanding_requests: () => clients.answering?.pipeline.requestCount ?? 0,
      // As in Apache's server, this is the uptime of the current role.
      uptime: () =>
        clients.answering ? Math.floor(clock.monotonicMs() - clients.answering.startedMs) : 0,
      znode_count: () => tree().nodeCount,
      watch_count: () => clients.answering?.watches.watchCount ?? 0,
      ephemerals_count: () => tree().ephemeralCount,
      approximate_data_size: () => tree().approximateDataSize,
      global_sessions: () => clients.answering?.sessions.globalCount ?? 0,
      local_sessions: () => clients.answering?.sessions.localSessions?.count ?? 0,
      open_file_descriptor_count: () => system.openFileDescriptorCount(),
      max_file_descriptor_count: () => system.maxFileDescriptorCount(),
      connection_drop_probability: () => shared.throttle.dropProbability,
      last_client_response_size: () => stats.clientResponse.lastBytes,
      max_client_response_size: () => stats.clientResponse.maxBytes,
      min_client_response_size: () => stats.clientResponse.minBytes,
      outstanding_tls_handshake: () => system.tlsHandshakeCount(),
      auth_failed_count: () => stats.authFailedCount,
      non_mtls_remote_conn_count: () => stats.nonMtlsRemoteConnectionCount,
      non_mtls_local_conn_count: () => stats.nonMtlsLocalConnectionCount,
      txn_log_held_time_ms: () => Math.floor(progress.heldMs),
      disk_free_bytes: () => diskSpace.tightest?.freeBytes ?? -1,
      disk_low_water_bytes: () => diskSpace.tightest?.lowWaterBytes ?? -1,
      okapi_refusing: () => {
        const causes = this.refusalCauses.filter((it) => refusedFor(it, clients.mode) !== null);
        return ALL_CAUSES.filter((cause) => CAUSES[cause].refuses !== null).map((cause) => [
          { refuses: `${CAUSES[cause].refuses}`, cause },
          Number(causes.includes(cause)),
        ]);
      },
      long_data_count: () => tree().largeNodeCounts.data,
      long_child_list_count: () => tree().largeNodeCounts.lists,
      quota_count_limit_per_namespace: quotas('countLimits'),
      quota_bytes_limit_per_namespace: quotas('bytesLimits'),
      quota_count_usage_per_namespace: quotas('countUsage'),
      quota_bytes_usage_per_namespace: quotas('bytesUsage'),
    };
  }
}

/** Heap that listing a watch takes. The watch itself is outside the heap, and much smaller. */
const LISTED_WATCH_BYTES = 512;

function watchStatus(watches: WatchManager, memory: QuorumPeer['memory']): WatchStatus {
  const table: WatchTable<Watcher> = watches.data;
  return {
    connectionCount: table.watcherCount,
    pathCount: table.pathCount,
    totalCount: table.watchCount,
    get listProblem() {
      const need = { heapBytes: table.watchCount * LISTED_WATCH_BYTES, bufferBytes: 0 };
      if (memory?.hasSpaceFor(need) !== false) return undefined;
      return `cannot list ${table.watchCount} watches: the heap has too little space; use wchs or okapi clients, or raise --max-old-space-size`;
    },
    get bySession() {
      return [...table.watchersWithPaths()].map(([watcher, paths]) => ({
        session: sessionOf(watcher),
        paths,
      }));
    },
    get byPath() {
      return [...table.pathsWithWatchers()].map(([path, watchers]) => ({
        path,
        sessions: watchers.map(sessionOf),
      }));
    },
  };
}

/** Every watcher of a server is one of its connections. */
function sessionOf(watcher: Watcher): Int64 {
  const session = watcher instanceof ClientConnection ? watcher.session : null;
  return session?.id ?? INT64_ZERO;
}

/** Bits of Java's selection keys. */
const OP_READ = 1;
const OP_WRITE = 4;

function connectionStatus(connection: ClientConnection): ConnectionStatus {
  const { transport, stats, session } = connection;
  const reads = connection.input.isPaused ? 0 : OP_READ;
  const writes = connection.replies.output.unsentBytes > 0 ? OP_WRITE : 0;
  return {
    remoteAddress: transport.remoteAddress,
    remotePort: transport.remotePort,
    isSecure: transport.tls !== undefined,
    interestOps: reads | writes,
    outstandingRequestCount: connection.queue.outstandingCount,
    packetsReceived: stats.packetsReceived,
    packetsSent: stats.packetsSent,
    session: session && {
      id: session.id,
      timeoutMs: session.timeoutMs,
      lastOperation: stats.lastOperation,
      establishedAtMs: stats.establishedAtMs,
      lastCxid: stats.lastCxid,
      lastZxid: stats.lastZxid,
      lastResponseAtMs: stats.lastResponseAtMs,
      lastLatencyMs: stats.lastLatencyMs,
      minLatencyMs: stats.minLatencyMs,
      avgLatencyMs: stats.avgLatencyMs,
      maxLatencyMs: stats.maxLatencyMs,
    },
  };
}

/**
 * What status commands show of the data directories. While a disk operation is late, these are the
 * last known values: a server that blocks on its disk could not report it.
 */
class DirectoryFacts {
  readonly #ports: StatusPorts;
  readonly #bytes = new Map<string, number>();
  #snapshot: SnapshotStatus | null = null;
  #usedBytes: number | null = null;
  #nextUsedMs = 0;

  constructor(ports: StatusPorts) {
    this.#ports = ports;
  }

  bytesOf(dir: string): number {
    if (this.#mayRead) this.#bytes.set(dir, this.#ports.system.directoryBytes(dir));
    return this.#bytes.get(dir) ?? 0;
  }

  newestSnapshot(dir: string): SnapshotStatus | null {
    if (this.#mayRead) this.#snapshot = this.#ports.system.newestSnapshot(dir);
    return this.#snapshot;
  }

  /** Returns the last measured size of directories; null if they could not be listed yet. */
  usedBytes(dirs: readonly string[]): number | null {
    const { clock, disk } = this.#ports;
    if (this.#usedBytes === null) {
      this.#measure(dirs);
    } else if (clock.monotonicMs() >= this.#nextUsedMs) {
      this.#nextUsedMs = Infinity;
      // Polling would hit the moment before a stall is noticed, so the disk must answer first.
      void Promise.allSettled(dirs.map((dir) => disk.space(dir))).then(() => this.#measure(dirs));
    }
    return this.#usedBytes;
  }

  #measure(dirs: readonly string[]): void {
    this.#nextUsedMs = this.#ports.clock.monotonicMs() + USED_BYTES_MS;
    if (!this.#mayRead) return;
    try {
      this.#usedBytes = dirs.reduce((sum, dir) => sum + this.bytesOf(dir), 0);
    } catch (error) {
      if (!isOutOfFiles(error as Error)) throw error;
    }
  }

  get #mayRead(): boolean {
    return this.#ports.disk.slowest === null;
  }
}
