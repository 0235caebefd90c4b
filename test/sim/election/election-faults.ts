import type { ServerId } from '../../../election/membership/server-id.ts';
import type { Random } from '../../support/random.ts';
import type { SimClock } from '../clock.ts';
import type { SimPeerNetwork } from '../peer-network.ts';
import type { Faults } from './election-profile.ts';
import type { SimVoter } from './sim-voter.ts';

type World = {
  readonly network: SimPeerNetwork;
  readonly clock: SimClock;
  readonly random: Random;
  readonly voters: ReadonlyMap<ServerId, SimVoter>;
};

/** Causes faults at random times until `heal`. */
export class ElectionFaults {
  readonly network: SimPeerNetwork;
  readonly #world: World;
  readonly #tell: (what: string) => void;
  #isOver = false;
  crashCount = 0;
  cutCount = 0;

  constructor(world: World, tell: (what: string) => void) {
    this.network = world.network;
    this.#world = world;
    this.#tell = tell;
  }

  begin(faults: Faults): void {
    const kinds: (() => void)[] = [];
    if (faults === 'restarts' || faults === 'all') {
      kinds.push(
        () => this.#crash(),
        () => this.#crashLeader(),
      );
    }
    if (faults === 'partitions' || faults === 'all') {
      kinds.push(
        () => this.#cutPair(),
        () => this.#isolate(),
        () => this.#split(),
        () => this.#reset(),
        () => this.#loseName(),
      );
    }
    if (kinds.length > 0) this.#next(kinds);
  }

  /** Ends all faults. */
  heal(): void {
    this.#isOver = true;
    const names = this.#all.map(({ name }) => name);
    for (const from of names) {
      this.network.setResolvable(from, true);
      for (const to of names) this.network.unblock(from, to);
    }
    for (const voter of this.#all) if (!voter.isUp) voter.start();
  }

  get #all(): readonly SimVoter[] {
    return [...this.#world.voters.values()];
  }

  #next(kinds: readonly (() => void)[]): void {
    const { clock, random } = this.#world;
    clock.setTimer(random.between(50, 3000), () => {
      if (this.#isOver) return;
      random.pick(kinds)();
      this.#next(kinds);
    });
  }

  /** Undoes a fault after a random time, unless `heal` was called before. */
  #later(undo: () => void): void {
    const { clock, random } = this.#world;
    clock.setTimer(random.between(0, 6000), () => {
      if (!this.#isOver) undo();
    });
  }

  #crash(voter: SimVoter = this.#world.random.pick(this.#all)): void {
    if (!voter.isUp) return;
    this.crashCount += 1;
    this.#tell(`${voter.id} crashes`);
    voter.crash();
    this.#later(() => {
      if (!voter.isUp) voter.start();
    });
  }

  #crashLeader(): void {
    const leader = this.#all.find(({ state }) => state === 'LEADING');
    if (leader !== undefined) this.#crash(leader);
  }

  #cut(from: SimVoter, to: SimVoter): void {
    this.cutCount += 1;
    this.network.block(from.name, to.name);
    this.#later(() => this.network.unblock(from.name, to.name));
  }

  #cutPair(): void {
    const { random } = this.#world;
    const [a, b] = [random.pick(this.#all), random.pick(this.#all)];
    if (a === b) return;
    const bothWays = random.chance(50);
    this.#tell(`${a.id} ${bothWays ? 'and' : 'to'} ${b.id} are cut`);
    this.#cut(a, b);
    if (bothWays) this.#cut(b, a);
  }

  /** Interrupts the messages to a server, from it, or both. */
  #isolate(): void {
    const { random } = this.#world;
    const voter = random.pick(this.#all);
    const way = random.pick(['from', 'to', 'both']);
    this.#tell(`${voter.id} is isolated (${way})`);
    for (const other of this.#all) {
      if (other === voter) continue;
      if (way !== 'to') this.#cut(voter, other);
      if (way !== 'from') this.#cut(other, voter);
    }
  }

  #split(): void {
    const { random } = this.#world;
    const left = this.#all.filter(() => random.chance(50));
    this.#tell(`${left.map(({ id }) => id).join(' ')} are split from the others`);
    for (const a of left) {
      for (const b of this.#all) {
        if (left.includes(b)) continue;
        this.#cut(a, b);
        this.#cut(b, a);
      }
    }
  }

  #reset(): void {
    const { random } = this.#world;
    const [a, b] = [random.pick(this.#all), random.pick(this.#all)];
    this.#tell(`connections of ${a.id} and ${b.id} are reset`);
    this.network.reset(a.name, b.name);
  }

  #loseName(): void {
    const { name } = this.#world.random.pick(this.#all);
    this.#tell(`${name} cannot be resolved`);
    this.network.setResolvable(name, false);
    this.#later(() => this.network.setResolvable(name, true));
  }
}
