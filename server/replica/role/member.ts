import assert from 'node:assert';
import type { ConfigFiles } from '../../../config/config-files.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import { listeningEndpointsOfLine } from '../../../election/membership/server-line.ts';
import type { Network } from '../../../election/ports.ts';
import type { ConfigVersions } from '../../../election/vote/config-versions.ts';
import { ElectionService, type EnsembleFacts } from '../../../election/vote/election-service.ts';
import type { Outcome } from '../../../election/vote/vote-tracker.ts';
import type { QuorumFailure } from '../../../election/zab/leader-effects.ts';
import type { Rejection } from '../../../election/zab/learner-effects.ts';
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
import { Conflicts } from './joining/conflicts.ts';
import { Joining, type VoteLimits } from './joining.ts';
import { LeadingRole } from './leader/leading-role.ts';
import { PlannedHandOver } from './leader/planned-hand-over.ts';
import type { LearnerMasterAddress } from './learner/leader-connection.ts';
import { learnerMasters } from './learner/learner-masters.ts';
import { LearningRole } from './learner/learning-role.ts';
import { WitnessRole } from './learner/witness-role.ts';
import { MEMBER_TRANSITIONS, type MemberRole, type MemberState } from './member-state.ts';
import { Membership } from './membership.ts';
import { PortChanges } from './port-changes.ts';
import { ReadOnlyMode } from './read-only-mode.ts';
import { reportOtherList } from './report-other-list.ts';
import { ENSEMBLE_CHANGED, type RoleHost, type RoleParts } from './role.ts';
import { RoleBackoff } from './role-backoff.ts';

/**
 * A leader that has lost its quorum sends no vote for this time, unless it receives one. If it can
 * only send, the others would elect it again, and try to connect to it for `initLimit`.
 */
const LISTEN_MS = 1000;
/** Time without a message after which a silence has ended a role, not a closed connection. */
const SILENT_MS = 1000;

