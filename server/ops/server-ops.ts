import type { Int64 } from 'jute-ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { INT64_ZERO } from '../../protocol/int64.ts';
import { dataDirectories } from '../../storage/files/data-directories.ts';
import { ROOT_SLOT } from '../../storage/tree/memory/znode-store.ts';
import { RequestObservers } from '../clients/request/request-observer.ts';
import type { QuorumPeer, QuorumPeerOptions, QuorumPeerPorts } from '../quorum-peer.ts';
import type { ServerMode } from '../server-mode.ts';
import { LargeNodeLog } from './admin/large-node-log.ts';
import type { AuditOutput } from './audit/audit-event.ts';
import { AuditLog } from './audit/audit-log.ts';
import type { ConsoleParts } from './backend/console-parts.ts';
import { ServerBackups } from './backend/server-backups.ts';
import { ServerCommands } from './backend/server-commands.ts';
import { ServerHistory } from './backend/server-history.ts';
import { ServerTransfers } from './backend/server-transfers.ts';
import { ServerTree } from './backend/server-tree.ts';
import { type StatusPorts, StatusReporter } from './backend/status-reporter.ts';
import { Blame } from './blame/blame.ts';
import type { Users } from './http/caller-access.ts';
import type { HttpBackend } from './http/http-backend.ts';
import { ReadyDelay, readinessOf } from './http/readiness.ts';
import { RecentTraffic } from './http/recent-traffic.ts';
import { BackupFamilies } from './prometheus/backup-families.ts';
import { showOkapiGauges } from './prometheus/okapi-gauges.ts';
import { type ProcessMetrics, PrometheusExposition } from './prometheus/prometheus.ts';

export type ServerOpsOptions = Pick<QuorumPeerOptions, 'start'> & {
  /** Version in the output of `srvr`. */
  readonly version: string;
};

export type ServerOpsPorts = QuorumPeerPorts &
  StatusPorts & {
    /** Metrics of the process; absent in tests and simulations. */
    readonly processMetrics?: ProcessMetrics;
    /** Destination of the audit log, and the user of this process; null if it is disabled. */
    readonly audit: { readonly output: AuditOutput; readonly serverUser: string } | null;
    /** Called when `QuorumPeer.mode` has changed. */
    readonly onMode?: (mode: ServerMode | null) => void;
  };

/** An empty ACL would grant every permission. */
const NO_ACCESS: readonly ACL[] = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }];

/**
 * The operator's surface of one server: status, actions, metrics, audit, blame and backups. It is
 * built on top of the server, which knows it only by its `PeerHooks`.
 */
export class ServerOps {
  /** Reports who has to do with a znode, and who is busiest. */
  readonly blame: Blame;
  readonly backups: ServerBackups;
  readonly reporter: StatusReporter;
  readonly #peer: QuorumPeer;
  readonly #ports: ServerOpsPorts;
  readonly #commands: ServerCommands;
  readonly #prometheus: PrometheusExposition;
  readonly #traffic = new RecentTraffic();
  readonly #readyDelay: ReadyDelay;

