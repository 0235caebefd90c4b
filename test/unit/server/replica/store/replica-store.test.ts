/** History of a member: in memory, on disk, and after a start, as the roles change it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig, withMyid } from '../../../../../config/config.ts';
import type { Config } from '../../../../../config/config-type.ts';
import { CANNOT_TRUNCATE } from '../../../../../election/zab/sync-plan.ts';
import { int64FromNumber } from '../../../../../protocol/int64.ts';
import { ServerMetrics } from '../../../../../server/metrics/server-metrics.ts';
import { ServerStats } from '../../../../../server/metrics/server-stats.ts';
import { ReplicaStore } from '../../../../../server/replica/store/replica-store.ts';
import { Database } from '../../../../../storage/database.ts';
import { recover } from '../../../../../storage/recovery/recovery.ts';
import { SimCheckpointStore } from '../../../../sim/checkpoint-store.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { SimDisk } from '../../../../sim/disk.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';
import { SIM_GZIP } from '../../../../sim/sim-gzip.ts';
import { bytesOfTxn, encoded } from '../../../../support/encode-txn.ts';
import { Random } from '../../../../support/random.ts';
import { create, remove, txn } from '../../../storage/tree-txns.ts';

const TREE = { digestEnabled: true, extendedTypesEnabled: false, emulate353TtlNodes: false };
const ZOO_CFG = `dataDir=/data
clientPort=2181
initLimit=10
syncLimit=5
server.1=zk1:2888:3888
server.2=zk2:2888:3888
server.3=zk3:2888:3888
server.4=zk4:2888:3888:observer
`;

/** A leader that this server has not followed before. */
const ANOTHER_LEADER = { leader: 2, current: 1 };

/** The history of one member, with the calls that a role makes. */
class Kept {
  readonly replica: ReplicaStore;
  readonly disk: SimDisk;
  readonly metrics: ServerMetrics;
  readonly #clock: SimClock;
  readonly #checkpoints: SimCheckpointStore | null;

  private constructor(
    replica: ReplicaStore,
    metrics: ServerMetrics,
    disk: SimDisk,
    clock: SimClock,
    checkpoints: SimCheckpointStore | null,
  ) {
    this.replica = replica;
    this.metrics = metrics;
    this.#checkpoints = checkpoints;
    this.disk = disk;
    this.#clock = clock;
  }

  /** Opens the history with the files on the disk. */
  static async start(
    disk: SimDisk,
    settings = '',
    sid = 1,
    checkpoints: SimCheckpointStore | null = null,
    collectGarbage: () => void = () => {},
  ): Promise<Kept> {
    const parsed = parseConfig(ZOO_CFG + settings, {
      file: 'zoo.cfg',
      systemProperties: new Map(),
    });
    const config: Config = { ...withMyid(parsed.config, `${sid}\n`), preAllocBytes: 0 };
    const [clock, log] = [new SimClock(), new SimLog()];
    const ports = { disk, clock, log, checkpoints, gzip: SIM_GZIP };
    const { dataDir, dataLogDir, dbAutocreate } = config;
    const where = { dataDir, dataLogDir, dbAutocreate, autocreate: true, trustEmptySnapshot: true };
    const recovery = await disk.run(recover({ ...where, tree: TREE }, ports));
    const { database, checkpoint, txnCount: replayedTxnCount } = recovery;
    const metrics = new ServerMetrics();
    const replica = new ReplicaStore(
      config,
      TREE,
      { database, checkpoint, replayedTxnCount },
      {
        ...ports,
        memory: { totalBytes: 2 ** 32, collectGarbage },
        random: () => 0.5,
        metrics,
        stats: new ServerStats(metrics),
        onFatal: (error) => assert.fail(error),
      },
    );
    return new Kept(replica, metrics, disk, clock, checkpoints);
  }

  /** Receives the proposal of a node from the leader. */
  receive(zxid: number): void {
    this.replica.receive(int64FromNumber(zxid), bytesOfTxn(txn(zxid, create(`/${zxid}`))));
  }

  /** Commits all txns up to a zxid. */
  commit(zxid: number): void {
    this.replica.live.commit(int64FromNumber(zxid));
  }

