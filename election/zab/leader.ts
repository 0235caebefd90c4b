import assert from 'node:assert';
import { Fifo } from '../../lib/fifo.ts';
import type { Id } from '../../protocol/generated/data.ts';
import type { QuorumPacket } from '../../protocol/generated/quorum.ts';
import { compareInt64, INT64_ZERO, incrementInt64 } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import type { LearnerRequest } from '../../protocol/quorum-bodies.ts';
import { encodePacket, isShort } from '../../protocol/quorum-packet.ts';
import {
  firstZxidOf,
  isBeyondEpoch,
  mayFollow,
  type Zxid,
  zxidToString,
} from '../../protocol/zxid.ts';
import type { LoggedNeighbours } from '../../storage/log/log-search.ts';
import type { QuorumVerifier } from '../membership/quorum-verifier.ts';
import type { ServerId } from '../membership/server-id.ts';
import { Broadcast } from './broadcast.ts';
import type { CommittedLog } from './committed-log.ts';
import { ConnectedLearners } from './connected-learners.ts';
import { FollowerCommits } from './follower-commits.ts';
import { HandOver } from './hand-over.ts';
import { Heartbeat } from './heartbeat.ts';
import { HistorySync, type SyncSource } from './history-sync.ts';
import {
  type LeaderEffects,
  type LeaderEnd,
  type LeaderOptions,
  type LeaderProposal,
  QUORUM_FAILURES,
  type QuorumFailure,
} from './leader-effects.ts';
import { LeaderStart } from './leader-start.ts';
import {
  LearnerHandler,
  type LearnerInfo,
  type LearnerMaster,
  type MasterSide,
} from './learner-handler.ts';
import { PendingSyncs } from './pending-syncs.ts';
import { type EnsembleChange, QuorumInForce } from './quorum-in-force.ts';
import { SideProtocols } from './side-protocols.ts';
import { WitnessCalls } from './witness-calls.ts';

/**
 * The leader of an ensemble, after its election. It determines a new epoch, synchronizes a quorum
 * with its own history, and then proposes and commits transactions (ZAB's discovery,
 * synchronization and broadcast). A state machine without I/O; see LeaderEffects.
 *
 * Timeouts count half ticks in which the process was running. After a pause of this process,
 * learners are therefore not considered silent for that time.
 */
export class Leader<P extends LeaderProposal> implements LearnerMaster {
  readonly side: MasterSide = new SideProtocols();
  /** Planned end of this leader. `start` begins it. */
  readonly handOver: HandOver;
  readonly #options: LeaderOptions;
  readonly #effects: LeaderEffects<P>;
  readonly #broadcast: Broadcast<P>;
  readonly #learners: ConnectedLearners;
  readonly #sync: HistorySync;
  readonly #witnesses: WitnessCalls;
  readonly #pendingSyncs: PendingSyncs<LearnerHandler | (() => void)>;
  readonly #start: LeaderStart;
  readonly #quorum: QuorumInForce;
  readonly #followerCommits: FollowerCommits;
  /** Steps in the return of learners that wait for the commit of `zxid`. */
  readonly #returning = new Fifo<{ readonly zxid: Zxid; readonly run: () => void }>();
  #hasEnded = false;
  /** Within this leader's epoch, both advance in steps of one. */
  #lastCommitted: Zxid;
  #lastProposed: Zxid;
  readonly #heartbeat: Heartbeat;
  #halfTicks = 0;
  /** Number of half ticks since another server leads. */
  #leavingHalfTicks = 0;