  constructor(peer: QuorumPeer, { version, start }: ServerOpsOptions, ports: ServerOpsPorts) {
    this.#peer = peer;
    this.#ports = ports;
    const { config, replica, clients, member, memory: guard, metrics } = peer;
    const { access } = peer.shared;
    const { clock, log, random } = ports;
    const audit = ports.audit?.output ?? null;
    // Blame never writes, so its tree needs no connection.
    const readParts = { config, clients, access, clock, accept: () => undefined };
    const ids = [{ scheme: 'super', id: '' }];
    const tree = new ServerTree(readParts, { address: '', ids, znodeAccess: 'acls' });
    this.blame = new Blame(peer, tree);
    this.backups = new ServerBackups({ ...ports, config, replica, clients, member, audit });
    this.#readyDelay = new ReadyDelay(config.readyDelayMs, clock);
    this.#prometheus = this.#makeExposition(version, start.checkpoint?.zxid ?? INT64_ZERO);
    this.reporter = new StatusReporter(peer, version, ports);
    const standalone = member === null ? peer.restorable : null;
    this.#commands = new ServerCommands(peer, {
      reporter: this.reporter,
      users: this.#users,
      transfers: new ServerTransfers({ ...ports, config, replica, guard, standalone, metrics }),
      audit,
      clock,
      log,
      random,
    });
    const largeNodes = new LargeNodeLog(peer, ports);
    const excludedSetData = config.audit?.excludedSetData;
    const auditLogs = ports.audit
      ? [new AuditLog({ ...ports.audit, excludedSetData, access })]
      : [];
    peer.attach({
      observer: new RequestObservers([this.blame, ...auditLogs]),
      sampler: this.blame,
      render: (word, argument) => this.#commands.executeWord(word, argument),
      onMode: (mode) => {
        this.#readyDelay.onMode(mode, replica);
        ports.onMode?.(mode);
      },
      onStart: () => largeNodes.start(),
      onStop: () => largeNodes.stop(),
    });
  }

  /** What HTTP requests need from this server. */
  get http(): HttpBackend {
    const peer = this.#peer;
    const { clients, progress, replica } = peer;
    return {
      readiness: () =>
        readinessOf({
          isStopping: peer.isStopping,
          isDraining: clients.moves.isDraining,
          mode: peer.mode,
          refusalCauses: this.reporter.refusalCauses,
          acceptsClients: clients.serving,
          memberProblem: peer.member?.joining.readinessProblem ?? null,
          diskProblem: progress.logProblem,
          commitProblem: progress.commitProblem,
          delayMs: this.#readyDelay.remainingMs,
          restoreWaitSeconds: clients.current?.restoreWaitSeconds,
        }),
      metrics: this.#prometheus,
      insecureAdminCount: peer.metrics.insecure_admin_count,
      commands: this.#commands,
      vitals: {
        word: (word) => this.#commands.executeWord(word, undefined),
        wallMs: () => this.#ports.clock.wallMs(),
        loaded: {
          traffic: this.#traffic,
          usedBytes: () => this.reporter.usedBytes(),
          resources: () => ({
            freeBytes: replica.diskSpace.monitor.tightest?.freeBytes ?? null,
            isDiskLow: replica.diskSpace.isLow,
            isMemoryLow: peer.memory?.isLow === true,
          }),
        },
      },
      blame: this.blame,
      backups: this.backups,
      authorization: this.#users,
      api: new ServerHistory({ ...peer.shared, replica, clients }),
    };
  }

  /** What the routes of the console need from this server. */
  get consoleParts(): ConsoleParts {
    const { shared, config, replica, clients } = this.#peer;
    return { ...shared, config, replica, clients, accept: (it) => this.#peer.accept(it) };
  }

  /** Records the traffic since the previous call, for the plots of the console. */
  sampleTraffic(): void {
    const { count, sum } = this.#peer.stats.latencyMs;
    this.#traffic.sample(this.#ports.clock.wallMs(), {
      requestCount: count,
      latencyCount: count,
      latencySumMs: sum,
      connections: this.#peer.clients.connections.size,
    });
  }

  get #users(): Users {
    const { replica, shared } = this.#peer;
    // The ACL of a placeholder would admit everybody.
    const rootAcl = (): readonly ACL[] =>
      replica.hasDatabase ? replica.database.tree.acl(ROOT_SLOT) : NO_ACCESS;
    return { access: shared.access, rootAcl };
  }

  #makeExposition(version: string, startedFrom: Int64): PrometheusExposition {
    const { clock, checkpoints, processMetrics } = this.#ports;
    const { config, metrics, replica, progress, member, clients, memory } = this.#peer;
    const nowMs = (): number => clock.monotonicMs();
    processMetrics?.onPause((ms) => metrics.jvm_pause_time_ms.add(ms));
    showOkapiGauges(metrics, {
      version,
      progress,
      declared: () =>
        member?.declared ? { size: member.declared.size, waitsFor: member.joining.waitsFor } : null,
      repair: member?.repair,
      nowMs,
      wallMs: () => clock.wallMs(),
      mode: () => clients.answering?.mode ?? null,
      disk: () => {
        const level = replica.diskSpace.monitor.tightest;
        return level === null ? null : { ...level, availableBytes: level.freeBytes };
      },
      memory: () => memory?.tightest ?? null,
      connections: () => clients.connections,
      lastZxid: () => replica.database.lastProcessedZxid,
      startedFrom: checkpoints === null ? null : startedFrom,
      maxBufferBytes: config.juteMaxBufferBytes,
      ticketRemainingMs: () => this.#ports.peerKerberos?.remainingMs ?? null,
      childListBytes: (atMs) => replica.database.tree.longestListBytes(atMs),
    });
    const backups = new BackupFamilies(dataDirectories(config).snapDir, this.#ports);
    const stored = () => backups.read();
    return new PrometheusExposition({ metrics, nowMs, stored, processMetrics });
  }
}
