/**
 * One client holds an ephemeral node through a server that loses contact with the ensemble, and
 * another client tries to create the node. The checkers judge each reply that the holder gets.
 */
import { equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { EnsembleOptions } from './ensemble.ts';
import { Scenario } from './scenario.ts';
import type { SimClient } from './sim-client.ts';
import type { SimMember } from './sim-member.ts';

/** Timings of Apache ZooKeeper's zoo_sample.cfg, and the shortest session that they allow. */
const TIMINGS = { tickTimeMs: 2000, initLimitTicks: 10, syncLimitTicks: 5 };
const SESSION_MS = 4000;
const LOCK = { kind: 'create', path: '/lock', data: '', mode: CreateMode.EPHEMERAL } as const;

type Case = {
  readonly options?: Partial<EnsembleOptions>;
  /** Returns the servers that lose contact with all others. The holder is at the first. */
  readonly side: (scenario: Scenario) => readonly SimMember[];
  /** Messages that are lost; both directions by default. */
  readonly loses?: 'sent' | 'received';
  readonly meanwhile?: (scenario: Scenario) => void;
};

const follower = (s: Scenario, i = 0): SimMember => s.followers[i]!;
const observer = (s: Scenario): SimMember => s.ensemble.members.at(-1)!;
const masterOf = (s: Scenario): SimMember =>
  s.ensemble.member(observer(s).peer?.member?.role?.masterId ?? 0);
const MASTERS = { observerCount: 1, settings: { observerMasterPort: 2191 } };

const CASES: Readonly<Record<string, Case>> = {
  'the leader': { side: (s) => [s.leader] },
  'a leader whose messages are lost': { side: (s) => [s.leader], loses: 'sent' },
  'a leader that receives nothing': { side: (s) => [s.leader], loses: 'received' },
  'a leader whose follower restarts': {
    side: (s) => [s.leader],
    meanwhile: (s) => {
      const restarted = follower(s);
      restarted.stop('kill');
      restarted.start();
    },
  },
  'a leader with a witness': { options: { settings: { witness: 3 } }, side: (s) => [s.leader] },
  'a follower': { side: (s) => [follower(s)] },
  'a follower whose messages are lost': { side: (s) => [follower(s)], loses: 'sent' },
  'a follower that stays with the old leader': {
    options: { voterCount: 5 },
    side: (s) => [follower(s), s.leader],
  },
  'an observer': { options: { observerCount: 1 }, side: (s) => [observer(s)], loses: 'sent' },
  'an observer that stays with the old leader': {
    options: { observerCount: 1 },
    side: (s) => [observer(s), s.leader],
  },
  'an observer that stays with a follower': {
    options: MASTERS,
    side: (s) => [observer(s), masterOf(s)],
  },
};

for (const [name, { options, side, loses, meanwhile }] of Object.entries(CASES)) {
  test(`the holder of a lock at ${name} is disconnected before another client has the lock`, async () => {
    const scenario = await Scenario.start({ ...TIMINGS, ...options });
    const { world, ensemble } = scenario;
    const lost = side(scenario);
    const others = ensemble.members.filter((member) => !lost.includes(member));
    const holder = await scenario.client(lost.slice(0, 1), SESSION_MS);
    const next = await scenario.client(
      others.filter(({ isWitness }) => !isWitness),
      30_000,
    );
    equal((await scenario.ask(holder, LOCK)).err, ErrorCode.OK);
    await world.run(3000);
    for (const { name: here } of lost) {
      for (const { name: there } of others) {
        if (loses !== 'received') ensemble.network.block(here, there);
        if (loses !== 'sent') ensemble.network.block(there, here);
      }
    }
    meanwhile?.(scenario);
    let isTaken = false;
    for (let turn = 0; !isTaken; turn++) {
      ok(turn < 1000, 'the lock is never released');
      if (holder.isConnected) holder.send({ kind: 'exists', path: LOCK.path, watch: false });
      if (next.isConnected && next.sentCount === 0) {
        next.send(LOCK, ({ err }) => {
          isTaken = err === ErrorCode.OK;
        });
      }
      await world.run(50);
    }
    equal(holder.isConnected, false);
  });
}

for (const [name, options] of Object.entries({
  'usual ticks': { ...TIMINGS, observerCount: 1 },
  'short ticks': { tickTimeMs: 100, observerCount: 1 },
  'followers that serve observers': { ...TIMINGS, ...MASTERS },
  'sessions shorter than a tick': { ...TIMINGS, settings: { minSessionTimeout: 500 } },
})) {
  test(`idle clients with the shortest session stay connected to all servers: ${name}`, async () => {
    const scenario = await Scenario.start(options);
    const clients: SimClient[] = [];
    for (const member of scenario.ensemble.members) {
      clients.push(await scenario.client([member], member.config.minSessionTimeoutMs));
    }
    const { timeoutMs } = clients[0]!;
    const isLost = await scenario.world.runUntil(
      () => clients.some((client) => !client.isConnected),
      20 * timeoutMs,
    );
    equal(isLost, false, scenario.world.narrative.lines.join('\n'));
  });
}

test('a server that was paused answers no request that has waited, if the session has expired', async () => {
  const scenario = await Scenario.start(TIMINGS);
  for (const paused of [scenario.leader, follower(scenario)]) {
    await scenario.until('all serve', () => scenario.ensemble.members.every(scenario.serves));
    const holder = await scenario.client([paused], SESSION_MS);
    equal((await scenario.ask(holder, LOCK)).err, ErrorCode.OK);
    // A client that is paused with its server does not time out.
    holder.isPatient = true;
    paused.pause();
    await scenario.until('the session expires', () => scenario.checkers.tree.sessions.size === 0);
    await scenario.world.run(10);
    let isAnswered = false;
    holder.send({ kind: 'exists', path: LOCK.path, watch: false }, () => {
      isAnswered = true;
    });
    await scenario.world.run(10);
    for (const { name } of scenario.ensemble.members)
      scenario.ensemble.network.block(name, paused.name);
    paused.resume();
    await scenario.until('the holder is disconnected', () => !holder.isConnected);
    equal(isAnswered, false);
    holder.die();
    for (const { name } of scenario.ensemble.members)
      scenario.ensemble.network.unblock(name, paused.name);
    await scenario.world.run(15_000);
  }
});
