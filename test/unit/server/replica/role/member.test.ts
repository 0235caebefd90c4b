/** Effects of zoo.cfg on a member, tested with whole ensembles. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeInitialMessage } from '../../../../../protocol/election-handshake.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { INT64_ZERO, int64FromNumber } from '../../../../../protocol/int64.ts';
import { encodeNotification } from '../../../../../protocol/notification.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { frame } from '../../../../support/frames.ts';
import { create, read } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

/** Resolves when server `sid` has the node. */
async function untilSeen(script: EnsembleScript, sid: number, path: string): Promise<void> {
  await script.until(() => {
    const { peer } = script.ensemble.member(sid);
    return peer !== null && peer.replica.database.tree.find(path) >= 0;
  });
}

test('the leader accepts no clients when leaderServes=no', async () => {
  const script = await EnsembleScript.start({ settings: { leaderServes: 'no' } });
  const leader = script.inMode('leader');
  assert.equal(await script.client(leader).handshake(), null);
  assert.match(await script.client(leader).word('srvr'), /not currently serving/);
  // As with Apache's server, commands by HTTP are executed.
  const status = script.ensemble.member(leader).ops?.http.commands.status();
  assert.equal(status?.serving === true && status.mode, 'leader');
  const client = await script.session(script.inMode('follower'));
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
});

test('an observer without a log receives the whole tree again after each start', async () => {
  const script = await EnsembleScript.start({
    observerCount: 1,
    settings: { syncEnabled: false },
  });
  const client = await script.session(1);
  const observer = script.ensemble.member(4);
  for (const path of ['/a', '/b']) {
    assert.equal(await client.errorOf(create(path)), ErrorCode.OK);
    await untilSeen(script, 4, path);
    const files = observer.disk.paths.filter((file) => /\/(?:log|snapshot)\./.test(file));
    assert.deepEqual(files, []);
    observer.stop('kill');
    observer.start();
    await script.until(() => script.modeOf(4) === 'observer');
    await untilSeen(script, 4, path);
  }
  const there = await script.session(4);
  assert.equal(await there.errorOf(create('/by-the-observer')), ErrorCode.OK);
});

test('an observer waits for observer.reconnectDelayMs when it has lost its leader', async () => {
  const script = await EnsembleScript.start({
    observerCount: 1,
    settings: { 'observer.reconnectDelayMs': 20_000, 'observer.election.DelayMs': 0 },
  });
  script.ensemble.network.reset('zk4', `zk${script.inMode('leader')}`);
  await script.until(() => script.modeOf(4) === null);
  await script.run(19_000);
  assert.equal(script.modeOf(4), null);
  await script.run(3000);
  assert.equal(script.modeOf(4), 'observer');
});

test('four of nine servers are a quorum when they are majorities of two of three groups', async () => {
  const groups = { 'group.1': '1:2:3', 'group.2': '4:5:6', 'group.3': '7:8:9' };
  const script = await EnsembleScript.start({ voterCount: 9, settings: groups });
  const client = await script.session(1);
  for (const sid of [3, 6, 7, 8, 9]) script.ensemble.member(sid).stop('kill');
  await script.until(() => [1, 2, 4, 5].some((sid) => script.modeOf(sid) === 'leader'));
  await script.until(() => [1, 2, 4, 5].every((sid) => script.modeOf(sid) !== null));
  const back = script.client(1);
  assert.notEqual((await back.handshake(client.credentials))?.timeOut, 0);
  assert.equal(await back.errorOf(create('/a')), ErrorCode.OK);
  // Five servers are a majority of nine, but these five are a majority in one group only.
  for (const sid of [7, 8, 9]) script.ensemble.member(sid).start();
  for (const sid of [2, 5]) script.ensemble.member(sid).stop('kill');
  const left = [1, 4, 7, 8, 9];
  await script.until(() => left.every((sid) => script.modeOf(sid) === null));
  await script.run(20_000);
  assert.ok(left.every((sid) => script.modeOf(sid) === null));
});

test('a server never becomes leader when its weight is 0, even with the highest id', async () => {
  const weights = { 'group.1': '1:2:3', 'weight.1': 1, 'weight.2': 1, 'weight.3': 0 };
  const script = await EnsembleScript.start({ settings: weights });
  assert.equal(script.modeOf(3), 'follower');
  assert.equal(script.inMode('leader'), 2);
  const client = await script.session(3);
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
});

test('a server that starts while the others elect a leader delays none of them', async () => {
  for (const seed of [1, 3]) {
    for (const laterMs of [6, 9, 12]) {
      const script = EnsembleScript.make({}, seed);
      // Server 2 finds that 3 does not run, and is elected. Server 1 may still vote for 3.
      for (const [sid, ms] of [
        [2, 30],
        [1, laterMs],
        [3, 0],
      ] as const) {
        script.ensemble.member(sid).start();
        await script.run(ms);
      }
      await script.run(1000);
      const modes = script.sids.map((sid) => script.modeOf(sid)).sort();
      assert.deepEqual(modes, ['follower', 'follower', 'leader'], `${seed}, ${laterMs} ms`);
    }
  }
});

test('a member with an unresolvable host name delays no others, and joins when the name resolves', async () => {
  const script = EnsembleScript.make();
  const { network } = script.ensemble;
  network.setResolvable('zk1', false);
  script.ensemble.start();
  await script.until(() => [2, 3].every((sid) => script.modeOf(sid) !== null));
  assert.ok(script.nowMs < 5000, `after ${script.nowMs} ms`);
  const client = await script.session(2);
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
  network.setResolvable('zk1', true);
  await script.until(() => script.modeOf(1) !== null);
  const there = await script.session(1);
  await untilSeen(script, 1, '/a');
  assert.equal(await there.errorOf(read(OpCode.exists, '/a')), ErrorCode.OK);
});

test('a leader follows another server when its voter has changed its mind in the same packet', async () => {
  const script = EnsembleScript.make();
  const { network } = script.ensemble;
  script.ensemble.member(1).start();
  await script.run(100);
  // An Apache server with the largest sid dials, and votes for 1, then for itself.
  const votes = [1, 3].map((leader) => {
    const body = encodeNotification({
      state: 'LOOKING',
      leader: int64FromNumber(leader),
      zxid: INT64_ZERO,
      electionEpoch: int64FromNumber(1),
      peerEpoch: INT64_ZERO,
      config: script.ensemble.member(1).config.ensemble?.quorum.text ?? '',
      lineage: null,
    });
    return frame(body);
  });
  const greeting = encodeInitialMessage({
    sid: int64FromNumber(3),
    endpoints: [{ host: 'zk3', port: 3888 }],
  });
  const link = network.startHost('zk3').dial({ host: 'zk1', port: 3888 }, 1000, {
    onOpen: () => link.write(Buffer.concat([greeting, ...votes]), () => {}),
    onData: () => {},
    onClosed: (reason) => assert.fail(reason),
  });
  const { peer } = script.ensemble.member(1);
  await script.until(() => script.narrative.some((it) => /leader elected.*LEADING/.test(it)));
  await script.run(300);
  assert.equal(peer?.member?.leaderId, 3);
  assert.equal(peer?.member?.peerState, 'FOLLOWING');
});
