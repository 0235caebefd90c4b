import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import type { ConfigFiles } from '../config/config-files.ts';
import type { Config } from '../config/config-type.ts';
import { toServerId } from '../election/membership/server-id.ts';
import type { Network } from '../election/ports.ts';
import { hostsOfMembers } from '../election/sasl/peer-authorization.ts';
import { SaslNetwork } from '../election/sasl/sasl-network.ts';
import { type PeerKerberos, type PeerPort, saslPeersOf } from '../election/sasl/sasl-peers.ts';
import { listeningPort } from '../health/member-report.ts';
import { settledInTime } from '../lib/settled-in-time.ts';
import type { WatchedDisk } from '../storage/disk/watched-disk.ts';
import { dataDirectories } from '../storage/files/data-directories.ts';
import type { DataTreeOptions } from '../storage/tree/data-tree.ts';
import { SlabPool } from '../storage/tree/memory/slab-pool.ts';
import { AccessControl } from './clients/auth/access-control.ts';
import { ConnectionTickets } from './clients/auth/connection-tickets.ts';
import { authenticationProviders } from './clients/auth/providers.ts';
import type { SaslCredentials } from './clients/auth/sasl-exchanges.ts';
import { ClientPort, type ClientPortParts } from './clients/connection/client-port.ts';
import type { ClientService } from './clients/connection/client-service.ts';
import type { ServiceParts } from './clients/connection/service.ts';
import { MemoryGuard, type TreeMemory } from './clients/memory/memory-guard.ts';
import type { MemorySource } from './clients/memory/memory-levels.ts';
import { RequestIds } from './clients/request/request-ids.ts';
import { CombinedGrowthLimits } from './clients/request/write/combined-growth-limits.ts';
import { isSharedToken } from './clients/secrets/admin-token.ts';
import type { SecretStore } from './clients/secrets/secret-store.ts';
import { ConnectionThrottle } from './clients/session/connection-throttle.ts';
import { SessionIdentities } from './clients/session/session-identities.ts';
import { WatchManager } from './clients/watch/watch-manager.ts';
import { watchMetricsOf } from './clients/watch/watch-metrics.ts';
import { limitedLog } from './limited-log.ts';
import { ServerMetrics } from './metrics/server-metrics.ts';
import { ServerStats } from './metrics/server-stats.ts';
import type { PeerSystem, Transport, TransportHandler, TreeReaders } from './ports.ts';
import type { AskWord } from './replica/role/joining/ask-voter.ts';
import { StandAlone } from './replica/role/leader/stand-alone.ts';
import { Member } from './replica/role/member.ts';
import { MemberDirectory } from './replica/role/member-directory.ts';
import type { MemberHost } from './replica/role/member-host.ts';
import type { Revocations } from './replica/role/revocations.ts';
import type { CommitRecorder } from './replica/store/commit-recorder.ts';
import { Epochs, type OpenedEpochs } from './replica/store/epochs.ts';
import { ProgressWatchdog, progressOptionsOf } from './replica/store/progress-watchdog.ts';
import type { Repair } from './replica/store/repair.ts';
import type { ReplicaPorts, ReplicaStart } from './replica/store/replica-ports.ts';
import { ReplicaStore } from './replica/store/replica-store.ts';
import { ShutdownDeadline } from './replica/store/shutdown-deadline.ts';
import type { WitnessPosition } from './replica/store/witness-position.ts';
import type { ServerMode } from './server-mode.ts';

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
  readonly system: PeerSystem;
  /** The revocation lists in use; absent if there are no files. */
  readonly revocations?: Pick<Revocations, 'values' | 'onChange'>;
  /** Threads that answer reads; absent if only the main thread does. */
  readonly readers?: TreeReaders;
  /** Called once, when the server cannot continue without breaking its guarantees. */
  readonly onFatal: (error: Error, what: string) => void;
  readonly onClientAddress?: MemberHost['moveClientPort'];
};

