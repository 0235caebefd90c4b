import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import type { Id } from '../../protocol/generated/data.ts';
import type { QuorumPacket } from '../../protocol/generated/quorum.ts';
import { compareInt64, INT64_ZERO, incrementInt64 } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import type { LeaderCapabilities } from '../../protocol/peer-capabilities.ts';
import { informOfChange, type LearnerRequest } from '../../protocol/quorum-bodies.ts';
import { encodePacket, informOfProposal } from '../../protocol/quorum-packet.ts';
import { epochOf, firstZxidOf, mayFollow, type Zxid } from '../../protocol/zxid.ts';
import type { LoggedNeighbours } from '../../storage/log/log-search.ts';
import type { Lineage } from '../membership/lineage.ts';
import { toServerId } from '../membership/server-id.ts';
import type { CommittedLog } from './committed-log.ts';
import { HistorySync, type SyncSource } from './history-sync.ts';
import type { LeaderEffects, LeaderOptions, LeaderProposal } from './leader-effects.ts';
import {
  LearnerHandler,
  type LearnerInfo,
  type LearnerMaster,
  type MasterSide,
} from './learner-handler.ts';
import { SideProtocols } from './side-protocols.ts';

export type ObserverMasterOptions = Pick<
  LeaderOptions,
  | 'sid'
  | 'configVersion'
  | 'configText'
  | 'tickTimeMs'
  | 'initLimitTicks'
  | 'syncLimitTicks'
  | 'maxConcurrentSnapSyncs'
  | 'maxConcurrentDiffSyncs'
  | 'maxLearners'
  | 'forceSnapshotSync'
> & {
  /** Epoch of the leader that this server follows. */
  readonly epoch: number;
  readonly leaderCapabilities: LeaderCapabilities;
  readonly lineage: () => Lineage;
  /**
   * Maximum size of an observer's queue, in bytes (`observerMaster.sizeLimit`). If it is exceeded,
   * the observer is disconnected, and can connect again.
   */
  readonly queueLimitBytes: number;
};

/** Operations that an ObserverMaster requests from its driver. */
export type ObserverMasterEffects = Pick<
  LeaderEffects<LeaderProposal>,
  'examineLog' | 'beginSnapshot' | 'onRequest' | 'wake' | 'close'
>;

/**
 * Serves observers on a follower, to reduce the load of the leader. It sends committed transactions
 * to the observers, and forwards their requests to the leader. A state machine without I/O, which
 * exists while the server follows one leader.
 */
export class ObserverMaster implements LearnerMaster {
  readonly side: MasterSide = new SideProtocols();
  readonly #options: ObserverMasterOptions;
  readonly #effects: ObserverMasterEffects;
  readonly #window: CommittedLog;
  readonly #sync: HistorySync;
  readonly #observers = new Set<LearnerHandler>();
  /**
   * Observers that have later transactions than this server, because another server has served them
   * before. They wait until this server has the same transactions.
   */
  readonly #ahead = new Set<LearnerHandler>();
  /** Zxid of the last committed transaction on this server. */
  #lastTxn: Zxid;
  /** `#lastTxn`, or the start of the epoch if that is later. It never decreases. */
  #lastCommitted: Zxid;
  #nextAnonymousSid = -1;
  /** Time at which `onTimeout` is due, in ms of the clock given to it. */
  deadlineMs: number;

  /** @param lastTxn zxid of the last transaction that this server has applied */
  constructor(
    options: ObserverMasterOptions,
    window: CommittedLog,
    lastTxn: Zxid,
    effects: ObserverMasterEffects,
    nowMs: number,
  ) {
    this.#options = options;
    this.#effects = effects;
    this.#window = window;
    const start = firstZxidOf(options.epoch);
    this.#lastTxn = lastTxn;
    this.#lastCommitted = compareInt64(lastTxn, start) > 0 ? lastTxn : start;
    this.deadlineMs = nowMs + options.tickTimeMs / 2;
    const master = this;
    const source: SyncSource = {
      get lastCommittedZxid() {
        return master.#lastTxn;
      },
      get lastProcessedZxid() {
        return master.#lastCommitted;
      },
      epochStart: start,
      get newLeader() {
        return encodePacket(PacketType.NEWLEADER, start, options.configText);
      },
      isChanging: false,
      // Observers receive only committed transactions.
      outstanding: () => [],
      keepsProposals: () => false,
      forgetAcks: () => {},
      refuse: (observer, why) => this.refuse(observer, why),
    };
    this.#sync = new HistorySync(options, window, source, effects);
  }

