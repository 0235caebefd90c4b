import { equal, notEqual, ok, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { PacketType } from '../../../protocol/packet-type.ts';
import { encodeEmptyPackets } from '../../../protocol/quorum-packet.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import type { ClientOperation } from './client-operation.ts';
import { Scenario } from './scenario.ts';
import type { SimMember } from './sim-member.ts';

/** Ensembles of two servers with data, 1 and 2, and a witness, 3. */

const WITNESS = 3;
const OPTIONS = { settings: { witness: WITNESS } };

function create(path: string): ClientOperation {
  return { kind: 'create', path, data: '', mode: CreateMode.PERSISTENT };
}

function exists(path: string): ClientOperation {
  return { kind: 'exists', path, watch: false };
}

/** Returns the leader, and the other server with data. */
function pairOf(scenario: Scenario): [leader: SimMember, follower: SimMember] {
  const { leader } = scenario;
  return [leader, scenario.ensemble.member(3 - leader.sid)];
}

test('each server with data can fail: the other one and the witness go on', async () => {
  const scenario = await Scenario.start(OPTIONS);
  const client = await scenario.client(scenario.ensemble.members);
  for (let round = 0; round < 4; round++) {
    const [leader, follower] = pairOf(scenario);
    const [lost, left] = round % 2 === 0 ? [leader, follower] : [follower, leader];
    equal((await scenario.ask(client, create(`/before-${round}`))).err, ErrorCode.OK);
    lost.stop('crash');
    await scenario.until('the other one leads', () => scenario.leads(left));
    equal((await scenario.ask(client, create(`/without-${round}`))).err, ErrorCode.OK);
    equal((await scenario.ask(client, exists(`/before-${round}`))).err, ErrorCode.OK);
    lost.start();
    await scenario.until('it serves', () => scenario.serves(lost));
  }
  equal(scenario.ensemble.member(WITNESS).peer?.mode, 'witness');
});

test('a witness takes the place of a server that stands still, and supports no server without its writes', async () => {
  const scenario = await Scenario.start({ ...OPTIONS, tickTimeMs: 2000 });
  const [leader, follower] = pairOf(scenario);
  const client = await scenario.client([leader]);
  await scenario.ask(client, create('/a'));
  const position = scenario.ensemble.member(WITNESS).peer?.position;
  equal(position?.hasAcknowledged, false, 'it is not needed while both have the data');
  follower.pause();
  const startMs = scenario.world.nowMs;
  equal((await scenario.ask(client, create('/b'))).err, ErrorCode.OK);
  const tookMs = scenario.world.nowMs - startMs;
  ok(tookMs < 500, `${tookMs} ms`);
  leader.stop('crash');
  // If it only went on, it could still read the proposal from its socket.
  follower.stop('kill');
  follower.start();
  await scenario.world.run(20_000);
  equal(scenario.serves(follower), false);
  leader.start();
  await scenario.until('all serve', () => scenario.ensemble.members.every(scenario.serves));
  equal((await scenario.ask(client, exists('/b'))).err, ErrorCode.OK);
});

test('a witness that has rejected one server elects the other, which starts in an earlier round', async () => {
  const scenario = await Scenario.start(OPTIONS);
  const [complete, behind] = pairOf(scenario);
  const { network } = scenario.ensemble;
  const setLinks = (how: 'block' | 'unblock'): void => {
    for (const { name } of [complete, scenario.ensemble.member(WITNESS)]) {
      network[how](behind.name, name);
      network[how](name, behind.name);
    }
  };
  setLinks('block');
  await scenario.world.run(10_000);
  await scenario.ask(await scenario.client([complete]), create('/a'));
  complete.stop('kill');
  setLinks('unblock');
  await scenario.world.run(20_000);
  behind.stop('kill');
  complete.start();
  await scenario.until('it leads', () => scenario.leads(complete));
});

/** Cuts the power of the witness and of the only server with data, which is writing to its disk. */
async function cutPower(sabotage: (leader: QuorumPeer) => void): Promise<void> {
  const scenario = await Scenario.start(OPTIONS);
  const [leader, follower] = pairOf(scenario);
  sabotage(leader.peer!);
  const client = await scenario.client([leader]);
  await scenario.ask(client, create('/a'));
  follower.stop('crash');
  await scenario.ask(client, create('/b'));
  leader.diskMs = [1000, 1000];
  // The disk writes the first one, and the second one waits for it.
  for (const path of ['/c', '/d']) {
    client.send(create(path));
    await scenario.world.run(100);
  }
  const left = [leader, scenario.ensemble.member(WITNESS)];
  for (const member of left) member.stop('crash');
  leader.diskMs = [0, 2];
  for (const member of left) member.start();
  await scenario.until('both serve', () => left.every(scenario.serves));
  equal((await scenario.ask(client, exists('/b'))).err, ErrorCode.OK);
}

test('a power failure leaves no witness with writes that no server has', async () => {
  await cutPower(() => {});
  const askAtOnce = ({ member }: QuorumPeer): void => {
    const { role } = member!;
    if (role === null || !('leader' in role)) return;
    const { leader } = role;
    const propose = leader.propose.bind(leader);
    leader.propose = (proposal, recordChange) => {
      const isProposed = propose(proposal, recordChange);
      for (const learner of leader.learners) {
        const question = encodeEmptyPackets(PacketType.PROPOSAL, [proposal.zxid]);
        if (learner.isWitness) learner.propose(question, proposal.zxid);
      }
      return isProposed;
    };
  };
  await rejects(cutPower(askAtOnce), /both serve: not within/, 'the scenario finds this bug');
});

test('a server with data becomes a witness of all that it has', async () => {
  const scenario = await Scenario.start({ hasFiles: true });
  const { ensemble } = scenario;
  const client = await scenario.client(ensemble.members);
  await scenario.ask(client, create('/a'));
  const member = ensemble.member(WITNESS);
  member.stop('kill');
  scenario.checkers.directories.forget(member);
  member.configure(`${ensemble.configOf(ensemble.initialMembers.split('\n'))}witness=${WITNESS}\n`);
  member.start();
  await scenario.until('it votes', () => member.peer?.mode === 'witness');
  equal(member.peer?.position?.hasAcknowledged, true);
  equal(member.peer?.replica.hasZnodes, false);
  const kept = member.disk.paths.filter((path) => /replaced-.*\/log\./.test(path));
  notEqual(kept.length, 0);
  // It starts again without data.
  member.stop('crash');
  member.start();
  await scenario.until('it votes again', () => member.peer?.mode === 'witness');
  scenario.leader.stop('crash');
  await scenario.until('the other server leads', () =>
    ensemble.members.some(({ isUp, peer }) => isUp && peer?.mode === 'leader'),
  );
  // The client is connected to that server, and waits there.
  equal((await scenario.ask(client, exists('/a'))).err, ErrorCode.OK);
});
