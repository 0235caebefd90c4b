/**
 * Situations in which a follower has committed more than its leader, or must not. Each scenario
 * passes, and fails with a planted bug.
 */
import { equal, ok, rejects } from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ConnectedLearners } from '../../../election/zab/connected-learners.ts';
import { FollowerCommits } from '../../../election/zab/follower-commits.ts';
import { Leader } from '../../../election/zab/leader.ts';
import { PendingSyncs } from '../../../election/zab/pending-syncs.ts';
import { ReceivedHistory } from '../../../election/zab/received-history.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { INT64_MINUS_ONE, int64Key } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { PacketType } from '../../../protocol/packet-type.ts';
import { RequestPipeline } from '../../../server/clients/request/pipeline.ts';
import { Request } from '../../../server/clients/request/request.ts';
import { FENCE } from '../../../server/clients/request/session-fence.ts';
import { wrap } from '../checkers/wrap.ts';
import { mustReach } from '../runner.ts';
import type { ClientOperation } from './client-operation.ts';
import type { EnsembleOptions } from './ensemble.ts';
import { withoutWatermarks } from './mixed-releases.ts';
import { Scenario } from './scenario.ts';
import type { Answer, SimClient } from './sim-client.ts';
import type { SimMember } from './sim-member.ts';

type Plant = (t: TestContext) => void;

type PlantedBug = {
  readonly play: () => Promise<void>;
  readonly plant: Plant;
  /** The property that the bug violates. */
  readonly found: string;
};

const WRITE: ClientOperation = {
  kind: 'create',
  path: '/a',
  data: '',
  mode: CreateMode.PERSISTENT,
};
const SESSION_MS = 20_000;
/** Time in which a message arrives and is handled. It is far below the silence limit. */
const SETTLE_MS = 200;

const PLANTED: Readonly<Record<string, PlantedBug>> = {
  "a commit before the follower's fsync": {
    play: () => writeToOneDisk('leader'),
    plant: (t) =>
      t.after(
        wrap(ReceivedHistory.prototype, 'onPacket', (args, original) => {
          const [{ type, zxid }] = args;
          if (type === PacketType.DURABLE) {
            args[0] = { type: PacketType.COMMITTED, zxid, data: null, authinfo: null };
          }
          return original();
        }),
      ),
    found: 'CommittedIsDurable',
  },
  "a commit before the leader's fsync": {
    play: () => writeToOneDisk('follower'),
    plant: (t) =>
      t.after(
        wrap(Leader.prototype, 'propose', ([{ zxid, isBarrier }], original, leader) => {
          const isProposed = original();
          if (isBarrier === true) return isProposed;
          for (const it of leader.learners) if (it.state === 'active') it.release(zxid);
          return isProposed;
        }),
      ),
    found: 'CommittedIsDurable',
  },
  'a commit across a change of the members, by the old quorum': {
    play: () => changeMembers([4, 5]),
    plant: (t) => {
      ignoreBarriers(t);
      t.after(
        wrap(FollowerCommits.prototype, 'release', (_args, original) => {
          const undo = wrap(ConnectedLearners.prototype, 'isQuorum', () => true);
          original();
          undo();
        }),
      );
    },
    found: 'CommittedIsDurable',
  },
  'a commit of a change of the members, by both quorums': {
    play: () => changeMembers([]),
    plant: ignoreBarriers,
    found: 'BarriersWait',
  },
  'a commit of the creation of a session': {
    play: moveBetweenFollowers,
    plant: onlyBarrier(FENCE.type),
    found: 'BarriersWait',
  },
  'a commit of a fence': {
    play: moveBetweenFollowers,
    plant: onlyBarrier(OpCode.createSession),
    found: 'BarriersWait',
  },
  "a commit past the follower's pending sync": {
    play: writeAfterSync,
    plant: (t) => t.mock.method(PendingSyncs.prototype, 'proposedBefore', () => null),
    found: 'both are answered',
  },
  'a sync on the leader that overtakes an early commit': {
    play: syncOnLeader,
    plant: forgetReleased,
    found: 'SyncIsUpToDate',
  },
  'a leader that rejects the client of an early commit': {
    play: moveToLeader,
    plant: (t) =>
      t.mock.method(RequestPipeline.prototype, 'afterSync', (done: () => void) => done()),
    found: 'LeaderCatchesUp',
  },
  'a read on another follower that misses the change of a watch event': {
    play: moveAfterEvent,
    plant: (t) => t.mock.getter(Leader.prototype, 'isBehind', () => false),
    found: 'WatchesAreNotAhead',
  },
  'TRUNC of an early commit': {
    play: () => returnToLeader('reset', 'early commit kept'),
    plant: truncateProposals,
    found: 'Agreement',
  },
  'TRUNC of an early commit that a quorum of the others has': {
    play: () => returnToLeader('reset', 'early commit kept', { isOnAllDisks: true }),
    plant: truncateProposals,
    found: 'Agreement',
  },
  'TRUNC of an early commit after a restart': {
    play: () => returnToLeader('restart', 'early commit kept after a restart'),
    plant: truncateProposals,
    found: 'Agreement',
  },
  'TRUNC of an early commit after a downgrade': {
    play: () => returnToLeader('downgrade', 'follower waits for the leader'),
    plant: forgetReleased,
    found: 'Agreement',
  },
  'SNAP without an early commit': {
    play: () => returnToLeader('reset', 'follower waits for the leader', { forcesSnapshots: true }),
    plant: forgetReleased,
    found: 'Agreement',
  },
  'TRUNC of an early commit on an observer that comes from a follower': {
    play: moveObserverToLeader,
    plant: forgetReleased,
    found: 'Agreement',
  },
};

