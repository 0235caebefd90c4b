import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import type { ConfigFiles } from '../config/config-files.ts';
import type { Config } from '../config/config-type.ts';
import type { Network } from '../election/ports.ts';
import { hostsOfMembers } from '../election/sasl/peer-authorization.ts';
import { SaslNetwork } from '../election/sasl/sasl-network.ts';
import { type PeerKerberos, type PeerPort, saslPeersOf } from '../election/sasl/sasl-peers.ts';
import { toServerId } from '../election/server-id.ts';
import { listeningPort } from '../health/member-report.ts';
import { settledInTime } from '../lib/settled-in-time.ts';
import type { ACL } from '../protocol/generated/data.ts';
import { INT64_ZERO, int64Key } from '../protocol/int64.ts';
import type { WatchedDisk } from '../storage/disk/watched-disk.ts';
import { dataDirectories } from '../storage/files/data-directories.ts';
import type { DataTreeOptions } from '../storage/tree/data-tree.ts';
import { SlabPool } from '../storage/tree/memory/slab-pool.ts';
import { ROOT_SLOT } from '../storage/tree/memory/znode-store.ts';
import { LargeNodeLog } from './admin/large-node-log.ts';
import { limitedLog } from './admin/limited-log.ts';
import type { Environment } from './admin/server-status.ts';
import type { AuditOutput } from './audit/audit-event.ts';
import { AuditLog } from './audit/audit-log.ts';
import { AccessControl } from './auth/access-control.ts';
import { ConnectionTickets } from './auth/connection-tickets.ts';
import { authenticationProviders } from './auth/providers.ts';
import type { SaslCredentials } from './auth/sasl-exchanges.ts';
import { Blame } from './blame/blame.ts';
import { ClientPort } from './connection/client-port.ts';
import type { ClientService } from './connection/client-service.ts';
import type { ServiceParts } from './connection/service.ts';
import type { HttpBackend } from './http/http-backend.ts';
import { ReadyDelay, readinessOf } from './http/readiness.ts';
import type { Users } from './http/users.ts';
import type { ConsoleParts } from './management/console-parts.ts';
import { type ReportedMember, reportMember } from './management/report-member.ts';
import { ServerBackups } from './management/server-backups.ts';
import { ServerCommands } from './management/server-commands.ts';
import { ServerHistory } from './management/server-history.ts';
import { type RestorableServer, ServerTransfers } from './management/server-transfers.ts';
import { StatusReporter, type SystemFacts } from './management/status-reporter.ts';
import { MemoryGuard, type TreeMemory } from './memory/memory-guard.ts';
import type { MemorySource } from './memory/memory-levels.ts';
import { BackupFamilies } from './metrics/backup-families.ts';
import type { MetricFamily } from './metrics/metric-family.ts';
import { OkapiFamilies } from './metrics/okapi-families.ts';
import type { ProcessMetrics } from './metrics/process-metrics.ts';
import { PrometheusExposition } from './metrics/prometheus.ts';
import { RecentTraffic } from './metrics/recent-traffic.ts';
import { ServerMetrics } from './metrics/server-metrics.ts';
import { ServerStats } from './metrics/server-stats.ts';
import type { Transport, TransportHandler, TreeReaders } from './ports.ts';
import type { CommitRecorder } from './replica/commit-recorder.ts';
import { Epochs, type OpenedEpochs } from './replica/epochs.ts';
import { ProgressWatchdog, progressOptionsOf } from './replica/progress-watchdog.ts';
import type { Repair } from './replica/repair.ts';
import type { ReplicaPorts, ReplicaStart } from './replica/replica-ports.ts';
import { ReplicaStore } from './replica/replica-store.ts';
import { ShutdownDeadline } from './replica/shutdown-deadline.ts';
import type { WitnessPosition } from './replica/witness-position.ts';
import { RequestIds } from './request/request-ids.ts';
import { RequestObservers } from './request/request-observers.ts';
import { CombinedGrowthLimits } from './request/write/combined-growth-limits.ts';
import type { AskWord } from './role/joining/ask-voter.ts';
import { StandAlone } from './role/leader/stand-alone.ts';
import { Member } from './role/member.ts';
import { MemberDirectory } from './role/member-directory.ts';
import type { MemberHost } from './role/member-host.ts';
import type { Revocations } from './role/revocations.ts';
import type { SecretStore } from './secrets/secret-store.ts';
import type { ServerMode } from './server-mode.ts';
import { ConnectionThrottle } from './session/connection-throttle.ts';
import { SessionIdentities } from './session/session-identities.ts';
import { WatchManager } from './watch/watch-manager.ts';
import { watchMetricsOf } from './watch/watch-metrics.ts';

