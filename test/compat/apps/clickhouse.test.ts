import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithoutRelay } from '../../bench/throughput/delayed-links.ts';
import { numbersIn } from './app-process.ts';
import { writeThroughFaults } from './app-scenario.ts';
import {
  type ClickHouseServer,
  createTable,
  skipWithoutClickHouse,
  startClickHouse,
} from './clickhouse-server.ts';
import { enterLoopbackOnly } from './loopback-only.ts';
import { eventually } from './numbered-records.ts';

const skip = skipWithoutClickHouse() || skipWithoutRelay() || enterLoopbackOnly();

test('ClickHouse keeps each acknowledged row through kills, undo, copy, restore', { skip }, (t) =>
  writeThroughFaults(t, async (connectStringOf, own) => {
    const servers = await Promise.all(
      ['a', 'b'].map((replica, i) =>
        own(startClickHouse({ connectString: connectStringOf(i), replica })),
      ),
    );
    return {
      top: '/clickhouse',
      servers,
      create: (name) => createTable(servers, name),
      prepare: ({ name }) => mergeParts(servers, name),
      resume: ({ name }) => restartReplicas(servers, name),
    };
  }),
);

function restartReplicas(servers: readonly ClickHouseServer[], name: string): Promise<unknown> {
  return Promise.all(servers.map((it) => it.query(`SYSTEM RESTART REPLICA ${name}`)));
}

/**
 * A new part is dropped without an error if a merged part covers its block number. The sources of
 * the merge must be gone, too: as long as one has the same name, the insert fails.
 */
async function mergeParts(servers: readonly ClickHouseServer[], name: string): Promise<void> {
  // If a kill has interrupted the commit of a part, ClickHouse keeps the part for five minutes, and
  // merges nothing across it. A restart sets it aside at once.
  await restartReplicas(servers, name);
  const parts = `SELECT level FROM system.parts WHERE table = '${name}'`;
  return eventually(async () => {
    for (const server of servers) {
      if (numbersIn(await server.query(parts)).length > 1)
        await server.query(`OPTIMIZE TABLE ${name}`);
      assert.equal(
        numbersIn(await server.query(parts)).length,
        1,
        `parts of ${name} on ${server.name}`,
      );
    }
  });
}