for (const [bug, { play, plant, found }] of Object.entries(PLANTED)) {
  test(`follower commit passes a scenario that finds: ${bug}`, async (t) => {
    await play();
    plant(t);
    await rejects(play(), { property: found });
  });
}

test('an early commit survives if the quorum needs the follower that waits for it', async () => {
  const stage = await start({ settings: { forceSnapshotSync: true } });
  const { scenario, leader, follower, third } = stage;
  const client = await commitEarly(stage);
  third.stop('crash');
  reconnect(stage, follower);
  await scenario.until('another epoch', () => scenario.checkers.proposals.lastEpoch > 1);
  mustReach(scenario.world.counts, ['follower waits for the leader']);
  await scenario.until('both serve', () => [leader, follower].every(scenario.serves));
  await mustExist(scenario, client);
});

test('a client keeps its session while it waits for a leader that is behind it', () =>
  moveToLeader(7000));

// -- bugs -----------------------------------------------------------------------------------------

function ignoreBarriers(t: TestContext): void {
  t.mock.method(FollowerCommits.prototype, 'stopAfter', () => {});
}

function onlyBarrier(type: number): Plant {
  return (t) =>
    t.mock.getter(Request.prototype, 'isBarrier', function (this: Request) {
      return this.type === type;
    });
}

/** The leader acts as if no follower could have committed more than itself. */
function forgetReleased(t: TestContext): void {
  t.mock.getter(FollowerCommits.prototype, 'released', () => INT64_MINUS_ONE);
  t.mock.method(FollowerCommits.prototype, 'shownBy', () => INT64_MINUS_ONE);
}

/** The leader synchronizes a follower at once, and does not let it keep its proposals. */
function truncateProposals(t: TestContext): void {
  forgetReleased(t);
  t.after(
    wrap(Leader.prototype, 'onEpochAck', ([{ capabilities }], original) => {
      Object.assign(capabilities, { knowsWatermarks: false });
      original();
      Object.assign(capabilities, { knowsWatermarks: true });
    }),
  );
}

// -- scenarios ------------------------------------------------------------------------------------

type Stage = {
  readonly scenario: Scenario;
  readonly leader: SimMember;
  readonly follower: SimMember;
  readonly third: SimMember;
};

/** Starts three voters, and then the other servers. */
async function start(options: Partial<EnsembleOptions> = {}): Promise<Stage> {
  const scenario = new Scenario({ tickTimeMs: 2000, ...options });
  const { ensemble, checkers } = scenario;
  checkers.checkPromises(ensemble.options);
  for (const members of [ensemble.members.slice(0, 3), ensemble.members]) {
    for (const member of members) member.start();
    await scenario.until('they serve', () => members.every(scenario.serves));
  }
  const [follower, third] = scenario.followers;
  return { scenario, leader: scenario.leader, follower: follower!, third: third! };
}

/** Returns a client whose session is on all disks. */
async function clientOf({ scenario }: Stage, member: SimMember): Promise<SimClient> {
  const client = await scenario.client([member], SESSION_MS);
  await scenario.world.run(SETTLE_MS);
  return client;
}

/** From the next proposal on, nothing from these members reaches the leader. */
function cutAtNextProposal({ scenario, leader }: Stage, members: readonly SimMember[]): void {
  const left = [...members];
  scenario.checkers.proposals.listen(() => {
    for (const { name } of left.splice(0)) scenario.ensemble.network.block(name, leader.name);
  });
}

