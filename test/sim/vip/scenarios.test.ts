import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import type { LeaseState } from '../../../vip/lease/lease-events.ts';
import { outagesOf, spareVoterCount } from '../../../vip/lease/outages.ts';
import { Random } from '../../support/random.ts';
import { SimClock } from '../clock.ts';
import { latencyOf, progressLimitMs } from './progress.ts';
import { SERVER_COUNT, SimEnsemble } from './sim-ensemble.ts';
import { type MachineSettings, SimMachine } from './sim-machine.ts';

/** Two machines without faults, but those that a scenario causes. */
class World {
  readonly clock: SimClock = new SimClock();
  readonly ensemble: SimEnsemble = new SimEnsemble(this.clock, new Random(1));
  readonly a: SimMachine;
  readonly b: SimMachine;
  readonly states: string[] = [];
  readonly told: string[] = [];

  constructor(both: Partial<MachineSettings> = {}, onlyA: Partial<MachineSettings> = {}) {
    this.a = this.#machine('a', { priority: 100, peers: ['b'], ...both, ...onlyA });
    this.b = this.#machine('b', { priority: 80, peers: ['a'], ...both });
  }

  /** Starts `a`, then `b`, and waits until `a` answers: a new node costs one lease time. */
  start(): void {
    this.a.start();
    this.pass(10);
    this.b.start();
    this.pass(4000);
    equal(this.holder, 'a');
    this.states.length = 0;
  }

  get holder(): string | null {
    const open = [this.a, this.b].filter(({ kernel }) => kernel.isOpen);
    ok(open.length < 2, 'two machines answer');
    return open.find(({ kernel }) => kernel.isServing)?.name ?? null;
  }

  /** Advances the time. Returns for how many of these ms nobody answered. */
  pass(ms: number): number {
    let silentMs = 0;
    for (let i = 0; i < ms; i++) {
      this.clock.pass(1);
      while (this.clock.fireTimers());
      if (this.holder === null) silentMs += 1;
    }
    return silentMs;
  }

  #machine(name: string, settings: Partial<MachineSettings>): SimMachine {
    const machine = new SimMachine(
      {
        name,
        self: name,
        peers: [],
        paths: ['/vip/1', '/vip/2'],
        leaseMs: 3000,
        startsAsMaster: false,
        nopreempt: false,
        preemptDelayMs: 0,
        onEnsembleLoss: 'release',
        priority: 100,
        ...settings,
      },
      1,
      {
        clock: this.clock,
        random: new Random(2),
        ensemble: this.ensemble,
        sendTo: (_from, to, deliver) => {
          this.clock.setTimer(1, () => deliver(to === 'a' ? this.a : this.b));
        },
        sabotage: null,
        tell: (text) => this.told.push(text),
        onOpen: () => {},
        onState: (of, { state, why, isLate }: LeaseState) => {
          this.states.push(`${of.name} ${state}: ${why}`);
          // Its programs end at once.
          if (isLate) of.driver?.setToldLate();
        },
      },
    );
    machine.kernel.stallPercent = 0;
    return machine;
  }
}

const GOOD = { hasLostPoints: false, isFaulty: false };

test('a machine that stops hands over, in the order silence, record, address', () => {
  const world = new World();
  world.start();
  world.a.driver?.leave();
  const silentMs = world.pass(1000);
  equal(world.holder, 'b');
  ok(silentMs < 175, `nobody answers for ${silentMs} ms`);
  deepEqual(world.states, ['a stopped: stopped by command', 'b master: the addresses were free']);
});

test('the holder runs its programs again after those of a machine that was frozen', () => {
  const world = new World({ nopreempt: true });
  world.start();
  world.a.process?.freeze(6000);
  world.pass(5900);
  equal(world.holder, 'b');
  const repeats = (): readonly string[] => world.told.filter((text) => text.endsWith('again'));
  deepEqual(repeats(), []);
  world.pass(1000);
  equal(world.states.at(-1), 'a backup: the ensemble has not confirmed the lease in time');
  deepEqual(repeats(), ['b runs its programs again']);
});

