import assert from 'node:assert';
import { compareInt64 } from '../../protocol/int64.ts';
import { type EpochIds, isAcrossRecovery, withEpochId } from '../membership/lineage.ts';
import type { QuorumVerifier } from '../membership/quorum-verifier.ts';
import { type ServerId, toServerId } from '../membership/server-id.ts';
import type { ConnectedLearners } from './connected-learners.ts';
import { Establishment, type LeaderPhase } from './establishment.ts';
import type { HistorySync } from './history-sync.ts';
import type { LeaderEffects, LeaderEnd, LeaderOptions, LeaderProposal } from './leader-effects.ts';
import type { LearnerHandler, LearnerInfo } from './learner-handler.ts';
import type { WitnessCalls } from './witness-calls.ts';

export type LeaderStartParts = {
  readonly options: LeaderOptions;
  readonly learners: ConnectedLearners;
  readonly sync: HistorySync;
  readonly witnesses: WitnessCalls;
  readonly effects: Pick<
    LeaderEffects<LeaderProposal>,
    'writeAcceptedEpoch' | 'writeCurrentEpoch' | 'hasZnodes' | 'rejected'
  >;
  /** Returns the quorum rule in force. */
  readonly verifier: () => QuorumVerifier;
  /** Called when a learner is admitted, before it is sent any packet. */
  readonly identified: (learner: LearnerHandler) => void;
  /** Called when a quorum has the history of this server, so that it can propose. */
  readonly established: () => void;
  /** As `confirm` and `end` of Leader. */
  readonly confirm: (confirmed: () => void) => void;
  readonly end: (why: LeaderEnd) => void;
};

/**
 * The leader's part of ZAB's discovery and synchronization: it determines an epoch that a quorum
 * accepts, and gives its history to the learners. Those that connect later, during broadcast, take
 * the same steps.
 */
export class LeaderStart {
  readonly #parts: LeaderStartParts;
  readonly #votes: Establishment;
  /** Voters whose history is later than that of this server. */
  readonly #ahead = new Set<ServerId>();
  /** The first connection on which each learner was sent the epoch, until a quorum accepts it. */
  readonly #informed = new Map<ServerId | null, LearnerHandler>();
  /** Voters that were being synchronized when `initLimit` ended; null before that. */
  #late: readonly LearnerHandler[] | null = null;
  #nextAnonymousSid = -1;

  constructor(parts: LeaderStartParts) {
    this.#parts = parts;
    this.#votes = new Establishment(parts.options);
  }

  get phase(): LeaderPhase {
    return this.#votes.phase;
  }

  /** Epoch of this leader; 0 until it is determined. */
  get epoch(): number {
    return this.#votes.epoch;
  }