/** Lets the follower answer a write of which the leader gets no ACK. Returns its client. */
async function commitEarly(stage: Stage, given?: SimClient): Promise<SimClient> {
  const { scenario, follower, third } = stage;
  const client = given ?? (await clientOf(stage, follower));
  third.isDiskHung = true;
  cutAtNextProposal(stage, [follower]);
  equal((await scenario.ask(client, WRITE)).err, ErrorCode.OK);
  return client;
}

/** Ends the connection of a member with the leader, which loses what is in transit. */
function reconnect({ scenario, leader }: Stage, member: SimMember): void {
  scenario.ensemble.network.reset(member.name, leader.name);
  scenario.ensemble.network.unblock(member.name, leader.name);
}

/** Ends all faults after some time. The leader must have stayed, and all must serve again. */
async function heal({ scenario, leader }: Stage): Promise<void> {
  const { world, ensemble, checkers } = scenario;
  await world.run(SETTLE_MS);
  for (const member of ensemble.members) {
    member.isDiskHung = false;
    ensemble.network.unblock(member.name, leader.name);
    ensemble.network.unblock(leader.name, member.name);
  }
  await world.run(1000);
  await scenario.until('all serve', () => ensemble.members.every(scenario.serves));
  equal(checkers.proposals.lastEpoch, 1);
}

async function mustExist(scenario: Scenario, client: SimClient): Promise<void> {
  const { err } = await scenario.ask(client, { kind: 'exists', path: '/a', watch: false });
  equal(err, ErrorCode.OK);
}

/** Sends a request. The returned list receives its answer. */
function send(client: SimClient, operation: ClientOperation): readonly Answer[] {
  const answers: Answer[] = [];
  client.send(operation, (answer) => answers.push(answer));
  return answers;
}

async function writeToOneDisk(working: 'leader' | 'follower'): Promise<void> {
  const stage = await start();
  const { scenario, follower } = stage;
  const client = await clientOf(stage, follower);
  for (const member of scenario.ensemble.members) member.isDiskHung = member !== stage[working];
  const answers = send(client, WRITE);
  await scenario.world.run(SETTLE_MS);
  equal(answers.length, 0);
  await heal(stage);
  equal(answers.length, 1);
}

/** Proposes a change and a write, which reach only one follower. 4 and 5 follow without a vote. */
async function changeMembers(joining: readonly number[]): Promise<void> {
  const lineOf = (sid: number): string => `server.${sid}=zk${sid}:2888:3888:participant;2181`;
  const stage = await start({
    voterCount: 3 + joining.length,
    hasFiles: true,
    settings: { reconfigEnabled: true, standaloneEnabled: false, skipACL: 'yes' },
    serversOf: (sid) => [1, 2, 3, ...(sid > 3 ? joining : [])].map(lineOf),
  });
  const { scenario, leader, follower } = stage;
  const { members, network } = scenario.ensemble;
  const client = await clientOf(stage, follower);
  for (const it of members) if (it !== follower) network.block(leader.name, it.name);
  cutAtNextProposal(stage, [follower]);
  const lines = joining.length > 0 ? joining.map(lineOf) : [`${lineOf(follower.sid)}0`];
  const change = send(client, { kind: 'reconfig', joining: lines.join(), leaving: null });
  const write = send(client, WRITE);
  await scenario.world.run(SETTLE_MS);
  equal(change.length + write.length, 0);
  await heal(stage);
  equal(change[0]?.err, ErrorCode.OK);
  equal(write[0]?.err, ErrorCode.OK);
}

/** A session is created and resumed while the leader gets no ACKs. */
async function moveBetweenFollowers(): Promise<void> {
  const stage = await start();
  const { scenario, follower, third } = stage;
  cutAtNextProposal(stage, [follower, third]);
  let healed = false;
  scenario.world.in(SETTLE_MS, () => {
    for (const it of [follower, third])
      scenario.ensemble.network.unblock(it.name, stage.leader.name);
    healed = true;
  });
  const client = await scenario.client([follower, third], SESSION_MS);
  ok(healed, 'the session waits for the commit of the leader');
  await heal(stage);
  cutAtNextProposal(stage, [follower, third]);
  const before = scenario.checkers.proposals.committed.length;
  client.move();
  await scenario.until('the session is resumed', () => client.isConnected);
  await heal(stage);
  equal(scenario.checkers.proposals.committed[before]?.txn.type, FENCE.type);
}

