/** An Okapi follower whose `jute.maxbuffer` is smaller than that of its Apache leader. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { until } from '../../support/until.ts';

const MAX_BYTES = 0x9f_ffff;
const DATA_BYTES = 2_500_000;

test('a follower accepts txns above its jute.maxbuffer from an Apache leader with a larger one', {
  skip: skipWithoutOkapi() || skipWithoutApache(),
}, async (t) => {
  const ensemble = await Ensemble.make({
    1: { kind: 'okapi' },
    2: { kind: 'apache' },
    3: { kind: 'apache' },
  });
  t.after(() => ensemble.remove());
  for (const sid of [2, 3]) {
    ensemble.member(sid).properties = { 'jute.maxbuffer': String(MAX_BYTES) };
  }
  await ensemble.startAll([2, 3]);
  await ensemble.start(1);
  const options = { maxFrameBytes: MAX_BYTES };
  const writer = await connect({ servers: ensemble.member(3).address, ...options });
  t.after(() => writer.close());
  await writer.create('/long', Buffer.alloc(DATA_BYTES, 'x'));

  const follower = ensemble.member(1);
  for (const restart of [false, true]) {
    if (restart) {
      await follower.end('SIGKILL');
      await ensemble.start(1);
    }
    const reader = await connect({ servers: follower.address, ...options });
    await reader.sync('/');
    assert.equal((await reader.getData('/long')).data?.length, DATA_BYTES);
    await reader.close();
  }
  await until(
    async () => (await follower.figure('zk_server_state')) === 'follower',
    () => 'it does not follow',
  );
  assert.equal(await follower.figure('zk_looking_count'), '1');
});
