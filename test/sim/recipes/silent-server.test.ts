/** Holders with default options keep their locks when any one of three servers fails. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { type Held, Lock } from '../../../client/recipes/index.ts';
import { HolderLease } from '../../../client/recipes/locks/holder-lease.ts';
import { Scenario } from '../ensemble/scenario.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { CLIENT_PORT } from '../ensemble/sim-process.ts';
import { ClientProcess } from './client-process.ts';

/** Those of Apache ZooKeeper's zoo_sample.cfg. */
const TIMINGS = { tickTimeMs: 2000, initLimitTicks: 10, syncLimitTicks: 5 };
const HOLDER_COUNT = Number(process.env['OKAPI_HOLDERS'] ?? 24);
const SESSION_MS = 10_000;

type Host = { readonly name: string };
type Fault = (scenario: Scenario, victim: SimMember, clients: readonly Host[]) => void;

function cut(ways: { sent?: true; received?: true; clients?: true }): Fault {
  return ({ ensemble }, victim, clients) => {
    for (const { name } of [...ensemble.members, ...(ways.clients ? clients : [])]) {
      if (name === victim.name) continue;
      if (ways.sent) ensemble.network.block(victim.name, name);
      if (ways.received) ensemble.network.block(name, victim.name);
    }
  };
}

/** A stall of the leader lets the others wait longer for it. */
const AFTER_STALL = 'is frozen, after the leader has stalled for a second';

const FAULTS: Readonly<Record<string, Fault>> = {
  'is frozen': (_, victim) => victim.pause(),
  [AFTER_STALL]: (_, victim) => victim.pause(),
  'is killed': (_, victim) => victim.stop('kill'),
  'is cut off': cut({ sent: true, received: true, clients: true }),
  'is cut off from the other servers': cut({ sent: true, received: true }),
  'cannot send to the other servers': cut({ sent: true }),
  'receives nothing from the other servers': cut({ received: true }),
};

function startProcess(
  { world, ensemble }: Scenario,
  index: number,
  options: object,
): ClientProcess {
  const servers = ensemble.members.map(({ name }) => `${name}:${CLIENT_PORT}`).join();
  const name = `10.0.${1 + (index >> 7)}.${1 + (index % 128)}`;
  const own = { name, clockRate: 1, client: { servers, ...options } };
  const started = new ClientProcess(own, world, ensemble.network);
  started.client.start();
  return started;
}

for (const role of ['leader', 'follower']) {
  for (const [what, fault] of Object.entries(FAULTS)) {
    test(`no lock is lost when a ${role} ${what}`, async () => {
      const scenario = await Scenario.start(TIMINGS);
      const { world } = scenario;
      const processes: ClientProcess[] = [];
      const helds = new Map<ClientProcess, Held>();
      const acquire = (it: ClientProcess): void => {
        const lock = new Lock(it.client, `/${it.name}`);
        void lock.acquire().then((held) => helds.set(it, held));
      };
      // The fault meets the holders in all phases of their renewals and pings.
      for (let index = 0; index < HOLDER_COUNT; index++) {
        processes.push(startProcess(scenario, index, { sessionTimeoutMs: SESSION_MS }));
        if (index % 2 === 0) acquire(processes[index]!);
        await world.run(Math.ceil(SESSION_MS / 2 / HOLDER_COUNT));
      }
      if (what === AFTER_STALL) {
        const { leader } = scenario;
        leader.pause();
        await world.run(1000);
        leader.resume();
      }
      await world.run(SESSION_MS / 3);
      const steady = [...helds.keys()];
      // A client that was idle has the shortest lease.
      for (const it of processes) if (!helds.has(it)) acquire(it);
      await scenario.until('all hold', () => helds.size === HOLDER_COUNT);

      fault(scenario, role === 'leader' ? scenario.leader : scenario.followers[0]!, processes);
      const losers = new Set<string>();
      for (let ms = 0; ms < SESSION_MS; ms += 50) {
        await world.run(50);
        for (const [it, held] of helds) {
          // `okapi lock` ends its command when an eighth is left.
          const isShort = HolderLease.of(it.client).remainingMs < SESSION_MS / 8;
          if (held.signal.aborted || (isShort && steady.includes(it))) losers.add(it.name);
        }
      }
      deepEqual([...losers], []);
    });
  }
}

test('a client leaves a read-only server as soon as another one has a quorum', async () => {
  const scenario = await Scenario.start({ settings: { 'readonlymode.enabled': true } });
  const { world, ensemble, checkers } = scenario;
  const [isolated, ...others] = ensemble.members;
  cut({ sent: true, received: true })(scenario, isolated!, []);
  for (const member of others) member.stop('kill');
  await world.run(5000);
  const reader = startProcess(scenario, 0, { readOnly: true });
  const { client } = reader;
  await scenario.until('it reads', () => client.state === 'connectedReadOnly');
  equal(await world.runUntil(() => client.state !== 'connectedReadOnly', 10_000), false);
  for (const member of others) member.start();
  await scenario.until('it can write', () => client.state === 'connected');
  equal(checkers.tree.sessions.size, 1);
  void client.close();
  await scenario.until('no timer is left', () => reader.timerCount === 0);
});
