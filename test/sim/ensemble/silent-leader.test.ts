import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { wrap } from '../checkers/wrap.ts';
import { SimPeerHost } from '../peer-network.ts';
import { Scenario } from './scenario.ts';
import type { SimMember } from './sim-member.ts';

/**
 * Timings of Apache ZooKeeper's zoo_sample.cfg. Its followers notice a silent leader after 11 s.
 */
const TIMINGS = { tickTimeMs: 2000, initLimitTicks: 10, syncLimitTicks: 5 };
/** From the last message of the leader to a new one that serves. */
const REPLACED_MS = 2000;
/** Pause of a server in which it keeps its role. */
const TOLERATED_MS = 1400;

/** Interrupts or restores the connections between a server and the others, in both directions. */
function cut(scenario: Scenario, member: SimMember, how: 'block' | 'unblock'): void {
  const { network, members } = scenario.ensemble;
  for (const other of members) {
    if (other === member) continue;
    network[how](member.name, other.name);
    network[how](other.name, member.name);
  }
}

function epochsOf(scenario: Scenario): number[] {
  return scenario.ensemble.members.map(
    ({ peer }) => peer?.replica.database.lastProcessedZxid.hi ?? 0,
  );
}

for (const [what, begin, end] of [
  [
    'stands still',
    (_: Scenario, leader: SimMember) => leader.pause(),
    (_: Scenario, leader: SimMember) => leader.resume(),
  ],
  [
    'is cut off',
    (scenario: Scenario, leader: SimMember) => cut(scenario, leader, 'block'),
    (scenario: Scenario, leader: SimMember) => cut(scenario, leader, 'unblock'),
  ],
] as const) {
  test(`a leader is replaced within ${REPLACED_MS} ms when it ${what}, and follows afterwards`, async () => {
    const scenario = await Scenario.start({ ...TIMINGS, observerCount: 1 });
    const { leader } = scenario;
    const others = scenario.ensemble.members.filter((member) => member !== leader);
    const client = await scenario.client(others);
    await scenario.world.run(5000);
    const startMs = scenario.world.nowMs;
    begin(scenario, leader);
    await scenario.until('another leader', () => others.some(scenario.leads));
    const tookMs = scenario.world.nowMs - startMs;
    ok(tookMs <= REPLACED_MS, `${tookMs} ms`);
    await scenario.until('the others serve', () => others.every(scenario.serves));
    const node = { path: '/a', data: '', mode: CreateMode.PERSISTENT };
    equal((await scenario.ask(client, { kind: 'create', ...node })).err, ErrorCode.OK);
    end(scenario, leader);
    await scenario.until('it follows', () => scenario.serves(leader) && !scenario.leads(leader));
  });
}

test(`no server loses its role when each stands still for ${TOLERATED_MS} ms`, async () => {
  const scenario = await Scenario.start({ ...TIMINGS, observerCount: 1 });
  const { members } = scenario.ensemble;
  const epochs = epochsOf(scenario);
  const serving = members.map((member) => scenario.checkers.probeOf(member)?.service);
  for (const member of [...members, ...members]) {
    member.pause();
    await scenario.world.run(TOLERATED_MS);
    member.resume();
    await scenario.world.run(330);
  }
  deepEqual(epochsOf(scenario), epochs);
  for (const [i, member] of members.entries()) {
    equal(scenario.checkers.probeOf(member)?.service, serving[i]);
  }
});

test('the others keep their leader when a single follower is cut off, and it comes back', async () => {
  const scenario = await Scenario.start(TIMINGS);
  const { leader } = scenario;
  const [lonely] = scenario.followers;
  ok(lonely !== undefined);
  const epochs = epochsOf(scenario);
  cut(scenario, lonely, 'block');
  await scenario.until('it has left the leader', () => !scenario.serves(lonely));
  await scenario.world.run(15_000);
  cut(scenario, lonely, 'unblock');
  await scenario.until('it serves', () => scenario.serves(lonely));
  equal(scenario.leader, leader);
  deepEqual(epochsOf(scenario), epochs);
});

for (const initLimitTicks of [5, 10]) {
  test(`a slow handshake delays only the first connection, with initLimit=${initLimitTicks}`, async (t) => {
    const HANDSHAKE_MS = 4500;
    const scenario = await Scenario.start({ ...TIMINGS, initLimitTicks });
    const { leader, followers, world } = scenario;
    const slow = wrap(
      SimPeerHost.prototype,
      'dial',
      ([endpoint, timeoutMs, events], original, host) => {
        if (endpoint.port !== 2888 || isDelayed.has(events)) return original();
        const timers: { cancel(): void }[] = [];
        const delayed = {
          ...events,
          onOpen: () => void timers.push(world.clock.setTimer(HANDSHAKE_MS, events.onOpen)),
        };
        isDelayed.add(delayed);
        const link = host.dial(endpoint, timeoutMs, delayed);
        wrap(link, 'destroy', (_args, destroy) => {
          for (const timer of timers) timer.cancel();
          destroy();
        });
        return link;
      },
    );
    const isDelayed = new WeakSet<object>();
    t.after(slow);
    for (const follower of followers) {
      follower.stop('kill');
      follower.start();
      await scenario.until('it follows', () => scenario.serves(follower));
    }
    leader.stop('kill');
    const startMs = world.nowMs;
    await scenario.until('another leader', () => followers.some(scenario.leads));
    ok(world.nowMs - startMs < HANDSHAKE_MS + 500, `${world.nowMs - startMs} ms`);
  });
}

test('a voter that has looked for a leader and has stopped does not count as its replacement', async () => {
  const scenario = await Scenario.start(TIMINGS);
  const { leader, followers, world, ensemble } = scenario;
  const [running, stopped] = followers as [SimMember, SimMember];
  stopped.stop('kill');
  ensemble.network.setFirewall((it) => it.listener.port === 2888 && it.from === stopped.name);
  stopped.start();
  await world.run(1000);
  stopped.stop('kill');
  await world.run(15_000);
  const { accepted } = leader.peer!.member!.epochs;
  running.pause();
  await world.run(2500);
  running.resume();
  await world.run(5000);
  equal(leader.peer!.member!.epochs.accepted, accepted);
});
