/** The checkers of `Cluster` judge each step, so a scenario that settles has lost nothing. */
import { deepEqual, doesNotMatch, equal, match, ok, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../election/membership/server-id.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { converge } from './checkers/convergence.ts';
import { SPLIT_BRAIN_MS } from './checkers/rollbacks.ts';
import { Cluster, GRACE_MS } from './cluster.ts';
import { beginRestored, beginStandalone, beginStatic, foreignVolumes } from './origins.ts';
import {
  bootstrapped,
  hideLastWrites,
  LONG_MS,
  nextChange,
  splitBrain,
  takeDown,
} from './steps.ts';
import { Writer } from './writer.ts';

function waitsFor({ ensemble }: Cluster, sid: number): string {
  return ensemble.member(sid).peer?.member?.joining.waitsFor ?? '';
}

/** Asserts that no leader is elected, and that a server gives this reason. */
async function mustWait(cluster: Cluster, sid: number, reason: RegExp): Promise<void> {
  await cluster.world.run(LONG_MS);
  equal(cluster.leader?.name, undefined);
  match(waitsFor(cluster, sid), reason);
}

test('writes go on through 1, 3, 5, 1, 9, 2 and 3 servers, on reused volumes', async () => {
  const cluster = await bootstrapped(1, { pods: { hidesNames: true } });
  cluster.forbidPauses();
  for (const size of [3, 5, 1, 9, 2, 3]) await cluster.resize(size);
  equal(cluster.world.counts['killed after the grace period'], undefined);
});

for (const [from, to] of [
  [1, 5],
  [5, 1],
] as const) {
  test(`writes go on if a change from ${from} to ${to} is reversed halfway`, async () => {
    const cluster = await bootstrapped(from);
    cluster.forbidPauses();
    cluster.set.scale(to);
    await cluster.until('three voters', () => cluster.voters.ids.length === 3);
    await cluster.resize(from);
  });
}

for (const [from, to] of [
  [1, 2],
  [2, 1],
  [3, 5],
  [5, 3],
] as const) {
  test(`a change from ${from} to ${to} survives a power cut of its leader`, async () => {
    for (const delayMs of [0, 5, 10, 20]) {
      const cluster = await bootstrapped(from);
      cluster.set.scale(to);
      const leader = await nextChange(cluster);
      await cluster.world.run(delayMs);
      leader.stop('crash');
      await cluster.settle();
    }
  });
}

test('voters ask no questions while they synchronize with a new leader', async (t) => {
  const cluster = await bootstrapped(5);
  await cluster.world.run(1000);
  const before = cluster.leader!;
  const probes = cluster.set.present.map((it) =>
    t.mock.method(it.peer!.member!.joining, 'onProbe'),
  );
  void before.peer!.member!.handOvers.request(null);
  await cluster.until('another leader', () => (cluster.leader ?? before) !== before);
  deepEqual(
    probes.map((it) => it.mock.callCount()),
    [0, 0, 0, 0, 0],
  );
});

test('a surplus leader hands over to a server with room, or else to any', async () => {
  for (const lowSids of [
    [1, 2],
    [2, 3],
    [1, 2, 3],
  ]) {
    const cluster = await bootstrapped(5);
    const { ensemble, world } = cluster;
    void cluster.leader!.peer!.member!.handOvers.request(ensemble.member(5).sid);
    await cluster.until('server 5 as the leader', () => cluster.leader?.sid === 5);
    for (const { disk } of lowSids.map((sid) => ensemble.member(sid))) {
      disk.alienBytes = disk.freeBytes - (50 << 20);
    }
    await world.run(3000);
    cluster.set.scale(3);
    await cluster.until('another leader', () => (cluster.leader?.sid ?? 5) !== 5);
    equal(lowSids.includes(cluster.leader!.sid), lowSids.length === 3);
    await cluster.until('three servers', () => cluster.set.present.length === 3);
    equal(world.counts['killed after the grace period'], undefined);
  }
});

test('size 0 stops all servers, and removes none', async () => {
  const cluster = await bootstrapped(3);
  cluster.set.scale(0);
  await cluster.until('no pods', () => cluster.set.present.length === 0);
  await cluster.resize(3);
  equal(cluster.world.counts['voters removed'], undefined);
  equal(cluster.world.counts['killed after the grace period'], undefined);
});

test('an ensemble restarts while no server can read the size', async () => {
  const cluster = await bootstrapped(3);
  for (const member of cluster.set.present) {
    cluster.reads.troubles.set(member, 'failing reads');
    member.stop('crash');
  }
  await cluster.until('three ready servers', () => cluster.set.isRolledOut);
  await cluster.write();
  match(waitsFor(cluster, 1), /size is unknown/);
});

test('a voter that is down keeps its vote, and a server that never starts gets none', async () => {
  const cluster = await bootstrapped(3);
  takeDown(cluster, 2, 4);
  cluster.set.scale(5);
  await cluster.world.run(LONG_MS);
  await cluster.write();
  deepEqual(cluster.voters.ids, [1, 2, 3, 5]);
  match(waitsFor(cluster, cluster.leader!.sid), /no reply from servers? (2, )?4/);
});

test('if a surplus majority is killed before its removal, the rest asks for it', async () => {
  const cluster = await bootstrapped(3, { pods: { graceMs: 0 } });
  cluster.set.scale(1);
  await mustWait(cluster, 1, /raise the size to 3/);
  await converge(cluster);
});

test('a new voter that has missed the commit of its vote leads if the only other loses its volume', async () => {
  const cluster = await bootstrapped(1);
  cluster.set.scale(2);
  await cluster.until('the commit', () => cluster.voters.ids.length === 2);
  takeDown(cluster, 2);
  cluster.loseVolume(cluster.ensemble.member(1));
  cluster.set.pending.delete(2);
  await cluster.settle();
});

for (const [knows, next, lateMs] of [
  ['lacks', 'second', 0],
  ['lacks', 'second', 4000],
  ['knows', 'third', 0],
] as const) {
  test(`if the leader of two loses its volume while it adds a third, and the second ${knows} the change, the ${next} leads${lateMs ? ', also if the vote for it is late' : ''}`, async () => {
    const cluster = await bootstrapped(2);
    const { set, ensemble, world, checkers } = cluster;
    const { network } = ensemble;
    const leader = cluster.leader!;
    const [second, third] = [ensemble.member(3 - leader.sid), ensemble.member(3)];
    let change: Zxid | null = null;
    const has = ({ peer }: SimMember): boolean =>
      change !== null && compareInt64(peer!.replica.lastZxid, change) >= 0;
    checkers.proposals.listen((_sid, { type, header }) => {
      if (type !== OpCode.reconfig || change !== null) return;
      change = header.zxid;
      network.block(second.name, leader.name);
      if (knows === 'lacks') network.block(leader.name, second.name);
    });
    set.scale(3);
    await cluster.until('the change', () => has(knows === 'lacks' ? third : second));
    network.block(leader.name, second.name);
    // The session of another client is a write that only the third receives.
    const servers = () => [leader.name];
    new Writer({
      world,
      network,
      observer: checkers,
      address: '10.0.1.2',
      prefix: '/b-',
      servers,
    }).start();
    await world.run(200);
    ok(compareInt64(third.peer!.replica.lastZxid, second.peer!.replica.lastZxid) > 0);
    cluster.loseVolume(leader);
    await cluster.until('an election', () => second.peer!.member!.role === null);
    network.unblock(second.name, leader.name);
    network.unblock(leader.name, second.name);
    if (lateMs > 0) {
      // Meanwhile, the third fails to follow the second, and becomes a candidate itself.
      await cluster.until('a vote', () => leader.peer?.member?.joining.limits != null);
      network.block(leader.name, second.name);
      await world.run(lateMs);
      network.unblock(leader.name, second.name);
    }
    await cluster.until('a leader', () => cluster.leader !== undefined);
    equal(cluster.leader!.sid, { second, third }[next].sid);
    await cluster.settle();
  });
}

test('an empty server and one that is behind wait for the last writes', async () => {
  const cluster = await bootstrapped(3);
  await hideLastWrites(cluster);
  await mustWait(cluster, 1, /no reply from server 3/);
  cluster.set.pending.clear();
  await cluster.settle();
});

for (const kept of [1, 3]) {
  test(`the volume of server ${kept} alone restores an ensemble of five`, async () => {
    const cluster = await bootstrapped(5);
    const last = () => cluster.checkers.proposals.committed.at(-1)!.zxid;
    await cluster.until('five copies', () => cluster.ledger.holdersOf(last()).length === 5);
    for (const member of cluster.set.present) if (member.sid !== kept) cluster.loseVolume(member);
    await cluster.settle();
  });
}

test('a server on the volume of another ensemble stays out', async () => {
  const cluster = await bootstrapped(3);
  const [volume] = await foreignVolumes({ seed: 2, size: 3, isStatic: false });
  cluster.loseVolume(cluster.ensemble.member(1), volume);
  await cluster.world.run(LONG_MS);
  await cluster.write();
  match(waitsFor(cluster, 1), /another ensemble/);
  await converge(cluster);
});

test('a voter names the foreign volume that leaves it without a quorum', async () => {
  const cluster = await bootstrapped(2);
  const [, volume] = await foreignVolumes({ seed: 2, size: 3, isStatic: false });
  cluster.loseVolume(cluster.ensemble.member(2), volume);
  await mustWait(cluster, 1, /another ensemble than server 2/);
  await converge(cluster);
});

test('a voter does not wait for foreign servers without a leader that the size excludes', async () => {
  const cluster = await bootstrapped(1);
  const { set, world, ensemble } = cluster;
  const volumes = await foreignVolumes({ seed: 2, size: 3, isStatic: false });
  for (const sid of [2, 3]) cluster.loseVolume(ensemble.member(sid), volumes[sid - 1]);
  takeDown(cluster, 2, 3);
  set.scale(3);
  set.destroy(ensemble.member(1));
  set.pending.clear();
  await mustWait(cluster, 1, /another ensemble/);
  set.scale(1);
  ok(await world.runUntil(() => cluster.leader?.sid === 1, 5000));
});

test('an empty server bootstraps nothing when those that it has seen with data stop', async () => {
  const cluster = await bootstrapped(3, { pods: { graceMs: 0 } });
  takeDown(cluster, 3);
  cluster.loseVolume(cluster.ensemble.member(1));
  await mustWait(cluster, 1, /no reply from server 3/);
  cluster.set.scale(1);
  await mustWait(cluster, 1, /raise the size to 2/);
  await converge(cluster);
});

test('a server that is told to stop during a round still learns that it is surplus', async () => {
  const cluster = await bootstrapped(2);
  const { set, ensemble, world } = cluster;
  if (cluster.leader!.sid !== 2) void cluster.leader!.peer!.member!.handOvers.request(null);
  await cluster.until('server 2 as the leader', () => cluster.leader?.sid === 2);
  await cluster.write();
  cluster.forbidPauses();
  takeDown(cluster, 3);
  ensemble.network.block('zk2', 'zk3');
  set.scale(3);
  await cluster.until('a round', () => cluster.leader?.peer?.member?.declared?.size === 3);
  set.scale(1);
  await world.run(200);
  await cluster.resize(2);
  equal(world.counts['voters removed'], 1);
});

test('a volume from before the growth leads alone only until it meets the others', async () => {
  const cluster = await splitBrain();
  const first = cluster.ensemble.member(1);
  await cluster.write();
  await cluster.world.run(LONG_MS + SPLIT_BRAIN_MS);
  equal(first.peer?.mode, null);
  deepEqual(cluster.set.ready.map(({ sid }) => sid).sort(), [2, 3]);
  await cluster.write();
  await converge(cluster);
});

for (const killed of [2, 3]) {
  test(`a volume from before the growth yields to members that the size excludes, of which ${killed} ends first`, async () => {
    const cluster = await splitBrain();
    const { set, world, ensemble } = cluster;
    const first = ensemble.member(1);
    set.scale(1);
    await cluster.until('that it steps down', () => first.peer?.mode === null);
    const serves = (): boolean => first.peer?.mode !== null;
    equal(await world.runUntil(serves, 5000), false);
    set.destroy(ensemble.member(killed));
    equal(await world.runUntil(serves, 2 * GRACE_MS), false);
    match(waitsFor(cluster, 1), /members have changed since.*; raise the size to 3, stop this/);
    set.scale(3);
    cluster.loseVolume(first);
    await cluster.settle();
  });
}

test('a rolled-back volume that reaches the others from its start catches up', async () => {
  const cluster = await bootstrapped(1);
  const first = cluster.ensemble.member(1);
  const copy = first.copyVolume();
  await cluster.resize(3);
  cluster.rollBack(first, copy);
  await cluster.settle();
  equal(cluster.world.counts['split brains'], undefined);
});

test('voters that accept no new connections are removed before their grace period ends', async () => {
  const cluster = await bootstrapped(1, { pods: { hasSidecar: true } });
  await cluster.resize(3);
  cluster.forbidPauses();
  await cluster.resize(1);
  equal(cluster.world.counts['killed after the grace period'], undefined);
});

for (const leader of [1, 3]) {
  test(`voters that accept no new connections are removed although the size has returned, under leader ${leader}`, async () => {
    const cluster = await bootstrapped(1, { pods: { hasSidecar: true } });
    await cluster.resize(3);
    const { set, world, ensemble, voters } = cluster;
    if (leader !== 1) void cluster.leader!.peer!.member!.handOvers.request(toServerId(leader));
    await cluster.until('that leader', () => cluster.leader?.sid === leader);
    await cluster.write();
    cluster.forbidPauses();
    // Only the stopping servers read the lower size.
    const lowMs = world.nowMs;
    for (const member of [2, 3].map((sid) => ensemble.member(sid))) {
      cluster.reads.tell(member, 1, lowMs + 100);
      set.delete(member);
    }
    await cluster.until('their removal', () => voters.ids.length === 1);
    await cluster.settle();
    ok(world.nowMs - lowMs < LONG_MS);
  });
}

test('new pods join although their name lookups lag', async () => {
  const cluster = await bootstrapped(1);
  cluster.set.options = { ...cluster.set.options, lookupMs: 8000 };
  cluster.forbidPauses();
  await cluster.resize(3);
});

test('a member whose snapshot is newer than those of the others says why it stays out', async () => {
  const cluster = await bootstrapped(3);
  const { set, world, ensemble, writer } = cluster;
  const last = ensemble.member(3);
  const copies = [1, 2].map((sid) => ensemble.member(sid).copyVolume());
  await cluster.write();
  writer.client.die();
  await world.run(1000);
  set.pending.add(last.sid);
  set.delete(last);
  await cluster.until('a stop', () => !last.isUp);
  // The restored majority loses a write, which the model cannot follow.
  cluster.isModelled = false;
  for (const [at, copy] of copies.entries()) cluster.rollBack(ensemble.member(at + 1), copy);
  await cluster.until('two ready servers', () => set.ready.length === 2);
  set.pending.clear();
  await world.run(LONG_MS);
  const problems = last.ops!.http.readiness().map(({ problem }) => problem ?? '');
  match(problems.join('\n'), /lacks writes.*version-2/);
  doesNotMatch(problems.join('\n'), /there is no leader/);
  equal(set.ready.length, 2);
  cluster.loseVolume(last);
  await cluster.until('three ready servers', () => set.isRolledOut);
});

test('known limit: empty declared volumes found anew while the others are stopped', async () => {
  const cluster = await bootstrapped(3);
  await cluster.resize(1);
  cluster.loseVolume(cluster.ensemble.member(1));
  await rejects(cluster.settle(), /all declared volumes are lost/);
});

test('a bootstrap waits for each declared server, until the size excludes it', async () => {
  const cluster = new Cluster();
  takeDown(cluster, 3);
  cluster.set.scale(3);
  await mustWait(cluster, 1, /no reply from server 3/);
  await cluster.resize(2);
});

test('a bootstrapping server does not adopt a vote for the history of its previous volume', async () => {
  const cluster = new Cluster();
  const first = cluster.ensemble.member(1);
  cluster.set.scale(3);
  await cluster.until('an election', () => first.peer?.member?.state === 'electing');
  const { votesFor } = first.peer!.member!.joining.limits!;
  const history = { peerEpoch: { hi: 0, lo: 1 }, zxid: { hi: 1, lo: 9 } };
  const votes = cluster.set.declared.map(({ sid }) => votesFor?.({ ...history, leader: sid }));
  deepEqual(votes, [false, true, true]);
});

test('empty servers wait for a restore on the first one', async () => {
  const cluster = new Cluster();
  await beginRestored(cluster);
  takeDown(cluster, 1);
  cluster.set.scale(5);
  await mustWait(cluster, 2, /no reply from server 1/);
  cluster.set.pending.clear();
  await cluster.settle();
});

test('a standalone server is upgraded, and then grows to three', async () => {
  const cluster = new Cluster();
  await beginStandalone(cluster);
  await cluster.settle();
  await cluster.resize(3);
});

test('new servers found nothing beside a standalone server', async () => {
  const cluster = new Cluster();
  await beginStandalone(cluster);
  cluster.set.scale(3);
  await mustWait(cluster, 3, /no reply from server 1.*with declaredSize/);
  cluster.set.delete(cluster.ensemble.member(1));
  await cluster.settle();
});

for (const size of [3, 5]) {
  for (const how of ['one by one', 'at once']) {
    test(`three static servers are upgraded ${how}, with the size ${size}`, async () => {
      const cluster = new Cluster();
      await beginStatic(cluster, 3);
      if (how === 'at once') for (const member of cluster.set.present) cluster.set.delete(member);
      await cluster.resize(size);
    });
  }
}

test('an upgrade that also lowers the size asks for the stopped voter', async () => {
  const cluster = new Cluster();
  await beginStatic(cluster, 3);
  for (const member of cluster.set.present) cluster.set.delete(member);
  cluster.set.scale(2);
  await mustWait(cluster, 1, /raise the size to 3/);
  await converge(cluster);
});

test('a static server that is behind does not found an ensemble of one', async () => {
  const cluster = new Cluster();
  await beginStatic(cluster, 3);
  cluster.set.template = 3;
  // An orderly stop writes a checkpoint, which names the voters.
  cluster.set.pending.add(1);
  cluster.set.delete(cluster.ensemble.member(1));
  await cluster.until('a stop', () => !cluster.ensemble.member(1).isUp);
  await cluster.write();
  cluster.set.template = 'declared';
  cluster.set.scale(1);
  takeDown(cluster, 1, 2, 3);
  cluster.set.pending.clear();
  await mustWait(cluster, 1, /raise the size to 3/);
  await converge(cluster);
});