export type QuorumPeerOptions = {
  readonly config: Config;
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

/** The calls that a server makes to what is built on top of it. */
export type PeerHooks = Pick<ServiceParts, 'observer' | 'sampler'> & {
  /** Returns the reply to a four-letter word. */
  readonly render: ClientPortParts['render'];
  /** Called when `QuorumPeer.mode` has changed. */
  readonly onMode: (mode: ServerMode | null) => void;
  readonly onStart: () => void;
  readonly onStop: () => void;
};

/**
 * Server id in the session ids of a standalone server. As in Apache's server, it does not depend on
 * myid.
 */
const STANDALONE_SERVER_ID = 1;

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
  readonly config: Config;
  readonly metrics = new ServerMetrics();
  readonly stats = new ServerStats(this.metrics);
  readonly replica: ReplicaStore;
  readonly progress: ProgressWatchdog;
  readonly secrets: SecretStore;
  /** Null if the tree may grow without a limit. */
  readonly memory: MemoryGuard | null;
  readonly clients: ClientService;
  /** Parts that the services of all roles share. */
  readonly shared: Omit<ServiceParts, 'database' | 'watches' | 'observer' | 'sampler'>;
  /** Null for a standalone server. */
  readonly member: Member | null;
  /** What this server has acknowledged as a witness; null for a server with data. */
  readonly position: WitnessPosition | null;
  readonly #options: Omit<QuorumPeerOptions, 'start'>;
  readonly #ports: QuorumPeerPorts;
  readonly #clientPort: ClientPort;
  /** Memory of removed watches. It outlives a service, because clients restore their watches. */
  readonly #watchSlabs = new SlabPool();
  #attached: PeerHooks | null = null;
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
    this.config = config;
    const { clock, log, random, system } = ports;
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
    this.memory = this.#makeMemoryGuard();
    // For what clients can cause.
    const clientLog = limitedLog(log, clock);
    const providers = authenticationProviders(config, metrics);
    const access = new AccessControl({ skipAcl: config.skipAcl }, providers);
    const throttle = new ConnectionThrottle(config.connectionThrottle, clock.monotonicMs(), random);
    const markOfSessions = config.ensemble === null ? STANDALONE_SERVER_ID : (config.serverId ?? 0);
    this.#clientPort = new ClientPort({
      config,
      access,
      clock,
      log: clientLog,
      stats,
      metrics,
      readers: ports.readers ?? null,
      memory: ports.memory,
      newNonce: ports.newNonce,
      saslCredentials: ports.saslCredentials ?? null,
      render: (word, argument) => this.#hooks.render(word, argument),
      server: { isStopping: () => this.#isStopped, onMode: (mode) => this.#hooks.onMode(mode) },
      openFileLimit: system.maxFileDescriptorCount(),
    });
    this.clients = this.#clientPort.clients;
    this.replica.live.subscribe(this.clients);
    this.shared = {
      config,
      access,
      tickets: new ConnectionTickets(ports.newNonce),
      throttle,
      expiries: this.#clientPort.expiries,
      sessionIds: new SessionIdentities({
        serverId: markOfSessions,
        wallMs: clock.wallMs(),
        keepsApachePasswords: config.keepsApachePasswords,
        secrets: options.secrets,
      }),
      requestIds: new RequestIds(markOfSessions, clock.wallMs()),
      growthLimit: new CombinedGrowthLimits([
        this.replica.diskSpace,
        ...(this.memory === null ? [] : [this.memory]),
      ]),
      memory: this.memory,
      keeper: this.clients.keeper,
      shares: this.clients.shares,
      clock,
      log: clientLog,
      stats,
      metrics,
    };
    this.member = this.#makeMember();
  }

  /** Connects the operator's surface. It must be called once, before the first client or start. */
  attach(hooks: PeerHooks): void {
    assert(this.#attached === null, 'a server has one set of hooks');
    this.#attached = hooks;
  }

  get #hooks(): PeerHooks {
    assert(this.#attached !== null, 'the hooks are attached before the server runs');
    return this.#attached;
  }

  /** Whether this server has been told to stop. It may still serve clients. */
  get isStopping(): boolean {
    return this.#isStopAnnounced || this.#isStopped;
  }

  /** Current mode of the server; null while there is no leader. */
  get mode(): ServerMode | null {
    return this.clients.mode;
  }

  /** Starts the server. It serves clients at once, or when there is a leader. */
  start(): void {
    this.clients.start();
    if (this.member === null) this.#serveAlone();
    this.replica.start();
    this.progress.start();
    this.memory?.start();
    this.#hooks.onStart();
    this.#ports.peerKerberos?.onTicketsBack(() => this.member?.reconnect());
    this.#ports.revocations?.onChange(() => this.member?.role?.onSettingsChanged());
    this.#announceMembers();
    this.member?.start();
  }

  /** Returns the handler for a new client connection; undefined if the connection was rejected. */
  accept(transport: Transport): TransportHandler | undefined {
    return this.#clientPort.listener.accept(transport);
  }

  get reachedLimits(): ClientPort['listener']['reachedLimits'] {
    return this.#clientPort.listener.reachedLimits;
  }

  /** Acts on a reload of `config`, where reading the new values is not enough. */
  async onReloaded(): Promise<void> {
    const { member, secrets } = this;
    member?.role?.onSettingsChanged();
    await secrets.followConfig(this.config);
    if (secrets.usesToken && !isSharedToken(secrets.value.token)) void member?.rotateToken();
    await new Promise<void>((resolve) => secrets.whenTokenTried(resolve));
  }

  /** Runs `step`, and accepts sessions only from this process until it has succeeded. */
  async reserveFor(step: () => Promise<void>): Promise<void> {
    this.clients.isReserved = true;
    await step();
    this.clients.isReserved = false;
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
    if (this.clients.serving) await this.clients.moves.stop(busyClientsMs, DRAIN_LIMIT_MS);
    this.clients.stop();
    this.progress.stop();
    this.member?.stop();
    this.#ports.peerKerberos?.close();
    this.memory?.stop();
    this.#hooks.onStop();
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

  /** What a restore over HTTP needs from a standalone server. */
  get restorable() {
    return {
      acceptedEpoch: this.#options.epochs.accepted,
      isStopped: () => this.#isStopped,
      clients: this.clients,
      serve: () => this.#serveAlone(),
      onFatal: (error: Error) => this.#fatal(error, 'the restored data can’t be written'),
    };
  }

  #announceMembers(): void {
    if (this.member === null) return;
    const { committed, proposed } = this.member.membership;
    // Servers ask each other before they know the size or the members.
    const all = [committed, proposed, this.config.ensemble?.declared?.lines ?? []].flat();
    this.#ports.peerKerberos?.setMembers([committed, proposed], all);
    this.#ports.network?.setMemberHosts?.([...hostsOfMembers(all).values()].flat());
  }

  /** Returns the parts for a service on the current database. */
  #serviceParts(): ServiceParts {
    const { database } = this.replica;
    const watches = this.clients.retainedWatchesOn(database) ?? this.#makeWatches();
    const { observer, sampler } = this.#hooks;
    return { ...this.shared, observer, sampler, database, watches };
  }

  #makeWatches(): WatchManager {
    const options = { hashSeed: this.#options.tree.hashSeed ?? 0, slabs: this.#watchSlabs };
    return new WatchManager(watchMetricsOf(this.metrics), options);
  }

  #serveAlone(): void {
    const { service } = new StandAlone(this.#serviceParts(), this.replica).leader;
    this.clients.serve(service, 'with clients');
  }

  #makeMemoryGuard(): MemoryGuard | null {
    const { memory: source, clock, log } = this.#ports;
    if (source === null) return null;
    const { memoryLowWaterBytes: lowWaterBytes } = this.config;
    const tree = (): TreeMemory => this.replica.database.tree;
    const releaseCaches = (): number =>
      this.replica.live.window.releaseOld() +
      this.#clientPort.releaseBuffers() +
      this.#watchSlabs.release();
    const service = (): object | null => this.clients.current;
    const ports = { source, clock, log, metrics: this.metrics, tree, service, releaseCaches };
    return new MemoryGuard({ lowWaterBytes }, ports);
  }

  #makeMember(): Member | null {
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
    return new Member({
      directory,
      ...this.#ports,
      config,
      ensemble,
      serverId: toServerId(serverId),
      replica: this.replica,
      progress: this.progress,
      memory: this.memory,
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
      clients: this.clients,
      server: {
        moveClientPort: (kind, address) => {
          onClientAddress(kind, address);
          // The reconfig is being applied, and its client may be among them.
          if (address === null)
            this.#ports.clock.setTimer(0, () =>
              this.clients.dismissAll({ isSecure: kind === 'secure' }),
            );
        },
        onMembersChanged: () => this.#announceMembers(),
        canTakeOver: () => !this.isStopping && !this.clients.moves.isDraining,
        fatal: (error, what) => this.#fatal(error, what),
      },
    });
  }

  #fatal(error: Error, what: string): void {
    const { serverId } = this.config;
    this.#ports.onFatal(error, `server ${serverId ?? STANDALONE_SERVER_ID}: ${what}`);
  }
}
