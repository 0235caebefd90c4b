/** Two releases of ClickHouse beyond the sizes of Apache ZooKeeper, on three members. */
import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import { type OkapiClient, openClient } from '../../../client/index.ts';
import { skipWithoutRelay } from '../../bench/throughput/delayed-links.ts';
import { Ensemble, type EnsembleMember } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { CHDB_RELEASES, Chdb, MAPS, skipWithoutChdb } from './chdb.ts';
import { enterLoopbackOnly } from './loopback-only.ts';
import { serveNumberedFiles } from './numbered-files.ts';
import { eventually } from './numbered-records.ts';
import { placeInZones } from './zones.ts';

const skip = skipWithoutChdb() || skipWithoutRelay() || enterLoopbackOnly();

const OKAPI = { kind: 'okapi' } as const;
const CONFIG = { 'clickhouse.enabled': 'true' };
const QUEUE_SETTINGS = `mode = 'unordered', processing_threads_num = 1,
  tracked_files_limit = 1000000, max_processed_files_before_commit = 5000`;

for (const release of CHDB_RELEASES) {
  describe(`ClickHouse ${release} on a follower`, {
    skip: skip || skipWithoutChdb(release),
  }, () => {
    let ensemble: Ensemble;
    let leader: EnsembleMember;
    let follower: EnsembleMember;
    let client: OkapiClient;

    before(async () => {
      ensemble = await Ensemble.make({ 1: OKAPI, 2: OKAPI, 3: OKAPI }, { config: CONFIG });
      await placeInZones(ensemble.peerPorts);
      await ensemble.startAll();
      leader = await ensemble.leader();
      follower = ensemble.running.find((it) => it !== leader)!;
      client = openClient({ servers: follower.address, sessionTimeoutMs: 120_000 });
      await eventually(async () =>
        assert.match(await fourLetterWord(follower.ports.client, 'ftfl'), /\t1/),
      );
    });

    after(async () => {
      await client.close();
      await ensemble.remove();
    });

    async function startChdb(t: TestContext): Promise<Chdb> {
      const chdb = new Chdb({ release, connectString: follower.address });
      t.after(() => chdb.stop());
      assert((await chdb.query('SELECT version()')).startsWith(release));
      await chdb.query('CREATE DATABASE d');
      // The library of 25.8 never completes a DROP that its database defers.
      await chdb.query('CREATE DATABASE now ENGINE Memory');
      return chdb;
    }

    async function assertLongestTxn(minBytes: number): Promise<void> {
      const bytes = Number(await leader.figure('zk_max_proposal_size'));
      assert(bytes > minBytes, `the longest txn has ${bytes} bytes`);
      assert.equal(await follower.figure('zk_long_request_count'), '0');
    }

    function assertRemoved(path: string): Promise<void> {
      return eventually(async () => assert.equal(await client.exists(path), null, path));
    }

    test('an S3Queue inserts each row once, although its commit exceeds jute.maxbuffer', async (t) => {
      const chdb = await startChdb(t);
      const count = 1000;
      const engine = await serveNumberedFiles(t, { count, nameLength: 1000 });
      await chdb.query(`CREATE TABLE d.q (n UInt64) ENGINE ${engine}
        SETTINGS ${QUEUE_SETTINGS}, keeper_path = '/long'`);
      await chdb.query(
        'CREATE MATERIALIZED VIEW d.v ENGINE MergeTree ORDER BY n AS SELECT n FROM d.q',
      );
      await eventually(async () =>
        assert.equal((await client.exists('/long/processed'))?.numChildren, count),
      );
      assert.equal(await chdb.query('SELECT count(), uniqExact(n) FROM d.v'), `${count}\t${count}`);
      await assertLongestTxn(1 << 20);
    });

    test('DROP of an S3Queue removes more znodes than fit into a transaction', async (t) => {
      const chdb = await startChdb(t);
      const engine = await serveNumberedFiles(t, { count: 1, nameLength: 8 });
      const path = `/${'q'.repeat(500)}`;
      await chdb.query(`CREATE TABLE d.q (n UInt64) ENGINE ${engine}
        SETTINGS ${QUEUE_SETTINGS}, keeper_path = '${path}'`);
      for (let batch = 0; batch < 5; batch++) {
        await client.multi(
          Array.from({ length: 1000 }, (_, n) => ({
            kind: 'create',
            path: `${path}/processed/${batch}-${n}`,
          })),
        );
      }
      await chdb.query('DROP TABLE d.q');
      await assertRemoved(path);
    });

    test('a KeeperMap takes 16 MiB at once, and is scanned, changed and emptied', async (t) => {
      const chdb = await startChdb(t);
      await chdb.query(
        "CREATE TABLE d.m (k UInt32, v String) ENGINE KeeperMap('/m') PRIMARY KEY k",
      );
      await chdb.query("INSERT INTO d.m SELECT number, repeat('x', 1000) FROM numbers(17000)");
      await assertLongestTxn(16 << 20);
      assert.equal(await chdb.query('SELECT sum(length(v)) FROM d.m'), '17000000');
      await chdb.query("ALTER TABLE d.m UPDATE v = repeat('y', 100) WHERE 1");
      assert.equal(await chdb.query('SELECT sum(length(v)) FROM d.m'), '1700000');
      await chdb.query('TRUNCATE TABLE d.m');
      assert.deepEqual(await client.getChildren(`${MAPS}/m/data`), []);
    });

    test('a replicated table is created and dropped', async (t) => {
      const chdb = await startChdb(t);
      await chdb.query(
        "CREATE TABLE now.r (n UInt32) ENGINE ReplicatedMergeTree('/r', 'a') ORDER BY n",
      );
      assert.deepEqual(await client.getChildren('/r/replicas'), ['a']);
      await chdb.query('DROP TABLE now.r');
      await assertRemoved('/r');
    });
  });
}