  /** Number of observers that have the history or are receiving it. */
  get syncedCount(): number {
    return [...this.#observers].filter(({ isForwarding }) => isForwarding).length;
  }

  get observers(): ReadonlySet<LearnerHandler> {
    return this.#observers;
  }

  // -- connections --------------------------------------------------------------------------------

  /**
   * Adds a connected server. Returns null if there are too many; the caller then closes the
   * connection.
   */
  connect(): LearnerHandler | null {
    if (this.#observers.size >= this.#options.maxLearners) return null;
    const observer = new LearnerHandler(this);
    this.#observers.add(observer);
    return observer;
  }

  onPacket(observer: LearnerHandler, packet: QuorumPacket): void {
    observer.onPacket(packet);
  }

  /** Removes an observer whose connection was closed. */
  disconnected(observer: LearnerHandler): void {
    if (observer.state !== 'closed') this.#forget(observer);
  }

  onLogExamined(observer: LearnerHandler, logged: LoggedNeighbours | null): void {
    if (observer.state === 'accepted') this.#sync.begin(observer, logged);
  }

  onSnapshotSent(observer: LearnerHandler): void {
    this.#sync.onSnapshotSent(observer);
  }

  // -- events from the leader ---------------------------------------------------------------------

  /**
   * Sends the new transactions of the window to the observers. The window must still have them.
   *
   * @param designatedLeader as in `LearnerEffects.commit`
   */
  onCommitted(designatedLeader: Int64 | null = null): void {
    const window = this.#window;
    for (let i = window.indexFrom(incrementInt64(this.#lastCommitted)); i < window.count; i++) {
      const { zxid, packet } = window.at(i);
      if (!mayFollow(this.#lastCommitted, zxid))
        assert.fail('observers must get every transaction');
      this.#lastTxn = zxid;
      this.#lastCommitted = zxid;
      const changes = designatedLeader !== null && i === window.count - 1;
      const inform = changes
        ? [informOfChange(packet, zxid, designatedLeader)]
        : informOfProposal(packet);
      for (const observer of this.#observers) {
        for (const piece of inform) this.#forward(observer, piece);
      }
    }
    for (const observer of this.#ahead) this.#beginInTime(observer);
  }

  /**
   * Completes a sync that was forwarded for `observer`. All transactions committed before it are in
   * the observer's queue.
   */
  onSynced(observer: LearnerHandler): void {
    this.#forward(observer, SYNC);
  }

  /** Disconnects all observers, because this server has stopped following. */
  end(why: string): void {
    for (const observer of this.#observers) this.refuse(observer, why);
  }

  /** Handles a passed deadline. */
  onTimeout(nowMs: number): void {
    const { tickTimeMs, initLimitTicks, syncLimitTicks } = this.#options;
    this.deadlineMs = nowMs + tickTimeMs / 2;
    const limits = { initHalfTicks: 2 * initLimitTicks, syncHalfTicks: 2 * syncLimitTicks };
    for (const observer of this.#observers) {
      const why = observer.onHalfTick(limits);
      if (why !== null) this.refuse(observer, why);
      else if (observer.state === 'active') {
        this.#forward(observer, encodePacket(PacketType.PING, this.#lastCommitted, null));
      }
    }
  }

  // -- LearnerMaster ------------------------------------------------------------------------------

  onLearnerInfo(observer: LearnerHandler, learnerInfo: LearnerInfo): void {
    const { sid, configVersion, epoch } = this.#options;
    if (learnerInfo.kind !== 'observer') {
      this.refuse(observer, 'only observers can connect to this port');
    } else if (compareInt64(learnerInfo.configVersion, configVersion) > 0) {
      this.refuse(observer, 'it has seen a later configuration of the ensemble');
    } else if (learnerInfo.sid === sid) {
      this.refuse(observer, `it has the sid of this server, ${sid}`);
    } else if (learnerInfo.acceptedEpoch > epoch) {
      this.refuse(observer, 'it has accepted a later epoch');
    } else {
      for (const other of this.#observers) {
        if (learnerInfo.sid !== null && other.sid === learnerInfo.sid) {
          this.refuse(other, 'it has opened another connection');
        }
      }
      observer.admit(learnerInfo.sid ?? toServerId(this.#nextAnonymousSid--));
      observer.inform(epoch, this.#options.lineage());
    }
  }

  onEpochAck(observer: LearnerHandler): void {
    this.#ahead.add(observer);
    this.#beginInTime(observer);
  }

  onNewLeaderAck(observer: LearnerHandler): void {
    assert(!this.#isAhead(observer), 'an observer must keep what it has seen committed');
    this.#sync.onSynchronized(observer);
    observer.activate(this.#options.leaderCapabilities);
  }

  onAck(): void {
    // Acknowledgements of observers do not count.
  }

  onRequest(observer: LearnerHandler, request: LearnerRequest, ids: readonly Id[]): void {
    this.#effects.onRequest(observer, request, ids);
  }

  onPingAnswered(): void {
    // Observers are not part of a quorum, so their answers do not confirm a leader.
  }

  wake(observer: LearnerHandler): void {
    this.#effects.wake(observer);
  }

  refuse(observer: LearnerHandler, why: string): void {
    if (observer.state === 'closed') return;
    this.#forget(observer);
    this.#effects.close(observer, why);
  }

  // -----------------------------------------------------------------------------------------------

  /**
   * Whether an observer has later transactions of this epoch than this server. These are committed,
   * so they must not be truncated. Later transactions of an earlier epoch are not committed,
   * because this server has the whole history with which its leader started.
   */
  #isAhead({ lastZxid }: LearnerHandler): boolean {
    const isLater = compareInt64(lastZxid, this.#lastCommitted) > 0;
    return isLater && epochOf(lastZxid) === this.#options.epoch;
  }

  #beginInTime(observer: LearnerHandler): void {
    if (this.#isAhead(observer)) return;
    this.#ahead.delete(observer);
    this.#sync.begin(observer, 'unknown');
  }

  #forward(observer: LearnerHandler, packets: Buffer): void {
    if (!observer.isForwarding) return;
    const limit = this.#options.queueLimitBytes;
    if (observer.queue.backlogBytes > limit)
      this.refuse(observer, `it reads too slowly: more than ${limit} bytes are queued`);
    else observer.send(packets);
  }

  #forget(observer: LearnerHandler): void {
    observer.close();
    this.#observers.delete(observer);
    this.side.emit('closed', observer, null);
    this.#ahead.delete(observer);
    this.#sync.forget(observer);
  }
}

const SYNC: Buffer = encodePacket(PacketType.SYNC, INT64_ZERO, null);
