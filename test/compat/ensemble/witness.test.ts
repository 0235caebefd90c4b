/**
 * A witness in an ensemble whose servers with data are replaced, from Apache ZooKeeper to Okapi.
 */
import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { until } from '../../support/until.ts';

test('a witness ignores Apache leaders, and votes when Okapi has replaced them', {
  skip: skipWithoutApache(),
}, async (t) => {
  // All servers have the same zoo.cfg, in which Apache ZooKeeper ignores the key.
  const ensemble = await Ensemble.make(
    { 1: { kind: 'apache' }, 2: { kind: 'apache' }, 3: { kind: 'okapi' } },
    { config: { witness: '3' } },
  );
  t.after(() => ensemble.remove());
  const witness = await ensemble.start(3, { ready: 'answering' });
  await ensemble.startAll([1, 2]);
  const client = await connect({ servers: ensemble.connectString, sessionTimeoutMs: 60_000 });
  t.after(() => client.close());
  await client.create('/node', Buffer.from('by Apache'));
  await witness.untilLogged(/this witness has no vote while a server of Apache ZooKeeper leads/);

  for (const sid of [1, 2]) {
    await ensemble.member(sid).end('SIGTERM');
    await ensemble.start(sid, { kind: 'okapi' });
  }
  const modeOf = (): Promise<string | undefined> => witness.figure('zk_server_state');
  await until(
    async () => (await modeOf()) === 'witness',
    () => witness.server.log(),
  );
  const leader = await ensemble.leader();
  await leader.end('SIGKILL');
  // The client may not have noticed yet that its server has ended.
  const write = (): Promise<boolean> =>
    client.setData('/node', Buffer.from('by one server and the witness')).then(
      () => true,
      () => false,
    );
  await until(write, () => 'nothing can be written');
  await ensemble.start(leader.sid);
  equal(String((await client.getData('/node')).data), 'by one server and the witness');
});
