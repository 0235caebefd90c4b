import { equal, notEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/index.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { until } from '../../support/until.ts';
import { hangingDisk } from '../../system/fault/hanging-disk.ts';

test('followers of Apache ZooKeeper replace a leader whose disk hangs', {
  skip: skipWithoutApache(),
}, async (t) => {
  const disk = await hangingDisk(t);
  if (disk === null) return;
  const ensemble = await Ensemble.make(
    { 1: { kind: 'apache' }, 2: { kind: 'apache' }, 3: { kind: 'okapi' } },
    { config: { syncLimit: '16' }, env: disk.env },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll([3, 1]);
  const apaches = [ensemble.member(1), await ensemble.start(2)];
  const okapi = await ensemble.leader();
  equal(okapi.sid, 3);

  const before = await connect({ servers: ensemble.member(1).address });
  await disk.hang(okapi.dataDir);
  // The leader resigns only after both followers have logged this write. Its reply can be lost.
  await Promise.allSettled([before.create('/during', null)]);
  await until(async () => {
    const states = await Promise.all(apaches.map((it) => it.figure('zk_server_state')));
    return states.sort().join() === 'follower,leader';
  });

  await before.close();
  await disk.recover();
  await until(async () => (await okapi.figure('zk_server_state')) === 'follower');
  const after = await connect({ servers: okapi.address });
  notEqual(await after.exists('/during'), null);
  await after.close();
});
