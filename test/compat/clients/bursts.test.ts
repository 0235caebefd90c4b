/** Bursts of large writes in mixed ensembles. Apache's servers forward them without a window. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withBystanders } from '../../bench/burst/bystanders.ts';
import { createZnode, sendBurst } from '../../bench/burst/send-burst.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';

const config = { tickTime: '2000', syncLimit: '10', maxSessionTimeout: '40000' };

for (const [follower, leader] of [
  ['apache', 'okapi'],
  ['okapi', 'apache'],
] as const) {
  test(`a burst through both members succeeds with the leader ${leader}`, {
    skip: skipWithoutOkapi() || skipWithoutApache(),
  }, async (t) => {
    const ensemble = await Ensemble.make({ 1: { kind: follower }, 2: { kind: leader } });
    t.after(() => ensemble.remove());
    await Promise.all([1, 2].map((sid) => ensemble.start(sid, { config })));
    assert.equal((await ensemble.leader()).sid, 2);
    const ports = [1, 2].map((sid) => ensemble.member(sid).server.port);
    await createZnode(ports[0]!, '/burst');
    const [failedCount, seen] = await withBystanders(ports, () =>
      sendBurst({
        ports: [...ports, ...ports],
        writeCount: 80,
        dataBytes: 300_000,
        path: '/burst',
      }),
    );
    assert.deepEqual([failedCount, seen.failedCount], [0, 0]);
  });
}