test('a backup that hands over while its fence opens removes the addresses', () => {
  for (let delayMs = 20; delayMs < 400; delayMs += 20) {
    const world = new World();
    world.start();
    world.b.kernel.stallPercent = 100;
    world.a.driver?.move('b');
    world.pass(1);
    while (world.holder === 'a') world.pass(1);
    world.pass(delayMs);
    world.a.driver?.move('a');
    world.pass(3000);
    deepEqual(world.states, ['a backup: handed over to b', 'a master: handed over by b']);
    deepEqual([...world.b.kernel.placed], [], `after ${delayMs} ms`);
  }
});

test('a command moves the addresses, and they stay where it has put them', () => {
  const world = new World();
  world.start();
  world.a.driver?.move(null);
  const silentMs = world.pass(1000);
  equal(world.holder, 'b');
  ok(silentMs < 100, `nobody answers for ${silentMs} ms`);
  world.pass(10_000);
  equal(world.holder, 'b', 'the higher priority does not take them back');
  world.b.driver?.move('a');
  world.pass(1000);
  equal(world.holder, 'a');
});

test('a command to move to a dead machine changes nothing', () => {
  const world = new World();
  world.start();
  world.b.kill();
  world.a.driver?.move('b');
  equal(world.pass(10_000), 0);
  equal(world.holder, 'a');
});

test('a machine whose agent is killed is replaced after the lease time', () => {
  const world = new World();
  world.start();
  world.a.kill();
  const silentMs = world.pass(3400);
  equal(world.holder, 'b');
  ok(silentMs < 500, `nobody answers for ${silentMs} ms`);
});

test('an agent that restarts within its lease goes on, and nothing moves', () => {
  for (const onEnsembleLoss of ['release', 'askPeers'] as const) {
    const world = new World({ onEnsembleLoss });
    world.start();
    world.a.kill();
    world.pass(1000);
    world.a.start();
    equal(world.pass(5000), 0);
    deepEqual(world.states, ['a master: continues the lease of this machine']);
  }
});

test('a higher priority gets the addresses back, at once or after preempt_delay', () => {
  for (const preemptDelayMs of [0, 5000]) {
    const world = new World({ preemptDelayMs });
    world.start();
    world.a.reboot();
    world.pass(6000);
    equal(world.holder, 'b');
    world.a.start();
    world.pass(preemptDelayMs);
    equal(world.holder, 'b');
    const silentMs = world.pass(500);
    equal(world.holder, 'a');
    ok(silentMs < 100, `nobody answers for ${silentMs} ms`);
  }
});

test('with nopreempt a returning machine takes nothing back, unless the holder loses points', () => {
  const world = new World({ nopreempt: true });
  world.start();
  world.a.reboot();
  world.pass(6000);
  world.a.start();
  world.pass(10_000);
  equal(world.holder, 'b');
  world.b.setHealth({ priority: 50, hasLostPoints: true, isFaulty: false });
  world.pass(300);
  equal(world.holder, 'a');
});

test('a failed check without weight moves the addresses within 300 ms', () => {
  const world = new World();
  world.start();
  world.a.setHealth({ ...GOOD, priority: 100, isFaulty: true });
  world.pass(300);
  equal(world.holder, 'b');
  world.a.setHealth({ ...GOOD, priority: 100 });
  world.pass(300);
  equal(world.holder, 'a');
});

test('a lease lasts through two seconds of silence of the ensemble, not through four', () => {
  for (let offsetMs = 0; offsetMs < 600; offsetMs += 50) {
    const world = new World();
    world.start();
    world.pass(offsetMs);
    world.ensemble.downUntilMs = world.clock.monotonicMs() + 2000;
    equal(world.pass(6000), 0, `nobody answers for some time, after ${offsetMs} ms`);
    world.ensemble.downUntilMs = world.clock.monotonicMs() + 4000;
    ok(world.pass(6000) > 500);
  }
});

test('a holder without the ensemble keeps the addresses as long as its peer grants', () => {
  const world = new World({ onEnsembleLoss: 'askPeers' });
  world.start();
  world.ensemble.downUntilMs = world.clock.monotonicMs() + 30_000;
  equal(world.pass(20_000), 0);
  equal(world.holder, 'a');
  world.b.kill();
  world.pass(4000);
  equal(world.holder, null, 'a peer that does not reply could hold the addresses');
});