  /** Runs the clock and the disk until the promise is settled. */
  async wait<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    for (let idle = 0; !isSettled; idle += 1) {
      assert.ok(idle < 1000, 'the promise is never kept');
      if (this.#clock.endTurn() || this.disk.step()) idle = 0;
      if (this.#checkpoints?.step() === true) idle = 0;
      if (idle > 0) this.#clock.pass(10);
      this.#clock.fireTimers();
      await null;
    }
    return promise;
  }

  get nodes(): string {
    const { tree } = this.replica.database;
    return tree
      .children(tree.find('/'))
      .filter((name) => name !== 'zookeeper')
      .join(' ');
  }
}

function newDisk(): SimDisk {
  return new SimDisk({ random: new Random(1) });
}

test('History logs a txn when it is received, and applies it when it is committed', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk);
  for (const zxid of [1, 2, 3]) kept.receive(zxid);
  assert.deepEqual(kept.replica.lastZxid, int64FromNumber(3));
  assert.equal(kept.nodes, '');
  kept.commit(2);
  assert.equal(kept.nodes, '1 2');
  assert.equal(kept.replica.live.window.count, 2);
  await kept.wait(kept.replica.settled());
  // The next leader decides about the third txn. Until then it is part of the history.
  const again = await Kept.start(disk.crash());
  assert.deepEqual(again.replica.lastZxid, int64FromNumber(3));
});

test('apply counts each txn after which the tree does not have the digest of the txn', async () => {
  const { replica, metrics } = await Kept.start(newDisk());
  const model = new Database(TREE);
  const packet = Buffer.alloc(0);
  for (const zxid of [1, 2, 3]) {
    const each = txn(zxid, create(`/${zxid}`));
    model.apply(encoded(each));
    const { digest } = model.tree;
    const isWrong = zxid === 2;
    const sent = isWrong ? { hi: digest.hi, lo: digest.lo ^ 1 } : digest;
    replica.live.apply(encoded(each, sent), packet);
    assert.equal(metrics.digest_mismatches_count.value, zxid < 2 ? 0 : 1);
  }
  assert.equal(replica.live.window.count, 0, 'a standalone server fills no window');
});

test('truncate keeps the database when the truncated txns were not applied', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk);
  for (const zxid of [1, 2, 3]) kept.receive(zxid);
  kept.commit(1);
  const { database } = kept.replica;
  await kept.wait(kept.replica.settled());
  await kept.wait(kept.replica.truncate(int64FromNumber(1)));
  assert.equal(kept.replica.database, database);
  kept.commit(3);
  assert.equal(kept.nodes, '1');
  kept.receive(2);
  await kept.wait(kept.replica.settled());
  assert.equal((await Kept.start(disk.crash())).nodes, '1 2');
});

test('truncate removes the changes of applied txns', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk);
  for (const zxid of [1, 2, 3]) kept.receive(zxid);
  kept.commit(3);
  await kept.wait(kept.replica.settled());
  await kept.wait(kept.replica.truncate(int64FromNumber(1)));
  assert.equal(kept.nodes, '1');
  assert.deepEqual(kept.replica.live.window.maxZxid, int64FromNumber(1));
  assert.equal((await Kept.start(disk.crash())).nodes, '1');
});

test('truncate frees the database before it loads another one', async () => {
  const seen: unknown[] = [];
  const kept: Kept = await Kept.start(newDisk(), '', 1, null, () => {
    seen.push([kept.nodes, kept.replica.hasDatabase, kept.replica.hasZnodes]);
  });
  for (const zxid of [1, 2, 3]) kept.receive(zxid);
  kept.commit(3);
  await kept.wait(kept.replica.settled());
  await kept.wait(kept.replica.truncate(int64FromNumber(1)));
  assert.deepEqual(seen, [['', false, true]]);
  assert.deepEqual([kept.nodes, kept.replica.hasDatabase], ['1', true]);
});

test('TRUNC to the start of an epoch leaves the last txn before it', async () => {
  for (const isApplied of [false, true]) {
    const disk = newDisk();
    const kept = await Kept.start(disk);
    const [last, next] = [0x1_0000_0001, 0x2_0000_0001];
    kept.receive(last);
    kept.commit(last);
    kept.receive(next);
    if (isApplied) kept.commit(next);
    await kept.wait(kept.replica.settled());
    assert.equal(await kept.wait(kept.replica.truncate({ hi: 2, lo: 0 })), true);
    assert.equal(kept.nodes, `${last}`);
    assert.deepEqual(kept.replica.lastZxid, int64FromNumber(last));
    kept.receive(next);
    await kept.wait(kept.replica.settled());
    assert.equal((await Kept.start(disk.crash())).nodes, `${last} ${next}`);
  }
});

