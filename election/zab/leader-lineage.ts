import type { QuorumPacket } from '../../protocol/generated/quorum.ts';
import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import { epochOf } from '../../protocol/zxid.ts';
import {
  areOtherHistories,
  type EpochIds,
  hasCommonEpoch,
  type Lineage,
  type LineageConflict,
  lineageConflict,
  NO_EPOCH_IDS,
} from '../membership/lineage.ts';
import type { LearnerOptions } from './learner-effects.ts';

type Own = Pick<LearnerOptions, 'lineage' | 'currentEpoch' | 'lastZxid'>;

/** Tells a learner whether its history and that of its leader are from the same ensemble. */
export class LeaderLineage {
  readonly #own: Own;
  #leader: Lineage | null = null;
  /**
   * Reason for which this server does not replace its history with the leader's. Null if there is
   * none.
   */
  conflict: LineageConflict | null = null;
  /**
   * Whether this server replaces its whole history with the leader's, because its own is from
   * another ensemble and has no znodes.
   */
  discardsHistory = false;

  constructor(own: Own) {
    this.#own = own;
  }

  /** @param leader null if the leader has not sent its origin, as those of Apache */
  compare(leader: Lineage | null): void {
    this.#leader = leader;
    if (leader === null) return;
    const { lineage } = this.#own;
    this.conflict = lineageConflict(lineage, leader);
    // The ids of a former standalone server need not contradict those of an ensemble without data.
    const isUnrelated = lineage.epochIds.size > 0 && !hasCommonEpoch(lineage, leader);
    const yields = isUnrelated && leader.hasZnodes && !lineage.hasZnodes;
    this.discardsHistory = yields || (this.conflict === null && areOtherHistories(lineage, leader));
  }

  /**
   * Checks the first packet of the synchronization, for leaders that send no bases. Txns of the
   * leader's own epoch do not count: Apache's leader can truncate them and send them again.
   */
  compareSyncStart({ type, zxid }: QuorumPacket, leaderEpoch: number): void {
    const committed = this.#own.lineage.committed?.zxid;
    if (type !== PacketType.TRUNC && type !== PacketType.SNAP) return;
    if (committed === undefined || epochOf(committed) >= leaderEpoch) return;
    if (compareInt64(zxid, committed) < 0) this.conflict ??= 'lost writes';
  }

  /**
   * Whether the leader is known to have each committed write of this server: it continues this
   * server's epoch, and its bases have been compared with the commit record. A server that has just
   * been restored has no such record, so one of the bases must be its last zxid.
   */
  get hasCommittedWrites(): boolean {
    const { hasZnodes, committed } = this.#own.lineage;
    if (!hasZnodes) return true;
    const leader = this.#leader;
    if (leader === null || this.conflict !== null || !this.#hasOwnEpoch(leader)) return false;
    const bases = [...(leader.epochIds.bases?.values() ?? [])];
    return committed !== undefined || bases.some((it) => equalInt64(it, this.#own.lastZxid));
  }

  /** Ids of the epochs in the leader's history. */
  get epochIds(): EpochIds {
    return this.#leader?.epochIds ?? NO_EPOCH_IDS;
  }

  /** Ids to store with the accepted epoch, while this server still has its own history. */
  get acceptedIds(): EpochIds {
    const leader = this.#leader;
    const { lineage } = this.#own;
    if (leader === null || this.conflict !== null) return lineage.epochIds;
    const isKnown = areOtherHistories(lineage, leader) || this.#hasOwnEpoch(leader);
    return isKnown ? leader.epochIds : lineage.epochIds;
  }

  /**
   * Returns whether the ids of the leader's history are also valid for the history of this server.
   * This server keeps its history if the leader ends before it has a quorum. Without the id of its
   * epoch, the next leader could not show that it is from the same ensemble.
   */
  #hasOwnEpoch(leader: Lineage): boolean {
    const { currentEpoch, lineage } = this.#own;
    const id = lineage.epochIds.get(currentEpoch);
    return id === undefined ? !lineage.hasZnodes : leader.epochIds.get(currentEpoch) === id;
  }
}
