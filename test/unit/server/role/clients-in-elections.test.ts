/** Clients of followers while a new leader is elected. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { EventType } from '../../../../protocol/watch-event.ts';
import { create, read, setData } from '../../../vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../ensemble-script.ts';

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

test('a client of a follower is disconnected if a write is pending, or if no leader follows', async () => {
  const script = await EnsembleScript.start();
  const leader = script.inMode('leader');
  const [next = 0, last = 0] = script.sids.filter((sid) => sid !== leader);
  const [writer, reader] = [await script.session(next), await script.session(next)];
  writer.send(create('/a'));
  await script.run(1);
  script.ensemble.member(leader).stop('kill');
  await script.until(() => writer.isClosed);
  await script.until(() => [next, last].every((sid) => script.modeOf(sid) !== null));
  assert.equal(reader.isClosed, false);
  assert.notEqual(await reader.errorOf(create('/b')), null);

  script.ensemble.member(last).stop('kill');
  await script.until(() => reader.isClosed);
});
