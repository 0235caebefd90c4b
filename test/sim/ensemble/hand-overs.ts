import type { Random } from '../../support/random.ts';
import type { Ensemble } from './ensemble.ts';
import type { SimMember } from './sim-member.ts';
import type { World } from './world.ts';

/** Maximum time between two actions, in ms. */
const PAUSE_MS = 1000;

/**
 * Moves the leadership and the clients at random moments, as an operator does: to any voter, to a
 * certain one, or to a server that cannot take it; away from a server, and evenly to all of them.
 */
export class HandOvers {
  readonly #world: World;
  readonly #ensemble: Ensemble;
  readonly #random: Random;
  #isOver = false;

  constructor(world: World, ensemble: Ensemble) {
    this.#world = world;
    this.#ensemble = ensemble;
    this.#random = world.random.fork();
  }

  start(): void {
    this.#world.in(this.#random.between(100, PAUSE_MS), () => {
      if (this.#isOver) return;
      if (this.#random.chance(70)) this.#handOver();
      else this.#moveClients(this.#random.pick(this.#ensemble.members));
      this.start();
    });
  }

  /** Lets all servers accept clients again. */
  end(): void {
    this.#isOver = true;
    for (const { ops } of this.#ensemble.members) ops?.http.commands.maintenance?.endDrain();
  }

  #handOver(): void {
    for (const { name, peer } of this.#ensemble.members) {
      if (peer?.mode !== 'leader' || peer.member === null) continue;
      const to = this.#random.chance(50) ? null : this.#random.pick(this.#ensemble.members).sid;
      this.#world.tell(name, `is to hand over to ${to ?? 'any server'}`);
      peer.member.handOvers.request(to).then(
        (result) => this.#world.count('leader' in result ? 'handed over' : 'not handed over'),
        (error) => this.#world.fail(error),
      );
    }
  }

  #moveClients({ name, ops }: SimMember): void {
    const maintenance = ops?.http.commands.maintenance ?? null;
    if (maintenance === null) return;
    const overMs = this.#random.pick([0, 500]);
    if (this.#random.chance(50)) {
      this.#world.tell(name, 'is drained');
      this.#world.count('drained');
      maintenance.drain(overMs);
      this.#world.in(this.#random.between(1, 2000), () => maintenance.endDrain());
    } else if (maintenance.rebalance() !== null) {
      this.#world.count('rebalanced');
    }
  }
}
