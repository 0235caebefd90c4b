import type { Int64 } from 'jute-ts';
import type { Id } from '../../protocol/generated/data.ts';
import type { LeaderCapabilities } from '../../protocol/peer-capabilities.ts';
import type { LearnerRequest } from '../../protocol/quorum-bodies.ts';
import type { LearnerReport } from '../../protocol/quorum-packet.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { EpochIds } from '../membership/lineage.ts';
import type { QuorumVerifier } from '../membership/quorum-verifier.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { Proposal } from './broadcast.ts';
import type { LearnerHandler } from './learner-handler.ts';
import type { EnsembleChange } from './quorum-in-force.ts';
import type { SyncPlan } from './sync-plan.ts';

export type LeaderOptions = {
  readonly sid: ServerId;
  /** Quorum rule until the leader is established. With `unfinished`, that of both ensembles. */
  readonly verifier: QuorumVerifier;
  /**
   * Change of the ensemble that an earlier leader has proposed, and that is not known to be
   * committed. It is complete when this leader is established. Null or absent if there is none.
   */
  readonly unfinished?: EnsembleChange | null;
  /** Servers to which only `unfinished` gives a vote. Absent if there are none. */
  readonly joining?: ReadonlySet<ServerId>;
  /** Epochs from the epoch files. */
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /**
   * Zxid of the last transaction in this server's history. The whole history is applied and on
   * disk.
   */
  readonly lastZxid: Zxid;
  /** Ids of the epochs in this server's history, and the id of the epoch that it starts. */
  readonly epochIds: EpochIds;
  readonly newEpochId: string;
  /** Version of the committed quorum configuration, and the text that NEWLEADER carries. */
  readonly configVersion: Int64;
  readonly configText: Buffer | null;
  readonly tickTimeMs: number;
  /**
   * Time limit for establishing an epoch and for synchronizing a learner, in ticks (`initLimit`).
   */
  readonly initLimitTicks: number;
  /** Time limit for a silent learner and for an unacknowledged proposal, in ticks (`syncLimit`). */
  readonly syncLimitTicks: number;
  /**
   * Time in ms after which a learner leaves this leader if it hears nothing, where another leader
   * can be elected. Null for `syncLimit`.
   */
  readonly silenceLimitMs: number | null;
  /**
   * Time in ms for which this server waits for a silent quorum before it is established, while a
   * voter looks for a leader. Null or absent for `initLimit`.
   */
  readonly startLimitMs?: number | null;
  /** Longest time between two PINGs in ms, for the leases of sessions. Absent for half a tick. */
  readonly maxPingIntervalMs?: number;
  /**
   * Maximum number of learners that receive a snapshot concurrently
   * (`leader.maxConcurrentSnapSyncs`). Further followers wait; further observers are disconnected.
   */
  readonly maxConcurrentSnapSyncs: number;
  /**
   * Maximum number of learners that receive a DIFF or TRUNC concurrently
   * (`leader.maxConcurrentDiffSyncs`).
   */
  readonly maxConcurrentDiffSyncs: number;
  /**
   * Maximum size of a learner's queue, in bytes. If it is exceeded, the learner is disconnected. It
   * can connect again and receive a DIFF.
   */
  readonly learnerQueueLimitBytes: number;
  /** Maximum number of learner connections. Further ones are rejected. */
  readonly maxLearners: number;
  readonly forceSnapshotSync: boolean;
  /** Returns whether the leader has been waiting long for its own disk; by default, never. */
  readonly isDiskSlow?: () => boolean;
  readonly servers: KnownServers;
};

/** What a leader knows of other servers before they connect, mostly from their notifications. */
export interface KnownServers {
  /** Returns whether a server may follow; null is one without a sid. */
  admits(id: ServerId | null): boolean;
  /**
   * Returns the epoch of a voter's history, as in its last notification while it looked for a
   * leader; null if there is none. It is known for each voter that found this leader by sending
   * notifications.
   */
  historyEpochOf(voter: ServerId): number | null;
  /** Returns whether a server has reported in the election that it never had a znode. */
  isEmpty(id: ServerId): boolean;
  /** Returns whether the history of a server must not replace that of this one. */
  refusesHistoryOf(id: ServerId): boolean;
  /** Returns whether a voter with this last zxid could lose acknowledged writes to this leader. */
  endangers(voter: ServerId, lastZxid: Zxid): boolean;
}

/** A transaction that this leader proposes. */
export type LeaderProposal = Proposal & {
  /** The encoded PROPOSAL. It must not be changed. */
  readonly packet: Buffer;
  /** Whether no follower may commit it before this leader has. That holds for each change, too. */
  readonly isBarrier?: boolean;
};

/** The ends of a leader that change its next election, with their texts for the log. */
export const QUORUM_FAILURES = {
  NOT_CONNECTED: 'no quorum connected in time',
  LOST: 'the quorum is lost',
} as const;

export type QuorumFailure = keyof typeof QUORUM_FAILURES;

