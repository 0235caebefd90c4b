import assert from 'node:assert';
import { isDeepStrictEqual } from 'node:util';
import type { Int64 } from 'jute-ts';
import { RetryDelay } from '../../lib/retry-delay.ts';
import {
  decodeNotification,
  encodeNotification,
  type PeerState,
} from '../../protocol/notification.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { LineageConflict } from '../membership/lineage.ts';
import type { QuorumConfig } from '../membership/quorum-config.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { ServerLine } from '../membership/server-line.ts';
import type {
  Clock,
  Link,
  LinkEvents,
  ListenEndpoint,
  Listener,
  Millis,
  Network,
  PeerEndpoint,
  Trace,
} from '../ports.ts';
import { ConfigVersions } from './config-versions.ts';
import type { ConnectionInput, ConnectionOutput, LinkId } from './connection-events.ts';
import { ConnectionManager } from './connection-manager.ts';
import type {
  ElectionInput,
  ElectionOptions,
  ElectionOutput,
  LookInput,
  Obstacle,
} from './election-events.ts';
import { FastLeaderElection } from './fast-leader-election.ts';
import type { ListDifference } from './other-lists.ts';
import type { Vote } from './vote.ts';
import type { Outcome } from './vote-tracker.ts';

export type ElectionServiceOptions = ElectionOptions & {
  /** Line of this server, if neither `committed` nor `lastSeen` has it. */
  readonly line?: ServerLine | undefined;
  /** Whether members that can change must work with static ones, as `declaredSize` requires. */
  readonly allowsStaticMembers?: boolean;
  /** Endpoints on which this server listens for election connections. */
  readonly listen: readonly ListenEndpoint[];
  /**
   * Number of further attempts to listen if the port is unavailable. Null for no limit
   * (`electionPortBindRetry` 0).
   */
  readonly bindRetryCount: number | null;
  readonly bindRetryDelayMs: number;
  /**
   * Time limit of a dial (`cnxTimeout`), and of the initial message on an accepted connection, in
   * ms.
   */
  readonly connectTimeoutMs: number;
  readonly maxHandshakeCount: number;
  readonly maxNonMemberCount: number;
};

/** The ensemble, and the place of this server in it. */
export type EnsembleFacts = Pick<ElectionOptions, 'committed' | 'lastSeen' | 'learnerType'> &
  Pick<ElectionServiceOptions, 'listen'>;

export type ElectionPorts = {
  readonly network: Network;
  readonly clock: Clock;
  readonly trace: Trace;
};

/**
 * Events of the service for its owner. None is called from within a call by the owner, except
 * `onElected` in an ensemble of one server.
 */
export interface ElectionServiceEvents {
  onElected(role: Exclude<PeerState, 'LOOKING'>, outcome: Outcome): void;
  /** The elected server cannot lead, and the election continues. See `revoked`. */
  onRevoked(): void;
  /** A notification contains a newer configuration. The owner passes it to `reconfigure`. */
  onNewerConfig(config: QuorumConfig): void;
  /** This server has a leader or is one, and a voter looks for a leader. */
  onVoterLooking(from: ServerId): void;
  /**
   * This server takes part in no election, and the other voters cannot elect a leader without it.
   */
  onVoteNeeded(): void;
  /** See `conflict` and `emptyLeader` in ElectionOutput. */
  onConflict(voter: ServerId, conflict: LineageConflict): void;
  onEmptyLeader(leader: ServerId, epoch: number): void;
  /** The server lines of a voter differ from those of this server. */
  onOtherList(voter: ServerId, difference: ListDifference): void;
  /** The election port is open. */
  onListening(port: number): void;
  /** The election port is unavailable, and the service has stopped trying. */
  onListenFailed(reason: string): void;
}

/**
 * Time limit of a dial if the server has more endpoints, in ms. It keeps an unreachable endpoint
 * from delaying the next one.
 */
const QUICK_CONNECT_MS = 500;

