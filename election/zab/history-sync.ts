import { compareInt64, incrementInt64 } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import { encodeEmptyPackets, encodePacket } from '../../protocol/quorum-packet.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { LoggedNeighbours } from '../../storage/log/log-search.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { CommittedLog } from './committed-log.ts';
import type { LeaderEffects, LeaderOptions, LeaderProposal } from './leader-effects.ts';
import type { LearnerHandler } from './learner-handler.ts';
import { LOOK_INTO_THE_LOG, planSync, type SyncFacts, type SyncPlan } from './sync-plan.ts';

/** State of the leader that synchronization needs. */
export interface SyncSource {
  /** `SyncFacts` describes the first four fields. */
  readonly lastCommittedZxid: Zxid;
  readonly lastProcessedZxid: Zxid;
  readonly epochStart: Zxid;
  readonly bases?: SyncFacts['bases'];
  /** The encoded NEWLEADER. */
  readonly newLeader: Buffer;
  /**
   * Whether a change of the ensemble is proposed and not committed. Learners then wait until
   * `resume`, because NEWLEADER has no place for both configurations: Apache's learners take the
   * one in it for committed.
   */
  readonly isChanging: boolean;
  outstanding(): Iterable<LeaderProposal>;
  /** Returns whether a learner keeps the outstanding proposals with which its history ends. */
  keepsProposals(learner: LearnerHandler): boolean;
  forgetAcks(sid: ServerId): void;
  refuse(learner: LearnerHandler, why: string): void;
}

/** Operations that synchronization requests; see LeaderEffects. */
export type SyncEffects = Pick<LeaderEffects<LeaderProposal>, 'examineLog' | 'beginSnapshot'> &
  Partial<Pick<LeaderEffects<LeaderProposal>, 'synchronizing'>>;

export type HistorySyncOptions = Pick<
  LeaderOptions,
  'maxConcurrentSnapSyncs' | 'maxConcurrentDiffSyncs' | 'forceSnapshotSync'
>;

/**
 * Synchronizes learners with the leader's history. It chooses the method, limits the number of
 * concurrent synchronizations, and adds everything to the learner's queue in one step: the history,
 * the outstanding proposals, and NEWLEADER. Later proposals and commits follow them in the queue.
 */
export class HistorySync {
  readonly #options: HistorySyncOptions;
  readonly #window: CommittedLog;
  readonly #source: SyncSource;
  readonly #effects: SyncEffects;
  /**
   * Learners whose snapshot is being sent, and learners that have not acknowledged NEWLEADER after
   * a DIFF or TRUNC.
   */
  readonly #underSnap = new Set<LearnerHandler>();
  readonly #underDiff = new Set<LearnerHandler>();
  /** Learners that wait to be synchronized, in order of arrival. */
  #waiting: LearnerHandler[] = [];

  constructor(
    options: HistorySyncOptions,
    window: CommittedLog,
    source: SyncSource,
    effects: SyncEffects,
  ) {
    this.#options = options;
    this.#window = window;
    this.#source = source;
    this.#effects = effects;
  }

  /**
   * Synchronizes a learner that has accepted the epoch, or makes it wait. For `logged`, see
   * SyncFacts.
   */
  begin(learner: LearnerHandler, logged: LoggedNeighbours | 'unknown' | null): void {
    const source = this.#source;
    if (source.isChanging) {
      this.#wait(learner);
      return;
    }
    const keepsProposals = source.keepsProposals(learner);
    const plan = planSync({
      learnerZxid: learner.lastZxid,
      keepsProposals,
      truncatesExactly: learner.capabilities.truncatesExactly,
      lastCommittedZxid: source.lastCommittedZxid,
      lastProcessedZxid: source.lastProcessedZxid,
      epochStart: source.epochStart,
      bases: source.bases,
      window: this.#window,
      logged,
      forceSnapshotSync: this.#options.forceSnapshotSync,
    });
    if (plan === LOOK_INTO_THE_LOG) {
      this.#effects.examineLog(learner, learner.lastZxid);
      return;
    }
    if (!this.#takeTurn(learner, plan)) return;
    // Synchronization may remove transactions that the learner acknowledged on an earlier
    // connection. The learner acknowledges again the ones that it has.
    if (learner.sid !== null) source.forgetAcks(learner.sid);
    learner.synchronize();
    learner.send(encodePacket(plan.type, plan.zxid, null));
    if (plan.type === PacketType.SNAP) {
      this.#effects.beginSnapshot(learner, plan.zxid);
      learner.push('snapshot');
    } else if (plan.replayAfter !== null) {
      this.#replay(learner, plan.replayAfter, plan.fromLog);
    }
    if (keepsProposals) learner.keepProposals();
    for (const { packet, zxid } of learner.isObserver ? [] : source.outstanding()) {
      if (!keepsProposals || compareInt64(zxid, learner.lastZxid) > 0)
        learner.propose(packet, zxid);
    }
    learner.endHistory(source.newLeader);
  }

  /** Starts to synchronize the learners that wait. */
  resume(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const learner of waiting) {
      if (learner.state === 'accepted') this.begin(learner, 'unknown');
    }
  }

  /** Starts the next synchronization, because a snapshot has been sent. */
  onSnapshotSent(learner: LearnerHandler): void {
    if (this.#underSnap.delete(learner)) this.resume();
  }

  /** Records that the learner has acknowledged NEWLEADER. */
  onSynchronized(learner: LearnerHandler): void {
    if (this.#underDiff.delete(learner)) this.resume();
  }

  /** Removes a disconnected learner. Its snapshot still counts until `onSnapshotSent`. */
  forget(learner: LearnerHandler): void {
    this.#waiting = this.#waiting.filter((waiting) => waiting !== learner);
    this.onSynchronized(learner);
  }

  /** Sends PROPOSAL and COMMIT for each committed transaction above `after`. */
  #replay(learner: LearnerHandler, after: Zxid, fromLog: boolean): void {
    const window = this.#window;
    if (fromLog) {
      const before = window.minZxid ?? incrementInt64(this.#source.lastProcessedZxid);
      learner.push({ after, before });
    }
    for (let i = window.indexFrom(incrementInt64(after)); i < window.count; i++) {
      const { zxid, packet } = window.at(i);
      learner.send(packet);
      learner.send(encodeEmptyPackets(PacketType.COMMIT, [zxid]));
    }
  }

  /**
   * Returns whether the learner can be synchronized now. If not, a follower waits, and an observer
   * is disconnected and must connect again.
   */
  #takeTurn(learner: LearnerHandler, plan: SyncPlan): boolean {
    const isSnap = plan.type === PacketType.SNAP;
    const { maxConcurrentSnapSyncs, maxConcurrentDiffSyncs } = this.#options;
    const under = isSnap ? this.#underSnap : this.#underDiff;
    if (under.size < (isSnap ? maxConcurrentSnapSyncs : maxConcurrentDiffSyncs)) {
      under.add(learner);
      this.#effects.synchronizing?.(learner, plan, under.size);
      return true;
    }
    if (learner.isObserver) {
      this.#source.refuse(learner, 'too many learners are being synchronized');
    } else {
      this.#wait(learner);
    }
    return false;
  }

  #wait(learner: LearnerHandler): void {
    if (!this.#waiting.includes(learner)) this.#waiting.push(learner);
  }
}
