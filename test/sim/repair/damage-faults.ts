import type { Random } from '../../support/random.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import type { Loss } from './checkers/loss.ts';
import { drawDamage } from './damage.ts';
import type { Site } from './site.ts';

/** One more would stop the member (docs/guarantees.md#lost-and-damaged-files). */
const MAX_DAMAGE_COUNT = 3;
/** A repair has fewer disk operations. */
export const MAX_REPAIR_STEPS = 120;
/** Number of damages that are drawn to find one of a wanted kind. */
const ATTEMPTS = 20;

export const DETECTABLE: readonly Loss[] = ['unreadable', 'incomplete'];

/** Damages the volumes of members, and interrupts their repairs. */
export class DamageFaults {
  readonly #site: Site;
  readonly #random: Random;
  readonly #interruptedPercent: number;

  constructor(site: Site, interruptedPercent: number) {
    this.#site = site;
    this.#random = site.world.random.fork();
    this.#interruptedPercent = interruptedPercent;
  }

  /** Stops, damages and restarts a member, if the damaged voters remain a minority. */
  async strikeMinority(): Promise<void> {
    const random = this.#random;
    const { damaged, voters, ensemble, leader, world } = this.#site;
    const member = random.pick([...ensemble.members, leader ?? voters[0]!]);
    const struck = voters.filter((it) => it === member || damaged.all.includes(it));
    // A member that is down may be within the replacement of its history, where `lossOf` cannot
    // judge a damage.
    const isEligible = this.#site.serves(member) && 2 * struck.length < voters.length;
    if (!isEligible || damaged.countOf(member) >= MAX_DAMAGE_COUNT) return;
    await this.stop(member);
    await this.strike(member, random.chance(50) ? DETECTABLE : undefined);
    this.#interruptSometimes(member);
    world.in(random.below(1000), () => member.start());
  }

  async stop(member: SimMember): Promise<void> {
    const how = this.#random.pick(['kill', 'kill', 'crash', 'orderly'] as const);
    if (how === 'orderly') {
      member.shutDown();
      await this.#site.world.runUntil(() => !member.isUp, 1000);
    }
    member.stop(how === 'crash' ? 'crash' : 'kill');
  }

  /** Damages a stopped member. Returns null if no drawn damage has caused a wanted loss. */
  async strike(member: SimMember, wanted?: readonly Loss[]): Promise<Loss | null> {
    if (this.#site.damaged.countOf(member) >= MAX_DAMAGE_COUNT) return null;
    for (let count = 0; count < ATTEMPTS; count++) {
      const loss = await this.#site.damage(member, drawDamage(member, this.#random), wanted);
      if (loss !== null) return loss;
    }
    return null;
  }

  #interruptSometimes(member: SimMember): void {
    const random = this.#random;
    const { world, damaged } = this.#site;
    if (!random.chance(this.#interruptedPercent)) return;
    this.#site.trap(member, random.below(random.pick([20, 60, MAX_REPAIR_STEPS])), () => {
      if (damaged.all.includes(member)) world.count('repairs interrupted');
      member.stop(random.pick(['kill', 'crash'] as const));
      if (damaged.all.includes(member)) this.#interruptSometimes(member);
      world.in(random.below(300), () => member.start());
    });
  }
}