test('a machine that the holder does not list never takes the addresses from it', () => {
  const world = new World({ onEnsembleLoss: 'askPeers' }, { peers: ['c'] });
  world.start();
  world.a.reboot();
  world.pass(20_000);
  equal(world.holder, null);
  world.a.start();
  world.pass(4000);
  world.a.driver?.leave();
  world.pass(1000);
  equal(world.holder, 'b', 'a free address goes to any machine');
});

test('an address that answers from elsewhere is not taken', () => {
  const world = new World();
  world.a.start();
  world.a.driver?.setOccupied(true);
  world.pass(10_000);
  equal(world.holder, null);
  world.a.driver?.setOccupied(false);
  world.pass(100);
  equal(world.holder, 'a');
});

test('outagesOf tells the longest time for which nobody answers', (t) => {
  const LEADER_CHANGE_MS = 5000;
  const expected = outagesOf({ leaseMs: 3000, priority: 80, leaderChangeMs: LEADER_CHANGE_MS });
  const causes: Readonly<Record<keyof typeof expected, (world: World) => void>> = {
    handOver: ({ a }) => a.driver?.leave(),
    agent: ({ a }) => a.kill(),
    machine: ({ a }) => a.reboot(),
    leader: ({ clock, ensemble }) => {
      ensemble.downUntilMs = clock.monotonicMs() + LEADER_CHANGE_MS;
    },
    machineAndLeader: ({ a, clock, ensemble }) => {
      ensemble.downUntilMs = clock.monotonicMs() + LEADER_CHANGE_MS;
      a.reboot();
    },
  };
  for (const [name, cause] of Object.entries(causes)) {
    let longestMs = 0;
    for (let offsetMs = 0; offsetMs <= 600; offsetMs += 20) {
      const world = new World();
      world.start();
      world.pass(offsetMs);
      // The rare case: between a renewal and its order to the fence.
      while (offsetMs === 600 && world.a.lastWrittenMs < world.clock.monotonicMs()) world.pass(1);
      cause(world);
      longestMs = Math.max(longestMs, world.pass(10_000));
    }
    const limitMs = expected[name as keyof typeof expected];
    t.diagnostic(`${name}: ${longestMs} ms, expected ${Math.round(limitMs)}`);
    ok(longestMs <= limitMs && longestMs > limitMs * 0.3, `${name}: ${longestMs} ms`);
  }
  deepEqual([spareVoterCount(3, 3), spareVoterCount(3, 2), spareVoterCount(5, 5)], [1, 0, 2]);
});

/** Ensembles within the tolerated latency: duration of a flush, and way of a packet. */
const SLOW: readonly (readonly [number, number])[] = [
  [400, 1],
  [800, 1],
  [0, 300],
  [0, 640],
];

for (const [flushMs, wayMs] of SLOW) {
  const slowDown = ({ ensemble, a, b }: World): void => {
    ensemble.flushMs = flushMs;
    for (const machine of [a, b]) machine.latencyMs = [wayMs, wayMs];
  };
  const what = `flushes of ${flushMs} ms and a round trip of ${2 * wayMs} ms`;

  test(`a holder keeps its lease when ${what} begin`, () => {
    for (let offsetMs = 0; offsetMs < 600; offsetMs += 150) {
      const world = new World();
      world.start();
      world.pass(offsetMs);
      slowDown(world);
      equal(world.pass(30_000), 0);
      deepEqual(world.states, []);
    }
  });

  test(`first lease, take-over and hand-over work with ${what}`, () => {
    const world = new World();
    const limitMs = progressLimitMs(3000, latencyOf({ flushMs, wayMs }));
    const expectHolder = (name: string): void => {
      world.pass(limitMs);
      equal(world.pass(10_000), 0);
      equal(world.holder, name);
    };
    slowDown(world);
    world.a.start();
    expectHolder('a');
    world.b.start();
    expectHolder('a');
    world.a.reboot();
    expectHolder('b');
    world.a.start();
    expectHolder('a');
  });
}

