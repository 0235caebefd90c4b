import assert from 'node:assert';
import { LEARNER_QUEUE_BYTES } from '../../../../config/keys/keys-quorum.ts';
import { newEpochId } from '../../../../election/membership/lineage.ts';
import type { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import { listeningEndpointsOfLine } from '../../../../election/membership/server-line.ts';
import type { Listener } from '../../../../election/ports.ts';
import { Leader } from '../../../../election/zab/leader.ts';
import {
  HAND_OVER_REFUSALS,
  type HandOverRefusal,
  type LeaderEffects,
  type QuorumFailure,
} from '../../../../election/zab/leader-effects.ts';
import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import type { EnsembleChange } from '../../../../election/zab/quorum-in-force.ts';
import { listenQuorum } from '../../../../election/zab/quorum-link.ts';
import { silenceLimitOf } from '../../../../election/zab/silence.ts';
import type { Timer } from '../../../../lib/clock.ts';
import { DeadlineTimer } from '../../../../lib/deadline-timer.ts';
import type { Id } from '../../../../protocol/generated/data.ts';
import { compareInt64, equalInt64, int64ToHex } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { PacketType, packetTypeName } from '../../../../protocol/packet-type.ts';
import {
  decodeRevalidate,
  encodeLeaseAnswer,
  encodeRevalidated,
  LEASE_QUESTION,
  type LearnerRequest,
  visitTouched,
} from '../../../../protocol/quorum-bodies.ts';
import { encodePacket } from '../../../../protocol/quorum-packet.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type { BalancedClients } from '../../../clients/connection/client-moves.ts';
import { ByteWindow } from '../../../clients/request/byte-window.ts';
import { bytesOfIds, type Request, type SessionOwner } from '../../../clients/request/request.ts';
import { CombinedGrowthLimits } from '../../../clients/request/write/combined-growth-limits.ts';
import type { Quorum } from '../../../clients/write-path/proposer.ts';
import { BufferStats } from '../../../metrics/buffer-stats.ts';
import type { Gauges } from '../../../metrics/server-metrics.ts';
import type { Clock } from '../../../ports.ts';
import type { ObserverStatus } from '../../../server-status.ts';
import { TurnBudget } from '../../../turn-budgets.ts';
import type { LogListener } from '../../store/replica-store.ts';
import { ClientBalance } from '../client-balance.ts';
import { shareContention } from '../contention-sharing.ts';
import { type Role, type RoleParts, reportOf, whenEpochStored, whenStored } from '../role.ts';
import { TxnTimes } from '../txn-times.ts';
import { FollowersRoom } from './followers-room.ts';
import { ForwardedRequests } from './forwarded-requests.ts';
import { KeeperMembers } from './keeper-members.ts';
import { LeaderMembers } from './leader-members.ts';
import { LeaderSecrets } from './leader-secrets.ts';
import { LeaderService } from './leader-service.ts';
import { LearnerConnections } from './learner-connections.ts';
import { Resignation } from './resignation.ts';

/** Committed bytes in the queue of a learner from which on it lags. */
const LAG_BYTES = 4 << 20;
/** Rate of proposals while a learner lags: 16 MiB/s. A slower learner is left behind. */
const CATCH_UP_BYTES_PER_MS = (16 << 20) / 1000;
/** Time by which a proposal may be late without lowering that rate, in ms. */
const SLACK_MS = 20;
/** More than the buffers of a TCP connection hold. */
const THROTTLED_WINDOW_BYTES = 16 << 20;

/** Largest number of connections on the quorum port, including those of observers. */
const MAX_LEARNERS = 1000;

/** Shortest time between two PINGs in ms, however short sessions can be. */
const MIN_PING_INTERVAL_MS = 10;

/** Owns no session, so that its requests fail with SESSIONMOVED. */
const EARLIER_OWNER: SessionOwner = {};

const NO_CLIENTS: BalancedClients = { balancedCount: -1, balance: () => {} };
/**
 * Time within which all pending requests must have results, so that the leader can change, in ms.
 */
const HAND_OVER_LIMIT_MS = 1000;

/**
 * Role of an elected leader. It connects the state machine of the leader with the learners, the
 * disk and the clients.
 */
export class LeadingRole implements Role, Quorum, LogListener {
  readonly #parts: RoleParts;
  readonly leader: Leader<Request>;
  readonly #members: LeaderMembers;
  readonly #connections: LearnerConnections;
  readonly #pace: LeaderPace;
  readonly #forwarded: ForwardedRequests;
  /**
   * Null until this leader is established, and for good if it then makes another server lead.
   * Requests and reports that learners send meanwhile are dropped.
   */
  #service: LeaderService | null = null;
  #listener: Listener | null = null;
  #isListening = false;
  readonly #timer: DeadlineTimer;
  readonly balance: ClientBalance;
  readonly resignation: Resignation;
  readonly secrets: LeaderSecrets;
  #handOverLimit: Timer | null = null;
  /** Requests from observers behind followers whose own clients wait. */
  #late: (() => void)[] = [];
  /** Whether a large multi was applied in this turn, so that the next commit waits for its end. */
  #isYielding = false;
  /** The last request of `change`; null if there is none. */
  #reconfig: Request | null = null;
  #isOver = false;
  #establishedMs = 0;
  readonly #times = new TxnTimes();
  readonly followersRoom: FollowersRoom;
  readonly #keeperMembers: KeeperMembers;
  readonly proposalSizes: BufferStats = new BufferStats();
  readonly masterId: null = null;
  /**
   * Monotonic time in ms since which a voter has been looking for a leader, although this server
   * was elected; null if there is none.
   */
  #disloyalSinceMs: number | null = null;

  constructor(parts: RoleParts) {
    this.#parts = parts;
    const { config, ensemble, serverId, replica, epochs, clock, memory } = parts;
    // The whole history of a leader will be committed; otherwise this server does not come to lead.
    replica.live.commit(null);
    replica.live.markConsistent();
    // An eighth of the memory, for each direction.
    const peerLimitBytes = 2 * (memory?.bufferLimit(Infinity) ?? Infinity);
    const { membership } = parts.host;
    const members = new LeaderMembers(
      parts,
      () => this.leader,
      () => this.leader.onReady(),
    );
    this.#members = members;
    this.leader = new Leader<Request>(
      {
        sid: serverId,
        verifier: members.verifier,
        unfinished: members.unfinished,
        joining: members.joining,
        acceptedEpoch: Math.max(epochs.accepted, epochs.skipped),
        currentEpoch: epochs.current,
        lastZxid: replica.lastZxid,
        epochIds: epochs.ids,
        newEpochId: newEpochId(parts.random()),
        get configVersion() {
          return membership.current.version;
        },
        // A leader that is being established completes the change that it knows of.
        get configText() {
          const { isChanging, proposed, current } = membership;
          return Buffer.from((isChanging ? proposed : current).text);
        },
        tickTimeMs: config.tickTimeMs,
        initLimitTicks: ensemble.initLimitTicks,
        syncLimitTicks: ensemble.syncLimitTicks,
        silenceLimitMs: silenceLimitOf({ ...ensemble, tickTimeMs: config.tickTimeMs }),
        startLimitMs: parts.startLimitMs,
        maxPingIntervalMs: Math.max(MIN_PING_INTERVAL_MS, config.minSessionTimeoutMs / 4),
        get maxConcurrentSnapSyncs() {
          return ensemble.maxConcurrentSnapSyncs;
        },
        get maxConcurrentDiffSyncs() {
          return ensemble.maxConcurrentDiffSyncs;
        },
        learnerQueueLimitBytes:
          ensemble.learnerQueueLimitBytes ?? Math.min(LEARNER_QUEUE_BYTES, peerLimitBytes),
        maxLearners: MAX_LEARNERS,
        forceSnapshotSync: ensemble.forceSnapshotSync,
        isDiskSlow: () => parts.progress.isDiskSlow,
        servers: parts.host,
      },
      replica.live.window,
      this.#effects(),
      clock.monotonicMs(),
    );
    this.#timer = new DeadlineTimer(
      clock,
      () => this.leader.deadlineMs,
      (nowMs) => {
        this.leader.onTimeout(nowMs);
        this.#forwarded.onStep(nowMs);
        this.#connections.logProgress();
        this.followersRoom.update(this.leader.learners);
        if (this.#service !== null) this.#keeperMembers.update();
        this.secrets.update();
      },
    );
    const leader = this.leader;
    const { side } = leader;
    this.#keeperMembers = new KeeperMembers({
      clients: parts.clients.keeper,
      membership,
      isOther: (id) => id !== serverId && !ensemble.witnesses.has(id),
      leader,
      log: parts.log,
    });
    parts.directory.lead(leader);
    this.#registerSessions();
    this.followersRoom = new FollowersRoom(parts);
    side.on('PING', ({ isObserver }) => {
      if (isObserver) return;
      this.followersRoom.update(leader.learners);
      this.resignation.yieldIfShort();
    });
    const isNew = epochs.current === 0 && !replica.hasZnodes;
    this.secrets = new LeaderSecrets(parts, side, { isNew });
    this.resignation = new Resignation(parts, this);
    this.balance = new ClientBalance({
      sid: serverId,
      clients: ensemble.leaderServes ? parts.clients.moves : NO_CLIENTS,
      learners: () => leader.learners,
      side,
      isAutomatic: ensemble.rebalancesClients,
      clock,
    });
    this.#connections = new LearnerConnections({ ...parts, host: this.leader, memory });
    this.#pace = new LeaderPace({ clock, replica, leader: this.leader });
    this.#forwarded = new ForwardedRequests({
      limitBytes: peerLimitBytes,
      whenIdle: (run) => this.#running.writes.whenIdle(run),
      leader: this.leader,
      throttle: (learner, isThrottled) => this.#connections.throttle(learner, isThrottled),
    });
  }

  get #running(): LeaderService {
    assert(this.#service !== null, 'a leader that commits or hands over must have a service');
    return this.#service;
  }

  get isTentative(): boolean {
    return this.leader.isDiscovering;
  }

  get silentMs(): number {
    return this.leader.silentMs;
  }

  get observers(): readonly ObserverStatus[] {
    return this.#connections.observers;
  }

  onSettingsChanged(): void {
    for (const learner of this.leader.learners) this.#parts.directory.compare(learner);
  }

  resetObserverStats(): void {
    this.#connections.resetObserverStats();
  }

  /** Metrics that only a leader has. */
  get gauges(): Gauges {
    const leader = this.leader;
    const count = (isCounted: (learner: LearnerHandler) => boolean): number =>
      [...leader.learners].filter((learner) => learner.isForwarding && isCounted(learner)).length;
    const { membership } = this.#parts.host;
    const isVoter = ({ sid }: LearnerHandler): boolean =>
      sid !== null && membership.committed.voters.has(sid);
    const { proposalSizes } = this;
    return {
      learners: () => leader.learners.size,
      synced_followers: () => count(({ isObserver }) => !isObserver),
      synced_non_voting_followers: () =>
        count((learner) => !learner.isObserver && !isVoter(learner)),
      synced_observers: () => count(({ isObserver }) => isObserver),
      pending_syncs: () => leader.pendingSyncCount,
      leader_uptime: () => Math.floor(this.#parts.clock.monotonicMs() - this.#establishedMs),
      last_proposal_size: () => proposalSizes.lastBytes,
      max_proposal_size: () => proposalSizes.maxBytes,
      min_proposal_size: () => proposalSizes.minBytes,
    };
  }

  start(): void {
    const { replica, network, ensemble, serverId, log, host } = this.#parts;
    replica.subscribe(this);
    this.#listener = listenQuorum(
      network,
      listeningEndpointsOfLine(host.membership.own, ({ port }) => port, ensemble.listensOnAllIps),
      {
        accept: (link, remote) => this.#connections.accept(link, remote),
        onListening: (port) => {
          this.#isListening = true;
          log.info({ port }, 'waiting for learners');
        },
        onFailed: (reason) => {
          this.#parts.host.cannotLead();
          this.#end(`cannot listen on the quorum port of server.${serverId}: ${reason}`);
        },
      },
    );
    this.leader.start();
    this.#timer.start();
  }

  stop(): void {
    this.#end(null);
  }

  /**
   * Called when a voter looks for a leader, although this server was elected
   * (`leader.maxTimeToWaitForEpoch`).
   */
  onVoterLooking(voter: ServerId): void {
    const nowMs = this.#parts.clock.monotonicMs();
    // Until the port is open, as with a slow name server, no voter can be expected to connect.
    if (this.#isListening && this.#parts.host.isOkapi(voter)) this.leader.onVoterLooking(voter);
    const { maxTimeToWaitForEpochMs } = this.#parts.ensemble;
    const { isEstablished, isSynchronizing, epoch } = this.leader;
    if (isSynchronizing) this.#disloyalSinceMs = null;
    if (isEstablished || isSynchronizing) return;
    if (epoch > 0 && this.#parts.host.historyEpochOf(voter) === epoch) {
      // The voter has left after it stored this epoch. It now outranks the vote of this server, so
      // it will not return to complete the quorum.
      this.leader.end('a voter has a later history');
      return;
    }
    if (maxTimeToWaitForEpochMs === null) return;
    this.#disloyalSinceMs ??= nowMs;
    if (nowMs - this.#disloyalSinceMs < maxTimeToWaitForEpochMs) return;
    this.#parts.metrics.quit_leading_due_to_disloyal_voter.add(1);
    this.leader.fail('NOT_CONNECTED');
  }

  /** Starts to hand over to a voter; null for any. Returns why it cannot; else null. */
  handOver(to: ServerId | null): HandOverRefusal | null {
    const refusal = this.leader.handOver.start(to);
    if (refusal !== null) return refusal;
    const { clients, clock } = this.#parts;
    clients.deferRequests();
    this.#handOverLimit = clock.setTimer(HAND_OVER_LIMIT_MS, () =>
      this.leader.handOver.cancel('REQUESTS_PENDING'),
    );
    return null;
  }

  /** The learners that have the whole history, and acknowledge proposals in time. */
  get syncedIds(): readonly ServerId[] {
    return [...this.leader.learners].flatMap(({ sid, state, isLate }) =>
      sid !== null && state === 'active' && !isLate ? sid : [],
    );
  }

  /** Whether the members or the leader are about to change. */
  get isChanging(): boolean {
    const { isLeaving, handOver } = this.leader;
    const isRequested = this.#reconfig !== null && this.#reconfig.txn === null;
    return isRequested || this.#members.isChanging || isLeaving || handOver.isPreparing;
  }

  /** Requests a reconfig, which is rejected unless the members still have the version of `to`. */
  change(to: QuorumConfig): void {
    this.#reconfig = this.#running.reconfigure(to);
  }

  /** Steps down if this ensemble has no data, because a voter has data of `historyEpoch`. */
  stepDownFor(historyEpoch: number): void {
    const leader = this.leader;
    // A pending proposal may contain data.
    if (!leader.isEstablished || leader.outstandingCount > 0) return;
    if (historyEpoch > leader.epoch) leader.end('a voter has data, and this ensemble has none');
  }

  #effects(): LeaderEffects<Request> {
    const { replica, epochs, log, metrics, clock, host } = this.#parts;
    return {
      writeAcceptedEpoch: (epoch, ids) =>
        epochs.accept(epoch, ids, () => this.leader.onAcceptedEpochWritten()),
      writeCurrentEpoch: (epoch, ids) => {
        this.#members.nameFirst(epoch);
        this.#parts.secrets.lead(epoch);
        epochs.enter(epoch, ids, () =>
          whenEpochStored(this.#parts, () => this.leader.onCurrentEpochWritten()),
        );
      },
      hasZnodes: () => replica.hasZnodes,
      report: () => reportOf(this.#parts),
      examineLog: (learner, zxid) => this.#connections.examineLog(learner, zxid),
      beginSnapshot: (learner) => this.#connections.beginSnapshot(learner),
      synchronizing: (learner, plan, count) => {
        const isSnap = plan.type === PacketType.SNAP;
        (isSnap ? metrics.snap_count : metrics.diff_count).add(1);
        (isSnap ? metrics.inflight_snap_count : metrics.inflight_diff_count).add(count);
        log.info(
          {
            learner: learner.name,
            has: zxidToString(learner.lastZxid),
            gets: packetTypeName(plan.type),
            zxid: zxidToString(plan.zxid),
            ...(isSnap ? {} : { fromLog: plan.fromLog }),
          },
          'synchronizing a learner',
        );
      },
      acknowledged: (learner, zxid) => {
        const ms = this.#times.since(zxid, clock.wallMs());
        if (ms !== undefined) metrics.ack_latency.add(String(learner.sid), ms);
      },
      established: (zxid) => this.#serve(zxid),
      isReady: (request) => !this.#isYielding && this.#members.isReady(request),
      apply: (request) => {
        const ms = this.#times.since(request.zxid, clock.recent.wallMs());
        if (ms !== undefined) metrics.quorum_ack_latency.add(ms);
        this.#expectPauseFor(request);
        this.#running.apply(request);
        if (request.isLargeMulti) this.#yield();
      },
      committed: (request) => {
        this.#pace.onCommitted(request.packet.length);
        this.#forwarded.onCommitted();
        this.#running.committed(request);
      },
      activate: (_request, designatedLeader) => this.#members.activate(designatedLeader),
      onRequest: this.#onRequest,
      capabilities: () => this.#keeperMembers.update(),
      whenProposed: (run) => {
        if (this.#service?.writes.isPreparing === true) this.#service.writes.whenIdle(run);
        else run();
      },
      isIdle: () =>
        this.#running.service.pipeline.requestCount === 0 && !this.#running.writes.hasBacklog,
      handedOver: (next) => {
        this.#handOverLimit?.cancel();
        log.info({ leader: next }, 'handing the leadership over');
        host.handedOver(next);
      },
      handOverCancelled: (why) => {
        this.#handOverLimit?.cancel();
        host.handOverCancelled(HAND_OVER_REFUSALS[why]);
        const late = this.#late;
        this.#late = [];
        for (const run of late) run();
      },
      rejected: (learner, historyEpoch) => {
        log.error(
          { server: learner.sid, historyEpoch, epoch: this.leader.epoch },
          'rejected a server: its data is from another ensemble, which has had later epochs; check dataDir on that server, or move its version-2 directory away and restart it to receive the data of this ensemble',
        );
      },
      wake: (learner) => this.#connections.wake(learner),
      close: (learner, why) => {
        log.info({ learner: learner.name, why }, 'learner disconnected');
        this.#connections.close(learner);
      },
      ended: (why, failure) => this.#end(why, failure),
    };
  }

  /**
   * Delays further commits until the end of the turn. After a slow sync, a quorum acknowledges many
   * large multis at once. Without PINGs in between, the learners would leave this leader.
   */
  #yield(): void {
    this.#isYielding = true;
    this.#parts.clock.afterTurn(() => {
      this.#isYielding = false;
      this.leader.onReady();
    });
  }

  /** Handles what learners report and ask about the sessions of their clients. */
  #registerSessions(): void {
    const { side } = this.leader;
    side.on('PING', (_, data) =>
      visitTouched(data, (id, timeoutMs) => this.#service?.sessions.touched(id, timeoutMs)),
    );
    side.on('STAYED', (learner, data) =>
      visitTouched(data, (id, timeoutMs) => this.#service?.sessions.stayed(learner, id, timeoutMs)),
    );
    side.on('REVALIDATE', (learner, data) => {
      const { id, timeoutMs } = decodeRevalidate(data);
      this.#service?.sessions.revalidate(learner, id, timeoutMs, (isValid) => {
        const nowMs = this.#parts.clock.monotonicMs();
        const answer = equalInt64(id, LEASE_QUESTION)
          ? encodeLeaseAnswer(nowMs - this.leader.confirmedMs(nowMs))
          : encodeRevalidated(id, isValid, this.leader.isBehind);
        learner.tell('REVALIDATE', answer);
      });
    });
  }

  readonly #onRequest: LeaderEffects<Request>['onRequest'] = (learner, request, ids) => {
    if (this.leader.handOver.defers(learner)) {
      this.#late.push(() => this.#onRequest(learner, request, ids));
    } else {
      this.#execute(learner, request, ids);
    }
  };

  /**
   * Executes a request when the earlier ones permit it. A hand-over that starts meanwhile waits for
   * the request, unless writes are held.
   */
  readonly #execute: LeaderEffects<Request>['onRequest'] = (learner, request, ids) => {
    const service = this.#service;
    if (service?.writes.isBusy !== true) {
      this.#executeNow(learner, request, ids, learner);
      return;
    }
    const { sessions } = service;
    const moveCount = sessions.moveCountOf(request.sessionId);
    this.#forwarded.add(learner, request.body.length + bytesOfIds(ids), () => {
      // If the client has left and returned, its requests through another server can have passed.
      const hasMoved = sessions.moveCountOf(request.sessionId) > moveCount;
      this.#executeNow(learner, request, ids, hasMoved ? EARLIER_OWNER : learner);
    });
  };

  #executeNow(
    learner: LearnerHandler,
    request: LearnerRequest,
    ids: readonly Id[],
    owner: SessionOwner,
  ): void {
    // The learner submits the request again, unless its client has left.
    if (learner.state === 'closed') return;
    if (request.type === OpCode.sync) this.leader.sync(learner);
    else this.#service?.onRequest(owner, request, ids);
  }

  #serve(zxid: Zxid): void {
    const { replica, serviceParts, host, clock, log, epochs } = this.#parts;
    assert(epochs.current === zxid.hi, 'a leader must store its epoch before it proposes');
    this.#establishedMs = clock.monotonicMs();
    replica.database.beginEpoch(zxid);
    replica.markCommitted();
    host.membership.commit(host.membership.proposed);
    const { version } = host.membership.committed;
    if (host.membership.isChangeable && compareInt64(version, zxid) > 0) {
      log.warn(
        { epoch: zxid.hi, version: int64ToHex(version) },
        'reconfig is rejected, because the version of the members is later than the data; run okapi handover, which begins a new epoch, until this message no longer appears',
      );
    }
    // The change that this leader has completed makes another server lead.
    if (this.leader.isLeaving) return;
    this.#keeperMembers.update();
    this.secrets.onEstablished();
    const parts = serviceParts();
    const growthLimit = new CombinedGrowthLimits([parts.growthLimit, this.followersRoom]);
    const service = new LeaderService(
      { ...parts, growthLimit },
      {
        mode: 'leader',
        live: replica.live,
        lastZxid: zxid,
        quorum: this,
        confirmedMs: (nowMs) => this.leader.confirmedMs(nowMs),
        ensemble: this.#members,
      },
    );
    this.#service = service;
    const { contention } = service.service.admission.floods;
    shareContention(contention, { toLeader: null, master: this.leader }, clock);
    host.serve(service.service, zxid.hi);
  }

  get hasRoom(): boolean {
    return this.#pace.hasRoom;
  }

  propose(request: Request, txn: Uint8Array): void {
    const { zxid } = request;
    this.#times.note(zxid, txn);
    this.proposalSizes.add(txn.length);
    request.packet = encodePacket(PacketType.PROPOSAL, zxid, txn);
    this.#expectPauseFor(request);
    if (this.#isOver || !this.leader.propose(request, this.#recordChange)) return;
    this.#pace.onProposed(request.packet.length);
    this.#parts.replica.append(zxid, txn);
    if (request.type === OpCode.reconfig) this.#keeperMembers.update();
  }

  readonly #recordChange = (request: Request): EnsembleChange | null => {
    const change = this.#members.propose(request);
    // A new member must have the session keys before it acknowledges the change.
    if (change !== null) this.secrets.update();
    return change;
  };

  #expectPauseFor({ packet }: Request): void {
    if (packet.length > TurnBudget.STALLING_TXN_BYTES) this.expectPause();
  }

  expectPause(): void {
    this.leader.expectPause(this.#parts.clock.monotonicMs());
  }

  confirm(confirmed: () => void): void {
    this.leader.confirm(confirmed);
  }

  onDurable(zxid: Zxid): void {
    const { clock, metrics } = this.#parts;
    // The last transaction of each sync shows how long the sync took.
    const ms = this.#times.since(zxid, clock.wallMs());
    if (ms !== undefined) metrics.proposal_ack_creation_latency.add(ms);
    whenStored(this.#parts, zxid, () => this.leader.onDurable(zxid));
  }

  /** @param why null if the host has stopped this role, and expects no call */
  #end(why: string | null, failure?: QuorumFailure): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#handOverLimit?.cancel();
    this.balance.stop();
    this.#listener?.close();
    this.#timer.stop();
    this.leader.end('stopped');
    this.#parts.replica.unsubscribe(this);
    this.#parts.replica.live.addUncommitted(this.leader.outstanding());
    if (why !== null) this.#parts.host.ended(why, failure);
  }
}

