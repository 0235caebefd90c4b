/**
 * What ClickHouse's present client gains from the requests of its Keeper: Okapi with and without
 * `clickhouse.enabled`, and Apache ZooKeeper, in turn. Each is one server that stays for all
 * rounds. The times are those of the queries, inside the client's process.
 *
 *   npm run bench -- clickhouse --rounds 7 --dir /var/tmp
 */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { OpCode } from '../../protocol/op-code.ts';
import { Chdb, skipWithoutChdb } from '../compat/apps/chdb.ts';
import { requestFrame } from '../support/frames.ts';
import { create, multi } from '../support/vectors/requests.ts';
import { WireSession } from '../support/wire-client.ts';
import { table } from './at-size/report.ts';
import { apache, BenchServer, OKAPI, type ServerKind } from './at-size/servers.ts';
import { enterOwnNetwork } from './own-network.ts';
import { record } from './samples.ts';

const HEAP_MB = 1000;
const INSERTED_ROWS = 12_000;
const DROPPED_ROWS = 10_000;
/** Five times as fast as Apache's server. */
const TARGET = 0.2;

const CASES = {
  insert: 'insert 12,000 rows into a KeeperMap',
  scan: 'scan them',
  drop: 'drop a KeeperMap of 10,000 rows',
  dropReplicated: 'drop a replicated table with 10,000 znodes',
} as const;

type Case = keyof typeof CASES;
type Times = Readonly<Record<Case, number>>;
type Contestant = {
  readonly name: string;
  readonly port: number;
  readonly chdb: Chdb;
  readonly rounds: Times[];
};

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '7' },
    // Rounds that are not counted, in which both runtimes compile their code.
    'warm-up': { type: 'string', default: '3' },
    dir: { type: 'string', default: tmpdir() },
  },
});
const warmUpRounds = Number(values['warm-up']);
const other = apache(HEAP_MB);
if ('missing' in other) throw new Error(other.missing);
const missing = skipWithoutChdb();
if (missing !== false) throw new Error(missing);
enterOwnNetwork('clickhouse');

const directory = mkdtempSync(path.join(values.dir, 'okapi-bench-'));
const processes: (BenchServer | Chdb)[] = [];
try {
  const withKey = await start('Okapi with the key', OKAPI, { 'clickhouse.enabled': 'true' });
  const others = [await start('Okapi without it', OKAPI), await start(other.name, other)];
  const all = [withKey, ...others];
  for (let round = 0; round < warmUpRounds + Number(values.rounds); round++) {
    for (let turn = 0; turn < all.length; turn++) {
      const { name, port, chdb, rounds } = all[(round + turn) % all.length]!;
      const times = await measure(chdb, port, `map${round}`);
      if (round >= warmUpRounds) {
        rounds.push(times);
        for (const [what, ms] of Object.entries(times)) record([name, what], ms);
      }
      const figures = Object.entries(times).map(([what, ms]) => `${what} ${Math.round(ms)} ms`);
      say(`${name}, ${round < warmUpRounds ? 'warm-up' : 'round'}: ${figures.join(', ')}`);
    }
  }
  for (const { name, rounds } of others) {
    const rows = (Object.keys(CASES) as Case[]).map((key) => ({
      what: CASES[key],
      unit: 'ms',
      okapi: withKey.rounds.map((times) => times[key]),
      other: rounds.map((times) => times[key]),
      atMost: name === other.name ? TARGET : null,
    }));
    say(table('Queries of ClickHouse', [withKey.name, name], rows));
  }
} finally {
  await Promise.all(processes.map((it) => it.stop()));
  rmSync(directory, { recursive: true, force: true });
}

async function start(
  name: string,
  kind: ServerKind,
  config: Readonly<Record<string, string>> = {},
): Promise<Contestant> {
  const server = await BenchServer.start(kind, path.join(directory, name), config);
  const chdb = new Chdb({ connectString: `127.0.0.1:${server.port}` });
  processes.push(server, chdb);
  return { name, port: server.port, chdb, rounds: [] };
}

async function measure(chdb: Chdb, port: number, name: string): Promise<Times> {
  const fill = async (map: string, rowCount: number): Promise<number> => {
    const engine = `KeeperMap('/${map}') PRIMARY KEY n`;
    await chdb.query(`CREATE TABLE ${map} (n UInt32, value UInt32) ENGINE = ${engine}`);
    const sql = `INSERT INTO ${map} SELECT number, 1 FROM numbers(${rowCount})`;
    return (await chdb.measure(sql)).ms;
  };
  const insert = await fill(name, INSERTED_ROWS);
  const scan = await chdb.measure(`SELECT sum(value) FROM ${name}`);
  assert.equal(Number(scan.rows), INSERTED_ROWS);
  await chdb.query(`DROP TABLE ${name} SYNC`);
  await fill(`${name}_dropped`, DROPPED_ROWS);
  const drop = await chdb.measure(`DROP TABLE ${name}_dropped SYNC`);
  const engine = `ReplicatedMergeTree('/${name}_table', 'a') ORDER BY n`;
  await chdb.query(`CREATE TABLE ${name}_table (n UInt32) ENGINE = ${engine}`);
  await addBlocks(port, `/${name}_table/blocks`);
  const dropReplicated = await chdb.measure(`DROP TABLE ${name}_table SYNC`);
  return { insert, scan: scan.ms, drop: drop.ms, dropReplicated: dropReplicated.ms };
}

/** chdb cannot insert into a replicated table. Each insert would leave such a znode. */
async function addBlocks(port: number, parent: string): Promise<void> {
  const connection = await WireSession.open({ port });
  const creates = Array.from({ length: DROPPED_ROWS }, (_, i) => create(`${parent}/all_${i}`));
  assert.equal(await connection.request(requestFrame(multi(OpCode.multi, creates), 1)), 0);
  connection.disconnect();
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
