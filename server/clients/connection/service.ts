import { restoreWaitMs } from '../../../backup/restore/restore-session.ts';
import type { Config } from '../../../config/config-type.ts';
import type { Log } from '../../../lib/log.ts';
import type { Database } from '../../../storage/database.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { ServerStats } from '../../metrics/server-stats.ts';
import type { Clock } from '../../ports.ts';
import type { ServerMode } from '../../server-mode.ts';
import type { AccessControl } from '../auth/access-control.ts';
import type { ConnectionTickets } from '../auth/connection-tickets.ts';
import type { MemoryGuard } from '../memory/memory-guard.ts';
import { ContainerManager } from '../request/container-manager.ts';
import { type PipelineOwner, RequestPipeline, type WritePath } from '../request/pipeline.ts';
import { ReadContext } from '../request/read/read-context.ts';
import { ReplyReports } from '../request/reply-reports.ts';
import type { ReplySampler } from '../request/reply-sampler.ts';
import type { Requester } from '../request/request.ts';
import type { RequestIds } from '../request/request-ids.ts';
import type { RequestObserver } from '../request/request-observer.ts';
import { SlowRequestLog } from '../request/slow-request-log.ts';
import type { GrowthLimit } from '../request/write/prepare-context.ts';
import type { ConnectionThrottle } from '../session/connection-throttle.ts';
import type { ExpiryLog } from '../session/expiry-log.ts';
import type { HandshakeParts } from '../session/handshake.ts';
import { LocalSessions } from '../session/local-sessions.ts';
import type { SessionIdentities } from '../session/session-identities.ts';
import type { Sessions } from '../session/sessions.ts';
import type { WatchManager } from '../watch/watch-manager.ts';
import { LocalSessionWrites } from '../write-path/local-session-writes.ts';
import { AdmissionControl } from './admission-control.ts';
import type { ClientConnection } from './client-connection.ts';
import type { KeeperClients } from './keeper-clients.ts';
import type { ShareScheduler } from './share-scheduler.ts';

/** Configuration and dependencies that all services of a server share. */
export type ServiceParts = {
  readonly config: Config;
  readonly database: Database;
  readonly access: AccessControl;
  readonly tickets: ConnectionTickets;
  readonly throttle: ConnectionThrottle;
  readonly expiries: ExpiryLog;
  readonly sessionIds: SessionIdentities;
  readonly requestIds: RequestIds;
  readonly growthLimit: GrowthLimit;
  /** Memory of this server; null if it is not limited. */
  readonly memory: MemoryGuard | null;
  /** Null without `clickhouse.enabled`. */
  readonly keeper: KeeperClients | null;
  readonly shares: ShareScheduler;
  readonly observer: RequestObserver;
  readonly sampler: ReplySampler;
  /** Has the watches of clients that have stayed connected since the last service. */
  readonly watches: WatchManager;
  readonly clock: Clock;
  readonly log: Log;
  readonly stats: ServerStats;
  readonly metrics: ServerMetrics;
};

/** Parts of a service that depend on the role. */
export type ServiceRole = {
  readonly mode: ServerMode;
  readonly sessions: Sessions;
  readonly writes: WritePath;
  /** Whether `writes` leads to a server that can raise the numbers of znodes. */
  readonly canRaise: boolean;
};

/**
 * Serves clients while a server has one role: sessions, watches, and the processing of requests.
 * Each role has its own service, which adopts the retained clients of the previous one.
 */
export class Service implements PipelineOwner {
  readonly mode: ServerMode;
  /** Monotonic time in ms at which this service was created. */
  readonly startedMs: number;
  readonly database: Database;
  readonly watches: WatchManager;
  readonly sessions: Sessions;
  readonly pipeline: RequestPipeline;
  readonly admission: AdmissionControl;
  readonly canRaise: boolean;
  readonly observer: RequestObserver;
  readonly #containers: ContainerManager | null;
  readonly #parts: Pick<ServiceParts, 'config' | 'clock' | 'log'>;
  #isStopped = false;

