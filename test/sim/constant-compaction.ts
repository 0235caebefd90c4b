import type { DataTree } from '../../storage/tree/data-tree.ts';
import { Random } from '../support/random.ts';

/**
 * Moves the blocks of a tree again and again, between the events of a simulation. A vacated block
 * is overwritten, so the checkers find a stale reference. It has random numbers of its own and sets
 * no timer, so it changes nothing in a run but the order in which free slots are reused.
 */
export class ConstantCompaction {
  readonly #random: Random;
  readonly #meanEventCount: number;

  /** @param meanEventCount events for each step. A pass over a small tree has three steps. */
  constructor(seed: number, meanEventCount: number) {
    this.#random = new Random(~seed);
    this.#meanEventCount = meanEventCount;
  }

  /** Returns true if it has completed a pass. */
  afterEvent(tree: DataTree): boolean {
    const random = this.#random;
    if (random.below(this.#meanEventCount) > 0) return false;
    return tree.compact(random.chance(75) ? 'everything' : 'gaps');
  }
}
