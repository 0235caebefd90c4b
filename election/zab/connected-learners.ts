import { PacketType } from '../../protocol/packet-type.ts';
import { encodeLong, informOfChange } from '../../protocol/quorum-bodies.ts';
import { encodePacket, informOfProposal } from '../../protocol/quorum-packet.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { QuorumVerifier } from '../membership/quorum-verifier.ts';
import { type ServerId, serverIdToInt64 } from '../membership/server-id.ts';
import type { LeaderOptions, LeaderProposal } from './leader-effects.ts';
import type { LearnerHandler } from './learner-handler.ts';

export type ConnectedLearnersParts = Pick<LeaderOptions, 'sid' | 'learnerQueueLimitBytes'> & {
  /** Returns the quorum rule in force. */
  readonly verifier: () => QuorumVerifier;
  /** Disconnects a learner. */
  readonly refuse: (learner: LearnerHandler, why: string) => void;
};

/** The learners of a leader: which of them are a quorum with it, and what all of them are sent. */
export class ConnectedLearners {
  /** Only the Leader adds and removes them. */
  readonly all: Set<LearnerHandler> = new Set();
  readonly #parts: ConnectedLearnersParts;
  /** Size of the longest queue of a learner at the last commit. */
  longestQueueBytes = 0;

  constructor(parts: ConnectedLearnersParts) {
    this.#parts = parts;
  }

  refuse(learner: LearnerHandler, why: string): void {
    this.#parts.refuse(learner, why);
  }

  // -- quorum -------------------------------------------------------------------------------------

  /** Returns whether the leader and the voters for which `isThere` returns true are a quorum. */
  isQuorum(isThere: (learner: LearnerHandler) => boolean): boolean {
    return this.containsQuorum(this.votersThat(isThere).add(this.#parts.sid));
  }

  /** Returns whether these servers are a quorum by themselves. */
  containsQuorum(voters: ReadonlySet<ServerId>): boolean {
    return this.#parts.verifier().containsQuorum(voters);
  }

  /** Returns whether one of these servers could be elected under the quorum rule in force. */
  containsLeader(servers: Iterable<ServerId>): boolean {
    return this.#parts.verifier().containsLeader(servers);
  }

  /** Returns the voters among the learners for which `isThere` returns true. */
  votersThat(isThere: (learner: LearnerHandler) => boolean): Set<ServerId> {
    const voters = new Set<ServerId>();
    for (const learner of this.all) {
      const voter = this.voterOf(learner);
      if (voter !== null && isThere(learner)) voters.add(voter);
    }
    return voters;
  }

  /** Returns the sid of a learner that votes; null if it does not vote. */
  voterOf({ sid, isObserver }: LearnerHandler): ServerId | null {
    if (sid === null || isObserver || !this.#parts.verifier().voters.has(sid)) return null;
    return sid;
  }

  /**
   * Returns the followers that have the leader's history, with or without a vote.
   *
   * @param witnesses whether to include witnesses, which have only acknowledged it and cannot lead
   */
  *synchronizedFollowers(
    witnesses: 'with witnesses' | 'without witnesses' = 'without witnesses',
  ): Generator<ServerId> {
    for (const { sid, isObserver, isWitness, isSynchronized } of this.all) {
      const isWanted = !isObserver && (!isWitness || witnesses === 'with witnesses');
      if (isWanted && isSynchronized && sid !== null) yield sid;
    }
  }

  // -- packets ------------------------------------------------------------------------------------

  /**
   * Sends a proposal to the followers. Witnesses need only changes of the ensemble; for the others,
   * see `WitnessCalls`.
   */
  propose({ packet, zxid }: LeaderProposal, changesEnsemble: boolean): void {
    for (const learner of this.all) {
      if (!learner.isForwarding || learner.isObserver) continue;
      if (!learner.isWitness) learner.propose(packet, zxid);
      else if (changesEnsemble) learner.send(packet);
    }
  }

  /**
   * Tells the learners that a proposal is committed. `endCommits` must follow a series of calls.
   *
   * @param designated leader of the new ensemble, if the transaction has changed the ensemble
   */
  commit({ zxid, packet }: LeaderProposal, designated: ServerId | null): void {
    let commit: Buffer | null = null;
    let inform: readonly Buffer[] | null = null;
    for (const learner of this.all) {
      if (!learner.isForwarding || (learner.isWitness && designated === null)) continue;
      if (learner.isObserver) {
        inform ??= informOf(zxid, packet, designated);
        for (const piece of inform) learner.send(piece);
      } else if (learner.takesWatermarks && designated === null) {
        learner.commitUpTo(zxid);
      } else {
        commit ??= commitOf(zxid, designated);
        learner.send(commit);
      }
    }
    this.#disconnectSlow(zxid);
  }

  endCommits(): void {
    for (const learner of this.all) learner.sendCommits();
  }

  /** Keeps the learners connected that wait while another one is being synchronized. */
  keepWaiting(): void {
    if (![...this.all].some(({ state }) => state === 'synchronizing')) return;
    for (const learner of this.all) learner.keepWaiting();
  }

  /**
   * Disconnects the learners that are too far behind, if `committed` proves that the quorum does
   * not need them. Without commits, the leader stops proposing, so no queue grows.
   *
   * All learners must have been sent the commit: one that has waited for a disconnected one is
   * synchronized at once, which includes that commit.
   */
  #disconnectSlow(committed: Zxid): void {
    const limit = this.#parts.learnerQueueLimitBytes;
    this.longestQueueBytes = 0;
    for (const learner of this.all) {
      const { bytes, backlogBytes } = learner.queue;
      if ((backlogBytes <= limit && !learner.isLate) || learner.hasAcknowledged(committed)) {
        this.longestQueueBytes = Math.max(this.longestQueueBytes, bytes);
      } else if (learner.isLate) {
        this.refuse(learner, 'its acknowledgements are more than syncLimit behind');
      } else {
        this.refuse(learner, `it reads too slowly: more than ${limit} bytes are queued`);
      }
    }
  }
}

/** Returns the packet that tells followers of a commit. */
function commitOf(zxid: Zxid, designated: ServerId | null): Buffer {
  return designated === null
    ? encodePacket(PacketType.COMMIT, zxid, null)
    : encodePacket(PacketType.COMMITANDACTIVATE, zxid, encodeLong(serverIdToInt64(designated)));
}

/** Returns the packet that tells observers of a commit, in pieces. */
function informOf(zxid: Zxid, packet: Buffer, designated: ServerId | null): readonly Buffer[] {
  return designated === null
    ? informOfProposal(packet)
    : [informOfChange(packet, zxid, serverIdToInt64(designated))];
}
