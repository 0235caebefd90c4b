/** Clients that stay connected while their server has no leader, with Apache's sample timing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Learner } from '../../../../election/zab/learner.ts';
import { CreateMode } from '../../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { NO_KEEPER } from '../../../../protocol/keeper.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { LeaderPace } from '../../../../server/role/leader/leader-pace.ts';
import type { LeadingRole } from '../../../../server/role/leader/leading-role.ts';
import type { EnsembleOptions } from '../../../sim/ensemble/ensemble.ts';
import type { SimMember } from '../../../sim/ensemble/sim-member.ts';
import type { Reply } from '../../../sim/network-client.ts';
import { auth, create, onPath, read, setData } from '../../../vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../ensemble-script.ts';

const TIMING = { tickTimeMs: 2000, syncLimitTicks: 5, synRetryMs: 1000 };
const SYNC = onPath(OpCode.sync, '/');

async function start(options: Partial<EnsembleOptions> = {}) {
  const script = await EnsembleScript.start({ ...TIMING, ...options });
  // The first PINGs announce the silence limit.
  await script.run(1000);
  const { members, network } = script.ensemble;
  const leader = script.ensemble.member(script.inMode('leader'));
  const [first, second] = members.filter((it) => it !== leader);
  const route = (action: 'block' | 'unblock', { name }: { name: string }): void => {
    for (const other of members.filter((it) => it.name !== name)) {
      network[action](name, other.name);
      network[action](other.name, name);
    }
  };
  return {
    script,
    network,
    leader,
    first: first!,
    second: second!,
    route,
    session: ({ sid }: { sid: number }, timeOutMs = 40_000) => script.session(sid, { timeOutMs }),
    /** Waits for this number of replies, and returns them. */
    replies: async (client: ScriptClient, count: number): Promise<Reply[]> => {
      await script.until(() => client.isClosed || client.received.length >= count);
      return client.received.splice(0).filter((it) => it.kind === 'reply');
    },
  };
}

/** Lets the present leader commit no write and confirm no sync. */
function ignoreAnswers({ peer }: SimMember): void {
  const { leader } = peer!.member!.role as LeadingRole;
  leader.onAck = leader.onPingAnswered = () => {};
}

function dataOf(reply: Reply | null | undefined): string {
  return Buffer.from(reply?.body.readBuffer() ?? []).toString();
}

for (const fate of ['logged by the followers', 'lost'] as const) {
  test(`a pipeline gets its replies in order if the leader dies and its writes are ${fate}`, async () => {
    const { script, network, leader, first, second, session, replies } = await start();
    const client = await session(first);
    assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
    if (fate === 'lost') network.block(first.name, leader.name);
    else ignoreAnswers(leader);
    const get = read(OpCode.getData, '/a');
    for (const op of [SYNC, get, setData('/a', 'one'), get, create('/a'), setData('/a', 'two')]) {
      client.send(op);
    }
    await script.run(100);
    assert.deepEqual(client.received, []);
    leader.stop('kill');
    const all = await replies(client, 6);
    assert.deepEqual(
      all.map(({ xid, err }) => [xid, err]),
      [2, 3, 4, 5, 6, 7].map((xid) => [xid, xid === 6 ? ErrorCode.NODEEXISTS : ErrorCode.OK]),
    );
    assert.deepEqual([dataOf(all[1]), dataOf(all[3])], ['x', 'one']);
    assert.equal(all[5]!.zxid.hi, fate === 'lost' ? 2 : 1);
    const stat = await (await session(second)).errorOf(setData('/a', 'three', 2));
    assert.equal(stat, ErrorCode.OK, 'each setData has happened once');
  });

  test(`a closeSession gets its reply if the leader dies and it is ${fate}`, async () => {
    const { script, network, leader, first, second, session, replies } = await start();
    const client = await session(first);
    assert.equal(await client.errorOf(create('/a', { flags: CreateMode.EPHEMERAL })), ErrorCode.OK);
    if (fate === 'lost') network.block(first.name, leader.name);
    else ignoreAnswers(leader);
    client.send({ op: OpCode.closeSession });
    await script.run(100);
    leader.stop('kill');
    assert.equal((await replies(client, 1))[0]?.err, ErrorCode.OK);
    await script.until(() => client.isClosed);
    const other = await session(second);
    assert.equal(await other.errorOf(read(OpCode.exists, '/a')), ErrorCode.NONODE);
  });
}

test('a write that is submitted again has the identities with which it arrived', async () => {
  const { script, network, leader, first, session, replies } = await start();
  const client = await session(first);
  network.block(first.name, leader.name);
  client.send(create('/a', { acl: [{ perms: 31, id: { scheme: 'auth', id: '' } }] }));
  assert.equal(await client.errorOf(auth('digest', 'user:secret')), ErrorCode.OK);
  leader.stop('kill');
  assert.equal((await replies(client, 1))[0]?.err, ErrorCode.INVALIDACL);
  await script.until(() => script.modeOf(first.sid) !== null);
});

