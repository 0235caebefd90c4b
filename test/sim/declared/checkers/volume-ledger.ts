import { compareInt64, INT64_ZERO } from '../../../../protocol/int64.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import type { QuorumPeer } from '../../../../server/quorum-peer.ts';
import { after, wrap } from '../../checkers/wrap.ts';
import type { Proposals } from '../../ensemble/checkers/proposals.ts';
import type { SimMember } from '../../ensemble/sim-member.ts';

type Entry = {
  readonly member: SimMember;
  readonly isForeign: boolean;
  /** Durable ends of the histories that the volume has had. The present one is first. */
  readonly ends: Zxid[];
  /** Of each member that has run on the volume, so that forgetting an epoch excuses nothing. */
  epochs?: readonly { readonly accepted: number }[];
};

/**
 * Records which volumes have stored which transactions. What a server truncates or replaces still
 * counts, so that a server cannot excuse a loss by causing it.
 */
export class VolumeLedger {
  /** The last epoch that had a leader, and was accepted only on volumes that are lost; or 0. */
  forgottenEpoch = 0;
  readonly #proposals: Proposals;
  readonly #mounted = new Map<SimMember, Entry>();
  readonly #lost: Entry[] = [];

  constructor(proposals: Proposals) {
    this.#proposals = proposals;
  }

  /** Number of volumes that were lost or rolled back. */
  get lossCount(): number {
    return this.#lost.length;
  }

  /** Records that a server has lost its volume, and has got another one. */
  onReplaced(member: SimMember, by: 'empty' | 'foreign'): void {
    this.#lost.push(this.#entryOf(member));
    this.#mounted.set(member, { member, isForeign: by === 'foreign', ends: [INT64_ZERO] });
    const { lastEpoch } = this.#proposals;
    const remembers = ({ epochs = [] }: Entry): boolean =>
      epochs.some(({ accepted }) => accepted >= lastEpoch);
    if (![...this.#mounted.values()].some(remembers)) this.forgottenEpoch = lastEpoch;
  }

  isForeign(member: SimMember): boolean {
    return this.#entryOf(member).isForeign;
  }

  hasLost(member: SimMember): boolean {
    return this.#lost.some((it) => it.member === member);
  }

  /** Whether a server has run on any volume, so that others may remember its reply. */
  hasRun(member: SimMember): boolean {
    const entries = [this.#entryOf(member), ...this.#lost.filter((it) => it.member === member)];
    return entries.some(({ ends, isForeign }) => isForeign || ends.length > 1);
  }

  /** Whether the present volume of a server has stored a transaction of this ensemble. */
  hasData(member: SimMember): boolean {
    return this.#entryOf(member).ends.some(({ lo }) => lo !== 0);
  }

  /** Observes a server that is about to start. */
  watch(member: SimMember, peer: QuorumPeer): void {
    const { replica, stats } = peer;
    const entry = this.#entryOf(member);
    const { ends, isForeign } = entry;
    if (isForeign) return;
    if (peer.member !== null) entry.epochs = [...(entry.epochs ?? []), peer.member.epochs];
    // A server that splits off continues on the same volume, with a history that is not modelled.
    const isModelled = (): boolean => this.#mounted.get(member) === entry;
    const begin = (): void => void (isModelled() && ends.unshift(replica.lastZxid));
    begin();
    wrap(stats.syncTimes, 'add', ([zxid], original) => {
      if (isModelled()) ends[0] = zxid;
      return original();
    });
    after(replica, 'truncate', begin);
    after(replica, 'replace', begin);
  }

  /** Returns the servers whose present volumes have stored a transaction. */
  holdersOf(zxid: Zxid): readonly SimMember[] {
    return this.#having([...this.#mounted.values()], zxid);
  }

  /** Returns the servers that have stored a transaction, also on a volume that is lost. */
  writersOf(zxid: Zxid): readonly SimMember[] {
    return this.#having([...this.#mounted.values(), ...this.#lost], zxid);
  }

  #having(entries: readonly Entry[], zxid: Zxid): readonly SimMember[] {
    const proposals = this.#proposals;
    const has = (end: Zxid): boolean =>
      zxid.hi <= proposals.inheritedEpoch
        ? compareInt64(end, zxid) >= 0
        : proposals.hasIn(end, zxid);
    return entries.filter(({ ends }) => ends.some(has)).map(({ member }) => member);
  }

  #entryOf(member: SimMember): Entry {
    const entry = this.#mounted.get(member) ?? { member, isForeign: false, ends: [INT64_ZERO] };
    this.#mounted.set(member, entry);
    return entry;
  }
}
