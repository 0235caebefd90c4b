/** The way of docs/clickhouse.md from Apache's servers to Okapi, and back, under ClickHouse. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/index.ts';
import { skipWithoutRelay } from '../../bench/throughput/delayed-links.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember, type StartOptions } from '../../support/ensemble.ts';
import { REPLICAS } from './app-accidents.ts';
import { Chdb, skipWithoutChdb } from './chdb.ts';
import { createTable, skipWithoutClickHouse, startClickHouse } from './clickhouse-server.ts';
import { createKeeperMap } from './keeper-map.ts';
import { enterLoopbackOnly } from './loopback-only.ts';
import { eventually, NumberedRecords } from './numbered-records.ts';
import { OpcodeCounter } from './opcode-counter.ts';
import { placeInZones, seenFrom } from './zones.ts';

const skip =
  skipWithoutChdb() ||
  skipWithoutClickHouse() ||
  skipWithoutApache() ||
  skipWithoutRelay() ||
  enterLoopbackOnly();

const APACHE = { kind: 'apache', config: {} } as const;
const OKAPI = { kind: 'okapi', config: { 'clickhouse.enabled': 'true' } } as const;
const RECORDS_PER_STEP = 3;
/** Requests that the client sends only after it has found feature flags. */
const NEEDS_FLAGS = /\b(22|50\d)\b/;

test('ClickHouse keeps its rows while Apache ZooKeeper becomes Okapi', { skip }, async (t) => {
  const ensemble = await Ensemble.make({ 1: APACHE, 2: APACHE, 3: APACHE });
  t.after(() => ensemble.remove());
  await placeInZones(ensemble.peerPorts);
  await ensemble.startAll();
  const { connectString } = ensemble;
  const counter = new OpcodeCounter();
  t.after(() => counter.stop());
  const chdb = new Chdb({ connectString: await counter.before(connectString) });
  t.after(() => chdb.stop());
  const old = await Promise.all(
    ['a', 'b'].map(async (replica, i) => {
      const server = await startClickHouse({ connectString: seenFrom(i, connectString), replica });
      t.after(() => server.child.kill('SIGKILL'));
      return server;
    }),
  );
  let attempt = 0;
  const table = new NumberedRecords(await eventually(() => createTable(old, `t${++attempt}`)));
  const map = new NumberedRecords(await createKeeperMap(chdb, 'map'));
  table.start(REPLICAS);
  map.start([0]);
  // Not awaited: after a failure, a write can wait for servers that are gone.
  t.after(() => void Promise.all([table.stop(), map.stop()]));

  const assertRowsArrive = async (): Promise<void> => {
    await map.untilAcknowledged(RECORDS_PER_STEP);
    await map.assertKeptBy(0);
  };
  // Not after each step: a table of 18.16 is read-only until its last session has expired.
  const assertReplicates = async (): Promise<void> => {
    await table.untilAcknowledged(RECORDS_PER_STEP);
    for (const replica of REPLICAS) await table.assertKeptBy(replica);
  };
  const replace = async (sid: number, options: StartOptions): Promise<void> => {
    await ensemble.member(sid).end('SIGTERM');
    await ensemble.start(sid, options);
    await assertRowsArrive();
  };
  const assertNoFlags = async (): Promise<void> => {
    for (const member of ensemble.running) {
      assert.equal(await eventually(() => hasFlags(member)), false, `server ${member.sid}`);
    }
    const extended = [...counter.counts.keys()].filter((name) => NEEDS_FLAGS.test(name));
    assert.deepEqual(extended, []);
  };

  await t.test('there are no flags while a voter is not Okapi', async () => {
    await Promise.all([assertRowsArrive(), assertReplicates()]);
    for (const sid of [1, 2]) {
      await replace(sid, OKAPI);
      await assertNoFlags();
    }
    await ensemble.member(3).end('SIGTERM');
    await assertRowsArrive();
    await assertNoFlags();
  });

  await t.test('after the last voter, the same process uses them', async () => {
    await ensemble.start(3, OKAPI);
    await eventually(async () => assert(counter.counts.has('22'), counter.summary));
    assert.equal(chdb.flags.length, 14);
    for (const member of ensemble.running) {
      await eventually(async () => assert(await hasFlags(member), `server ${member.sid}`));
    }
    await Promise.all([assertRowsArrive(), assertReplicates()]);
  });

  await t.test("rows arrive while Apache's server follows again", () => replace(3, APACHE));

  await t.test("rows arrive while Apache's server leads again", async () => {
    // The follower that misses rows loses the next election.
    const leader = await ensemble.leader();
    const follower = ensemble.member(leader.sid === 1 ? 2 : 1);
    await follower.end('SIGTERM');
    await assertRowsArrive();
    if (leader.sid !== 3) await leader.end('SIGTERM');
    await ensemble.start(follower.sid);
    if (leader.sid !== 3) await ensemble.start(leader.sid);
    assert.equal((await ensemble.leader()).kind, 'apache');
    await assertRowsArrive();
    counter.counts.clear();
    await Promise.all([assertRowsArrive(), assertReplicates()]);
    await assertNoFlags();
  });

  await Promise.all([table.stop(), map.stop()]);
  await map.assertKeptBy(0);
  for (const replica of REPLICAS) await table.assertKeptBy(replica);
  for (const records of [table, map]) t.diagnostic(records.summary);
});

async function hasFlags({ address }: EnsembleMember): Promise<boolean> {
  const client = await connect({ servers: address });
  try {
    return (await client.exists('/keeper/feature_flags')) !== null;
  } finally {
    await client.close();
  }
}