/**
 * Runs the election of one server: connects FastLeaderElection and ConnectionManager to network and
 * clock. It makes no decisions.
 *
 * The outputs of both state machines are executed one by one, in the order in which they were
 * produced, even if executing one produces more. This keeps a newer vote from being overtaken by an
 * older one.
 */
export class ElectionService {
  /** Configuration versions that members have sent. */
  readonly configVersions: ConfigVersions;
  readonly #options: ElectionServiceOptions;
  readonly #ports: ElectionPorts;
  readonly #events: ElectionServiceEvents;
  readonly #election: FastLeaderElection;
  readonly #connections: ConnectionManager;
  readonly #links = new Map<LinkId, Link>();
  #queue: (ElectionOutput | ConnectionOutput)[] = [];
  #isDraining = false;
  #listener: Listener | null = null;
  #timer: { readonly atMs: Millis; cancel(): void } | null = null;
  #bindTimer: { cancel(): void } | null = null;
  readonly #bindDelay: RetryDelay;
  #isStarted = false;
  #isStopped = false;
  /** Whether the message that a new connection repeats says that this server has no znodes. */
  #repeatsNoData = false;
  /** Endpoints on which this server listens. */
  #listenEndpoints: readonly ListenEndpoint[];

  constructor(
    options: ElectionServiceOptions,
    ports: ElectionPorts,
    events: ElectionServiceEvents,
  ) {
    this.#options = options;
    this.#ports = ports;
    this.#events = events;
    this.#listenEndpoints = options.listen;
    const { bindRetryDelayMs: firstMs } = options;
    this.#bindDelay = new RetryDelay({ firstMs, maxMs: 10 * firstMs });
    const { myId, committed, lastSeen } = options;
    const own = committed.servers.get(myId) ?? lastSeen?.servers.get(myId) ?? options.line;
    assert(own !== undefined, 'a server must have its own server line to vote');
    this.configVersions = new ConfigVersions(options.committed);
    this.#election = new FastLeaderElection(options, ports.trace);
    const connections = {
      myId: options.myId,
      endpoints: electionEndpoints(own),
      peers: peerEndpoints(options.committed, options.lastSeen),
      handshakeTimeoutMs: options.connectTimeoutMs,
      maxHandshakeCount: options.maxHandshakeCount,
      maxNonMemberCount: options.maxNonMemberCount,
    };
    this.#connections = new ConnectionManager(connections, ports.trace);
  }

  get peerState(): PeerState {
    return this.#election.peerState;
  }

  get isDeciding(): boolean {
    return this.#election.isDeciding;
  }

  get vote(): Vote | null {
    return this.#election.vote;
  }

  get obstacle(): Obstacle | null {
    return this.#election.obstacle;
  }

  /** Starts listening on the election port. */
  start(): void {
    this.#isStarted = true;
    this.#listen(1);
  }

  /** Starts an election, because this server needs a leader. `onElected` reports the result. */
  look(input: Omit<LookInput, 'kind'>): void {
    this.#stepElection({ kind: 'look', ...input });
  }

  /** Dials the servers without a connection now, because the cause of failures has ended. */
  reconnect(): void {
    this.#stepConnections({ kind: 'connectAll' });
  }

  /** Dials a member without a connection, which then repeats its last vote. */
  connect(to: ServerId): void {
    this.#stepConnections({ kind: 'connect', to });
  }

  /** Stops taking part in elections until the next `look`. */
  pause(): void {
    this.#stepElection({ kind: 'pause' });
  }

  /** Histories of the other servers, as their notifications report them. */
  get histories(): FastLeaderElection['histories'] {
    return this.#election.histories;
  }

  /** Records the epoch that the elected leader has established. */
  establishEpoch(epoch: Int64): void {
    this.#stepElection({ kind: 'epochEstablished', epoch });
    this.#replaceLastVotes();
  }

