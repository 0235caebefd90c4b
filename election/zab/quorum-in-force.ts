import assert from 'node:assert';
import { equalInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { JointVerifier, type QuorumVerifier } from '../membership/quorum-verifier.ts';
import type { Broadcast, Proposal } from './broadcast.ts';

/** A change of the ensemble, as its leader needs it. */
export type EnsembleChange = {
  /** Quorum rule of the new ensemble. */
  readonly verifier: QuorumVerifier;
  /** Whether this server remains the leader: it votes in the new ensemble, at the same address. */
  readonly keepsLeader: boolean;
};

/**
 * The quorum rule that a leader applies. A proposal can change the ensemble. From this proposal on,
 * decisions need quorums of the old and of the new ensemble, until it is committed; then they need
 * a quorum of the new ensemble only.
 *
 * deviates: for the proposals between a change and its commit, Apache's leader requires both
 * quorums even afterwards. It cannot commit them if the removed servers are stopped.
 */
export class QuorumInForce {
  readonly #broadcast: Pick<Broadcast<Proposal>, 'change' | 'changeFrom' | 'stop'>;
  #verifier: QuorumVerifier;
  #pending: { readonly zxid: Zxid; readonly change: EnsembleChange } | null = null;
  #isLeaving = false;

  constructor(
    verifier: QuorumVerifier,
    broadcast: Pick<Broadcast<Proposal>, 'change' | 'changeFrom' | 'stop'>,
  ) {
    this.#verifier = verifier;
    this.#broadcast = broadcast;
  }

  get verifier(): QuorumVerifier {
    return this.#verifier;
  }

  /** Whether a change of the ensemble is proposed and not committed. */
  get isChanging(): boolean {
    return this.#pending !== null;
  }

  /** Whether another server leads the new ensemble, so that this one commits nothing more. */
  get isLeaving(): boolean {
    return this.#isLeaving;
  }

  /** Records that the next proposal, `zxid`, changes the ensemble. */
  propose(zxid: Zxid, change: EnsembleChange): void {
    assert(this.#pending === null, 'only one change of the ensemble may be pending');
    this.#pending = { zxid, change };
    this.#verifier = new JointVerifier([this.#verifier, change.verifier]);
    this.#broadcast.changeFrom(zxid, this.#verifier);
  }

  /** Returns the pending change if `zxid` is its proposal; else null. */
  changeAt(zxid: Zxid): EnsembleChange | null {
    const pending = this.#pending;
    return pending !== null && equalInt64(pending.zxid, zxid) ? pending.change : null;
  }

  /** Puts the rule of the new ensemble into force, because the change is committed. */
  complete({ verifier, keepsLeader }: EnsembleChange): void {
    assert(!this.#isLeaving, 'a leader that a change has replaced must commit nothing more');
    this.#pending = null;
    this.#verifier = verifier;
    this.#broadcast.change(verifier);
    if (keepsLeader) return;
    this.#isLeaving = true;
    this.#broadcast.stop();
  }
}
