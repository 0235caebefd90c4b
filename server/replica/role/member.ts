import assert from 'node:assert';
import type { ConfigFiles } from '../../../config/config-files.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import { listeningEndpointsOfLine } from '../../../election/membership/server-line.ts';
import type { Network } from '../../../election/ports.ts';
import type { ConfigVersions } from '../../../election/vote/config-versions.ts';
import { ElectionService, type EnsembleFacts } from '../../../election/vote/election-service.ts';
import type { Outcome } from '../../../election/vote/vote-tracker.ts';
import type { LeaderEnd, QuorumFailure } from '../../../election/zab/leader-effects.ts';
import type { Rejection } from '../../../election/zab/learner-effects.ts';
import { silenceLimitOf } from '../../../election/zab/silence.ts';
import type { Timer } from '../../../lib/clock.ts';
import {
  compareInt64,
  equalInt64,
  INT64_MINUS_ONE,
  int64FromNumber,
  int64ToHex,
} from '../../../protocol/int64.ts';
import type { PeerState } from '../../../protocol/notification.ts';
import { epochOf, type Zxid, zxidToString } from '../../../protocol/zxid.ts';
import { NOT_RETAINED } from '../../clients/connection/retained-clients.ts';
import type { Service } from '../../clients/connection/service.ts';
import type { HistoryPosition, MemberStatus, QuorumStatus } from '../../server-status.ts';
import { StartError } from '../../start-error.ts';
import type { Epochs } from '../store/epochs.ts';
import type { Repair } from '../store/repair.ts';
import type { BalanceResult } from './client-balance.ts';
import { DeclaredMembers } from './declared/declared-members.ts';
import { DigestComparison } from './digests/digest-comparison.ts';
import type { AskWord } from './joining/ask-voter.ts';
import { Joining, type JoiningMember, type VoteLimits } from './joining.ts';
import { LeadingRole } from './leader/leading-role.ts';
import { PlannedHandOver } from './leader/planned-hand-over.ts';
import { learnerMasters } from './learner/learner-masters.ts';
import { LearningRole } from './learner/learning-role.ts';
import { WitnessRole } from './learner/witness-role.ts';
import {
  MEMBER_TRANSITIONS,
  type MemberRole,
  type MemberState,
  type RoleState,
  retentionAfter,
  type Search,
  searchAfter,
} from './member-state.ts';
import { Membership } from './membership.ts';
import { PortChanges } from './port-changes.ts';
import { ReadOnlyMode } from './read-only-mode.ts';
import { ENSEMBLE_CHANGED, type RoleHost, type RoleParts } from './role.ts';
import { RoleBackoff } from './role-backoff.ts';

export type MemberParts = Omit<RoleParts, 'host' | 'startLimitMs'> & {
  /** Connections on the election port; `network` has those on the quorum port. */
  readonly electionNetwork: Network;
  readonly askWord?: AskWord;
  readonly repair: Repair;
  /** Null if this server has no configuration file. */
  readonly configFiles: ConfigFiles | null;
  /** Absent without `declaredSize`. */
  readonly readDeclaredSize?: () => Promise<number>;
};

/** Time for which a candidate with a quorum waits for a better vote (Apache's finalizeWait). */
export const FINALIZE_WAIT_MS = 200;
/** Delay between attempts to listen on the election port. */
const BIND_RETRY_DELAY_MS = 1000;
/**
 * Largest number of connections that have not identified themselves, and of servers that are in no
 * configuration.
 */
const MAX_HANDSHAKES = 64;
const MAX_NON_MEMBERS = 64;
/**
 * Time for which a leader is a suspect after a silence, in its own eyes and in those of a learner.
 * The others notice the silence in that time, and elect another leader. A learner that alone was
 * cut off loses its time, so that is shorter.
 */
const SUSPECT_MS = { leader: 1000, learner: 500 } as const;
/** Time for which a server that could not lead votes only for others. */
const STAND_ASIDE_MS = 10_000;
/** Interval at which a server whose vote waits for its disk or for replies checks again. */
const VOTE_RETRY_MS = 50;

/**
 * A member of an ensemble. It looks for a leader, then leads, follows or observes, and starts again
 * when that role has ended; see {@link MemberState}.
 */