  get #isEpochStored(): boolean {
    return this.phase !== 'discovery' && this.phase !== 'writing the accepted epoch';
  }

  /** Ids of the epochs in this leader's history, including its own. */
  get epochIds(): EpochIds {
    const { epochIds, newEpochId, lastZxid } = this.#parts.options;
    return withEpochId(epochIds, this.epoch, newEpochId, lastZxid);
  }

  /** Voters that are receiving the history, or wait for their turn. */
  get synchronizing(): readonly LearnerHandler[] {
    if (this.phase !== 'synchronization') return [];
    const all = [...this.#parts.learners.all];
    return all.filter((learner) => lacksHistory(learner) && this.#voterOf(learner) !== null);
  }

  /**
   * Counts half a tick. Returns whether this phase has taken too long: `initLimit`, and after it as
   * long as voters are being synchronized that were so then. Each of them is disconnected after
   * `initLimit` without progress. Later connections do not count, so that servers that fail again
   * and again cannot keep this one from a new election.
   *
   * deviates: Apache's leader ends after `initLimit` in any case.
   */
  onHalfTick(): boolean {
    if (this.#votes.onHalfTick() <= 2 * this.#parts.options.initLimitTicks) return false;
    this.#late ??= this.synchronizing;
    // One that only waits for its turn has no timeout while any other learner is synchronized.
    return !this.#late.some(({ state }) => state === 'synchronizing');
  }

  /** An ensemble of one server has its quorum immediately. */
  begin(): void {
    if (this.#votes.connected(null)) this.#writeAcceptedEpoch();
  }

  onAcceptedEpochWritten(): void {
    const isAccepted = this.#votes.acceptedEpochWritten();
    for (const learner of this.#parts.learners.all) {
      if (learner.state === 'identified') this.#inform(learner);
    }
    if (isAccepted) this.#beginSynchronization();
  }

  onCurrentEpochWritten(): void {
    const { established, witnesses } = this.#parts;
    if (this.#votes.currentEpochWritten()) established();
    else witnesses.onEpochWritten();
  }

  /** Records that a learner has the history. */
  onSynchronized(learner: LearnerHandler): void {
    const { established } = this.#parts;
    const voter = this.#voterOf(learner);
    if (voter !== null && this.#votes.hasHistory(voter)) established();
  }

  // -- learners -----------------------------------------------------------------------------------

  /**
   * Returns the sid of a learner that counts for the quorum; null if it does not. Until this leader
   * is established, these include observers to which an unfinished change gives a vote. They learn
   * of the change only from this leader, and there may be no quorum without them.
   *
   * deviates: Apache's leader also counts observers that may not have the history on disk.
   */
  #voterOf(learner: LearnerHandler): ServerId | null {
    const { learners, options } = this.#parts;
    const { sid, isObserver, state, capabilities } = learner;
    const isJoining = isObserver && sid !== null && options.joining?.has(sid) === true;
    if (!isJoining || this.phase === 'broadcast') return learners.voterOf(learner);
    // Whether it stores the history is known when it accepts the epoch.
    return state === 'identified' || capabilities.storesHistory ? sid : null;
  }

  onLearnerInfo(learner: LearnerHandler, learnerInfo: LearnerInfo): void {
    const { options, learners } = this.#parts;
    const { sid, configVersion, servers } = options;
    if (!servers.admits(learnerInfo.sid)) {
      learners.refuse(learner, 'it is neither a member nor declared');
      return;
    }
    if (compareInt64(learnerInfo.configVersion, configVersion) > 0) {
      learners.refuse(learner, 'it has seen a later configuration of the ensemble');
      return;
    }
    const epochs = [learnerInfo.acceptedEpoch, options.currentEpoch] as const;
    const hasNothingToLose =
      epochs[0] < epochs[1] && learnerInfo.sid !== null && servers.isEmpty(learnerInfo.sid);
    if (Math.min(...epochs) > 0 && isAcrossRecovery(...epochs) && !hasNothingToLose) {
      learners.refuse(
        learner,
        'okapi restore or okapi recover has separated its ensemble from this one',
      );
      return;
    }
    if (learnerInfo.sid === sid) {
      learners.refuse(learner, `it has the sid of this server, ${sid}`);
      return;
    }
    if (learnerInfo.sid !== null) this.#replace(learnerInfo.sid, learner);
    learner.admit(learnerInfo.sid ?? toServerId(this.#nextAnonymousSid--));
    this.#parts.identified(learner);
    const voter = this.#voterOf(learner);
    if (this.epoch > 0 && voter !== null && learnerInfo.acceptedEpoch > this.epoch) {
      this.#onLaterEpoch(learner, voter);
      return;
    }
    const votes = this.#votes;
    votes.accepted(learnerInfo.acceptedEpoch);
    if (votes.connected(voter)) this.#writeAcceptedEpoch();
    if (this.#isEpochStored) this.#inform(learner);
  }

  /**
   * Handles a voter that has accepted a later epoch. It can only follow a leader with a higher
   * epoch.
   *
   * deviates: with Apache's leader, such a voter fails to connect forever. This leader ends if the
   * voter has only accepted the epoch of a later leader that was never established. A new election
   * can then establish a higher epoch. The leader rejects a voter that has the history of a later
   * epoch, because that history must not replace transactions that an established quorum has
   * acknowledged. If a quorum still follows this leader, none of its members has accepted the later
   * epoch, so that epoch is from another ensemble.
   */
  #onLaterEpoch(learner: LearnerHandler, voter: ServerId): void {
    const { options, learners, effects, end, confirm } = this.#parts;
    if (this.phase !== 'broadcast') {
      end('a voter has accepted a later epoch');
      return;
    }
    const historyEpoch = options.servers.historyEpochOf(voter);
    if (historyEpoch === null) {
      learners.refuse(learner, 'it has accepted a later epoch, and its history is unknown');
    } else if (historyEpoch <= this.epoch) {
      end('a voter has accepted a later epoch');
    } else {
      confirm(() => {
        if (learner.state !== 'identified') return;
        effects.rejected(learner, historyEpoch);
        // The learner finds that this epoch is lower than its accepted one, and logs the reason
        // itself.
        this.#inform(learner);
      });
    }
  }

  onEpochAck(learner: LearnerHandler, currentEpoch: number): void {
    const votes = this.#votes;
    if (votes.phase !== 'epoch acks') {
      this.#synchronize(learner);
      return;
    }
    const voter = this.#voterOf(learner);
    if (voter === null) return;
    if (currentEpoch === -1) {
      this.#onNoVote(learner);
      return;
    }
    const { lastZxid } = learner;
    if (this.#parts.options.servers.endangers(voter, lastZxid)) {
      this.#parts.learners.refuse(learner, 'it has writes that this server lacks');
      return;
    }
    if (votes.isLater(currentEpoch, lastZxid)) this.#onLaterHistory(learner, voter);
    else if (votes.acceptsEpoch(voter, lastZxid)) this.#beginSynchronization();
  }

  /**
   * Handles a voter that gives no vote. If it has accepted this epoch on an earlier connection to
   * this server, which lost its vote, it can vote only for a later epoch. This leader then ends,
   * unless the other connected voters are a quorum, instead of waiting `initLimit` for one.
   */
  #onNoVote(learner: LearnerHandler): void {
    const { learners, end } = this.#parts;
    const first = this.#informed.get(learner.sid);
    if (first === learner || first?.hasAcceptedEpoch !== false) return;
    if (!learners.isQuorum((it) => it !== learner)) end('the vote for the epoch was lost');
  }

  /**
   * Handles a voter with a later history, which should lead. A witness cannot, and other voters may
   * not support one to which only an unfinished change gives a vote. This server then leads if it
   * can without that vote: a quorum of the others has everything that was committed, and no more
   * than this server.
   */
  #onLaterHistory({ isWitness }: LearnerHandler, voter: ServerId): void {
    const { options, end } = this.#parts;
    const verifier = this.#parts.verifier();
    // It cannot be elected, or this server would not follow it, so each election would end here.
    // Its vote does not count.
    if (verifier.weightOf(voter) === 0 || options.servers.refusesHistoryOf(voter)) return;
    this.#ahead.add(voter);
    const others = new Set([...verifier.voters].filter((id) => !this.#ahead.has(id)));
    const mayNotLead = isWitness || options.joining?.has(voter) === true;
    if (mayNotLead && verifier.containsQuorum(others)) return;
    end('a voter has a later history');
  }

  #writeAcceptedEpoch(): void {
    this.#parts.effects.writeAcceptedEpoch(this.epoch, this.epochIds);
  }

  #inform(learner: LearnerHandler): void {
    assert(this.#isEpochStored, 'an epoch must be on disk before it is sent');
    const isFirst = this.phase === 'epoch acks' && !this.#informed.has(learner.sid);
    if (isFirst && this.#voterOf(learner) !== null) this.#informed.set(learner.sid, learner);
    const hasZnodes = this.#parts.effects.hasZnodes();
    learner.inform(this.epoch, { hasZnodes, epochIds: this.epochIds });
  }

  /**
   * Starts synchronization, because a quorum has accepted the epoch. All learners that have
   * accepted it receive the history.
   */
  #beginSynchronization(): void {
    this.#informed.clear();
    this.#parts.effects.writeCurrentEpoch(this.epoch, this.epochIds);
    for (const learner of this.#parts.learners.all) {
      if (learner.state === 'accepted') this.#synchronize(learner);
    }
  }

  #synchronize(learner: LearnerHandler): void {
    const { witnesses, sync } = this.#parts;
    if (learner.isWitness) witnesses.update();
    else sync.begin(learner, 'unknown');
  }

  /** Closes the old connection of a server that has connected again. */
  #replace(sid: ServerId, newcomer: LearnerHandler): void {
    const { learners } = this.#parts;
    for (const learner of learners.all) {
      if (learner !== newcomer && learner.sid === sid)
        learners.refuse(learner, 'it has opened another connection');
    }
  }
}

function lacksHistory({ state }: LearnerHandler): boolean {
  return state === 'accepted' || state === 'synchronizing';
}