/** Any other reason for which a server has stopped leading. It is only logged. */
export type LeaderEnd =
  | 'a voter has a later history'
  | 'the vote for the epoch was lost'
  | 'a voter has accepted a later epoch'
  | 'a voter has data, and this ensemble has none'
  | 'another ensemble has superseded or outnumbers this one'
  | 'the epoch has no more zxids'
  | 'another server leads the changed ensemble'
  | 'another server has taken over'
  | 'another server must take over'
  | 'its disk is stalled or full'
  | 'its data differs from that of a quorum'
  | 'stopped';

/** Reasons for which a leader does not hand over, with their texts for the operator. */
export const HAND_OVER_REFUSALS = {
  CHANGING: 'the leader or the members are changing already',
  ALREADY_LEADER: 'this server leads already',
  NO_CANDIDATE: 'no other voter can lead',
  NO_ROOM:
    'the next leader would be short of disk space or memory, and another voter is not; okapi status shows the cause',
  NOT_A_FOLLOWER: 'that server is not a voter that follows this leader',
  /** Only an election can replace this leader, and it decides who is next. */
  UNSUPPORTED: 'some voters are not Okapi servers',
  REQUESTS_PENDING: 'requests are still pending',
} as const;

export type HandOverRefusal = keyof typeof HAND_OVER_REFUSALS;

/**
 * Operations that a leader requests from its driver. A write is durable when its completion is
 * reported, for example by `onAcceptedEpochWritten`. Writes complete in the order of the requests.
 */
export interface LeaderEffects<P extends LeaderProposal> {
  /** @param ids ids of the epochs in this server's history, including the new one */
  writeAcceptedEpoch(epoch: number, ids: EpochIds): void;
  writeCurrentEpoch(epoch: number, ids: EpochIds): void;
  /**
   * Returns whether this server has ever had a znode besides those that every database contains.
   */
  hasZnodes(): boolean;
  /** Returns what this server would report as a follower. */
  report(): LearnerReport;
  /** Searches the log on disk for `zxid`. The driver replies with `onLogExamined`. */
  examineLog(learner: LearnerHandler, zxid: Zxid): void;
  /**
   * Starts a snapshot of the present state, which is that of `zxid`. It is sent in place of the
   * item 'snapshot' in the learner's queue. The driver calls `onSnapshotSent` when it has been sent
   * or the learner has disconnected.
   */
  beginSnapshot(learner: LearnerHandler, zxid: Zxid): void;
  /**
   * Reports how a learner is synchronized, for log and metrics. `count` is the number of learners
   * that are being synchronized in this way, this one included.
   */
  synchronizing(learner: LearnerHandler, plan: SyncPlan, count: number): void;
  /** Reports that a voter has `zxid` and all earlier transactions on disk. */
  acknowledged(learner: LearnerHandler, zxid: Zxid): void;
  /**
   * Reports that a quorum has the leader's history. Proposals can start, with counter 1 of the
   * epoch that starts at `zxid`.
   */
  established(zxid: Zxid): void;
  /**
   * Whether the next proposal, which a quorum has on disk, may be committed. If not, the driver
   * calls `onReady` later: in the turn after a large multi, or when the addresses in a change of
   * the ensemble are resolved.
   */
  isReady(proposal: P): boolean;
  /**
   * Applies a proposal to the database and adds it to the window. A quorum has it on disk, and all
   * earlier ones are applied.
   */
  apply(proposal: P): void;
  /** Reports that the learners have been sent the commit, so that the client can get its reply. */
  committed(proposal: P): void;
  /**
   * Puts the change of the ensemble in `proposal` into force, because it is committed. If
   * `designatedLeader` is another server, that server leads next, and `ended` follows.
   */
  activate(proposal: P, designatedLeader: ServerId): void;
  /** A request whose preparation has not begun when its learner is closed must be dropped. */
  onRequest(learner: LearnerHandler, request: LearnerRequest, ids: readonly Id[]): void;
  /** Returns what a learner that begins to serve clients may forward. */
  capabilities(): LeaderCapabilities;
  /** Calls `run` when the requests whose preparation has begun are proposed. */
  whenProposed(run: () => void): void;
  /** Returns whether all requests that this server has received have results. */
  isIdle(): boolean;
  /**
   * Reports that `next` leads next, and that all others know it. This server must not propose any
   * more; `ended` follows.
   */
  handedOver(next: ServerId): void;
  /** Reports that a hand-over has failed, and that this server leads on. */
  handOverCancelled(why: HandOverRefusal): void;
  /**
   * Reports a voter whose history is from another ensemble, because its epoch is later than that of
   * an established leader.
   */
  rejected(learner: LearnerHandler, historyEpoch: number): void;
  /** Reports that the learner's queue is not empty. */
  wake(learner: LearnerHandler): void;
  /** Closes the connection of a learner. No input for it may follow. */
  close(learner: LearnerHandler, why: string): void;
  /**
   * Reports that this server has stopped leading. All connections are closed, and no call follows.
   */
  ended(why: string, failure?: QuorumFailure): void;
}
