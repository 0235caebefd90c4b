import { deepEqual, equal, fail, notEqual, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ClientOperation } from './client-operation.ts';
import { Scenario } from './scenario.ts';
import type { SimMember } from './sim-member.ts';

/**
 * Tests of ensembles in fixed scenarios: basic guarantees, and bugs that the simulation has found.
 */

function create(path: string, data = ''): ClientOperation {
  return { kind: 'create', path, data, mode: CreateMode.PERSISTENT };
}

function exists(path: string): ClientOperation {
  return { kind: 'exists', path, watch: false };
}

/** Interrupts or restores all connections between a server and the others. */
function cut(scenario: Scenario, member: SimMember, how: 'block' | 'unblock'): void {
  const { network, members } = scenario.ensemble;
  for (const other of members) {
    if (other === member) continue;
    network[how](member.name, other.name);
    network[how](other.name, member.name);
  }
}

test('a leader dies: the others elect one, and the client goes on with its session', async () => {
  const scenario = await Scenario.start();
  const client = await scenario.client(scenario.ensemble.members);
  equal((await scenario.ask(client, create('/a'))).err, ErrorCode.OK);
  const { sessionId } = client;
  const { leader } = scenario;
  leader.stop('crash');
  await scenario.until('another leader', () =>
    scenario.ensemble.members.some((member) => member !== leader && scenario.leads(member)),
  );
  equal((await scenario.ask(client, create('/b'))).err, ErrorCode.OK);
  deepEqual(client.sessionId, sessionId);
  leader.start();
  await scenario.until('all serve', () => scenario.ensemble.members.every(scenario.serves));
  const there = await scenario.client([leader]);
  await scenario.ask(there, { kind: 'sync', path: '/' });
  equal((await scenario.ask(there, exists('/b'))).err, ErrorCode.OK);
});

test('what a leader could not bring to a quorum is there when it leads again', async () => {
  const scenario = await Scenario.start();
  const { leader } = scenario;
  const client = await scenario.client([leader]);
  await scenario.ask(client, create('/a'));
  cut(scenario, leader, 'block');
  client.send(create('/b'));
  await scenario.until('it has lost its quorum', () => !scenario.serves(leader));
  cut(scenario, leader, 'unblock');
  // The others have not established a leader, because the history of this server is the longest.
  await scenario.until('all serve in a later epoch', () =>
    scenario.ensemble.members.every(
      (it) => scenario.serves(it) && it.peer!.member!.epochs.current > 1,
    ),
  );
  const last = scenario.checkers.proposals.committed.at(-1);
  for (const { peer } of scenario.ensemble.members) {
    deepEqual(peer?.replica.database.lastTxnZxid, last?.zxid);
  }
});

test('a server that stops between an election and the first txn of the epoch starts again', async () => {
  const scenario = await Scenario.start();
  const client = await scenario.client([scenario.leader]);
  await scenario.ask(client, create('/a'));
  client.die();
  await scenario.until('its session is over', () => scenario.checkers.tree.sessions.size === 0);
  const { leader } = scenario;
  leader.stop('kill');
  await scenario.until('it is not the leader any more', () => !scenario.leads(leader));
  await scenario.until('there is a follower', () => scenario.followers.length === 1);
  const [follower] = scenario.followers;
  follower?.shutDown();
  await scenario.until('it has stopped', () => follower?.isUp === false);
  scenario.ensemble.start();
  await scenario.until('all serve', () => scenario.ensemble.members.every(scenario.serves));
});

test('after a restart of all members, nobody who has the log gets a snapshot', async () => {
  // Members that start later connect to an established leader.
  const scenario = await Scenario.start({ voterCount: 5, observerCount: 1 });
  const { members } = scenario.ensemble;
  const client = await scenario.client([scenario.leader]);
  const data = 'x'.repeat(100_000);
  for (let i = 0; i < 50; i++) await scenario.ask(client, create(`/large-${i}`, data));
  const [behind] = scenario.followers;
  const late = scenario.followers.slice(1, 2);
  ok(behind !== undefined);
  behind.stop('kill');
  for (let i = 0; i < 5; i++) await scenario.ask(client, create(`/missed-${i}`));
  for (const member of members) member.stop('crash');
  const [observer] = members.slice(-1);
  const later = new Set([behind, ...late, observer]);
  for (const member of members) if (!later.has(member)) member.start();
  await scenario.until('three serve', () => members.filter(scenario.serves).length === 3);
  for (const member of later) member?.start();
  await scenario.until('all serve', () => members.every(scenario.serves));
  const { metrics } = scenario.leader.peer ?? fail();
  deepEqual([metrics.snap_count.value, metrics.diff_count.value], [0, 5]);
  const there = await scenario.client([behind]);
  equal((await scenario.ask(there, exists('/missed-4'))).err, ErrorCode.OK);
});

