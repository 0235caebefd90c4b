/** Machines with many instances, and no faults but those that a scenario causes. */
import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { Random } from '../../support/random.ts';
import { SimClock } from '../clock.ts';
import { SimEnsemble } from './sim-ensemble.ts';
import { HEARTBEATS, SimMachine } from './sim-machine.ts';

const LEASE_MS = 3000;

class World {
  readonly clock: SimClock = new SimClock();
  readonly ensemble: SimEnsemble = new SimEnsemble(this.clock, new Random(1));
  readonly addresses: readonly string[];
  readonly a: SimMachine;
  readonly b: SimMachine;
  readonly states: string[] = [];

  /** Starts both machines, and waits until `a` has all addresses. */
  constructor(count: number, prepare: (world: World) => void = () => {}) {
    this.addresses = Array.from({ length: count }, (_, index) => `/vip/${index}`);
    this.a = this.#machine('a', 100);
    this.b = this.#machine('b', 80);
    prepare(this);
    this.a.start();
    this.b.start();
    this.pass(6000);
    equal(this.countOf(this.a), count);
    this.states.length = 0;
  }

  countOf({ kernel }: SimMachine): number {
    return this.addresses.filter((it) => kernel.serves(it)).length;
  }

  /** Advances the time. Returns for how long an address had no holder. */
  pass(ms: number): number {
    let silentMs = 0;
    for (let passedMs = 0; passedMs < ms; passedMs += 100) {
      for (let step = 0; step < 100; step++) {
        this.clock.pass(1);
        while (this.clock.fireTimers());
      }
      if (this.countOf(this.a) + this.countOf(this.b) < this.addresses.length) silentMs += 100;
    }
    return silentMs;
  }

  #machine(name: 'a' | 'b', priority: number): SimMachine {
    const [first, ...others] = this.addresses.map((path) => ({ paths: [path], priority }));
    const machine = new SimMachine(
      {
        ...first!,
        others,
        name,
        self: name,
        peers: [],
        leaseMs: LEASE_MS,
        startsAsMaster: false,
        nopreempt: false,
        preemptDelayMs: 0,
        onEnsembleLoss: 'release',
      },
      1,
      {
        clock: this.clock,
        random: new Random(priority),
        ensemble: this.ensemble,
        sendTo: () => {},
        sabotage: null,
        tell: () => {},
        onOpen: (_, addresses) => {
          const { kernel } = name === 'a' ? this.b : this.a;
          ok(!addresses.some((it) => kernel.passes(it)), 'two machines answer');
        },
        onState: (_, { state }) => this.states.push(`${name} ${state}`),
      },
    );
    machine.kernel.stallPercent = 0;
    return machine;
  }
}

test('the work at rest does not depend on the number of instances', (t) => {
  const [few, many] = [40, 200].map((count) => {
    const world = new World(count);
    const { a, b, ensemble } = world;
    const counts = (): readonly number[] => [
      ensemble.txnCount,
      a.kernel.transactionCount + b.kernel.transactionCount,
      a.kernel.keptCount,
      a.timerCount + b.timerCount,
    ];
    const before = counts();
    // Long enough for several renewals of each record.
    equal(world.pass(200_000), 0);
    deepEqual(world.states, []);
    return counts().map((it, at) => it - before[at]!);
  });
  t.diagnostic(`writes, transactions of nft, lifetimes, timers: ${few} and ${many}`);
  for (const [at, count] of many!.entries()) ok(count < 1.6 * few![at]!, `${few} and ${many}`);
});

test('many instances fail over as fast as one', () => {
  const [one, many] = [1, 200].map((count) => {
    const world = new World(count);
    world.a.reboot();
    return world.pass(5000);
  });
  ok(many! <= LEASE_MS + 300 && one! <= LEASE_MS + 300, `${one} and ${many} ms`);
});

test('neither a restart, nor a reload, nor two seconds without a leader interrupt an address', () => {
  const world = new World(40);
  world.a.kill();
  world.pass(1000);
  world.a.start();
  equal(world.pass(6000), 0);
  world.states.length = 0;
  world.a.reload(7);
  equal(world.pass(6000), 0);
  deepEqual(world.states, ['a master']);
  world.ensemble.downUntilMs = world.clock.monotonicMs() + 1900;
  equal(world.pass(6000), 0);
});

test('a failed check moves its instance alone', () => {
  const world = new World(40);
  world.a.setHealth({ ...world.a.health, isFaulty: true }, 7);
  ok(world.pass(6000) <= 200);
  deepEqual(world.states, ['a fault', 'b master']);
});

for (const path of ['/vip/7', `${HEARTBEATS}a`]) {
  test(`no second holder comes of deleting ${path}`, () => {
    const world = new World(40);
    world.ensemble.delete(path);
    world.pass(8000);
    equal(world.countOf(world.a), 40);
  });
}

test('an agent of 0.5.0 takes over in one lease time if the holder has found it', () => {
  const world = new World(16, ({ b }) => {
    b.isEarlier = true;
  });
  world.a.allowHeartbeat(false);
  equal(world.pass(1000), 0);
  world.a.reboot();
  ok(world.pass(5000) <= LEASE_MS + 300);
  equal(world.countOf(world.b), 16);
});

test('otherwise it waits for the lease time in the records', () => {
  const world = new World(16, ({ b }) => {
    b.isEarlier = true;
  });
  equal(world.pass(30_000), 0);
  world.a.reboot();
  ok(world.pass(7 * LEASE_MS + 1000) > LEASE_MS + 300);
  equal(world.countOf(world.b), 16);
});
