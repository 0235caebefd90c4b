import assert from 'node:assert';
import { Fifo } from '../../lib/fifo.ts';
import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { QuorumVerifier } from '../membership/quorum-verifier.ts';
import type { ServerId } from '../membership/server-id.ts';

/** A transaction that is proposed and later committed. */
export interface Proposal {
  readonly zxid: Zxid;
}

/** Operations that Broadcast requests from its driver. */
export interface BroadcastEffects<P extends Proposal> {
  /**
   * Whether `commit` can be called with the next proposal. If not, the driver prepares for it, and
   * calls `recount` then.
   */
  isReady(proposal: P): boolean;
  /** Applies `proposal`. A quorum has acknowledged it, and all earlier proposals are committed. */
  commit(proposal: P): void;
  /** Called after the last of the commits that one event has caused. */
  committedAll?(): void;
}

/**
 * The leader's part of ZAB's broadcast phase. It takes proposals and acknowledgements, and commits
 * proposals in zxid order.
 *
 * A standalone server is an ensemble of one: it needs only its own acknowledgement, which it gives
 * when the transaction is on disk in its log. An acknowledgement includes all earlier proposals,
 * because logs and the streams to followers are in zxid order.
 */
export class Broadcast<P extends Proposal> {
  #verifier: QuorumVerifier;
  /** Rule that replaces `#verifier` for `from` and later proposals; null if there is none. */
  #next: { readonly from: Zxid; readonly verifier: QuorumVerifier } | null = null;
  readonly #effects: BroadcastEffects<P>;
  /** Proposals that are not committed. */
  readonly #outstanding = new Fifo<P>();
  #isStopped = false;
  /** The highest zxid that each voter has acknowledged. */
  readonly #acknowledged = new Map<ServerId, Zxid>();
  /** Servers that have acknowledged a zxid; used by `#quorumZxid` alone. */
  readonly #servers = new Set<ServerId>();

  constructor(verifier: QuorumVerifier, effects: BroadcastEffects<P>) {
    this.#verifier = verifier;
    this.#effects = effects;
  }

  /** Number of proposals without a quorum. */
  get outstandingCount(): number {
    return this.#outstanding.count;
  }

  /** Returns the proposals without a quorum, oldest first. */
  outstanding(): Iterable<P> {
    return this.#outstanding;
  }

  propose(proposal: P): void {
    const { last } = this.#outstanding;
    assert(
      last === undefined || compareInt64(proposal.zxid, last.zxid) > 0,
      'proposals must be made in zxid order',
    );
    this.#outstanding.push(proposal);
  }

  /** Records that `from` has `zxid` and all earlier transactions on disk. */
  onAck(from: ServerId, zxid: Zxid): void {
    const before = this.#acknowledged.get(from);
    if (before !== undefined && compareInt64(zxid, before) <= 0) return;
    this.#acknowledged.set(from, zxid);
    const { first } = this.#outstanding;
    // The last servers acknowledge what a quorum has committed already.
    if (first !== undefined && compareInt64(first.zxid, zxid) <= 0) this.#commitAcknowledged();
  }

  /** Commits what has a quorum now, because the rule has other results than before. */
  recount(): void {
    if (this.#outstanding.count > 0) this.#commitAcknowledged();
  }

  /**
   * Requires a quorum of `verifier` for the proposal `from`, which changes the ensemble, and later.
   */
  changeFrom(from: Zxid, verifier: QuorumVerifier): void {
    this.#next = { from, verifier };
  }

  /** Requires a quorum of `verifier` for all outstanding and later proposals. */
  change(verifier: QuorumVerifier): void {
    this.#verifier = verifier;
    this.#next = null;
  }

  /**
   * Returns the server among `candidates` that has acknowledged most; undefined if there is no
   * candidate.
   */
  mostAdvanced(candidates: Iterable<ServerId>): ServerId | undefined {
    const zxidOf = (id: ServerId): Zxid => this.#acknowledged.get(id) ?? INT64_MINUS_ONE;
    return [...candidates].sort((a, b) => compareInt64(zxidOf(b), zxidOf(a)) || b - a)[0];
  }

  /**
   * Discards the acknowledgements of `from`, because its history is being synchronized again. It
   * then acknowledges again the transactions that it has.
   */
  forgetAcks(from: ServerId): void {
    this.#acknowledged.delete(from);
  }

  /**
   * Stops committing. The next leader decides about outstanding proposals. May be called from
   * within a commit.
   */
  stop(): void {
    this.#isStopped = true;
  }

  #commitAcknowledged(): void {
    const { first } = this.#outstanding;
    this.#commitInOrder();
    if (this.#outstanding.first !== first) this.#effects.committedAll?.();
  }

  #commitInOrder(): void {
    while (!this.#isStopped) {
      const verifier = this.#verifierOfFirst();
      const committed = this.#quorumZxid(verifier);
      if (committed === null) return;
      do {
        const { first } = this.#outstanding;
        if (first === undefined || compareInt64(first.zxid, committed) > 0) return;
        if (!this.#effects.isReady(first)) return;
        this.#outstanding.shift();
        this.#effects.commit(first);
      } while (!this.#isStopped && this.#verifierOfFirst() === verifier);
    }
  }

  /** Returns the quorum rule for the oldest outstanding proposal. */
  #verifierOfFirst(): QuorumVerifier {
    const { first } = this.#outstanding;
    const next = this.#next;
    if (next !== null && first !== undefined && compareInt64(first.zxid, next.from) >= 0) {
      this.change(next.verifier);
    }
    return this.#verifier;
  }

  /** Returns the highest zxid that a quorum has acknowledged; null if there is none. */
  #quorumZxid(verifier: QuorumVerifier): Zxid | null {
    const servers = this.#servers;
    let highest: Zxid | null = null;
    for (const zxid of this.#acknowledged.values()) {
      if (highest !== null && compareInt64(zxid, highest) <= 0) continue;
      servers.clear();
      for (const [id, acknowledged] of this.#acknowledged) {
        if (compareInt64(acknowledged, zxid) >= 0) servers.add(id);
      }
      if (verifier.containsQuorum(servers)) highest = zxid;
    }
    return highest;
  }
}
