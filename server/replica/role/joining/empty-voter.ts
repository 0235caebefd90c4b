import { isFencedOff, RECOVERY_EPOCH_STEP } from '../../../../election/membership/lineage.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { Candidate } from '../../../../election/vote/vote.ts';
import { epochOf } from '../../../../protocol/zxid.ts';
import type { Epochs } from '../../store/epochs.ts';
import { conflictOf, type PeerReport, type Position, votersOf } from './peer-report.ts';

/**
 * Tells whether a static voter without an epoch is new, or may have lost its disk. It counts as new
 * until another server shows that the ensemble has a history with it as a voter. From then on, it
 * has no vote of its own, like a declared server without stored members.
 *
 * deviates: an emptied server of Apache's votes, unless `db.autocreate` is false, so that it and a
 * lagging one can elect a leader that lacks acknowledged writes.
 */
export class EmptyVoter {
  readonly #own: () => PeerReport;
  readonly #epochs: Pick<Epochs, 'accepted'>;
  /** The last reply of each server. What it has shown remains true while it is silent. */
  readonly #replies = new Map<ServerId, PeerReport>();
  /** The last candidate that `accepts` has declined; null if there is none. */
  #declined: Candidate | null = null;
  #isInDoubt = false;

  constructor(own: () => PeerReport, epochs: Pick<Epochs, 'accepted'>) {
    this.#own = own;
    this.#epochs = epochs;
  }

  /** Whether this server may have acknowledged writes that it no longer has. */
  get isInDoubt(): boolean {
    return this.#isInDoubt;
  }

  /** Whether it needs replies: it has had none, or has declined a candidate for lack of one. */
  get hasQuestions(): boolean {
    return this.#replies.size === 0 || this.#declined !== null;
  }

  /**
   * Returns whether this server may support a candidate as a new server does. A vote can arrive
   * before any reply, so this check, and not the replies, is what keeps the server out of a quorum.
   */
  accepts(candidate: Candidate): boolean {
    if (!this.#showsHistory(candidate, this.#replies.get(candidate.leader))) return true;
    this.#declined = candidate;
    return false;
  }

  /** Returns whether the replies lift a restriction under which this server has voted. */
  onReplies(replies: readonly PeerReport[]): boolean {
    const [wasInDoubt, declined] = [this.#isInDoubt, this.#declined];
    for (const it of replies) this.#replies.set(it.id, it);
    const all = [...this.#replies.values()];
    this.#isInDoubt = all.some((it) => {
      // An operator has given up a history that a restore or recovery has replaced.
      if (all.some(({ lineage }) => it.lineage && lineage && isFencedOff(it.lineage, lineage))) {
        return false;
      }
      if (it.position !== null) return this.#showsHistory(it.position, it);
      return isOfEnsemble(it.voteEpoch ?? 0) && this.#isNamedBy(it);
    });
    this.#declined = null;
    return !this.#isInDoubt && (wasInDoubt || (declined !== null && this.accepts(declined)));
  }

  /** @param report the last reply of the server with this history; undefined if there is none */
  #showsHistory({ peerEpoch, zxid }: Position, report: PeerReport | undefined): boolean {
    // This server has been in that epoch's election, and has stopped before its synchronization.
    const isUnused = zxid.lo === 0 || epochOf(zxid) < peerEpoch.lo;
    if (isUnused && peerEpoch.lo === this.#epochs.accepted) return false;
    return isOfEnsemble(peerEpoch.lo) && (report === undefined || this.#isNamedBy(report));
  }

  /** Whether the history of a server can be one in which this server has had a vote. */
  #isNamedBy(other: PeerReport): boolean {
    const own = this.#own();
    const { earlierVoters, members } = other;
    const voters = earlierVoters.length > 0 ? earlierVoters : members && votersOf(members);
    return (voters?.includes(own.id) ?? true) && conflictOf(own, other) === null;
  }
}

/** Only a standalone server writes in epoch 0, and only a restore begins at the other multiples. */
function isOfEnsemble(epoch: number): boolean {
  return epoch > 0 && epoch % RECOVERY_EPOCH_STEP !== 0;
}
