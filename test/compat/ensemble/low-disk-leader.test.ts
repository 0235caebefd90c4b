import { equal, notEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';

/** In KiB. More than any disk has, so that the disk of the leader is always low. */
const LOW_WATER = { diskLowWaterInKb: String(2 ** 40) };

for (const kind of ['okapi', 'apache'] as const) {
  test(`a leader below the disk's low-water mark gives way when a quorum has room (${kind})`, {
    skip: skipWithoutOkapi() || (kind === 'apache' && skipWithoutApache()),
  }, async (t) => {
    const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind: 'okapi' } });
    t.after(() => ensemble.remove());
    // Without data, the server with the larger id is elected.
    const [low] = await Promise.all([ensemble.start(3, { config: LOW_WATER }), ensemble.start(1)]);
    if (kind === 'apache') {
      await low.untilLogged(/keeping the leadership/);
      equal((await ensemble.leader()).sid, 3);
    }
    await ensemble.start(2);
    // Only a write shows that the disk of Apache's server works.
    if (kind === 'apache') {
      const client = await connect({ servers: low.address });
      t.after(() => client.close());
    }
    await low.untilLogged(/giving up the leadership[\s\S]*"?follower/);
    notEqual((await ensemble.leader()).sid, 3);
    const writer = await connect({ servers: low.address });
    t.after(() => writer.close());
    await writer.create('/a');
  });
}
