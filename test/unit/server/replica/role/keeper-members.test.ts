/** When an ensemble announces the feature flags of ClickHouse Keeper, and takes large multis. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../../election/membership/server-id.ts';
import { Leader } from '../../../../../election/zab/leader.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { writeReconfigRequest } from '../../../../../protocol/generated/proto.ts';
import { INT64_MINUS_ONE } from '../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { KeeperClients } from '../../../../../server/clients/connection/keeper-clients.ts';
import type { LeadingRole } from '../../../../../server/replica/role/leader/leading-role.ts';
import { DataTree } from '../../../../../storage/tree/data-tree.ts';
import {
  API_VERSION_PATH,
  encodeRequest,
  FLAGS_PATH,
} from '../../../../support/keeper-requests.ts';
import { create, createTtl, read } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';
import { largeMulti, SMALL_BUFFER, WITH_KEY } from '../../keeper-fixture.ts';

const ENSURE = { kind: 'createIfNotExists', path: '/a', data: '' } as const;

function start(withKey: readonly number[], options = {}): Promise<EnsembleScript> {
  const configOf = Object.fromEntries(withKey.map((sid) => [sid, WITH_KEY]));
  return EnsembleScript.start({ configOf, config: SMALL_BUFFER, ...options });
}

/** Connects as ClickHouse does. */
async function connect(
  script: EnsembleScript,
  sid: number,
): Promise<{ client: ScriptClient; hasFlags: boolean }> {
  const client = await script.session(sid, { timeOutMs: 10_000 });
  const hasFlags = (await client.errorOf(read(OpCode.getData, FLAGS_PATH))) === ErrorCode.OK;
  if (!hasFlags) await client.ask(read(OpCode.getData, API_VERSION_PATH));
  return { client, hasFlags };
}

/** Returns the running servers that announce the flags. */
async function announcing(script: EnsembleScript): Promise<number[]> {
  await script.run(50);
  const sids = [];
  for (const sid of script.sids.filter((it) => script.modeOf(it) !== null)) {
    if ((await script.client(sid).word('ftfl')).startsWith('filtered_list\t1')) sids.push(sid);
  }
  return sids;
}

async function restart(script: EnsembleScript, sid: number, hasKey: boolean): Promise<void> {
  const member = script.ensemble.member(sid);
  if (member.isUp) member.stop('kill');
  member.configChanges = hasKey ? WITH_KEY : { keeper: null };
  member.start();
  await script.until(() => script.sids.every((it) => script.modeOf(it) !== null));
}

async function makeLeader(script: EnsembleScript, sid: number): Promise<void> {
  if (script.modeOf(sid) === 'leader') return;
  void script.ensemble
    .member(script.inMode('leader'))
    .peer!.member!.handOvers.request(toServerId(sid));
  await script.until(
    () => script.modeOf(sid) === 'leader' && script.sids.every((it) => script.modeOf(it) !== null),
  );
}

test('the flags appear with the last member, and only ClickHouse is made to read them again', async () => {
  const script = await start([2, 3]);
  await makeLeader(script, 3);
  assert.match(script.narrative.join('\n'), /withholding the feature flags.*withoutRequests\D+1/);
  const [clickHouse, person] = [await connect(script, 2), await script.session(2)];
  assert.equal(clickHouse.hasFlags, false);
  assert.equal(await person.errorOf(read(OpCode.getData, FLAGS_PATH)), ErrorCode.NONODE);
  assert.equal(
    await person.errorOf(createTtl('/t', 1000)),
    ErrorCode.UNIMPLEMENTED,
    'server 1 lacks TTLs',
  );

  script.ensemble.member(1).stop('kill');
  assert.deepEqual(await announcing(script), [], 'server 1 may come back as it was');
  await restart(script, 1, true);
  assert.deepEqual(await announcing(script), [1, 2, 3]);
  assert.deepEqual([clickHouse.client.isClosed, person.isClosed], [true, false]);
  assert.equal((await connect(script, 2)).hasFlags, true);
  assert.equal(await person.errorOf(createTtl('/t', 1000)), ErrorCode.OK);
});

test('they outlast a hand-over, the loss of the leader, and then a restart of each other member', async () => {
  const script = await start([1, 2, 3]);
  await makeLeader(script, 1);
  const { client } = await connect(script, 2);
  await makeLeader(script, 3);
  assert.equal(await client.errorOf(encodeRequest(ENSURE)), ErrorCode.OK);
  script.ensemble.member(3).stop('kill');
  for (const sid of [null, 1, 2]) {
    if (sid !== null) script.ensemble.member(sid).stop('kill');
    if (sid !== null) script.ensemble.member(sid).start();
    await script.until(
      () =>
        [1, 2]
          .map((it) => script.modeOf(it))
          .sort()
          .join() === 'follower,leader',
    );
    assert.deepEqual(await announcing(script), [1, 2]);
  }
});

