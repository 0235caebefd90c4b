/** ClickHouse's present client uses the requests of its Keeper, on three members. */
import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import { type OkapiClient, openClient } from '../../../client/index.ts';
import { skipWithoutRelay } from '../../bench/throughput/delayed-links.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { Chdb, type ChdbOptions, MAPS, skipWithoutChdb } from './chdb.ts';
import { createKeeperMap } from './keeper-map.ts';
import { enterLoopbackOnly } from './loopback-only.ts';
import { eventually, NumberedRecords, type RecordStore } from './numbered-records.ts';
import { OpcodeCounter } from './opcode-counter.ts';
import { placeInZones } from './zones.ts';

const skip = skipWithoutChdb() || skipWithoutRelay() || enterLoopbackOnly();

const OKAPI = { kind: 'okapi' } as const;
const CONFIG = { 'clickhouse.enabled': 'true', 'clickhouse.availabilityZone': 'zone-a' };
const RECORDS_PER_STEP = 2;

/** Settings of the client, and the first fields of the handshakes that it sends with them. */
const VARIANTS = [
  { name: 'plain', settings: {}, handshakes: [0] },
  { name: 'xid64', settings: { use_xid_64: 'true' }, handshakes: [11] },
  { name: 'compression', settings: { use_compression: 'true' }, handshakes: [0, 10] },
  { name: 'both', settings: { use_xid_64: 'true', use_compression: 'true' }, handshakes: [11] },
] as const;

/** In the notation of {@link OpcodeCounter}. */
const TABLE_REQUESTS = ['14/502', '22/3', '22/4', '22/12'];
const TRANSACTION_REQUESTS = ['506', '22/506'];

