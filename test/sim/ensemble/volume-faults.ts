import { compareInt64 } from '../../../protocol/int64.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import type { Random } from '../../support/random.ts';
import type { Ensemble } from './ensemble.ts';
import type { EnsembleCheckers } from './ensemble-checkers.ts';
import { makeVolume } from './make-volume.ts';
import type { SimMember, Volume } from './sim-member.ts';
import type { World } from './world.ts';

/** On what a server may start in place of its own volume. */
export const VOLUME_FAULTS = [
  /** The volume of another ensemble, until somebody notices. */
  'stray volume',
  /** An earlier copy of its own. */
  'restored volume',
  /** A copy of that of another member. */
  'copied volume',
] as const;

export type VolumeFault = (typeof VOLUME_FAULTS)[number];

export type VolumeFaultsParts = {
  readonly world: World;
  readonly ensemble: Ensemble;
  readonly checkers: EnsembleCheckers;
  readonly kinds: readonly VolumeFault[];
};

/** Between two faults, at most. */
const PAUSE_MS = 2500;

/**
 * Starts servers on wrong volumes. A disk that is replaced takes its acknowledgements along, so
 * that all others must have what is committed on theirs before, and the ensemble must have
 * znodes (docs/guarantees.md#lost-and-damaged-files).
 */
export class VolumeFaults {
  readonly #parts: VolumeFaultsParts;
  readonly #random: Random;
  readonly #backups = new Map<SimMember, Volume>();
  /** Its own volume, while a server has that of another ensemble. */
  #misplaced: { readonly member: SimMember; readonly own: Volume } | null = null;
  #stray: Volume | null = null;
  #isOver = false;

  constructor(parts: VolumeFaultsParts) {
    this.#parts = parts;
    this.#random = parts.world.random.fork();
  }

  async start(): Promise<void> {
    if (this.#parts.kinds.length === 0) return;
    const starts = this.#random.pick([1, 5, 30]);
    this.#stray = await makeVolume({ starts, paths: ['/stray'], seed: this.#random.next() });
    this.#next();
  }

  /** Every server has a volume of this ensemble again. */
  end(): void {
    this.#isOver = true;
    this.#putBack();
  }

  #next(): void {
    this.#parts.world.in(this.#random.between(100, PAUSE_MS), () => {
      if (this.#isOver) return;
      const member = this.#random.pick(this.#parts.ensemble.members);
      if (this.#misplaced !== null) this.#putBack();
      else if (this.#random.chance(30)) this.#backups.set(member, member.copyVolume());
      else this.#replace(member, this.#random.pick(this.#parts.kinds));
      this.#next();
    });
  }

  #replace(member: SimMember, kind: VolumeFault): void {
    const { world, ensemble, checkers } = this.#parts;
    const last = checkers.proposals.committed.at(-1);
    const hasData = checkers.tree.changesOf('/').length > 0;
    if (!member.isUp || last === undefined || !hasData) return;
    member.stop('kill');
    const others = ensemble.members.filter((each) => each !== member);
    const peersWithAll = (): readonly QuorumPeer[] | null => {
      const peers = others.map((each) => checkers.probeOf(each));
      const haveAll = peers.every(
        (probe) =>
          probe?.service != null &&
          compareInt64(probe.service.database.lastProcessedZxid, last.zxid) >= 0,
      );
      return haveAll ? peers.map((probe) => probe!.peer) : null;
    };
    const tryAgain = (attempts: number): void => {
      world.in(100, () => {
        if (this.#isOver || member.isUp) return;
        const peers = peersWithAll();
        if (peers !== null) {
          void Promise.all(peers.map(({ replica }) => replica.settled())).then(() => {
            // Whoever has been started again since may have lost some of it.
            const isSame = peersWithAll()?.every((peer, i) => peer === peers[i]) === true;
            if (!this.#isOver && !member.isUp && isSame) this.#mount(member, kind);
            member.start();
          });
        } else if (attempts > 0) {
          tryAgain(attempts - 1);
        } else {
          member.start();
        }
      });
    };
    tryAgain(20);
  }

  #mount(member: SimMember, kind: VolumeFault): void {
    const { world, ensemble } = this.#parts;
    const others = ensemble.members.filter((each) => each !== member);
    const volume = {
      'stray volume': () => (this.#misplaced === null ? this.#stray : null),
      'restored volume': () => this.#backups.get(member) ?? null,
      'copied volume': () => this.#random.pick(others).copyVolume(),
    }[kind]();
    if (volume === null) return;
    world.count(kind);
    world.tell(member.name, `starts on a ${kind}`);
    this.#backups.delete(member);
    const own = member.mount(volume);
    this.#parts.checkers.directories.forget(member);
    if (kind === 'stray volume') this.#misplaced = { member, own };
  }

  #putBack(): void {
    if (this.#misplaced === null) return;
    const { member, own } = this.#misplaced;
    this.#misplaced = null;
    member.stop('kill');
    this.#stray = member.mount(own);
    this.#parts.checkers.directories.forget(member);
    this.#parts.world.tell(member.name, 'has its own volume again');
    member.start();
  }
}
