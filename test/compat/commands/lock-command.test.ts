import { test } from 'node:test';
import { connect } from '../../../client/index.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { assertCutEndsAll, SKIP_LOCK } from '../../support/lock-run.ts';

test('on Apache ZooKeeper, a cut connection ends all processes of okapi lock in time', {
  skip: skipWithoutApache() || SKIP_LOCK,
  timeout: 120_000,
}, async (t) => {
  const server = await startApache({ config: { tickTime: '500' } });
  const client = await connect(`${server.host}:${server.port}`);
  t.after(() => client.close().finally(() => server.stop()));
  await assertCutEndsAll(t, server, client);
});
