import { OpCode } from '../../../protocol/op-code.ts';
import type { Random } from '../../support/random.ts';
import type { SimMember, Volume } from '../ensemble/sim-member.ts';
import type { Cluster } from './cluster.ts';
import type { DeclaredProfile, PodFault } from './declared-profile.ts';
import { foreignVolumes } from './origins.ts';

/** An earlier state of a volume, and the voters at that time. */
type Copy = {
  readonly member: SimMember;
  readonly voters: readonly number[];
  readonly volume: Volume;
};

/** Changes the size at random moments, and causes the faults of pods, reads and volumes. */
export class PodFaults {
  readonly #cluster: Cluster;
  readonly #profile: DeclaredProfile;
  readonly #random: Random;
  /**
   * A minority of the volumes of another ensemble. A majority would be that ensemble
   * (docs/guarantees.md#lost-and-damaged-files).
   */
  readonly #foreign = new Map<SimMember, Volume>();
  readonly #copies: Copy[] = [];
  #crashesInChange = false;
  #isOver = false;

  constructor(cluster: Cluster, profile: DeclaredProfile) {
    this.#cluster = cluster;
    this.#profile = profile;
    this.#random = cluster.world.random.fork();
  }

  async start(): Promise<void> {
    const { podFaults, scaleMs, base } = this.#profile;
    if (podFaults.includes('foreign volume')) await this.#makeForeign();
    this.#cluster.checkers.proposals.listen((sid, { type }) => {
      if (type === OpCode.reconfig) this.#onChange(sid);
    });
    this.#repeat(scaleMs, () => this.#scale());
    if (podFaults.includes('rolled-back volume')) {
      this.#repeat(1000, () => {
        this.#copyVolumes();
        this.#seekSplitBrain();
      });
    }
    if (podFaults.length === 0) return;
    this.#repeat(2 * base.faultMs, () => this.#cause(this.#random.pick(podFaults)));
  }

  /** Ends the faults that pass. Pending pods and foreign volumes remain. */
  end(): void {
    const { reads, set, ensemble } = this.#cluster;
    this.#isOver = true;
    set.options = { ...set.options, lookupMs: 0 };
    for (const member of ensemble.members) {
      if (!member.isStopping) ensemble.network.setNewConnections(member.name, 'accepted');
    }
    reads.troubles.clear();
    if (set.size === 0) set.scale(this.#random.between(1, this.#profile.maxSize));
  }

  async #makeForeign(): Promise<void> {
    const random = this.#random;
    const size = random.pick([3, 5]);
    const volumes = await foreignVolumes({
      seed: random.next(),
      size,
      isStatic: random.chance(30),
    });
    for (let count = 1; 2 * count < size; count++) {
      const index = random.below(size);
      this.#foreign.set(this.#cluster.ensemble.member(index + 1), volumes[index]!);
    }
  }

  #scale(): void {
    const random = this.#random;
    const { set, world } = this.#cluster;
    const { isCalm, maxSize } = this.#profile;
    const before = set.size;
    set.scale(!isCalm && random.chance(8) ? 0 : random.between(1, maxSize));
    world.count(`size ${set.size}`);
    if (!random.chance(30)) return;
    this.#later(random.pick([200, 2000]), () => {
      world.count('changes reversed');
      set.scale(before);
    });
  }

  #cause(fault: PodFault): void {
    const random = this.#random;
    const { ensemble, reads, set, voters, world } = this.#cluster;
    const member = ensemble.member(random.between(1, this.#profile.maxSize));
    world.count(fault);
    switch (fault) {
      case 'slow reads':
      case 'stale reads':
      case 'failing reads':
        for (const each of random.pick([[member], ensemble.members])) {
          world.tell(each.name, `has ${fault}`);
          reads.troubles.set(each, fault);
          this.#later(8000, () => reads.troubles.delete(each));
        }
        break;
      case 'pending pod':
        world.tell(member.name, 'cannot be scheduled');
        set.pending.add(member.sid);
        if (random.chance(80)) this.#later(10_000, () => set.pending.delete(member.sid));
        break;
      case 'crash in a change':
        this.#crashesInChange = true;
        break;
      case 'lost volume':
        this.#lose(member);
        break;
      case 'lost majority': {
        const kept = [...voters.ids];
        while (kept.length > 0 && 2 * kept.length >= voters.ids.length) {
          this.#lose(ensemble.member(kept.splice(random.below(kept.length), 1)[0]!));
        }
        break;
      }
      case 'broken sync':
        this.#breakSync(world.nowMs + 3000);
        break;
      case 'foreign volume':
        for (const [each, volume] of this.#foreign) {
          // Without data of its own, the ensemble would take over that of the volume
          // (docs/guarantees.md#lost-and-damaged-files).
          if (this.#cluster.writer.records.length === 0) break;
          if (this.#lose(each, volume)) this.#foreign.delete(each);
        }
        break;
      case 'rolled-back volume':
        if (this.#copies.length > 0) this.#rollBack(random.pick(this.#copies));
        break;
      case 'slow name lookups':
        set.options = { ...set.options, lookupMs: random.pick([1000, 2000, 8000]) };
        this.#later(10_000, () => {
          set.options = { ...set.options, lookupMs: 0 };
        });
        break;
      case 'refused new connections':
        world.tell(member.name, 'refuses new connections');
        ensemble.network.setNewConnections(member.name, 'refused');
        this.#later(8000, () => ensemble.network.setNewConnections(member.name, 'accepted'));
        break;
    }
  }

  /** Copies each volume once for each set of voters with which it serves. */
  #copyVolumes(): void {
    const { set, checkers, voters } = this.#cluster;
    for (const member of set.present) {
      const serves = checkers.probeOf(member)?.service != null;
      const isCopied = this.#copies.some((it) => it.member === member && it.voters === voters.ids);
      if (!serves || isCopied || set.templateOf(member) !== 'declared') continue;
      this.#copies.push({ member, voters: voters.ids, volume: member.copyVolume() });
    }
  }

  /** Rolls back a volume that can lead alone beside an intact majority, if there is one. */
  #seekSplitBrain(): void {
    const { voters, set } = this.#cluster;
    const copy = this.#copies.find((it) => it.voters.length === 1 && it.member.sid === 1);
    const isReady = voters.ids.length >= 3 && set.ready.length >= voters.ids.length;
    if (copy === undefined || !isReady || !this.#random.chance(30)) return;
    this.#rollBack(copy);
    this.#cause('slow name lookups');
  }

  #rollBack(copy: Copy): void {
    this.#copies.splice(this.#copies.indexOf(copy), 1);
    if (!this.#isSpared(copy.member)) this.#cluster.rollBack(copy.member, copy.volume);
  }

  /** Returns false if the volume is spared. */
  #lose(member: SimMember, foreign?: Volume): boolean {
    if (this.#isSpared(member)) return false;
    this.#cluster.loseVolume(member, foreign);
    return true;
  }

  /** The loss of the last copy ends a run, so it is rare. */
  #isSpared(member: SimMember): boolean {
    const { checkers, ledger, inherited } = this.#cluster;
    const last = checkers.proposals.committed.at(-1) ?? inherited;
    const isLastCopy = last !== null && ledger.holdersOf(last.zxid).every((it) => it === member);
    return isLastCopy && !this.#random.chance(10);
  }

  #breakSync(endMs: number): void {
    const { set, world, leader } = this.#cluster;
    const learner = set.present.find(({ peer }) => peer?.member?.state === 'synchronizing');
    if (learner === undefined) {
      if (world.nowMs < endMs) this.#later(40, () => this.#breakSync(endMs));
      return;
    }
    world.count('syncs broken');
    const member = this.#random.pick([learner, leader ?? learner]);
    if (this.#random.chance(50)) member.stop('crash');
    else this.#lose(member);
  }

  #onChange(leader: number): void {
    if (!this.#crashesInChange) return;
    this.#crashesInChange = false;
    const { set, world, ensemble } = this.#cluster;
    // In this time, the change is lost, or stored by some servers, or committed.
    this.#later(4 * ensemble.options.latencyMs[1] + 15, () => {
      world.count('changes interrupted');
      const percent = this.#random.pick([0, 40, 100]);
      for (const member of set.present) {
        if (member.sid === leader || this.#random.chance(percent)) member.stop('crash');
      }
    });
  }

  #repeat(maxMs: number, run: () => void): void {
    this.#later(maxMs, () => {
      run();
      this.#repeat(maxMs, run);
    });
  }

  #later(maxMs: number, run: () => void): void {
    this.#cluster.world.in(this.#random.between(1, maxMs), () => {
      if (!this.#isOver) run();
    });
  }
}
