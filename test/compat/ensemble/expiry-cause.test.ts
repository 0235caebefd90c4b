import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { OpCode } from '../../../protocol/op-code.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { read } from '../../support/vectors/requests.ts';
import { WireSession } from '../../support/wire-client.ts';

test('the expiry of a client that has moved to Apache ZooKeeper does not blame the servers alone', {
  skip: skipWithoutApache(),
}, async (t) => {
  const config = { apacheSessionPasswords: 'true' };
  const ensemble = await Ensemble.make({ 1: { kind: 'okapi' }, 2: { kind: 'apache' } }, { config });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  assert.equal((await ensemble.leader()).sid, 2);
  const [okapi, apache] = [ensemble.member(1), ensemble.member(2)];
  const first = await WireSession.open(okapi.server, { timeoutMs: 5000 });
  first.disconnect();
  const moved = await WireSession.open(apache.server, first.identity);
  // The client works there for more than three ticks, which its first server cannot see.
  for (let count = 0; count < 5; count += 1) {
    await delay(500);
    await moved.get(read(OpCode.exists, '/'));
  }
  await okapi.untilLogged(/session expired/);
  assert.match(okapi.server.log(), /cause.*it moved to another server, or/);
});