export class Member implements RoleHost, JoiningMember {
  readonly serverId: ServerId;
  readonly directory: MemberParts['directory'];
  readonly repair: Repair;
  readonly epochs: Epochs;
  readonly membership: Membership;
  /** Null without `declaredSize`. */
  readonly declared: DeclaredMembers | null;
  readonly joining: Joining;
  readonly handOvers: PlannedHandOver;
  readonly #parts: MemberParts;
  readonly #election: ElectionService;
  readonly #digests: DigestComparison;
  readonly #portChanges: PortChanges;
  readonly #readOnly: ReadOnlyMode;
  readonly #backoff = new RoleBackoff();
  /** Only `#enter` changes it, which asserts that a server has one role and service at a time. */
  #state: MemberState = {
    kind: 'new',
    search: { sinceMs: 0, patienceMs: 0, servedEpoch: 0, hasLeftEarly: false },
  };
  /** Timer of the present state. */
  #timer: Timer | null = null;
  /** Leader that the previous one has designated; null if an election decides. */
  #designated: ServerId | null = null;
  /** Leader by a hand-over, until the next election. Only Okapi's servers take part in one. */
  #successor: ServerId | null = null;
  /** False while this server stands aside; see `cannotLead`. */
  #canLead = true;

  constructor(parts: MemberParts) {
    this.#parts = parts;
    const { config, ensemble, serverId, replica, epochs, position, clock, log, random } = parts;
    this.serverId = serverId;
    this.directory = parts.directory;
    this.repair = parts.repair;
    this.epochs = epochs;
    this.#portChanges = new PortChanges(config);
    this.#readOnly = new ReadOnlyMode({
      config,
      replica,
      clock,
      log,
      clients: parts.clients,
      serviceParts: parts.serviceParts,
      isEnabled: config.readOnlyModeEnabled && position === null,
      hasLeftEarly: () => this.#search.hasLeftEarly,
      serve: (service) => this.#serveClients(service, 'with clients'),
    });
    this.handOvers = new PlannedHandOver({
      clock,
      leading: () => this.#leading,
      abstain: () => this.cannotLead(),
    });
    this.membership = new Membership({
      serverId,
      ensemble,
      isChangeable: config.reconfigEnabled || ensemble.declared !== null,
      tree: replica.database.tree,
      lastLogged: replica.isLogging ? replica.lastZxid : null,
      isOwnHistory: epochs.source === 'files' || epochs.standalone === epochs.current,
      files: parts.configFiles,
      log,
      versions: () => this.configVersions,
      onChanged: () => this.#onMembersChanged(),
    });
    this.#election = this.#makeElection();
    this.declared = this.#makeDeclared();
    this.joining = new Joining({
      config,
      ensemble,
      serverId,
      replica,
      epochs,
      position,
      network: parts.electionNetwork,
      clock,
      random,
      log,
      askWord: parts.askWord,
      membership: this.membership,
      declared: this.declared,
      election: this.#election,
      member: this,
    });
    this.#digests = new DigestComparison({
      serverId,
      ensemble,
      replica,
      position,
      network: parts.electionNetwork,
      clock,
      log,
      random,
      members: () => this.membership,
      leader: () => this.servedLeader,
      isOkapi: (id) => this.isOkapi(id),
      onOutvoted: (problem) => this.#onOutvoted(problem),
    });
    replica.live.onDigestMismatch = (zxid) => this.#digests.onMismatch(zxid);
  }

  #makeElection(): ElectionService {
    const { ensemble, electionNetwork, oracle, position, clock, log, server } = this.#parts;
    return new ElectionService(
      {
        myId: this.serverId,
        ...this.#ensembleFacts,
        oracle,
        line: this.membership.own,
        reconfigEnabled: this.membership.isChangeable,
        allowsStaticMembers: ensemble.declared !== null,
        onProbe: (from) => this.#digests.onProbe(from) + this.joining.onProbe(from),
        isWitness: position !== null,
        lineage: () => this.joining.conflicts.lineage,
        isTentative: () => this.role?.isTentative ?? this.#state.kind === 'electing',
        minNotificationIntervalMs: ensemble.minNotificationIntervalMs,
        maxNotificationIntervalMs: ensemble.maxNotificationIntervalMs,
        finalizeWaitMs: FINALIZE_WAIT_MS,
        bindRetryCount: ensemble.electionPortBindRetryCount,
        bindRetryDelayMs: BIND_RETRY_DELAY_MS,
        connectTimeoutMs: ensemble.electionConnectTimeoutMs,
        maxHandshakeCount: MAX_HANDSHAKES,
        maxNonMemberCount: MAX_NON_MEMBERS,
      },
      { network: electionNetwork, clock, trace: log },
      {
        onElected: (role, outcome) => this.#onElected(role, outcome),
        onRevoked: () => this.#onRevoked(),
        onNewerConfig: (newer) => {
          log.info({ version: int64ToHex(newer.version) }, ENSEMBLE_CHANGED);
          this.membership.commit(newer);
        },
        onVoteNeeded: () => {
          if (this.#state.kind === 'backoff') this.#look();
        },
        onVoterLooking: (from) => this.#onVoterLooking(from),
        onConflict: (voter, conflict) => this.joining.conflicts.onConflict(voter, conflict),
        onEmptyLeader: (leader, epoch) => this.#onEmptyLeader(leader, epoch),
        onOtherList: (voter, difference) => this.joining.conflicts.onOtherList(voter, difference),
        onListening: (port) => log.info({ port }, 'waiting for votes'),
        onListenFailed: (reason) =>
          server.fatal(new StartError(reason), 'cannot listen on the election port'),
      },
    );
  }

  #makeDeclared(): DeclaredMembers | null {
    const { ensemble, serverId, clock, random, log, readDeclaredSize: readSize } = this.#parts;
    if (ensemble.declared === null) return null;
    assert(readSize !== undefined, 'declaredSize needs a reader');
    return new DeclaredMembers({
      serverId,
      clock,
      random,
      log,
      readSize,
      lines: ensemble.declared.lines,
      membership: this.membership,
      leading: () => (this.state === 'established' ? this.#leading : null),
      handOver: (to) => void this.handOvers.request(to),
      wake: () => this.joining.wake(),
    });
  }

  /** State of this server in the output of `mntr`; LOOKING while there is no leader. */
  get peerState(): PeerState {
    return this.#election.peerState;
  }

  get state(): MemberState['kind'] {
    return this.#state.kind;
  }

  /** Null while there is no leader. */
  get role(): MemberRole | null {
    return 'role' in this.#state ? this.#state.role : null;
  }

  get leaderId(): ServerId | null {
    return 'role' in this.#state ? this.#state.leader : null;
  }

  get servedLeader(): ServerId | null {
    return this.#state.kind === 'established' ? this.#state.leader : null;
  }

  get #leading(): LeadingRole | null {
    return this.role instanceof LeadingRole ? this.role : null;
  }

  /** The state of the role that calls a method of RoleHost. */
  get #caller(): RoleState {
    assert('role' in this.#state, 'a role that has ended must report nothing');
    return this.#state;
  }

  get #search(): Search {
    assert('search' in this.#state, 'a member that serves or has stopped looks for no leader');
    return this.#state.search;
  }

  /** Changes the state, and cancels the timer of the previous one. */
  #enter(next: MemberState): void {
    const { state: kind, role } = this;
    assert(
      MEMBER_TRANSITIONS[kind].includes(next.kind),
      `member: ${next.kind} cannot follow ${kind}`,
    );
    if ('role' in next && next.role !== role) {
      assert(role === null, 'a role starts only after the previous one has ended');
      assert(this.#parts.clients.current === null, 'a role starts only while no service runs');
    }
    this.#timer?.cancel();
    this.#state = next;
  }

  /** How far the history of this server reaches, or what it has acknowledged as a witness. */
  get position(): HistoryPosition {
    const { replica, epochs, position } = this.#parts;
    return position?.current ?? { epoch: epochs.current, zxid: replica.lastZxid };
  }

  /** Status of this server as a member that has a leader; null while there is none. */
  get status(): MemberStatus | null {
    const role = this.role;
    if (role === null) return null;
    return {
      peerState: `${this.peerState.toLowerCase()} - broadcast`,
      observerMasterId: this.#isObserver ? role.masterId : null,
      proposals: role.proposalSizes,
    };
  }

  /** The ensemble as this server sees it; null while there is no leader. */
  get quorumStatus(): QuorumStatus | null {
    const { serverId, config } = this.#parts;
    if (!('role' in this.#state)) return null;
    const { leader: leaderId, role } = this.#state;
    const servers = [...this.membership.committed.servers.values()];
    const { clientPortAddress: clientHost } = config;
    return { serverId, leaderId, clientHost, servers, observers: role.observers };
  }

  start(): void {
    this.#election.start();
    this.joining.start();
    this.#look();
  }

  stop(): void {
    const { role } = this;
    this.#enter({ kind: 'stopped' });
    this.joining.stop();
    this.#digests.stop();
    this.#readOnly.stop();
    role?.stop();
    this.#election.stop();
  }

  /** Dials the members without a connection now. An election can otherwise wait for a minute. */
  reconnect(): void {
    this.#election.reconnect();
  }

  /** Distributes the clients evenly over all members. Returns null if this server does not lead. */
  balanceClients(): Promise<BalanceResult> | null {
    return this.#leading?.balance.start() ?? null;
  }

  /** Replaces the admin token of the ensemble. Returns undefined if this server does not lead. */
  rotateToken(): Promise<readonly number[]> | undefined {
    const role = this.#leading;
    return role?.leader.isEstablished ? role.secrets.rotateToken(role.leader.epoch) : undefined;
  }

  /** Keeps the others from depending on a disk that makes no progress. Called periodically. */
  checkDisk(): void {
    const { progress } = this.#parts;
    const { role, state } = this;
    this.#releaseClientsIfStalled();
    if (state === 'preparing') {
      this.#leaveElectionIfWaiting();
    } else if (role instanceof LeadingRole && state !== 'synchronizing') {
      role.resignation.step();
    } else if (!progress.isDiskStalled) {
      return;
    } else if (state === 'electing') {
      this.#look();
    } else if (role instanceof LeadingRole && !this.#backoff.hasFailed) {
      // The leader steps down only once, because the other disks may be as slow.
      this.cannotLead();
      role.leader.end('its disk is stalled or full');
    }
  }

  /** Gives up the data of this server, which then repairs itself like one that cannot load it. */
  #onOutvoted(problem: string): void {
    const { replica, clients, server } = this.#parts;
    const recorded = this.repair
      .onOutvoted(problem)
      .catch((error: Error) => server.fatal(error, 'the data of this server is wrong'));
    replica.discard(problem, recorded);
    this.joining.onDamaged();
    this.#designated = null;
    const { role } = this.#caller;
    assert(!(role instanceof WitnessRole), 'a witness has no digest');
    const why = 'its data differs from that of a quorum';
    if (role instanceof LeadingRole) role.leader.end(why);
    else role.learner.end(why);
    clients.disconnectClients(NOT_RETAINED.outvoted);
  }

  /** Without its disk, this server cannot follow the next leader, so its clients must move. */
  #releaseClientsIfStalled(): void {
    const { progress, clients } = this.#parts;
    const isStalled = progress.isDiskSlow && clients.state === 'retaining';
    if (isStalled) clients.disconnectClients(NOT_RETAINED.disk);
  }

  // -- RoleHost -----------------------------------------------------------------------------------

  serve(service: Service, epoch: number): void {
    const { log, metrics, clock, ensemble, clients, epochs, repair } = this.#parts;
    const { role, leader } = this.#caller;
    const { servedEpoch, sinceMs: lookedMs } = this.#search;
    const { mode } = service;
    const sinceMs = clock.monotonicMs();
    const quorumSize = (): number => this.membership.committed.voters.size;
    const hideGauges = metrics.show({ quorum_size: quorumSize, ...role.gauges });
    this.#enter({ kind: 'established', role, leader, epoch, sinceMs, hideGauges });
    this.#election.establishEpoch(int64FromNumber(epoch));
    if (epoch > servedEpoch) this.#backoff.onNewLeader();
    repair.complete(epochs.ids);
    this.joining.onServing();
    this.#digests.onServing();
    // Servers that an operator adds to the lines later have had no vote in this epoch.
    const isOnlyVoter = mode === 'leader' && quorumSize() === 1;
    if (isOnlyVoter && !this.membership.isChangeable) epochs.recordAlone();
    this.#canLead = true;
    const ms = Math.round(sinceMs - lookedMs);
    metrics.unavailable_time.add(ms);
    if (mode === 'leader') metrics.leader_unavailable_time.add(ms);
    log.info({ mode, epoch, ms }, mode === 'witness' ? 'voting without data' : 'serving clients');
    // Apache's server may have led while clients were retained. It commits no fences, and its
    // followers forget the ids of earlier epochs.
    const isMissed = epoch > servedEpoch + 1 && !epochs.ids.has(servedEpoch);
    if (isMissed && clients.state === 'retaining') clients.disconnectClients(NOT_RETAINED.apache);
    const hasNoClients = mode === 'witness' || (mode === 'leader' && !ensemble.leaderServes);
    this.#serveClients(service, hasNoClients ? 'without clients' : 'with clients');
    this.handOvers.onLeader(leader);
  }

  get configVersions(): ConfigVersions {
    return this.#election.configVersions;
  }

  historyEpochOf(voter: ServerId): number | null {
    const offer = this.#election.histories.offerOf(voter);
    if (offer !== undefined) return Math.max(offer.peerEpoch.lo, epochOf(offer.zxid));
    if (!this.#parts.ensemble.witnesses.has(voter)) return null;
    // A witness offers no history, but reports the epochs that it has acknowledged.
    return Math.max(0, ...(this.#election.histories.lineageOf(voter)?.epochIds.keys() ?? []));
  }

  refusesHistoryOf(id: ServerId): boolean {
    return this.joining.conflicts.refuses(id);
  }

  endangers(voter: ServerId, lastZxid: Zxid): boolean {
    const isEndangered = this.joining.conflicts.endangers(voter, lastZxid);
    if (isEndangered) this.cannotLead();
    return isEndangered;
  }

  isEmpty(id: ServerId): boolean {
    return this.#election.histories.lineageOf(id)?.hasZnodes === false;
  }

  admits(id: ServerId | null): boolean {
    return this.declared === null || (id !== null && this.declared.admits(id));
  }

  isOkapi(id: ServerId): boolean {
    return id === this.#successor || this.#election.histories.lineageOf(id) !== undefined;
  }

  rejected(why: Rejection): void {
    // A leader that has lost its quorum without noticing it can also have an earlier epoch, but not
    // twice in a row.
    if (this.#backoff.hasFailed) this.joining.conflicts.onRejected(this.#caller.role.masterId, why);
  }

  get learnerType(): 'participant' | 'observer' {
    // As with Apache's server, a server that is not a member follows without a vote.
    const { replica, position } = this.#parts;
    if (position !== null) return 'participant';
    const byDefault = replica.isLogging ? 'participant' : 'observer';
    return this.membership.own?.role ?? byDefault;
  }

  get #isObserver(): boolean {
    return this.learnerType === 'observer';
  }

  designated(leader: ServerId): void {
    const { serverId, position } = this.#parts;
    if (leader === serverId && position !== null) return;
    if (this.joining.isCatchingUp) return;
    if (this.membership.committed.voters.has(leader)) this.#designated = leader;
  }

  get canTakeOver(): boolean {
    return this.#canLead && !this.#parts.progress.isDiskSlow && this.#parts.server.canTakeOver();
  }

  handedOver(leader: ServerId): void {
    this.designated(leader);
    // An observer has had no notification from a voter that started after it.
    this.#successor = leader;
    // A follower that serves this observer could not tell the leader which clients have stayed.
    if (this.#designated === null || this.#masterPort !== null) return;
    const state = this.#caller;
    assert(state.kind === 'established', 'only an established leader hands over');
    this.#enter({ ...state, kind: 'handing over' });
    this.#stopServing();
  }

  handOverCancelled(refusal: string): void {
    this.#parts.clients.resumeRequests();
    this.handOvers.end({ refusal });
  }

  ended(why: string, failure?: QuorumFailure): void {
    // The other servers may be unable to connect to this one, which wins each election.
    if (failure === 'NOT_CONNECTED' && this.#backoff.hasFailed) this.cannotLead();
    const state = this.#caller;
    const isHandingOver = state.kind === 'handing over';
    const delayMs = this.#designated === null ? this.#takeBackoff(state) : 0;
    if (isHandingOver) this.#parts.log.info({ why }, 'following the next leader');
    else this.#parts.log.warn({ why, delayMs }, 'looking for a leader again');
    // An observer cannot tell the restart of the follower that serves it from a failure.
    if (state.kind === 'established' && this.#designated === null && this.#masterPort === null)
      this.#parts.metrics.okapi_leader_losses_total.add(1);
    const search = searchAfter(state, failure !== undefined);
    if (state.kind !== 'synchronizing') state.hideGauges();
    this.joining.onLooking(state.kind !== 'synchronizing');
    if (!isHandingOver) this.#stopServing();
    if (delayMs > 0) {
      this.#enter({ kind: 'backoff', search });
      this.#election.pause();
      this.#after(delayMs, () => this.#look());
    } else {
      this.#look(search);
    }
  }

  /** Ends the service of the role. As a rule, its clients wait for the next leader. */
  #stopServing(): void {
    const { clients } = this.#parts;
    const retention =
      this.#masterPort === null
        ? retentionAfter(this.#caller, this.#parts)
        : NOT_RETAINED.observerMaster;
    if (typeof retention === 'string') clients.disconnectClients(retention);
    else clients.retainClients(this.state === 'handing over' ? 'hand-over' : 'election', retention);
  }

  cannotLead(): void {
    this.#canLead = false;
  }

  /** Returns how long to wait after a role, in ms. */
  #takeBackoff(state: RoleState): number {
    const isLeader = state.role instanceof LeadingRole;
    const servedMs = 'epoch' in state ? this.#parts.clock.monotonicMs() - state.sinceMs : null;
    const delayMs = this.#backoff.onEnded(servedMs, isLeader);
    if (isLeader || !this.#isObserver) return delayMs;
    return Math.max(delayMs, this.#parts.ensemble.observerReconnectDelayMs);
  }

  // -- JoiningMember ------------------------------------------------------------------------------

  get hasRole(): boolean {
    return this.role !== null || this.#designated !== null;
  }

  lookAgain(): void {
    this.#election.pause();
    if (this.state === 'electing' || this.state === 'backoff') this.#look();
  }

  stepDown(why: LeaderEnd): void {
    this.#leading?.leader.end(why);
  }

  // -- members ------------------------------------------------------------------------------------

  get #ensembleFacts(): EnsembleFacts {
    const { committed, proposed: lastSeen, own } = this.membership;
    const { listensOnAllIps } = this.#parts.ensemble;
    const listen = listeningEndpointsOfLine(own, (it) => it.electionPort, listensOnAllIps);
    return { committed, lastSeen, learnerType: this.learnerType, listen };
  }

  #onMembersChanged(): void {
    const { replica, configFiles, position } = this.#parts;
    this.#parts.server.onMembersChanged();
    this.#election.reconfigure(this.#ensembleFacts);
    this.joining.wake();
    const { own } = this.membership;
    if (own?.role === 'participant' && !replica.isLogging && position === null) {
      const reason =
        'as an observer with syncEnabled=false it has written no log, and now it has a vote; restart it';
      const stored = configFiles?.settled() ?? Promise.resolve();
      void stored.then(() => this.#parts.server.fatal(new StartError(reason), 'cannot vote'));
    }
    if (own === undefined || this.declared !== null) return;
    for (const change of this.#portChanges.follow(own))
      this.#parts.server.moveClientPort(...change);
  }

  // -- looking for a leader -----------------------------------------------------------------------

  /**
   * Starts an election. This server votes with everything that earlier roles have logged, so that
   * must be on disk first.
   */
  #look(search: Search = this.#search): void {
    const { replica, epochs, position, clock, metrics } = this.#parts;
    this.#enter({ kind: 'preparing', search: { ...search, sinceMs: clock.monotonicMs() } });
    metrics.looking_count.add(1);
    this.#leaveElectionIfWaiting();
    this.#releaseClientsIfStalled();
    this.#expectReadOnly();
    void replica
      .whenIdle()
      .then(() => epochs.settled())
      .then(() => position?.settled())
      .then(() => {
        if (this.#state.kind === 'stopped') return;
        // There can be many observers, so each waits for a random time.
        const { observerElectionDelayMs } = this.#parts.ensemble;
        const waits = this.#isObserver && this.#designated === null;
        const delayMs = waits ? this.#parts.random() * observerElectionDelayMs : 0;
        this.#after(delayMs, () => this.#voteWhenAble());
      });
  }

  /** Prepares the read-only mode, unless this server may have lost data. */
  #expectReadOnly(): void {
    if (this.joining.hasOwnData) this.#readOnly.expect();
  }

  /** Stops reporting the previous leader while the disk delays the vote; others would follow it. */
  #leaveElectionIfWaiting(): void {
    const { diskWaitMs, isDiskStalled } = this.#parts.progress;
    if (diskWaitMs > 0) this.#election.pause();
    if (isDiskStalled) this.#designated = null;
  }

  /** Each role begins with a write, so the others would wait for a server whose disk hangs. */
  #voteWhenAble(): void {
    const { progress, clock } = this.#parts;
    // The operations of a slow disk can overlap for ever, and the quorum may need this vote.
    const isOverdue = clock.monotonicMs() - this.#search.sinceMs >= progress.limitMs;
    const waits = isOverdue ? progress.isDiskStalled : progress.isDiskSlow;
    const limits = waits ? null : this.joining.limits;
    if (limits === null) this.#after(VOTE_RETRY_MS, () => this.#voteWhenAble());
    else this.#vote(limits);
  }

  #vote(limits: VoteLimits): void {
    const { replica, position } = this.#parts;
    const { lastProcessedZxid } = replica.database;
    // If data may have been lost, the server does not vote, whatever its log contains.
    const isUnknown = position === null && equalInt64(lastProcessedZxid, INT64_MINUS_ONE);
    const zxid = isUnknown ? INT64_MINUS_ONE : this.position.zxid;
    const currentEpoch = int64FromNumber(this.position.epoch);
    const designated = this.#designated;
    this.#designated = null;
    if (designated !== this.#successor) this.#successor = null;
    this.#enter({ kind: 'electing', search: this.#search });
    if (designated !== null) {
      this.#election.follow(designated, zxid, currentEpoch);
      return;
    }
    this.joining.onVote();
    this.#election.look({
      ...limits,
      zxid,
      currentEpoch,
      isCandidate: this.mayBeCandidate && limits.isCandidate !== false,
      // No other server may be able to lead, if this one has the longest history.
      isCandidateByChange: limits.isCandidateByChange || this.#backoff.hasFailedRepeatedly,
      completesQuorum: !this.#backoff.hasFailed,
      suspect: this.#search.suspect,
      hasAskedMembers: this.declared !== null,
    });
    this.#expectCandidate();
  }

  /** Lets a suspect, and then this server, stand again if no other one is elected in time. */
  #expectCandidate(): void {
    // Earlier notifications may have decided the election already.
    if (this.#state.kind !== 'electing') return;
    const { suspect, ...cleared } = this.#search;
    if (suspect !== undefined) {
      this.#after(SUSPECT_MS[suspect === this.serverId ? 'leader' : 'learner'], () => {
        // A new round would void a decision that is about to be made.
        if (this.#election.isDeciding) return this.#expectCandidate();
        this.#election.pause();
        this.#look(cleared);
      });
    }
    if (this.#canLead || suspect !== undefined) return;
    this.#after(STAND_ASIDE_MS, () => {
      // No other server could be elected, and this one may be able to lead now.
      this.#canLead = true;
      this.lookAgain();
    });
  }

  /** Whether this server can be elected. */
  get mayBeCandidate(): boolean {
    return this.#canLead && this.#parts.position === null;
  }

  #onElected(role: Exclude<PeerState, 'LOOKING'>, { vote }: Outcome): void {
    if (this.#isOutdated('electing')) return;
    const { config, ensemble, log, clock, metrics, repair } = this.#parts;
    const search = this.#search;
    assert(role !== 'LEADING' || !repair.damage?.needsQuorum, 'unreadable data must not lead');
    const ms = Math.round(clock.monotonicMs() - search.sinceMs);
    metrics.election_time.add(ms);
    log.info({ role, leader: vote.leader, zxid: zxidToString(vote.zxid), ms }, 'leader elected');
    this.#readOnly.end();
    // A leader with a shorter history fails again and again if its quorum needs this server.
    const { epoch, zxid } = this.position;
    const isAhead = (epoch - vote.peerEpoch.lo || compareInt64(zxid, vote.zxid)) > 0;
    if (isAhead && this.#backoff.hasFailedRepeatedly) this.#canLead = true;
    // Apache's leaders cannot be told which clients have stayed.
    const isApache = role !== 'LEADING' && !this.isOkapi(vote.leader);
    if (isApache) this.#parts.clients.disconnectClients(NOT_RETAINED.apache);
    const limitMs = silenceLimitOf({ ...ensemble, tickTimeMs: config.tickTimeMs });
    const hasLimit = limitMs !== null && !isApache && this.#masterPort === null;
    const startLimitMs = hasLimit ? Math.max(limitMs, search.patienceMs) : null;
    const next = this.#newRole(role, vote.leader, startLimitMs);
    this.#enter({ kind: 'synchronizing', role: next, leader: vote.leader, search, startLimitMs });
    next.start();
  }

  #newRole(
    role: Exclude<PeerState, 'LOOKING'>,
    leader: ServerId,
    startLimitMs: number | null,
  ): MemberRole {
    const parts = { ...this.#parts, host: this, startLimitMs };
    if (role === 'LEADING') return new LeadingRole(parts);
    const masters = learnerMasters(leader, {
      membership: this.membership,
      ensemble: parts.ensemble,
      random: parts.random,
      observerMasterPort: this.#masterPort,
      hasFailed: this.#backoff.hasFailedRepeatedly,
    });
    if (parts.position !== null) return new WitnessRole(parts, parts.position, masters);
    return new LearningRole(parts, role === 'OBSERVING' ? 'observer' : 'follower', masters);
  }

  /** Gives up a role that has changed nothing yet, because the election continues. */
  #onRevoked(): void {
    if (this.#isOutdated('synchronizing')) return;
    this.#caller.role.stop();
    this.#enter({ kind: 'electing', search: this.#search });
    this.#expectReadOnly();
    this.#expectCandidate();
  }

  /**
   * Returns whether an event of the election comes too late, and ends that election if so.
   * Notifications that arrive together are all counted before their events are reported, and an
   * earlier event can have ended the role or begun a claim.
   */
  #isOutdated(expected: MemberState['kind']): boolean {
    const { kind } = this.#state;
    if (kind === expected) return false;
    assert(this.role === null, `an election cannot end or continue in the state ${kind}`);
    this.#election.pause();
    return true;
  }

  #onVoterLooking(voter: ServerId): void {
    const { role } = this;
    if (!(role instanceof LeadingRole)) {
      role?.learner.onVoterLooking();
      return;
    }
    role.onVoterLooking(voter);
    const historyEpoch = this.historyEpochOf(voter);
    if (historyEpoch !== null && this.joining.conflicts.mustYieldTo(voter)) {
      role.stepDownFor(historyEpoch);
    }
  }

  #onEmptyLeader(leader: ServerId, epoch: number): void {
    // A witness has no data to give to an empty ensemble.
    if (this.#parts.position !== null || this.#isOutdated('electing')) return;
    const claimed = this.joining.conflicts.claimedEpoch(leader, epoch);
    if (claimed === null) return;
    this.#enter({ kind: 'claiming', search: this.#search });
    this.#election.pause();
    this.#readOnly.end();
    this.joining.conflicts.claim(claimed, () => {
      if (this.#state.kind !== 'stopped') this.#look();
    });
  }

  /** Runs a service. Clients read the configuration of this server, which is not replicated. */
  #serveClients(service: Service, whom: 'with clients' | 'without clients'): void {
    const { replica, clock, clients } = this.#parts;
    const { text, version } = this.membership.current;
    replica.database.tree.setConfig(text, version, clock.wallMs());
    clients.serve(service, whom);
  }

  /** Port on which followers serve this server; null if only the leader does. */
  get #masterPort(): number | null {
    return this.#isObserver ? this.#parts.ensemble.observerMasterPort : null;
  }

  /** Runs a task after a delay, unless the state changes first. */
  #after(delayMs: number, run: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#parts.clock.setTimer(delayMs, run);
  }
}