test('a member asks for a snapshot when the txn that TRUNC names is not in its log', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk);
  for (const zxid of [1, 2]) kept.receive(zxid);
  kept.commit(2);
  // A zxid of another history, which this server never had.
  const next = 0x1_0000_0001;
  kept.receive(next);
  await kept.wait(kept.replica.settled());
  assert.equal(await kept.wait(kept.replica.truncate(int64FromNumber(5))), false);
  assert.deepEqual(kept.replica.syncZxid, CANNOT_TRUNCATE);
  assert.equal((await Kept.start(disk.crash())).nodes, `1 2 ${next}`);
});

test('replace substitutes a snapshot for the whole history, on disk too', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk);
  for (const zxid of [1, 2]) kept.receive(zxid);
  kept.commit(2);
  const other = await Kept.start(newDisk());
  for (const zxid of [7, 8, 9]) other.receive(zxid);
  other.commit(9);
  await kept.wait(kept.replica.replace(other.replica.database, ANOTHER_LEADER));
  assert.equal(kept.nodes, '7 8 9');
  assert.equal(kept.replica.live.window.count, 0);
  kept.receive(10);
  kept.commit(10);
  await kept.wait(kept.replica.settled());
  assert.equal((await Kept.start(disk.crash())).nodes, '7 8 9 10');
});

test('a released database is loaded again when the snapshot of the leader does not come', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk, '', 1, new SimCheckpointStore(new Random(3)));
  kept.replica.start();
  for (const zxid of [1, 2, 3]) kept.receive(zxid);
  kept.commit(2);
  let collectedCount = 0;
  kept.replica.release(ANOTHER_LEADER, () => {
    collectedCount += 1;
  });
  assert.equal(kept.replica.hasZnodes, true);
  await kept.wait(kept.replica.whenIdle());
  assert.deepEqual([kept.nodes, collectedCount], ['', 1]);
  kept.replica.restore();
  await kept.wait(kept.replica.whenIdle());
  // The next leader decides about the third, as after a start.
  assert.equal(kept.nodes, '1 2 3');
  assert.deepEqual(kept.replica.lastZxid, int64FromNumber(3));
  kept.receive(4);
  kept.commit(4);
  await kept.wait(kept.replica.settled());
  assert.equal((await Kept.start(disk.crash())).nodes, '1 2 3 4');
});

test('a server that ends while its database is released finds everything at the next start', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk);
  kept.replica.start();
  for (const zxid of [1, 2]) kept.receive(zxid);
  kept.commit(2);
  kept.replica.release(ANOTHER_LEADER, () => {});
  await kept.wait(kept.replica.stop());
  assert.equal((await Kept.start(disk.crash())).nodes, '1 2');
});

for (const [when, epochs, kept, isReleased] of [
  ['the leader is another one', ANOTHER_LEADER, true, false],
  ['the leader is another one, and the database was released', ANOTHER_LEADER, true, true],
  ['all of it is from this leader', { leader: 1, current: 1 }, false, false],
  [
    'all of it is from this leader, and the database was released',
    { leader: 1, current: 1 },
    false,
    true,
  ],
] as const) {
  test(`replace ${kept ? 'keeps' : 'removes'} the files of the history when ${when}`, async () => {
    const disk = newDisk();
    const server = await Kept.start(disk);
    const leader = await Kept.start(newDisk());
    // Txn 3 changes the node of txn 2, so that the last txn of the server is no longer visible.
    const [first, last] = [0x1_0000_0001, 0x1_0000_0002];
    for (const each of [server, leader]) {
      for (const zxid of [first, last]) each.receive(zxid);
      each.commit(last);
    }
    leader.replica.receive(
      int64FromNumber(last + 1),
      bytesOfTxn(txn(last + 1, remove(`/${last}`))),
    );
    leader.commit(last + 1);
    await server.wait(server.replica.settled());
    if (isReleased) server.replica.release(epochs, () => {});
    await server.wait(server.replica.replace(leader.replica.database, epochs));
    assert.equal(server.nodes, `${first}`);
    const logs = disk.paths.filter((path) => path.endsWith(`log.${first.toString(16)}`));
    assert.equal(logs.length, kept ? 1 : 0, disk.paths.join());
  });
}