  constructor(parts: ServiceParts, role: ServiceRole) {
    const { config, database, access, clock, log, stats, metrics } = parts;
    this.mode = role.mode;
    this.canRaise = role.canRaise;
    this.observer = parts.observer;
    this.#parts = { config, clock, log };
    this.startedMs = clock.monotonicMs();
    this.database = database;
    this.sessions = role.sessions;
    this.watches = parts.watches;
    database.tree.observe(this.watches);
    const maxBufferBytes = config.juteMaxBufferBytes;
    this.pipeline = new RequestPipeline({
      database,
      writes: withLocalSessions(config, role),
      confirmsSyncs: role.mode !== 'standalone',
      read: new ReadContext(database.tree, this.watches, access, {
        maxBufferBytes,
        config,
        canRaise: role.canRaise,
        keeper: parts.keeper,
        traffic: metrics.namespaceTraffic,
        tickets: config.http === null ? null : parts.tickets,
      }),
      memory: parts.memory,
      sessionEvents: role.sessions,
      observer: parts.observer,
      owner: this,
      shares: parts.shares,
      replies: new ReplyReports(
        parts.sampler,
        new SlowRequestLog({
          config,
          syncTimes: stats.syncTimes,
          clock,
          log,
        }),
      ),
      clock,
      log,
      stats,
      metrics,
    });
    const { pipeline } = this;
    const standaloneShares = role.mode === 'standalone' ? parts.shares : null;
    this.admission = new AdmissionControl({
      config,
      database,
      standaloneShares,
      pipeline,
      clock,
      metrics,
    });
    // The server that leads deletes unused containers and TTL nodes.
    const isLeading = role.mode === 'leader' || role.mode === 'standalone';
    const { container, extendedTypesEnabled, emulate353TtlNodes } = config;
    const { maxNeverUsedMs } = container;
    const containers = {
      config: container,
      rules: { extendedTypesEnabled, emulate353TtlNodes, maxNeverUsedMs },
      tree: database.tree,
      pipeline,
      clock,
      log,
    };
    this.#containers = isLeading ? new ContainerManager(containers) : null;
  }

  /**
   * Estimates for how many more seconds no session is opened after a restore; 0 if they are. A
   * learner that has joined late overestimates it.
   */
  get restoreWaitSeconds(): number {
    const { config, clock } = this.#parts;
    const waitMs = this.mode === 'read-only' ? 0 : (restoreWaitMs(this.database, config) ?? 0);
    const leftMs = this.startedMs + waitMs - clock.monotonicMs();
    return waitMs === 0 ? 0 : Math.max(1, Math.ceil(leftMs / 1000));
  }

  start(): void {
    this.sessions.start(this.pipeline);
    this.#containers?.start();
  }

  /**
   * Continues the sessions of retained clients, and takes over their pending requests. Returns the
   * function that submits those again, to be called when this service runs.
   */
  adopt(retained: readonly ClientConnection[]): () => void {
    this.sessions.retain(retained);
    const stayed = retained.filter(({ isOpen }) => isOpen);
    for (const connection of stayed) this.admission.adopt(connection);
    const waiting = stayed.flatMap((connection) => this.pipeline.adopt(connection));
    if (stayed.length > 0) {
      const counts = { clients: stayed.length, resubmitted: waiting.length };
      this.#parts.log.info(counts, 'clients have stayed connected');
    }
    return () => {
      // A request can end the role. The next service then submits the rest.
      for (const request of waiting) if (!this.#isStopped) this.pipeline.resubmit(request);
    };
  }

  /** Starts no more transactions. Clients that are still connected get watch events. */
  stop(): void {
    this.#isStopped = true;
    this.sessions.stop();
    this.#containers?.stop();
  }

  onRequestDone(connection: Requester | null, requestBytes: number, nowMs: number): void {
    // The client's full timeout starts again with the reply, because until then it may have had
    // nothing to send.
    if (connection?.isOpen === true && connection.session !== null) {
      this.sessions.touch(connection.session, nowMs);
    }
    this.admission.onRequestDone(connection, requestBytes, nowMs);
  }
}

/**
 * Local sessions save transactions of an ensemble. As in Apache ZooKeeper, a standalone server has
 * none: its sessions own ephemeral nodes and survive its restart.
 */
export function hasLocalSessions(config: Config, mode: ServerMode): boolean {
  return config.localSessionsEnabled && mode !== 'standalone';
}

function withLocalSessions(config: Config, { mode, sessions, writes }: ServiceRole): WritePath {
  if (!hasLocalSessions(config, mode) || mode === 'read-only') return writes;
  const mayUpgrade = config.localSessionsUpgradingEnabled;
  return new LocalSessionWrites({ next: writes, mayUpgrade, sessions });
}

/** Returns the parts for the check of a client's first message. */
export function handshakeParts(parts: ServiceParts): HandshakeParts {
  const { config, database, sessionIds: ids, throttle, expiries, clock, log, metrics } = parts;
  return { config, database, ids, throttle, expiries, clock, log, metrics };
}

export function newLocalSessions(parts: ServiceParts): LocalSessions {
  const { config, sessionIds: ids, clock, expiries, metrics } = parts;
  return new LocalSessions({ tickTimeMs: config.tickTimeMs, ids, clock, expiries, metrics });
}
