import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { diskError } from '../disk.ts';
import type { ClientOperation } from './client-operation.ts';
import type { EnsembleOptions } from './ensemble.ts';
import { Scenario } from './scenario.ts';
import type { SimMember } from './sim-member.ts';

/** `syncLimit` with these ticks. */
const LIMIT_MS = 10_000;

function start(options: Partial<EnsembleOptions> = {}): Promise<Scenario> {
  return Scenario.start({ tickTimeMs: 2000, ...options });
}

function create(path: string): ClientOperation {
  return { kind: 'create', path, data: '', mode: CreateMode.PERSISTENT };
}

function problemOf(member: SimMember, check: 'disk' | 'quorum' = 'disk'): string | null {
  return member.ops!.http.readiness().find(({ name }) => name === check)!.problem;
}

function epochOf(member: SimMember): number {
  return member.peer!.member!.epochs.accepted;
}

async function untilReplaced(scenario: Scenario, leader: SimMember): Promise<void> {
  const others = scenario.ensemble.members.filter((it) => it !== leader);
  await scenario.until('another one leads', () => others.some(scenario.leads));
  const client = await scenario.client([scenario.leader]);
  equal((await scenario.ask(client, create(`/at-${scenario.world.nowMs}`))).err, ErrorCode.OK);
}

async function heal(scenario: Scenario): Promise<void> {
  const { ensemble, serves } = scenario;
  for (const member of ensemble.members) member.isDiskHung = false;
  await scenario.until('all are ready', () =>
    ensemble.members.every((it) => serves(it) && it.peer!.progress.problem === null),
  );
}

const ENSEMBLES: Record<string, Partial<EnsembleOptions>> = {
  'three voters': {},
  'five voters': { voterCount: 5 },
  'a witness': { settings: { witness: 3 } },
};

for (const [name, options] of Object.entries(ENSEMBLES)) {
  for (const load of ['idle', 'a write']) {
    test(`each leader whose disk hangs hands over, and returns: ${name}, ${load}`, async () => {
      const scenario = await start(options);
      for (let round = 0; round < 3; round++) {
        const { leader } = scenario;
        const client = await scenario.client([scenario.followers[0]!], 30_000);
        const epoch = epochOf(leader);
        leader.isDiskHung = true;
        if (load !== 'idle') await scenario.ask(client, create(`/${round}`));
        await untilReplaced(scenario, leader);
        match(problemOf(leader)!, /pending for 1\d s/);
        await heal(scenario);
        equal(epochOf(leader), epoch + 1);
      }
    });
  }
}

test('an election follows if no follower accepts the hand-over', async () => {
  const scenario = await start();
  const { leader, followers } = scenario;
  for (const { peer } of followers) peer!.announceStop();
  leader.isDiskHung = true;
  await untilReplaced(scenario, leader);
  await heal(scenario);
});

test('the next leader is not a follower whose disk hangs, too', async () => {
  for (let index = 0; index < 4; index++) {
    const scenario = await start({ voterCount: 5 });
    const { leader, followers } = scenario;
    leader.isDiskHung = followers[index]!.isDiskHung = true;
    await untilReplaced(scenario, leader);
    equal(epochOf(scenario.leader), epochOf(leader) + 1);
  }
});

test('a leader that the quorum needs stays, and hands over when a voter returns', async () => {
  const scenario = await start({ settings: { commitLogCount: 500 } });
  const { leader } = scenario;
  const [stopped, other] = scenario.followers as [SimMember, SimMember];
  const client = await scenario.client([other], 40_000);
  stopped.stop('kill');
  // More than the leader keeps in memory, so that it would search its log.
  for (let i = 0; i < 520; i++) await scenario.ask(client, create(`/${i}`));
  leader.isDiskHung = true;
  client.send(create('/stuck'), () => {});
  await scenario.world.run(2 * LIMIT_MS);
  equal(scenario.leader, leader);
  match(problemOf(other, 'quorum')!, /for a commit/);
  equal(problemOf(other), null);
  stopped.start();
  await untilReplaced(scenario, leader);
  await heal(scenario);
});