test('a server whose disk is full takes part again when there is room', async () => {
  const scenario = await Scenario.start();
  const [full] = scenario.followers;
  ok(full !== undefined);
  // A pending write can still remove a temporary file, which must not make room.
  full.disk.alienBytes = Number.POSITIVE_INFINITY;
  scenario.leader.stop('kill');
  await scenario.world.run(5000);
  ok(full.isUp, 'it waits');
  equal(scenario.serves(full), false);
  full.disk.alienBytes = 0;
  await scenario.until('it serves', () => scenario.serves(full));
});

test('a leader whose log waits for a full disk hands over before its memory is used up', async () => {
  const scenario = await Scenario.start();
  const { leader } = scenario;
  const client = await scenario.client(scenario.ensemble.members);
  const data = 'x'.repeat(1_000_000);
  await scenario.ask(client, create('/large', data));
  leader.disk.alienBytes = leader.disk.freeBytes;
  let count = 0;
  // The followers alone are a quorum, so writes that need no more space continue.
  for (; count < 400 && scenario.leads(leader); count += 1) {
    let isAnswered = false;
    client.send({ kind: 'setData', path: '/large', data, version: -1 }, () => {
      isAnswered = true;
    });
    await scenario.until('an answer, or no leader', () => isAnswered || !scenario.leads(leader));
  }
  // The leader stops proposing when 32 MiB wait for its log.
  ok(count > 30 && count < 40, `${count}`);
  await scenario.until('another leads', () =>
    scenario.ensemble.members.some((member) => member !== leader && scenario.leads(member)),
  );
  leader.disk.alienBytes = 0;
  await scenario.until('all serve', () => scenario.ensemble.members.every(scenario.serves));
});

test('an observer that writes no logs writes nothing on a full disk either, and starts again', async () => {
  const settings = { syncEnabled: false };
  const scenario = await Scenario.start({ observerCount: 1, settings });
  const observer = scenario.ensemble.member(4);
  const client = await scenario.client([observer]);
  await scenario.ask(client, create('/a'));
  observer.disk.alienBytes = observer.disk.freeBytes;
  await scenario.world.run(60_000);
  observer.stop('kill');
  observer.disk.alienBytes = 0;
  observer.start();
  await scenario.until('it serves', () => scenario.serves(observer));
  equal((await scenario.ask(client, exists('/a'))).err, ErrorCode.OK);
});

test('syncs and then a write, sent together, are answered in this order by every server', async () => {
  const scenario = await Scenario.start();
  for (const member of scenario.ensemble.members) {
    const client = await scenario.client([member]);
    const answered: string[] = [];
    // The second sync waits for a round of PINGs that starts after the first one.
    client.send({ kind: 'sync', path: '/' }, () => answered.push('sync'));
    client.send({ kind: 'sync', path: '/' }, () => answered.push('sync'));
    client.send(create(`/${member.name}`), () => answered.push('create'));
    client.send(exists(`/${member.name}`), () => answered.push('exists'));
    await scenario.until('all answers', () => answered.length === 4);
    deepEqual(answered, ['sync', 'sync', 'create', 'exists']);
  }
});

test('a learner gets one snapshot after the other', async () => {
  const scenario = await Scenario.start({ settings: { forceSnapshotSync: true } });
  const [learner] = scenario.followers;
  ok(learner !== undefined);
  for (let i = 0; i < 2; i++) {
    scenario.ensemble.network.reset(learner.name, scenario.leader.name);
    await scenario.until('it has lost its leader', () => !scenario.serves(learner));
    await scenario.until('it serves', () => scenario.serves(learner));
  }
});

test('the history of a leader waits for room on a full disk', async () => {
  const scenario = await Scenario.start({ settings: { forceSnapshotSync: true } });
  const [late] = scenario.followers;
  ok(late !== undefined);
  const client = await scenario.client([scenario.leader]);
  late.stop('kill');
  await scenario.ask(client, create('/a'));
  late.start();
  // The server first completes the writes of its recovery. Only then does the disk become full.
  await scenario.until('it has recovered', () => late.peer !== null);
  late.disk.alienBytes = late.disk.freeBytes;
  await scenario.world.run(3000);
  ok(late.isUp, 'it waits');
  late.disk.alienBytes = 0;
  await scenario.until('it serves', () => scenario.serves(late));
  notEqual(scenario.checkers.probeOf(late)?.service, null);
});

test('a server that stands aside leads again if no other one has its history', async () => {
  const scenario = await Scenario.start();
  const { leader } = scenario;
  const [behind, other] = scenario.followers as [SimMember, SimMember];
  behind.stop('kill');
  equal((await scenario.ask(await scenario.client([leader]), create('/a'))).err, ErrorCode.OK);
  // This is what a stall of its disk leaves behind.
  leader.peer?.member?.cannotLead();
  other.stop('kill');
  await scenario.until('no leader', () => !scenario.leads(leader));
  behind.start();
  await scenario.until('both serve', () => [leader, behind].every(scenario.serves));
});