export type QuorumPeerPorts = Omit<ReplicaPorts, 'memory' | 'stats' | 'metrics' | 'onFatal'> & {
  readonly disk: WatchedDisk;
  /** Returns an unpredictable text, never the same twice. */
  readonly newNonce: () => string;
  /** Passwords and keys, as their files change; absent if those of the start apply. */
  readonly saslCredentials?: SaslCredentials | null;
  /** Connections to the other servers; null for a standalone server. */
  readonly network: Network | null;
  /** Asks other servers on their client ports; absent if there are none. */
  readonly askWord?: AskWord;
  /** Reads `declaredSize`, or rejects with reason and remedy. Absent without that key. */
  readonly readDeclaredSize?: () => Promise<number>;
  /** Absent or null unless the members of the ensemble use Kerberos. */
  readonly peerKerberos?: PeerKerberos | null;
  /** Provides the memory limits; null if the tree may grow without a limit. */
  readonly memory: MemorySource | null;
  /** Provides facts about the process and its machine, for four-letter words. */
  readonly system: SystemFacts;
  /** Returns the metrics of certificates and revocation lists; absent if there are none. */
  readonly tlsFamilies?: () => readonly MetricFamily[];
  /** The revocation lists in use; absent if there are no files. */
  readonly revocations?: Pick<Revocations, 'values' | 'onChange'>;
  /** Threads that answer reads; absent if only the main thread does. */
  readonly readers?: TreeReaders;
  /** Metrics of the process; absent in tests and simulations. */
  readonly processMetrics?: ProcessMetrics;
  readonly environment: () => Environment;
  /** Destination of the audit log, and the user of this process; null if it is disabled. */
  readonly audit: { readonly output: AuditOutput; readonly serverUser: string } | null;
  /** Called once, when the server cannot continue without breaking its guarantees. */
  readonly onFatal: (error: Error, what: string) => void;
  readonly onClientAddress?: MemberHost['moveClientPort'];
  /** Called when `QuorumPeer.mode` has changed. */
  readonly onMode?: (mode: ServerMode | null) => void;
};

export type QuorumPeerOptions = {
  readonly config: Config;
  /** Version in the output of `srvr`. */
  readonly version: string;
  /** Result of recovery, and the options with which it created the tree. */
  readonly start: ReplicaStart;
  readonly tree: DataTreeOptions;
  /** Epochs of a member of an ensemble; see `openEpochs`. */
  readonly epochs: OpenedEpochs;
  /** What the start of a member has found; absent for a standalone server. */
  readonly repair?: Repair;
  /** The commit record of a standalone server. That of a member is part of its `Epochs`. */
  readonly standaloneCommits?: CommitRecorder | undefined;
  /** Position of a witness; null for a server with data. */
  readonly position: WitnessPosition | null;
  /** Files of a member whose ensemble can be changed while it runs; else null. */
  readonly configFiles: ConfigFiles | null;
  readonly secrets: SecretStore;
};

/**
 * Server id in the session ids of a standalone server. As in Apache's server, it does not depend on
 * myid.
 */
const STANDALONE_SERVER_ID = 1;

/** An empty ACL would grant every permission. */
const NO_ACCESS: readonly ACL[] = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }];

