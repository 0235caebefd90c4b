import { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { zxidToString } from '../../../../protocol/zxid.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { Violation } from '../../checkers/violation.ts';
import { MEMBERS_FILE } from '../../ensemble/sim-config.ts';
import type { SimMember } from '../../ensemble/sim-member.ts';
import type { Cluster } from '../cluster.ts';

/** Time for which a server insists on its removal although the size has risen again, in ms. */
const LEAVING_MS = 30_000;

/**
 * Follows the voters through the committed history, and checks:
 *
 * - OneQuorum: each leader counts these voters, and a majority of them has stored each commit.
 * - OneVoterPerChange: a change adds or removes at most one voter.
 * - OnlyDeclaredVote: a server gets a vote only if its leader was told a size that includes it.
 * - OnlySurplusLeave: it loses its vote only if it or its leader was told a size that excludes it.
 */
export class Voters {
  /** Ids in ascending order; empty before the first leader. */
  ids: readonly number[] = [];
  /** The voters of the static ensemble, until a reconfig is committed; else empty. */
  staticIds: readonly number[] = [];
  /** Whether a server has lost its volume while no other had a vote. */
  hasLostOnlyVoter = false;
  readonly #cluster: Cluster;
  /** Whether a server with `declaredSize` has led. */
  #isBootstrapped = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    cluster.checkers.proposals.listen((sid, txn) => this.#onProposed(sid, txn));
    cluster.checkers.onCommitted(({ txn }) => this.#onCommitted(txn));
  }

  /** Must be called when the model has committed the history of a new leader. */
  onLeading(leader: SimMember): void {
    const own = idsOf(leader.peer!.member!.membership.committed);
    const hasDeclaredSize = leader.peer!.member!.declared !== null;
    if (hasDeclaredSize && !this.#isBootstrapped) this.#checkFirstVoters(own);
    if (hasDeclaredSize ? !this.#isBootstrapped : this.ids.length === 0) this.ids = own;
    if (!hasDeclaredSize) this.staticIds = own;
    this.#isBootstrapped ||= hasDeclaredSize;
    if (`${own}` === `${this.ids}`) return;
    throw new Violation('OneQuorum', `${leader.name} leads [${own}], not [${this.ids}]`);
  }

  /** If no volume has stored members any more, the declared servers found the ensemble again. */
  onVolumeLost(): void {
    const { ensemble, ledger } = this.#cluster;
    const hasMembers = (it: SimMember): boolean =>
      !ledger.isForeign(it) && it.disk.contentOf(MEMBERS_FILE) !== undefined;
    if (!ensemble.members.some(hasMembers)) this.#isBootstrapped = false;
  }

  /**
   * The first voters are declared servers, and voters of the static ensemble that they take over.
   */
  #checkFirstVoters(ids: readonly number[]): void {
    const { reads, ensemble } = this.#cluster;
    if (ids.at(-1)! <= Math.max(...this.ids, ...reads.toldTo(ensemble.member(1), 0))) return;
    throw new Violation('OnlyDeclaredVote', `the founders [${ids}] were never declared`);
  }

  #onProposed(sid: number, txn: Txn): void {
    const next = votersIn(txn);
    if (next === null) return;
    const { reads, ensemble, world } = this.#cluster;
    const added = next.filter((id) => !this.ids.includes(id));
    const removed = this.ids.filter((id) => !next.includes(id));
    const sizes = reads.toldTo(ensemble.member(sid));
    const what = `${sid} proposes [${next}] after [${this.ids}], and was told the sizes [${sizes}]`;
    if (added.length + removed.length > 1) throw new Violation('OneVoterPerChange', what);
    if (added.some((id) => sizes.every((size) => size < id))) {
      throw new Violation('OnlyDeclaredVote', what);
    }
    const wasSurplus = (id: number): boolean =>
      [...sizes, ...reads.toldTo(ensemble.member(id), world.nowMs - LEAVING_MS)].some(
        (size) => size < id,
      );
    if (!removed.every(wasSurplus)) {
      throw new Violation('OnlySurplusLeave', what);
    }
  }

  #onCommitted(txn: Txn): void {
    const { ledger, world } = this.#cluster;
    const { zxid } = txn.header;
    const writers = ledger.writersOf(zxid);
    const having = this.ids.filter((id) => writers.some(({ sid }) => sid === id));
    if (2 * having.length <= this.ids.length) {
      const what = `${zxidToString(zxid)} is committed by [${having}] of [${this.ids}]`;
      throw new Violation('OneQuorum', what);
    }
    const next = votersIn(txn);
    if (next === null) return;
    world.count(next.length > this.ids.length ? 'voters added' : 'voters removed');
    world.tell('world', `the voters are [${next}]`);
    this.ids = next;
    this.staticIds = [];
  }
}

export function idsOf({ voters }: QuorumConfig): readonly number[] {
  return [...voters].sort((a, b) => a - b);
}

/** Returns null unless the transaction is a reconfig. */
function votersIn(txn: Txn): readonly number[] | null {
  if (txn.type !== OpCode.reconfig) return null;
  return idsOf(QuorumConfig.parse(Buffer.from(txn.body.data ?? []).toString()));
}
