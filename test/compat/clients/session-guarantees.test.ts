/**
 * Guarantees for the requests of a session, with many clients that send random requests in random
 * pieces. `OKAPI_SESSION_SEEDS` extends the test.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { metric } from '../../support/metric.ts';
import { Random } from '../../support/random.ts';
import { SERVERS } from '../../support/servers.ts';
import { CheckedClient } from './checked-client.ts';

const SEED_COUNT = Number(process.env['OKAPI_SESSION_SEEDS'] ?? 4);
const CLIENT_COUNT = 6;
const BATCH_COUNT = 150;
const READ_COUNT = 100;

for (const kind of SERVERS) {
  describe(`a session on ${kind.name}`, { skip: kind.skip }, () => {
    test('sees its own writes, never an earlier state, and each event before the change', async (t) => {
      const server = await kind.start({});
      t.after(() => server.stop());
      for (let seed = 1; seed <= SEED_COUNT; seed++) {
        const random = new Random(seed);
        const clients = await Promise.all(
          Array.from({ length: CLIENT_COUNT }, (_, index) =>
            CheckedClient.connect(server.port, random.fork(), `seed ${seed}, client ${index}`),
          ),
        );
        await Promise.all(clients.map((client) => client.run(BATCH_COUNT)));
        const eventCount = clients.reduce((sum, client) => sum + client.eventCount, 0);
        assert.ok(eventCount > 20, `seed ${seed}: only ${eventCount} events`);
        await Promise.all(clients.map((client) => client.close()));
      }
    });

    test('has its reads in the statistics as soon as somebody asks', async (t) => {
      const server = await kind.start({});
      t.after(() => server.stop());
      const zk = await connect(`127.0.0.1:${server.port}`);
      await zk.create('/counted');
      const countOf = (): Promise<number> => metric(server.port, 'zk_cnt_readlatency');
      const before = await countOf();
      for (let i = 0; i < READ_COUNT; i++) await zk.getData('/counted');
      const found = (await countOf()) - before;
      // The client can send a ping meanwhile.
      assert.ok(found >= READ_COUNT && found <= READ_COUNT + 2, `${found} reads`);
      await zk.close();
    });
  });
}