  constructor(
    options: LeaderOptions,
    window: CommittedLog,
    effects: LeaderEffects<P>,
    nowMs: number,
  ) {
    const { sid, verifier, lastZxid } = options;
    assert(verifier.voters.has(sid), 'only voters can lead');
    assert(
      window.maxZxid === null || compareInt64(window.maxZxid, lastZxid) === 0,
      'the window must end where the history ends',
    );
    this.#options = options;
    this.#effects = effects;
    this.#lastCommitted = options.lastZxid;
    this.#lastProposed = options.lastZxid;
    this.#broadcast = new Broadcast<P>(verifier, {
      isReady: (proposal) => this.#effects.isReady(proposal),
      commit: (proposal) => this.#commit(proposal),
      committedAll: () => {
        this.#learners.endCommits();
        this.#release();
      },
    });
    this.#quorum = new QuorumInForce(verifier, this.#broadcast);
    this.#learners = new ConnectedLearners({
      ...options,
      verifier: () => this.#quorum.verifier,
      refuse: (learner, why) => this.refuse(learner, why),
    });
    this.handOver = new HandOver({
      sid,
      learners: this.#learners,
      verifier: () => this.#quorum.verifier,
      report: () => this.#effects.report(),
      isStable: () => this.isEstablished && !this.isLeaving && !this.#quorum.isChanging,
      isQuiet: () => this.outstandingCount + this.pendingSyncCount === 0 && this.#effects.isIdle(),
      handedOver: (next) => {
        this.#broadcast.stop();
        this.#effects.handedOver(next);
      },
      cancelled: (why) => this.#effects.handOverCancelled(why),
    });
    this.side.on('HANDOVER', (learner, data) => this.handOver.onAnswer(learner, data));
    this.#pendingSyncs = new PendingSyncs({
      ask: () => this.#askFollowers(),
      answer: (waiter) => {
        if (typeof waiter === 'function') waiter();
        else if (waiter.state === 'active') waiter.send(SYNC);
      },
    });
    this.#followerCommits = new FollowerCommits({
      learners: this.#learners,
      beforeSyncOf: (follower) => this.#pendingSyncs.proposedBefore(follower),
    });
    const source = this.#syncSource();
    this.#sync = new HistorySync(options, window, source, effects);
    this.#witnesses = new WitnessCalls(options, this.#learners, source);
    this.#start = new LeaderStart({
      options,
      learners: this.#learners,
      sync: this.#sync,
      witnesses: this.#witnesses,
      effects,
      verifier: () => this.#quorum.verifier,
      identified: (learner) => this.#heartbeat.onIdentified(learner),
      established: () => this.#establish(),
      confirm: (confirmed) => this.confirm(confirmed),
      end: (why) => this.end(why),
    });
    const heartbeat = {
      learners: this.#learners,
      lastProposed: () => this.#lastProposed,
      round: () => this.#pendingSyncs.round,
      onHalfTick: () => this.#onHalfTick(),
      onQuorumLost: () => this.fail(this.isEstablished ? 'LOST' : 'NOT_CONNECTED'),
    };
    this.#heartbeat = new Heartbeat(options, heartbeat, nowMs);
  }

  /** Starts the leader. An ensemble of one server has its quorum immediately. */
  start(): void {
    this.#start.begin();
  }

  /** Time at which `onTimeout` is due, in ms of the clock given to it. */
  get deadlineMs(): number {
    return this.#heartbeat.deadlineMs;
  }

  /** Whether no quorum has connected yet, so that this leader has no epoch. */
  get isDiscovering(): boolean {
    return this.#start.phase === 'discovery';
  }

  /** Whether this leader waits for voters that are receiving its history. */
  get isSynchronizing(): boolean {
    return this.#start.synchronizing.some((learner) => learner.isAdvancing);
  }

  get isEstablished(): boolean {
    return !this.#hasEnded && this.#start.phase === 'broadcast';
  }

  /**
   * Whether another server leads, after a change of the members or a hand-over. This leader then
   * commits nothing more, and ends when its followers have left.
   */
  get isLeaving(): boolean {
    return this.#quorum.isLeaving || this.handOver.isOver;
  }

  get #whyLeaving(): LeaderEnd {
    return this.handOver.isOver
      ? 'another server has taken over'
      : 'another server leads the changed ensemble';
  }

  /** Epoch of this leader; 0 until it is determined. */
  get epoch(): number {
    return this.#start.epoch;
  }

  get learners(): ReadonlySet<LearnerHandler> {
    return this.#learners.all;
  }

  get outstandingCount(): number {
    return this.#broadcast.outstandingCount;
  }

  /** Whether a follower may have committed what this leader has not. */
  get isBehind(): boolean {
    return compareInt64(this.#followerCommits.released, this.#lastCommitted) > 0;
  }

  /** Size of the longest queue of a learner at the last commit, in bytes. */
  get longestQueueBytes(): number {
    return this.#learners.longestQueueBytes;
  }

  /** Whether the followers that are being read are no quorum with this server, but all are. */
  get needsThrottled(): boolean {
    const isRead = (it: LearnerHandler): boolean => it.isSynchronized && !it.isThrottled;
    return !this.#learners.isQuorum(isRead) && this.hasQuorum;
  }

  /** Number of syncs that wait for earlier proposals, or for a quorum to confirm this leader. */
  get pendingSyncCount(): number {
    return this.#pendingSyncs.count;
  }

  /**
   * Returns the proposals that are not committed, oldest first. Also valid after the leader has
   * ended; the next leader decides about them.
   */
  outstanding(): Iterable<P> {
    return this.#broadcast.outstanding();
  }

  /**
   * Returns the time until which no later leader was established, in ms of the clock of `nowMs`.
   * The leases of sessions begin there.
   */
  confirmedMs(nowMs: number): number {
    const isEnough = this.isEstablished && !this.isLeaving && this.#learners.isQuorum(() => false);
    return isEnough ? nowMs : this.#heartbeat.confirmedMs;
  }

  /** Time since a quorum has last confirmed this leader, in ms, without pauses of this process. */
  get silentMs(): number {
    return this.#heartbeat.silentMs;
  }

  /** Whether a quorum, including this server, has the leader's history. */
  get hasQuorum(): boolean {
    return this.#learners.isQuorum((learner) => learner.isSynchronized);
  }

  /**
   * Returns whether a quorum of another ensemble is connected and has the leader's history, and one
   * of its voters can lead.
   *
   * @param isLeaving whether a follower is about to become an observer, which acknowledges nothing
   */
  hasQuorumOf(verifier: QuorumVerifier, isLeaving: (sid: ServerId) => boolean): boolean {
    const { sid } = this.#options;
    const followers = (witnesses: 'with witnesses' | 'without witnesses'): ServerId[] =>
      [...this.#learners.synchronizedFollowers(witnesses)].filter((id) => !isLeaving(id));
    const withData = [sid, ...followers('without witnesses')];
    const all = new Set([sid, ...followers('with witnesses')]);
    return verifier.containsQuorum(all) && verifier.containsLeader(withData);
  }

  // -- connections --------------------------------------------------------------------------------

  /**
   * Adds a connected server. Returns null if there are too many; the caller then closes the
   * connection.
   */
  connect(): LearnerHandler | null {
    if (this.#hasEnded || this.#learners.all.size >= this.#options.maxLearners) return null;
    const learner = new LearnerHandler(this);
    this.#learners.all.add(learner);
    return learner;
  }

  /**
   * Handles a packet from a learner. The packet is not stored. For views of its data, see
   * `LearnerMaster.onRequest`.
   */
  onPacket(learner: LearnerHandler, packet: QuorumPacket): void {
    if (learner.state === 'closed') return;
    learner.onPacket(packet);
    this.handOver.proceed();
  }

  /** Removes a learner whose connection was closed. */
  disconnected(learner: LearnerHandler): void {
    if (learner.state === 'closed') return;
    this.#forget(learner);
    this.handOver.proceed();
    if (!this.isLeaving) return;
    // A closed connection would lose the commit that tells the others of their new leader, so the
    // learners close theirs.
    const isAlone = ![...this.#learners.all].some(({ isSynchronized }) => isSynchronized);
    if (isAlone) this.end(this.#whyLeaving);
  }

  // -- completions --------------------------------------------------------------------------------

  onAcceptedEpochWritten(): void {
    if (!this.#hasEnded) this.#start.onAcceptedEpochWritten();
  }

  onCurrentEpochWritten(): void {
    if (!this.#hasEnded) this.#start.onCurrentEpochWritten();
  }

  /**
   * @param logged null if the log does not contain the missing transactions, or if they are larger
   *   than a snapshot
   */
  onLogExamined(learner: LearnerHandler, logged: LoggedNeighbours | null): void {
    if (learner.state !== 'accepted') return;
    this.#sync.begin(learner, logged);
  }

  /** Records that the snapshot for `learner` has been sent or is no longer needed. */
  onSnapshotSent(learner: LearnerHandler): void {
    this.#sync.onSnapshotSent(learner);
  }

  /** Records that this server's log is on disk up to `zxid`. */
  onDurable(zxid: Zxid): void {
    if (this.isEstablished) {
      this.#followerCommits.onDurable(zxid);
      this.#broadcast.onAck(this.#options.sid, zxid);
      this.#release();
      this.#witnesses.onStored(this.#options.sid, zxid);
    }
    this.handOver.proceed();
  }

  // -- broadcast ----------------------------------------------------------------------------------

  /**
   * Sends a proposal to the followers; the caller logs it. Its zxid must follow that of the last
   * proposal. Returns false if the epoch has no zxid left, or if another server has taken over;
   * this server then stops leading.
   *
   * @param recordChange called only if the proposal is accepted. It returns the change of the
   *   ensemble in it, if any; there must be no other one that is not committed. This and later
   *   proposals then need quorums of the old and of the new ensemble
   */
  propose(proposal: P, recordChange?: (proposal: P) => EnsembleChange | null): boolean {
    assert(this.isEstablished, 'only an established leader may propose');
    if (this.handOver.isOver) return false;
    const { zxid } = proposal;
    if (isBeyondEpoch(zxid)) {
      // ZOOKEEPER-1277: a counter overflow would change the epoch.
      this.end('the epoch has no more zxids');
      return false;
    }
    assert(
      compareInt64(zxid, incrementInt64(this.#lastProposed)) === 0,
      'zxids must be consecutive',
    );
    const change = recordChange?.(proposal) ?? null;
    const isBarrier = change !== null || proposal.isBarrier === true;
    if (isBarrier) this.#followerCommits.stopAfter(this.#lastProposed);
    this.#lastProposed = zxid;
    if (change !== null) this.#quorum.propose(zxid, change);
    this.#broadcast.propose(proposal);
    this.#learners.propose(proposal, change !== null);
    if (change !== null) this.#witnesses.update();
    return true;
  }

  /** Withdraws the silence limit for a while, because a long transaction will stall all members. */
  expectPause(nowMs: number): void {
    this.#heartbeat.expectPause(nowMs);
  }

  /**
   * Handles a sync of `learner`, in order with other requests. The learner gets its reply when all
   * earlier proposals are committed and a quorum has confirmed this leader.
   */
  sync(learner: LearnerHandler): void {
    const proposed = this.#lastProposed;
    const isIdle = this.#broadcast.outstandingCount === 0;
    this.#pendingSyncs.add(learner, { zxid: isIdle ? null : proposed, proposed });
  }

  /**
   * Calls `confirmed` when a quorum has confirmed that it still follows this leader, and this server
   * has applied all that a follower may have committed by now. Never calls it if the leader ends
   * first.
   */
  confirm(confirmed: () => void): void {
    const zxid = this.#followerCommits.released;
    this.#pendingSyncs.add(confirmed, { zxid, proposed: this.#lastProposed });
  }

  /**
   * Returns the leader of a new ensemble: this server if it remains, or else the follower that has
   * acknowledged most proposals. One with room comes first, if it has acknowledged the change at
   * `zxid`. If there is no follower, this server must lead again, at its new address.
   */
  #designatedLeader({ verifier, keepsLeader }: EnsembleChange, zxid: Zxid): ServerId {
    const { sid } = this.#options;
    if (keepsLeader) return sid;
    const mayLead = (id: ServerId): boolean => id !== sid && verifier.weightOf(id) > 0;
    const candidates = [...this.#learners.synchronizedFollowers()].filter(mayLead);
    const fit = this.#learners.votersThat((it) => !isShort(it.report) && it.hasAcknowledged(zxid));
    const best = candidates.filter((id) => fit.has(id));
    return this.#broadcast.mostAdvanced(best.length > 0 ? best : candidates) ?? sid;
  }

  /** Called when `LeaderEffects.apply` is ready for the next proposal. */
  onReady(): void {
    this.#broadcast.recount();
    this.handOver.proceed();
  }

  #commit(proposal: P): void {
    const { zxid } = proposal;
    if (!mayFollow(this.#lastCommitted, zxid)) assert.fail('commits must follow without a gap');
    const change = this.#quorum.changeAt(zxid);
    const designated = change === null ? null : this.#designatedLeader(change, zxid);
    this.#pendingSyncs.onCommitting(zxid);
    this.#lastCommitted = zxid;
    // Sending can start the synchronization of another learner, which reads database and window.
    this.#effects.apply(proposal);
    if (change !== null && designated !== null) {
      this.#quorum.complete(change);
      this.#effects.activate(proposal, designated);
    }
    this.#learners.commit(proposal, designated);
    this.#effects.committed(proposal);
    this.#pendingSyncs.onCommitted(zxid);
    while (this.#returning.first && compareInt64(this.#returning.first.zxid, zxid) <= 0) {
      this.#returning.shift()!.run();
    }
    if (change === null) return;
    this.#sync.resume();
    this.#witnesses.update();
  }

  /** Calls `run` when all that is proposed by now is committed. */
  #whenCommitted(run: () => void): void {
    if (this.outstandingCount === 0) run();
    else this.#returning.push({ zxid: this.#lastProposed, run });
  }

  #release(): void {
    if (!this.isLeaving) this.#followerCommits.release(this.#lastProcessed);
  }

  #askFollowers(): void {
    for (const learner of this.#learners.all)
      if (!learner.isObserver) this.#heartbeat.ping(learner);
    this.#countPings();
  }

  /** Confirms the leader if a quorum has answered the PINGs of the present round. */
  #countPings(): void {
    const { round } = this.#pendingSyncs;
    if (this.#learners.isQuorum((learner) => learner.answeredPing.round >= round)) {
      this.#pendingSyncs.onConfirmed(this.#lastCommitted);
      this.#release();
    }
  }

  // -- time ---------------------------------------------------------------------------------------

  /** As in Heartbeat. */
  onVoterLooking(voter: ServerId): void {
    this.#heartbeat.onVoterLooking(voter);
  }

  /** Handles a passed deadline. */
  onTimeout(nowMs: number): void {
    if (this.#hasEnded) return;
    this.#heartbeat.step(nowMs);
    this.#witnesses.onStep(this.#lastProposed);
    // A learner that is frozen or cut off does not leave, and the next quorum may need this server.
    const isHeard = (it: LearnerHandler): boolean => it.isSynchronized && !it.isSilent(1);
    if (this.isLeaving && ![...this.#learners.all].some(isHeard)) this.end(this.#whyLeaving);
  }

  #onHalfTick(): void {
    this.#halfTicks++;
    this.#learners.keepWaiting();
    if (!this.isEstablished) {
      if (this.#start.onHalfTick()) this.fail('NOT_CONNECTED');
    } else if (this.isLeaving) {
      // At the first, the packets that name the next leader may not be sent yet.
      if (++this.#leavingHalfTicks > 1) this.end(this.#whyLeaving);
    } else if (this.#halfTicks % 2 === 0) {
      if (!this.hasQuorum) this.fail('LOST');
      else this.#recount();
    }
  }

  /** Counts again what is pending, because an oracle can allow this server to continue alone. */
  #recount(): void {
    this.#broadcast.recount();
    this.#countPings();
  }

  /** Stops leading and closes all connections. */
  end(why: LeaderEnd): void {
    this.#end(why);
  }

  /** Stops leading because there is no quorum. */
  fail(failure: QuorumFailure): void {
    this.#end(QUORUM_FAILURES[failure], failure);
  }

  #end(why: string, failure?: QuorumFailure): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.handOver.end();
    this.#broadcast.stop();
    for (const learner of this.#learners.all) {
      learner.close();
      this.#effects.close(learner, why);
    }
    this.#learners.all.clear();
    this.#pendingSyncs.forget(() => true);
    this.#effects.ended(why, failure);
  }

  // -- LearnerMaster ------------------------------------------------------------------------------

  onLearnerInfo(learner: LearnerHandler, learnerInfo: LearnerInfo): void {
    this.#start.onLearnerInfo(learner, learnerInfo);
  }

  onEpochAck(learner: LearnerHandler, currentEpoch: number): void {
    const synchronize = (): void => {
      if (learner.state === 'accepted') this.#start.onEpochAck(learner, currentEpoch);
    };
    // TRUNC and SNAP end a history at this leader's last commit, which a follower can have passed.
    const isAhead = compareInt64(this.#followerCommits.shownBy(learner), this.#lastProcessed) > 0;
    if (isAhead && !this.#keepsProposals(learner)) this.#whenCommitted(synchronize);
    else synchronize();
  }

  /** Whether a follower's history ends with outstanding proposals, and needs no TRUNC or SNAP. */
  #keepsProposals({ takesWatermarks, lastZxid }: LearnerHandler): boolean {
    if (!takesWatermarks || !this.isEstablished || this.#options.forceSnapshotSync) return false;
    const isProposed = compareInt64(lastZxid, this.#lastProposed) <= 0;
    return isProposed && compareInt64(lastZxid, this.#lastProcessed) > 0;
  }

  onNewLeaderAck(learner: LearnerHandler): void {
    this.#sync.onSynchronized(learner);
    if (!this.isEstablished) {
      this.#start.onSynchronized(learner);
    } else if (!learner.retainsClients && !learner.keepsProposals) {
      this.#activate(learner);
    } else {
      // At UPTODATE, it applies the proposals that it has kept, and submits again the requests that
      // its history lacks. So none that it has forwarded on an earlier connection may be pending.
      this.#witnesses.update();
      this.#effects.whenProposed(() => this.#whenCommitted(() => this.#activate(learner)));
    }
  }

  #activate(learner: LearnerHandler): void {
    if (learner.state !== 'synchronized') return;
    assert(this.isEstablished, 'a learner may serve only when a quorum has the history');
    learner.activate(this.#effects.capabilities());
    this.#witnesses.update();
    this.side.emit('active', learner, null);
    this.side.emit('joined', learner, null);
  }

  onAck(learner: LearnerHandler, zxid: Zxid): void {
    const voter = this.#learners.voterOf(learner);
    if (!this.isEstablished || voter === null) return;
    if (compareInt64(zxid, this.#lastProposed) > 0) {
      this.refuse(learner, `it acknowledges ${zxidToString(zxid)}, which was not proposed`);
      return;
    }
    this.#effects.acknowledged(learner, zxid);
    this.#broadcast.onAck(voter, zxid);
    if (!learner.isWitness) this.#witnesses.onStored(voter, zxid);
  }

  onRequest(learner: LearnerHandler, request: LearnerRequest, ids: readonly Id[]): void {
    if (this.isEstablished) this.#effects.onRequest(learner, request, ids);
  }

  onPingAnswered(learner: LearnerHandler): void {
    this.#heartbeat.onAnswered(learner);
    this.#countPings();
  }

  wake(learner: LearnerHandler): void {
    this.#effects.wake(learner);
  }

  refuse(learner: LearnerHandler, why: string): void {
    if (learner.state === 'closed') return;
    this.#forget(learner);
    this.#effects.close(learner, why);
  }

  /** Starts broadcast, because a quorum has the history. */
  #establish(): void {
    const zxid = firstZxidOf(this.epoch);
    assert(compareInt64(zxid, this.#lastCommitted) > 0, 'an epoch must begin after its history');
    this.#lastProposed = zxid;
    const { unfinished } = this.#options;
    if (unfinished) this.#quorum.complete(unfinished);
    this.#effects.established(zxid);
    for (const learner of this.#learners.all) {
      if (learner.state !== 'synchronized') continue;
      learner.activate(this.#effects.capabilities());
      this.side.emit('active', learner, null);
    }
    this.#witnesses.onEstablished();
    this.#heartbeat.onEstablished();
    // The syncs of retained clients have begun a round of PINGs before any learner was active.
    if (this.pendingSyncCount > 0) this.#askFollowers();
  }

  /** Returns the view of this leader that HistorySync uses. */
  #syncSource(): SyncSource {
    const leader = this;
    return {
      get lastCommittedZxid() {
        return leader.#lastCommitted;
      },
      get lastProcessedZxid() {
        return leader.#lastProcessed;
      },
      get epochStart() {
        return firstZxidOf(leader.epoch);
      },
      get bases() {
        return leader.#options.epochIds.bases;
      },
      get newLeader() {
        const { configText } = leader.#options;
        return encodePacket(PacketType.NEWLEADER, firstZxidOf(leader.epoch), configText);
      },
      get isChanging() {
        return leader.#quorum.isChanging;
      },
      outstanding: () => leader.#broadcast.outstanding(),
      keepsProposals: (learner) => leader.#keepsProposals(learner),
      forgetAcks: (sid) => leader.#broadcast.forgetAcks(sid),
      refuse: (learner, why) => leader.refuse(learner, why),
    };
  }

  /**
   * Apache's lastProcessedZxid. For an established leader, this is the start of its epoch until it
   * commits a transaction.
   */
  get #lastProcessed(): Zxid {
    if (!this.isEstablished) return this.#lastCommitted;
    const start = firstZxidOf(this.epoch);
    return compareInt64(this.#lastCommitted, start) > 0 ? this.#lastCommitted : start;
  }

  // -- connected learners -------------------------------------------------------------------------

  #forget(learner: LearnerHandler): void {
    learner.close();
    this.#learners.all.delete(learner);
    this.#heartbeat.forget(learner);
    this.#pendingSyncs.forget((waiter) => waiter === learner);
    this.#sync.forget(learner);
    this.#witnesses.update();
  }
}

const SYNC: Buffer = encodePacket(PacketType.SYNC, INT64_ZERO, null);