type LeaderPaceParts = {
  readonly clock: Clock;
  readonly replica: { readonly isLogBehind: boolean };
  readonly leader: {
    readonly longestQueueBytes: number;
    readonly needsThrottled: boolean;
    readonly handOver: { readonly isPreparing: boolean };
  };
};

/**
 * Decides whether a leader may propose more. It keeps pace with its quorum and with its own log,
 * and slows down for other learners so that they can catch up.
 */
export class LeaderPace {
  readonly #parts: LeaderPaceParts;
  readonly #window = new ByteWindow();
  /** Monotonic time in ms from which on the next proposal may follow; null if no learner lags. */
  #dueMs: number | null = null;

  constructor(parts: LeaderPaceParts) {
    this.#parts = parts;
  }

  get hasRoom(): boolean {
    const { clock, replica, leader } = this.#parts;
    const isEarly = this.#dueMs !== null && clock.monotonicMs() < this.#dueMs;
    // A hand-over admits no new requests, and must complete the others even if this log hangs.
    if ((isEarly || replica.isLogBehind) && !leader.handOver.isPreparing) return false;
    if (this.#window.hasRoom) return true;
    // The ACKs of a throttled follower wait behind its requests, in the buffers of its connection.
    return this.#window.bytes < THROTTLED_WINDOW_BYTES && leader.needsThrottled;
  }

  onProposed(bytes: number): void {
    const nowMs = this.#parts.clock.recent.monotonicMs();
    this.#window.add(bytes, nowMs);
    if (this.#dueMs === null) return;
    this.#dueMs = Math.max(this.#dueMs, nowMs - SLACK_MS) + bytes / CATCH_UP_BYTES_PER_MS;
  }

  onCommitted(bytes: number): void {
    const { clock, leader } = this.#parts;
    const nowMs = clock.recent.monotonicMs();
    this.#window.commit(bytes, nowMs);
    if (leader.longestQueueBytes - this.#window.bytes < LAG_BYTES) this.#dueMs = null;
    else this.#dueMs ??= nowMs - SLACK_MS;
  }
}
