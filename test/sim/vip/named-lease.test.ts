/** Sequences of router ids and passwords under one instance name. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { parseObject } from '../../../vip/lease/lease-record.ts';
import { ownerOf } from '../../../vip/lease/node-owner.ts';
import { Random } from '../../support/random.ts';
import { SimClock } from '../clock.ts';
import { SimEnsemble } from './sim-ensemble.ts';
import { SimMachine } from './sim-machine.ts';

/** As an agent of commit 2522031c has written it. */
const EARLIER_RECORD =
  '{"holder":"a","name":"a","epoch":1,"leaseMs":3000,"priority":100,"hasLostPoints":false,"isMoved":false,"reservedFor":null,"members":null,"sinceMs":0}';

class World {
  readonly #clock: SimClock = new SimClock();
  readonly #machines = new Map<string, SimMachine>();
  readonly ensemble: SimEnsemble = new SimEnsemble(this.#clock, new Random(1));
  readonly states: string[] = [];

  /** Starts or restarts the agent of a machine. Returns the holders after that. */
  start(name: string, routerId: number, password: string, form?: 'without id'): string {
    this.#machines.get(name)?.kill();
    const machine = new SimMachine(
      {
        name,
        routerId,
        password,
        self: name,
        peers: [],
        paths: ['/vip/VI_1'],
        leaseMs: 3000,
        startsAsMaster: false,
        nopreempt: false,
        preemptDelayMs: 0,
        onEnsembleLoss: 'release',
        priority: 100,
      },
      1,
      {
        clock: this.#clock,
        random: new Random(2),
        ensemble: this.ensemble,
        sabotage: null,
        sendTo: () => {},
        tell: () => {},
        onOpen: () => {},
        onState: (_, { state, epoch }) => this.states.push(`${name} ${state} ${epoch}`),
      },
    );
    machine.lacksRouterId = form === 'without id';
    this.#machines.set(name, machine);
    machine.start();
    return this.#settle();
  }

  /** Returns the holders after a machine has failed. */
  kill(name: string): string {
    this.#machines.get(name)!.kill();
    return this.#settle();
  }

  /** Does what the reload of a holder does. */
  setPassword(node: string, password: string): void {
    for (const parent of ['/vip', '/vip/requests']) {
      this.ensemble.acls.set(`${parent}/${node}`, [ownerOf(password)]);
    }
  }

  read(node: string): ReturnType<typeof parseObject> {
    const result = this.ensemble.read(`/vip/${node}`, () => {});
    return result.kind === 'node' ? parseObject(result.data) : null;
  }

  #settle(): string {
    let holders: readonly SimMachine[] = [];
    for (let ms = 0; ms < 15_000; ms += 5) {
      this.#clock.pass(5);
      while (this.#clock.fireTimers());
      holders = [...this.#machines.values()].filter(({ kernel }) => kernel.isOpen);
      const ids = new Set(holders.map(({ settings }) => settings.routerId));
      equal(ids.size, holders.length, 'a router id has two holders');
    }
    return holders
      .map(({ name }) => name)
      .sort()
      .join();
  }
}

test('another password gets no lease while an agent without a router id holds the common node', () => {
  const world = new World();
  world.start('c', 52, 'one', 'without id');
  world.start('a', 51, 'one');
  equal(world.start('d', 52, 'two'), 'c');
  equal(world.kill('c'), 'a,d');
});

test('an agent without a router id gets no lease beside a separated pair, whatever its password', () => {
  const world = new World();
  world.start('a', 51, 'one');
  equal(world.start('c', 52, 'two'), 'a,c');
  deepEqual(world.states, ['a backup 0', 'a master 1', 'c backup 1', 'c master 2']);
  world.kill('a');
  world.setPassword('VI_1@52', 'one');
  world.start('c', 52, 'one');
  equal(world.start('d', 52, 'one', 'without id'), 'c');
});

test('a wrong password does not keep an agent without a router id from taking over', () => {
  const world = new World();
  world.start('a', 51, 'one');
  world.start('b', 51, 'one', 'without id');
  equal(world.start('c', 51, 'typo'), 'a');
  equal(world.kill('a'), 'b');
});

test('a pair keeps the common node if another password has its own node', () => {
  const world = new World();
  world.ensemble.create('/vip/VI_1', Buffer.from(EARLIER_RECORD));
  world.ensemble.create('/vip/VI_1@51', null);
  world.setPassword('VI_1@51', 'other');
  world.start('a', 51, 'one');
  equal(world.start('c', 52, 'one'), 'a');
});

test('an agent without a router id can change the password', () => {
  const world = new World();
  world.start('a', 51, 'one');
  world.start('b', 51, 'one');
  world.start('a', 51, 'one', 'without id');
  world.setPassword('VI_1', 'two');
  world.start('a', 51, 'two', 'without id');
  world.start('b', 51, 'two');
  equal(world.start('a', 51, 'two'), 'a');
  equal(world.kill('a'), 'b');
});

test('a pair that changes its router id can still drop it', () => {
  const world = new World();
  world.start('a', 51, 'one');
  equal(world.start('a', 52, 'one'), 'a');
  world.kill('a');
  equal(world.start('b', 53, 'one'), 'b');
  equal(world.start('b', 53, 'one', 'without id'), 'b');
});

test('the stored epoch of release 0.3.0 continues, in nodes that name their version', () => {
  const world = new World();
  world.ensemble.create('/vip/VI_1', Buffer.from(EARLIER_RECORD));
  world.start('b', 51, 'one');
  equal(world.start('c', 52, 'one'), 'b,c');
  const nodes = ['VI_1', 'requests/VI_1@', 'VI_1@51', 'VI_1@52'].map((it) => world.read(it)!);
  deepEqual(
    nodes.map(({ epoch }) => epoch),
    [2, 2, 2, 3],
  );
  deepEqual(
    nodes.map(({ version }) => version),
    [1, 1, 1, 1],
  );
});

test('the state of a later version is neither trusted nor replaced', () => {
  const world = new World();
  const later = { version: 2, phase: 'retired', routerId: 7, epoch: 0 };
  world.ensemble.create('/vip/requests/VI_1@', Buffer.from(JSON.stringify(later)));
  world.start('a', 51, 'one');
  equal(world.start('c', 52, 'two'), 'a');
  deepEqual(world.read('requests/VI_1@'), later);
});