  /** Sets what a server that connects again receives first. */
  #replaceLastVotes(): void {
    const { reply } = this.#election;
    this.#repeatsNoData = reply !== null && this.#options.lineage?.().hasZnodes === false;
    if (reply !== null) {
      this.#stepConnections({ kind: 'established', body: encodeNotification(reply) });
    }
  }

  /** Accepts the leader that the previous one has designated. See `designated` in ElectionInput. */
  follow(leader: ServerId, zxid: Zxid, currentEpoch: Int64): void {
    this.#stepElection({ kind: 'designated', leader, zxid, currentEpoch });
  }

  /**
   * Records a committed or proposed change of the ensemble. If it changes the election endpoints of
   * this server, listens on the new ones.
   */
  reconfigure({ committed, lastSeen, learnerType, listen }: EnsembleFacts): void {
    const peers = peerEndpoints(committed, lastSeen);
    const own = committed.servers.get(this.#options.myId);
    const endpoints = own && { endpoints: electionEndpoints(own) };
    this.#stepConnections({ kind: 'peersChanged', peers, ...endpoints });
    this.#stepElection({ kind: 'reconfigured', committed, lastSeen, learnerType });
    if (own === undefined || isDeepStrictEqual(listen, this.#listenEndpoints)) return;
    this.#listenEndpoints = listen;
    if (this.#isStopped || !this.#isStarted) return;
    this.#bindTimer?.cancel();
    this.#listener?.close();
    this.#listen(1);
  }

  /** Closes all connections. No event follows. */
  stop(): void {
    this.#isStopped = true;
    this.#queue = [];
    this.#listener?.close();
    this.#timer?.cancel();
    this.#bindTimer?.cancel();
    for (const link of this.#links.values()) link.destroy();
    this.#links.clear();
  }

  // -- state machines -----------------------------------------------------------------------------

  #stepElection(input: ElectionInput): void {
    if (this.#isStopped) return;
    this.#do(this.#election.step(this.#ports.clock.monotonicMs(), input));
  }

  #stepConnections(input: ConnectionInput): void {
    if (this.#isStopped) return;
    // A member without epoch ids would take the ensemble for an empty one, and claim an epoch.
    if (this.#repeatsNoData && this.#options.lineage?.().hasZnodes) this.#replaceLastVotes();
    this.#do(this.#connections.step(this.#ports.clock.monotonicMs(), input));
  }

  #do(outputs: readonly (ElectionOutput | ConnectionOutput)[]): void {
    this.#queue.push(...outputs);
    if (this.#isDraining) return;
    this.#isDraining = true;
    try {
      for (;;) {
        const output = this.#queue.shift();
        if (output === undefined) break;
        this.#doOne(output);
      }
    } finally {
      this.#isDraining = false;
    }
    this.#setTimer();
  }

  #doOne(output: ElectionOutput | ConnectionOutput): void {
    switch (output.kind) {
      case 'send': {
        const { to, notification } = output;
        const config = this.#options.allowsStaticMembers
          ? this.configVersions.textFor(to, notification.config)
          : notification.config;
        const body = encodeNotification({ ...notification, config });
        this.#stepConnections({ kind: 'send', to, body });
        break;
      }
      case 'connectAll':
        this.#stepConnections({ kind: 'connectAll' });
        break;
      case 'elected':
        this.#events.onElected(output.role, output);
        break;
      case 'revoked':
        this.#events.onRevoked();
        break;
      case 'voteNeeded':
        this.#events.onVoteNeeded();
        break;
      case 'newerConfig':
        this.#events.onNewerConfig(output.config);
        break;
      case 'voterLooks':
        this.#events.onVoterLooking(output.from);
        break;
      case 'conflict':
        this.#events.onConflict(output.with, output.conflict);
        break;
      case 'otherList':
        this.#events.onOtherList(output.from, output);
        break;
      case 'emptyLeader':
        this.#events.onEmptyLeader(output.id, output.epoch);
        break;
      case 'received':
        this.#onMessage(output.from, output.body);
        break;
      case 'lost':
      case 'unreached':
        this.#stepElection(output);
        break;
      case 'dial':
        this.#dial(output);
        break;
      case 'write': {
        const { link } = output;
        this.#links.get(link)?.write(output.bytes, () => {
          this.#stepConnections({ kind: 'written', link });
        });
        break;
      }
      case 'end':
        this.#links.get(output.link)?.end();
        this.#links.delete(output.link);
        break;
      case 'destroy':
        this.#links.get(output.link)?.destroy();
        this.#links.delete(output.link);
        break;
    }
  }

  #onMessage(from: ServerId, body: Buffer): void {
    const notification = decodeNotification(body);
    if (notification === undefined) {
      this.#ports.trace.warn(
        { from, bytes: body.length },
        'ignored an election message: it is not a notification',
      );
    } else {
      this.configVersions.note(from, notification);
      this.#stepElection({ kind: 'notification', from, notification });
    }
  }

  /** Sets one timer for both state machines, at the earlier deadline. */
  #setTimer(): void {
    if (this.#isStopped) return;
    const deadlines = [this.#election.deadline, this.#connections.deadline];
    const atMs = Math.min(...deadlines.filter((deadline) => deadline !== undefined));
    if (this.#timer?.atMs === atMs) return;
    this.#timer?.cancel();
    this.#timer = null;
    if (atMs === Number.POSITIVE_INFINITY) return;
    const { clock } = this.#ports;
    const timer = clock.setTimer(Math.max(0, atMs - clock.monotonicMs()), () => {
      this.#timer = null;
      this.#stepConnections({ kind: 'timeout' });
      this.#stepElection({ kind: 'timeout', delivered: this.#connections.hasDelivered });
    });
    this.#timer = { atMs, cancel: () => timer.cancel() };
  }

  // -- network ------------------------------------------------------------------------------------

  #dial({ link, endpoint, hasAlternatives }: Extract<ConnectionOutput, { kind: 'dial' }>): void {
    const { connectTimeoutMs: limitMs } = this.#options;
    const connectTimeoutMs = hasAlternatives ? Math.min(limitMs, QUICK_CONNECT_MS) : limitMs;
    const events = this.#linkEvents(link);
    this.#links.set(link, this.#ports.network.dial(endpoint, connectTimeoutMs, events));
  }

  #linkEvents(link: LinkId): LinkEvents {
    return {
      onOpen: () => this.#stepConnections({ kind: 'opened', link }),
      onData: (chunk) => this.#stepConnections({ kind: 'received', link, chunk }),
      onClosed: (reason) => {
        this.#links.delete(link);
        this.#stepConnections({ kind: 'closed', link, reason });
      },
    };
  }

  #listen(attempt: number): void {
    const { bindRetryCount, myId } = this.#options;
    this.#listener = this.#ports.network.listen(this.#listenEndpoints, {
      onListening: (port) => this.#events.onListening(port),
      onLink: (link, remote) => {
        const id = this.#connections.nextLink();
        this.#links.set(id, link);
        this.#stepConnections({ kind: 'accepted', link: id, remote });
        return this.#linkEvents(id);
      },
      onFailed: (reason) => {
        this.#listener = null;
        const delayMs = this.#bindDelay.next();
        const facts = { server: myId, attempt, reason, retryMs: delayMs };
        this.#ports.trace.warn(facts, 'cannot listen on the election port');
        if (bindRetryCount !== null && attempt > bindRetryCount) {
          this.#events.onListenFailed(reason);
          return;
        }
        this.#bindTimer = this.#ports.clock.setTimer(delayMs, () => this.#listen(attempt + 1));
      },
    });
  }
}

/** Returns the endpoints of the members. During a reconfiguration, those of both configurations. */
function peerEndpoints(
  committed: QuorumConfig,
  lastSeen: QuorumConfig | null,
): ReadonlyMap<ServerId, readonly PeerEndpoint[]> {
  const peers = new Map<ServerId, readonly PeerEndpoint[]>();
  for (const config of lastSeen === null ? [committed] : [lastSeen, committed]) {
    for (const [id, line] of config.servers) peers.set(id, electionEndpoints(line));
  }
  return peers;
}

function electionEndpoints({ addresses }: ServerLine): readonly PeerEndpoint[] {
  return addresses.map(({ host, electionPort }) => ({ host, port: electionPort }));
}