test('truncate returns false when a snapshot contains the txns, and History requests another snapshot', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk);
  kept.receive(1);
  kept.commit(1);
  const other = await Kept.start(newDisk());
  for (const zxid of [7, 8]) other.receive(zxid);
  other.commit(8);
  await kept.wait(kept.replica.replace(other.replica.database, ANOTHER_LEADER));
  assert.equal(await kept.wait(kept.replica.truncate(int64FromNumber(7))), false);
  assert.deepEqual(kept.replica.syncZxid, CANNOT_TRUNCATE);
  // The history is unchanged, in case this server becomes leader.
  assert.deepEqual(kept.replica.lastZxid, int64FromNumber(8));
  kept.receive(9);
  kept.commit(9);
  assert.equal(kept.nodes, '7 8 9');
  await kept.wait(kept.replica.settled());
  await kept.wait(
    kept.replica.replace((await Kept.start(newDisk())).replica.database, ANOTHER_LEADER),
  );
  assert.deepEqual(kept.replica.syncZxid, kept.replica.lastZxid);
  assert.equal(kept.nodes, '');
});

test('replace accepts a second snapshot when no txn followed the first and a checkpoint is being written', async () => {
  const kept = await Kept.start(newDisk(), '', 1, new SimCheckpointStore(new Random(2)));
  kept.replica.start();
  for (const last of [8, 9]) {
    const other = await Kept.start(newDisk());
    for (let zxid = 7; zxid <= last; zxid++) other.receive(zxid);
    other.commit(last);
    await kept.wait(kept.replica.replace(other.replica.database, ANOTHER_LEADER));
  }
  assert.equal(kept.nodes, '7 8 9');
});

test('stop waits until a snapshot that is being written has replaced the history', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk);
  kept.receive(1);
  const other = await Kept.start(newDisk());
  for (const zxid of [7, 8]) other.receive(zxid);
  other.commit(8);
  const replaced = kept.replica.replace(other.replica.database, ANOTHER_LEADER);
  await kept.wait(kept.replica.stop());
  await replaced;
  assert.equal((await Kept.start(disk)).nodes, '7 8');
});

test('stop does not wait for a replacement of the history when the disk is full', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk);
  kept.receive(1);
  kept.commit(1);
  await kept.wait(kept.replica.settled());
  const other = await Kept.start(newDisk());
  other.receive(7);
  other.commit(7);
  disk.alienBytes = disk.freeBytes;
  const replaced = kept.replica.replace(other.replica.database, ANOTHER_LEADER);
  await kept.wait(Promise.race([replaced, kept.replica.stop()]));
  disk.alienBytes = 0;
  assert.equal((await Kept.start(disk.crash())).nodes, '1');
});

test('findLogged searches the log for the zxid of a learner, unless snapshots are always sent', async () => {
  for (const [settings, neighbours] of [
    ['', { previous: int64FromNumber(1), hasZxid: true, next: int64FromNumber(3) }],
    ['snapshotSizeFactor=-1\n', null],
  ] as const) {
    const kept = await Kept.start(newDisk(), settings);
    for (const zxid of [1, 2, 3]) kept.receive(zxid);
    const found = await kept.wait(kept.replica.findLogged(int64FromNumber(2)));
    assert.deepEqual(found, neighbours);
  }
});

test('an observer writes no log when syncEnabled=false', async () => {
  const disk = newDisk();
  const kept = await Kept.start(disk, 'syncEnabled=false\n', 4);
  for (const zxid of [1, 2]) kept.receive(zxid);
  kept.commit(2);
  await kept.wait(kept.replica.settled());
  assert.equal(kept.nodes, '1 2');
  assert.equal(kept.replica.isLogging, false);
  assert.deepEqual(
    disk.paths.filter((path) => path.includes('/log.')),
    [],
  );
});

test('History writes no checkpoint after a start before a quorum is known to have its txns', async () => {
  // The next leader may truncate the last txns, and then an older state is needed.
  const disk = newDisk();
  const kept = await Kept.start(disk);
  for (const zxid of [1, 2, 3]) kept.receive(zxid);
  await kept.wait(kept.replica.settled());
  const checkpoints = new SimCheckpointStore(new Random(1));
  const looking = await Kept.start(disk.crash(), '', 1, checkpoints);
  assert.equal(looking.nodes, '1 2 3');
  looking.replica.start();
  await looking.wait(looking.replica.stop());
  assert.equal(checkpoints.recordCount, 0);
  const serving = await Kept.start(looking.disk, '', 1, checkpoints);
  serving.replica.start();
  serving.replica.markCommitted();
  await serving.wait(serving.replica.stop());
  assert.notEqual(checkpoints.recordCount, 0);
});