/** Time that a stop waits for replies to the requests of clients. */
const DRAIN_LIMIT_MS = 2000;
/** Part of it in which a member waits for a moment when a client has no pending request. */
const BUSY_CLIENTS_MS = 500;
/** Time that a standalone server spends on a checkpoint before it disconnects its clients. */
const CHECKPOINT_LIMIT_MS = 1000;
/** Time that a stop waits for the commit record, which is written without a sync. */
const MARK_LIMIT_MS = 200;

/**
 * One server with its history, its clients, and its role. A standalone server has one role from
 * start to stop. A member of an ensemble has one role after the other, and serves no clients in
 * between.
 */
export class QuorumPeer {
  /** Reports who has to do with a znode, and who is busiest. */
  readonly blame: Blame;
  readonly metrics: ServerMetrics = new ServerMetrics();
  readonly stats: ServerStats = new ServerStats(this.metrics);
  readonly replica: ReplicaStore;
  readonly progress: ProgressWatchdog;
  readonly backups: ServerBackups;
  readonly requestIds: RequestIds;
  readonly secrets: SecretStore;
  /** Null for a standalone server. */
  readonly member: Member | null;
  /** What this server has acknowledged as a witness; null for a server with data. */
  readonly position: WitnessPosition | null;
  readonly #options: Omit<QuorumPeerOptions, 'start'>;
  readonly #ports: QuorumPeerPorts;
  readonly #memory: MemoryGuard | null;
  readonly #access: AccessControl;
  readonly #clientPort: ClientPort;
  readonly #clients: ClientService;
  /** Parts that all services share. */
  readonly #shared: Omit<ServiceParts, 'database' | 'watches'>;
  readonly #commands: ServerCommands;
  readonly #prometheus: PrometheusExposition;
  readonly #reporter: StatusReporter;
  readonly #traffic = new RecentTraffic();
  /** Memory of removed watches. It outlives a service, because clients restore their watches. */
  readonly #watchSlabs = new SlabPool();
  readonly #largeNodes: LargeNodeLog;
  readonly #readyDelay: ReadyDelay;
  #isStopped = false;
  #isStopAnnounced = false;

