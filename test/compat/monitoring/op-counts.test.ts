/** The counters of operations and TTL znodes, which Apache ZooKeeper has from 3.10 on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { CreateMode, connect } from '../../../client/index.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { SERVERS } from '../../support/servers.ts';
import { until } from '../../support/until.ts';

const EXPECTED = {
  op_count_add_watch: 1,
  op_count_check: 0,
  op_count_check_watches: 0,
  op_count_close_session: 1,
  op_count_create: 3,
  op_count_create_session: 1,
  op_count_delete: 1,
  op_count_exists: 20,
  op_count_get_acl: 1,
  op_count_get_all_children_number: 1,
  op_count_get_children: 40,
  op_count_get_data: 21,
  op_count_get_ephemerals: 1,
  op_count_multi: 2,
  op_count_multi_read: 0,
  op_count_reconfig: 0,
  op_count_remove_watches: 0,
  op_count_set_acl: 1,
  op_count_set_data: 1,
  op_count_set_watches: 0,
  op_count_sync: 1,
  op_count_who_am_i: 1,
  op_count_total: 97,
  ttl_node_created_count: 2,
  ttl_node_deleted_count: 1,
};

/** The number of pings depends on the time, so they are left out. */
async function countsOf(port: number) {
  const rows = (await fourLetterWord(port, 'mntr')).matchAll(
    /^zk_((?:op_count|ttl_node)\w+)\t(.*)/gm,
  );
  const { op_count_ping: pings, ...counts } = Object.fromEntries(
    [...rows].map(([, name, value]) => [name, Number(value)]),
  );
  return { ...counts, op_count_total: counts.op_count_total - pings };
}

for (const { name, skip, start } of SERVERS) {
  test(`${name} counts operations and TTL znodes`, { skip }, async (t) => {
    const server = await start({ config: { extendedTypesEnabled: 'true' } });
    t.after(() => server.stop());
    const client = await connect({ servers: `127.0.0.1:${server.port}` });
    t.after(() => client.close());
    await client.create('/a');
    await assert.rejects(client.create('/a'));
    await assert.rejects(client.getData('/none'));
    for (const path of ['/t1', '/t2'])
      await client.create(path, null, { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 600_000 });
    await client.delete('/t1');
    await client.setData('/a', 'x');
    await client.setACL('/a', (await client.getACL('/a')).acl);
    await client.transaction().create('/b').commit();
    await assert.rejects(client.transaction().create('/b').commit());
    // A socket thread reports these in batches of several kinds.
    for (let round = 0; round < 20; round++) {
      await client.getData('/a');
      await client.exists('/a');
      await client.getChildren('/a');
      await client.getChildrenWithStat('/a');
    }
    await client.sync('/');
    await client.whoAmI();
    await client.getEphemerals();
    await client.getAllChildrenNumber('/');
    await client.addWatch('/a', () => {});
    await client.close();
    let counts = {};
    await until(
      async () => {
        counts = await countsOf(server.port);
        return isDeepStrictEqual(counts, EXPECTED);
      },
      () => JSON.stringify(counts),
    );
  });
}
