/** Members below the low-water mark of their disks. */
import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { LearnerHandler } from '../../../election/zab/learner-handler.ts';
import { MEMBERS } from '../../../protocol/admin-words.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { LeadingRole } from '../../../server/replica/role/leader/leading-role.ts';
import type { HandOverResult } from '../../../server/replica/role/leader/planned-hand-over.ts';
import type { EnsembleOptions } from './ensemble.ts';
import { Scenario } from './scenario.ts';
import type { SimClient } from './sim-client.ts';
import type { SimMember } from './sim-member.ts';

const MIB = 1 << 20;
/** Free bytes of a disk. The mark is 51 MiB. */
const [ROOM, LOW, FULL] = [1000 * MIB, 50 * MIB, 0];
/** A disk is read once a second, and the next PING follows within half a tick. */
const NOTICE_MS = 2100;

function start(options: Partial<EnsembleOptions> = {}): Promise<Scenario> {
  return Scenario.start({ tickTimeMs: 2000, ...options });
}

function leave(freeBytes: number, ...members: readonly SimMember[]): void {
  for (const { disk } of members) {
    disk.alienBytes = 0;
    disk.alienBytes = disk.freeBytes - freeBytes;
  }
}

function epochOf({ ensemble }: Scenario): number {
  return Math.max(...ensemble.members.map(({ peer }) => peer?.member?.epochs.accepted ?? 0));
}

async function errorOfCreate(scenario: Scenario): Promise<number | null> {
  const client = await scenario.client([scenario.leader]);
  const mode = CreateMode.PERSISTENT_SEQUENTIAL;
  return (await scenario.ask(client, { kind: 'create', path: '/n', data: '', mode })).err;
}

async function handOver(scenario: Scenario, to: SimMember | null): Promise<HandOverResult> {
  let result: HandOverResult | null = null;
  void scenario.leader.peer!.member!.handOvers.request(to?.sid ?? null).then((it) => {
    result = it;
  });
  await scenario.until('a result', () => result !== null);
  return result!;
}

/** Returns a function that counts the lines with a text in the log of a member from now on. */
function watchLog(t: TestContext, { world }: Scenario): (text: string) => number {
  const { mock } = t.mock.method(world, 'tell');
  return (text) => mock.calls.filter((it) => it.arguments.join().includes(text)).length;
}

/** Makes leaders see a follower as a server that reports nothing, and knows no hand-over. */
function disguiseAsApache(t: TestContext, { sid }: SimMember): void {
  const silent = {
    isMemoryLow: false,
    isDiskLow: false,
    isDiskExhausted: false,
    cannotLead: false,
    diskWaitMs: null,
  };
  const changes = { capabilities: { knowsHandOver: false }, report: silent };
  for (const name of ['capabilities', 'report'] as const) {
    const { get } = Object.getOwnPropertyDescriptor(LearnerHandler.prototype, name)!;
    t.mock.getter(LearnerHandler.prototype, name, function (this: LearnerHandler) {
      const value = get!.call(this);
      return this.sid === sid && value !== null ? { ...value, ...changes[name] } : value;
    });
  }
}

const ENSEMBLES: Record<string, Partial<EnsembleOptions>> = {
  'three voters': {},
  'five voters': { voterCount: 5 },
  'a witness': { settings: { witness: 3 } },
  'an observer': { observerCount: 1 },
};

for (const [name, options] of Object.entries(ENSEMBLES)) {
  for (const [state, freeBytes] of Object.entries({ low: LOW, full: FULL })) {
    test(`a leader whose disk is ${state} hands over, and keeps the clients: ${name}`, async (t) => {
      const scenario = await start(options);
      const count = watchLog(t, scenario);
      const { leader, followers, world } = scenario;
      const epoch = epochOf(scenario);
      // A member with a full disk cannot follow the next leader.
      const servers = [...(state === 'low' ? [leader] : []), ...followers];
      const clients: SimClient[] = [];
      for (const it of servers) {
        if (it.peer!.mode !== 'witness') clients.push(await scenario.client([it], 30_000));
      }
      leave(freeBytes, leader);
      equal(await world.runUntil(() => clients.some((it) => !it.isConnected), NOTICE_MS), false);
      notEqual(scenario.leader.sid, leader.sid);
      equal(await errorOfCreate(scenario), ErrorCode.OK);
      await world.run(30_000);
      deepEqual([epochOf(scenario), count('giving up the leadership')], [epoch + 1, 1]);
    });
  }
}

test('a leader stays while no member has room, and hands over as soon as one has', async (t) => {
  const scenario = await start();
  const { leader, followers, world } = scenario;
  const epoch = epochOf(scenario);
  leave(LOW, ...followers);
  await world.run(NOTICE_MS);
  const count = watchLog(t, scenario);
  leave(LOW, leader);
  await world.run(120_000);
  deepEqual([epochOf(scenario), count('keeping the leadership')], [epoch, 1]);
  equal(await errorOfCreate(scenario), ErrorCode.SYSTEMERROR);

  leave(ROOM, followers[1]!);
  await world.run(2 * NOTICE_MS);
  equal(scenario.leader, followers[1]);
  // More data would fill the two other disks, and no quorum would be left.
  equal(await errorOfCreate(scenario), ErrorCode.SYSTEMERROR);
  match(String(scenario.leader.ops!.http.vitals.word(MEMBERS)), /followerDisk/);
  leave(ROOM, leader);
  await world.run(NOTICE_MS);
  equal(await errorOfCreate(scenario), ErrorCode.OK);
  equal(epochOf(scenario), epoch + 1);
});