test('a paused leader keeps its clients, however much the others have written', async () => {
  const { script, leader, first, session, replies } = await start({
    settings: { commitLogCount: 5 },
  });
  const [client, writer] = [await session(leader), await session(first)];
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
  leader.pause();
  client.send(create('/a/b'));
  // The log is then many times as large as a snapshot, and exceeds the least size of a DIFF.
  for (let i = 0; i < 11; i++) {
    assert.equal(await writer.errorOf(setData('/a', 'x'.repeat(900_000))), ErrorCode.OK);
  }
  leader.resume();
  assert.equal((await replies(client, 1))[0]?.err, ErrorCode.OK);
  assert.equal(script.modeOf(leader.sid), 'follower');
});

test('a paused leader keeps its clients if its epoch had no transaction', async () => {
  const { script, leader: earlier, first, second, session, replies } = await start();
  const [client, writer] = [await session(first), await session(second)];
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
  void earlier.peer!.member!.handOvers.request(first.sid);
  await script.until(() => script.modeOf(first.sid) === 'leader');
  await script.run(1000);
  first.pause();
  client.send(create('/a/b'));
  assert.equal(await writer.errorOf(create('/c')), ErrorCode.OK);
  first.resume();
  assert.equal((await replies(client, 1))[0]?.err, ErrorCode.OK);
});

test('a write that waits on the leader happens once if its follower reconnects', async (t) => {
  // No owner of a session protects the writes of a local one.
  const settings = { localSessionsEnabled: true };
  const { script, network, leader, first, session, replies } = await start({ settings });
  const client = await session(first);
  assert.equal(await client.errorOf(create('/before')), ErrorCode.OK);
  const full = t.mock.getter(LeaderPace.prototype, 'hasRoom', () => false);
  client.send(create('/a'));
  await script.run(100);
  network.reset(first.name, leader.name);
  await script.run(1000);
  full.mock.restore();
  assert.equal((await replies(client, 1))[0]?.err, ErrorCode.OK);
});

test('a client with a pending write is disconnected if its leader was of an earlier release', async (t) => {
  const abilities = { canRaise: true, fencesSessions: false, ...NO_KEEPER };
  t.mock.getter(Learner.prototype, 'leaderAbilities', () => abilities);
  const { script, network, leader, first, session } = await start();
  const [writer, idle] = [await session(first), await session(first)];
  network.block(first.name, leader.name);
  writer.send(create('/a'));
  await script.run(100);
  leader.stop('kill');
  await script.until(() => writer.isClosed);
  assert.equal(await idle.errorOf(create('/a')), ErrorCode.OK);
});

for (const mode of ['leader', 'follower'] as const) {
  for (const [timeOutMs, fromMs, toMs] of [
    [4000, 2300, 2900],
    [10_000, 6500, 7200],
    [40_000, 8700, 9300],
  ] as const) {
    test(`an isolated ${mode} releases a session of ${timeOutMs} ms in time to resume`, async () => {
      const { script, leader, first, second, route, session } = await start();
      const isolated = mode === 'leader' ? leader : first;
      const client = await session(isolated, timeOutMs);
      await client.errorOf(create('/lock', { flags: CreateMode.EPHEMERAL }));
      await script.run(200);
      route('block', isolated);
      const startMs = script.nowMs;
      await script.until(() => client.isClosed);
      const waitedMs = script.nowMs - startMs;
      assert(waitedMs >= fromMs && waitedMs <= toMs, `${waitedMs} ms`);
      // Apache's Java client sleeps for up to a second before it connects.
      await script.run(1000);
      const moved = await script.session(second.sid, { ...client.credentials, timeOutMs });
      assert.equal(await moved.errorOf(read(OpCode.exists, '/lock')), ErrorCode.OK);
    });
  }
}

test('a client that has fled to a leader without a quorum is not kept there', async () => {
  const { script, leader, first, route, session } = await start();
  const client = await session(first, 10_000);
  route('block', leader);
  await script.run(1400);
  const fled = await script.session(leader.sid, { ...client.credentials, timeOutMs: 10_000 });
  await script.until(() => script.modeOf(leader.sid) === null);
  await script.run(10);
  assert.equal(fled.isClosed, true);
});

test('a write that a sync on another server has not shown never happens', async () => {
  const { script, network, leader, first, route, session } = await start();
  const left = await session(first);
  route('block', first);
  left.send(create('/a'));
  const moved = await script.session(leader.sid, left.credentials);
  assert.equal(await moved.errorOf(SYNC), ErrorCode.OK);
  network.reset(first.name, leader.name);
  leader.stop('kill');
  route('unblock', first);
  await script.until(() => left.isClosed);
  const other = await session(first);
  assert.equal(await other.errorOf(create('/a')), ErrorCode.OK);
});

test('the read-only mode waits for a short outage, but not for a quorum that has died', async () => {
  const settings = { 'readonlymode.enabled': true };
  const { script, leader, first, second, route, session } = await start({ settings });
  const client = await session(first);
  route('block', first);
  await script.run(5000);
  route('unblock', first);
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
  for (const member of [leader, second]) member.stop('kill');
  await script.run(2500);
  assert.deepEqual([script.modeOf(first.sid), client.isClosed], ['read-only', true]);
});
