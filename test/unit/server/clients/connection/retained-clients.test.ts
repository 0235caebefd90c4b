/** Clients that stay connected while their server has no leader, with Apache's sample timing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Learner } from '../../../../../election/zab/learner.ts';
import { CreateMode } from '../../../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { writeReconfigRequest } from '../../../../../protocol/generated/proto.ts';
import { INT64_MINUS_ONE } from '../../../../../protocol/int64.ts';
import { NO_KEEPER } from '../../../../../protocol/keeper.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { Forwarder } from '../../../../../server/clients/write-path/forwarder.ts';
import { LeaderPace, LeadingRole } from '../../../../../server/replica/role/leader/leading-role.ts';
import type { EnsembleOptions } from '../../../../sim/ensemble/ensemble.ts';
import type { SimMember } from '../../../../sim/ensemble/sim-member.ts';
import type { Reply } from '../../../../sim/network-client.ts';
import { auth, create, onPath, read, setData } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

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

test('a client with a pending write is disconnected if its leader did not fence sessions', async (t) => {
  const capabilities = {
    canRaise: true,
    fencesSessions: false,
    knowsContention: false,
    ...NO_KEEPER,
  };
  t.mock.getter(Learner.prototype, 'leaderCapabilities', () => capabilities);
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

test('failovers in quick succession do not make an observer back off', async () => {
  const { script, session } = await start({ observerCount: 1 });
  const client = await session({ sid: 4 });
  for (let round = 0; round < 12; round++) {
    const leader = script.ensemble.member(script.inMode('leader'));
    leader.stop('kill');
    const startMs = script.nowMs;
    assert.equal(await client.errorOf(create(`/n${round}`)), ErrorCode.OK);
    assert(script.nowMs - startMs < 1000, `round ${round}: ${script.nowMs - startMs} ms`);
    leader.start();
    await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
  }
});

test('a write that the next service refuses at once lets no unread write pass', async (t) => {
  const settings = { globalOutstandingLimit: 2 };
  const { script, network, leader, first, session, replies } = await start({ settings });
  const client = await session(first);
  await client.errorOf(create('/a'));
  network.block(first.name, leader.name);
  client.send(create('/refused'));
  for (const version of [0, 1, 2]) client.send(setData('/a', 'new', version));
  await script.run(100);
  // As when memory has become low meanwhile.
  const { submit } = Forwarder.prototype;
  t.mock.method(
    Forwarder.prototype,
    'submit',
    function (this: Forwarder, ...args: Parameters<typeof submit>) {
      if (args[0].type === OpCode.create) args[1].answer(args[0], ErrorCode.SYSTEMERROR);
      else submit.apply(this, args);
    },
  );
  leader.stop('kill');
  const errors = (await replies(client, 4)).map(({ err }) => err);
  assert.deepEqual(errors, [ErrorCode.SYSTEMERROR, 0, 0, 0]);
});

test('a write that ends each leader is given up after the third', async (t) => {
  const { script, first, session } = await start();
  const [client, other] = [await session(first), await session(first)];
  const { propose } = LeadingRole.prototype;
  let endedCount = 0;
  t.mock.method(
    LeadingRole.prototype,
    'propose',
    function (this: LeadingRole, ...args: Parameters<typeof propose>) {
      if (args[0].type === OpCode.setData && ++endedCount > 0) this.leader.end('stopped');
      propose.apply(this, args);
    },
  );
  client.send(setData('/', 'poison'));
  await script.until(() => client.isClosed);
  assert.equal(await other.errorOf(create('/a')), ErrorCode.OK);
  assert.equal(endedCount, 3);
});

test('a sync that is submitted again does not wait for a heartbeat', async () => {
  const { script, network, leader, first, second, session } = await start();
  const clients = [await session(first), await session(second)];
  for (const { name } of [first, second]) network.block(name, leader.name);
  for (const client of clients) client.send(SYNC);
  await script.run(50);
  leader.stop('kill');
  await script.until(() => [first, second].some(({ sid }) => script.modeOf(sid) === 'leader'));
  await script.run(30);
  assert(clients.every(({ received }) => received.length === 1));
});

for (const missed of ['Okapi', 'Apache'] as const) {
  test(`a member that has missed an epoch of ${missed} keeps its clients only if that has fences`, async () => {
    const { script, first, route, session } = await start({ voterCount: 5 });
    const client = await session(first);
    await client.errorOf(create('/a'));
    route('block', first);
    for (let round = 0; round < 2; round++) {
      const others = script.ensemble.members.filter((it) => it !== first);
      // The followers of Apache's leader have no epoch ids.
      for (const { peer } of round === 1 && missed === 'Apache' ? others : []) {
        const { epochs } = peer!.member!;
        epochs.enter(epochs.current, new Map(), () => {});
      }
      await script.run(100);
      const leader = others.find(({ peer }) => peer?.mode === 'leader')!;
      (leader.peer!.member!.role as LeadingRole).leader.end('stopped');
      await script.run(1500);
    }
    route('unblock', first);
    assert.equal(await client.errorOf(create('/b')), missed === 'Okapi' ? ErrorCode.OK : null);
  });
}

for (const leaving of ['leader', 'follower'] as const) {
  test(`pipelines on all members continue when the ${leaving} is removed`, async () => {
    const settings = { reconfigEnabled: true, standaloneEnabled: false, skipACL: 'yes' };
    const { script, leader, first, session, replies } = await start({
      voterCount: 5,
      hasFiles: true,
      settings,
    });
    const clients = await Promise.all(script.ensemble.members.map((it) => session(it)));
    const request = {
      joiningServers: null,
      leavingServers: String((leaving === 'leader' ? leader : first).sid),
      newMembers: null,
      curConfigId: INT64_MINUS_ONE,
    };
    const operator = await session(first);
    operator.send({ op: OpCode.reconfig, write: (it) => writeReconfigRequest(it, request) });
    for (let i = 0; i < 30; i++) {
      for (const [k, client] of clients.entries()) client.send(create(`/n${k}-${i}`));
      await script.run(1);
    }
    assert.equal((await replies(operator, 1))[0]?.err, ErrorCode.OK);
    for (const client of clients) {
      const errors = (await replies(client, 30)).map(({ err }) => err);
      assert.deepEqual(errors, Array(30).fill(ErrorCode.OK));
    }
  });
}

for (const stage of ['pending', 'unread'] as const) {
  test(`a write that is ${stage} is dropped if its client closes behind other requests`, async () => {
    const { script, network, leader, first, second, route, session } = await start();
    const client = await session(leader);
    route('block', leader);
    if (stage === 'pending') client.send(create('/abandoned'));
    await script.run(100);
    for (const { name } of [first, second]) {
      network.reset(leader.name, name);
      network.unblock(name, leader.name);
    }
    await script.until(() => script.modeOf(leader.sid) === null);
    client.send(SYNC);
    await script.run(100);
    if (stage === 'unread') client.send(create('/abandoned'));
    for (let i = 0; i < 20; i++) client.send(setData('/', 'x'.repeat(100_000)));
    await script.run(100);
    client.disconnect();
    await script.until(() => [first, second].some(({ sid }) => script.modeOf(sid) === 'leader'));
    route('unblock', leader);
    await script.until(() => script.modeOf(leader.sid) !== null);
    await script.run(1000);
    assert.equal(await (await session(first)).errorOf(create('/abandoned')), ErrorCode.OK);
  });
}

test('a waiting client whose requests exceed the memory budget is disconnected, and no other', async () => {
  const { script, leader, first, second, session, replies } = await start();
  const [flooding, modest] = [await session(first), await session(first)];
  for (const member of [leader, second]) member.stop('kill');
  await script.until(() => script.modeOf(first.sid) === null);
  for (let i = 0; i < 40; i++) flooding.send(setData('/', 'x'.repeat(1_000_000)));
  modest.send(create('/a'));
  await script.run(1000);
  assert.equal(flooding.isClosed, true);
  second.start();
  assert.equal((await replies(modest, 1))[0]?.err, ErrorCode.OK);
});