test('members that hover around the mark hand over ever more rarely', async () => {
  const scenario = await start();
  const { ensemble, world } = scenario;
  const countWithin = async (ms: number): Promise<number> => {
    const epoch = epochOf(scenario);
    for (const endMs = world.nowMs + ms; world.nowMs < endMs; await world.run(1000)) {
      for (const it of ensemble.members) leave(scenario.leads(it) ? LOW : ROOM, it);
    }
    return epochOf(scenario) - epoch;
  };
  ok((await countWithin(600_000)) >= 3);
  const count = await countWithin(600_000);
  ok(count >= 1 && count <= 6, `${count} hand-overs`);
});

test('a leader that is low hands over while a voter is down, unless its disk is full', async () => {
  for (const freeBytes of [LOW, FULL]) {
    const scenario = await start();
    const { leader, followers, world } = scenario;
    followers[0]!.stop('kill');
    leave(freeBytes, leader);
    await world.run(2 * NOTICE_MS);
    equal(scenario.leader, freeBytes === LOW ? followers[1] : leader);
    if (freeBytes === LOW) equal(await errorOfCreate(scenario), ErrorCode.OK);
  }
});

test('a low disk that the quorum needs while a voter is down is not filled', async () => {
  const scenario = await start();
  const { leader, followers, world } = scenario;
  followers[0]!.stop('kill');
  leave(LOW, leader);
  await world.run(2 * NOTICE_MS);
  equal(await errorOfCreate(scenario), ErrorCode.OK);
  leave(10 * MIB, leader);
  await world.run(NOTICE_MS);
  equal(await errorOfCreate(scenario), ErrorCode.SYSTEMERROR);
  followers[0]!.start();
  await world.run(NOTICE_MS);
  equal(await errorOfCreate(scenario), ErrorCode.OK);
});

test('a leader hands over neither to an observer nor to a drained member', async (t) => {
  const scenario = await start({ observerCount: 1 });
  const [low, drained] = scenario.followers as [SimMember, SimMember];
  const count = watchLog(t, scenario);
  drained.peer!.announceStop();
  leave(LOW, low);
  await scenario.world.run(NOTICE_MS);
  leave(LOW, scenario.leader);
  await scenario.world.run(30_000);
  equal(count('giving up the leadership'), 0);
});

test('a member that is low and wins an election hands over after its first PING', async () => {
  const scenario = await start({ voterCount: 5 });
  const low = scenario.followers.at(-1)!;
  leave(LOW, low);
  await scenario.world.run(NOTICE_MS);
  scenario.leader.stop('kill');
  await scenario.until('it is elected', () => scenario.leads(low));
  await scenario.world.run(600);
  notEqual(scenario.leader.sid, low.sid);
  equal(await errorOfCreate(scenario), ErrorCode.OK);
});

test('a hand-over or a stop chooses a member without room only if no other can lead', async () => {
  for (const index of [0, 1]) {
    const scenario = await start();
    const { leader, followers, world } = scenario;
    const [low, other] = [followers[index]!, followers[1 - index]!];
    const epoch = epochOf(scenario);
    leave(LOW, low);
    await world.run(NOTICE_MS);
    match(JSON.stringify(await handOver(scenario, low)), /short of disk space or memory/);
    ok('leader' in (await handOver(scenario, null)));
    equal(scenario.leader, other);
    await world.run(1000);
    other.shutDown();
    await scenario.until('it has stopped', () => !other.isUp);
    deepEqual([scenario.leader.sid, epochOf(scenario)], [leader.sid, epoch + 2]);

    other.start();
    await scenario.until('it serves', () => scenario.serves(other));
    leave(LOW, other);
    await world.run(NOTICE_MS);
    ok('refusal' in (await handOver(scenario, null)));
    leader.shutDown();
    await scenario.until('it has stopped', () => !leader.isUp);
    ok(scenario.leads(low) || scenario.leads(other));
  }
});

test('a leader whose successors fail to lead keeps serving most of the time', async (t) => {
  const scenario = await start();
  const { leader, followers, world } = scenario;
  const { start: lead } = LeadingRole.prototype;
  t.mock.method(LeadingRole.prototype, 'start', function (this: LeadingRole) {
    const failing = followers.find(({ peer }) => peer!.member!.role === this);
    if (failing === undefined) return lead.call(this);
    world.clock.setTimer(3000, () => {
      failing.peer!.member!.cannotLead();
      this.leader.end('another server must take over');
    });
  });
  const epoch = epochOf(scenario);
  leave(LOW, leader);
  let servingSeconds = 0;
  for (let second = 0; second < 300; second++) {
    await world.run(1000);
    if (scenario.leads(leader)) servingSeconds++;
  }
  ok(epochOf(scenario) > epoch + 1, 'it tries again');
  ok(servingSeconds >= 270, `${servingSeconds} s`);
});

test('with an Apache follower, an election follows unless another member is low', async (t) => {
  const scenario = await start({ voterCount: 5 });
  const { leader, followers, world } = scenario;
  disguiseAsApache(t, followers[0]!);
  const epoch = epochOf(scenario);
  leave(LOW, followers[3]!);
  await world.run(NOTICE_MS);
  leave(LOW, leader);
  await world.run(30_000);
  equal(epochOf(scenario), epoch);
  leave(ROOM, followers[3]!);
  await world.run(30_000);
  equal(epochOf(scenario), epoch + 1);
  equal(await errorOfCreate(scenario), ErrorCode.OK);
});