export type MemberParts = Omit<RoleParts, 'host'> & {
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
const FINALIZE_WAIT_MS = 200;
/** Delay between attempts to listen on the election port. */
const BIND_RETRY_DELAY_MS = 1000;
/**
 * Largest number of connections that have not identified themselves, and of servers that are in no
 * configuration.
 */
const MAX_HANDSHAKES = 64;
const MAX_NON_MEMBERS = 64;
/** Time for which a server that could not lead votes only for others. */
const STAND_ASIDE_MS = 10_000;
/** Interval at which a server whose vote waits for its disk or for replies checks again. */
const VOTE_RETRY_MS = 50;

/**
 * A member of an ensemble. It looks for a leader, then leads, follows or observes, and starts again
 * when that role has ended; see {@link MemberState}.
 */
export class Member implements RoleHost {
  readonly #parts: MemberParts;
  readonly #election: ElectionService;
  #hideRoleGauges = (): void => {};
  readonly #conflicts: Conflicts;
  readonly joining: Joining;
  readonly #digests: DigestComparison;
  readonly membership: Membership;
  /** Null without `declaredSize`. */
  readonly declared: DeclaredMembers | null;
  /** Leader that the previous one has designated; null if an election decides. */
  #designated: ServerId | null = null;
  /** Leader by a hand-over, until the next election. Only Okapi's servers take part in one. */
  #successor: ServerId | null = null;
  readonly handOvers: PlannedHandOver;
  #state: MemberState = { kind: 'new' };
  /** Timer of the present state. */
  #timer: Timer | null = null;
  /** The last server that was elected; null before the first election. */
  leaderId: ServerId | null = null;
  readonly #portChanges: PortChanges;
  /** The leader that this server has left because it was silent; null if there is none. */
  #silentLeader: ServerId | null = null;
  /** Time in ms for which the last role that served had heard nothing when it ended. */
  #silentMs = 0;
  /** Epoch in which this server has last served. */
  #servedEpoch = 0;
  readonly #backoff: RoleBackoff;
  readonly #readOnly: ReadOnlyMode;
  /** False after this server was elected and could not listen for followers. */
  #canLead = true;
  #lookingSinceMs = 0;

  constructor(parts: MemberParts) {
    this.#parts = parts;
    this.#backoff = new RoleBackoff(parts.clock);
    this.#readOnly = new ReadOnlyMode({
      ...parts,
      isEnabled: parts.config.readOnlyModeEnabled && parts.position === null,
      hasLeftEarly: () => this.#silentMs >= SILENT_MS,
      serve: (service) => this.#serveClients(service, 'with clients'),
    });
    this.handOvers = new PlannedHandOver({
      clock: parts.clock,
      leading: () => (this.role instanceof LeadingRole ? this.role : null),
      abstain: () => this.cannotLead(),
    });
    this.#conflicts = new Conflicts({
      ...parts,
      voters: () => this.membership.committed.voters,
      lineageOf: (id) => this.#election.lineageOf(id),
      obstacle: () => this.#election.obstacle,
    });
    const { ensemble, serverId, electionNetwork, clock, log, config, epochs } = parts;
    this.#portChanges = new PortChanges(config);
    this.membership = new Membership({
      serverId,
      ensemble,
      isChangeable: config.reconfigEnabled || ensemble.declared !== null,
      tree: parts.replica.database.tree,
      lastLogged: parts.replica.isLogging ? parts.replica.lastZxid : null,
      isOwnHistory: epochs.source === 'files' || epochs.standalone === epochs.current,
      files: parts.configFiles,
      log,
      versions: () => this.configVersions,
      onChanged: () => this.#onMembersChanged(),
    });
    this.declared = this.#makeDeclared();
    this.joining = this.#makeJoining();
    this.#digests = new DigestComparison({
      ...parts,
      network: electionNetwork,
      members: () => this.membership,
      leader: () => (this.state === 'established' ? this.leaderId : null),
      isOkapi: (id) => this.isOkapi(id),
      onOutvoted: (problem) => this.#onOutvoted(problem),
    });
    parts.replica.live.onDigestMismatch = (zxid) => this.#digests.onMismatch(zxid);
    this.#election = new ElectionService(
      {
        myId: serverId,
        ...this.#ensembleFacts,
        oracle: parts.oracle,
        line: this.membership.own,
        reconfigEnabled: this.membership.isChangeable,
        allowsStaticMembers: ensemble.declared !== null,
        onProbe: (from) => this.#digests.onProbe(from) + this.joining.onProbe(),
        isWitness: parts.position !== null,
        lineage: () => this.#conflicts.lineage,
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
        onConflict: (voter, conflict) => this.#conflicts.onConflict(voter, conflict),
        onEmptyLeader: (leader, epoch) => this.#onEmptyLeader(leader, epoch),
        onOtherList: (voter, difference) =>
          reportOtherList(log, this.membership.committed.voters, voter, difference),
        onListening: (port) => log.info({ port }, 'waiting for votes'),
        onListenFailed: (reason) =>
          parts.server.fatal(new StartError(reason), 'cannot listen on the election port'),
      },
    );
  }

  #makeDeclared(): DeclaredMembers | null {
    const { ensemble, readDeclaredSize: readSize } = this.#parts;
    if (ensemble.declared === null) return null;
    assert(readSize !== undefined, 'declaredSize needs a reader');
    return new DeclaredMembers({
      ...this.#parts,
      readSize,
      lines: ensemble.declared.lines,
      membership: this.membership,
      leading: () =>
        this.state === 'established' && this.role instanceof LeadingRole ? this.role : null,
      handOver: (to) => void this.handOvers.request(to),
      wake: () => this.joining.wake(),
    });
  }

  #makeJoining(): Joining {
    return new Joining({
      ...this.#parts,
      network: this.#parts.electionNetwork,
      membership: this.membership,
      conflicts: this.#conflicts,
      declared: this.declared,
      member: {
        position: () => ({
          peerEpoch: int64FromNumber(this.position.epoch),
          zxid: this.position.zxid,
        }),
        damage: () => this.repair.damage,
        hasEpoch: () =>
          this.#parts.position === null ? this.epochs.source !== 'none' : this.position.epoch > 0,
        elected: () => (this.role === null ? null : this.leaderId),
        hasRole: () => this.role !== null || this.#designated !== null,
        leader: () => (this.state === 'established' ? this.leaderId : null),
        lineageOf: (id) => this.#election.lineageOf(id),
        proposalOf: (id) => this.#election.proposalOf(id),
        connect: (id) => this.#election.connect(id),
        lookAgain: () => this.#lookAgain(),
        stepDown: (why) => {
          if (this.role instanceof LeadingRole) this.role.leader.end(why);
        },
      },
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

  /** The role that calls a method of RoleHost. */
  get #caller(): MemberRole {
    const { role } = this;
    assert(role !== null, 'a role that has ended must report nothing');
    return role;
  }

  /** Changes the state, and cancels the timer of the previous one. */
  #enter(next: MemberState): void {
    const { kind } = this.#state;
    assert(
      MEMBER_TRANSITIONS[kind].includes(next.kind),
      `member: ${next.kind} cannot follow ${kind}`,
    );
    this.#timer?.cancel();
    this.#state = next;
  }

  get serverId(): ServerId {
    return this.#parts.serverId;
  }

  get directory(): MemberParts['directory'] {
    return this.#parts.directory;
  }

  get repair(): Repair {
    return this.#parts.repair;
  }

  get epochs(): Epochs {
    return this.#parts.epochs;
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
    const { leaderId, role } = this;
    if (role === null || leaderId === null) return null;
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
    return this.role instanceof LeadingRole ? this.role.balance.start() : null;
  }

  /** As in LeaderSecrets. Returns undefined if this server does not lead. */
  rotateToken(): Promise<readonly number[]> | undefined {
    const { role } = this;
    if (!(role instanceof LeadingRole && role.leader.isEstablished)) return undefined;
    return role.secrets.rotateToken(role.leader.epoch);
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
      // Only once, because no other disk may be faster.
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
    const role = this.#caller;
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
    const { log, metrics, clock, ensemble, clients } = this.#parts;
    const role = this.#caller;
    this.#enter({ kind: 'established', role });
    this.#election.establishEpoch(int64FromNumber(epoch));
    const ms = Math.round(clock.monotonicMs() - this.#lookingSinceMs);
    metrics.unavailable_time.add(ms);
    this.#backoff.onServing(epoch > this.#servedEpoch);
    this.repair.complete(this.epochs.ids);
    this.joining.onServing();
    this.#digests.onServing();
    // Servers that an operator adds to the lines later have had no vote in this epoch.
    const { isChangeable, committed } = this.membership;
    const isOnlyVoter = service.mode === 'leader' && committed.voters.size === 1;
    if (isOnlyVoter && !isChangeable) this.epochs.recordAlone();
    this.#canLead = true;
    if (service.mode === 'leader') metrics.leader_unavailable_time.add(ms);
    const quorumSize = (): number => this.membership.committed.voters.size;
    this.#hideRoleGauges = metrics.show({ quorum_size: quorumSize, ...role.gauges });
    const { mode } = service;
    log.info({ mode, epoch, ms }, mode === 'witness' ? 'voting without data' : 'serving clients');
    const isAlone = service.mode === 'leader' && !ensemble.leaderServes;
    const hasNoClients = isAlone || service.mode === 'witness';
    if (this.#mayHaveMissedApache(epoch)) clients.disconnectClients(NOT_RETAINED.apache);
    this.#servedEpoch = epoch;
    this.#silentMs = 0;
    this.#serveClients(service, hasNoClients ? 'without clients' : 'with clients');
    if (this.leaderId !== null) this.handOvers.onLeader(this.leaderId);
  }

  /**
   * Whether Apache's server may have led while clients were retained. It commits no fences, and its
   * followers forget the ids of earlier epochs.
   */
  #mayHaveMissedApache(epoch: number): boolean {
    const isMissed = epoch > this.#servedEpoch + 1 && !this.epochs.ids.has(this.#servedEpoch);
    return isMissed && this.#parts.clients.state === 'retaining';
  }

  get configVersions(): ConfigVersions {
    return this.#election.configVersions;
  }

  historyEpochOf(voter: ServerId): number | null {
    const offer = this.#election.offerOf(voter);
    if (offer !== undefined) return Math.max(offer.peerEpoch.lo, epochOf(offer.zxid));
    if (!this.#parts.ensemble.witnesses.has(voter)) return null;
    // A witness offers no history, but reports the epochs that it has acknowledged.
    return Math.max(0, ...(this.#election.lineageOf(voter)?.epochIds.keys() ?? []));
  }

  refusesHistoryOf(id: ServerId): boolean {
    return this.#conflicts.refuses(id);
  }

  endangers(voter: ServerId, lastZxid: Zxid): boolean {
    const isEndangered = this.#conflicts.endangers(voter, lastZxid);
    if (isEndangered) this.cannotLead();
    return isEndangered;
  }

  isEmpty(id: ServerId): boolean {
    return this.#election.lineageOf(id)?.hasZnodes === false;
  }

  admits(id: ServerId | null): boolean {
    return this.declared === null || (id !== null && this.declared.admits(id));
  }

  isOkapi(id: ServerId): boolean {
    return id === this.#successor || this.#election.lineageOf(id) !== undefined;
  }

  rejected(why: Rejection): void {
    // A leader that has lost its quorum without noticing it can also have an earlier epoch, but not
    // twice in a row.
    if (this.#backoff.hasFailed) this.#conflicts.onRejected(this.#caller.masterId, why);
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
    // Followers may serve this observer next. They cannot tell the leader which clients have
    // stayed.
    if (this.#designated === null || this.#masterPort !== null) return;
    this.#enter({ kind: 'handing over', role: this.#caller });
    // With a leader of any release, no request is pending, and each MOVED has arrived.
    const retention = { limitMs: this.#patienceMs, keepsRequests: true };
    this.#parts.clients.retainClients('hand-over', retention);
  }

  handOverCancelled(refusal: string): void {
    this.#parts.clients.resumeRequests();
    this.handOvers.end({ refusal });
  }

  ended(why: string, failure?: QuorumFailure): void {
    // The other servers may be unable to connect to this one, which wins each election.
    if (failure === 'NOT_CONNECTED' && this.#backoff.hasFailed) this.cannotLead();
    const role = this.#caller;
    const isHandingOver = this.#state.kind === 'handing over';
    const delayMs = this.#designated === null ? this.#takeBackoff(role, failure) : 0;
    if (isHandingOver) this.#parts.log.info({ why }, 'following the next leader');
    else this.#parts.log.warn({ why, delayMs }, 'looking for a leader again');
    const hasLeft = 'learner' in role && role.learner.hasLeftSilentLeader;
    this.#silentLeader = hasLeft ? this.leaderId : null;
    this.#hideRoleGauges();
    this.joining.onLooking(isHandingOver || this.state === 'established');
    if (!isHandingOver) this.#stopServing(role);
    if (delayMs > 0) {
      this.#enter({ kind: 'backoff' });
      this.#election.pause();
      this.#after(delayMs, () => this.#look());
    } else {
      this.#look();
    }
  }

  /** Ends the service of a role that has failed. As a rule, clients wait for the next leader. */
  #stopServing(role: MemberRole): void {
    const { clients, replica } = this.#parts;
    if (role instanceof WitnessRole || this.#masterPort !== null) {
      clients.disconnectClients(NOT_RETAINED.observerMaster);
      return;
    }
    const isLeader = role instanceof LeadingRole;
    const keepsRequests = isLeader || role.learner.leaderCapabilities.fencesSessions;
    const limitMs = keepsRequests ? this.#patienceMs - role.silentMs : 0;
    const hasServed = this.#state.kind === 'established';
    if (hasServed) this.#silentMs = role.silentMs;
    if (hasServed && isLeader && limitMs <= 0) {
      clients.disconnectClients(NOT_RETAINED.late);
    } else if (!isLeader && replica.isLogBehind && role.silentMs >= SILENT_MS) {
      // It has not read from its leader, because its log made no progress.
      clients.disconnectClients(NOT_RETAINED.disk);
    } else {
      clients.retainClients('election', { limitMs, keepsRequests });
    }
  }

  /** Time without a leader after which clients must move: just before Apache's server says so. */
  get #patienceMs(): number {
    return this.#parts.config.tickTimeMs * (this.#parts.ensemble.syncLimitTicks - 0.5);
  }

  cannotLead(): void {
    this.#canLead = false;
  }

  /** Returns how long to wait after a role, in ms. */
  #takeBackoff(role: MemberRole, failure?: QuorumFailure): number {
    const isLeader = role instanceof LeadingRole;
    const delayMs = this.#backoff.onEnded(isLeader);
    if (failure === 'LOST' && isLeader && !role.hasHeardVoter) return Math.max(delayMs, LISTEN_MS);
    if (isLeader || !this.#isObserver) return delayMs;
    return Math.max(delayMs, this.#parts.ensemble.observerReconnectDelayMs);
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
  #look(): void {
    const { replica, epochs, position, clock, metrics } = this.#parts;
    this.#enter({ kind: 'preparing' });
    this.#lookingSinceMs = clock.monotonicMs();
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
        // There can be many observers, so they wait for a random time
        // (`observer.election.DelayMs`).
        const { observerElectionDelayMs } = this.#parts.ensemble;
        const waits = this.#isObserver && this.#designated === null;
        const delayMs = waits ? this.#parts.random() * observerElectionDelayMs : 0;
        this.#after(delayMs, () => this.#voteWhenAble());
      });
  }

  /** A server that may have lost data serves none of it. */
  #expectReadOnly(): void {
    if (this.joining.hasOwnData) this.#readOnly.expect();
  }

  /** Begins another election, because the limits of this server's vote have changed. */
  #lookAgain(): void {
    this.#election.pause();
    if (this.state === 'electing' || this.state === 'backoff') this.#look();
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
    const isOverdue = clock.monotonicMs() - this.#lookingSinceMs >= progress.limitMs;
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
    this.#enter({ kind: 'electing' });
    if (designated !== null) {
      this.#election.follow(designated, zxid, currentEpoch);
      return;
    }
    this.joining.onVote();
    const look = {
      ...limits,
      zxid,
      currentEpoch,
      isCandidate: this.mayBeCandidate && limits.isCandidate !== false,
      // No other server may be able to lead, if this one has the longest history.
      isCandidateByChange: this.#backoff.hasFailedRepeatedly,
      completesQuorum: !this.#backoff.hasFailed,
    };
    this.#election.look(look, this.#silentLeader);
    this.#expectCandidate();
  }

  /** Stands for election again if no other server is elected in time. */
  #expectCandidate(): void {
    // Earlier notifications may have decided the election already.
    if (this.#canLead || this.#state.kind !== 'electing') return;
    this.#after(STAND_ASIDE_MS, () => {
      // No other server could be elected, and this one may be able to lead now.
      this.#canLead = true;
      this.#lookAgain();
    });
  }

  /** Whether this server can be elected. */
  get mayBeCandidate(): boolean {
    return this.#canLead && this.#parts.position === null;
  }

  #onElected(role: Exclude<PeerState, 'LOOKING'>, { vote }: Outcome): void {
    if (this.#isOutdated('electing')) return;
    const { log, clock, metrics } = this.#parts;
    const ms = Math.round(clock.monotonicMs() - this.#lookingSinceMs);
    metrics.election_time.add(ms);
    log.info({ role, leader: vote.leader, zxid: zxidToString(vote.zxid), ms }, 'leader elected');
    this.#readOnly.end();
    this.#backoff.onStarted();
    this.leaderId = vote.leader;
    // A leader with a shorter history fails again and again if its quorum needs this server.
    const { epoch, zxid } = this.position;
    const isAhead = (epoch - vote.peerEpoch.lo || compareInt64(zxid, vote.zxid)) > 0;
    if (isAhead && this.#backoff.hasFailedRepeatedly) this.#canLead = true;
    // Apache's leaders cannot be told which clients have stayed.
    const isApache = role !== 'LEADING' && !this.isOkapi(vote.leader);
    if (isApache) this.#parts.clients.disconnectClients(NOT_RETAINED.apache);
    const next = this.#newRole(role, vote.leader);
    this.#enter({ kind: 'synchronizing', role: next });
    next.start();
  }

  #newRole(role: Exclude<PeerState, 'LOOKING'>, leader: ServerId): MemberRole {
    const parts = { ...this.#parts, host: this };
    if (role === 'LEADING') return new LeadingRole(parts);
    const masters = this.#mastersOf(leader);
    if (parts.position !== null) return new WitnessRole(parts, parts.position, masters);
    return new LearningRole(parts, role === 'OBSERVING' ? 'observer' : 'follower', masters);
  }

  /** Gives up a role that has changed nothing yet, because the election continues. */
  #onRevoked(): void {
    if (this.#isOutdated('synchronizing')) return;
    this.#caller.stop();
    this.#enter({ kind: 'electing' });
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
    if (!(role instanceof LeadingRole)) return;
    role.onVoterLooking();
    const historyEpoch = this.historyEpochOf(voter);
    if (historyEpoch !== null && this.#conflicts.mustYieldTo(voter)) {
      role.stepDownFor(historyEpoch);
    }
  }

  #onEmptyLeader(leader: ServerId, epoch: number): void {
    // A witness has nothing to give.
    if (this.#parts.position !== null || this.#isOutdated('electing')) return;
    const claimed = this.#conflicts.claimedEpoch(leader, epoch);
    if (claimed === null) return;
    this.#enter({ kind: 'claiming' });
    this.#election.pause();
    this.#readOnly.end();
    this.#conflicts.claim(claimed, () => {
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

  #mastersOf(leader: ServerId): readonly LearnerMasterAddress[] {
    return learnerMasters(leader, {
      ...this.#parts,
      membership: this.membership,
      observerMasterPort: this.#masterPort,
      hasFailed: this.#backoff.hasFailedRepeatedly,
    });
  }

  /** Runs a task after a delay, unless the state changes first. */
  #after(delayMs: number, run: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#parts.clock.setTimer(delayMs, run);
  }
}