  constructor(options: QuorumPeerOptions, ports: QuorumPeerPorts) {
    // `start` is not kept: it refers to the first database, whose memory must be free when a
    // leader's database replaces it.
    const { start, ...others } = options;
    this.#options = others;
    this.position = options.position;
    this.secrets = options.secrets;
    this.#ports = ports;
    const { config } = options;
    const { clock, log, random, system, environment } = ports;
    const { metrics, stats } = this;
    this.replica = new ReplicaStore(config, options.tree, start, {
      ...ports,
      metrics,
      stats,
      onFatal: (error) => this.#fatal(error, 'cannot write the transaction log'),
    });
    this.replica.live.commitRecorder = options.standaloneCommits ?? null;
    this.progress = new ProgressWatchdog(progressOptionsOf(config), {
      ...ports,
      logPausedMs: () => (this.position ?? this.replica).pausedMs,
      waitsAfter: () => (this.member?.state === 'established' ? this.replica.waitsAfter : null),
      onStep: () => this.member?.checkDisk(),
      onFatal: (error) => this.#fatal(error, 'cannot sync a data directory'),
    });
    this.#memory = this.#makeMemoryGuard();
    // For what clients can cause.
    const clientLog = limitedLog(log, clock);
    const providers = authenticationProviders(config, metrics);
    this.#access = new AccessControl({ skipAcl: config.skipAcl }, providers);
    const { audit } = ports;
    const excludedSetData = config.audit?.excludedSetData;
    this.blame = new Blame({
      access: this.#access,
      clock,
      tree: () => this.replica.database.tree,
      isGlobal: (session) => this.replica.database.sessions.has(int64Key(session)),
      connections: () => this.#clients.connections,
      service: () => this.#clients.current,
      serverId: config.ensemble === null ? null : config.serverId,
      authors: config.recordsAuthors && this.replica.isLogging ? this.replica.authors : null,
    });
    const throttle = new ConnectionThrottle(config.connectionThrottle, clock.monotonicMs(), random);
    const markOfSessions = config.ensemble === null ? STANDALONE_SERVER_ID : (config.serverId ?? 0);
    this.requestIds = new RequestIds(markOfSessions, clock.wallMs());
    this.#readyDelay = new ReadyDelay(config.readyDelayMs, clock);
    const onMode = (mode: ServerMode | null): void => {
      this.#readyDelay.onMode(mode, this.replica);
      ports.onMode?.(mode);
    };
    this.#clientPort = new ClientPort({
      config,
      access: this.#access,
      clock,
      log: clientLog,
      stats,
      metrics,
      readers: ports.readers ?? null,
      memory: ports.memory,
      newNonce: ports.newNonce,
      saslCredentials: ports.saslCredentials ?? null,
      render: (word, argument) => this.#commands.executeWord(word, argument),
      server: { isStopping: () => this.#isStopped, onMode },
      openFileLimit: system.maxFileDescriptorCount(),
    });
    this.#clients = this.#clientPort.clients;
    this.replica.live.subscribe(this.#clients);
    this.#shared = {
      config,
      access: this.#access,
      tickets: new ConnectionTickets(ports.newNonce),
      throttle,
      sessionIds: new SessionIdentities({
        serverId: markOfSessions,
        wallMs: clock.wallMs(),
        keepsApachePasswords: config.keepsApachePasswords,
        secrets: options.secrets,
      }),
      requestIds: this.requestIds,
      growthLimit: new CombinedGrowthLimits([
        this.replica.diskSpace,
        ...(this.#memory === null ? [] : [this.#memory]),
      ]),
      memory: this.#memory,
      keeper: this.#clients.keeper,
      observer: new RequestObservers([
        this.blame,
        ...(audit === null
          ? []
          : [new AuditLog({ ...audit, excludedSetData, access: this.#access })]),
      ]),
      sampler: this.blame,
      clock,
      log: clientLog,
      stats,
      metrics,
    };
    const reported = this.#makeMember();
    this.member = reported?.member ?? null;
    this.backups = new ServerBackups({
      ...ports,
      config,
      replica: this.replica,
      clients: this.#clients,
      epochs: reported?.epochs ?? null,
      audit: audit?.output ?? null,
    });
    this.#largeNodes = new LargeNodeLog({
      tree: () => this.replica.database.tree,
      maxReplyBytes: config.juteMaxBufferBytes,
      clock,
      log,
    });
    this.#prometheus = this.#makeExposition(start.checkpoint?.zxid ?? INT64_ZERO);
    const reporter = new StatusReporter({
      config,
      version: options.version,
      replica: this.replica,
      progress: this.progress,
      disk: ports.disk,
      member: this.member,
      throttle,
      clients: this.#clients,
      memory: this.#memory,
      clock,
      stats,
      metrics,
      system,
      environment,
    });
    this.#reporter = reporter;
    const { member } = this;
    this.#commands = new ServerCommands({
      config,
      reporter,
      stats,
      clients: this.#clients,
      users: this.#users,
      secrets: options.secrets,
      member,
      memberReport: () => (reported === null ? null : reportMember(reported, this.#clients)),
      audit: audit?.output ?? null,
      clock,
      log,
      random,
      transfers: new ServerTransfers({
        ...ports,
        config,
        replica: this.replica,
        guard: this.#memory,
        standalone: member === null ? this.#restorable() : null,
        metrics,
      }),
    });
  }

  /** Current mode of the server; null while there is no leader. */
  get mode(): ServerMode | null {
    return this.#clients.mode;
  }

  /** What HTTP requests need from this server. */
  get http(): HttpBackend {
    return {
      readiness: () =>
        readinessOf({
          isStopping: this.#isStopAnnounced || this.#isStopped,
          isDraining: this.#clients.moves.isDraining,
          mode: this.mode,
          acceptsClients: this.#clients.serving,
          memberProblem: this.member?.joining.readinessProblem ?? null,
          diskProblem: this.progress.logProblem,
          commitProblem: this.progress.commitProblem,
          delayMs: this.#readyDelay.remainingMs,
          restoreWaitSeconds: this.#clients.current?.restoreWaitSeconds,
        }),
      metrics: this.#prometheus,
      insecureAdminCount: this.metrics.insecureAdminCount,
      commands: this.#commands,
      vitals: {
        word: (word) => this.#commands.executeWord(word, undefined),
        wallMs: () => this.#ports.clock.wallMs(),
        loaded: {
          traffic: this.#traffic,
          usedBytes: () => this.#reporter.usedBytes(),
          resources: () => {
            const disk = this.replica.diskSpace.monitor.tightest;
            return {
              freeBytes: disk?.freeBytes ?? null,
              isDiskLow: disk !== null && disk.freeBytes < disk.lowWaterBytes,
              isMemoryLow: this.#memory?.isLow === true,
            };
          },
        },
      },
      blame: this.blame,
      backups: this.backups,
      authorization: this.#users,
      api: new ServerHistory({ ...this.#shared, replica: this.replica, clients: this.#clients }),
    };
  }

  /** What the routes of the console need from this server. */
  get consoleParts(): ConsoleParts {
    return {
      ...this.#shared,
      config: this.#options.config,
      replica: this.replica,
      clients: this.#clients,
      audit: this.#ports.audit?.output ?? null,
      http: this.http,
      accept: (transport) => this.accept(transport),
    };
  }

  get #users(): Users {
    const { replica } = this;
    // The ACL of a placeholder would admit everybody.
    const rootAcl = (): readonly ACL[] =>
      replica.hasDatabase ? replica.database.tree.acl(ROOT_SLOT) : NO_ACCESS;
    return { access: this.#access, rootAcl };
  }

  /** Starts the server. It serves clients at once, or when there is a leader. */
  start(): void {
    this.#clients.start();
    if (this.member === null) this.#serveAlone();
    this.replica.start();
    this.progress.start();
    this.#memory?.start();
    this.#largeNodes.start();
    this.#ports.peerKerberos?.onTicketsBack(() => this.member?.reconnect());
    this.#ports.revocations?.onChange(() => this.member?.role?.onSettingsChanged());
    this.#announceMembers();
    this.member?.start();
  }

  /** Records the traffic since the previous call, for the plots of the console. */
  sampleTraffic(): void {
    const { count, sum } = this.stats.latencyMs;
    this.#traffic.sample(this.#ports.clock.wallMs(), {
      requestCount: count,
      latencyCount: count,
      latencySumMs: sum,
      connections: this.#clients.connections.size,
    });
  }

  /** Returns the handler for a new client connection; undefined if the connection was rejected. */
  accept(transport: Transport): TransportHandler | undefined {
    return this.#clientPort.accept(transport);
  }

  /** Runs `step`, and accepts sessions only from this process until it has succeeded. */
  async reserveFor(step: () => Promise<void>): Promise<void> {
    this.#clients.isReserved = true;
    await step();
    this.#clients.isReserved = false;
  }

  /** Resolves when this server may stop. One that is no longer declared is removed first. */
  async leave(): Promise<void> {
    this.announceStop();
    await this.member?.declared?.leave();
  }

  /** Makes `/readyz` report that this server will stop. It still serves clients. */
  announceStop(): void {
    this.#isStopAnnounced = true;
  }

  /**
   * Writes a checkpoint while this server still serves its clients. Those of a standalone server
   * have no other one, and should wait only for what must be done without them.
   */
  async prepareStop(): Promise<void> {
    if (this.member !== null) return;
    await settledInTime(this.replica.prepareStop(), CHECKPOINT_LIMIT_MS, this.#ports.clock);
  }

  /**
   * Makes another server lead if this one does, moves the clients to the others, and closes the
   * server. Requests that have arrived get replies, and sessions remain in the log.
   */
  async stop(
    limit: ShutdownDeadline = new ShutdownDeadline(Infinity, this.#ports.clock),
  ): Promise<void> {
    if (this.#isStopped) return;
    this.#isStopped = true;
    limit.waitingFor = 'the next leader';
    if (this.member !== null) await this.member.handOvers.retire();
    limit.waitingFor = 'the requests of clients';
    const busyClientsMs = this.member === null ? 0 : BUSY_CLIENTS_MS;
    if (this.#clients.serving) await this.#clients.moves.stop(busyClientsMs, DRAIN_LIMIT_MS);
    this.#clients.stop();
    this.progress.stop();
    this.member?.stop();
    this.#ports.peerKerberos?.close();
    this.#memory?.stop();
    this.#largeNodes.stop();
    this.secrets.stop();
    limit.waitingFor = 'the disk of the witness';
    await this.position?.close();
    const records = this.member?.epochs ?? this.#options.standaloneCommits;
    if (records !== undefined) {
      const marked = Promise.all([records.close(), this.member?.repair.settled()]).then(() => {});
      await settledInTime(marked, MARK_LIMIT_MS, this.#ports.clock);
    }
    await this.replica.stop(limit);
  }

  /** Returns what a restore over HTTP needs from a standalone server. */
  #restorable(): RestorableServer {
    return {
      acceptedEpoch: this.#options.epochs.accepted,
      isStopped: () => this.#isStopped,
      clients: this.#clients,
      serve: () => this.#serveAlone(),
      onFatal: (error) => this.#fatal(error, 'the restored data can’t be written'),
    };
  }

  #announceMembers(): void {
    if (this.member === null) return;
    const { committed, proposed } = this.member.membership;
    // Servers ask each other before they know the size or the members.
    const all = [committed, proposed, this.#options.config.ensemble?.declared?.lines ?? []].flat();
    this.#ports.peerKerberos?.setMembers([committed, proposed], all);
    this.#ports.network?.setMemberHosts?.([...hostsOfMembers(all).values()].flat());
  }

  /** Returns the parts for a service on the current database. */
  #serviceParts(): ServiceParts {
    const { database } = this.replica;
    const watches = this.#clients.retainedWatchesOn(database) ?? this.#makeWatches();
    return { ...this.#shared, database, watches };
  }

  #makeWatches(): WatchManager {
    const options = { hashSeed: this.#options.tree.hashSeed ?? 0, slabs: this.#watchSlabs };
    return new WatchManager(watchMetricsOf(this.metrics), options);
  }

  #serveAlone(): void {
    const { service } = new StandAlone(this.#serviceParts(), this.replica).leader;
    this.#clients.serve(service, 'with clients');
  }

  #makeExposition(startedFrom: Int64): PrometheusExposition {
    const { clock, checkpoints, processMetrics, tlsFamilies = () => [] } = this.#ports;
    const { metrics, replica } = this;
    const { version, config } = this.#options;
    const nowMs = (): number => clock.monotonicMs();
    processMetrics?.onPause((ms) => metrics.jvmPauseTimeMs.add(ms));
    const families = new OkapiFamilies({
      version,
      metrics: metrics.okapi,
      progress: this.progress,
      declared: () => {
        const { declared, joining } = this.member ?? {};
        return declared ? { size: declared.size, waitsFor: joining!.waitsFor } : null;
      },
      repair: this.member?.repair,
      nowMs,
      wallMs: () => clock.wallMs(),
      mode: () => this.#clients.answering?.mode ?? null,
      disk: () => {
        const level = replica.diskSpace.monitor.tightest;
        return level === null ? null : { ...level, availableBytes: level.freeBytes };
      },
      memory: () => this.#memory?.tightest ?? null,
      connections: () => this.#clients.connections,
      lastZxid: () => replica.database.lastProcessedZxid,
      startedFrom: checkpoints === null ? null : startedFrom,
      maxBufferBytes: config.juteMaxBufferBytes,
      ticketRemainingMs: () => this.#ports.peerKerberos?.remainingMs ?? null,
      childListBytes: (atMs) => replica.database.tree.longestListBytes(atMs),
    });
    const backups = new BackupFamilies(dataDirectories(config).snapDir, this.#ports);
    return new PrometheusExposition({
      registry: metrics.registry,
      nowMs,
      sources: [() => families.read(), tlsFamilies],
      stored: () => backups.read(),
      processMetrics,
    });
  }

  #makeMemoryGuard(): MemoryGuard | null {
    const { memory: source, clock, log } = this.#ports;
    if (source === null) return null;
    const { memoryLowWaterBytes: lowWaterBytes } = this.#options.config;
    const tree = (): TreeMemory => this.replica.database.tree;
    const releaseCaches = (): number =>
      this.replica.live.window.releaseOld() +
      this.#clientPort.releaseBuffers() +
      this.#watchSlabs.release();
    const service = (): object | null => this.#clients.current;
    const ports = { source, clock, log, metrics: this.metrics, tree, service, releaseCaches };
    return new MemoryGuard({ lowWaterBytes }, ports);
  }

  #makeMember(): (ReportedMember & { readonly member: Member; readonly epochs: Epochs }) | null {
    const { config, repair } = this.#options;
    const { network } = this.#ports;
    const { ensemble, serverId } = config;
    if (ensemble === null || serverId === null || network === null) return null;
    assert(repair !== undefined, 'the files of a member must have been inspected');
    const onFatal = (error: Error): void => this.#fatal(error, 'cannot write an epoch');
    const { oraclePath, sasl } = ensemble;
    const { system } = this.#ports;
    const { onClientAddress = () => {} } = this.#ports;
    const { clock, log, newNonce, peerKerberos = null, saslCredentials } = this.#ports;
    const passwords = saslCredentials ? () => saslCredentials.passwords().peers : undefined;
    const authenticated = (port: PeerPort): Network =>
      sasl === null
        ? network
        : new SaslNetwork(saslPeersOf(sasl, peerKerberos, newNonce, passwords), port, {
            network,
            clock,
            log,
          });
    const { snapDir } = dataDirectories(config);
    const logged = (zxid: Int64): Promise<void> => this.replica.logged(zxid);
    const epochs = new Epochs(snapDir, this.#options.epochs, { ...this.#ports, onFatal, logged });
    this.replica.live.commitRecorder = epochs.commitRecorder;
    const directory = new MemberDirectory({
      serverId,
      config,
      newNonce,
      log,
      revocations: () => this.#ports.revocations?.values ?? {},
      ownPorts: () => ({
        plain: listeningPort(config.clientPortAddress, system.clientPort()),
        secure: listeningPort(config.secureClient?.address ?? null, system.secureClientPort()),
      }),
    });
    const member = new Member({
      directory,
      ...this.#ports,
      config,
      ensemble,
      serverId: toServerId(serverId),
      replica: this.replica,
      progress: this.progress,
      epochs,
      secrets: this.secrets,
      repair,
      position: this.position,
      network: authenticated('quorum'),
      electionNetwork: authenticated('election'),
      oracle: oraclePath === null ? null : () => system.readOracle(oraclePath),
      metrics: this.metrics,
      configFiles: this.#options.configFiles,
      serviceParts: () => this.#serviceParts(),
      clients: this.#clients,
      server: {
        moveClientPort: (kind, address) => {
          onClientAddress(kind, address);
          // The reconfig is being applied, and its client may be among them.
          if (address === null)
            this.#ports.clock.setTimer(0, () =>
              this.#clients.dismissAll({ isSecure: kind === 'secure' }),
            );
        },
        onMembersChanged: () => this.#announceMembers(),
        canTakeOver: () =>
          !this.#isStopAnnounced && !this.#isStopped && !this.#clients.moves.isDraining,
        fatal: (error, what) => this.#fatal(error, what),
      },
    });
    return { serverId, config, member, directory, epochs, progress: this.progress };
  }

  #fatal(error: Error, what: string): void {
    const { serverId } = this.#options.config;
    this.#ports.onFatal(error, `server ${serverId ?? STANDALONE_SERVER_ID}: ${what}`);
  }
}