describe('ClickHouse with clickhouse.enabled', { skip }, () => {
  let ensemble: Ensemble;
  let client: OkapiClient;

  before(async () => {
    ensemble = await Ensemble.make({ 1: OKAPI, 2: OKAPI, 3: OKAPI }, { config: CONFIG });
    await placeInZones(ensemble.peerPorts);
    await ensemble.startAll();
    client = openClient({ servers: ensemble.connectString, sessionTimeoutMs: 120_000 });
    for (const { ports } of ensemble.running) {
      await eventually(async () => assert.match(await fourLetterWord(ports.client, 'ftfl'), /\t1/));
    }
  });

  after(async () => {
    await client.close();
    await ensemble.remove();
  });

  async function startChdb(
    t: TestContext,
    options: Omit<ChdbOptions, 'connectString'> = {},
  ): Promise<{ readonly chdb: Chdb; readonly counter: OpcodeCounter }> {
    const counter = new OpcodeCounter();
    const connectString = await counter.before(ensemble.connectString);
    const chdb = new Chdb({ ...options, connectString });
    t.after(() => chdb.stop().then(() => counter.stop()));
    return { chdb, counter };
  }

  async function assertRemoved(path: string): Promise<void> {
    await eventually(async () => assert.equal(await client.exists(path), null, path));
  }

  test('a request for tracing is refused with a line that names the setting', async (t) => {
    const settings = { pass_opentelemetry_tracing_context: 'true', num_connection_retries: '0' };
    const { chdb, counter } = await startChdb(t, { settings });
    await assert.rejects(
      chdb.query("SELECT generateSerialID('x') SETTINGS keeper_max_retries = 0"),
    );
    assert(counter.counts.has('handshake 12'), counter.summary);
    await eventually(async () => {
      const logs = ensemble.running.map(({ server }) => server.log()).join('');
      assert.match(logs, /pass_opentelemetry_tracing_context/);
    });
  });

  test('it learns the availability zone of each member', async (t) => {
    const { chdb } = await startChdb(t, { settings: { availability_zone_autodetect: 'true' } });
    await chdb.query("SELECT generateSerialID('zones')");
    assert.match(chdb.log, /Updated availability zones: \[zone-a, ?zone-a, ?zone-a\]/);
  });

  test('transactions work, which it refuses on ZooKeeper', async (t) => {
    const xml = '<allow_experimental_transactions>1</allow_experimental_transactions>';
    const { chdb, counter } = await startChdb(t, { xml });
    await chdb.query('CREATE TABLE t (n UInt32) ENGINE = MergeTree ORDER BY n');
    for (const [n, end] of ['COMMIT', 'ROLLBACK', 'COMMIT'].entries()) {
      await chdb.query('BEGIN TRANSACTION');
      await chdb.query(`INSERT INTO t VALUES (${n})`);
      await chdb.query(end);
    }
    assert.equal(await chdb.query('SELECT n FROM t ORDER BY n'), '0\n2');
    await assertSent(t, counter, TRANSACTION_REQUESTS);
  });

  test('a scan works although its multiRead is longer than jute.maxbuffer', async (t) => {
    const { chdb, counter } = await startChdb(t);
    await chdb.query(
      "CREATE TABLE m (k String, v UInt8) ENGINE = KeeperMap('/long') PRIMARY KEY k",
    );
    for (const first of [0, 500, 1000]) {
      await chdb.query(`INSERT INTO m SELECT leftPad(toString(number), 750), 1
        FROM numbers(${first}, 500)`);
    }
    assert.equal(await chdb.query('SELECT sum(v) FROM m SETTINGS max_threads = 1'), '1500');
    assert(counter.longestBytes > 2 ** 20, `the longest request has ${counter.longestBytes} bytes`);
  });

  test('maps, serial ids and replicated tables work while the leader is killed', async (t) => {
    const clients = await Promise.all(
      VARIANTS.map(async (variant) => {
        const { chdb, counter } = await startChdb(t, variant);
        const map = new NumberedRecords(await createKeeperMap(chdb, variant.name));
        const tables = new NumberedRecords(passingTables(chdb, variant.name));
        return { ...variant, chdb, counter, map, tables };
      }),
    );
    const all = clients.flatMap(({ map, tables }) => [map, tables]);
    const untilAcknowledged = (): Promise<unknown> =>
      Promise.all(all.map((records) => records.untilAcknowledged(RECORDS_PER_STEP)));
    const stop = (): Promise<unknown> => Promise.all(all.map((records) => records.stop()));
    // Not awaited: after a failure, a write can wait for servers that are gone.
    t.after(() => void stop());

    for (const records of all) records.start([0]);
    await untilAcknowledged();
    await (await ensemble.leader()).end('SIGKILL');
    await untilAcknowledged();
    await stop();

    for (const { name, handshakes, chdb, counter, map } of clients) {
      await t.test(name, async (t) => {
        await map.assertKeptBy(0);
        assert.equal(chdb.flags.length, 14, chdb.flags.join());
        await chdb.query(`DROP TABLE ${name} SYNC`);
        await assertRemoved(`${MAPS}/${name}`);
        await passingTables(chdb, `last_${name}`).write(0, 0);
        await assertRemoved(`/tables/last_${name}_0`);
        const expected = [...handshakes.map((first) => `handshake ${first}`), ...TABLE_REQUESTS];
        await assertSent(t, counter, expected);
      });
    }
  });
});

/** For each record, creates two replicas of a table and drops them. chdb cannot write to them. */
function passingTables(chdb: Chdb, name: string): RecordStore {
  const write = async (record: number): Promise<void> => {
    const table = `${name}_${record}`;
    for (const replica of ['a', 'b']) {
      const engine = `ReplicatedMergeTree('/tables/${table}', '${replica}')`;
      await chdb.query(`CREATE TABLE ${table}${replica} (n UInt32) ENGINE = ${engine} ORDER BY n`);
    }
    const sql = `SELECT total_replicas FROM system.replicas WHERE table = '${table}a'`;
    assert.equal(await chdb.query(sql), '2');
    for (const replica of ['a', 'b']) await chdb.query(`DROP TABLE ${table}${replica} SYNC`);
  };
  return { name: `tables of ${name}`, write, read: async () => [] };
}

async function assertSent(
  t: TestContext,
  counter: OpcodeCounter,
  expected: readonly string[],
): Promise<void> {
  const isMissing = (name: string): boolean => !counter.counts.has(name);
  // Some are sent by threads in the background.
  await eventually(async () => assert.deepEqual(expected.filter(isMissing), [], counter.summary));
  t.diagnostic(counter.summary);
}
