/** Clients of followers while a new leader is elected. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { EventType } from '../../../../../protocol/watch-event.ts';
import { create, read, setData } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

function eventsOf(client: ScriptClient): number[] {
  return client.received.flatMap((frame) => (frame.kind === 'event' ? [frame.type] : []));
}

for (const [name, options] of Object.entries({
  'three voters': {},
  'five voters with slow disks': { voterCount: 5, latencyMs: [0, 5] as const },
})) {
  test(`clients of learners stay connected when the leader crashes (${name})`, async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const script = await EnsembleScript.start({ ...options, tickTimeMs: 2000 }, seed);
      const leader = script.inMode('leader');
      const others = script.sids.filter((sid) => sid !== leader);
      const clients = await Promise.all(others.map((sid) => script.session(sid)));
      assert.equal(await clients[0]!.errorOf(create('/a')), ErrorCode.OK);
      await script.run(100);
      for (const client of clients) {
        assert.equal(await client.errorOf(read(OpCode.getData, '/a', true)), ErrorCode.OK);
      }
      script.ensemble.member(leader).stop('kill');
      await script.until(() => others.some((sid) => script.modeOf(sid) === 'leader'));
      await script.until(() => others.every((sid) => script.modeOf(sid) !== null));
      assert(clients.every((client) => !client.isClosed));
      assert.equal(await clients[0]!.errorOf(setData('/a', 'new')), ErrorCode.OK);
      await script.until(() =>
        clients.every((client) => eventsOf(client).includes(EventType.NodeDataChanged)),
      );
      for (const client of clients) assert.notEqual(await client.errorOf(create('/a/b')), null);
    }
  });
}

test('a connection without a request outlasts the wait for a leader, since it may be a probe', async () => {
  const script = await EnsembleScript.start();
  const left = script.inMode('follower');
  const [reader, silent] = [await script.session(left), script.client(left)];
  await script.run(10);
  for (const sid of script.sids) if (sid !== left) script.ensemble.member(sid).stop('kill');
  await script.until(() => reader.isClosed);
  await script.run(10);
  assert.equal(silent.isClosed, false);
  await silent.handshake();
  await script.until(() => silent.isClosed);
});

test('a client that has written through another server is not kept by the one that it has left', async () => {
  const script = await EnsembleScript.start({ tickTimeMs: 2000 });
  const { network } = script.ensemble;
  const leader = script.ensemble.member(script.inMode('leader'));
  const left = script.ensemble.member(script.inMode('follower'));
  const old = await script.session(left.sid);
  assert.equal(await old.errorOf(create('/a')), ErrorCode.OK);
  network.block(leader.name, left.name);
  const moved = script.client(leader.sid);
  await moved.handshake(old.credentials);
  assert.equal(await moved.errorOf(setData('/a', 'new')), ErrorCode.OK);
  network.reset(leader.name, left.name);
  network.unblock(leader.name, left.name);
  leader.stop('kill');
  await script.until(() => script.modeOf(left.sid) === null);
  assert.equal(old.isClosed, false);
  assert.equal(await old.errorOf(setData('/a', 'late')), null);
  await script.until(() => script.modeOf(left.sid) !== null);
  const seen = await (await script.session(left.sid)).ask(read(OpCode.getData, '/a'));
  assert.equal(Buffer.from(seen?.body.readBuffer() ?? []).toString(), 'new');
});
