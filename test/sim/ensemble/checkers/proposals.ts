import { JuteReader } from 'jute-ts';
import { compareInt64, equalInt64, int64Key } from '../../../../protocol/int64.ts';
import { epochOf, mayFollow, type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import { decodeTxn, type Txn } from '../../../../storage/txn/txn-codec.ts';
import { Violation } from '../../checkers/violation.ts';

/** A proposed transaction, and the one before it in the history of its leader. */
export type Proposal = {
  readonly zxid: Zxid;
  readonly txn: Txn;
  readonly bytes: Buffer;
  /**
   * Digest of the tree after the transaction, as computed by the leader; null if digests are
   * disabled.
   */
  readonly digest: Zxid | null;
  /** Null for the first transaction. */
  readonly before: Proposal | null;
  /** Number of transactions up to and including this one. */
  readonly count: number;
  readonly proposedAtMs: number;
};

/** Receives each transaction when its leader proposes it. */
export type ProposalListener = (sid: number, txn: Txn) => void;

/**
 * All proposals, as a tree. It branches when a leader fails before its proposals are committed. The
 * delivered transactions must be one path in this tree, which is the same for all servers and only
 * grows.
 *
 * Checks these properties of Zab.tla: Integrity (only proposed transactions are delivered),
 * TotalOrder and Agreement (all servers deliver the same sequence), and PrimaryOrder (a leader has
 * delivered all earlier transactions before it proposes).
 */
export class Proposals {
  readonly #proposals = new Map<string, Proposal>();
  readonly #committed: Proposal[] = [];
  /** Leader of each epoch, and the last transaction in its history at the start of the epoch. */
  readonly #starts = new Map<number, { readonly sid: number; readonly last: Proposal | null }>();
  readonly #onCommitted: (proposal: Proposal) => void;
  readonly #nowMs: () => number;
  readonly #listeners: ProposalListener[] = [];
  /** Last epoch of the data with which the ensemble began. Its transactions are not modelled. */
  inheritedEpoch = -1;

  /**
   * @param onCommitted called once for each transaction, in order, when the first server delivers
   *   it
   */
  constructor(nowMs: () => number, onCommitted: (proposal: Proposal) => void) {
    this.#nowMs = nowMs;
    this.#onCommitted = onCommitted;
  }

  listen(listener: ProposalListener): void {
    this.#listeners.push(listener);
  }

  get committed(): readonly Proposal[] {
    return this.#committed;
  }

  /** The last established epoch; 0 if there is none. */
  get lastEpoch(): number {
    return Math.max(0, ...this.#starts.keys());
  }

  /** Number of established epochs. */
  get epochCount(): number {
    return this.#starts.size;
  }

  /** Returns the number of committed transactions up to `zxid`. */
  countAt(zxid: Zxid): number {
    let low = 0;
    let high = this.#committed.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (compareInt64(this.#committed[middle]!.zxid, zxid) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns the committed transaction with this zxid; null if there is none. */
  committedAt(zxid: Zxid): Proposal | null {
    const found = this.#committed[this.countAt(zxid) - 1];
    return found !== undefined && equalInt64(found.zxid, zxid) ? found : null;
  }

  /**
   * Returns whether the history that ends with the transaction `end` contains the transaction
   * `zxid`.
   */
  hasIn(end: Zxid, zxid: Zxid): boolean {
    const wanted = this.#find(zxid, 'a history');
    let proposal = this.#find(end, 'another history');
    if (wanted === null) return true;
    while (proposal !== null && proposal.count > wanted.count) proposal = proposal.before;
    return proposal === wanted;
  }

  // -- events of servers --------------------------------------------------------------------------

  /** Records an established leader. `last` is the last zxid of its history. */
  onLeading(sid: number, epoch: number, last: Zxid): void {
    const start = this.#starts.get(epoch);
    if (start !== undefined) {
      throw new Violation('OneLeaderPerEpoch', `${sid} leads epoch ${epoch}, as ${start.sid} did`);
    }
    const end = this.#find(last, `${sid}, which leads`);
    // A leader that was paused can read the ACKs of NEWLEADER after a later epoch has begun. A
    // quorum had its history before that, so each later leader must have begun with it.
    const later = [...this.#starts].filter(([other]) => other > epoch);
    for (const [other, began] of later) {
      if ((began.last?.count ?? 0) < (end?.count ?? 0)) {
        throw new Violation('EpochsGrow', `${sid} leads epoch ${epoch} after epoch ${other}`);
      }
    }
    this.#starts.set(epoch, { sid, last: end });
    if (later.length === 0 && (end?.count ?? 0) < this.#committed.length) {
      const lost = this.#committed[end?.count ?? 0]!;
      throw new Violation(
        'PrimaryOrder',
        `${sid} leads epoch ${epoch} without ${zxidToString(lost.zxid)}, which was delivered`,
      );
    }
    if (end !== null) this.#commit(end, sid);
  }

  /**
   * Records a transaction that a server has added to its history. `before` is the last zxid before
   * it.
   */
  onAppended(sid: number, before: Zxid, zxid: Zxid, bytes: Uint8Array): void {
    if (epochOf(zxid) <= this.inheritedEpoch) return;
    const key = int64Key(zxid);
    const known = this.#proposals.get(key);
    if (known === undefined) {
      if (this.#starts.get(epochOf(zxid))?.sid !== sid) {
        throw new Violation(
          'Integrity',
          `${sid} has ${zxidToString(zxid)}, which no leader proposed`,
        );
      }
      this.#propose(key, before, Buffer.from(bytes), sid);
      return;
    }
    if (!known.bytes.equals(bytes)) {
      throw new Violation('Integrity', `${zxidToString(zxid)} is not the same on ${sid}`);
    }
    const last = this.#find(before, `${sid}, before ${zxidToString(zxid)}`);
    if (last !== known.before) {
      throw new Violation(
        'TotalOrder',
        `${sid} has ${zxidToString(zxid)} after ${nameOf(last)}, and its leader after ${nameOf(known.before)}`,
      );
    }
  }

  /** Records that a server that serves clients has delivered all transactions up to `zxid`. */
  onDelivered(sid: number, zxid: Zxid): void {
    const last = this.#find(zxid, `${sid}, which delivers`);
    if (last !== null) this.#commit(last, sid);
  }

  /** Compares the digest of a server's tree after a transaction with that of the leader. */
  onDigest(sid: number, zxid: Zxid, digest: Zxid): void {
    const proposal = this.#find(zxid, `${sid}, which applies`);
    const foreseen = proposal?.digest ?? null;
    if (foreseen !== null && !equalInt64(foreseen, digest)) {
      throw new Violation('Digests', `${sid} has another tree at ${zxidToString(zxid)}`);
    }
  }

  #propose(key: string, before: Zxid, bytes: Buffer, sid: number): void {
    const { txn, digest } = decodeTxn(new JuteReader().reset(bytes));
    const last = this.#find(before, `${sid}, which proposes`);
    this.#proposals.set(key, {
      zxid: txn.header.zxid,
      txn,
      bytes,
      digest: digest?.treeDigest ?? null,
      before: last,
      count: (last?.count ?? 0) + 1,
      proposedAtMs: this.#nowMs(),
    });
    for (const listener of this.#listeners) listener(sid, txn);
  }

  /**
   * Returns the proposal with this zxid. The start of an epoch stands for the last transaction
   * before it. Returns null if there is none.
   */
  #find(zxid: Zxid, who: string): Proposal | null {
    if (epochOf(zxid) <= this.inheritedEpoch) return null;
    if (zxid.lo === 0) return this.#starts.get(zxid.hi)?.last ?? null;
    const proposal = this.#proposals.get(int64Key(zxid));
    if (proposal === undefined) {
      throw new Violation('Integrity', `${who}: ${zxidToString(zxid)} was never proposed`);
    }
    return proposal;
  }

  #commit(last: Proposal, sid: number): void {
    const committed = this.#committed;
    const next: Proposal[] = [];
    let proposal: Proposal | null = last;
    while (proposal !== null && proposal.count > committed.length) {
      next.push(proposal);
      proposal = proposal.before;
    }
    const expected = proposal === null ? undefined : committed[proposal.count - 1];
    if (proposal !== null && expected !== proposal) {
      throw new Violation(
        'TotalOrder',
        `${sid} delivers ${nameOf(proposal)}, and others ${nameOf(expected ?? null)} in its place`,
      );
    }
    for (const each of next.reverse()) {
      if (each.before !== null && !mayFollow(each.before.zxid, each.zxid)) {
        const what = `${sid} delivers ${nameOf(each)} after ${nameOf(each.before)}`;
        throw new Violation('PrimaryOrder', what);
      }
      committed.push(each);
      this.#onCommitted(each);
    }
  }
}

function nameOf(proposal: Proposal | null): string {
  return proposal === null ? 'nothing' : zxidToString(proposal.zxid);
}
