import type { Int64 } from 'jute-ts';
import { NO_EPOCH_IDS } from '../../../election/membership/lineage.ts';
import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import type { Clock, Network, Trace } from '../../../election/ports.ts';
import { ElectionService } from '../../../election/vote/election-service.ts';
import type { Vote } from '../../../election/vote/vote.ts';
import type { Outcome } from '../../../election/vote/vote-tracker.ts';
import type { PeerState } from '../../../protocol/notification.ts';
import type { SimPeerHost, SimPeerNetwork } from '../peer-network.ts';
import { ELECTION_PORT } from './election-profile.ts';
import type { Sabotage } from './sabotage.ts';

/** History of a server, as on its disk. */
export type History = { readonly zxid: Int64; readonly currentEpoch: Int64 };

export type VoterEvents = {
  onElectionStart(id: ServerId, history: History): void;
  onElected(id: ServerId, role: Exclude<PeerState, 'LOOKING'>, outcome: Outcome): void;
  onRevoked(id: ServerId): void;
};

export type VoterPorts = {
  readonly network: SimPeerNetwork;
  readonly clock: Clock;
  readonly trace: Trace;
  readonly sabotage: Sabotage;
};

/**
 * A server with only the parts that elections need: a history, which survives crashes, and a
 * process, which does not.
 */
export class SimVoter {
  readonly id: ServerId;
  readonly #config: QuorumConfig;
  readonly #ports: VoterPorts;
  readonly #events: VoterEvents;
  history: History;
  #process: { readonly host: SimPeerHost; readonly service: ElectionService } | null = null;
  /** Whether no epoch has begun since the last election. */
  #isTentative = false;
  /** Number of consecutive checks in which the server missed its leader or its followers. */
  missedCount = 0;

  constructor(
    facts: { readonly id: ServerId; readonly config: QuorumConfig; readonly history: History },
    ports: VoterPorts,
    events: VoterEvents,
  ) {
    this.id = facts.id;
    this.#config = facts.config;
    this.history = facts.history;
    this.#ports = ports;
    this.#events = events;
  }

  get name(): string {
    return `zk${this.id}`;
  }

  get isUp(): boolean {
    return this.#process !== null;
  }

  get isVoter(): boolean {
    return this.#config.voters.has(this.id);
  }

  /** State in the election; null while the server is down. */
  get state(): PeerState | null {
    return this.#process === null ? null : this.#process.service.peerState;
  }

  get vote(): Vote | null {
    return this.#process?.service.vote ?? null;
  }

  start(): void {
    const { network, clock, trace, sabotage } = this.#ports;
    const host = network.startHost(this.name);
    const config = sabotage.config?.(this.#config) ?? this.#config;
    const service: ElectionService = new ElectionService(
      {
        myId: this.id,
        learnerType: this.isVoter ? 'participant' : 'observer',
        committed: config,
        lastSeen: null,
        reconfigEnabled: false,
        lineage: () => ({ hasZnodes: false, epochIds: NO_EPOCH_IDS }),
        isTentative: () => this.#isTentative,
        minNotificationIntervalMs: 200,
        maxNotificationIntervalMs: 60_000,
        finalizeWaitMs: sabotage.finalizeWaitMs ?? 200,
        listen: [{ host: null, port: ELECTION_PORT }],
        bindRetryCount: 3,
        bindRetryDelayMs: 1000,
        connectTimeoutMs: 5000,
        maxHandshakeCount: 16,
        maxNonMemberCount: 16,
      },
      {
        network: sabotage.network?.(host as Network, () => service) ?? host,
        clock: sabotage.clock?.(clock) ?? clock,
        trace,
      },
      {
        onElected: (role, outcome) => {
          this.#isTentative = true;
          this.#events.onElected(this.id, role, outcome);
        },
        onRevoked: () => this.#events.onRevoked(this.id),
        onNewerConfig: () => {},
        onVoterLooking: () => {},
        onVoteNeeded: () => {},
        onConflict: () => {},
        onEmptyLeader: () => {},
        onOtherList: () => {},
        onListening: () => {},
        onListenFailed: (reason) => {
          throw new Error(`zk${this.id} cannot listen: ${reason}`);
        },
      },
    );
    this.#process = { host, service };
    service.start();
    this.look();
  }

  /** Starts an election, because the server has no leader. */
  look(): void {
    const service = this.#process!.service;
    this.missedCount = 0;
    this.#events.onElectionStart(this.id, this.history);
    const { zxid, currentEpoch } =
      this.#ports.sabotage.lie?.(this.history, this.id) ?? this.history;
    service.look({ zxid, currentEpoch });
  }

  /** Replaces the history with that of the leader. */
  follow(history: History): void {
    this.history = history;
    this.#isTentative = false;
    this.#process!.service.establishEpoch(history.currentEpoch);
  }

  crash(): void {
    this.#process?.host.crash();
    this.#process?.service.stop();
    this.#process = null;
  }
}
