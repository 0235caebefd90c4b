/**
 * A leader that was paused while the others elected another one, and the replies to its clients
 * when it continues.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';

/** A follower detects the loss of its leader after 2 s. */
const CONFIG = { tickTime: '500', initLimit: '60', syncLimit: '4' };

test('a read after a sync never returns data that was overwritten before the request', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const ensemble = await Ensemble.make(
    { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } },
    { config: CONFIG },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const leader = await ensemble.leader();
  const others = [...ensemble.members.values()].filter((member) => member !== leader);
  const sessionTimeoutMs = 60_000;
  const reader = await connect({ servers: leader.address, sessionTimeoutMs });
  const servers = others.map(({ address }) => address).join();
  const writer = await connect({ servers, sessionTimeoutMs });
  t.after(() => Promise.all([reader.close(), writer.close()]));
  await writer.create('/node', Buffer.from('old'));
  await reader.sync('/node');
  assert.equal(String((await reader.getData('/node')).data), 'old');

  await leader.server.kill('SIGSTOP');
  // The first attempt may fail. The last one is acknowledged by the new leader.
  for (let isWritten = false; !isWritten;) {
    isWritten = await writer.setData('/node', Buffer.from('new')).then(
      () => true,
      () => false,
    );
  }
  // These requests wait in the socket of the old leader, which does not know yet that it has no
  // followers.
  const answers = Promise.allSettled([reader.sync('/node'), reader.getData('/node')]);
  await new Promise((resolve) => setImmediate(resolve));
  await leader.server.kill('SIGCONT');
  const [synced, read] = await answers;
  if (synced.status === 'fulfilled' && read.status === 'fulfilled') {
    assert.equal(String(read.value.data), 'new');
  }
  // The server finds the others, and then informs the client.
  await reader.whenConnected();
  await reader.sync('/node');
  assert.equal(String((await reader.getData('/node')).data), 'new');
});
