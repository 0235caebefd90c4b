/** The end of a real socket is noticed behind requests that wait for a leader. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../../client/io/connect.ts';
import { Ensemble } from '../../../support/ensemble.ts';
import { requestFrame } from '../../../support/frames.ts';
import { create, setData } from '../../../support/vectors/requests.ts';
import { WireClient } from '../../../support/wire-client.ts';

test('a write is dropped if its client closes the connection while there is no leader', async (t) => {
  const plan = { kind: 'okapi' } as const;
  const config = { maxSessionTimeout: '60000', syncLimit: '80' };
  const ensemble = await Ensemble.make({ 1: plan, 2: plan, 3: plan }, { config });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const { leader, others } = await ensemble.whenWhole();
  const clients = [];
  for (const how of ['fin', 'rst'] as const) {
    const wire = await WireClient.withSession({ port: leader.ports.client }, 60_000);
    clients.push({ how, wire });
  }
  await Promise.all(others.map((it) => it.end('SIGKILL')));
  await leader.untilNotReady(/no leader/);

  for (const { how, wire } of clients) {
    const from = leader.server.log().length;
    // More than a paused socket reads by itself.
    const requests = [create(`/${how}`), setData('/', 'x'.repeat(500_000))];
    const bytes = Buffer.concat(requests.map((it, at) => requestFrame(it, at + 1)));
    await new Promise((resolve) => wire.socket.write(bytes, resolve));
    wire.disconnect(how);
    await leader.untilLogged(/closed by the client/, from);
  }
  await ensemble.start(others[0]!.sid);
  await leader.untilReady();
  const client = await connect(leader.address);
  t.after(() => client.close());
  assert.deepEqual(await client.getChildren('/'), ['zookeeper']);
});
