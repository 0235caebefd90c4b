import { test } from 'node:test';
import { numbersIn } from './app-process.ts';
import { writeThroughKills } from './app-scenario.ts';
import {
  type ClickHouseServer,
  skipWithoutClickHouse,
  startClickHouse,
} from './clickhouse-server.ts';
import { enterLoopbackOnly } from './loopback-only.ts';
import type { RecordStore } from './numbered-records.ts';

const skip = skipWithoutClickHouse() || enterLoopbackOnly();

test('ClickHouse keeps each acknowledged row while leaders are killed', { skip }, (t) =>
  writeThroughKills(t, async (connectString, own) => {
    const servers = await Promise.all(
      ['a', 'b'].map((replica) => own(startClickHouse({ connectString, replica }))),
    );
    return { create: (name) => createTable(servers, name) };
  }),
);

/** Each insert takes a block number, and commits its part with a multi. */
async function createTable(
  servers: readonly ClickHouseServer[],
  name: string,
): Promise<RecordStore> {
  const engine = `ReplicatedMergeTree('/clickhouse/${name}', '{replica}')`;
  const sql = `CREATE TABLE ${name} (n UInt32) ENGINE = ${engine} ORDER BY n`;
  for (const server of servers) await server.query(sql);
  return {
    name,
    write: (record, replica) => servers[replica]!.query(`INSERT INTO ${name} VALUES (${record})`),
    read: async (replica) => numbersIn(await servers[replica]!.query(`SELECT n FROM ${name}`)),
  };
}
