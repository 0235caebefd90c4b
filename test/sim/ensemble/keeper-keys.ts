import type { Random } from '../../support/random.ts';
import type { Ensemble } from './ensemble.ts';
import type { SimMember } from './sim-member.ts';
import type { World } from './world.ts';

/** Maximum time between two changes, in ms. */
const CHANGE_MS = 2000;

/**
 * An operator who adds and removes `clickhouse.enabled`, one restart at a time, and lets servers
 * without the key lead. Those stand for older servers, too.
 */
export class KeeperKeys {
  readonly #world: World;
  readonly #members: readonly SimMember[];
  readonly #random: Random;
  #isOver = false;

  constructor(world: World, ensemble: Ensemble) {
    this.#world = world;
    this.#members = ensemble.members;
    this.#random = world.random.fork();
  }

  /** Must be called before the servers start. */
  start(): void {
    for (const member of this.#members) this.#setKey(member, this.#random.chance(75));
    this.#next();
  }

  /** In most runs, the remaining servers get the key. A witness does not need it. */
  end(): void {
    this.#isOver = true;
    if (this.#random.chance(30)) return;
    for (const member of this.#members) {
      if (lacksKey(member) && !member.isWitness) this.#change(member);
    }
  }

  #next(): void {
    this.#world.in(this.#random.between(1, CHANGE_MS), () => {
      if (this.#isOver) return;
      const lacking = this.#members.filter(lacksKey);
      const followers = lacking.filter(({ peer }) => peer?.mode === 'follower');
      if (followers.length > 0 && this.#random.chance(60)) {
        this.#handOver(this.#random.pick(followers));
      } else {
        const adds = lacking.length > 0 && this.#random.chance(70);
        this.#change(this.#random.pick(adds ? lacking : this.#members));
      }
      this.#next();
    });
  }

  /** Unlike an election, this keeps the connections that have read the flags. */
  #handOver({ sid, name }: SimMember): void {
    for (const { peer } of this.#members) {
      if (peer?.mode !== 'leader') continue;
      this.#world.tell(name, 'is to lead without the key');
      peer.member?.handOvers.request(sid).catch((error) => this.#world.fail(error));
    }
  }

  #change(member: SimMember): void {
    this.#setKey(member, lacksKey(member));
    this.#world.count('key changed');
    if (!member.isUp) return;
    if (this.#isOver || member.peer === null || this.#random.chance(50)) member.stop('kill');
    else member.shutDown();
    // Meanwhile the leader must count it as it was last seen.
    this.#world.in(this.#isOver ? 0 : this.#random.below(CHANGE_MS), () => member.start());
  }

  #setKey(member: SimMember, hasKey: boolean): void {
    member.configChanges = hasKey ? {} : { keeper: null };
    this.#world.tell(member.name, `is configured ${hasKey ? 'with' : 'without'} the key`);
  }
}

function lacksKey({ configChanges }: SimMember): boolean {
  return configChanges.keeper === null;
}