test('after a start of all servers, they wait for a member that nobody has seen', async () => {
  const script = EnsembleScript.make({ config: WITH_KEY });
  for (const sid of [1, 2]) script.ensemble.member(sid).start();
  await script.until(() => script.modeOf(1) !== null && script.modeOf(2) !== null);
  assert.deepEqual(await announcing(script), []);
  assert.match(script.narrative.join('\n'), /withholding the feature flags.*notSeen\D+3/);
  assert.match(await script.client(1).word('memb'), /"withholdsKeeperFlags":true/);
  await restart(script, 3, true);
  assert.doesNotMatch(await script.client(1).word('memb'), /withholds/);
  assert.deepEqual(await announcing(script), [1, 2, 3]);
});

test('an older follower ends the flags for new sessions; an older leader disconnects those that have them', async () => {
  const script = await start([1, 2, 3]);
  await makeLeader(script, 3);
  const [clickHouse, other] = [await connect(script, 2), await script.session(2)];
  await restart(script, 1, false);
  assert.deepEqual(await announcing(script), []);
  const multi = encodeRequest({ kind: 'multi', ops: [ENSURE] });
  assert.equal(await clickHouse.client.errorOf(multi), ErrorCode.OK);
  const ofOlder = await script.session(1);
  assert.equal(
    await ofOlder.errorOf(multi),
    ErrorCode.MARSHALLINGERROR,
    'it could not write the reply',
  );

  await makeLeader(script, 1);
  assert.equal(await other.errorOf(multi), ErrorCode.UNIMPLEMENTED);
  assert.equal(await other.errorOf(encodeRequest(ENSURE)), ErrorCode.UNIMPLEMENTED);
  assert.equal(await other.errorOf(create('/b')), ErrorCode.OK);
  assert.equal(clickHouse.client.isClosed, true);
  assert.match(script.narrative.join('\n'), /the leader lacks its requests/);
});

test('a witness needs no key', async () => {
  const script = await start([1, 2], { settings: { witness: 3 } });
  assert.deepEqual(await announcing(script), [1, 2]);
});

test('an observer behind a follower learns of each change', async () => {
  const script = await start([1, 2, 3, 4], {
    observerCount: 1,
    settings: { observerMasterPort: 2191 },
  });
  const masterId = script.ensemble.member(4).peer?.member?.role?.masterId;
  const sid = [1, 2, 3].find((it) => it !== masterId && script.modeOf(it) === 'follower')!;
  assert.equal(script.modeOf(masterId!), 'follower');
  assert.equal(await (await script.session(4)).errorOf(encodeRequest(ENSURE)), ErrorCode.OK);
  await restart(script, sid, false);
  assert.deepEqual(await announcing(script), []);
  await restart(script, sid, true);
  assert.deepEqual(await announcing(script), [1, 2, 3, 4]);
});

/** Returns whether a large multi reaches all running servers. If not, it must have reached none. */
async function takesLong(script: EnsembleScript, client: ScriptClient): Promise<boolean> {
  await script.run(50);
  const path = `/long-${script.nowMs}`;
  const peers = script.ensemble.members.flatMap(({ isUp, peer }) => (isUp ? [peer!] : []));
  const alerts = (): number =>
    peers.reduce((sum, it) => sum + it.metrics.long_request_count.value, 0);
  const before = alerts();
  const err = await client.errorOf(encodeRequest(largeMulti(path)));
  await script.run(50);
  const isTaken = err === ErrorCode.OK;
  assert.deepEqual([err, alerts() - before], isTaken ? [0, 0] : [ErrorCode.BADARGUMENTS, 1]);
  for (const { replica } of peers) assert.equal(replica.database.tree.find(path) >= 0, isTaken);
  return isTaken;
}

for (const observerMasterPort of [0, 2191]) {
  test(`large multis wait for every observer, with observerMasterPort=${observerMasterPort}`, async () => {
    const config = { ...WITH_KEY, ...SMALL_BUFFER };
    const script = EnsembleScript.make({
      config,
      observerCount: 1,
      settings: { observerMasterPort },
    });
    for (const sid of [1, 2, 3]) script.ensemble.member(sid).start();
    await script.until(() => [1, 2, 3].every((sid) => script.modeOf(sid) !== null));
    assert.deepEqual(await announcing(script), [1, 2, 3]);
    const { client } = await connect(script, script.inMode('follower'));
    assert.equal(await takesLong(script, client), false, 'nobody has seen it');
    assert.match(script.narrative.join('\n'), /rejecting multis.*notSeen\D+4/);
    await restart(script, 4, true);
    for (const sid of script.sids)
      assert(await takesLong(script, (await connect(script, sid)).client));
    await restart(script, 4, false);
    assert.equal(await takesLong(script, client), false);
    script.ensemble.member(4).stop('kill');
    assert.equal(await takesLong(script, client), false, 'it may come back as it was');
    await restart(script, 4, true);
    for (const sid of [4, script.inMode('leader')]) script.ensemble.member(sid).stop('kill');
    await script.until(() => script.sids.some((sid) => script.modeOf(sid) === 'leader'));
    assert(await takesLong(script, (await connect(script, script.inMode('leader'))).client));
  });
}