test('a slow disk gets one transaction for each renewal', () => {
  const world = new World();
  world.start();
  world.ensemble.flushMs = 400;
  world.pass(5000);
  const before = world.ensemble.txnCount;
  world.pass(60_000);
  equal(world.ensemble.txnCount - before, 100);
});

test('a silent server costs no gap, whether the disks are fast or slow', () => {
  for (const flushMs of [0, 400]) {
    for (let round = 0; round < 4 * SERVER_COUNT; round++) {
      const server = round % SERVER_COUNT;
      const world = new World();
      world.start();
      world.ensemble.flushMs = flushMs;
      world.pass(8000 + 50 * round);
      world.ensemble.silentUntilMs[server] = world.clock.monotonicMs() + 60_000;
      equal(world.pass(8000), 0, `server ${server}, flushes of ${flushMs} ms`);
    }
  }
});

test('a lease lasts through a cut of the network of 2 s, in spite of the backoff of TCP', () => {
  for (let offsetMs = 0; offsetMs < 600; offsetMs += 50) {
    const world = new World();
    world.start();
    world.pass(offsetMs);
    world.a.cutUntilMs = world.clock.monotonicMs() + 2000;
    equal(world.pass(6000), 0, `after ${offsetMs} ms`);
  }
});

for (const how of ['refuses the fence', 'refuses the address', 'hangs'] as const) {
  test(`a holder whose kernel ${how} lets go, asks for nothing, and returns`, () => {
    const world = new World();
    world.start();
    world.a.kernel.refuse(how, 30_000);
    const silentMs = world.pass(10_000);
    ok(silentMs < 1500, `nobody answers for ${silentMs} ms`);
    deepEqual([world.holder, world.a.state], ['b', 'fault']);
    equal(world.pass(19_000), 0);
    equal(world.a.state, 'fault');
    world.pass(5000);
    equal(world.holder, 'a');
  });

  test(`a machine whose kernel ${how} from the start never gets the lease`, () => {
    const world = new World();
    world.a.kernel.refuse(how, 30_000);
    world.a.start();
    world.b.start();
    world.pass(10_000);
    deepEqual(world.states.filter((it) => it.startsWith('a ')).length, 1);
    deepEqual([world.holder, world.a.state], ['b', 'fault']);
  });
}

test('after a fault that no probe finds, a machine preempts less and less often', () => {
  const world = new World();
  world.start();
  world.a.kernel.refuse('removes the address', 1e9);
  world.pass(80_000);
  equal(world.states.filter((it) => it.startsWith('a fault')).length, 2);
  equal(world.states.filter((it) => it.startsWith('a master')).length, 0);
  // It still takes addresses that are free.
  world.a.kernel.refuse('removes the address', 0);
  world.b.driver?.leave();
  world.pass(500);
  equal(world.holder, 'a');
});

test('after a reload of the firewall, the holder opens the fence without waiting to renew', () => {
  const world = new World();
  world.start();
  for (let reload = 0; reload < 10; reload++) {
    world.a.kernel.reloadFirewall();
    const silentMs = world.pass(370);
    ok(silentMs < 100, `nobody answers for ${silentMs} ms`);
  }
  deepEqual(world.states, []);
});

test('a hand-over completes although the lease ends while it waits for a slow renewal', () => {
  for (let offsetMs = 0; offsetMs < 1600; offsetMs += 400) {
    const world = new World();
    world.start();
    world.ensemble.flushMs = 800;
    // Another client keeps the disk busy, so that each renewal takes two flushes.
    const write = (): void => world.ensemble.log(() => world.ensemble.log(write));
    write();
    world.pass(5000 + offsetMs);
    world.b.setHealth({ ...GOOD, priority: 200 });
    world.pass(20_000);
    const isHandedOver = world.states.includes('b master: handed over by a');
    ok(isHandedOver, world.states.join('\n'));
  }
});

test('a machine that keeps granting the lease on a slow ensemble still preempts', () => {
  const world = new World({ onEnsembleLoss: 'askPeers' });
  world.start();
  world.a.latencyMs = [600, 600];
  world.pass(10_000);
  equal(world.holder, 'a');
  world.b.setHealth({ priority: 200, hasLostPoints: false, isFaulty: false });
  world.pass(progressLimitMs(3000, 1200));
  equal(world.holder, 'b');
});
