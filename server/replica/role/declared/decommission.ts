import { areQuorum, areUnrelated, type PeerReport, votersOf } from '../joining/peer-report.ts';
import type { ProbeRound } from '../joining/probe-round.ts';

/** Number of failed readings of the size after which a stop counts as a restart. */
const MAX_READINGS = 3;
/** Time for which a server stays if it no longer reads that it is surplus, or seems removed. */
const DOUBT_LIMIT_MS = 30_000;

/**
 * The stop of a server. One that is no longer declared keeps voting until it has been removed.
 *
 * It is removed even if the size rises again meanwhile: all surplus servers stop at once, and they
 * can be a majority.
 */
export class Decommission {
  #intent: PeerReport['intent'] = 'stopping';
  #readingCount = 0;
  #surplusAtMs = 0;
  /** Since when there is no leader, and no server that replies counts on this one. */
  #unneededSinceMs: number | null = null;

  get intent(): PeerReport['intent'] {
    return this.#intent;
  }

  /**
   * Returns whether the server may stop now.
   *
   * @param size as read after the stop began; null if it cannot be read
   * @param isDeclared whether that size includes this server
   */
  onSize(size: number | null, isDeclared: boolean, nowMs: number): boolean {
    // All servers stop, and return as the members that they were.
    if (size === 0) return true;
    if (size !== null && !isDeclared) this.#onSurplus(nowMs);
    if (this.#intent === 'leaving') return nowMs - this.#surplusAtMs >= DOUBT_LIMIT_MS;
    return size !== null || ++this.#readingCount >= MAX_READINGS;
  }

  /** Returns whether the server may stop now. Follows a call of `onSize`. */
  onReplies({ own, others }: ProbeRound, nowMs: number): boolean {
    const leaders = others.filter(({ id, leader }) => id === leader);
    const leader = leaders.find((it) => !areUnrelated(own, it));
    const isListedBy = ({ members }: PeerReport): boolean => votersOf(members).includes(own.id);
    if (this.#intent !== 'leaving') {
      if (leader?.wanted.length && !leader.wanted.includes(own.id)) this.#onSurplus(nowMs);
      return false;
    }
    if (leader === undefined) {
      if (own.leader !== null) return false;
      const isEmpty = own.members === null && !own.lineage?.hasZnodes;
      if (leaders.length > 0) return true;
      // The first server may be bootstrapping with this one.
      const isNeeded = [own, ...others].some(
        (it) => isListedBy(it) || !it.isSettled || it.wanted.includes(own.id),
      );
      this.#unneededSinceMs = isNeeded ? null : (this.#unneededSinceMs ?? nowMs);
      if (this.#unneededSinceMs === null) return false;
      return isEmpty || nowMs - this.#unneededSinceMs >= DOUBT_LIMIT_MS;
    }
    // A voter that has not stored the commit would need this server again after a crash.
    const voters = others.filter(
      (it) => it.leader === leader.id && votersOf(leader.members).includes(it.id),
    );
    const isForgotten = voters.every((it) => it.isSettled && !isListedBy(it));
    return isForgotten && areQuorum(voters, leader.members) && !leader.wanted.includes(own.id);
  }

  #onSurplus(nowMs: number): void {
    this.#intent = 'leaving';
    this.#surplusAtMs = nowMs;
  }
}
