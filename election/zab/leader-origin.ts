import type { QuorumPacket } from '../../protocol/generated/quorum.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import { epochOf } from '../../protocol/zxid.ts';
import {
  areOtherHistories,
  type EpochIds,
  type HistoryOrigin,
  hasCommonEpoch,
  NO_EPOCH_IDS,
  type OriginConflict,
  originConflict,
} from '../history-origin.ts';
import type { LearnerOptions } from './learner-effects.ts';

/** Tells a learner whether its history and that of its leader are from the same ensemble. */
export class LeaderOrigin {
  readonly #own: Pick<LearnerOptions, 'origin' | 'currentEpoch'>;
  #leader: HistoryOrigin | null = null;
  /**
   * Reason for which this server does not replace its history with the leader's. Null if there is
   * none.
   */
  conflict: OriginConflict | null = null;
  /**
   * Whether this server replaces its whole history with the leader's, because its own is from
   * another ensemble and has no znodes.
   */
  discardsHistory = false;

  constructor(own: Pick<LearnerOptions, 'origin' | 'currentEpoch'>) {
    this.#own = own;
  }

  /** @param leader null if the leader has not sent its origin, as those of Apache */
  compare(leader: HistoryOrigin | null): void {
    this.#leader = leader;
    if (leader === null) return;
    const { origin } = this.#own;
    this.conflict = originConflict(origin, leader);
    // The ids of a former standalone server need not contradict those of an ensemble without data.
    const isUnrelated = origin.epochIds.size > 0 && !hasCommonEpoch(origin, leader);
    const yields = isUnrelated && leader.hasZnodes && !origin.hasZnodes;
    this.discardsHistory = yields || (this.conflict === null && areOtherHistories(origin, leader));
  }

  /**
   * Checks the first packet of the synchronization, for leaders that send no bases. Txns of the
   * leader's own epoch do not count: Apache's leader can truncate them and send them again.
   */
  compareSyncStart({ type, zxid }: QuorumPacket, leaderEpoch: number): void {
    const committed = this.#own.origin.committed?.zxid;
    if (type !== PacketType.TRUNC && type !== PacketType.SNAP) return;
    if (committed === undefined || epochOf(committed) >= leaderEpoch) return;
    if (compareInt64(zxid, committed) < 0) this.conflict ??= 'lost writes';
  }

  /** Ids of the epochs in the leader's history. */
  get epochIds(): EpochIds {
    return this.#leader?.epochIds ?? NO_EPOCH_IDS;
  }

  /** Ids to store with the accepted epoch, while this server still has its own history. */
  get acceptedIds(): EpochIds {
    const leader = this.#leader;
    const { origin } = this.#own;
    if (leader === null || this.conflict !== null) return origin.epochIds;
    const isKnown = areOtherHistories(origin, leader) || this.#hasOwnEpoch(leader);
    return isKnown ? leader.epochIds : origin.epochIds;
  }

  /**
   * Returns whether the ids of the leader's history are also valid for the history of this server.
   * This server keeps its history if the leader ends before it has a quorum. Without the id of its
   * epoch, the next leader could not show that it is from the same ensemble.
   */
  #hasOwnEpoch(leader: HistoryOrigin): boolean {
    const { currentEpoch, origin } = this.#own;
    const id = origin.epochIds.get(currentEpoch);
    return id === undefined ? !origin.hasZnodes : leader.epochIds.get(currentEpoch) === id;
  }
}
