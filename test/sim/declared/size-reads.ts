import type { Random } from '../../support/random.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import type { World } from '../ensemble/world.ts';
import type { StatefulSet } from './stateful-set.ts';

export type ReadTrouble = 'slow reads' | 'stale reads' | 'failing reads';

/** Time in which each read settles, in ms. */
const MAX_READ_MS = 2000;
/** Maximum age of a stale answer, in ms. Successive answers can go back in time. */
const MAX_STALE_MS = 5000;
/** Time for which a server may act on an answer after the next one: a round of questions. */
const ACTING_MS = 6000;

type SizeAnswer = { readonly size: number; readonly atMs: number };

/** Answers the servers' reads of the declared size, and records what each was told. */
export class SizeReads {
  readonly troubles: Map<SimMember, ReadTrouble> = new Map();
  readonly #world: World;
  readonly #set: StatefulSet;
  readonly #random: Random;
  readonly #answers = new Map<SimMember, SizeAnswer[]>();

  constructor(world: World, set: StatefulSet, members: readonly SimMember[]) {
    this.#world = world;
    this.#set = set;
    this.#random = world.random.fork();
    for (const member of members) {
      this.#answers.set(member, []);
      member.readDeclaredSize = () => this.#read(member);
    }
  }

  /** Returns the sizes, other than 0, on which a server may have acted since a time. */
  toldTo(member: SimMember, sinceMs: number = this.#world.nowMs): readonly number[] {
    const answers = this.#answers.get(member)!;
    const first = answers.findLastIndex(({ atMs }) => atMs < sinceMs - ACTING_MS);
    const sizes = answers.slice(Math.max(0, first)).map(({ size }) => size);
    return [...new Set(sizes)].filter((size) => size > 0);
  }

  /** Gives one server another size until a time, as if the others had missed a short change. */
  tell(member: SimMember, size: number, untilMs: number): void {
    member.readDeclaredSize = () => this.#read(member, this.#world.nowMs < untilMs ? size : null);
  }

  #read(member: SimMember, told: number | null = null): Promise<number> {
    const world = this.#world;
    const random = this.#random;
    const trouble = this.troubles.get(member);
    const fails = trouble === 'failing reads';
    const isSlow = trouble === 'slow reads' || (fails && random.chance(50));
    const ageMs = trouble === 'stale reads' ? random.below(MAX_STALE_MS) : 0;
    const size = fails ? 0 : (told ?? this.#set.sizeAt(world.nowMs - ageMs));
    return new Promise((resolve, reject) => {
      world.in(random.between(1, isSlow ? MAX_READ_MS : 10), () => {
        this.#answers.get(member)!.push({ size, atMs: world.nowMs });
        if (fails) reject(new Error('the API server does not answer; check the network'));
        else resolve(size);
      });
    });
  }
}