test('large multis end with the reconfig that adds an unknown member', async () => {
  const script = await start([1, 2, 3], { settings: { reconfigEnabled: true, skipACL: 'yes' } });
  await announcing(script);
  const { client } = await connect(script, script.inMode('follower'));
  const reconfig = (joiningServers: string | null, leavingServers: string | null) =>
    ({
      op: OpCode.reconfig,
      write: (writer) =>
        writeReconfigRequest(writer, {
          joiningServers,
          leavingServers,
          newMembers: null,
          curConfigId: INT64_MINUS_ONE,
        }),
    }) satisfies Parameters<ScriptClient['send']>[0];
  // The follower forwards both before it learns of the first.
  client.send(reconfig('server.9=server-9:2888:3888:observer;2181', null));
  assert.equal(await client.errorOf(encodeRequest(largeMulti('/a'))), ErrorCode.BADARGUMENTS);
  assert.equal(
    script.ensemble.member(script.inMode('leader')).peer!.metrics.long_request_count.value,
    1,
  );
  assert.equal(await client.errorOf(reconfig(null, '9')), ErrorCode.OK);
  await script.run(1000);
  assert(await takesLong(script, client));
});

for (const stalling of ['leader', 'follower']) {
  test(`there is no election if each ${stalling} stalls for a long multi`, async () => {
    const script = await start([1, 2, 3], { settings: { tickTime: 2000, syncLimit: 5 } });
    await script.run(2000);
    const { client } = await connect(script, script.inMode('leader'));
    const epochs = () =>
      script.ensemble.members.map(({ peer }) => peer!.replica.database.lastProcessedZxid.hi);
    const stall = async (): Promise<void> => {
      const members = script.ensemble.members.filter(({ peer }) => peer!.mode === stalling);
      for (const member of members) member.pause();
      await script.run(4000);
      for (const member of members) member.resume();
      await script.run(30_000);
    };
    const before = epochs();
    assert.equal(
      await client.errorOf(encodeRequest(largeMulti('/a', { count: 2200 }))),
      ErrorCode.OK,
    );
    await stall();
    assert.deepEqual(epochs(), before);
    await stall();
    assert.notDeepEqual(epochs(), before, 'a later stall is a failure again');
  });
}

test('the pause is announced before the step that proposes a large multi, which stalls', async (t) => {
  const script = await start([1, 2, 3]);
  await announcing(script);
  const { sid, peer } = script.ensemble.member(script.inMode('leader'));
  const { client } = await connect(script, sid);
  const calls: string[] = [];
  t.mock.method(peer!.member!.role as LeadingRole, 'expectPause', () => calls.push('pause'));
  t.mock.method(peer!.metrics.proposal_count, 'add', () => calls.push('propose'));
  await client.ask(encodeRequest(largeMulti('/short')));
  await client.ask(encodeRequest(largeMulti('/a', { count: 2200 })));
  assert.match(calls.join(), /^propose,(pause,)+propose/);
});

test('so is the pause for the end of a session with very many ephemeral nodes', async (t) => {
  const script = await start([]);
  const { sid, peer } = script.ensemble.member(script.inMode('leader'));
  const pause = t.mock.method(peer!.member!.role as LeadingRole, 'expectPause');
  const count = t.mock.method(DataTree.prototype, 'ephemeralCountOf');
  for (const [nodes, isAnnounced] of [
    [3000, false],
    [300_000, true],
  ] as const) {
    const client = await script.session(sid);
    const { database } = peer!.replica;
    const opened = database.lastProcessedZxid.lo;
    count.mock.mockImplementation(() => (database.lastProcessedZxid.lo === opened ? nodes : 0));
    await client.ask({ op: OpCode.closeSession, write: () => {} });
    assert.equal(pause.mock.callCount() > 0, isAnnounced);
  }
});

test('large multis stop before a member that returns without the key is synchronized', async (t) => {
  const script = await start([1, 2, 3]);
  await makeLeader(script, 3);
  assert.deepEqual(await announcing(script), [1, 2, 3]);
  const { onEpochAck } = Leader.prototype;
  const follow = t.mock.method(KeeperClients.prototype, 'follow');
  const decisions: unknown[] = [];
  t.mock.method(
    Leader.prototype,
    'onEpochAck',
    function (this: Leader<never>, ...args: Parameters<typeof onEpochAck>) {
      onEpochAck.apply(this, args);
      decisions.push(follow.mock.calls.at(-1)?.arguments[0].largeMultis);
    },
  );
  await restart(script, 1, false);
  assert.deepEqual(decisions, ['withheld']);
});