/** A client sends a write behind a sync, for which no follower confirms the leader. */
async function writeAfterSync(): Promise<void> {
  // The write must reach the leader before the answer to the PING for the sync does.
  const stage = await start({ latencyMs: [5, 5] });
  const { scenario, leader, follower, third } = stage;
  const client = await clientOf(stage, follower);
  scenario.ensemble.network.block(third.name, leader.name);
  cutAtNextProposal(stage, [follower]);
  const answers = [send(client, { kind: 'sync', path: '/' }), send(client, WRITE)];
  await scenario.world.run(SETTLE_MS);
  equal(answers.flat().length, 0);
  await heal(stage);
  await scenario.until('both are answered', () => answers.flat().length === 2);
}

/** The third voter confirms the leader for a sync, but acknowledges nothing. */
async function syncOnLeader(): Promise<void> {
  const stage = await start();
  const reader = await clientOf(stage, stage.leader);
  await commitEarly(stage);
  const answers = send(reader, { kind: 'sync', path: '/' });
  await heal(stage);
  equal(answers.length, 1);
  await mustExist(stage.scenario, reader);
}

/** A watcher learns of an early commit only by its event, and moves to the other follower. */
async function moveAfterEvent(): Promise<void> {
  const stage = await start();
  const { scenario, follower, third } = stage;
  const { network } = scenario.ensemble;
  network.setNewConnections(third.name, 'refused');
  const watcher = await scenario.client([follower, third], SESSION_MS);
  await scenario.ask(watcher, { kind: 'exists', path: '/a', watch: true });
  await commitEarly(stage);
  await scenario.world.run(SETTLE_MS);
  network.setNewConnections(third.name, 'accepted');
  network.setNewConnections(follower.name, 'refused');
  watcher.move();
  await scenario.until('it has moved', () => watcher.isConnected && watcher.server === third.name);
  const answers = send(watcher, { kind: 'exists', path: '/a', watch: false });
  await heal(stage);
  equal(answers[0]?.err, ErrorCode.OK);
}

/** The client of an early commit moves to the leader, which lacks the ACK for `waitMs` more. */
async function moveToLeader(waitMs = 0): Promise<void> {
  const stage = await start();
  const { scenario, leader, follower } = stage;
  const { network } = scenario.ensemble;
  network.setNewConnections(leader.name, 'refused');
  const client = await scenario.client([leader, follower], 4000);
  const { sessionId } = client;
  await commitEarly(stage, client);
  network.setNewConnections(leader.name, 'accepted');
  network.setNewConnections(follower.name, 'refused');
  client.move();
  await scenario.until('a handshake', () => 'client ahead of the leader' in scenario.world.counts);
  await scenario.world.run(waitMs);
  await heal(stage);
  if (waitMs === 0) equal(scenario.world.counts['client ahead of the leader'], 1);
  await mustExist(scenario, client);
  equal(client.server, leader.name);
  equal(int64Key(client.sessionId), int64Key(sessionId));
}

/** The follower connects to the same leader again, which still lacks the ACK of its commit. */
async function returnToLeader(
  how: 'reset' | 'restart' | 'downgrade',
  reached: string,
  { forcesSnapshots = false, isOnAllDisks = false } = {},
): Promise<void> {
  const stage = await start({ settings: { forceSnapshotSync: forcesSnapshots } });
  const { scenario, leader, follower, third } = stage;
  const client = await commitEarly(stage);
  if (isOnAllDisks) {
    scenario.ensemble.network.block(third.name, leader.name);
    third.isDiskHung = false;
    await scenario.world.run(SETTLE_MS);
  }
  if (how === 'downgrade') withoutWatermarks(leader);
  reconnect(stage, follower);
  if (how !== 'reset') follower.stop('crash');
  follower.start();
  await scenario.until(reached, () => reached in scenario.world.counts);
  await heal(stage);
  await mustExist(scenario, client);
}

/** An observer has an early commit of its master, and then starts without `observerMasterPort`. */
async function moveObserverToLeader(): Promise<void> {
  const begun = await start({ observerCount: 1, settings: { observerMasterPort: 2191 } });
  const { scenario } = begun;
  const observer = scenario.ensemble.member(4);
  const { role } = observer.peer!.member!;
  ok(role !== null && 'masterId' in role);
  const isMaster = begun.follower.sid === role.masterId;
  const stage = isMaster ? begun : { ...begun, follower: begun.third, third: begun.follower };
  const client = await commitEarly(stage, await clientOf(stage, observer));
  await scenario.world.run(SETTLE_MS);
  observer.stop('kill');
  observer.configChanges = { ensemble: { ...observer.config.ensemble!, observerMasterPort: null } };
  observer.start();
  const reached = 'observer waits for the leader';
  await scenario.until(reached, () => reached in scenario.world.counts);
  await heal(stage);
  await mustExist(scenario, client);
}