for (const load of ['idle', 'a write']) {
  test(`the leader stays if all disks hang: ${load}`, async () => {
    const scenario = await start();
    const { leader, ensemble } = scenario;
    const client = await scenario.client([leader], 40_000);
    const epoch = epochOf(leader);
    for (const member of ensemble.members) member.isDiskHung = true;
    if (load !== 'idle') client.send(create('/stuck'), () => {});
    await scenario.world.run(6 * LIMIT_MS);
    for (const member of ensemble.members) match(problemOf(member)!, /pending/);
    await heal(scenario);
    await scenario.world.run(2 * LIMIT_MS);
    deepEqual([scenario.leader.sid, epochOf(leader)], [leader.sid, epoch]);
  });
}

test('the leader stays if all disks are slow', async () => {
  const scenario = await start();
  const { leader, ensemble } = scenario;
  const epoch = epochOf(leader);
  const client = await scenario.client([leader], 40_000);
  for (const member of ensemble.members) member.diskMs = [0.8 * LIMIT_MS, 1.4 * LIMIT_MS];
  client.send(create('/slow'), () => {});
  await scenario.world.run(30 * LIMIT_MS);
  deepEqual([scenario.leader.sid, epochOf(leader)], [leader.sid, epoch]);
});

for (const [hungMs, limitMs] of [
  [LIMIT_MS, 3000],
  [0, LIMIT_MS + 4000],
] as const) {
  test(`the best candidate loses if its disk has hung for ${hungMs} ms`, async () => {
    const scenario = await start({ voterCount: 5 });
    const { leader, world } = scenario;
    scenario.followers.at(-1)!.isDiskHung = true;
    await world.run(hungMs);
    const startMs = world.nowMs;
    leader.stop('kill');
    await untilReplaced(scenario, leader);
    ok(world.nowMs - startMs < limitMs, `${world.nowMs - startMs} ms`);
  });
}

test('an idle follower, witness and observer report their disks, and the leader stays', async () => {
  const scenario = await start({ observerCount: 1, settings: { witness: 3 } });
  const { leader, followers } = scenario;
  const epoch = epochOf(leader);
  equal(followers.length, 3);
  for (const member of followers) {
    member.isDiskHung = true;
    await scenario.until('it says so', () => problemOf(member) !== null);
    await heal(scenario);
  }
  equal(epochOf(leader), epoch);
});

test('however long a leader has waited, a stalled follower is no successor', async () => {
  const scenario = await start();
  const { leader, world } = scenario;
  const [first, second] = scenario.followers as [SimMember, SimMember];
  const { role } = leader.peer!.member!;
  leader.isDiskHung = first.isDiskHung = true;
  await world.run(30 * LIMIT_MS);
  second.isDiskHung = true;
  await world.run(2 * LIMIT_MS);
  first.isDiskHung = false;
  await world.run(4 * LIMIT_MS);
  ok(leader.peer!.member!.role === role);
});

test('a follower on a failing volume is no successor until that is repaired', async () => {
  const scenario = await start();
  const { leader, world } = scenario;
  const follower = scenario.followers[0]!;
  follower.disk.probe = () => Promise.reject(diskError('EIO', 'utime'));
  leader.isDiskHung = true;
  await world.run(4 * LIMIT_MS);
  match(problemOf(follower)!, /EIO/);
  ok(scenario.leads(leader));
  follower.disk.probe = async () => {};
  await untilReplaced(scenario, leader);
});

test('a member votes although one of its two slow probes is always pending', async () => {
  const scenario = await start({ settings: { dataLogDir: '/logs' } });
  const { leader, world } = scenario;
  let count = 0;
  scenario.followers[0]!.disk.probe = () =>
    new Promise((resolve) => world.clock.setTimer(count++ === 0 ? 0 : 0.9 * LIMIT_MS, resolve));
  await world.run(2 * LIMIT_MS);
  leader.stop('kill');
  await untilReplaced(scenario, leader);
});

test('a witness reports its full disk', async () => {
  const scenario = await start({ settings: { witness: 3 } });
  const witness = scenario.followers.find(({ sid }) => sid === 3)!;
  const client = await scenario.client([scenario.leader]);
  await scenario.until('its disk is idle', () => witness.disk.pendingCount === 0);
  witness.disk.failAt(witness.disk.steps, diskError('ENOSPC', 'write'));
  // A witness writes only while the quorum needs it.
  scenario.followers.find((it) => it !== witness)!.isDiskHung = true;
  client.send(create('/full'), () => {});
  await scenario.until('it says so', () => /for space/.test(problemOf(witness) ?? ''));
  await heal(scenario);
});
