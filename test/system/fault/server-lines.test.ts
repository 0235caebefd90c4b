/** Server lines that are changed on one server after the other, as with Apache ZooKeeper 3.4. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { until } from '../../support/until.ts';

const OLD = [1, 2, 3];
const NEW = [1, 2, 3, 4, 5];

test('an ensemble grows from three servers to five in one step, with one leader at any time', async (t) => {
  const plan = { kind: 'okapi' } as const;
  const ensemble = await Ensemble.make({ 1: plan, 2: plan, 3: plan, 4: plan, 5: plan });
  t.after(() => ensemble.remove());
  await Promise.all(OLD.map((sid) => ensemble.start(sid, { servers: OLD })));
  const first = await ensemble.leader();
  const client = await connect(ensemble.connectString);
  t.after(() => client.close());
  await client.create('/count', Buffer.from('0'));

  const others = OLD.filter((sid) => sid !== first.sid);
  // The first restarted server and the new ones are a majority of five. They join the present
  // leader.
  const [restarted = 0] = others;
  await ensemble.member(restarted).end('SIGTERM');
  await Promise.all([restarted, 4, 5].map((sid) => ensemble.start(sid, { servers: NEW })));
  assert.equal(await first.figure('zk_server_state'), 'leader');
  assert.match(ensemble.member(4).server.log(), /elects one only with a quorum of both lists/);
  await client.setData('/count', Buffer.from('1'));

  for (const sid of [...others.slice(1), first.sid]) {
    await ensemble.member(sid).end('SIGTERM');
    await ensemble.start(sid, { servers: NEW });
  }
  await until(
    async () => (await (await ensemble.leader()).figure('zk_synced_followers')) === '4',
    () => 'not all servers follow one leader',
  );
  for (const { address } of ensemble.running) {
    const reader = await connect(address);
    await reader.sync('/count');
    assert.equal(String((await reader.getData('/count')).data), '1', address);
    await reader.close();
  }
});
